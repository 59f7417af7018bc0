"""Carries out one robot's share of the lanes of a survey."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
import shapely

from swarm_consensus.robot.intents import Intent
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.tasks.interface.context import WorkerContext
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.model.deck import MISSES, NO_PICTURES
from swarm_consensus.systems.tasks.model.parts import OpenTask, Part
from swarm_consensus.systems.tasks.model.status import Picture
from swarm_consensus.systems.tasks.model.task import STOPS
from swarm_consensus.systems.tasks.surveys.checks import SurveyChecks, area_in
from swarm_consensus.systems.tasks.surveys.flight.gaps import Gaps
from swarm_consensus.systems.tasks.surveys.flight.shutter import Shutter
from swarm_consensus.systems.tasks.surveys.flight.surveying import LaneFollower
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.vehicles.pictures import PictureTaken, Trigger

LEAST_S = 5.0  # of a survey, that are worth a round


class SurveyExecution(Execution):
    """Its `progress` may go into the log: each picture before it is confirmed, or in `gap` or an earlier one."""

    may_stop_midway = True

    def __init__(self, entry: OpenTask, part: Part, worker: WorkerContext, checks: SurveyChecks) -> None:
        super().__init__(entry, part)
        area = area_in(entry.task)
        self._robot = worker.robot
        self._deck = worker.deck
        self._lanes = checks.lanes(entry.task)
        self._shutter = Shutter(entry.task.name, checks.site.origin, area.is_confirmed)
        self._gaps = Gaps(self._lanes)
        self._follower = LaneFollower(area, self._lanes, worker.robot, part, self._shutter, self._gaps)
        self.remaining = 0.0

    def follow(self, entry: OpenTask, part: Part, tick: int) -> None:
        """Count the pictures that the camera has missed, also in a tick in which the robot does not work."""
        super().follow(entry, part, tick)
        for start, end in self._shutter.begin(tick / self._robot.config.rate):
            self._gaps.add(start, end, False)
        self._settle(part)
        if self._shutter.misses >= MISSES and not self._deck.state.withdrawn:
            self._deck.withdraw(NO_PICTURES)

    def _settle(self, part: Part) -> None:
        settled = max(int(min(self._follower.progress, self._shutter.unconfirmed)), part.start)
        progress, gap = self._gaps.report(part.start, settled, part.end)
        self.progress = progress
        self.gap = gap

    def update(self, context: TickContext, part: Part, has_lease: bool, is_trying: bool) -> None:
        follower = self._follower
        follower.update(context, part.end, has_lease)
        self._settle(part)
        self.blocked = follower.blocked if has_lease and is_trying else ""
        self.activity = "surveying" if follower.on_lane else "travelling" if has_lease else "waiting"

    def intent(self) -> Intent:
        return Intent(steer=self._follower.steer, path=self._follower.path)

    def ahead(self) -> list[tuple[Array, float]]:
        first, *others = self._lanes.between(min(self._follower.progress, self.end - 1), self.end)[:STOPS]
        return [(first, LEAST_S), *[(place, 0.0) for place in others]]

    def next_round(self, here: Array, anchor: Array, reach: float) -> tuple[bool, int]:
        """All robots of a survey leave if any lane is out of range, since those that stayed would have no quorum."""
        is_beyond = bool(np.linalg.norm(self._lanes.ends - anchor, axis=2).max() > reach)
        return is_beyond or self._robot.planner.excursion.needs_grounded, len(self.ahead())

    def solitary_area(self) -> shapely.Geometry:
        """Return the convex hull of the robot's lanes, m. It claims no others, since they stay closed if it is lost."""
        return self._lanes.hull(min(self.progress, self.end - 1), self.end)

    @property
    def triggers(self) -> Sequence[Trigger]:
        return self._shutter.triggers

    @property
    def pictures(self) -> Sequence[Picture]:
        return self._shutter.pictures

    def confirm_picture(self, taken: PictureTaken) -> None:
        self._shutter.confirm(taken)
