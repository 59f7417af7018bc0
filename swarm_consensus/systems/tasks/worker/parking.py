"""Where a robot without work waits: at a free parking place, or else where it stood before its first task."""

from __future__ import annotations

from collections.abc import Container

import numpy as np
import shapely
from msgspec.structs import replace

from swarm_consensus.robot.destination import Destination
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.rovers.destination_queue import is_in_corridor
from swarm_consensus.rovers.trip import Trip
from swarm_consensus.rovers.waiting_place import waiting_place
from swarm_consensus.systems.tasks.model.deck import Deck
from swarm_consensus.utilities.arrays import Array

_KEPT = 1.0  # m by which another parking place must be nearer before a robot changes its mind
_WAY_IN = 6.0  # m of the axis of a station, from which an idle robot keeps away


class Parking:
    """Call `update` in each tick. `home`, (3,) m, is None until the robot first cruises."""

    def __init__(self, robot: RobotContext, deck: Deck) -> None:
        self._robot = robot
        self._deck = deck
        self._places = [each for each in robot.config.places.values() if each.is_parking]
        self._unreached: list[Destination] = []  # since the last task
        self._trip: Trip | None = None
        self.home: Array | None = None

    def follow_site(self) -> None:
        """Choose again if the parking places have changed."""
        places = [each for each in self._robot.config.places.values() if each.is_parking]
        if places != self._places:
            self._places = places
            self._unreached = []
            self._trip = None

    @property
    def is_under_way(self) -> bool:
        """Whether the robot drives to where it will wait."""
        return self._trip is not None and not (self._trip.is_there or self._trip.obstacle)

    def intent(self, takes_pose: bool) -> Intent:
        """A robot that is blocked on its way stays where it is."""
        trip = self._trip
        if trip is None:
            return Intent()
        intent = trip.intent(takes_pose and trip.destination.has_pose)
        return replace(intent, goal=None) if trip.obstacle else intent

    def update(self, context: TickContext, is_idle: bool, is_trying: bool, busy: Container[str]) -> None:
        """`busy` are the robots that hold a task. The robot `is_trying` unless something else steers or stops it."""
        config, stored = self._robot.config, self._deck.state.home
        if self.home is None and self._robot.active_orders.cruises:
            home = config.roster[config.index].home or (stored if config.vehicle.dims == 2 else None)
            self.home = config.task.above(context.reference if home is None else np.array(home), context.reference)
        if self.home is None:
            return
        trip = self._trip
        if config.names[config.index] in busy:
            self._deck.keep_home((float(self.home[0]), float(self.home[1]), float(self.home[2])))
        elif trip is not None and trip.is_there:  # a robot that is then switched off and moved has a new home
            self._deck.keep_home(None)
        if not is_idle:
            self._trip = None
            self._unreached = []
            return
        if trip is None or (self._places and not trip.is_there and context.tick % config.rate == 0):
            trip = self._trip = self._choose(context, trip, self.home, busy)
        if trip.destination.name or not (trip.is_there or trip.obstacle):  # otherwise it stays where it is
            trip.update(context, is_trying)

    def _choose(self, context: TickContext, trip: Trip | None, home: Array, busy: Container[str]) -> Trip:
        present = None if trip is None else trip.destination
        if trip is not None and trip.obstacle and trip.destination.name:
            self._unreached.append(trip.destination)
        place = self._match(context, present, busy)
        if trip is not None and (place is present or (place is None and not trip.destination.name)):
            return trip
        return Trip(self._robot, Source.TASK, place or Destination(self._off_stations(context, home)))

    def _off_stations(self, context: TickContext, home: Array) -> Array:
        """Return a point beside the queue instead of a home, (3,) m, that is in the way into a station."""
        place, apart = home.copy(), context.neighbours.widest
        for corridor in [each.corridor for each in self._robot.config.places.values() if each.corridor is not None]:
            if is_in_corridor(corridor, place.tolist(), apart):
                planner, axis = self._robot.planner, shapely.LineString([corridor.point(0.0), corridor.point(-_WAY_IN)])
                place[:2] = waiting_place(corridor, place[:2], axis, 1, False, apart, planner.guidance, planner.zones)
        return place

    def _match(self, context: TickContext, present: Destination | None, busy: Container[str]) -> Destination | None:
        """Pair the idle robots with places, the nearest pair first, and return this robot's place if it gets one."""
        places = [each for each in self._places if each not in self._unreached]
        if not places:
            return None
        neighbours, names = context.neighbours, self._robot.config.names
        others = [robot for robot in neighbours.placed if names[robot] not in busy or robot in neighbours.lost]
        known = neighbours.places
        robots = np.array([context.here.numbers[:2], *[(known.x[robot], known.y[robot]) for robot in others]])
        points = np.array([each.position[:2] for each in places])
        nearest = np.argsort(np.linalg.norm(points - robots[0], axis=1))[: len(robots) + 1]  # one of them stays free
        distances = np.linalg.norm(robots[:, None] - points[None, nearest], axis=2)
        for _ in range(min(distances.shape)):
            robot, column = np.unravel_index(distances.argmin(), distances.shape)
            if robot == 0:
                near = [places[each] for each in nearest[distances[0] <= distances[0, column] + _KEPT]]
                return present if present in near else places[nearest[column]]
            distances[robot, :] = distances[:, column] = np.inf
        return None
