"""Multi-robot patrolling: points are visited repeatedly, in order of idleness.

Each robot broadcasts its target and the idleness of every point. It selects the point with the largest idleness minus
travel time, among those that no nearer robot is heading for (after the idleness-driven agents of A. Machado et al.,
"Multi-agent patrolling", MABS 2002).
"""

from __future__ import annotations

import math
from typing import Annotated

import msgspec
import numpy as np
from msgspec import Meta, Raw
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, length
from swarm_consensus.errors import try_decode
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.potential import attraction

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


class PatrolNote(msgspec.Struct, array_like=True, frozen=True):
    """The note of a patrolling robot."""

    going: int  # index of the target point
    tick: Annotated[int, Meta(ge=0)]  # tick of sending
    idle: bytes  # s, idleness of each point, rounded up; little-endian uint16


_encoder, _decoder = msgspec.msgpack.Encoder(), msgspec.msgpack.Decoder(PatrolNote)


@behaviour("patrol")
class Patrol:
    """Visit `Task.points`, choosing the idlest point that no nearer robot is heading for."""

    def __init__(self, briefing: Briefing) -> None:
        self._points = briefing.task.points
        self._next_waypoint, self._guidance, self._flies = briefing.way, briefing.guidance, briefing.dims == 3
        for point in self._points:
            self._guidance.prepare(point)
        self._index, self._period, self._speed = briefing.index, briefing.period, briefing.speed
        self._task, self._stays = briefing.task, briefing.task.base == briefing.index
        spread = 1.0 + 0.5 * (briefing.index * 0.618034 % 1.0)  # golden ratio: consecutive indices differ most
        self._patience = round(PATIENCE * spread / briefing.period)
        self._note_ticks, self._forget = (max(1, round(s / briefing.period)) for s in (NOTE_PERIOD_S, FORGET))
        self._visited: NDArray[np.int64] = np.zeros(len(self._points), dtype=np.int64)  # tick
        self._tried = self._visited.copy()  # tick at which this robot last abandoned each point
        self._going: dict[int, tuple[int, int]] = {}  # by robot: its target, and the tick of reception
        self._target: int | None = None
        self._nearest = np.inf  # m, closest approach to the target
        self._since = 0  # tick of the last progress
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
        velocity = attraction(here, ahead, goal, GAIN * situation.speed / NEAR, situation.speed)
        return PreferredVelocity(velocity, arrived=False, pushing=True, note=note)

    def _receive(self, sender: int, payload: Raw, tick: int) -> None:
        """Merge another robot's note, ignoring one that is malformed or from the future."""
        message = try_decode(_decoder, payload)
        if message is not None and len(message.idle) == 2 * len(self._visited) and message.tick <= tick + AHEAD:
            visited = message.tick - np.rint(np.frombuffer(message.idle, "<u2") / self._period).astype(np.int64)
            self._visited = np.maximum(np.minimum(visited, tick), self._visited)
            self._going[sender] = (message.going, tick)

    def _idle(self, tick: int) -> bytes:
        """Encode the idleness. It is rounded up, or a visit that robots keep relaying would never age."""
        return bytes(np.minimum(np.ceil((tick - self._visited) * self._period), 2**16 - 1).astype("<u2"))

    def _update_target(self, situation: Situation) -> int:
        """Return the target, selecting a new one if it was visited, is blocked, or has a nearer robot."""
        here, tick = situation.position, situation.tick
        if tick - self._last > self._patience:
            self._target = None  # the patrol was interrupted
        self._last = tick
        rivals = self._rivals(situation)
        if self._target is not None:
            left = self._left(here, self._target)
            if left < self._nearest - PROGRESS:
                self._nearest, self._since = left, tick
            waits = self._visited[self._target] < tick and tick - self._since <= self._patience
            if waits and left <= rivals[self._target] + PROGRESS:
                return self._target
            if tick - self._since > self._patience:
                self._tried[self._target] = tick
        self._target, self._nearest, self._since = self._choose(here, rivals, tick), np.inf, tick
        return self._target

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
