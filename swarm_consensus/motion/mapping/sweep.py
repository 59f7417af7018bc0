"""Which discs one scan shows to be empty."""

from __future__ import annotations

import math

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array
from swarm_consensus.safety.sensing.scan import Scan, ScannerModel


class ScanCoverage:
    """The sectors between the valid beams of a cleaned scan.

    A sector of angle g is empty up to (1 - g) times the shorter of its two beams, which leaves room for a corner
    between them, and only as far as the thinnest obstacle cannot slip between them.
    """

    def __init__(self, scan: Scan, model: ScannerModel) -> None:
        half = 0.5 * scan.time_increment * len(scan.ranges)  # s, to the middle of the sweep
        self.x, self.y = scan.position[0] + scan.velocity[0] * half, scan.position[1] + scan.velocity[1] * half
        self._error = model.error + math.hypot(*scan.velocity) * abs(half)
        self._first, self._step = scan.heading + scan.angle_min, scan.step
        self._turn = math.tau / scan.step  # sectors in a full turn
        count = max(math.ceil(self._turn - 1e-6), len(scan.ranges))
        valid = np.flatnonzero(~np.isnan(scan.ranges))
        ranges = np.minimum(scan.ranges[valid], scan.range_max)
        gaps = np.diff(valid, append=valid[0] + count)
        angles = gaps * scan.step
        shorter, share = np.minimum(ranges, np.append(ranges[1:], ranges[0])), np.maximum(1.0 - angles, 0.0)
        resolved = model.thinnest / angles
        if model.wide_beams:
            resolved[gaps == 1], share[gaps == 1] = math.inf, 1.0
        sectors = np.repeat(np.arange(len(valid)), gaps)[np.arange(count) - valid[0]]
        self.passed: Array = (shorter * share)[sectors]  # m, how far the beams of each sector go
        self.free: Array = (np.minimum(shorter, resolved) * share)[sectors]  # m, how far it is certainly empty

    def bounds(self, most: float) -> tuple[float, float, float, float]:
        """Return the box around the free space within `most`, m: west, south, east, north."""
        angles, free = self._first + self._step * np.arange(len(self.free)), np.minimum(self.free, most)
        x, y = self.x + free * np.cos(angles), self.y + free * np.sin(angles)
        return min(x.min(), self.x), min(y.min(), self.y), max(x.max(), self.x), max(y.max(), self.y)

    def covered(self, ranges: Array, x: Array, y: Array, radius: float) -> NDArray[np.intp]:
        """Return the flat indices of the discs about (x, y), m, that lie wholly within `free` or `passed`."""
        east, north = (x - self.x).astype(np.float32), (y - self.y).astype(np.float32)
        radius, count = radius + self._error, len(ranges)
        distance = np.sqrt(east * east + north * north).ravel()
        middle = (np.arctan2(north, east).ravel() + (-self._first) % math.tau + math.tau) / self._step
        middle -= self._turn * np.floor(middle / self._turn)
        near = np.flatnonzero(distance + radius <= ranges.take(middle.astype(np.intp), mode="clip"))
        distance, middle = distance[near], middle[near]
        half = np.where(distance > radius, np.arcsin(radius / np.maximum(distance, radius)), math.pi) / self._step
        low = middle - half + self._turn * (middle < half)
        first = low.astype(np.intp)
        width = np.minimum((low + 2.0 * half + (count - self._turn)).astype(np.intp) - first + 1, count)
        # A sparse table: row k holds the minimum of the 2^k sectors from each one on.
        table = np.tile(np.concatenate((ranges, ranges, ranges[:1])), (count.bit_length(), 1))
        for k in range(1, len(table)):
            shift = 1 << (k - 1)
            np.minimum(table[k - 1, :-shift], table[k - 1, shift:], out=table[k, :-shift])
        level = np.frexp(width.astype(np.float32))[1] - 1
        first += level * table.shape[1]
        least = np.minimum(table.take(first), table.take(first + width - (1 << level)))
        return np.asarray(near[distance + radius <= least])
