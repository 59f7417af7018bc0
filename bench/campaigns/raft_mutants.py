"""Raft mutants: each rule of the log is removed in turn, and the first simulation seed that detects it is listed.

Random runs alone miss many mutants, especially those for leases and membership.
"""

from __future__ import annotations

import sys

import _support  # noqa: F401
from experiments.arguments import number
from experiments.raft_mutants import (
    MUTANTS,
    SLOW_DISK_MUTANTS,
    killing_scene,
    killing_seed,
)
from rich.console import Console
from rich.table import Table
from simulator.host import Components

SEEDS = 100  # default, per mutant


def main() -> None:
    """Print the table; exit status 1 if a mutant survives or the unmodified log fails."""
    seeds = range(number(__doc__, "seeds", SEEDS))
    table = Table("mutant", "scene", "first seed", "violation", title="Mutants of the log")
    alive = 0
    for name, parts in {"none: as it should be": Components(), **MUTANTS, **SLOW_DISK_MUTANTS}.items():
        scene, found = "" if parts.fsync else killing_scene(parts), killing_seed(parts, seeds)
        seed, words = (str(found[0]), found[1].partition(" (")[0]) if found else (f"none of {len(seeds)}", "")
        table.add_row(name, scene or "none", seed, words)
        alive += (scene == "" and found is None) == (parts != Components())
    Console(width=170).print(table)
    sys.exit(alive > 0)


if __name__ == "__main__":
    main()
