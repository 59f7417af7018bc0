"""One robot's way to an ordered goal: it advances along a route, and tells when the robot has arrived.

Several robots cannot stand on one point. A robot is therefore also *at* a point if it is next to another robot, and no
farther from the point than the robots that are nearer to it fill.

A robot that has passed a waypoint can, through a maintained link, keep another from reaching it, while that one holds
it back in turn. Robots therefore broadcast their next waypoint, and the one behind skips its own.
"""

from __future__ import annotations

import dataclasses
import math
from contextlib import suppress

import msgspec
import numpy as np
from msgspec import Raw

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.motion.behaviours.common.making_way import making_way
from swarm_consensus.motion.potential import saturate
from swarm_consensus.network.decoded_frame import note
from swarm_consensus.network.frame import Message, Note
from swarm_consensus.robot.destination import Destination
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.rovers.trip import Trip, TripOutcome
from swarm_consensus.systems.operators.order_syntax import ON_ROUTE, args_of, waypoints
from swarm_consensus.systems.operators.roles import StandingOrder
from swarm_consensus.utilities.arrays import Array

FILE = "route"  # of `_Progress`
VERSION = 1  # of that file
TOPIC = "waypoint"  # of the note with a route's log index and the number of waypoints passed
BESIDE = 0.5  # m beyond their separation, within which two robots are next to each other
SETTLED_S = 1.5  # s without progress after which a robot in a crowd has arrived
HELD_S = 5.0  # s without progress after which a link to a robot ahead makes it skip a waypoint
DENSE = 0.5  # k robots in hexagonal packing fill this share of sqrt(k) spacings; beside walls, up to all of it
_SAME = 0.01  # m, the resolution of a route
EVERY_S = 0.2  # s between two looks at a crowd


class _Progress(msgspec.Struct, array_like=True, frozen=True):
    version: int
    index: int  # of the route's log entry
    data: bytes  # its arguments
    passed: Count  # waypoints


class OrderedGoal:
    """The trips of the `goto` or `route` in force. If it `resumes`, a route continues where the robot left it."""

    def __init__(self, robot: RobotContext, resumes: bool) -> None:
        self._robot = robot
        self._orders = robot.active_orders
        self._rate = robot.config.rate
        self._every = max(round(EVERY_S * self._rate), 1)
        self._points: list[Array] = []  # (3,) m each, those that are left; empty: the behaviour tells the arrival
        self._trip: Trip | None = None  # to the first of them, or else to the end
        self._progress: _Progress | None = None  # of the last route
        self._is_route = False
        self._settled = False  # in a crowd at the goal
        self._has_arrived: bool | None = None  # as in `Intent`
        self._ahead: set[int] = set()  # robots that have passed the next waypoint
        with suppress(*UNREADABLE):
            stored = msgspec.msgpack.decode(robot.disk.load(FILE) or b"", type=_Progress)
            self._progress = stored if resumes and stored.version == VERSION else None

    def forget(self) -> None:
        """Switch to another log, in which the same index may hold the same route as a new order."""
        self._progress = None

    def order(self, goal: StandingOrder | None, altitude: tuple[int, float] | None, present: float) -> None:
        """Follow a change of the task.

        `goal` is the `goto` or `route` in force, and `altitude` the log index and value, m, of the ordered altitude.
        `present` is the robot's own, m. A point without an altitude takes that of the point before it.
        """
        orders, z = self._orders, present if altitude is None else altitude[1]
        orders.altitude = None if altitude is None else z
        orders.has_goal = goal is not None
        self._points = []
        self._trip = None
        self._is_route = False
        self._has_arrived = None
        if goal is None:
            return
        for x, y, *given in waypoints(args_of(goal.order)):
            z = given[0] if given and (altitude is None or altitude[0] < goal.index) else z
            self._points.append(np.array([x, y, z]))
        if orders.task.behaviour not in ON_ROUTE:  # a formation or a flock goes to the end, and tells when it is there
            self._trip = Trip(self._robot, Source.ORDER, Destination(self._points[-1]))
            self._points = []
            return
        if len(self._points) > 1:
            self._is_route = True
            known = self._progress
            if known is None or (known.index, known.data) != (goal.index, goal.order.data):
                known = self._store(_Progress(VERSION, goal.index, goal.order.data, 0))
            del self._points[: min(known.passed, len(self._points) - 1)]
        self._aim()

    def _store(self, progress: _Progress) -> _Progress:
        self._progress = progress
        with suppress(StorageError):  # the route goes on; a restart would repeat a part of it
            self._robot.disk.save(FILE, msgspec.msgpack.encode(progress))
        return progress

    def _aim(self) -> None:
        """An order has only coordinates. One that ends exactly at a named place takes the place's pose."""
        point, places = self._points[0], self._robot.config.places.values() if len(self._points) == 1 else ()
        named = next((each for each in places if math.dist(each.position[:2], point[:2]) < _SAME), None)
        destination = Destination(point) if named is None else dataclasses.replace(named, position=point)
        self._trip = Trip(self._robot, Source.ORDER, destination)
        self._settled = False
        self._ahead = set()
        self._has_arrived = False

    def intent(self) -> Intent | None:
        """The mission's behaviour drives, except that the trip itself comes to rest at the pose of a named place."""
        trip = self._trip
        if trip is None:
            return None
        takes_pose = trip.destination.has_pose and not self._is_docking
        return msgspec.structs.replace(trip.intent(takes_pose), has_arrived=self._has_arrived)

    @property
    def _is_docking(self) -> bool:
        return self._robot.intents.of(Source.CHARGING) is not None

    def observe(self, context: TickContext) -> None:
        """Pass a waypoint or note the arrival."""
        robot, trip = self._robot, self._trip
        if not self._points or trip is None:
            return
        is_base = self._orders.task.base == robot.config.index
        if is_base or self._orders.stop is not None or self._is_docking:
            self._settled = False
            self._has_arrived = None
            trip.restart()
            return
        trip.update(context)
        if context.tick % self._every:
            return
        at_rest = self._settled or trip.watch.idle >= SETTLED_S
        if len(self._points) == 1:
            self._settled = at_rest and not trip.passes and self._is_crowded(context, trip.target, 1.0)
            is_there = trip.outcome is TripOutcome.ARRIVED if trip.destination.has_pose else trip.passes
            self._has_arrived = is_there or self._settled
            return
        is_held = any(limit.is_link and limit.robot in self._ahead for limit in context.active)
        is_passed = trip.passes or self._is_crowded(context, trip.target, 1.0 if at_rest else DENSE)
        if is_passed or (is_held and trip.watch.idle >= HELD_S):
            del self._points[0]
            if self._progress is not None:
                self._store(msgspec.structs.replace(self._progress, passed=self._progress.passed + 1))
            self._aim()

    def _is_crowded(self, context: TickContext, target: Array, share: float) -> bool:
        """Return whether other robots fill the space between this one and a target, (3,) m.

        k robots fill a radius of `share` sqrt(k) times their spacing.
        """
        neighbours, places, nearer, spacing = context.neighbours, context.neighbours.places, 0, 0.0
        point, dims = context.reference.copy(), self._robot.config.vehicle.dims
        point[:dims] = target[:dims]
        here, there, standoff = context.here.numbers, point.tolist(), neighbours.standoff
        distance = math.dist(here, there)
        for other in neighbours.placed:
            place = places.x[other], places.y[other], places.z[other]
            spare = places.rho[other] if other in neighbours.lost else standoff
            apart = neighbours.margins.apart[other] + spare + BESIDE
            nearer += math.dist(place, there) < distance
            if math.dist(place, here) < apart:
                spacing = max(spacing, apart)
        if distance > share * spacing * math.sqrt(max(nearer, 1)):
            return False
        return bool(self._robot.planner.guidance.sees(context.reference, point))

    def adjust(self, situation: Situation, preferred: PreferredVelocity) -> PreferredVelocity:
        """Stop `go_to` from pushing on in a crowd. The robot still makes way for others."""
        if not self._settled or not self._points or self._orders.task.behaviour != "go_to":
            return preferred
        velocity = making_way(situation) if situation.pushing.any() else np.zeros(len(situation.position))
        return PreferredVelocity(saturate(velocity, situation.speed), arrived=True, note=preferred.note)

    def notes(self, tick: int) -> tuple[Raw, ...]:
        """Return the progress along a route, about once a second."""
        progress = self._progress
        # an odd period, since a full frame has space only in every second tick
        if not self._is_route or progress is None or (tick + self._robot.config.index) % (self._rate | 1):
            return ()
        return note(TOPIC, msgspec.msgpack.encode((progress.index, progress.passed)))

    def hear(self, sender: int, message: Message) -> None:
        """Note whether a neighbour is ahead on the same route."""
        progress = self._progress
        if self._is_route and progress is not None and isinstance(message, Note) and message.topic == TOPIC:
            with suppress(*UNREADABLE):
                index, passed = msgspec.msgpack.decode(message.words, type=tuple[int, int])
                if index == progress.index and passed > progress.passed:
                    self._ahead.add(sender)
