"""Leads a robot to where it can obey the site that is due."""

from __future__ import annotations

from typing import Final

import numpy as np
import shapely
from msgspec.structs import replace

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.robot.guidance.mission import MissionSource
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.override import Override
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.rovers.site_switch import SiteSwitch
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.shield import Shield
from swarm_consensus.utilities.arrays import Array

_DEEP: Final = 0.4  # m by which the target lies within the open floor, since the approach is asymptotic
_AGAIN_S: Final = 3.0  # after which a robot that is not there chooses its target again
_LEAVING: Final = Hold(Reason.SYSTEM, "leaving what the update of the site closes")


class SiteExit:
    def __init__(self, switch: SiteSwitch, shield: Shield, planner: PathPlanner, mission: MissionSource) -> None:
        self.source = Source.SITE
        self._switch = switch
        self._shield = shield
        self._planner = planner
        self._mission = mission
        self._target: Array = np.zeros(3)  # m
        self._due = 0  # tick at which it is chosen again

    def intent(self) -> Intent | None:
        if self._switch.change is None or not self._switch.is_deferred or self._mission.is_base:
            return None
        return Intent(steer=self._steer, path=lambda: self._target[None, :2])

    def _steer(self, situation: Situation) -> Override:
        if situation.tick >= self._due:
            self._due = situation.tick + round(_AGAIN_S * self._shield.config.rate)
            self._target = self._nearest_place()
        preferred = self._mission.travel(situation, self._target)
        return Override(replace(preferred, arrived=False), cause=_LEAVING)

    def _nearest_place(self) -> Array:
        """Return the nearest open point that the robot can reach, (3,) m; its own position if there is none."""
        change, here, free = self._switch.change, np.array(self._shield.setpoint), self._planner.guidance.free
        assert change is not None
        point = shapely.Point(here[:2])
        room = min(shapely.get_parts(free), key=point.distance, default=free)
        turning = self._shield.walls.clearance - self._planner.clearance  # m more than a rectangle needs in a passage
        room = room.buffer(-max(turning, 0.0)).difference(change.closed_to(self._shield))
        for depth in (_DEEP, 0.0):
            if not (inner := room.buffer(-depth)).is_empty:
                return np.array((*shapely.shortest_line(inner, point).coords[0], here[2]))
        return here
