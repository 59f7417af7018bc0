"""The computers of ``agreement.computers`` in a simulation.

They have no row in the physics or in the robots' arrays. The engine runs their agents itself, whatever the transport of
the robots. Their robot indices follow those of the robots, as their nodes on the radio channel do.
"""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from swarm_consensus.robot.admission.membership import LEAVE_S
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Status, TickInput, TickOutput
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.placement import PlacedRobot, with_computers
from swarm_consensus.simulation.radio import wired_radio
from swarm_consensus.simulation.script import ScriptedAction, script_of
from swarm_consensus.utilities.arrays import Array


class SimulatedComputers:
    """Runs the computers of a scenario, with their scripted faults.

    Attributes
    ----------
    names
        In the order of the world file, as are the lists below.
    antennas
        Where each is on the radio channel, (k, 3) m: at an access point.
    agents, inputs, outputs
        Each one's agent, and its input and output of the last tick; None while it is off.
    disks
        Their storage, by robot index.
    """

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self._scenario = scenario
        self._roster = with_computers(scenario, robots)
        self._first = len(robots)  # robot index of the first computer
        computers = [each for each in self._roster if each.is_computer]
        self.names = tuple([each.name for each in computers])
        self.antennas: Array = np.tile(_wired_point(scenario), (len(computers), 1))
        self.disks = Disks()
        self._script = script_of(scenario, computers)
        self._deadlines: dict[int, int] = {}  # for each that was shut down cleanly: the tick at which it loses power
        self.agents: list[Agent | None] = [self._boot(number, rejoin=False) for number in range(len(computers))]
        self.inputs: list[TickInput | None] = [None] * len(computers)
        self.outputs: list[TickOutput | None] = [None] * len(computers)

    def __len__(self) -> int:
        return len(self.names)

    @property
    def running(self) -> list[Agent]:
        return [agent for agent in self.agents if agent is not None]

    @property
    def statuses(self) -> tuple[Status | None, ...]:
        return tuple([None if output is None else output.status for output in self.outputs])

    def begin(self, tick: int, received: Sequence[Sequence[bytes]]) -> None:
        """Apply the scripted faults, and set `inputs` from the packets that each computer has received."""
        for action in self._script.get(tick, ()):
            self._act(action, tick)
        for number, agent in enumerate(self.agents):
            if agent is not None and (agent.has_left or tick >= self._deadlines.get(number, tick + 1)):
                self.agents[number] = None
        running = zip(self.agents, received, strict=True)
        self.inputs = [None if agent is None else TickInput(tick, None, tuple(packets)) for agent, packets in running]

    def finish(self) -> list[bytes | None]:
        """Run the tick, and return the frame of each computer."""
        ticking = zip(self.agents, self.inputs, strict=True)
        self.outputs = [agent.tick(given) if agent and given else None for agent, given in ticking]
        return [(output.frame or None) if output else None for output in self.outputs]

    def _act(self, action: ScriptedAction, tick: int) -> None:
        number, control = action.robot, self._scenario.control
        agent = self.agents[number]
        if action.what == "crash":
            self.agents[number] = None
        elif action.what == "shut_down" and agent is not None:
            self._deadlines[number] = tick + round(LEAVE_S * control.rate_hz)
            agent.leave()
        elif action.what == "restart":
            if action.new_computer:
                self.disks.wipe(self._first + number)
            has_left = self._deadlines.pop(number, None) is not None and control.starts == "anywhere"
            self.agents[number] = self._boot(number, rejoin=not (has_left or action.new_computer))

    def _boot(self, number: int, *, rejoin: bool) -> Agent:
        config = agent_configs(self._scenario, self._roster, rejoin=rejoin)[self._first + number]
        agent = self.disks.making(Agent)(config)
        agent.share_reading()
        return agent


def _wired_point(scenario: Scenario) -> Array:
    """Return the position of an access point that no wall encloses, (3,) m."""
    access_points = wired_radio(scenario)
    if access_points is None:
        return np.zeros(3)
    point: Array = access_points.positions[access_points.cover(access_points.positions).argmax()]
    return point
