"""One episode: the in-memory loop, paused in each tick where a robot would call its policy."""

from __future__ import annotations

import dataclasses
import math
import weakref
from collections.abc import Iterator, Sequence
from typing import Any

import msgspec
import numpy as np
from numpy.typing import NDArray

from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity
from swarm_consensus.network.walls import cut_by_walls
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.journal import InputJournal, Replayable
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.run.rl.observation import velocity_of
from swarm_consensus.run.rl.policy import Observation, PolicyBehaviour, observation_size
from swarm_consensus.run.rl.reward import Transition
from swarm_consensus.run.unshielded import agent_class
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.placement import blocking
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.utilities.arrays import Array, Vector, length

STILL: Vector = (0.0, 0.0, 0.0)
_NO_GOAL = [math.nan] * 3


class Incidents:
    """Counts the contacts and lost links of each robot in each step of an episode, by the ground truth.

    The verdict's monitor evaluates batches of ticks, which is too late for a reward.
    """

    def __init__(self, engine: Engine) -> None:
        self._contacts, self._counted = engine.world.contacts, 0
        self._index = {robot.name: index for index, robot in enumerate(engine.robots)}
        self._range, self._attenuation = engine.scenario.radio.range_m, engine.scenario.radio.attenuation
        self._walls = [(wall.polygon, wall.height) for wall in blocking(engine.scenario)]
        self._held: Sequence[tuple[int, ...]] = ()
        self._ends: NDArray[np.intp] = np.zeros((2, 0), dtype=np.intp)

    def contacts(self) -> NDArray[np.int_]:
        """Return the number of contacts that began since the last call, shape (n,)."""
        counts = np.zeros(len(self._index), dtype=int)
        for contact in self._contacts[self._counted :]:
            counts[[self._index[name] for name in (contact.first, contact.second) if name in self._index]] += 1
        self._counted = len(self._contacts)
        return counts

    def lost_links(self, held: Sequence[tuple[int, ...]], positions: Array) -> NDArray[np.int_]:
        """Return the number of links that both ends maintain but that are out of range or behind a wall, shape (n,).

        `held` lists the robots to which each robot maintains a link. `positions` is (n, 3) m.
        """
        if held != self._held:
            pairs = [
                (one, other) for one, its in enumerate(held) for other in its if one < other and one in held[other]
            ]
            self._held, self._ends = held, np.array(pairs, dtype=np.intp).reshape(-1, 2).T
        first, second = positions[self._ends]
        lost = length(first - second) > self._range
        if self._walls:
            lost |= cut_by_walls(first, second, self._walls, self._attenuation)
        return np.bincount(self._ends[:, lost].ravel(), minlength=len(held))


class Commanded(PolicyBehaviour):
    """The behaviour of a robot in the environment: it prefers the velocity of the last action."""

    def __init__(self, briefing: Briefing) -> None:
        episode: Episode = briefing.task.options["episode"]
        super().__init__(briefing, *episode.layout)
        episode.behaviours[briefing.index] = self
        self.velocity = STILL  # m/s

    def __call__(self, situation: Any) -> PreferredVelocity:
        return self._preferred(self.velocity)


class Episode(Replayable):
    """A run in which actions replace the mission's behaviour. Sequences are in roster order.

    Attributes
    ----------
    observations : list
        What each robot observes at this tick; zeros if it has no power or has never had a position.
    powered : list of bool
        Whether each robot has power at this tick.
    held : list of str
        Why each robot did not follow its last action, as a value of `Reason`; '' if it did.
    """

    _REBUILT = ("_journal", "behaviours", "engine", "close", "_kind", "_disks", "_loop", "_incidents")

    def __init__(self, options: Options, scenario: Scenario, shield: bool, layout: tuple[int, int, int]) -> None:
        self._arguments, self.layout, self._journal = (options, scenario, shield), layout, InputJournal()
        self.behaviours: dict[int, Commanded] = {}
        self._size, self._kind = observation_size(*layout), agent_class(shield)
        mission = msgspec.structs.replace(scenario.mission, behaviour=f"{__name__}:Commanded")
        self.engine = make_engine(options, msgspec.structs.replace(scenario, mission=mission))
        self.close = weakref.finalize(self, self.engine.world.close)  # releases the physics engine
        self._disks = Disks()
        self._loop = TickLoop(self.engine, make_agent=self._agent, disks=self._disks)
        self._incidents = Incidents(self.engine)
        self._speeds = [robot.speed for robot in self.engine.robots]  # m/s, limits at this tick
        self.held = [""] * len(self._speeds)
        self._perceive()

    def _replay(self, inputs: Iterator[Any]) -> None:
        Episode.__init__(self, *self._arguments, self.layout)
        for velocities in inputs:
            self.step(velocities)

    def _outcome(self) -> object:
        return self.engine.tick, self.positions.tobytes()

    def velocity(self, robot: int, action: Any) -> Vector:
        """Return the velocity for a robot's action, m/s, or raise `ValueError`."""
        return velocity_of(action, self._speeds[robot], self.behaviours[robot].dims)

    def step(self, velocities: Sequence[Vector]) -> Transition:
        """Finish this tick with these preferred velocities, m/s, and run the next one up to the observations."""
        self._journal.add(velocities)
        count = len(velocities)
        outputs: list[Any] = [None] * count
        links: list[tuple[int, ...]] = [()] * count
        interventions, self.held = [0.0] * count, [""] * count
        for robot, agent in enumerate(self._loop.agents):
            if not self.powered[robot]:
                continue
            self.behaviours[robot].velocity = velocities[robot]
            outputs[robot] = agent.act(report=False)
            decision, table = agent.decision, agent.neighbours
            links[robot] = table.links.maintained
            if decision.cause is not None:
                self.held[robot] = decision.cause.reason.value
            if decision.active or decision.velocity == STILL:  # otherwise only the acceleration limit applied
                change = math.dist(velocities[robot], decision.velocity)
                interventions[robot] = change if math.isfinite(change) else 0.0
        self._loop.finish(outputs)
        previous, powered, goals = self.positions, self.engine.alive, self._true_goals()
        self._perceive()
        return Transition(
            period=1.0 / self.engine.scenario.control.rate_hz,
            previous=previous,
            positions=self.positions,
            goals=goals,
            interventions=np.array(interventions),
            contacts=self._incidents.contacts(),
            lost_links=self._incidents.lost_links(links, self.positions),
            powered=powered,
        )

    def is_gone(self, robot: int) -> bool:
        """Return whether a robot has no power and gets none again in this episode."""
        return not self.powered[robot] and not self.engine.returns(robot)

    def _agent(self, config: AgentConfig, **parts: Any) -> Agent:
        parts["disk"] = self._disks.files.setdefault(config.index, MemoryDisk())  # it survives a restart
        task = dataclasses.replace(config.task, options={"episode": self})
        return self._kind(dataclasses.replace(config, task=task), **parts)

    def _perceive(self) -> None:
        inputs = self._loop.begin()
        self.positions: Array = self.engine.truth.position
        self.powered: list[bool] = self.engine.alive.tolist()
        self.observations: list[Observation] = []
        self._goals: list[Array | None] = []
        for robot, (agent, tick_input) in enumerate(zip(self._loop.agents, inputs, strict=True)):
            situation: Any = None
            if tick_input is not None:
                agent.perceive(tick_input)
                situation = agent.situation()
            if situation is None:
                self.observations.append(np.zeros(self._size, dtype=np.float32))
                self._goals.append(None)
            else:
                self.observations.append(self.behaviours[robot].observe(situation))
                self._goals.append(situation.goal)
                self._speeds[robot] = situation.speed

    def _true_goals(self) -> Array:
        """Return the goals, (n, 3) m: at its own height for a ground robot, and the centroid for a robot without."""
        rows = [_NO_GOAL if goal is None else [*goal.tolist(), math.nan][:3] for goal in self._goals]
        goals = np.array(rows)
        if _NO_GOAL in rows and any(self.powered):
            goals[np.isnan(goals[:, 0]), :2] = self.positions[self.engine.alive, :2].mean(axis=0)
        return np.where(np.isnan(goals), self.positions, goals)
