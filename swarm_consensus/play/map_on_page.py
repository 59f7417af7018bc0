"""The map that robots with scanners share, as the ground station overhears it."""

from __future__ import annotations

from collections.abc import Sequence

from swarm_consensus.console.background import Background
from swarm_consensus.simulation.device import Device, Now
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.systems.shared_map.device import MapListener
from swarm_consensus.systems.shared_map.overheard import OverheardMap

_MOST_CELLS = 1_000_000


class MapOnPage(Device):
    """Merges the tiles in the robots' frames, and shows the result once per second. It must be the last device."""

    def __init__(self, engine: Engine, background: Background) -> None:
        scenario = engine.scenario
        self._engine, self._background, self._rate = engine, background, scenario.control.rate_hz
        self._listener = next(each for each in engine.devices if isinstance(each, MapListener))
        self._map = OverheardMap(scenario, len(engine.robots))

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        notes = self._listener.seen()["observations"]
        self._map.take(each for each in notes if each.robot not in self._engine.radio_cut)
        if now.tick % self._rate == 0 and (grid := self._map.changed_grid(_MOST_CELLS)):
            self._background.show(grid)
