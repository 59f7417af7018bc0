"""Latency and accuracy of each robot's estimate of the network's algebraic connectivity.

``python bench/timing/lambda2.py [SEEDS]`` runs that many seeds (default 20) per graph and radio. Robots are stationary,
receive only over their maintained links, and exchange the messages of `link_state` in encoded frames. *Known* is
the largest number of ticks until all estimates stay within `WITHIN` of the true value; *error* is the largest error
after `ASKED` ticks.
"""

from __future__ import annotations

import math

from _support import store
from experiments.arguments import number
from experiments.lambda2 import GRAPHS, Network
from rich.console import Console
from rich.table import Table

from swarm_consensus.graph import algebraic_connectivity
from swarm_consensus.utilities.arrays import Array

ASKED, WITHIN = 100, 0.05  # target for 20 robots: ticks, and relative error


def known(links: Array, loss: float, seed: int) -> tuple[int, float]:
    """Return the ticks until all estimates stay within `WITHIN`, and the largest relative error at tick `ASKED`."""
    true, since, error = algebraic_connectivity(links), 0, math.inf
    network = Network(links, seed, loss, delay=2 if loss else 0)
    for tick in range(1, 3 * ASKED):
        network.run(1)
        told = [math.inf if each is None else abs(each - true) / true for each in network.estimates()]
        since = since if max(told) <= WITHIN else tick + 1
        error = max(told) if tick == ASKED else error
    return since, error


def main() -> None:
    """Run the benchmark and print its results."""
    seeds = number(__doc__, "seeds", 20)
    table = Table("graph of 20", "lambda2", "loss", "known, ticks", "target", "error after 100 ticks", "target")
    longest = {0.0: 0, 0.3: 0}  # ticks, by packet loss
    for name, links in GRAPHS.items():
        for loss, before in longest.items():
            found = [known(links, loss, seed) for seed in range(seeds if loss else 1)]
            ticks, error = max(ticks for ticks, _ in found), max(error for _, error in found)
            longest[loss] = max(before, ticks)
            true = algebraic_connectivity(links)
            table.add_row(name, f"{true:.4f}", f"{loss:.0%}", str(ticks), str(ASKED), f"{error:.1e}", f"{WITHIN:g}")
    Console().print(table)
    store({f"Ticks at {100 * loss:.0f} % loss": ticks for loss, ticks in longest.items()})


if __name__ == "__main__":
    main()
