"""The simulated detector of searches."""

from __future__ import annotations

import math
from collections.abc import Iterator

from swarm_consensus.safety.ground import ground_at
from swarm_consensus.scenario.ground import terrain_of
from swarm_consensus.simulation.device import Now, Site
from swarm_consensus.systems.tasks.model.actions import Detection
from swarm_consensus.systems.tasks.model.schema import SearchSpec, TaskSpec
from swarm_consensus.systems.tasks.model.task import centimetres
from swarm_consensus.systems.tasks.surveys.planning.camera import height_of, spacing

_LEVEL = 1.0  # m from the altitude of a search, within which a drone's detector works
_UNEVEN = 0.1  # the same over terrain, as a share of the height


class SimulatedDetector:
    """Reports the target of a search to each robot whose swath reaches it."""

    def __init__(self, site: Site) -> None:
        self._names = [each.name for each in site.robots]
        self._terrain = terrain_of(site.scenario)
        self._searches: dict[str, SearchSpec] = {}  # those with a target, by name
        for spec in site.scenario.tasks:
            self.hide(spec)

    def hide(self, spec: TaskSpec) -> None:
        """Put the target of a search into the world, if the task has one."""
        if spec.search is not None and spec.search.target_m is not None:
            self._searches[spec.name] = spec.search

    def detections(self, now: Now) -> Iterator[tuple[int, Detection]]:
        """Yield those of this tick, each with its robot."""
        for name, search in self._searches.items():
            x, y = search.target_m or (0.0, 0.0)
            terrain, wanted = self._terrain if search.above_ground_m else None, height_of(search)
            within = _LEVEL if terrain is None else max(_LEVEL, _UNEVEN * wanted)
            for robot, (u, v, z) in enumerate(now.position.tolist()):
                height = z - ground_at(terrain, u, v)
                if math.hypot(u - x, v - y) <= spacing(search)[1] / 2 and abs(height - (wanted or height)) <= within:
                    yield robot, Detection(name, self._names[robot], (centimetres(x), centimetres(y)))
