"""``swarm replay``: runs a robot's flight record through the agent again."""

from __future__ import annotations

import argparse
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

from swarm_consensus.cli.parser import BAD_INPUT, FAILED, SUCCESS
from swarm_consensus.errors import SwarmError

if TYPE_CHECKING:
    from swarm_consensus.flight_record.replay import ReplayResult


def add_replay(subcommands: Any) -> None:
    """Add the ``replay`` subcommand."""
    parser = subcommands.add_parser("replay", help="replay a robot's flight record and compare the commands")
    parser.description = (
        "Run the recorded inputs of a robot through this installation's code, and compare the commands bit for bit. "
        "Nothing is written or sent. Exit status: 0 identical, 1 different, 2 bad input."
    )
    parser.add_argument("record", metavar="RECORD", type=Path, help="folder of one session, or one that has several")
    parser.add_argument(
        "--allow", action="append", default=[], metavar="MODULE", help="import this behaviour's or system's module"
    )
    parser.add_argument("--keys", type=Path, metavar="DIR", help="key folder; needed only for seal:=group")
    parser.set_defaults(command=_replay)


def _replay(args: argparse.Namespace) -> int:
    from swarm_consensus.flight_record.events import software  # noqa: PLC0415 - lazy imports keep --help fast
    from swarm_consensus.flight_record.reader import read_sessions  # noqa: PLC0415
    from swarm_consensus.flight_record.replay import NoBeginningError, replay  # noqa: PLC0415

    sessions, skipped = read_sessions(args.record)
    for why in skipped:
        _write(f"swarm: {why}", sys.stderr)
    statuses, here = set(), software()
    for session in sessions:
        try:
            result = replay(session, keys=args.keys, plugins=args.allow)
        except SwarmError as error:
            _write(f"swarm: {error}", sys.stderr)
            if not isinstance(error, NoBeginningError):  # normal for the oldest session of a full folder
                statuses.add(BAD_INPUT)
            continue
        others = [
            f"{name} {session.header.software.get(name, 'unknown')} (here: {value})"
            for name, value in here.items()
            if session.header.software.get(name) != value
        ]
        _write(f"{session.header.robot}, {session.segments[0].parent}: " + "\n  ".join(_lines(result, others)))
        statuses.add(FAILED if result.difference else BAD_INPUT if result.is_corrupt else SUCCESS)
    return FAILED if FAILED in statuses else max(statuses, default=BAD_INPUT)


def _lines(result: ReplayResult, others: list[str]) -> Iterator[str]:
    """Describe a result. `others` are the differences between the robot's installation and this one."""
    if result.difference:
        yield f"DIFFERENT after {result.ticks} identical commands"
        yield result.difference
    else:
        yield f"{result.ticks} commands in {result.elapsed:.1f} s are identical"
    if result.frames:
        yield f"the frames differ from {result.frames}"
    if result.raised:
        yield "the replay raises:" if result.difference else "the robot raised an exception, and so does the replay:"
        yield from result.raised.splitlines()
    if result.gap:
        yield f"the rest cannot be replayed: {result.gap}"
    elif not result.ended and not result.difference:
        yield "the record has no shutdown: the node is running, was killed or lost power, or later segments are missing"
    if others:
        yield f"recorded with {', '.join(others)}"
    if others and (result.difference or result.frames):
        yield "other versions and processors can give other results: replay on the robot, or with its installation"


def _write(text: str, stream: Any = None) -> None:
    """Print text from a record without its control characters."""
    print("".join(each if each.isprintable() or each == "\n" else "?" for each in text), file=stream)
