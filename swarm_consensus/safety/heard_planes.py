"""The planes that the other robots have announced (`planes`)."""

from __future__ import annotations

from librt.vecs import vec
from mypy_extensions import i64

from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.safety.plane_notes import planes_in
from swarm_consensus.safety.planes import Plane


class HeardPlanes:
    """The newest announcement of each robot."""

    def __init__(self, rows: int) -> None:
        self._planes: list[list[Plane]] = [[] for _ in range(rows)]
        self._ticks: vec[i64] = vec[i64]([0] * rows)  # of their frames
        self._until: vec[i64] = vec[i64]([0] * rows)

    def hear(self, frame: DecodedFrame) -> None:
        """Read the announcement in an accepted frame, if it has one."""
        planes, sender = planes_in(frame), frame.sender
        if planes and frame.tick > self._ticks[sender]:
            self._planes[sender] = planes
            self._ticks[sender] = frame.tick
            self._until[sender] = planes[0].until

    def binds(self, robot: i64, until: i64, state: i64) -> bool:
        """Return whether a robot's planes last `until` a tick, and are no newer than the tick of its known `state`."""
        return self._until[robot] >= until and state >= self._ticks[robot]

    def relief_of(self, robot: i64) -> float:
        """Return the relief that a robot has announced with its planes, m."""
        planes = self._planes[robot]
        return planes[0].relief if planes else 0.0

    def of(self, robot: i64) -> list[Plane]:
        return self._planes[robot]
