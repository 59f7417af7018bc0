"""The newest list of links of each other robot."""

from __future__ import annotations

from librt.vecs import vec
from mypy_extensions import i64

from swarm_consensus.network.frame import Anchor
from swarm_consensus.safety.known_places import NEVER, ROWS


class Advertisements:
    """Columns by robot index. Links change with the epoch, and when a robot is lost."""

    def __init__(self) -> None:
        self._epochs: vec[i64] = vec[i64]([NEVER] * ROWS)
        self._links = [b""] * ROWS  # as a bitmap
        self._anchors: list[Anchor | None] = [None] * ROWS  # mm

    def put(self, robot: i64, epoch: i64, links: bytes, anchor: Anchor | None) -> bool:
        """Note an advertisement, and return whether it differs from the robot's last."""
        if epoch == self._epochs[robot] and links == self._links[robot] and anchor == self._anchors[robot]:
            return False
        self._epochs[robot] = epoch
        self._links[robot] = links
        self._anchors[robot] = anchor
        return True

    def links_of(self, robot: int, epoch: i64) -> int:
        """Return the bitmap of a robot's links, or 0 if its advertisement is older than this epoch."""
        return int.from_bytes(self._links[robot], "little") if self._epochs[robot] >= epoch else 0
