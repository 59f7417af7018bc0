"""Exploration of unknown floors: four connected robots against one, with walls that pass or block the radio.

The robots move at 1 m/s and scan 7 m all round. The radio reaches 8 m and loses 30 % of the frames.

With ``--apart PUBLIC`` the four may part for 120 s, on five public maps whose walls block the radio, with 10 % loss, at
10 Hz. PUBLIC holds, at any depth, room_with_corner.pgm of Explore-Bench, and the Nav2 maps depot, warehouse, willow*
and levine. A run ends once 95 % is seen and each robot has been back from its territory. With ``--by-scanner``
the robots have no territories, and turn back after 120 s without contact. Seeds from 100 were used to tune that.

Connected robots explore floors of 20 m by 20 m, of which the first two are from Explore-Bench (Xu et al., 2022). Two of
the first three seeds were used for tuning. Where walls block the radio, four robots travel as a convoy.

For ``--apart``, each map is cut to what lies within 1 m of its passages of 1 m or more, which leaves 416 of Willow
Garage's 1,087 m². None of these starts was used for tuning.
"""

from __future__ import annotations

import argparse
import math
import time
from collections.abc import Iterator
from itertools import pairwise, product
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import numpy as np
import shapely
import yaml
from _support import store

from swarm_consensus.evaluation.exploration import MOST, ScannedArea
from swarm_consensus.motion.excursion import ExcursionPhase
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.run.run_record import RunRecord
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.rules.rovers.teammate_rule import TeammateRule
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.maps.occupancy import read_cells
from swarm_consensus.scenario.maps.outlines import polygons_of, without_holes
from swarm_consensus.utilities.arrays import Array

SIDE, WALL, DOOR = 20.0, 0.2, 1.4  # m, of a generated floor
ROOM = 3.5  # m, least width of a generated room
LONGEST_S = 600.0
HEADING = (
    "floor | seed | robots | walls | 95 % seen, s | speed-up | all arrived, s | share seen | failed | map, B/s | "
    "frames, B/s | CPU per robot and tick, simulation included, ms"
)
SCANNER = {"range_m": 7.0, "rate_hz": 5.0, "thinnest_m": 0.125}  # 360 beams are 0.125 m apart at 7 m
SCOUT = {"kind": "rover", "like": "rover", "speed_m_s": 1.0, "tracking_m": 0.09, "scanner": SCANNER}
APART_S, LONGEST_APART_S = 120.0, 1500.0
SITES = {
    "office": "room_with_corner.pgm",
    "depot": "depot.yaml",
    "warehouse": "warehouse.yaml",
    "willow": "willow*.yaml",
    "levine": "levine.yaml",
}
PASSAGE, NOOK = 1.0, 1.0  # m: a public map is cut to what is within NOOK of the passages that are this wide


def generated(seed: int) -> shapely.Polygon:
    """Return the free area of a floor that is divided recursively, with a door in each wall and two in a long one."""
    rng, walls, doors = np.random.default_rng(seed), [], []
    rooms = [np.array([[0.0, 0.0], [SIDE, SIDE]])]
    for room in rooms:
        size = room[1] - room[0]
        across = int(size.argmax())
        if size[across] < 2.4 * ROOM:
            continue
        first, second = room.copy(), room.copy()
        first[1, across] = second[0, across] = round(rng.uniform(room[0, across] + ROOM, room[1, across] - ROOM), 1)
        rooms += [first, second]
        wall = shapely.LineString([second[0], first[1]])
        walls.append(wall.buffer(WALL / 2.0, cap_style="flat"))
        for start, end in pairwise(np.linspace(0.0, wall.length, 3 if wall.length > 10.0 else 2)):
            door = wall.interpolate(round(rng.uniform(start + DOOR, end - DOOR), 1))
            doors.append(door.buffer(DOOR / 2.0, cap_style="square"))
    return shapely.box(0.0, 0.0, SIDE, SIDE).difference(shapely.union_all(walls).difference(shapely.union_all(doors)))


def floors(folder: Path | None, count: int) -> Iterator[tuple[str, shapely.Polygon]]:
    """Return the name and the free area of each floor."""
    for path in sorted(folder.glob("*.pgm")) if folder else ():
        cells = read_cells({"image": path.name, "resolution": 0.1, "origin": [0.0, 0.0, 0.0]}, path)
        yield path.stem, cells.areas[0]
    for seed in range(count):
        yield f"generated_{seed}", generated(seed)


def starts_of(free: shapely.Polygon, seed: int) -> Array:
    """Return four starts on a square, (4, 2) m."""
    rng, inner = np.random.default_rng(seed), free.buffer(-1.5)
    places = rng.uniform(inner.bounds[:2], inner.bounds[2:], (1000, 2))
    start = places[shapely.contains_xy(inner, *places.T)][0].round(2)
    return np.add(start, [(0.7, 0.0), (0.0, 0.7), (-0.7, 0.0), (0.0, -0.7)])


def world(free: shapely.Polygon, starts: Array, walls: str) -> dict[str, Any]:
    """Return a world in which all walls are unknown, also the outer ones."""
    fence = shapely.box(*np.add(free.bounds, (-WALL, -WALL, WALL, WALL)))
    outlines = [shapely.get_coordinates(each)[:-1].tolist() for each in without_holes(fence.difference(free))]
    return {
        "file_version": 1,
        "name": "floor",
        "bounds_m": np.reshape(fence.bounds, (2, 2)).tolist(),
        "vehicles": {"scout": SCOUT},
        "obstacles": [{"polygon_m": outline, "height_m": 2.0, "known": False} for outline in outlines],
        "radio": {"range_m": 8.0, "loss": 0.3, "walls": walls},
        "robots": [
            {"name": f"scout_{index}", "vehicle": "scout", "position_m": start.tolist()}
            for index, start in enumerate(starts)
        ],
        "mission": {"behaviour": "explore"},
        "expect": {"connected": True, "links_kept": True, "contacts": 0, "explored_share": 0.99},
        "duration_s": LONGEST_S,
    }


def explored(content: dict[str, Any], seed: int) -> tuple[float, str]:
    """Run until all robots have arrived. Return the time until 95 % was seen, s, and the other columns."""
    options, disks, began = Options(content, seed=seed), Disks(), time.process_time()
    engine = make_engine(options, resolve(options))
    loop, record = TickLoop(engine, disks=disks), RunRecord(options, engine, disks)
    sent, has_arrived = np.zeros(len(engine.robots)), False
    while not (engine.done or has_arrived):
        outputs = loop.step()
        sent += [len(each.frame or b"") for each in outputs]
        has_arrived = all(
            each.status and each.status.reason in (Reason.ARRIVED, Reason.UNREACHABLE) for each in outputs
        )
    verdict = record.verdict(0.0, [], complete=True)
    metrics, failed = verdict.metrics, [each.name for each in verdict.expectations if not each.held]
    columns = (
        f"{engine.time:.0f}" if has_arrived else "never",
        f"{metrics['explored_share']:.3f}",
        ", ".join(failed) or "none",
        f"{metrics['shared_map']['bytes_s_most']:.0f}",
        f"{sent.max() / engine.time:.0f}",
        f"{1e3 * (time.process_time() - began) / engine.tick / len(sent):.1f}",
    )
    return metrics["explored_95_s"] or math.inf, " | ".join(columns)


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


def world_apart(free: shapely.Polygon, count: int, seed: int, by_scanner: bool = False) -> dict[str, Any]:
    """Return a world whose robots start on a square or, where that does not fit, in a row."""
    rng, inner = np.random.default_rng(seed), free.buffer(-0.6)
    square, row = 0.7 * np.array([1, 1j, -1, -1j]), np.array([0.0, 1.0, -1.0, 2.0])
    places = rng.uniform(inner.bounds[:2], inner.bounds[2:], (1000, 2)).round(2) @ (1.0, 1.0j)
    teams = [np.c_[team.real, team.imag] for place in places for team in place + np.array([square, row, 1j * row])]
    starts = next(team for team in teams if inner.covers(shapely.MultiPoint(team).convex_hull))
    apart = {"separation": "scanner", "unheard_s": 3.0 * APART_S} if by_scanner else {"apart_s": APART_S}
    return world(free, starts[:count], "block") | {
        "vehicles": {"scout": SCOUT | {"tracking_m": 0.17}},  # as 1 m/s needs at 10 Hz
        "radio": {"range_m": 8.0, "loss": 0.1, "walls": "block"},
        "control": {"rate_hz": 10} | (apart if count > 1 else {}),
        **({"agreement": {}} if count > 1 else {}),
        "expect": {"connected": None if by_scanner else True, "contacts": 0},
        "duration_s": LONGEST_APART_S,
    }


def seen_apart(content: dict[str, Any], seed: int) -> tuple[float, str]:
    """Return the time until 95 % was seen, s, and the other columns."""
    options, disks = Options(content, seed=seed), Disks()
    engine = make_engine(options, resolve(options))
    loop, record = TickLoop(engine, disks=disks), RunRecord(options, engine, disks)
    area, awaited = ScannedArea(engine.scenario, engine.robots), set(range(len(engine.robots)))
    engine.observers.append(SimpleNamespace(observe=lambda path: None, record=area.look))
    rules = [rule for agent in loop.agents if (rule := agent.parts.shield.filter.find(TeammateRule)) is not None]
    heard, unheard = np.zeros(len(rules)), 0.0  # s: when each was last in contact, and the longest time without
    while awaited and not engine.done:
        states = [each.status for each in loop.step()]
        heard = np.where([rule.contact.is_in_contact for rule in rules], engine.time, heard)
        unheard = (engine.time - heard).max(initial=unheard)
        if area.share >= MOST or all(each and each.reason in (Reason.ARRIVED, Reason.UNREACHABLE) for each in states):
            awaited = {robot for robot in awaited if states[robot].excursion is not ExcursionPhase.TOGETHER}
    verdict = record.verdict(0.0, [], complete=True)
    metrics, failed = verdict.metrics, ", ".join([each.name for each in verdict.expectations if not each.held])
    columns = f"{metrics.get('out_of_contact_max_s', unheard):.0f} | {area.share:.3f} | {failed or 'none'}"
    return area.metrics()["explored_95_s"] or math.inf, columns


def compare_apart(public: Path, names: list[str], seeds: range, by_scanner: bool) -> None:
    print("map | seed | one robot, s | four, s | speed-up | longest out of contact, s | share seen | failed")
    gains, sites = [], {name: site(public, name) for name in names}
    runs: dict[str, list[tuple[float, float, str]]] = {name: [] for name in names}
    for seed, name in product(seeds, names):
        worlds = [world_apart(sites[name], count, seed, by_scanner) for count in (1, 4)]
        (one, _), (four, rest) = [seen_apart(each, seed) for each in worlds]
        gains.append(one / four)
        runs[name].append((one, four, rest))
        print(f"{name} | {seed} | {one:.0f} | {four:.0f} | {gains[-1]:.2f} | {rest}", flush=True)
    print(f"geometric mean of the speed-up: {math.prod(gains) ** (1.0 / len(gains)):.2f}")
    store(*(apart_row(name, found) for name, found in runs.items()))


def apart_row(name: str, runs: list[tuple[float, float, str]]) -> dict[str, object]:
    """Summarise a map's runs: the times of one robot and of four, and the other columns of `seen_apart`."""
    apart, _, failed = zip(*(rest.split(" | ") for _, _, rest in runs), strict=True)
    return {
        "Map": name,
        "Seeds": len(runs),
        "Speed-up": f"{math.prod(one / four for one, four, _ in runs) ** (1.0 / len(runs)):.1f}",
        "Out of contact, s": max(map(int, apart)),
        "Failed": ", ".join(each for each in failed if each != "none"),
    }


def main() -> None:
    """Four connected robots explore unknown floors, against one robot."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", nargs="?", type=Path, help="Explore-Bench floor plans: *.pgm with cells of 0.1 m")
    parser.add_argument("--generated", type=int, default=2, help="number of generated floors (2)")
    parser.add_argument("--seeds", type=int, default=1, help="starts on each floor (1)")
    parser.add_argument("--walls", nargs="+", choices=("pass", "block"), default=("pass", "block"))
    parser.add_argument("--apart", type=Path, metavar="PUBLIC", help="let the robots part, on the maps in this folder")
    parser.add_argument("--maps", nargs="+", choices=SITES, default=list(SITES), help="with --apart (all)")
    parser.add_argument("--first-seed", type=int, default=0, help="with --apart (0)")
    parser.add_argument("--by-scanner", action="store_true", help="with --apart: separation: scanner, not territories")
    options = parser.parse_args()
    if options.apart:
        seeds = range(options.first_seed, options.first_seed + options.seeds)
        compare_apart(options.apart, options.maps, seeds, options.by_scanner)
        return
    print(HEADING)
    ratios: dict[str, list[float]] = {walls: [] for walls in options.walls}
    for (name, free), seed in product(floors(options.folder, options.generated), range(options.seeds)):
        alone = math.nan
        for count, walls in [(1, "pass"), *[(4, walls) for walls in options.walls]]:
            seen, rest = explored(world(free, starts_of(free, seed)[:count], walls), seed)
            alone = seen if count == 1 else alone
            print(f"{name} | {seed} | {count} | {walls} | {seen:.0f} | {alone / seen:.1f} | {rest}", flush=True)
            if count > 1:
                ratios[walls].append(alone / seen)
    store({f"Speed-up, walls {walls}": f"{min(each):.2f} to {max(each):.2f}" for walls, each in ratios.items() if each})


if __name__ == "__main__":
    main()
