"""Simulated time that a halt takes per hop, along a chain of rovers whose log has no leader.

Each rover hears only the next one on either side, and loses 30 % of its packets. The first hears the ground station.
The time runs from the tick in which it reports the halt to that in which the last one does, 8 hops away. The exit
status is 1 if the mean exceeds 0.2 s per hop.
"""

from __future__ import annotations

import argparse
import sys
from statistics import mean

from _support import store
from experiments.halt_relay import per_hop

TARGET_S = 0.2  # per hop
RATES = (10, 20)  # Hz


def main() -> int:
    """Print the time per hop for each control rate."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=int, default=50, help="default: 50")
    seeds, means = parser.parse_args().seeds, []
    print("rate, Hz  mean per hop, s  worst seed, s")
    for rate in RATES:
        times = [per_hop(rate, seed) for seed in range(seeds)]
        means.append(mean(times))
        print(f"{rate:8}  {means[-1]:15.3f}  {max(times):13.3f}", flush=True)
    store({f"At {rate} Hz, s": f"{time:.2f}" for rate, time in zip(RATES, means, strict=True)})
    return int(max(means) > TARGET_S)


if __name__ == "__main__":
    sys.exit(main())
