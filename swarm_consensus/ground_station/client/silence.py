"""For how long a dead spot can explain that a robot is not heard. The gateway and the console share this rule."""

from __future__ import annotations

import cmath
import math

from swarm_consensus.ground_station.client.standstill import WAIT_S
from swarm_consensus.robot.messages import Status
from swarm_consensus.rovers.site.teammates import teammates_of
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.access_points import access_points_of, are_covered
from swarm_consensus.scenario.roster import computer_names
from swarm_consensus.systems.tasks.public import TaskStatus

_UNSEEN_S = 3.0  # for which a robot may drive on in coverage after the last status that has arrived
_AROUND = tuple(cmath.rect(1.0, math.tau * step / 16) for step in range(16))


class SilenceRule:
    def __init__(self, scenario: Scenario) -> None:
        self._unheard_s = scenario.control.unheard_s if scenario.control.separation == "scanner" else 0.0
        self._fixed = {scenario.mission.base, *computer_names(scenario)}
        self._access_points = access_points_of(scenario)
        teammates = teammates_of(scenario)
        self._unseen = 0.0 if teammates is None else _UNSEEN_S * teammates.speed  # m

    def allowed_s(self, name: str, last: Status | None) -> float:
        """Return for how long a robot with this `last` status may be at work without radio contact, s."""
        if not self._unheard_s or name in self._fixed:
            return 0.0
        stays_covered = last is not None and (_is_parked(last) or self._is_far_from_dead_spots(last))
        return min(self._unheard_s, WAIT_S if stays_covered else math.inf)

    def _is_far_from_dead_spots(self, last: Status) -> bool:
        """Return whether the access points cover the circle to which a robot can have driven unreported."""
        if self._access_points is None:
            return False
        around = [complex(*last.reference[:2]) + self._unseen * each for each in _AROUND]
        return bool(are_covered(self._access_points, [(each.real, each.imag) for each in around]).all())


def _is_parked(status: Status) -> bool:
    work = status.report_of(TaskStatus)
    return work is not None and work.activity == "idle" and not status.desired.any()
