"""Wi-Fi in infrastructure mode: a frame passes between two radios if each of them reaches an access point."""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.network.walls import Attenuation, Wall, cut_by_walls
from swarm_consensus.utilities.arrays import Array, length


@dataclass(frozen=True, slots=True)
class AccessPoints:
    """Access points that are wired together. Roaming between them takes no time."""

    positions: Array  # (k, 3) m
    range: float  # m
    walls: tuple[Wall, ...] = ()
    attenuation: Attenuation | None = None

    def cover(self, position: Array) -> NDArray[np.bool_]:
        """Return which of the positions, (n, 3) m, reach one."""
        radio, point = np.nonzero(length(position[:, None] - self.positions) <= self.range)
        is_cut = cut_by_walls(position[radio], self.positions[point], self.walls, self.attenuation)
        return np.bincount(radio[~is_cut], minlength=len(position)) > 0

    def connect(self, position: Array) -> NDArray[np.bool_]:
        """Return between which of the positions, (n, 3) m, frames pass, (n, n)."""
        covered = self.cover(position)
        return covered[:, None] & covered
