"""Subcommands for the replicated log, the journal, keys, orders and the console."""

from __future__ import annotations

import argparse
import importlib.util
import sys
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from swarm_consensus.cli.background import add_background, background_of
from swarm_consensus.cli.link import add_link, link_of
from swarm_consensus.cli.live import add_live, is_live, live_journal, live_log, print_tables
from swarm_consensus.cli.parser import FAILED, KEYS, SUCCESS, Parser, day, seconds
from swarm_consensus.cli.station import WORLD_HELP, station_world, take_fleet_defaults
from swarm_consensus.cli.system_commands import add_log_source
from swarm_consensus.errors import InputError, SwarmError

if TYPE_CHECKING:
    from swarm_consensus.systems.operators.public import Ruling


def add_coordination(subcommands: Any) -> None:
    """Add the subcommands of this module."""
    log = subcommands.add_parser("log", help="show the replicated log of a run or of a running robot")
    log.set_defaults(command=_log)
    add_log_source(log, "show only this robot's copy (with squads: its squad's log)")
    _add_keys(subcommands.add_parser("keys", help="create and list the keys of robots and operators"))
    _add_command(subcommands.add_parser("command", help="send a signed operator order to the robots"))
    _add_journal(subcommands.add_parser("journal", help="show and verify the audit journal of operator orders"))
    _add_console(subcommands.add_parser("console", help="monitor and command a swarm on a live map in the browser"))


def _add_keys(parser: argparse.ArgumentParser) -> None:
    parser.description = "Manage the Ed25519 keys that identify robots and operators. Private keys are never printed."
    actions = parser.add_subparsers(dest="action", metavar="ACTION", required=True, parser_class=Parser)
    new = actions.add_parser("new", help="create NAME.key (private, readable by its owner only) and NAME.pub")
    new.add_argument("names", nargs="+", metavar="NAME", help="robot or operator name")
    new.add_argument(
        "--expires", type=day, default=0, metavar="YYYY-MM-DD", help="first day of invalidity, UTC (default: never)"
    )
    new.add_argument("--group", action="store_true", help="create one shared secret for the swarm named NAME")
    show = actions.add_parser("show", help="show public keys")
    show.add_argument("names", nargs="+", metavar="NAME", help="robot or operator name")
    shown = actions.add_parser("list", help="list the keys in a folder")
    for each in (new, show, shown):
        each.add_argument("--dir", metavar="DIR", help=KEYS)
    parser.set_defaults(command=_keys)


def add_authentication(parser: argparse.ArgumentParser, simulation: str) -> None:
    keys = "key folder (default: $SWARM_KEYS, or the keys beside the fleet's world file, or ~/.swarm/keys)"
    parser.add_argument("--keys", metavar="DIR", help=keys)
    parser.add_argument("--swarm", default="", metavar="NAME", help="swarm name in signatures (default: the world's)")
    seal = f"frame authentication; use simulated with '{simulation}' (default: as the fleet, or identity)"
    parser.add_argument("--seal", choices=("identity", "group", "none", "simulated"), help=seal)


def _add_command(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Sign an operator order and resend it until the robots answer. Exit status: 0 allowed, 1 denied or no "
        "answer; an allowed order waits while a robot is halted or disarmed. Orders: goto X Y [Z] | altitude Z "
        "| route X,Y[,Z] for each waypoint | behaviour NAME [ROBOT] | formation X,Y for each robot | halt | resume "
        "| land | home | arm | disarm | fence X,Y for each corner [LOW..HIGH] | grant WHO ROLE | revoke WHO "
        "| release ROBOT CLAIM, which frees the territory of a robot that is off the site "
        "| close ZONE | reopen ZONE | free [ZONE] --to ROBOT, once that failed robot has been taken off the floor. "
        "home returns each robot to its start, where a drone lands and stops its motors; arm starts the next "
        "sortie. Use --to to send goto, route, altitude, halt, resume, land, home, arm or disarm to some robots only. "
        "A fleet without a replicated log takes halt, resume, land, home, arm and disarm."
    )
    parser.add_argument("order", nargs="+", metavar="ORDER", help="the order and its arguments")
    parser.add_argument("--to", nargs="+", default=(), metavar="ROBOT", help="target robots or groups (default: all)")
    signer = "operator whose key NAME.key signs the order (default: the administrator whose key is at hand)"
    parser.add_argument("--operator", default="", metavar="NAME", help=signer)
    add_sender(parser, "in a simulation: use this robot's radio topics")
    parser.set_defaults(command=_command)


def add_sender(parser: argparse.ArgumentParser, robot: str) -> None:
    """Add the options of a command that signs orders, except ``--operator``. `robot` is the help for ``--robot``."""
    parser.add_argument("--scenario", metavar="WORLD", help=WORLD_HELP)
    add_authentication(parser, "swarm run")
    parser.add_argument("--robot", default="", metavar="NAME", help=robot)
    parser.add_argument("--wait", type=seconds, default=15.0, metavar="S", help="reply timeout, s (default: 15)")
    add_link(parser)


def _add_journal(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "'swarm journal DIR' shows the operator orders of a run and whether each was allowed. 'swarm journal "
        "ROBOT --live WORLD' shows and verifies the journal of a running robot. 'swarm journal verify "
        "FILE...' checks that journal files (facts/NAME.sqlite) are complete and correctly signed. Exit "
        "status: 1 if verification fails."
    )
    what = "a run folder, a robot, or 'verify' followed by files"
    parser.add_argument("what", nargs="+", metavar="DIR | ROBOT | verify FILE", help=what)
    add_live(parser)
    parser.add_argument("--keys", metavar="DIR", help="folder of public keys; not needed for simulated robots")
    parser.set_defaults(command=_journal)


def _add_console(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Serve a web page that shows the swarm as seen in its radio frames. With --operator the page can send "
        "signed orders after a login with the code printed in the terminal. Ctrl-C stops the console, not the "
        "robots."
    )
    parser.add_argument("world", nargs="?", metavar="WORLD|DIR", help=f"{WORLD_HELP}; or a run folder to replay")
    parser.add_argument("--operator", default="", metavar="NAME", help="operator whose key NAME.key signs orders")
    add_authentication(parser, "swarm run --pace realtime")
    parser.add_argument("--port", type=int, default=8765, metavar="N", help="HTTP port (default: 8765)")
    parser.add_argument(
        "--address",
        default="127.0.0.1",
        metavar="IP",
        help="listen address (default: 127.0.0.1; 0.0.0.0 for all)",
    )
    parser.add_argument("--sim-time", action="store_true", help="the robots run in simulated time (/clock)")
    add_link(parser)
    add_background(parser)
    parser.set_defaults(command=_console)


def _console(args: argparse.Namespace) -> int:
    from swarm_consensus.ros.sim.runner import check_ros  # noqa: PLC0415

    announce = partial(print, flush=True)
    if importlib.util.find_spec("aiohttp") is None:
        raise SwarmError("swarm console needs aiohttp: pip install '.[console]' in the source checkout")
    if args.world is not None and Path(args.world).is_dir():
        from swarm_consensus.ground_station.console.played import play  # noqa: PLC0415 - aiohttp is optional

        if args.operator:
            raise InputError([f"{args.world} is a finished run; omit --operator to replay it"])
        play(Path(args.world), args.address, args.port, announce, partial(background_of, args))
        return SUCCESS
    check_ros("swarm console")
    from swarm_consensus.ros.station.console_files import ConsoleOptions  # noqa: PLC0415
    from swarm_consensus.ros.station.console_node import serve  # noqa: PLC0415 - ROS is optional

    take_fleet_defaults(args, world := station_world(args.world))
    keys = None if args.keys is None else Path(args.keys)
    where = world, args.operator, args.seal, keys, args.swarm, args.address, args.port
    serve(ConsoleOptions(*where, args.sim_time, link_of(args, where[0])), announce, partial(background_of, args))
    return SUCCESS


def _command(args: argparse.Namespace) -> int:
    """Sign and send the order, print the rulings, and return the exit status."""
    from swarm_consensus.ros.sim.runner import check_ros  # noqa: PLC0415
    from swarm_consensus.systems.operators.public import ABOUT, desk, said  # noqa: PLC0415

    take_fleet_defaults(args, scenario := station_world(args.scenario), signs=True)
    keys = None if args.keys is None else Path(args.keys)
    side = desk(scenario, args.operator, args.order, args.seal, keys, args.swarm, args.robot, args.to)
    if side.followers:
        who = ", ".join(side.followers)
        sys.stderr.write(f"swarm: note: the mission's behaviour may pull {who} along, unless they have other orders\n")
    check_ros()
    from swarm_consensus.ros.station.ground_station import ask  # noqa: PLC0415 - ROS is optional

    def announce(ruling: Ruling) -> None:
        sys.stdout.write(said(ruling) + "\n")

    ruling = ask(side, args.robot, args.wait, announce, link_of(args, scenario))
    if side.may_part and args.order[0] in ABOUT:
        sys.stderr.write("swarm: note: robots that are out of range will obey only on contact\n")
    if ruling is None:
        sys.stderr.write(f"swarm: no reply within {args.wait:g} s; the order may still take effect\n")
    return SUCCESS if ruling is not None and ruling.allowed else FAILED


def _journal(args: argparse.Namespace) -> int:
    from swarm_consensus.systems.operators.public import BadSignature, check, journal_table, notes  # noqa: PLC0415

    verifies = args.what[0] == "verify"
    if is_live(args, also=("swarm",) if verifies else ()):
        return live_journal(args)
    if not verifies:
        if len(args.what) > 1:
            raise InputError([f"expected one run folder; '{args.what[1]}' is an extra argument"])
        return print_tables(journal_table(Path(args.what[0])))
    if len(args.what) == 1:
        raise InputError(["name the files to verify: facts/NAME.sqlite of a run folder"])
    keys = None if args.keys is None else Path(args.keys)
    found = check([Path(file) for file in args.what[1:]], keys, args.swarm or "")
    for file, lines, wrong in found:
        sys.stdout.write(f"{file}: {wrong or f'{lines} lines, all signatures valid'}\n")
        sys.stdout.writelines(f"note: {file}: {note}\n" for note in ([] if wrong else notes(file)))
    if keys is None and any(isinstance(wrong, BadSignature) for _, _, wrong in found):
        sys.stdout.write("note: used the keys of simulated robots; real robots need a key folder for --keys\n")
    return FAILED if any(wrong for _, _, wrong in found) else SUCCESS


def _log(args: argparse.Namespace) -> int:
    from swarm_consensus.systems.shared_log.public import entries_table, read_log, robots_table  # noqa: PLC0415

    if is_live(args):
        return live_log(args, lambda log, _: (robots_table(log), entries_table(log)))
    log = read_log(args.source, args.robot)
    return print_tables(robots_table(log), entries_table(log, args.robot))


def _keys(args: argparse.Namespace) -> int:
    from swarm_consensus.cli import keys  # noqa: PLC0415
    from swarm_consensus.network import key_files  # noqa: PLC0415

    folder = key_files.folder(args.dir)
    if args.action == "new":
        text = (keys.new_groups if args.group else keys.new_keys)(folder, args.names, args.expires)
    else:
        text = keys.show(folder, args.names) if args.action == "show" else keys.show_all(folder)
    sys.stdout.write(text)
    return SUCCESS
