"""Line of sight past walls that are not on the map, judged by the true walls.

With ``--corridor``, two or four stock Jackals with lidars of 270 degrees drive 8 m along an unmapped corridor of 1.7 m,
with ``walls: pass`` and ``walls: block``. The time runs from rest until all are within 0.3 m of their goals, and is the
mean of three seeds. Two Jackals lose their time at the start, where the front robot turns to scan the part of its link
that lies in its blind sector.
"""

from __future__ import annotations

import argparse
import math
import sys
from typing import Any

import numpy as np
import shapely
from _support import store
from experiments.line_of_sight import START, Judge, Outcome, chain, corridor, crossing_time, office, world


def scattered(seed: int, seconds: float) -> dict[str, Any]:
    """Return a world with random walls, packet loss, outages and scan faults."""
    rng, walls = np.random.default_rng(seed), list[shapely.Polygon]()
    while len(walls) < 12:
        middle, half = rng.uniform(-4.0, 3.0, 2), rng.uniform(0.05, 0.9) * np.exp(1j * rng.uniform(0.0, math.pi))
        ends = middle + np.outer([-1.0, 1.0], [half.real, half.imag])
        wall = shapely.LineString(ends).buffer(rng.uniform(0.04, 0.2), cap_style="flat")
        if wall.distance(shapely.MultiPoint(START).convex_hull) > 0.55:
            walls.append(wall)
    scanner = {"field_of_view_rad": float(rng.choice([4.71, math.tau])), "range_m": float(rng.choice([2.5, 12.0]))}
    scanner |= {"noise_std_m": 0.01, "dropout": float(rng.choice([0.0, 0.05])), "loss": float(rng.choice([0.0, 0.3]))}
    radio: dict[str, Any] = {"loss": float(rng.choice([0.0, 0.3, 0.6])), "delay_s": float(rng.choice([0.0, 0.05, 0.2]))}
    begin = rng.uniform(0.2, 0.7, 5) * seconds
    groups = [[f"r{robot}"] for robot in range(rng.integers(1, 4))]  # from one robot cut off to a total outage
    radio["partitions"] = [{"from_s": float(begin[4]), "until_s": begin[4].item() + 2.0, "groups": groups}]
    found = world(walls, {"like": str(rng.choice(["rover", "rover", "turtlebot"])), "scanner": scanner}, radio, seconds)
    for robot, first in zip(found["robots"], begin.tolist(), strict=False):
        robot["sensors"] = {"scan_outages": [{"from_s": first, "until_s": first + 2.0}]}
    return found


def pulled_apart(seed: int, seconds: float = 30.0) -> Outcome:
    """Run a `scattered` world in which each robot heads for a random point, another one every 5 s."""
    judge, rng = Judge(scattered(seed, seconds), seed), np.random.default_rng(seed)
    goals = rng.uniform(-5.5, 5.5, (math.ceil(seconds / 5.0) + 1, len(START), 2))
    while not judge.simulation.done:
        judge.step(goals[int(judge.simulation.state.time / 5.0)] - judge.positions)
    return judge.outcome()


def compare_corridors() -> None:
    """Print how long Jackals take along a corridor whose walls pass or block the radio; means of three seeds."""
    rows = []
    for count, loss in ((2, 0.0), (2, 0.3), (4, 0.1)):
        passing, blocking = (
            np.mean([crossing_time(corridor(walls, False, count, loss), seed) for seed in range(3)])
            for walls in ("pass", "block")
        )
        times = f"pass {passing:.1f} s, block {blocking:.1f} s"
        print(f"corridor, {count} Jackals, {loss:.0%} loss: {times}, {passing / blocking:.0%} of the speed", flush=True)
        rows.append(
            {"Jackals": count, "Loss, %": f"{100 * loss:.0f}", "Speed kept, %": f"{100 * passing / blocking:.0f}"}
        )
    store(*rows)


def main() -> int:
    """Pull four rovers apart among random unknown walls, and lead a chain of four through the doors of an office."""
    parser = argparse.ArgumentParser(description=main.__doc__)
    parser.add_argument("--runs", type=int, default=100, help="random worlds")
    parser.add_argument("--corridor", action="store_true", help="only time Jackals in a corridor")
    options = parser.parse_args()
    compare_corridors()
    if options.corridor:
        return 0
    runs = [pulled_apart(seed) for seed in range(options.runs)]
    failed = [seed for seed, run in enumerate(runs) if run.spare < 0.0 or not run.held]
    print(f"{len(runs)} random worlds, failed: {failed}; least spare clearance {min(run.spare for run in runs):.3f} m")
    print(f"mean distance travelled {np.mean([run.travelled for run in runs]):.1f} m")
    for vehicle, view in (("rover", 360), ("rover", 270), ("turtlebot", 360)):
        print(f"office, {vehicle}, {view} degrees: {chain(office(vehicle=vehicle, view=math.radians(view)))}")
    return int(bool(failed))


if __name__ == "__main__":
    sys.exit(main())
