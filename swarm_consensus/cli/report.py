"""``swarm report``: the report of a run folder, or of the flight records of a real sortie."""

from __future__ import annotations

import argparse
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from swarm_consensus.cli.parser import SUCCESS
from swarm_consensus.errors import InputError

if TYPE_CHECKING:
    from rich.table import Table

    from swarm_consensus.flight_record.debrief.sorties import RecordedSortie

_RUN_FILES = ("verdict.json", "checkpoints.bin", "series.npz")
_MOST_SKIPPED = 10  # unreadable files that are named


def add_report(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("paths", nargs="+", type=Path, metavar="DIR", help="a run folder, or robots' flight records")
    parser.add_argument(
        "--figures", choices=("pdf", "svg", "png"), help="also write each plot for a paper, into the run's figures/"
    )
    records = parser.add_argument_group("for flight records")
    records.add_argument("--list", action="store_true", help="list the sorties, and write nothing")
    records.add_argument(
        "--sortie", type=int, metavar="N", help="number in that list (default: the latest with motion)"
    )
    records.add_argument("--from", dest="begin", metavar="TIME", help="begin at a time: 14:05 or 2026-05-31T14:05, UTC")
    records.add_argument("--to", dest="end", metavar="TIME", help="end at a time")
    records.add_argument("--out", type=Path, metavar="DIR", help="run folder to create (default: runs/WORLD-START)")
    records.add_argument(
        "--allow", action="append", default=[], metavar="MODULE", help="import this behaviour's or system's module"
    )
    parser.set_defaults(command=_report)


def _report(args: argparse.Namespace) -> int:
    from swarm_consensus.evaluation.report import write_report  # noqa: PLC0415
    from swarm_consensus.flight_record.reader import find_segments  # noqa: PLC0415

    if args.list and args.figures:
        raise InputError(["--list writes nothing, but --figures is given; leave one of them out"])
    folder, *others = args.paths
    has_options = others or args.list or any(each is not None for each in (args.sortie, args.begin, args.end, args.out))
    is_run = any((folder / name).exists() for name in _RUN_FILES)
    has_records = any(path.suffix == ".flight" for path in find_segments(folder))
    if has_options or (has_records and not is_run):
        _debrief(args)
    else:
        sys.stdout.write(f"{write_report(folder)}\n")
        _export(folder, args.figures)
    return SUCCESS


def _export(folder: Path, file_format: str | None) -> None:
    from swarm_consensus.evaluation.paper import write_figures  # noqa: PLC0415
    from swarm_consensus.evaluation.report import stored_figures  # noqa: PLC0415

    if file_format is not None:
        paths = write_figures(stored_figures(folder), folder / "figures", file_format)
        sys.stdout.write(f"Figures in {folder / 'figures'}: {', '.join(path.name for path in paths)}\n")


def _debrief(args: argparse.Namespace) -> None:
    from swarm_consensus.flight_record.debrief.report import write_debrief  # noqa: PLC0415
    from swarm_consensus.flight_record.debrief.sorties import are_simultaneous, find_sorties, select  # noqa: PLC0415
    from swarm_consensus.flight_record.reader import read_sessions  # noqa: PLC0415
    from swarm_consensus.run.experiment import show  # noqa: PLC0415
    from swarm_consensus.run.terminal import terminal  # noqa: PLC0415

    if missing := [path for path in args.paths if not path.exists()]:
        raise InputError(f"{path}: no such file or folder" for path in missing)
    console = terminal()
    sessions, skipped = read_sessions(*args.paths)
    notes = [f"Skipped {why}" for why in skipped[:_MOST_SKIPPED]]
    if len(skipped) > _MOST_SKIPPED:
        notes.append(f"Skipped {len(skipped) - _MOST_SKIPPED} more files.")
    sorties = find_sorties(sessions)
    chosen = select(sorties, args.sortie, args.begin, args.end)
    if args.list or len(sorties) > 1:
        console.print(_table(sorties, chosen))
    if args.list:
        sys.stdout.writelines(f"{note}\n" for note in notes)
        return
    for number, other in enumerate(sorties, 1):
        if are_simultaneous(other, chosen):
            robots = ", ".join(other.robots)
            notes.append(f"The records of {robots} have other keys or safety settings; --sortie {number} shows them.")
    run = write_debrief(chosen, args.out, notes, args.allow)
    show(run, console)
    _export(run.folder, args.figures)


def _table(sorties: Sequence[RecordedSortie], chosen: RecordedSortie) -> Table:
    from rich.table import Table  # noqa: PLC0415

    table = Table("sortie", "start", "duration", "fingerprint", "records of", "")
    for number, each in enumerate(sorties, 1):
        remarks = [] if each.has_motion else ["no motion"]
        if each is chosen:
            remarks.append("selected")
        fingerprint = each.records[0].session.header.fingerprint[:8]
        robots = ", ".join(each.robots)
        table.add_row(str(number), each.start, f"{each.duration:.0f} s", fingerprint, robots, ", ".join(remarks))
    return table
