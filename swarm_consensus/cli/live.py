"""``--live`` for the subcommands log, locks, jobs and journal: query a running robot over ROS."""

from __future__ import annotations

import argparse
import os
import sys
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from swarm_consensus.cli.link import add_link, link_of
from swarm_consensus.cli.parser import FAILED, SUCCESS, seconds
from swarm_consensus.cli.station import take_fleet_defaults
from swarm_consensus.errors import InputError

if TYPE_CHECKING:
    from rich.table import Table

    from swarm_consensus.scenario import Scenario
    from swarm_consensus.systems.operators.public import Seal
    from swarm_consensus.systems.shared_log.public import Call, SharedLog, Wanted

WAIT_S = 15.0
_WITH_LIVE = ("seal", "swarm", "wait", "link", "peers", "interface")


def add_live(parser: argparse.ArgumentParser) -> None:
    """Add the options of a live query, except ``--keys``, which each subcommand adds itself."""
    live = parser.add_argument_group("querying a running robot", "The keys default to the folder 'keys' beside WORLD.")
    live.add_argument("--live", metavar="WORLD", help="world file that the robots run, or the name of a world")
    live.add_argument(
        "--seal",
        choices=("identity", "group", "none", "simulated"),
        help="authentication of the reply; use simulated with 'swarm run' (default: identity)",
    )
    live.add_argument("--swarm", metavar="NAME", help="swarm name in signatures (default: the world's name)")
    live.add_argument("--wait", type=seconds, metavar="S", help=f"reply timeout, s (default: {WAIT_S:g})")
    add_link(parser)


def is_live(args: argparse.Namespace, also: Sequence[str] = ()) -> bool:
    """Return whether ``--live`` was given; `also` names the live options that are valid without it.

    Raises `InputError` for an option that has no effect in the selected mode.
    """
    if args.live is None:
        unused = [
            f"--{name} requires --live" for name in _WITH_LIVE if name not in also and getattr(args, name) is not None
        ]
        if unused:
            raise InputError(unused)
        return False
    if getattr(args, "robot", None) is not None:
        raise InputError(["--robot applies only to a run folder; with --live, give the robot as the first argument"])
    return True


def print_tables(*tables: Table) -> int:
    """Print tables on the terminal, and return the exit status of success."""
    from swarm_consensus.run.terminal import terminal  # noqa: PLC0415

    for table in tables:
        terminal().print(table)
    return SUCCESS


def live_log(args: argparse.Namespace, tables: Callable[[SharedLog, Scenario], Sequence[Table]]) -> int:
    """Print tables of a robot's copy of the replicated log."""
    from swarm_consensus.systems.shared_log.public import believed, log_of  # noqa: PLC0415

    reply = query(args, args.source, "log")
    with believed(reply):
        shown = tables(log_of(reply), reply.scenario)
    print_tables(*shown)
    print_status(reply)
    return SUCCESS


def live_journal(args: argparse.Namespace) -> int:
    """Print a robot's journal and verify its signatures."""
    from swarm_consensus.systems.operators.public import flaw, rulings_table  # noqa: PLC0415
    from swarm_consensus.systems.shared_log.public import believed  # noqa: PLC0415

    if len(args.what) > 1:
        raise InputError([f"expected one robot; '{args.what[1]}' is an extra argument"])
    reply = query(args, args.what[0], "journal")
    with believed(reply):
        table, wrong = rulings_table(reply.scenario, {reply.robot: reply.asker.lines}), flaw(reply)
    print_tables(table)
    sys.stdout.write(f"{reply.robot}: {wrong or f'{len(reply.asker.lines)} lines, all signatures valid'}\n")
    print_status(reply)
    return FAILED if wrong else SUCCESS


def query(args: argparse.Namespace, robot: str, wanted: Wanted) -> Call:
    """Query a robot and block until the reply is complete."""
    from swarm_consensus.ros.sim.runner import check_ros  # noqa: PLC0415
    from swarm_consensus.scenario.reading.find import find_world  # noqa: PLC0415
    from swarm_consensus.systems.shared_log.public import call  # noqa: PLC0415

    take_fleet_defaults(args, find_world(args.live))
    keys = _keys_beside(args.live, robot) if args.keys is None else Path(args.keys)
    seal: Seal = args.seal or "identity"
    asked = call(robot, args.live, wanted, seal, keys, args.swarm or "", int(time.time()))
    check_ros("--live")
    from swarm_consensus.ros.station.queries import ask  # noqa: PLC0415 - ROS is optional

    ask(asked, args.wait or WAIT_S, None if seal == "simulated" else link_of(args, Path(args.live)))
    return asked


def _keys_beside(world: str, robot: str) -> Path | None:
    """Return the keys of the fleet's folder that holds a world file, unless the user has named a key folder."""
    from swarm_consensus.ground_station.fleet.record import KEYS  # noqa: PLC0415
    from swarm_consensus.network.key_files import PUBLIC  # noqa: PLC0415

    keys = Path(world).parent / KEYS
    is_there = Path(world).is_file() and (keys / f"{robot}{PUBLIC}").is_file()
    return keys if is_there and not os.environ.get("SWARM_KEYS") else None


def on_board_note(world: str) -> str:
    """Return what to append to the report of an unanswered request without a signature, which needs ROS topics."""
    from swarm_consensus.ground_station.fleet.record import on_board_argument  # noqa: PLC0415
    from swarm_consensus.ros.reach import is_of_earlier_folder  # noqa: PLC0415

    if not is_of_earlier_folder({"scenario": world}):
        return ". A robot takes requests without a signature only from its own computer: run this command there"
    argument = on_board_argument(Path(world))
    if not argument or os.environ.get("ROS_STATIC_PEERS"):
        return ""
    return f". This fleet has {argument}, so set ROS_STATIC_PEERS to a robot's address"


def print_status(reply: Call) -> None:
    """Print the robot's status, and a note on any replies that were rejected."""
    from swarm_consensus.systems.shared_log.public import refusals, standing  # noqa: PLC0415

    sys.stdout.write(standing(reply) + "\n")
    if refused := refusals(reply):
        sys.stderr.write(f"swarm: note: {refused}\n")
