"""Multi-robot patrolling: each robot broadcasts its target and the idleness of every point.

If the points form a `Loop`, all robots follow it, and a robot slows down while the gap behind it is longer than the gap
ahead. Otherwise a robot selects the point with the largest idleness minus travel time, among those that no nearer robot
is heading for (after the idleness-driven agents of A. Machado et al., "Multi-agent patrolling", MABS 2002).
"""

from __future__ import annotations

import math
from typing import Annotated, NamedTuple

import msgspec
import numpy as np
import shapely
from msgspec import Meta, Raw
from numpy.typing import NDArray

from swarm_consensus.errors import try_decode
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.motion.potential import attraction
from swarm_consensus.utilities.arrays import Array, length

GAIN = 1.5  # multiples of the speed limit at the distance `NEAR`, so the robot does not slow down for a point
NEAR = 0.4  # m, setpoint distance at which a point is visited
PATIENCE = 4.0  # s without progress before a target is abandoned; up to 50 % more, by robot index
PROGRESS = 0.1  # m, minimum approach that counts as progress
NOTE_PERIOD_S = 0.5  # s between notes
TAKEN = 1e6  # s, idleness penalty for the previous target and for the target of a nearer robot
POINTS = 350  # maximum number, so that all idleness values fit into one note
AHEAD = 1  # tick of tolerated clock skew, as for frames
NOWHERE = -1  # the target that the base reports
FORGET = 2.0  # s, lifetime of another robot's reported target
EVEN = 0.03  # difference of the two gaps, as a share of their sum, up to which a robot keeps its full speed
BRAKE = 4.0  # share of the speed that it gives up per unit of that difference
SLOWEST = 0.15  # share of the speed
CROWDED = 2.0  # separation distances per robot below which a loop is too short


class PatrolNote(msgspec.Struct, array_like=True, frozen=True):
    """The note of a patrolling robot."""

    going: int  # index of the target point
    tick: Annotated[int, Meta(ge=0)]  # tick of sending
    idle: bytes  # s, idleness of each point, rounded up; little-endian uint16


_encoder, _decoder = msgspec.msgpack.Encoder(), msgspec.msgpack.Decoder(PatrolNote)


class _Place(NamedTuple):
    robot: int
    target: int
    along: float  # m, on the loop


class Loop:
    """The closed path through the points in their order. `legs` are the path lengths to each from the previous, m."""

    def __init__(self, briefing: Briefing, legs: Array) -> None:
        self._points, self._link = briefing.task.points, briefing.link
        self.passed: dict[int, int] = {}  # by point: tick at which a robot last went on from it, visited or not
        self.legs, self.along, self.length = legs, legs.cumsum(), float(legs.sum())
        self._width = math.hypot(*np.ptp(self._points, axis=0)) if len(legs) else 0.0  # m, at least its diameter
        task = self._task = briefing.task
        speeds = {speed for robot, speed in enumerate(briefing.speeds) if robot not in task.idle}
        is_ring = len(legs) > 2 and math.isfinite(self.length) and shapely.LinearRing(self._points).is_simple
        self._is_possible = is_ring and len(speeds) <= 1 and not (briefing.walls_block and briefing.obstacles)

    def suits(self, situation: Situation) -> bool:
        """Return whether the robots can spread evenly: with room between them, and within reach of their links."""
        gap = self.length / (1 + int(self._task.workers(situation).sum()))
        if not self._is_possible or gap < CROWDED * situation.widest:
            return False
        for offset in situation.offset[~situation.moving]:  # the base
            away = length(self._points - (situation.position - offset)[:2])
            if min(away.max(), away.min() + 0.5 * gap) > (1 + len(self._task.relays)) * self._link:
                return False
        return not self._task.workers(situation).any() or min(gap, self._width) <= self._link

    def pace(self, own: _Place, others: list[_Place], tick: int, step: float) -> float:
        """Return the share of its speed at which a robot moves, `step` metres per tick, to even out its two gaps."""
        if not others:
            return 1.0

        def lead(other: _Place) -> float:
            """Return how far another robot is ahead, m; side by side, the one with the lower index is."""
            apart = (other.along - own.along + NEAR) % self.length - NEAR
            return (apart if apart > NEAR else math.copysign(NEAR, own.robot - other.robot)) % self.length

        def headway(robot: _Place, gap: float) -> float:
            """Return by how many ticks a robot trails the one `gap` metres ahead. A slow stretch delays both alike."""
            left, passed = float(self.along[robot.target]) - robot.along, self.passed.get(robot.target)
            return gap / step if passed is None or gap < left + 2.0 * NEAR else tick - passed + max(left, NEAR) / step

        follower = max(others, key=lead)
        ahead, behind = headway(own, min(map(lead, others))), headway(follower, self.length - lead(follower))
        return min(max(1.0 - BRAKE * ((behind - ahead) / (behind + ahead) - EVEN), SLOWEST), 1.0)


@behaviour("patrol")
class Patrol:
    """Visit `Task.points`: evenly spaced on their loop, or else the idlest that no nearer robot is heading for."""

    def __init__(self, briefing: Briefing) -> None:
        self._points = briefing.task.points
        self._next_waypoint, self._guidance, self._flies = briefing.way, briefing.guidance, briefing.dims == 3
        for point in self._points:
            self._guidance.prepare(point)
        self._index, self._period, self._speed = briefing.index, briefing.period, briefing.speed
        self._task, self._stays = briefing.task, briefing.task.base == briefing.index
        spread = 1.0 + 0.5 * (briefing.index * 0.618034 % 1.0)  # golden ratio: consecutive indices differ most
        self._patience = PATIENCE * spread  # s
        self._note_ticks, self._forget = (max(1, round(s / briefing.period)) for s in (NOTE_PERIOD_S, FORGET))
        self._visited: NDArray[np.int64] = np.zeros(len(self._points), dtype=np.int64)  # tick
        self._tried = self._visited.copy()  # tick at which this robot last abandoned each point
        self._going: dict[int, tuple[int, int]] = {}  # by robot: its target, and the tick of reception
        legs = [self._left(self._points[point - 1], point) for point in range(len(self._points))]
        self._loop, self._on_loop = Loop(briefing, np.array(legs)), False
        self._places: dict[int, float] = {}  # by robot: m along the loop at its last note
        self._clearance = briefing.clearance
        self._skipped = 0  # points before the target; the detour's length is unknown, so the robot does not slow down
        self._target: int | None = None
        self._watch = ProgressWatch(PROGRESS)
        self._last = 0  # tick of the last call

    def __call__(self, situation: Situation) -> PreferredVelocity:
        here, tick = situation.position, situation.tick
        if not len(self._points):
            return PreferredVelocity(np.zeros_like(here), arrived=True)
        for sender, payload in situation.notes:
            self._receive(sender, payload, tick)
        self._visited[length(self._points - here[:2]) < NEAR] = tick
        target = NOWHERE if self._stays else self._update_target(situation)
        sends = (tick + self._index) % self._note_ticks == 0
        note = _encoder.encode(PatrolNote(target, tick, self._idle(tick))) if sends else None
        if self._stays:
            return PreferredVelocity(np.zeros_like(here), arrived=True, note=note)
        goal = self._task.above(self._points[target], here)
        ahead = situation.beside(self._next_waypoint(here, goal), goal)
        speed = situation.speed * (self._pace(situation, target) if self._on_loop and not self._skipped else 1.0)
        velocity = attraction(here, ahead, goal, GAIN * situation.speed / NEAR, speed)
        return PreferredVelocity(velocity, arrived=False, pushing=True, note=note)

    def _pace(self, situation: Situation, target: int) -> float:
        """Return the share of the speed that evens out the gaps. A robot that sends no notes has left the loop."""
        others, tick = [], situation.tick
        for row, robot in enumerate(situation.others.tolist()):
            point, received = self._going.get(robot, (NOWHERE, 0))
            if 0 <= point < len(self._points) and tick - received <= self._forget:
                if robot not in self._places or received == tick:  # later it may be past the target that it reported
                    self._places[robot] = self._along(situation.position - situation.offset[row], point)
                moved = (tick - received) * self._period * math.hypot(*situation.other_velocity[row, :2])
                others.append(_Place(robot, point, self._places[robot] + moved))
        own = _Place(self._index, target, self._along(situation.position, target))
        return self._loop.pace(own, others, tick, max(situation.speed, PROGRESS) * self._period)

    def _along(self, place: Array, target: int) -> float:
        """Return how far along the loop a robot is, m."""
        left = self._left(place, target)
        return float(self._loop.along[target]) - (left if math.isfinite(left) else 0.0)

    def _receive(self, sender: int, payload: Raw, tick: int) -> None:
        """Merge another robot's note, ignoring one that is malformed or from the future."""
        message = try_decode(_decoder, payload)
        if message is not None and len(message.idle) == 2 * len(self._visited) and message.tick <= tick + AHEAD:
            visited = message.tick - np.rint(np.frombuffer(message.idle, "<u2") / self._period).astype(np.int64)
            self._visited = np.maximum(np.minimum(visited, tick), self._visited)
            before, received = self._going.get(sender, (message.going, 0))
            if before != message.going and 0 <= before < len(visited) and tick - received <= self._forget:
                self._loop.passed[before] = (received + tick) // 2
            self._going[sender] = (message.going, tick)

    def _idle(self, tick: int) -> bytes:
        """Encode the idleness. It is rounded up, or a visit that robots keep relaying would never age."""
        return bytes(np.minimum(np.ceil((tick - self._visited) * self._period), 2**16 - 1).astype("<u2"))

    def _update_target(self, situation: Situation) -> int:
        """Return the target, selecting a new one if it was visited, is blocked, or has a nearer robot."""
        here, tick = situation.position, situation.tick
        elapsed, self._last = (tick - self._last) * self._period, tick
        if elapsed > self._patience:
            self._target = None  # the patrol was interrupted
        rivals = np.full(len(self._points), np.inf) if self._on_loop else self._rivals(situation)
        if self._target is not None:
            left = self._left(here, self._target)
            self._watch.elapse(elapsed)
            self._watch.approach(left)
            waits = self._visited[self._target] < tick and self._watch.idle <= self._patience
            if waits and left <= rivals[self._target] + PROGRESS:
                return self._target
            if self._watch.idle > self._patience:
                self._tried[self._target] = tick
        self._on_loop = self._loop.suits(situation)
        self._target = self._next_on_loop(situation) if self._on_loop else self._choose(here, rivals, tick)
        self._watch.restart()
        return self._target

    def _next_on_loop(self, situation: Situation) -> int:
        """Return the next point that no lost robot covers. Without a target, join the leg with the least detour."""
        count, here = len(self._points), situation.position
        if self._target is None:
            away = np.array([self._left(here, point) for point in range(count)])
            first = int((np.roll(away, 1) + away - self._loop.legs).argmin())
        else:
            first, self._loop.passed[self._target] = self._target + 1, situation.tick
        is_free = np.ones(count, dtype=bool)
        for wall in situation.dead:
            if wall.height + self._clearance > self._task.altitude:
                covered = shapely.Polygon(wall.polygon).buffer(self._clearance - NEAR)
                is_free &= ~shapely.contains_xy(covered, *self._points.T)
        self._skipped = int(np.roll(is_free, -first).argmax())
        return (first + self._skipped) % count

    def _left(self, place: Array, point: int) -> float:
        """Return the path length to a point, m; the straight distance for an aerial robot if no path leads around."""
        goal = self._points[point]
        distance = self._guidance.distance(place, goal)
        return math.dist(place[:2], goal) if self._flies and not math.isfinite(distance) else distance

    def _rivals(self, situation: Situation) -> Array:
        """Return for each point the distance of the nearest other robot heading for it, (p,) m; else infinity."""
        nearest = np.full(len(self._points), np.inf)
        for row, robot in enumerate(situation.others.tolist()):
            point, received = self._going.get(robot, (-1, 0))
            if 0 <= point < len(nearest) and situation.tick - received <= self._forget:
                place = situation.position - situation.offset[row]
                nearest[point] = min(nearest[point], self._left(place, point))
        return nearest

    def _choose(self, here: Array, rivals: Array, tick: int) -> int:
        away = np.array([self._left(here, point) for point in range(len(self._points))])
        # abandoning a point resets its idleness, or unreachable points would starve all others
        worth = (tick - np.maximum(self._visited, self._tried)) * self._period - away / self._speed
        worth[rivals < away] -= TAKEN
        if self._target is not None:
            worth[self._target] -= TAKEN
        return int(worth.argmax())
