"""Simulated time until the last robot arrives in shipped worlds, without and with 30 % symmetric packet loss.

``python bench/timing/packet_loss.py [SEEDS]`` gives the mean of 2 seeds.
"""

from __future__ import annotations

import argparse
from pathlib import Path
from statistics import mean

from _support import store
from msgspec.structs import replace

from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.find import load

WORLDS = (
    "antipodal",
    "biased",
    "convoy",
    "crash",
    "informed",
    "outage",
    "partition",
    "rendezvous",
    "succession",
    "swap",
)
LOSS = 0.3


def arrival(name: str, seed: int, loss: float) -> float:
    """Return the time of the last arrival, s; the duration of the world if a robot that runs does not arrive."""
    world = load(Path(__file__).parents[2] / "worlds" / f"{name}.yaml")
    verdict = judged_run(replace(world, radio=replace(world.radio, loss=loss)), seed)
    has_arrived = all(each.held for each in verdict.expectations if each.name == "arrived_within_m")
    return max(filter(None, verdict.metrics["arrival_s"].values())) if has_arrived else world.duration_s


def main() -> None:
    """Print one line per world, and the sum."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seeds", nargs="?", type=int, default=2, help="seeds per world (2)")
    seeds, times = range(parser.parse_args().seeds), {}
    for name in WORLDS:
        times[name] = [mean(arrival(name, seed, loss) for seed in seeds) for loss in (0.0, LOSS)]
        print(f"{name:12} {times[name][0]:6.1f} s {times[name][1]:6.1f} s", flush=True)
    worst = max(times, key=lambda name: times[name][1] / times[name][0])
    total = [sum(column) for column in zip(*times.values(), strict=True)]
    print(f"{'sum':12} {total[0]:6.1f} s {total[1]:6.1f} s")
    rows = {f"Sum of all {len(WORLDS)}": total, f"The most delayed, `{worst}`": times[worst]}
    store(*({"World": name, "No loss, s": f"{a:.1f}", "30 % loss, s": f"{b:.1f}"} for name, (a, b) in rows.items()))


if __name__ == "__main__":
    main()
