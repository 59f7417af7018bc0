"""How the CPU time of reading a world, and of `swarm check`, grows with the site.

Each site is measured at one size and at ten times that: ten times the area, walls, zones and places. A time is the
least of three, each in a new process that has imported everything, so neither start-up nor a cache flatters a ratio.
"""

from __future__ import annotations

import argparse
import contextlib
import io
import multiprocessing
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

from _support import store
from experiments.large_sites import building, warehouse
from rich.console import Console
from rich.table import Table

from swarm_consensus.cli import main as swarm
from swarm_consensus.scenario.reading.find import load

TARGET, REPEATS = 12, 3
SITES: dict[str, tuple[Callable[[Path, int], Path], int, int]] = {
    "one-way zones": (partial(warehouse, rule="direction_rad"), 12, 120),
    "speed limits": (partial(warehouse, rule="speed_m_s"), 12, 120),
    "zones with a capacity": (partial(warehouse, rule="capacity"), 12, 120),
    "doors": (partial(warehouse, rule="door"), 12, 120),
    "places": (warehouse, 36, 360),
    "places with an approach": (partial(warehouse, heading_rad=0, approach_m=1), 36, 360),
    "places of a building": (building, 36, 361),
}


def check(path: Path) -> None:
    with contextlib.redirect_stdout(io.StringIO()):
        if swarm(["check", str(path), "--draw", str(path.with_suffix(".png"))]):
            raise RuntimeError(f"{path} is refused")


def timed(job: Callable[[Path], object], path: Path) -> float:
    start = time.process_time()
    job(path)
    return time.process_time() - start


def seconds(job: Callable[[Path], object], path: Path) -> float:
    with multiprocessing.get_context("fork").Pool(1, maxtasksperchild=1) as pool:
        return min(pool.apply(timed, (job, path)) for _ in range(REPEATS))


def main() -> None:
    """Print the ratios of the times at both sizes."""
    argparse.ArgumentParser(description=__doc__.splitlines()[0]).parse_args()
    rows = []
    with tempfile.TemporaryDirectory() as folder:
        for name, (write, few, many) in SITES.items():
            check(write(Path(folder), 4))  # imports what this kind of site needs
            row = {"Site": f"{many} {name}"}
            for heading, job in (("Reading", load), ("`swarm check`", check)):
                small, large = (seconds(job, write(Path(folder), count)) for count in (few, many))
                row[heading] = f"{large / small:.1f}"
            rows.append(row)
    table = Table(*rows[0], title=f"CPU time; the target is a ratio of at most {TARGET}")
    for row in rows:
        table.add_row(*row.values())
    Console().print(table)
    store(*rows)


if __name__ == "__main__":
    main()
