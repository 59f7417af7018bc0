"""One robot's planners for its maps, and for the walls that are added to those during a run."""

from __future__ import annotations

from collections.abc import Collection
from functools import lru_cache
from typing import TYPE_CHECKING, TypeAlias

import numpy as np
import shapely

from swarm_consensus.motion.planning.budget import Budget
from swarm_consensus.motion.planning.path_planner import MAPS, ShortestPaths, planner_for
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import SharedWork, Work, at_once

if TYPE_CHECKING:
    from swarm_consensus.motion.planning.zone_costs import ZoneLayout, ZoneTraffic
    from swarm_consensus.motion.planning.zone_routes import ZoneGraph

_Walls: TypeAlias = tuple[bytes, ...]  # the corners of each
_Changed: TypeAlias = "tuple[ShortestPaths, ZoneGraph | None]"


class RobotPlanners:
    """The planners of one robot, whose searches spend `budget`."""

    def __init__(self, budget: Budget, zones: ZoneTraffic | None = None) -> None:
        self._budget = budget
        self.zones = zones
        self._recent: dict[tuple[object, ...], ShortestPaths] = {}  # those with added walls or with zones
        self._own: dict[tuple[int, bytes], ShortestPaths] = {}  # by the fence and the number of walls at an altitude

    def among(
        self, walls: Collection[Array], added: Collection[Array], fence: Array, clearance: float
    ) -> ShortestPaths:
        """Return the planner for `walls`, as `planner_for` does, with the walls that were `added` during a run."""
        return at_once(self.preparing(walls, added, fence, clearance))

    def preparing(
        self, walls: Collection[Array], added: Collection[Array], fence: Array, clearance: float
    ) -> Work[ShortestPaths]:
        """Return the result of `among`, in steps. That call then finds it ready."""
        shared, zones = planner_for(walls, fence, clearance), self.zones
        key = len(walls), fence.tobytes()
        own = self._own.get(key) or shared.for_robot(self._budget)
        more = tuple([np.asarray(polygon, dtype=float).tobytes() for polygon in added if len(polygon)])
        if zones is None and not more:
            return own if own is shared else self._own.setdefault(key, own)
        found = self._recent.pop((key, more), None)
        if found is None:
            found, graph = yield from _shared_change(shared, more, None if zones is None else zones.layout).steps()
            found = found if zones is None else found.among_zones(zones, graph)
        self._recent = dict([*self._recent.items(), ((key, more), found)][-MAPS:])
        return found

    def work(self) -> None:
        """Continue the searches on large maps."""
        for planner in self._own.values():
            planner.work()


@lru_cache(maxsize=MAPS)
def _shared_change(lasting: ShortestPaths, added: _Walls, layout: ZoneLayout | None) -> SharedWork[_Changed]:
    return SharedWork(lambda: _change(lasting, added, layout))


def _change(lasting: ShortestPaths, added: _Walls, layout: ZoneLayout | None) -> Work[_Changed]:
    walls = shapely.union_all([shapely.Polygon(np.frombuffer(corners).reshape(-1, 2)) for corners in added])
    if walls.is_empty:
        return lasting, None
    yield 100 * len(added)
    planner = yield from lasting.adding(walls)
    yield from planner.warming()
    return planner, None if layout is None else (yield from planner.zone_graph(layout, lasting))
