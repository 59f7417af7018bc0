"""Steers a rover whose scanners keep it apart: back into radio contact, and out of a jam that no radio can resolve."""

from __future__ import annotations

import cmath
import math

import numpy as np

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.guidance.mission import MissionSource
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.life.local_orders import LocalOrders
from swarm_consensus.robot.override import Override
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.planning.progress_monitor import ProgressMonitor
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.rovers.backing_out import FOLLOWING, BackingOut
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.rules.rovers.teammate_rule import TeammateRule
from swarm_consensus.safety.rules.rovers.teammates.hiding_places import HidingPlace
from swarm_consensus.utilities.arrays import Array, Vector, spatial

_SEEKING = Hold(Reason.OUT_OF_CONTACT, "returning into radio contact")
_BACKING = Hold(Reason.GIVING_WAY, "making way for a robot that it cannot hear")
_BERTH = 0.9  # m between two bodies, at which the robot likes to pass
_NOTICED = 3.0  # m of gap, from which it turns aside
_MOST = 0.7  # rad by which it does
_CROWDED, _SIDEWAYS = 1.2, 1.45  # rad: further turn as the gap falls from `_BERTH` to 0; the limit of the whole turn
_SWING, _BEHIND = 0.4, 2.0  # rad by which it turns away from a blind corner, until that is at this bearing
_COMPARED = 4  # access points, of which it takes the one with the shortest path
_WELL_COVERED = 0.7  # share of the radio range, up to which it approaches an access point to hear a computer
_SMOOTHING_S = 0.7  # of that turn, so that it does not zigzag between hiding places on both sides
_HEAD_ON = 0.2  # m off its course, within which it passes on the right


class _Diversion:
    """Drives to its `goal`, (3,) m, while it has one."""

    def __init__(self, source: Source, cause: Hold, mission: MissionSource) -> None:
        self.source = source
        self._cause = cause
        self._mission = mission
        self.goal: Array | None = None

    def intent(self) -> Intent | None:
        return None if self.goal is None else Intent(steer=self._steer)

    def _steer(self, situation: Situation) -> Override:
        assert self.goal is not None
        return Override(self._mission.travel(situation, self.goal), yields=False, cause=self._cause)


class DeadSpotPilot:
    """Add its `sources` to the robot's, and call `observe` in each tick, after the systems have observed."""

    def __init__(
        self,
        config: AgentConfig,
        rule: TeammateRule,
        progress: ProgressMonitor,
        planner: PathPlanner,
        mission: MissionSource,
        record: LocalOrders,
    ) -> None:
        self._lay_by = _Diversion(Source.LAY_BY, _BACKING, mission)
        self._return = _Diversion(Source.DEAD_SPOT, _SEEKING, mission)  # to where it expects contact
        self.sources = (self._lay_by, self._return)
        self._config = config
        self._rule = rule
        self._progress = progress
        self._planner = planner
        self._record = record
        home = config.roster[config.index].home or record.first_contact
        self._home = None if home is None else np.array(home)  # m
        self._passing = 2.0 * config.vehicle.radius + _BERTH  # m between the centres
        self._backing = BackingOut(self._passing, config.period)
        self._turn = 0.0  # rad

    def observe(self, context: TickContext, intents: list[Intent]) -> None:
        """`intents` are those of the systems, whether or not they drive."""
        contact = self._rule.contact
        if contact.is_in_contact and self._home is None:
            self._home = context.reference
            self._record.note_contact(spatial(context.reference))  # after a restart it might only meet a passer-by
        is_cut_off = not contact.is_in_contact or self._is_beyond_coverage(context)
        if not is_cut_off or not (contact.must_return or any(each.awaits_log for each in intents)):
            self._return.goal = None
        elif self._return.goal is None:
            self._return.goal = self._place_of_contact(context.reference)
        (x, y, z), is_blocked = context.here.numbers, self._progress.report()[0] is Reason.BLOCKED
        if self._rule.pace == math.inf:  # the radio keeps it apart from all near robots, so right of way can take over
            self._backing.end_after_wait()
        self._backing.update(complex(x, y), is_blocked, self._rule.nearest, self._planner.guidance)
        lay_by = self._backing.goal
        self._lay_by.goal = None if lay_by is None else np.array((lay_by.real, lay_by.imag, z))

    def _is_beyond_coverage(self, context: TickContext) -> bool:
        """Return whether the robot misses the computers, or else all robots, where no access point reaches.

        It may count as in contact all the same: through another robot there, or as a quorum by itself.
        """
        config, last = self._config, context.neighbours.lease.last
        expected = config.computers or [robot for robot in range(len(config.roster)) if robot != config.index]
        if config.teammates is None or not (expected and (config.computers or config.teammates.access_points)):
            return False
        if any(last[each] >= context.tick - 2 * config.max_age for each in expected):
            return False
        reach = config.radio_range * (1.0 if self._return.goal is None else _WELL_COVERED)
        return all(math.dist(point, context.here.numbers[:2]) > reach for point in config.teammates.access_points)

    def steered(self, velocity: Vector) -> Vector:
        """Turn a preferred velocity, m/s, to give a possible teammate a wide berth, since the gap sets the speed."""
        nearest, wanted, turn = self._rule.nearest, complex(velocity[0], velocity[1]), 0.0
        self._backing.course = cmath.phase(wanted)
        if nearest is not None and nearest.gap <= _NOTICED:
            bearing = math.remainder(nearest.direction - self._backing.course, math.tau)
            turn = self._turn_from(nearest, bearing)
            if nearest.is_in_sight and self._backing.follows and abs(bearing) < _MOST and abs(wanted) > self._rule.pace:
                wanted *= self._rule.pace / abs(wanted) * max(nearest.gap, 0.0) / FOLLOWING
        self._turn += min(self._config.period / _SMOOTHING_S, 1.0) * (turn - self._turn)
        turned = wanted * cmath.rect(1.0, self._turn)
        return turned.real, turned.imag, velocity[2]

    def _turn_from(self, nearest: HidingPlace, bearing: float) -> float:
        """Return the angle by which to avoid a hiding place at a bearing from the wanted course; rad."""
        if not nearest.is_in_sight:
            return -math.copysign(_SWING, bearing) * (abs(bearing) < _BEHIND)
        distance = max(nearest.gap, 0.0) + 2.0 * self._config.vehicle.radius
        side = 1.0 if distance * bearing > -_HEAD_ON else -1.0  # 1: it passes with the teammate on its left
        outward = _CROWDED * min(max(1.0 - nearest.gap / _BERTH, 0.0), 1.0)  # on a tangent it would go on creeping
        lack = math.asin(min(self._passing / distance, 1.0)) + outward - side * bearing
        return -side * min(max(lack, 0.0), _MOST + outward, _SIDEWAYS)

    def _place_of_contact(self, here: Array) -> Array | None:
        """Return the nearest access point, or else the robot's start, where the others return to as well."""
        model = self._config.teammates
        if model is None or not model.access_points:
            return self._home
        paths, near = self._planner.guidance, sorted(model.access_points, key=lambda point: math.dist(point, here[:2]))
        places = [np.array((*paths.nearest_free_point(np.array(each)), here[2])) for each in near[:_COMPARED]]
        return min(places, key=lambda place: paths.distance(place, here))  # backwards, so that one search serves all
