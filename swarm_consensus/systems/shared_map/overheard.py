"""The shared map as an observer of a simulation assembles it from the robots' frames."""

from __future__ import annotations

from collections.abc import Iterable

from swarm_consensus.motion.mapping.grid import Grid, grid_of
from swarm_consensus.motion.mapping.merge import SharedLayers
from swarm_consensus.motion.mapping.tiles import Cells, Key
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Scenario
from swarm_consensus.systems.shared_map.messages import MapNote
from swarm_consensus.systems.shared_map.replica import MapReplica


class OverheardMap:
    """Merges the tiles that `count` robots send."""

    def __init__(self, scenario: Scenario, count: int) -> None:
        self._replica = MapReplica(SharedLayers(scenario.control.rate_hz), count, fence_corners(scenario.bounds_m))
        self._tiles: dict[Key, Cells] = {}

    def take(self, notes: Iterable[MapNote]) -> None:
        for each in notes:
            self._replica.take(each.note, each.tick)

    def changed_grid(self, most_cells: int) -> Grid | None:
        """Return the whole map, or None if it has not changed since the last call."""
        layers = self._replica.layers
        if not (changed := layers.drain()):
            return None
        self._tiles |= {key: layers.merged(key) for key in changed}
        return grid_of(self._tiles, most_cells)
