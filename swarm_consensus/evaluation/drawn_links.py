"""Selects the radio links that a picture shows: all of them would bury a dense swarm."""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.network.walls import cut_by_walls
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import blocking, distances
from swarm_consensus.utilities.arrays import Array


def link_lengths_at(scenario: Scenario, position: Array, alive: NDArray[np.bool_]) -> Array:
    """Return the length of each radio link between live robots, (n, n) m; infinite where there is none."""
    lengths = distances(position)
    linked = np.triu((lengths <= scenario.radio.range_m) & alive & alive[:, None], 1)
    if scenario.radio.access_points_m:  # no frame passes directly
        linked[:] = False
    first, second = np.nonzero(linked)
    walls = [(wall.polygon, wall.height) for wall in blocking(scenario)]
    linked[first, second] = ~cut_by_walls(position[first], position[second], walls, scenario.radio.attenuation)
    return np.where(linked | linked.T, lengths, np.inf)


def backbone(lengths: Array) -> NDArray[np.bool_]:
    """Return the links without a short detour, (n, n), for the `lengths` of `link_lengths_at`.

    The link i - j is left out if a robot k has links to both with d_ik^2 + d_kj^2 < d_ij^2, as in a Gabriel graph. Both
    are shorter than the link that they replace, so the backbone contains a minimum spanning forest: it is connected
    exactly if the radio graph is, and shows the longest link on which that depends. page/scene.js has the same rule.
    """
    squares = lengths**2
    kept = np.isfinite(lengths)
    for detour in squares:
        kept &= detour[:, None] + detour >= squares
    return np.asarray(kept)
