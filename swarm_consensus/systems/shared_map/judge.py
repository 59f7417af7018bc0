"""Evaluator of the shared map: compares all that the robots have published with the ground truth."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.discovered import final_map
from swarm_consensus.evaluation.drawing import Plot
from swarm_consensus.evaluation.explorer_account import who_saw_what
from swarm_consensus.evaluation.judge import Expectation, Judge, Tell
from swarm_consensus.evaluation.plots import BLUE, GREY, Series
from swarm_consensus.motion.mapping.grid import Grid
from swarm_consensus.motion.mapping.merge import Layer, SharedLayers
from swarm_consensus.motion.mapping.tiles import CELL, FREE, OCCUPIED, SIDE, TILE, Cells, Key
from swarm_consensus.motion.planning.free_space import free_parts
from swarm_consensus.network.frame import packed
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.paths import half_width
from swarm_consensus.scenario.placement import PlacedRobot, prisms, solids
from swarm_consensus.scenario.world import is_present, roof_of
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.shared_map.messages import MapNote
from swarm_consensus.systems.shared_map.replica import MapReplica
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from matplotlib.axes import Axes

EDGE = 0.2  # m from a wall, within which the floor is not counted and an occupied cell is right
SAMPLE_S = 1.0  # period of the map's samples
_CENTRES = CELL * (np.mgrid[:TILE, :TILE] + 0.5)  # m, from a tile's corner
_COLOURS = np.array([(0, 0, 0, 0), (86, 180, 233, 70), (0, 114, 178, 255)], dtype=np.uint8)  # RGBA by state


def pictures(scenario: Scenario, series: Series) -> Iterator[tuple[str, Plot]]:
    grid = final_map(series, 1_000_000) if "map_tiles" in series else None
    if grid is not None:
        yield "The shared map at the end, as in map.yaml", partial(_draw, scenario, grid)
    if "first_seen" in series and len(series["names"]) > 1:
        yield "Who saw what first", partial(who_saw_what, scenario, series)


def _draw(scenario: Scenario, grid: Grid, axes: Axes) -> None:
    (x, y), (width, height) = grid.origin, grid.resolution * np.array(grid.cells.shape)
    axes.imshow(_COLOURS[grid.cells.T], origin="lower", extent=(x, x + width, y, y + height), interpolation="none")
    fence = fence_corners(scenario.bounds_m)
    axes.fill(*fence.T, facecolor="none", edgecolor=GREY, linestyle="--")
    axes.fill([], [], color=_COLOURS[1] / 255, label="free")
    axes.fill([], [], color=BLUE, label="occupied")
    (west, south), (east, north) = fence.min(axis=0) - 0.5, fence.max(axis=0) + 0.5
    axes.set(xlabel="x, m", ylabel="y, m", aspect="equal", xlim=(west, east), ylim=(south, north))
    axes.grid(visible=False)
    axes.figure.set_figheight(5.4)  # type: ignore[union-attr]


class SharedMapJudge(Judge):
    """Rebuilds the map from the frames, and counts each robot's bytes."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        self._expect, self._rate, self._tell = scenario.expect, scenario.control.rate_hz, tell
        self._names = [robot.name for robot in robots]
        fence, seeing = fence_corners(scenario.bounds_m), [robot for robot in robots if robot.model.scanners]
        self._replica = MapReplica(SharedLayers(self._rate), len(robots), fence)
        lowest = min(float(robot.position[2]) for robot in seeing)
        walls = [wall.polygon for wall in solids(scenario) if wall.height > lowest]
        closed = walls + [wall.polygon for wall in prisms(scenario) if wall.height > lowest]
        needed = max(EDGE, min(half_width(scenario, model) for model in {robot.model for robot in seeing}))
        starts = shapely.multipoints([robot.position[:2] for robot in seeing])
        reached = [part for part in free_parts(closed, fence, needed) if part.distance(starts) <= needed]
        self._floor = shapely.union_all(reached).buffer(needed - EDGE)
        shapely.prepare(self._floor)
        self._beyond: float = self._floor.area  # m², of the floor outside the tiles of the map
        self._solids = [each for each in scenario.obstacles if not each.keep_out and roof_of(each) > lowest]
        self._tiles: dict[Key, Cells] = {}
        self._on_floor: dict[Key, NDArray[np.bool_]] = {}
        self._known: dict[Key, int] = {}  # cells of the floor
        self._changes = Column(3, dtype=np.int64)  # tick and key of a tile
        self._versions = Column(TILE, TILE, dtype=np.uint8)  # its cells from then on
        self._bytes, self._ticks = np.zeros(len(robots)), np.zeros(len(robots))
        self._outvoted: frozenset[Layer] = frozenset()
        self._tick = 0
        self._complete_s: float | None = None

    def look(self, record: TickRecord) -> None:
        self._tick, self._ticks = record.tick, self._ticks + record.alive
        for each in record.observed(MapNote):
            self._bytes[each.robot] += len(packed(each.note))
            self._replica.take(each.note, each.tick)
        if record.tick % round(SAMPLE_S * self._rate) == 0:
            self._sample()

    def catch_up(self) -> None:
        self._sample()

    def findings(self) -> Iterator[Expectation]:
        known, least, most = self._known_share(), self._expect.map_known_share, self._expect.map_wrong_share
        if least is not None:
            yield Expectation("map_known_share", f"at least {least:g}", f"{known:.4f}", known >= least)
        if most is not None:
            wrong = self._wrong_share()
            yield Expectation("map_wrong_share", f"at most {most:g}", f"{wrong:.4f}", wrong <= most)

    def metrics(self) -> Mapping[str, Any]:
        rates = self._bytes * self._rate / np.maximum(self._ticks, 1)
        found = {
            "known_share": round(self._known_share(), 4),
            "known_95_s": self._complete_s,
            "wrong_share": round(self._wrong_share(), 4),
            "bytes_s_mean": round(float(rates.mean()), 1),
            "bytes_s_most": round(float(rates.max()), 1),
        }
        return {"shared_map": found}

    def series(self) -> Mapping[str, Column]:
        return {"map_changes": self._changes, "map_tiles": self._versions}

    def _known_share(self) -> float:
        """Return the share of the floor that is known; exact for the tiles in the map, and by area for the others."""
        cells = int(sum(map(np.count_nonzero, self._on_floor.values())))
        return sum(self._known.values()) / max(cells + self._beyond / CELL**2, 1.0)

    def _wrong_share(self) -> float:
        """Return the share of known cells that are free inside an obstacle, or occupied away from all."""
        present = [each for each in self._solids if is_present(each, self._tick / self._rate)]
        solid = shapely.union_all([shapely.Polygon([corner[:2] for corner in each.polygon_m]) for each in present])
        inside, near = solid.buffer(-CELL / 2), solid.buffer(EDGE)
        shapely.prepare([inside, near])
        wrong = known = np.intp(0)
        for key, cells in self._tiles.items():
            centres = _centres(key)
            wrong += np.count_nonzero(shapely.contains_xy(inside, *centres[:, cells == FREE]))
            wrong += np.count_nonzero(~shapely.contains_xy(near, *centres[:, cells == OCCUPIED]))
            known += np.count_nonzero(cells)
        return float(wrong / max(int(known), 1))

    def _sample(self) -> None:
        layers, time = self._replica.layers, self._tick / self._rate
        for key in sorted(layers.drain()):
            cells = layers.merged(key)
            if not np.array_equal(cells, self._tiles.get(key, ())):
                if key not in self._tiles:
                    self._on_floor[key] = shapely.contains_xy(self._floor, *_centres(key))
                    self._beyond -= self._floor.intersection(shapely.box(*SIDE * np.add(2 * key, (0, 0, 1, 1)))).area
                self._tiles[key], self._known[key] = cells, int(np.count_nonzero(cells[self._on_floor[key]]))
                self._changes.append((self._tick, *key))
                self._versions.append(cells)
        for robot, _ in sorted(layers.outvoted() - self._outvoted):
            self._tell(time, f"the map of {self._names[robot]} contradicts the others and is ignored")
        self._outvoted = layers.outvoted()
        if self._complete_s is None and self._known_share() >= 0.95:
            self._complete_s = time


def _centres(key: Key) -> Array:
    """Return the centres of a tile's cells, (2, TILE, TILE) m."""
    return np.asarray(_CENTRES + SIDE * np.reshape(key, (2, 1, 1)))
