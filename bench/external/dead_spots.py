"""Deliveries of four Jackals with lidars in Nav2's warehouse, with radios that do not reach everywhere.

``python bench/external/dead_spots.py WAREHOUSE.yaml [--seeds N] [--duration S]``. Each seed draws 40 orders between
random free places, and every radio gets the same. A stationary computer beside the starts is the only voter. The
measure is the number of stops whose action was executed, as a share of those with a perfect radio.
"""

from __future__ import annotations

import argparse
from pathlib import Path
from typing import Any

import numpy as np
import shapely
from _support import store
from joblib import Parallel, delayed

from swarm_consensus import Simulation
from swarm_consensus.run.experiment import resolve
from swarm_consensus.run.options import Options
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario.access_points import access_points_of, are_covered

PERFECT = {"range_m": 100}
CASES = {
    "Perfect radio, `separation: radio`": ("radio", PERFECT),
    "Perfect radio": ("scanner", PERFECT),
    "40 m, 7 dB per wall": ("scanner", {"range_m": 40, "wall_loss_db": 7}),
    "Three access points": ("scanner", {"range_m": 8.8, "access_points_m": [[0, 0], [-4, -16], [4, 16]]}),
}
JACKAL = {"kind": "rover", "like": "jackal", "localisation_m": [0.05, 0], "speed_m_s": 0.89, "scanner": {}}


def served(site: Path, case: str, seed: int, duration: float) -> tuple[int, bool, float]:
    """Return the number of stops served, whether nothing has touched, and the share of the floor with coverage."""
    separation, radio = CASES[case]
    robots = [{"name": f"r{i}", "vehicle": "cart", "position_m": [2.2 * i - 3.3, 0]} for i in range(4)]
    world: dict[str, Any] = {
        "file_version": 1,
        "name": "warehouse",
        "map": str(site.resolve()),
        "vehicles": {"cart": JACKAL},
        "robots": [*robots, {"name": "mast", "vehicle": "rover", "position_m": [0, 2]}],
        "radio": radio,
        "control": {"separation": separation, "rate_hz": 10},
        "mission": {"behaviour": "tasks", "base": "mast"},
        "agreement": {"voters": ["mast"]},
        "expect": {"contacts": 0},
        "duration_s": duration,
    }
    scenario = resolve(Options(world))
    walls = shapely.union_all(
        [shapely.Point(0, 2).buffer(1.5), *[shapely.Polygon(e.polygon_m) for e in scenario.obstacles]]
    )
    parts = shapely.get_parts(shapely.Polygon(fence_corners(scenario.bounds_m)).difference(walls).buffer(-0.8))
    floor = max(parts, key=shapely.area)
    points = np.random.default_rng(seed).uniform(floor.bounds[:2], floor.bounds[2:], (4000, 2))
    places = points[shapely.contains_xy(floor, *points.T)].tolist()
    stops = [{"at_m": place, "action": ("load", "unload")[index % 2]} for index, place in enumerate(places)]
    world["tasks"] = [{"name": f"order_{i}", "stops": stops[2 * i : 2 * i + 2]} for i in range(40)]
    keys: set[str] = set()
    verdict = Simulation(world, seed=seed, executor=lambda request: keys.add(request.key) or True).run()
    access_points = access_points_of(scenario)
    return len(keys), verdict.held, 1.0 if access_points is None else are_covered(access_points, places).mean()


def main() -> int:
    """Return 1 if a run fails its verdict."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("site", type=Path, help="warehouse.yaml of nav2_bringup")
    parser.add_argument("--seeds", type=int, default=2)
    parser.add_argument("--duration", type=float, default=150.0)
    chosen = parser.parse_args()
    seeds = range(1, 1 + chosen.seeds)  # the seed 0 was used for tuning
    runs = [delayed(served)(chosen.site, case, seed, chosen.duration) for case in CASES for seed in seeds]
    stops, held, covered = np.reshape(Parallel(-1)(runs), (len(CASES), chosen.seeds, 3)).mean(axis=1).T
    rows = []
    for case, count, share in zip(CASES, stops, covered, strict=True):
        name = case + f", {share:.0%} of the floor" * bool(share < 1.0)
        row = {"Radio": name, "Stops": f"{count:.1f}", "Share": f"{count / stops[0]:.0%}"}
        print(row)
        rows.append(row)
    store(*rows)
    return int(held.min() < 1.0)


if __name__ == "__main__":
    raise SystemExit(main())
