"""Orders through two gateways in a simulated depot, with faults and a client that retries blindly.

``python bench/campaigns/orders.py [ORDERS] [--seed N]`` submits 200 orders by default to four rovers, with 10 % loss
on all links. Twice a second the client repeats a random earlier order. About every minute, a gateway restarts, the
leader or another robot loses power, or radios are cut. The run fails unless the executor loads and unloads each order
once, and the client sees each ending in events without a gap.
"""

from __future__ import annotations

import argparse
import sys

from _support import store
from experiments.gateway import run_shift


def main() -> int:
    """Return 1 if an order has gone wrong."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("orders", type=int, nargs="?", default=200, help="number of orders (200)")
    parser.add_argument("--seed", type=int, default=0, help="random seed (0)")
    chosen = parser.parse_args()
    shift = run_shift(chosen.orders, chosen.seed, fault_s=60.0)
    problems = shift.problems(chosen.orders)
    row = {"Orders": chosen.orders, "Repeated": shift.repeats, "Faults": shift.faults.total(), "Wrong": len(problems)}
    print(*problems[:20], row, sep="\n")
    store(row)
    return int(bool(problems))


if __name__ == "__main__":
    sys.exit(main())
