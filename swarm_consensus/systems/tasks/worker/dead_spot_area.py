"""Chooses the area that a rover promises not to leave while it serves stops in a dead spot."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final

import numpy as np

from swarm_consensus.network.access_points import AccessPoints
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.rules.rovers.teammates.promised_areas import PromisedArea, PromisedAreas
from swarm_consensus.scenario.access_points import are_covered
from swarm_consensus.utilities.arrays import Array, length

_STEP: Final = 1.0  # m between the points at which a path is examined
_POINTS: Final = 100  # of those, at most; a longer way would outlast the promise
_LEAD_S: Final = 3.0  # of driving in contact, before the dead spot and after it
_AT_STOPS, _BESIDE_PATH = 3.0, 1.0  # m, in which the robot waits for others and passes them
_MOST_STOPS: Final = 3  # in a row


class DeadSpotArea:
    """Call `update` once per second. The robot only proposes the area; the shield keeps it there."""

    def __init__(self, robot: RobotContext, promises: PromisedAreas, radios: AccessPoints) -> None:
        self._robot = robot
        self._promises = promises
        self._radios = radios
        self._lead = round(_LEAD_S * robot.config.roster[robot.config.index].speed / _STEP) + 1  # points

    def update(self, context: TickContext, stops: Sequence[Array]) -> None:
        """`stops` are those that remain, also of a booked task; m."""
        promises, places = self._promises, [stop[:2] for stop in stops[: _MOST_STOPS + 1]]
        is_covered = are_covered(self._radios, [each.tolist() for each in places]).tolist() if places else []
        unheard = [*is_covered, True].index(True)
        if not 0 < unheard <= _MOST_STOPS:
            promises.requested = None
        elif promises.own is None and context.neighbours.liveness.has_lease:
            promises.requested = self._about(context.reference[:2], places[: unheard + 1], unheard)
        elif promises.requested is not None and self._leaves(promises.requested, context.reference[:2], places[0]):
            promises.requested = None  # as after a door has jammed; the shield would renew the promise without end

    def _leaves(self, area: PromisedArea, here: Array, stop: Array) -> bool:
        return any(area.distance(x, y) > 0.0 for x, y in self._robot.planner.way(here, stop)[:, :2].tolist())

    def _about(self, here: Array, places: list[Array], unheard: int) -> PromisedArea | None:
        """Return the area about the way to the `unheard` first places and back into contact; None if too early."""
        planner = self._robot.planner
        ways = [planner.way(here, places[0])]
        if are_covered(self._radios, _points(ways)[: self._lead + 1].tolist()).all():
            return None
        if len(places) == unheard:
            points = self._radios.positions[:, :2]
            places = [*places, planner.guidance.nearest_free_point(points[length(points - places[-1]).argmin()])]
        for place in places[1:]:
            planner.pay_for_goal()
            ways.append(planner.way(ways[-1][-1], place))
        inward, outward = _points(ways[:-1]), _points(ways[-1:])
        is_covered = are_covered(self._radios, outward.tolist())
        if len(inward) == _POINTS or not is_covered.any():
            return None
        points = np.vstack((inward, outward[: int(is_covered.argmax()) + self._lead]))
        stops = np.array(places[:unheard])
        low = np.minimum(points.min(axis=0) - _BESIDE_PATH, stops.min(axis=0) - _AT_STOPS)
        high = np.maximum(points.max(axis=0) + _BESIDE_PATH, stops.max(axis=0) + _AT_STOPS)
        return PromisedArea(*map(math.floor, low), *map(math.ceil, high))


def _points(ways: list[Array]) -> Array:
    """Return the first points along some paths that follow each other, (k, 2) m."""
    way = np.vstack(ways)
    ends = np.append(0.0, length(np.diff(way, axis=0)).cumsum())
    along = np.append(np.arange(0.0, ends[-1], _STEP), ends[-1])[:_POINTS]
    return np.column_stack([np.interp(along, ends, coordinate) for coordinate in way.T])
