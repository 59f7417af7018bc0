"""``swarm task``: adds, changes, cancels and lists tasks, and takes robots in and out of service."""

# ruff: noqa: PLC0415 - lazy imports keep --help fast, and ROS is optional

from __future__ import annotations

import argparse
import sys
from collections.abc import Sequence
from functools import partial
from operator import methodcaller
from pathlib import Path
from typing import TYPE_CHECKING, Any

from swarm_consensus.cli.coordination import add_sender
from swarm_consensus.cli.link import link_of
from swarm_consensus.cli.live import add_live, is_live, on_board_note, print_status, print_tables, query
from swarm_consensus.cli.parser import FAILED, SUCCESS, Parser
from swarm_consensus.cli.station import station_world, take_fleet_defaults
from swarm_consensus.errors import InputError

if TYPE_CHECKING:
    from swarm_consensus.ros.station.client_node import ClientRequest
    from swarm_consensus.scenario import Scenario

_PLACE = "the name of a place, or X,Y[,Z] in m"
_ROBOT_ORDERS = {
    "suspend": "take a robot out of service",
    "reinstate": "put a robot back into service",
    "empty": "confirm that a robot's load has been taken off",
}


def add_task(subcommands: Any) -> None:
    parser = subcommands.add_parser("task", help="add, list and cancel the tasks of a swarm")
    parser.description = "Add, list and cancel tasks. Exit status: 1 if the swarm refuses one or does not answer."
    actions = parser.add_subparsers(dest="action", metavar="ACTION", required=True, parser_class=Parser)
    add = actions.add_parser("add", help="check tasks, submit them to a running swarm and wait for the log")
    add.add_argument(
        "file", nargs="?", metavar="FILE", help="YAML or JSON: a task as in a world file, or a list; or CSV"
    )
    add.add_argument("--encoding", default="", metavar="NAME", help="of FILE, such as cp1250 (default: UTF-8)")
    add.add_argument("--name", help="without FILE: the name of a task with stops")
    add.add_argument(
        "--stop", dest="stops", action="append", type=_stop, metavar="PLACE[:ACTION]", help=_PLACE + "; repeatable"
    )
    add.add_argument("--priority", type=int, metavar="N", help="higher goes first (default: 0)")
    add.add_argument("--due", dest="due_s", type=float, metavar="S", help="seconds within which it should be done")
    add.add_argument("--to", dest="robots", nargs="+", metavar="ROBOT", help="robots or groups that may do it")
    add.set_defaults(command=_add)
    cancel = actions.add_parser("cancel", help="cancel open tasks of a running swarm")
    cancel.add_argument("names", nargs="+", metavar="NAME", help="name of a task")
    cancel.set_defaults(command=_cancel)
    redirect = actions.add_parser("redirect", help="move the last stop of an open task")
    redirect.add_argument("name", metavar="NAME", help="name of the task")
    redirect.add_argument("place", type=_place, metavar="PLACE", help=_PLACE)
    redirect.set_defaults(command=_redirect)
    prioritise = actions.add_parser("prioritise", help="change the priority of an open task")
    prioritise.add_argument("name", metavar="NAME", help="name of the task")
    prioritise.add_argument("priority", type=int, metavar="N", help="-100 to 100; higher goes first")
    prioritise.set_defaults(command=_prioritise)
    senders = [actions.add_parser(name, help=text) for name, text in _ROBOT_ORDERS.items()]
    for each in senders:
        each.add_argument("addressee", metavar="ROBOT", help="name of the robot")
        each.set_defaults(command=_order)
    for each in (add, cancel, redirect, prioritise, *senders):
        signer = "signs, if the world has operators (default: the administrator whose key is at hand)"
        each.add_argument("--operator", default="", metavar="NAME", help=signer)
        add_sender(each, "robot that takes unsigned requests (default: any); in a simulation, also signed ones")
    shown = actions.add_parser("list", help="show the open and the recent tasks of a run or of a running robot")
    shown.add_argument("source", metavar="DIR|ROBOT", help="run folder, finished or not; with --live, a robot")
    shown.add_argument("--json", action="store_true", help="print the rows as JSON")
    shown.add_argument("--keys", metavar="DIR", help="folder of public keys; not needed for simulated robots")
    add_live(shown)
    shown.set_defaults(command=_list)


def _stop(text: str) -> dict[str, Any]:
    place, _, action = text.partition(":")
    return _place(place) | {"action": action}


def _place(text: str) -> dict[str, Any]:
    if text and "," not in text:
        return {"place": text}
    try:
        return {"at_m": [float(each) for each in text.split(",")]}
    except ValueError:
        raise argparse.ArgumentTypeError(f"'{text}' must be X,Y or X,Y,Z in m, or the name of a place") from None


def _world(name: str) -> Scenario:
    from swarm_consensus.scenario.reading.find import find_world, load
    from swarm_consensus.systems.tasks.public import require_tasks

    require_tasks(scenario := load(find_world(name)))
    return scenario


def _fleet_world(args: argparse.Namespace) -> Scenario:
    """Return the world of a command that sends, and complete the command's options from the fleet's folder."""
    path = station_world(args.scenario)
    args.scenario = str(path)
    scenario = _world(args.scenario)
    take_fleet_defaults(args, path, signs=True)
    return scenario


def _contents(args: argparse.Namespace) -> dict[str, Any]:
    """Return the tasks as the user has written them, by their path in a message."""
    from swarm_consensus.scenario.limits import read_text
    from swarm_consensus.scenario.syntax.text import read
    from swarm_consensus.systems.tasks.public import read_deliveries

    keys = "name", "stops", "priority", "due_s", "robots"
    given = {key: value for key in keys if (value := vars(args)[key]) is not None}
    if bool(given) == (args.file is not None):
        raise InputError(["give either a file of tasks, or --name with one --stop for each stop"])
    if not given and Path(args.file).suffix.lower() in (".csv", ".tsv"):
        return dict(read_deliveries(Path(args.file), encoding=args.encoding))
    if given and args.encoding:
        raise InputError([f"--encoding is {args.encoding!r}, but no file is given; remove it"])
    content = given or read(read_text(Path(args.file), args.encoding), args.file)[0]
    if isinstance(content, list) and content:
        return {f"{args.file}[{index}]": each for index, each in enumerate(content)}
    return {"task" if given else f"{args.file}: task": content}


def _add(args: argparse.Namespace) -> int:
    from swarm_consensus.scenario.limits import PROBLEMS
    from swarm_consensus.systems.tasks.public import TaskBoard, TaskValidator

    contents, scenario = _contents(args), _fleet_world(args)
    validator, board, problems = TaskValidator(scenario), TaskBoard(), []
    for path, content in contents.items():
        try:
            problems += [f"{path}: {why}"] if (why := board.add(0, validator.parse_live(content, path))) else []
        except InputError as error:
            problems += error.problems
        if len(problems) >= PROBLEMS:
            break
    if problems:
        raise InputError(problems)
    tasks = [each.task for each in board.open.values()]
    signed = [(f"task {task.name}", methodcaller("submit", task)) for task in tasks]
    return _send(args, scenario, "submit", [*contents.values()], signed)


def _send_signed(args: argparse.Namespace, requests: Sequence[ClientRequest]) -> int:
    from swarm_consensus.ros.station.client_node import request_each
    from swarm_consensus.ros.station.console_files import ConsoleOptions
    from swarm_consensus.scenario.reading.find import find_world

    world, keys = find_world(args.scenario), None if args.keys is None else Path(args.keys)
    options = ConsoleOptions(world, args.operator, args.seal, keys, args.swarm, link=link_of(args, world))
    return SUCCESS if request_each(options, args.robot, args.wait, requests, partial(print, flush=True)) else FAILED


def _check_robot(args: argparse.Namespace, scenario: Scenario) -> None:
    from swarm_consensus.scenario.checks.fields import unknown_problems
    from swarm_consensus.scenario.roster import robot_names

    if problems := list(unknown_problems("--robot is", args.robot or None, robot_names(scenario), "robot")):
        raise InputError(problems)


def _cancel(args: argparse.Namespace) -> int:
    signed = [(f"cancel {name}", methodcaller("cancel", name)) for name in args.names]
    return _send(args, _fleet_world(args), "cancel", [{"name": name} for name in args.names], signed)


def _redirect(args: argparse.Namespace) -> int:
    from swarm_consensus.systems.tasks.public import TaskValidator

    scenario, request = _fleet_world(args), {"name": args.name, **args.place}
    signed = f"redirect {args.name}", methodcaller("redirect", TaskValidator(scenario).redirection(request))
    return _send(args, scenario, "redirect", [request], [signed])


def _prioritise(args: argparse.Namespace) -> int:
    from swarm_consensus.systems.tasks.public import TaskValidator

    scenario, request = _fleet_world(args), {"name": args.name, "priority": args.priority}
    signed = f"prioritise {args.name}", methodcaller("prioritise", TaskValidator(scenario).prioritisation(request))
    return _send(args, scenario, "prioritise", [request], [signed])


def _order(args: argparse.Namespace) -> int:
    from swarm_consensus.scenario.checks.fields import unknown_problems
    from swarm_consensus.scenario.roster import robot_names

    scenario = _fleet_world(args)
    names = list(robot_names(scenario))
    if problems := list(unknown_problems("ROBOT is", args.addressee, names, "robot")):
        raise InputError(problems)
    args.robot = args.robot if args.operator else args.addressee  # an unsigned order goes to the robot itself
    signed = f"{args.action} {args.addressee}", methodcaller("command", args.action, args.addressee)
    return _send(args, scenario, args.action, [{"name": args.addressee}], [signed])


def _send(
    args: argparse.Namespace, scenario: Scenario, kind: str, requests: list[Any], signed: Sequence[ClientRequest]
) -> int:
    """Make the `signed` requests of the swarm's client, or else send the `requests` as text. Print each outcome."""
    from swarm_consensus.ros.sim.runner import check_ros
    from swarm_consensus.scenario.roster import robot_names
    from swarm_consensus.systems.tasks.public import PREFIX, REPLY

    _check_robot(args, scenario)
    check_ros("swarm task")
    if args.operator:
        return _send_signed(args, signed)
    from swarm_consensus.ros.executor import visit
    from swarm_consensus.ros.text_topics import TextRequester

    accepted: list[bool] = []

    def tell(reply: dict[str, Any]) -> None:
        outcome = "accepted" if reply["accepted"] else f"refused: {reply['reason']}"
        outcome = f"submitted before, and {reply['state']}" if "state" in reply else outcome
        sys.stdout.write(f"{kind} {reply['name']}: {outcome}\n")
        accepted.append(reply["accepted"])

    robots = [args.robot] if args.robot else robot_names(scenario)
    visit(partial(TextRequester, robots, (PREFIX + kind, REPLY), requests, args.wait, tell))
    if len(accepted) < len(requests):
        what = f"no reply about {requests[len(accepted)]['name']} within {args.wait:g} s; it may still take effect"
        repair = "Check ROS_DOMAIN_ID, and that a majority of the voters is running"
        sys.stderr.write(f"swarm: {what}. {repair}{'' if accepted else on_board_note(args.scenario)}\n")
    return SUCCESS if sum(accepted) == len(requests) else FAILED


def _list(args: argparse.Namespace) -> int:
    import msgspec

    from swarm_consensus.scenario.reading.find import load
    from swarm_consensus.systems.shared_log.public import believed
    from swarm_consensus.systems.tasks.public import as_written, board_from, read_board, rows, tasks_table

    def show(board: Any, scenario: Scenario, tick: int = 0) -> None:
        rate = scenario.control.rate_hz
        now = (tick or board.now) / rate
        if args.json:
            sys.stdout.write(msgspec.json.encode([as_written(row) for row in rows(board, rate, now)]).decode() + "\n")
        else:
            print_tables(tasks_table(board, rate, now))

    if not is_live(args, also=("swarm",)):
        board = read_board(args.source, args.keys and Path(args.keys), args.swarm or "")
        show(board, load(Path(args.source) / "world.yaml"))
        return SUCCESS
    scenario = _world(args.live)
    reply = query(args, args.source, "tasks")
    with believed(reply):
        show(board_from(reply.asker.state), scenario, reply.asker.known.tick if reply.asker.known else 0)
    if not args.json:
        print_status(reply)
    return SUCCESS
