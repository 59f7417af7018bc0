"""The verbs about what robots share: log, locks, jobs, decisions, journal; and keys, and orders that people sign."""

from __future__ import annotations

import argparse
import importlib.util
import sys
from typing import TYPE_CHECKING, Any

from swarm_consensus.cli.over_ros import add_live, is_live, live_jobs, live_journal, live_locks, live_log
from swarm_consensus.cli.parser import FAILED, HELD, Parser, day, seconds
from swarm_consensus.errors import InputError, SwarmError

if TYPE_CHECKING:
    from swarm_consensus.systems.operators.roles import Ruling


def add_shared(verbs: Any) -> None:
    """Add these verbs to the subparsers of ``swarm``."""
    log = verbs.add_parser("log", help="show the log that robots share, of a run or of a robot that runs")
    log.set_defaults(command=_log)
    locks = verbs.add_parser("locks", help="show who held which permit or lock when, and who waits")
    locks.set_defaults(command=_locks)
    decisions = verbs.add_parser(
        "decisions", help="show what the robots of a run decided among liars, and who was caught"
    )
    decisions.add_argument("folder", metavar="DIR", help="run folder")
    decisions.set_defaults(command=_decisions)
    jobs = verbs.add_parser("jobs", help="show what became of the jobs of a swarm")
    jobs.set_defaults(command=_jobs)
    log.add_argument("--robot", metavar="NAME", help="of a run: only what this robot holds; with squads the log of its")
    for each in (locks, jobs):
        each.add_argument(
            "--robot", metavar="NAME", help="of a run with squads: by the log of this robot's (the first)"
        )
    for each in (log, locks, jobs):
        each.add_argument("source", metavar="DIR|ROBOT", help="run folder, also while it runs; with --live a robot")
        add_live(each)
        each.add_argument("--keys", metavar="DIR", help="with --live: folder of keys ($SWARM_KEYS, else ~/.swarm/keys)")
    _add_keys(verbs.add_parser("keys", help="make and list the keys of robots and operators"))
    _add_command(verbs.add_parser("command", help="tell robots what to do, signed"))
    _add_journal(verbs.add_parser("journal", help="show what people asked of a swarm, and verify it"))
    _add_console(verbs.add_parser("console", help="show a swarm live on a map in the browser, and command from there"))


def _add_keys(parser: argparse.ArgumentParser) -> None:
    parser.description = "Ed25519 keys by which robots and operators are known. Private ones never leave their files."
    actions = parser.add_subparsers(metavar="ACTION", required=True, parser_class=Parser)
    new = actions.add_parser("new", help="make keys: NAME.key, readable by its owner only, and NAME.pub for others")
    new.add_argument("names", nargs="+", metavar="NAME", help="of a robot or an operator")
    new.add_argument(
        "--expires", type=day, default=0, metavar="YYYY-MM-DD", help="refused from this day on, UTC (never)"
    )
    new.add_argument("--group", action="store_true", help="one secret that all robots share; NAME is the swarm's")
    new.set_defaults(command=_keys_new)
    show = actions.add_parser("show", help="show the public half of keys")
    show.add_argument("names", nargs="+", metavar="NAME", help="of a robot or an operator")
    show.set_defaults(command=_keys_show)
    shown = actions.add_parser("list", help="list the keys of a folder")
    shown.set_defaults(command=_keys_list)
    for each in (new, show, shown):
        each.add_argument("--dir", metavar="DIR", help="folder of keys ($SWARM_KEYS, else ~/.swarm/keys)")


def _add_command(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Sign an order as an operator and send it until robots answer. Exit status: 0 allowed, 1 denied or no answer."
        " Orders: goto X Y [Z] | behaviour NAME [ROBOT] | formation X,Y for each robot | halt | resume | land |"
        " home | arm | disarm | fence X,Y for each corner [LOW..HIGH] | grant WHO ROLE | revoke WHO."
        " home returns each robot to its start, where a drone lands and stops its motors; arm starts the next sortie."
        " goto, halt, resume, land, home, arm and disarm can be for some robots: --to."
    )
    parser.add_argument("words", nargs="+", metavar="ORDER", help="an order and its words")
    parser.add_argument("--to", nargs="+", default=(), metavar="ROBOT", help="robots or groups that it is for (all)")
    parser.add_argument("--operator", required=True, metavar="NAME", help="who signs, with the private key NAME.key")
    parser.add_argument(
        "--scenario", required=True, metavar="WORLD", help="scenario that the robots have, or a world's name"
    )
    parser.add_argument("--keys", metavar="DIR", help="folder of keys ($SWARM_KEYS, else ~/.swarm/keys)")
    parser.add_argument("--swarm", default="", metavar="NAME", help="for which signatures are (the scenario's name)")
    parser.add_argument(
        "--seal",
        choices=("identity", "group", "none", "simulated"),
        default="identity",
        help="how robots prove their frames; simulated: a simulated world's (identity)",
    )
    parser.add_argument("--robot", default="", metavar="NAME", help="of a simulated world, by whose topics to talk")
    parser.add_argument("--wait", type=seconds, default=15.0, metavar="S", help="for the answer, s (15)")
    parser.set_defaults(command=_command)


def _add_journal(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "swarm journal DIR: what people asked in a run, and what was ruled. swarm journal ROBOT --live WORLD: the same"
        " of a running robot, verified. swarm journal verify FILE...: whether robots' journals (facts/NAME.sqlite) are"
        " what they signed, and whole. Exit status 1 if one is not."
    )
    what = "a run folder, a robot, or 'verify' and files"
    parser.add_argument("what", nargs="+", metavar="DIR | ROBOT | verify FILE", help=what)
    add_live(parser)
    parser.add_argument("--keys", metavar="DIR", help="folder of public keys, for robots that are not simulated")
    parser.set_defaults(command=_journal)


def _add_console(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "A page for the browser that shows what a swarm says on the air. With --operator it gives signed orders, after"
        " a login with the code that the terminal shows. Ctrl-C ends it; the robots go on."
    )
    parser.add_argument(
        "world",
        metavar="WORLD|DIR",
        help="scenario that the robots have, or a world's name; or a run folder, to play it",
    )
    parser.add_argument(
        "--operator", default="", metavar="NAME", help="who signs orders, with the private key NAME.key"
    )
    parser.add_argument("--keys", metavar="DIR", help="folder of keys ($SWARM_KEYS, else ~/.swarm/keys)")
    parser.add_argument("--swarm", default="", metavar="NAME", help="for which signatures are (the scenario's name)")
    parser.add_argument(
        "--seal",
        choices=("identity", "group", "none", "simulated"),
        default="identity",
        help="how robots prove their frames; simulated: of 'swarm run --pace realtime' (identity)",
    )
    parser.add_argument("--port", type=int, default=8765, metavar="N", help="of the page (8765)")
    parser.add_argument(
        "--address",
        default="127.0.0.1",
        metavar="IP",
        help="at which it listens; 0.0.0.0: tablets reach it, too (127.0.0.1)",
    )
    parser.set_defaults(command=_console)


def _console(chosen: argparse.Namespace) -> int:
    from pathlib import Path  # noqa: PLC0415

    from swarm_consensus.ros.sim.runner import check_ros  # noqa: PLC0415
    from swarm_consensus.scenario.find import find_world  # noqa: PLC0415

    def tell(words: str) -> None:
        print(words, flush=True)  # noqa: T201

    if importlib.util.find_spec("aiohttp") is None:
        raise SwarmError("swarm console needs aiohttp: pip install 'swarm_consensus[console]'")
    if Path(chosen.world).is_dir():
        from swarm_consensus.console.played import play  # noqa: PLC0415 - aiohttp is optional

        if chosen.operator:
            raise InputError([f"{chosen.world} is a run that is over: without --operator it is played"])
        play(Path(chosen.world), chosen.address, chosen.port, tell)
        return HELD
    check_ros("swarm console")
    from swarm_consensus.ros.station.console_node import ConsoleOptions, serve  # noqa: PLC0415 - ROS is optional

    keys = None if chosen.keys is None else Path(chosen.keys)
    where = find_world(chosen.world), chosen.operator, chosen.seal, keys, chosen.swarm, chosen.address, chosen.port
    serve(ConsoleOptions(*where), tell)
    return HELD


def _command(chosen: argparse.Namespace) -> int:
    from pathlib import Path  # noqa: PLC0415

    from swarm_consensus.ros.sim.runner import check_ros  # noqa: PLC0415
    from swarm_consensus.scenario.find import find_world  # noqa: PLC0415
    from swarm_consensus.systems.operators.station import desk, said  # noqa: PLC0415

    keys = None if chosen.keys is None else Path(chosen.keys)
    scenario = find_world(chosen.scenario)
    side = desk(scenario, chosen.operator, chosen.words, chosen.seal, keys, chosen.swarm, chosen.robot, chosen.to)
    check_ros()
    from swarm_consensus.ros.station.ground_station import ask_once  # noqa: PLC0415 - ROS is optional

    def tell(ruling: Ruling) -> None:
        sys.stdout.write(said(ruling) + "\n")

    ruling = ask_once(side, chosen.robot, chosen.wait, tell)
    if ruling is None:
        sys.stderr.write(f"swarm: no ruling within {chosen.wait:g} s; it may still come to pass\n")
    return HELD if ruling is not None and ruling.allowed else FAILED


def _journal(chosen: argparse.Namespace) -> int:
    from pathlib import Path  # noqa: PLC0415

    from swarm_consensus.run.terminal import terminal  # noqa: PLC0415
    from swarm_consensus.systems.operators.journal import check, journal_table  # noqa: PLC0415

    verifies = chosen.what[0] == "verify"
    if is_live(chosen, also=("swarm",) if verifies else ()):
        return live_journal(chosen)
    if not verifies:
        if len(chosen.what) > 1:
            raise InputError([f"one run folder at a time; '{chosen.what[1]}' is one more"])
        terminal().print(journal_table(Path(chosen.what[0])))
        return HELD
    if len(chosen.what) == 1:
        raise InputError(["name the files to verify: facts/NAME.sqlite of a run folder"])
    keys = None if chosen.keys is None else Path(chosen.keys)
    found = check([Path(file) for file in chosen.what[1:]], keys, chosen.swarm or "")
    for file, lines, wrong in found:
        sys.stdout.write(f"{file}: {wrong or f'{lines} lines, all as they were signed'}\n")
    if keys is None and any("not signed by" in wrong for _, _, wrong in found):
        sys.stdout.write("note: with the keys of simulated robots; those of others are in a folder, for --keys\n")
    return FAILED if any(wrong for _, _, wrong in found) else HELD


def _log(chosen: argparse.Namespace) -> int:
    from swarm_consensus.run.terminal import terminal  # noqa: PLC0415
    from swarm_consensus.systems.shared_log.reading import entries_table, read_log, robots_table  # noqa: PLC0415

    if is_live(chosen):
        return live_log(chosen)
    log, console = read_log(chosen.source, chosen.robot), terminal()
    entries = entries_table(log, chosen.robot)
    console.print(robots_table(log))
    console.print(entries)
    return HELD


def _locks(chosen: argparse.Namespace) -> int:
    from swarm_consensus.run.terminal import terminal  # noqa: PLC0415
    from swarm_consensus.systems.charging.locks import queues_table, read_locks, tenures_table  # noqa: PLC0415

    if is_live(chosen):
        return live_locks(chosen)
    locks, console = read_locks(chosen.source, chosen.robot), terminal()
    console.print(tenures_table(locks))
    console.print(queues_table(locks))
    return HELD


def _decisions(chosen: argparse.Namespace) -> int:
    from swarm_consensus.run.terminal import terminal  # noqa: PLC0415
    from swarm_consensus.systems.decisions.ballots import decisions_table, read_decisions  # noqa: PLC0415

    rows = read_decisions(chosen.folder)
    terminal().print(decisions_table(rows))
    return HELD if all(row.sound for row in rows) else FAILED


def _jobs(chosen: argparse.Namespace) -> int:
    from swarm_consensus.run.terminal import terminal  # noqa: PLC0415
    from swarm_consensus.systems.jobs.outcomes import jobs_table, read_jobs  # noqa: PLC0415

    if is_live(chosen):
        return live_jobs(chosen)
    terminal().print(jobs_table(*read_jobs(chosen.source, chosen.robot)))
    return HELD


def _keys_new(chosen: argparse.Namespace) -> int:
    from swarm_consensus.cli import keys  # noqa: PLC0415
    from swarm_consensus.network import key_files  # noqa: PLC0415

    make = keys.new_groups if chosen.group else keys.new_keys
    sys.stdout.write(make(key_files.folder(chosen.dir), chosen.names, chosen.expires))
    return HELD


def _keys_show(chosen: argparse.Namespace) -> int:
    from swarm_consensus.cli import keys  # noqa: PLC0415
    from swarm_consensus.network import key_files  # noqa: PLC0415

    sys.stdout.write(keys.show(key_files.folder(chosen.dir), chosen.names))
    return HELD


def _keys_list(chosen: argparse.Namespace) -> int:
    from swarm_consensus.cli import keys  # noqa: PLC0415
    from swarm_consensus.network import key_files  # noqa: PLC0415

    sys.stdout.write(keys.show_all(key_files.folder(chosen.dir)))
    return HELD
