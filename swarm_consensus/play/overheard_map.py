"""The map that robots with scanners share, as the ground station overhears it."""

from __future__ import annotations

from collections.abc import Sequence

from swarm_consensus.console.background import Background
from swarm_consensus.motion.mapping.grid import grid_of
from swarm_consensus.motion.mapping.merge import SharedLayers
from swarm_consensus.motion.mapping.tiles import Cells, Key
from swarm_consensus.motion.safety.obstacles import fence_corners
from swarm_consensus.simulation.device import Device, Now
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.systems.shared_map.device import MapListener
from swarm_consensus.systems.shared_map.replica import MapReplica

_MOST_CELLS = 1_000_000


class OverheardMap(Device):
    """Merges the tiles in the robots' frames, and shows the result once per second. It must be the last device."""

    def __init__(self, engine: Engine, background: Background) -> None:
        scenario = engine.scenario
        self._engine, self._background, self._rate = engine, background, scenario.control.rate_hz
        self._listener = next(each for each in engine.devices if isinstance(each, MapListener))
        self._replica = MapReplica(SharedLayers(self._rate), len(engine.robots), fence_corners(scenario.bounds_m))
        self._tiles: dict[Key, Cells] = {}

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        layers = self._replica.layers
        for each in self._listener.seen()["observations"]:
            if each.robot not in self._engine.radio_cut:
                self._replica.take(each.note, each.tick)
        if now.tick % self._rate == 0 and (changed := layers.drain()):
            self._tiles |= {key: layers.merged(key) for key in changed}
            self._background.show(grid_of(self._tiles, _MOST_CELLS))
