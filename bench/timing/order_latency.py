"""Simulated time from an operator's order until all robots of a large fleet obey it as a committed log entry.

The rovers share one log, lose 10 % of their packets, and hear about a third of a fleet of 100. Unlike `halt`, the order
`land` also needs a read of the log by every robot. The exit status is 1 if a robot has not obeyed after 15 s.

The rovers tick at 10 Hz. One order comes at 15 s, and one at 5 s, while a new log is being founded. The stored
figures are the worst of both orders and all seeds.
"""

from __future__ import annotations

import argparse
import math
import sys
from itertools import product
from typing import Any

from _support import store

from swarm_consensus import Simulation

LIMIT_S = 15.0
TIMES_S = (5.0, 15.0)  # of the order: just after the first leader election, and once the log has settled
ORDERS = {
    "halt, heard by one": {"order": "halt", "heard_by": ["rover_1"]},
    "land, heard by all": {"order": "land", "heard_by": ["rover"]},
}


def world(count: int, order: dict[str, Any], at: float, seal: str) -> dict[str, Any]:
    half = math.sqrt(count)  # 4 square metres per robot
    area = {"polygon_m": [[-half, -half], [half, -half], [half, half], [-half, half]], "spacing_m": 1.2}
    return {
        "file_version": 1,
        "name": "crowd",
        "bounds_m": [[-half - 2, -half - 2], [half + 2, half + 2]],
        "radio": {"range_m": 8, "loss": 0.1, "delay_s": 0.05},
        "control": {"rate_hz": 10},
        "robots": [{"group": "rover", "vehicle": "rover", "count": count, "spawn": area}],
        "mission": {"behaviour": "rendezvous"},
        "agreement": {},
        "security": {"seal": seal},
        "operators": [{"name": "ada", "role": "administrator"}],
        "commands": [{"at_s": at, "operator": "ada", **order}],
        "duration_s": at + LIMIT_S,
    }


def latency(described: dict[str, Any], seed: int) -> float:
    """Return the time until every robot obeys the log's entry, s; infinity if one never does."""
    with Simulation(described, physics="kinematic", seed=seed) as simulation:
        while not simulation.done:
            state = simulation.step()
            if all(each and each.orders and any(one.index for one in each.orders.obeyed) for each in state.status):
                return state.time - described["commands"][0]["at_s"]
    return math.inf


def main() -> int:
    """Print the latencies for each size of fleet."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--robots", type=int, nargs="+", default=[8, 50, 100], metavar="N", help="default: 8 50 100")
    parser.add_argument("--seeds", type=int, default=3, help="default: 3")
    parser.add_argument("--seal", choices=("none", "group", "identity"), default="none", help="default: none")
    given = parser.parse_args()
    worst = dict.fromkeys(product(given.robots, TIMES_S), 0.0)
    print("robots  order               at, s  latency of each seed, s")
    for count, at, (label, order) in product(given.robots, TIMES_S, ORDERS.items()):
        times = [latency(world(count, order, at, given.seal), seed) for seed in range(given.seeds)]
        worst[count, at] = max([worst[count, at], *times])
        print(f"{count:6}  {label}  {at:5g}  {'  '.join(f'{each:4.1f}' for each in times)}", flush=True)
    for_each = [{f"Order at {at:g} s": f"{worst[count, at]:.1f} s" for at in TIMES_S} for count in given.robots]
    store(*({"Robots": count} | times for count, times in zip(given.robots, for_each, strict=True)))
    return int(math.isinf(max(worst.values())))


if __name__ == "__main__":
    sys.exit(main())
