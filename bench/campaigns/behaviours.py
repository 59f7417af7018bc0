"""Random kinematic worlds for each behaviour, in which the robots must also arrive.

``python bench/campaigns/behaviours.py [SEEDS] [--kind KIND ...]`` runs that many seeds (default 20) of each kind, in
memory. Safety is always expected, and liveness where the network permits it. Exit status 1 if an expectation fails. A
kind and a seed reproduce a world, and ``--show`` prints it. Impossible missions are not generated; worlds that fail
validation are counted separately.
"""

from __future__ import annotations

import argparse
import sys

import _support  # noqa: F401
import yaml
from experiments.behaviour_worlds import KINDS, failed, world_of
from joblib import Parallel, delayed
from rich.console import Console
from rich.table import Table

SEEDS = 20  # default, per kind


def main() -> None:
    """Run the benchmark and print its results."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seeds", nargs="?", type=int, default=SEEDS, help=f"seeds per kind ({SEEDS})")
    parser.add_argument("--kind", choices=list(KINDS), nargs="+", default=list(KINDS), help="run only these (all)")
    parser.add_argument("--show", type=int, metavar="SEED", help="print this world of the first kind and exit")
    parser.add_argument("--walls", choices=["pass", "block"], help="whether walls block the radio (random)")
    chosen = parser.parse_args()
    if chosen.show is not None:
        kind = chosen.kind[0]
        print(yaml.safe_dump(world_of(kind, chosen.show, chosen.walls), sort_keys=False))
        return
    table = Table("kind", "runs", "refused", "failed", "seeds", title=f"seeds 0 to {chosen.seeds - 1} of each kind")
    bad = False
    for kind in chosen.kind:
        found = Parallel(n_jobs=2)(delayed(failed)(kind, seed, chosen.walls) for seed in range(chosen.seeds))
        worst = [f"{seed}: {'; '.join(each)}" for seed, each in enumerate(found) if each]
        refused = sum(each is None for each in found)
        bad |= bool(worst)
        table.add_row(kind, str(len(found) - refused), str(refused), str(len(worst)), "\n".join(worst[:4]))
    Console().print(table)
    sys.exit(bad)


if __name__ == "__main__":
    main()
