"""Every shipped world, with many seeds and both kinds of physics. Exit status 1 if an expectation fails.

Seeds listed in a record file are skipped while the first seed's trajectories are unchanged. The first seed runs again
after any change to the package.

Bit-identical results need the same type of processor, so ``make worlds`` and ``make campaign`` disable AVX-512.
"""

from __future__ import annotations

import sys
import time
from argparse import ArgumentParser, Namespace
from pathlib import Path
from typing import get_args

import _support  # noqa: F401
from experiments.campaign import carried_on, options
from experiments.records import Ran, fingerprint, named, read
from joblib import delayed
from rich.console import Console
from rich.table import Table

from swarm_consensus.run.options import Physics
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.find import load

SEEDS = 1  # default
ROOT = Path(__file__).parents[2]
WORLDS = ROOT / "worlds"


def ran(world: Path, physics: Physics, seed: int, code: str | None = None) -> Ran:
    """Run one seed. Without `code`, the fingerprint is computed from the world file and this run's outcome."""
    began, source = time.perf_counter(), "" if code else source_of(world)
    verdict = judged_run(load(world), seed, physics)
    failed = tuple(f"{each.name}: {each.value}" for each in verdict.expectations if not each.held)
    if code is None:
        came = verdict.metrics["trajectory_sha256"], [each.value for each in verdict.expectations]
        code = f"{fingerprint((world,))}-{named(repr(came).encode())}"
    return Ran(code, world.stem, physics, seed, time.perf_counter() - began, failed, source)


def source_of(world: Path) -> str:
    """Return a fingerprint of the package's source and the world file."""
    return fingerprint((*sorted((ROOT / "swarm_consensus").rglob("*.py")), world))


def table(runs: list[Ran], seeds: int) -> Table:
    """Return one row per world, with the number of runs that met all expectations."""
    kinds: tuple[Physics, ...] = get_args(Physics)
    shown = Table("world", *kinds, "failed", title=f"seeds 0 to {seeds - 1}")
    for world in sorted({run.world for run in runs}):
        mine = [run for run in runs if run.world == world]
        cells = []
        for physics in kinds:
            of = [run for run in mine if run.physics == physics]
            cells.append(f"{sum(not run.failed for run in of)} of {len(of)}")
        failed = [f"{run.physics} {run.seed}: {'; '.join(run.failed)}" for run in mine if run.failed]
        shown.add_row(world, *cells, "\n".join(failed[:5]))
    return shown


def known(record: Path | None, first: list[Ran], seeds: int) -> list[Ran]:
    """Return the recorded runs of later seeds, without duplicates, for worlds whose first seed is unchanged."""
    codes = {(run.world, run.physics): run.code for run in first}
    found = {
        (run.world, run.physics, run.seed): run
        for run in read(record, Ran)
        if 0 < run.seed < seeds and codes.get((run.world, run.physics)) == run.code
    }
    return list(found.values())


def first_seeds(worlds: dict[str, Path], chosen: Namespace) -> list[Ran]:
    """Return the first seed's run for each chosen world and physics, from the record file if possible."""
    pairs = [(name, kind) for kind in chosen.physics for name in chosen.world]
    sources = {name: source_of(worlds[name]) for name in chosen.world}
    there = {
        (run.world, run.physics): run
        for run in read(chosen.record, Ran)
        if (run.world, run.physics) in pairs and run.source == sources[run.world]
    }
    due = (delayed(ran)(worlds[name], kind, 0) for name, kind in pairs if (name, kind) not in there)
    return [*there.values(), *carried_on(due, chosen)]


def main() -> None:
    """Run the remaining seeds and print the totals."""
    kinds: tuple[Physics, ...] = get_args(Physics)
    worlds = {path.stem: path for path in sorted(WORLDS.glob("*.yaml"))}
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("seeds", nargs="?", type=int, default=SEEDS, help=f"seeds per world ({SEEDS})")
    parser.add_argument("--physics", choices=kinds, nargs="+", default=kinds, help="run only these (all)")
    parser.add_argument(
        "--world", choices=worlds, nargs="+", default=worlds, metavar="WORLD", help="run only these (all)"
    )
    options(parser)
    chosen = parser.parse_args()
    began = time.monotonic()
    first = first_seeds(worlds, chosen)
    chosen.minutes -= (time.monotonic() - began) / 60  # the remaining time is for later seeds
    runs = first + known(chosen.record, first, chosen.seeds)
    seen = {(run.world, run.physics, run.seed) for run in runs}
    jobs = (
        delayed(ran)(worlds[run.world], run.physics, seed, run.code)
        for seed in range(1, chosen.seeds)
        for run in first
        if (run.world, run.physics, seed) not in seen
    )
    runs += carried_on(jobs, chosen)
    Console().print(table(runs, chosen.seeds))
    sys.exit(any(run.failed for run in runs))


if __name__ == "__main__":
    main()
