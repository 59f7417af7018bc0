"""Every shipped world, with many seeds and both kinds of physics. Exit status 1 if an expectation fails.

Seeds listed in a record file are skipped while the first seed's trajectories are unchanged. The first seed runs again
after any change to the package.
"""

from __future__ import annotations

import sys
import time
from argparse import ArgumentParser, Namespace
from pathlib import Path
from typing import get_args

from campaign import carried_on, options
from joblib import delayed
from records import Ran, fingerprint, named, read
from rich.console import Console
from rich.table import Table

from swarm_consensus.run.options import Physics
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.find import load

SEEDS = 1  # unless another number is given
ROOT = Path(__file__).parents[1]
WORLDS = ROOT / "worlds"


def ran(world: Path, physics: Physics, seed: int, code: str | None = None) -> Ran:
    """Run one seed; what names the code is the world's file and what came of it, unless it is given."""
    began, source = time.perf_counter(), "" if code else source_of(world)
    verdict = judged_run(load(world), seed, physics)
    failed = tuple(f"{each.name}: {each.value}" for each in verdict.expectations if not each.held)
    if code is None:
        came = verdict.metrics["trajectory_sha256"], [each.value for each in verdict.expectations]
        code = f"{fingerprint((world,))}-{named(repr(came).encode())}"
    return Ran(code, world.stem, physics, seed, time.perf_counter() - began, failed, source)


def source_of(world: Path) -> str:
    """Return what names all that may change how a world goes."""
    return fingerprint((*sorted((ROOT / "swarm_consensus").rglob("*.py")), world))


def table(runs: list[Ran], seeds: int) -> Table:
    """Return one row for each world: how many runs held all that it expects."""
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
    """Return further runs on record, each seed once, of worlds in which the first seed went as it goes now."""
    codes = {(run.world, run.physics): run.code for run in first}
    found = {
        (run.world, run.physics, run.seed): run
        for run in read(record, Ran)
        if 0 < run.seed < seeds and codes.get((run.world, run.physics)) == run.code
    }
    return list(found.values())


def first_seeds(worlds: dict[str, Path], chosen: Namespace) -> list[Ran]:
    """Return the first seed of every world with all physics that are asked for, from the record or run now."""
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
    """Run what is due and print the table of all."""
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
    chosen.minutes -= (time.monotonic() - began) / 60  # the rest of the time is for further seeds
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
