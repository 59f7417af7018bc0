"""How exactly and how quickly rovers dock, and how well five of them use one station.

``python bench/campaigns/docking.py [APPROACHES] [--orders N]``. The approaches begin on random sides of a conveyor, and
are shared among three vehicles, with PyBullet and noisy odometry. The errors are the ground truth at the first
request for the action. The added time is the median over five starts, for docking and leaving by 0.7 m, against a stop
at the same point without a pose or a conveyor. A station is in use while a rover is in its corridor.
"""

from __future__ import annotations

import argparse
import statistics
import sys

from _support import store
from experiments.docking import VEHICLES, dock, station_use, station_world


def added_time(vehicle: str, seed: int) -> float:
    """Return by how much docking prolongs a task, s."""
    world = station_world(vehicle, seed) | {"obstacles": []}
    plain = world | {"places": [{"name": "conveyor", "at_m": [0, 0]}]}
    return dock(world, "kinematic")[1] - dock(plain, "kinematic")[1]


def main() -> int:
    """Return 1 if a target is missed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("approaches", type=int, nargs="?", default=30, help="number of approaches (30)")
    parser.add_argument("--orders", type=int, default=20, help="number of orders at one station (20)")
    chosen, rows, is_missed = parser.parse_args(), [], False
    for index, vehicle in enumerate(VEHICLES):
        seeds = range(index, chosen.approaches, len(VEHICLES))
        runs = [dock(station_world(vehicle, seed), "pybullet", leaves=False) for seed in seeds]
        distance, angle, speed = (max(getattr(run[0], key) for run in runs) for key in ("distance", "angle", "speed"))
        added = statistics.median(added_time(vehicle, seed) for seed in range(5))
        is_missed |= distance > 0.03 or angle > 2.0 or speed > 0.02 or not all(held for *_, held in runs)
        is_missed |= vehicle == "jackal" and added > 8.0
        errors = {"Worst error": f"{100 * distance:.1f} cm, {angle:.1f}°", "Top speed": f"{speed:.3f} m/s"}
        rows.append({"Vehicle": vehicle, "Approaches": len(runs), **errors, "Added time": f"{added:.1f} s"})
        print(rows[-1], flush=True)
    done, share = station_use(chosen.orders)
    print(f"{done} of {chosen.orders} orders are done; the station is in use {share:.0%} of the time")
    for row in rows:
        row["Station in use"] = f"{share:.0%}, {done} of {chosen.orders} orders" if row["Vehicle"] == "jackal" else "-"
    store(*rows)
    return int(is_missed or share < 0.85 or done < chosen.orders)


if __name__ == "__main__":
    sys.exit(main())
