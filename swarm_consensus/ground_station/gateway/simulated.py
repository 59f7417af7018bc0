"""A simulated swarm behind clients, in one process and without ROS or keys."""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import closing

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.ground_station.client.swarm_client import SwarmClient
from swarm_consensus.ground_station.gateway.serving import Endpoint, serving
from swarm_consensus.ground_station.play.radio import transmit
from swarm_consensus.ground_station.play.serving import RealTimePace
from swarm_consensus.ground_station.play.session import playable
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.interrupts import deferred_interrupts, stop_signals
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import as_placed
from swarm_consensus.systems.operators.public import desk


class SimulatedSwarm:
    """Runs a world without an end. Its `clients` are in range of every robot whose radio is not cut.

    Their clock is the simulated time. `lost` returns whether a packet to or from a robot is lost.
    """

    def __init__(self, options: Options, scenario: Scenario) -> None:
        world = playable(scenario)
        if world.problem:
            raise InputError([f"'{scenario.name}' cannot take orders: {world.problem}"])
        self._administrator = world.operator
        self.engine = make_engine(options, world.scenario)
        self.loop = TickLoop(self.engine)
        self.clients: list[SwarmClient] = []
        self.lost: Callable[[int], bool] = lambda _: False

    def connect(self, operator: str = "") -> SwarmClient:
        """Add a client that signs as an operator of the world, or else as an administrator."""
        placed = as_placed(self.engine.scenario, self.engine.robots)
        known = [each.name for each in placed.operators if each.name != self._administrator]
        if operator and known and operator not in known:
            raise InputError(
                [f"--operator is '{operator}', must be one of {', '.join(known)}{nearest(operator, known)}"]
            )
        side = desk(placed, operator if operator in known else self._administrator, (), "simulated")
        self.clients.append(SwarmClient(placed, side, lambda: self.engine.time))
        return self.clients[-1]

    def step(self) -> None:
        """Advance one control period."""
        engine, agents, inputs = self.engine, self.loop.agents, self.loop.begin()
        wired = engine.computers
        members = enumerate((*inputs, *wired.inputs))
        reached = {i: each for i, each in members if each is not None and i not in engine.radio_cut}
        for client in self.clients:
            for page in transmit(client.poll(), (*agents, *wired.agents), reached, engine.time, self.lost):
                client.take_packet(page)
        outputs = [agent.tick(each) if each else None for agent, each in zip(agents, inputs, strict=True)]
        self.loop.finish(outputs)
        outputs += wired.outputs
        for client in self.clients:
            for robot in [each for each in reached if not self.lost(each)]:
                if (output := outputs[robot]) is not None and output.frame:
                    client.take_packet(output.frame)
                if output is not None and output.status is not None:
                    client.take_status(client.names[robot], output.status)

    def close(self) -> None:
        self.engine.world.close()


def serve(options: Options, scenario: Scenario, operator: str, where: Endpoint, tell: Callable[[str], None]) -> None:
    """Run a world in real time behind a gateway, until Ctrl-C, SIGTERM or SIGHUP."""
    with (
        stop_signals(),
        closing(SimulatedSwarm(options, scenario)) as swarm,
        deferred_interrupts() as interrupts,
        serving(swarm.connect(operator), where, tell),
    ):
        pace = RealTimePace(1.0 / scenario.control.rate_hz, time.monotonic())
        while not interrupts:
            swarm.step()
            time.sleep(pace.pause(time.monotonic()))
