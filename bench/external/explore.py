"""Exploration of public maps: the time until four robots have seen 95 % of the floor, against that of one robot.

The robots move at 1 m/s, scan 7 m all round, know only the geofence, and lose 10 % of their frames. PUBLIC holds, at
any depth, room_with_corner.pgm of Explore-Bench (Xu et al., 2022), and the Nav2 maps depot, warehouse, willow* and
levine. Each map is cut to what lies within 1 m of its passages of 1 m or more, which leaves 416 of Willow Garage's
1,087 m². A team is stopped once it is slower than `SLOWEST` times one robot. None of these maps was used for tuning.
"""

from __future__ import annotations

import argparse
import math
from itertools import product
from pathlib import Path
from typing import Any

import numpy as np
import shapely
import yaml
from _support import store
from joblib import Parallel, delayed

from swarm_consensus import Simulation
from swarm_consensus.scenario.maps.occupancy import read_cells
from swarm_consensus.scenario.maps.outlines import polygons_of, without_holes
from swarm_consensus.utilities.arrays import Array

WALL = 0.2  # m, around the floor
SCANNER = {"range_m": 7.0, "rate_hz": 5.0, "thinnest_m": 0.125}  # 360 beams are 0.125 m apart at 7 m
SCOUT = {"kind": "rover", "like": "rover", "speed_m_s": 1.0, "tracking_m": 0.17, "scanner": SCANNER}
LONGEST_S, SLOWEST = 900.0, 0.7
SITES = {
    "office": "room_with_corner.pgm",
    "depot": "depot.yaml",
    "warehouse": "warehouse.yaml",
    "levine": "levine.yaml",
    "willow": "willow*.yaml",
}
PASSAGE, NOOK = 1.0, 1.0  # m: a public map is cut to what is within NOOK of the passages that are this wide
_BLOCKED = {"range_m": 8.0, "walls": "block"}
TEAMS: dict[str, tuple[dict[str, Any], dict[str, Any]]] = {  # the keys of `radio` and of `control`
    "Walls of 7 dB": ({"range_m": 30.0, "wall_loss_db": 7.0}, {}),
    "Line of sight": (_BLOCKED, {}),
    "Parting": (_BLOCKED, {"separation": "scanner", "unheard_s": 360.0}),
    "Territories": (_BLOCKED, {"apart_s": 120.0}),
}


def site(public: Path, name: str) -> shapely.Polygon:
    """Return the free area of a public map, without the rays that its mapping robot has cast through gaps."""
    path = min(public.rglob(SITES[name]), default=None)
    if path is None:
        raise SystemExit(f"{public} has no file {SITES[name]}: add it, or leave '{name}' out of --maps")
    plain = {"image": path.name, "resolution": 0.1, "origin": [0.0, 0.0, 0.0]}
    free = (
        read_cells(plain if path.suffix == ".pgm" else yaml.safe_load(path.read_text()), path).areas[0].simplify(0.05)
    )
    if name == "levine":  # its corridors are open to 10,000 m^2 of blank image
        free -= free.buffer(-3.0).buffer(3.2, join_style="mitre")
    passable = max(polygons_of(free.buffer(-PASSAGE / 2.0, quad_segs=2)), key=lambda part: part.area)
    near = free.intersection(passable.buffer(PASSAGE / 2.0 + NOOK, quad_segs=2))
    return max(polygons_of(near.simplify(0.02)), key=lambda part: part.area)


def starts_of(free: shapely.Polygon, seed: int) -> Array:
    """Return four starts on a square or, where that does not fit, in a row; (4, 2) m."""
    rng, inner = np.random.default_rng(seed), free.buffer(-0.6)
    square, row = 0.7 * np.array([1, 1j, -1, -1j]), np.array([0.0, 1.0, -1.0, 2.0])
    places = rng.uniform(inner.bounds[:2], inner.bounds[2:], (1000, 2)).round(2) @ (1.0, 1.0j)
    teams = [np.c_[team.real, team.imag] for place in places for team in place + np.array([square, row, 1j * row])]
    return next(team for team in teams if inner.covers(shapely.MultiPoint(team).convex_hull))


def world(free: shapely.Polygon, starts: Array, team: str | None, duration: float) -> dict[str, Any]:
    """Return a world in which all walls are unknown, also the outer ones. Without a `team` it has one robot."""
    fence = shapely.box(*np.add(free.bounds, (-WALL, -WALL, WALL, WALL)))
    outlines = [shapely.get_coordinates(each)[:-1].tolist() for each in without_holes(fence.difference(free))]
    radio, control = (_BLOCKED, {}) if team is None else TEAMS[team]
    return {
        "file_version": 1,
        "name": "floor",
        "bounds_m": np.reshape(fence.bounds, (2, 2)).tolist(),
        "vehicles": {"scout": SCOUT},
        "obstacles": [{"polygon_m": outline, "height_m": 2.0, "known": False} for outline in outlines],
        "radio": radio | {"loss": 0.1},
        "robots": [
            {"name": f"scout_{index}", "vehicle": "scout", "position_m": start.tolist()}
            for index, start in enumerate(starts[: 1 if team is None else None])
        ],
        "mission": {"behaviour": "explore"},
        "control": {"rate_hz": 10} | control,
        **({"agreement": {}} if control else {}),
        "expect": {"connected": None if "separation" in control else True, "contacts": 0},
        "duration_s": math.ceil(duration),
    }


def explored(free: shapely.Polygon, seed: int, team: str | None, limit: float) -> tuple[float, list[str]]:
    """Return the time until 95 % was seen, s, which is infinite beyond a `limit`, and the expectations that failed."""
    with Simulation(world(free, starts_of(free, seed), team, limit), seed=seed) as simulation:
        while not simulation.done:
            if round(10.0 * simulation.step().time) % 100 == 0 and simulation.verdict().metrics["explored_95_s"]:
                break
        verdict = simulation.verdict()
    return verdict.metrics["explored_95_s"] or math.inf, [each.name for each in verdict.expectations if not each.held]


def speed_ups(alone: list[float], together: list[float]) -> str:
    """Return the range of the seeds' speed-ups. A single robot that has not finished counts with `LONGEST_S`."""
    gains = [min(one, LONGEST_S) / four for one, four in zip(alone, together, strict=True)]
    texts = [f"{gain:.1f}" if gain >= SLOWEST else f"under {SLOWEST}" for gain in (min(gains), max(gains))]
    return " to ".join(dict.fromkeys(texts))


def measured(name: str, free: shapely.Polygon, seeds: range, parallel: Parallel) -> dict[str, object]:
    alone = [time for time, _ in parallel(delayed(explored)(free, seed, None, LONGEST_S) for seed in seeds)]
    cases = list(product(TEAMS, zip(seeds, alone, strict=True)))
    runs = parallel(delayed(explored)(free, seed, team, min(one, LONGEST_S) / SLOWEST) for team, (seed, one) in cases)
    times = np.reshape([time for time, _ in runs], (len(TEAMS), -1)).tolist()
    failed = [f"{each} ({team})" for (team, _), (_, names) in zip(cases, runs, strict=True) for each in names]
    return {
        "Map": name,
        "One robot, s": ", ".join(f"{one:.0f}" if one < math.inf else f"over {LONGEST_S:.0f}" for one in alone),
        **{team: speed_ups(alone, found) for team, found in zip(TEAMS, times, strict=True)},
        "Failed": ", ".join(failed),
    }


def main() -> None:
    """Measure each map, and print its row."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("public", type=Path, metavar="PUBLIC", help="folder with the maps")
    parser.add_argument("--maps", nargs="+", choices=SITES, default=list(SITES), help="(all)")
    parser.add_argument("--seeds", type=int, default=1, help="starts on each map (1)")
    parser.add_argument("--jobs", type=int, default=2, help="processes (2)")
    options, rows = parser.parse_args(), []
    sites = {name: site(options.public, name) for name in options.maps}
    for name, free in sites.items():
        rows.append(measured(name, free, range(options.seeds), Parallel(options.jobs)))
        print(rows[-1], flush=True)
    store(*rows)


if __name__ == "__main__":
    main()
