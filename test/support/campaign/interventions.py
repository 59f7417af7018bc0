"""The faults that no world file can express. The seed determines them, and they end by `CALM_S`."""

from __future__ import annotations

import math
from collections.abc import Sequence
from random import Random
from typing import TYPE_CHECKING

import numpy as np

from campaign.draft import CALM_S, interval
from campaign.loads import LoadHandling
from swarm_consensus.network.channel import Outage
from swarm_consensus.robot.messages import ExternalInput, Status, VelocityCommand
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.run.overruns import Overruns
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.simulation.engine import Engine

if TYPE_CHECKING:
    from campaign.cases import Case

_CROSSED_S = CALM_S + 30.0  # until which a run waits for a robot to cross a divided site
_MOVING = 0.1  # m/s


class Interventions(LoadHandling):
    """The script of the pairwise campaign, which applies the faults that `Case.interventions` names."""

    def __init__(self, engine: Engine, case: Case) -> None:
        super().__init__(engine, case)
        if "one_way_links" in case.interventions:
            engine.outages += one_way_links(engine, case.seed)
        if "late_ticks" in case.interventions:
            self.overruns = late_ticks(engine, case.seed)
        self._commands = HostileCommands(engine, case.seed) if "hostile_commands" in case.interventions else None
        self._must_cross = bool(engine.scenario.zones or engine.scenario.terrain)
        self._statuses: Sequence[Status | None] = ()

    def before_tick(self) -> dict[int, ExternalInput]:
        return {} if self._commands is None else self._commands.inputs()

    def after_tick(self, statuses: Sequence[Status | None]) -> None:
        super().after_tick(statuses)
        self._statuses = statuses
        if self._must_cross and (self.engine.truth.position[self.engine.alive, 0] > 0.0).any():
            self._must_cross = False

    def is_busy(self) -> bool:
        """If the faults have kept all robots from the site's zones or ridge, let those that are under way get there."""
        if not self._must_cross or self.engine.time >= _CROSSED_S:
            return False
        is_moving = np.linalg.norm(self.engine.truth.velocity, axis=1).max() > _MOVING
        return is_moving or any(status and status.reason in (Reason.NONE, Reason.WAITING) for status in self._statuses)


def one_way_links(engine: Engine, seed: int) -> list[Outage]:
    """Return outages in which most do not receive one robot, and other ordered pairs fail too."""
    rng, count = Random(f"{seed} one_way_links"), len(engine.robots)
    others = len(engine._antennas)  # computers and devices share the channel
    outages = []
    for _ in range(rng.randint(1, 3)):
        quiet = rng.randrange(count)
        odds = [0.8 if sender == quiet else 0.2 for sender in range(count)]
        loss = np.array([[float(rng.random() < each) for _ in range(count)] for each in odds])
        outages.append(Outage(*interval(rng), np.zeros(count + others, dtype=int), np.pad(loss, (0, others))))
    return outages


def late_ticks(engine: Engine, seed: int, until: float = CALM_S - 1.0) -> Overruns:
    """Return computers on which one tick in thirty takes up to six periods, until a time, s."""
    rng, now = Random(f"{seed} late_ticks"), 0.0

    def clock() -> float:
        nonlocal now
        if engine.time < until and rng.random() < 1 / 30:
            now += rng.uniform(1.0, 6.0)
        return now

    return Overruns(1.0, clock)


class HostileCommands:
    """Programs that drive each robot at the true position of the nearest other one, for eight seconds."""

    def __init__(self, engine: Engine, seed: int) -> None:
        takeover = engine.scenario.external.takeover
        self._engine = engine
        self._robots = [index for index, robot in enumerate(engine.robots) if robot.name in takeover]
        self._begin = Random(f"{seed} hostile_commands").uniform(0.0, CALM_S - 12.0)

    def inputs(self) -> dict[int, ExternalInput]:
        is_active = self._begin <= self._engine.time < self._begin + 8.0
        return {robot: ExternalInput(self._command(robot)) for robot in self._robots if is_active}

    def _command(self, robot: int) -> VelocityCommand:
        truth, model = self._engine.truth, self._engine.robots[robot].model
        offsets = np.delete(truth.position, robot, axis=0) - truth.position[robot]
        x, y, z = offsets[np.linalg.norm(offsets, axis=1).argmin()]
        bearing = math.remainder(math.atan2(y, x) - heading_of(truth.orientation[robot]), math.tau)
        if model.dims == 2:
            return VelocityCommand(np.array([3.0, 0.0, 0.0]), 4.0 * bearing)
        level = math.hypot(x, y)
        return VelocityCommand(5.0 * np.array([level * math.cos(bearing), level * math.sin(bearing), z]), 0.0)
