"""``swarm sweep``: a world with many seeds and settings."""

from __future__ import annotations

import argparse
import os
from contextlib import closing
from functools import partial
from typing import get_args

from swarm_consensus.cli.parser import FAILED, SUCCESS, add_vehicle, seeds, whole
from swarm_consensus.run.options import Options, Physics


def add_sweep(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of ``swarm sweep``."""
    parser.add_argument("world", metavar="WORLD", help="world file, or the name of a world")
    parser.add_argument(
        "--seeds", type=seeds, default=range(20), metavar="A..B", help="inclusive range of seeds (default: 0..19)"
    )
    counts = "number of robots; several are compared"
    parser.add_argument("--robots", type=_counts, default=[None], metavar="N,M", help=counts)
    add_vehicle(parser)
    parser.add_argument("--physics", choices=get_args(Physics), default="kinematic", help="default: kinematic")
    parser.add_argument("--no-shield", action="store_true", help="a baseline without the safety filter")
    parser.add_argument(
        "--jobs", type=whole(1), default=os.cpu_count() or 1, metavar="N", help="parallel runs (default: all cores)"
    )
    parser.add_argument(
        "--cluster", metavar="ADDRESS", help="run on the workers of this Dask scheduler instead of locally"
    )
    varies = "vary a key of the world file, such as radio.loss=0,0.2; repeat it to run all combinations"
    parser.add_argument("--set", action="append", default=[], metavar="KEY=A,B", help=varies)
    parser.add_argument(
        "--out", metavar="FILE", help="new CSV file with a row per run (with settings or series, default: in runs/)"
    )
    parser.add_argument(
        "--resume", action="store_true", help="continue the same sweep if it was interrupted; otherwise begin it"
    )
    parser.add_argument("--series", action="store_true", help="keep each run's time series beside the CSV file")
    metric = "add a column: a function from a run's series to a number; repeat it for several"
    parser.add_argument("--metric", action="append", default=[], metavar="MODULE:FUNCTION", help=metric)
    parser.add_argument("--plot", metavar="FILE", help="draw a series of each setting to a .pdf, .svg or .png file")
    drawn = "the series to draw (default: disagreement, or else formation_error or cohesion)"
    parser.add_argument("--plot-series", metavar="NAME", help=drawn)
    scale = "default: log for disagreement and formation_error, else linear"
    parser.add_argument("--plot-scale", choices=("log", "linear"), help=scale)
    parser.set_defaults(command=_sweep)


def _counts(text: str) -> list[int]:
    return list(dict.fromkeys(map(whole(1), text.split(","))))


def _sweep(args: argparse.Namespace) -> int:
    from swarm_consensus.run.progress import SweepProgress  # noqa: PLC0415
    from swarm_consensus.run.settings import fleet_variants, parse_settings  # noqa: PLC0415
    from swarm_consensus.run.sweep import Tally, abort_notes, summary, varied_runs, worst_notes  # noqa: PLC0415
    from swarm_consensus.run.sweep_results import SweepResults  # noqa: PLC0415
    from swarm_consensus.run.terminal import terminal  # noqa: PLC0415

    console = terminal()
    options = Options(world=args.world, vehicle=args.vehicle, physics=args.physics)
    worlds = fleet_variants(options, args.robots, parse_settings(args.set), console.out)
    varies = bool(worlds[0][0])
    results = SweepResults(
        worlds,
        args.seeds,
        args.physics,
        out=args.out or None,
        series=args.series,
        metrics=args.metric,
        plot=args.plot,
        plot_series=args.plot_series,
        plot_scale=args.plot_scale,
        resume=args.resume,
        tabulates=varies,
        shield=not args.no_shield,
    )
    runs = results.keep(
        partial(varied_runs, worlds, args.seeds, args.physics, args.jobs, args.cluster, results.request, results.code)
    )
    tallies = [Tally() for _ in worlds]
    progress = SweepProgress(len(worlds) * len(args.seeds), args.jobs, options, console)
    with closing(runs):  # sorts the table after Ctrl-C too
        for number, verdict in progress.over(runs, lambda: results.resumed):
            tallies[number].add(verdict)
    console.print(summary(worlds, tallies, results.own_metrics) if varies else tallies[0].table(results.own_metrics))
    for note in (*abort_notes(worlds, tallies), *worst_notes(worlds, tallies)):
        console.out(note, highlight=False)
    for name, path in (("Table", results.table), ("Series", results.series_folder), ("Figure", args.plot)):
        if path is not None:
            console.out(f"{name}: {path}", highlight=False)
    return FAILED if any(tally.failed for tally in tallies) else SUCCESS
