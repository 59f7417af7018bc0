"""Carries out one robot's share of the lanes of a survey."""

from __future__ import annotations

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.robot.plugins.component import Override
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.model.parts import OpenTask, Part
from swarm_consensus.systems.tasks.model.task import STOPS
from swarm_consensus.systems.tasks.surveys.flight.gaps import Gaps
from swarm_consensus.systems.tasks.surveys.flight.shutter import Shutter
from swarm_consensus.systems.tasks.surveys.flight.surveying import LaneFollower
from swarm_consensus.systems.tasks.surveys.planning.lanes import Lanes
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.geodesy import GeoPlace

LEAST_S = 5.0  # of a survey, that are worth a round


class SurveyExecution(Execution):
    """Its `progress` may go into the log: each picture before it is confirmed, or in `gap` or an earlier one."""

    def __init__(self, entry: OpenTask, part: Part, robot: RobotContext, lanes: Lanes, origin: GeoPlace | None) -> None:
        super().__init__(entry, part)
        assert entry.task.area is not None
        self.shutter = Shutter(entry.task.name, origin, entry.task.area.is_confirmed)
        self._gaps = Gaps(lanes)
        self.follower = LaneFollower(entry.task.area, lanes, robot, part, self.shutter, self._gaps)
        self.remaining = 0.0
        self._lanes = lanes

    def ahead(self) -> list[tuple[Array, float]]:
        first, *others = self._lanes.between(min(self.follower.progress, self.end - 1), self.end)[:STOPS]
        return [(first, LEAST_S), *[(place, 0.0) for place in others]]

    def begin(self, time: float, part: Part) -> None:
        """Begin a tick at a time, s, also one in which the robot does not work."""
        for start, end in self.shutter.begin(time):
            self._gaps.add(start, end, False)
        self._settle(part)

    def _settle(self, part: Part) -> None:
        settled = max(int(min(self.follower.progress, self.shutter.unconfirmed)), part.start)
        self.progress, self.gap = self._gaps.report(part.start, settled, part.end)

    def update(self, context: TickContext, part: Part, has_lease: bool, is_trying: bool) -> None:
        follower = self.follower
        follower.update(context, part.end, has_lease)
        self._settle(part)
        self.blocked = follower.blocked if has_lease and is_trying else ""
        self.activity = "surveying" if follower.on_lane else "travelling" if has_lease else "waiting"

    def override(self, situation: Situation) -> Override | None:
        return self.follower.override(situation)

    def route(self) -> Array | None:
        return self.follower.route()
