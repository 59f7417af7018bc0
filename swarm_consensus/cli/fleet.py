"""``swarm fleet``: create and check one deployment folder per robot, and change the fleet while it runs."""

from __future__ import annotations

import argparse
import os
import shlex
import sys
import time
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from swarm_consensus.cli.link import add_link, link_of
from swarm_consensus.cli.parser import FAILED, SUCCESS, Parser, seconds, whole
from swarm_consensus.cli.station import FLEET_FOLDER
from swarm_consensus.ground_station.fleet.starter import HOME, SETUPS, copy_command

if TYPE_CHECKING:
    from swarm_consensus.ground_station.fleet.writing import Made
    from swarm_consensus.robot.admission.notices import WordKind
    from swarm_consensus.scenario import Scenario

WAIT_S = 15.0
UPDATE_S = 120.0
_DOMAIN = 231  # highest ROS_DOMAIN_ID with enough DDS ports for a swarm


def add_fleet(subcommands: Any) -> None:
    """Add the ``fleet`` subcommand."""
    parser = subcommands.add_parser("fleet", help="create the robots' folders; change the fleet and its site")
    actions = parser.add_subparsers(metavar="ACTION", required=True, parser_class=Parser)
    new = actions.add_parser("make", help="create or update the folders; existing keys are kept")
    new.description = (
        "Write one folder per robot. A world without operators gets the administrator admin. A fleet that exists keeps "
        "the arguments and options that it was made with, unless you give them anew; NAME:= removes an argument."
    )
    new.add_argument("world", metavar="WORLD", help="world file, or the name of a world")
    examples = "for robot.launch.py: link:=udp, base:=clearpath, driver:=mavlink connection:=/dev/ttyACM0,115200"
    examples += "; {robot} becomes each robot's name, and {number} its place in the world file, from 1"
    new.add_argument("arguments", nargs="*", metavar="NAME:=VALUE", help=examples)
    new.add_argument("--out", default="fleet", metavar="DIR", help="output folder (default: fleet)")
    new.add_argument("--keys", metavar="DIR", help="folder of existing public keys, e.g. generated on the robots")
    new.add_argument("--seed", type=whole(0), metavar="S", help="seed of start positions (default: 0)")
    new.add_argument("--domain", type=whole(0), metavar="N", help="ROS_DOMAIN_ID (default: each robot's own)")
    new.add_argument("--user", metavar="NAME", help="user account on the robots (default: robot)")
    setups = f"ROS setup scripts that each robot sources if they exist (default: {' '.join(SETUPS)})"
    new.add_argument("--setup", nargs="+", metavar="FILE", help=setups)
    new.add_argument("--reset", action="store_true", help="forget the arguments and options of the existing fleet")
    new.set_defaults(command=_make)
    checker = actions.add_parser("check", help="list what each folder lacks; exit status 1 if any is incomplete")
    checker.add_argument(
        "folder", nargs="?", default="fleet", metavar="DIR", help="fleet or robot folder (default: fleet)"
    )
    checker.set_defaults(command=_check)
    adder = actions.add_parser("add", help="create the folder of a new robot; the others keep running")
    vehicles = "a preset, a vehicle of the world, or a file with its description, as 'swarm calibrate' prints it"
    adder.add_argument("--vehicle", required=True, metavar="V", help=vehicles)
    adder.add_argument("--keys", metavar="DIR", help="folder with NAME.pub, if the key was generated on the robot")
    adder.set_defaults(command=_add)
    retire = actions.add_parser("retire", help="tell the running robots that a robot never joins again")
    retire.add_argument("--away", action="store_true", help="the robot is also off the site already")
    retire.set_defaults(command=_retire)
    away = actions.add_parser("away", help="tell the running robots that a switched-off robot is off the site")
    away.add_argument("--parked", action="store_true", help="it is not off the site, but in a parking area")
    away.set_defaults(command=_away)
    for each in (adder, retire, away):
        each.add_argument("name", metavar="NAME", help="the robot")
        each.add_argument("--fleet", default="fleet", metavar="DIR", help="the fleet's folder (default: fleet)")
    for each in (retire, away):
        force = "without a quorum: you have made sure that no robot is running out of radio range"
        each.add_argument("--force", action="store_true", help=force)
        add_link(each)
        each.add_argument("--sim-time", action="store_true", help="the robots run in simulated time (/clock)")
        each.add_argument("--wait", type=seconds, default=WAIT_S, metavar="S", help=f"timeout, s (default: {WAIT_S:g})")
    _add_update(actions)


def _add_update(actions: Any) -> None:
    update = actions.add_parser("update", help="give the running robots the site of a world file")
    update.description = (
        "Change the map, obstacles, geofence, places, zones, docks and parking areas while the fleet works. The other "
        "settings must stay. Exit status 1 if the new version is not in force in time."
    )
    update.add_argument("world", metavar="WORLD", help="the changed world file")
    update.add_argument("--fleet", default="fleet", metavar="DIR", help="the fleet's folder (default: fleet)")
    update.add_argument("--operator", default="", metavar="NAME", help="administrator who signs (default: the first)")
    update.add_argument("--dry-run", action="store_true", help="only check it against the robots, and show the changes")
    drawing = "PNG file for a drawing of the changes (default: site-update.png)"
    update.add_argument("--drawing", type=Path, default=Path("site-update.png"), metavar="FILE", help=drawing)
    add_link(update)
    timeout = f"timeout, s (default: {UPDATE_S:g})"
    update.add_argument("--wait", type=seconds, default=UPDATE_S, metavar="S", help=timeout)
    update.set_defaults(command=_update)


def _make(args: argparse.Namespace) -> int:
    from swarm_consensus.errors import InputError  # noqa: PLC0415 - lazy imports keep --help fast
    from swarm_consensus.ground_station.fleet.folders import make  # noqa: PLC0415
    from swarm_consensus.ground_station.fleet.record import DISPATCH, GROUND  # noqa: PLC0415
    from swarm_consensus.ground_station.fleet.settings import GivenSettings, fleet_settings  # noqa: PLC0415

    if args.domain is not None and args.domain > _DOMAIN:
        raise InputError([f"--domain is {args.domain}, must be from 0 to {_DOMAIN}"])
    setups = None if args.setup is None else tuple(args.setup)
    given = GivenSettings(tuple(args.arguments), setups, args.domain, args.user, args.seed, args.reset)
    settings = fleet_settings(Path(args.out), given)
    known = None if args.keys is None else Path(args.keys)
    made = make(args.world, Path(args.out), settings.starting, known, settings.seed)
    sys.stdout.writelines(f"{line}\n" for line in settings.report)
    for robot in made.robots:
        start = ", ".join(f"{value:g}" for value in robot.position[: robot.model.dims].round(3).tolist())
        where = "anywhere" if made.anywhere else f"at {start} m, faces {robot.heading:.2f} rad"
        sys.stdout.write(f"{made.folder / robot.name}: starts {where}\n")
    sys.stdout.writelines(
        f"{made.folder / name}: computer, which votes and needs no vehicle\n" for name in made.computers
    )
    for name in made.devices:
        sys.stdout.write(f"{made.folder / name}: key of a device (dock or job executor)\n")
    with_keys = f", with the keys of {', '.join(made.people)}" if made.people else ""
    sys.stdout.write(f"{made.folder / GROUND}: ground station{with_keys}\n")
    if made.dispatcher:
        sys.stdout.write(f"{made.folder / DISPATCH}: gateway, with the key of {made.dispatcher}\n")
    _say_modules(made)
    for robot in made.robots[:1]:
        _say_copy(made, "each to its robot", robot.name, settings.starting.user, made.elsewhere)
    _say_commands(made)
    for name in made.strays:
        sys.stderr.write(f"swarm: note: {made.folder / name} belongs to no robot of this world\n")
    sys.stderr.writelines(f"swarm: warning: {text}\n" for text in made.warnings)
    return SUCCESS


def _say_commands(made: Made) -> None:
    from swarm_consensus.ground_station.fleet.record import GROUND, WORLD  # noqa: PLC0415

    world = "" if made.folder == Path(FLEET_FOLDER) else f" --scenario {shlex.quote(str(made.folder / GROUND / WORLD))}"
    if made.starts_armed:
        sys.stdout.write("The world has armed: true, so the robots move or take off as soon as they are switched on\n")
    else:
        sys.stdout.write(f"The robots start disarmed. To let them move: swarm command arm{world}\n")
    sys.stdout.write(f"To stop all robots: swarm command halt{world}\n")


def _say_modules(made: Made) -> None:
    if copied := sorted({path.partition("/")[0] for path in made.modules.files}):
        sys.stdout.write(
            f"Each folder has a copy of {', '.join(copied)}; after an edit, run 'swarm fleet make' again\n"
        )
    if installed := sorted(made.modules.installed):
        needs = f"the world's code needs {', '.join(installed)}, which the folders do not carry"
        sys.stderr.write(f"swarm: note: {needs}; install that on each robot and on the ground station\n")


def _say_copy(made: Made, what: str, robot: str, user: str, elsewhere: Sequence[str]) -> None:
    sys.stdout.write(f"Copy {what}: {copy_command(made.folder, robot, user)}\n")
    for name in elsewhere:
        sys.stderr.write(f"swarm: note: the private key of {name} was made elsewhere; copy it into {HOME}/keys there\n")


def _add(args: argparse.Namespace) -> int:
    from swarm_consensus.ground_station.fleet.changes import add, open_fleet  # noqa: PLC0415

    made = add(Path(args.fleet), args.name, args.vehicle, None if args.keys is None else Path(args.keys))
    sys.stdout.write(f"{made.folder / args.name}: added; the other robots learn of it when it starts\n")
    if not made.starts_armed:
        sys.stdout.write(f"It starts disarmed. To let it move: swarm command arm --to {args.name}\n")
    user = open_fleet(made.folder)[0].starting.user
    _say_copy(made, "it to the robot", args.name, user, [name for name in made.elsewhere if name == args.name])
    sys.stderr.writelines(f"swarm: warning: {text}\n" for text in made.warnings)
    return SUCCESS


def _retire(args: argparse.Namespace) -> int:
    from swarm_consensus.errors import InputError  # noqa: PLC0415

    if args.force and not args.away:
        raise InputError(["--force applies only with --away: a retirement needs no quorum"])
    # `away` goes first: it is refused for a robot that is running, which cannot be off the site.
    return _tell(args, ("away", "retire") if args.away else ("retire",))


def _away(args: argparse.Namespace) -> int:
    return _tell(args, ("parked",) if args.parked else ("away",))


def _tell(args: argparse.Namespace, kinds: Sequence[WordKind]) -> int:
    from swarm_consensus.ground_station.fleet.changes import note_retired  # noqa: PLC0415
    from swarm_consensus.ground_station.fleet.courier import Courier  # noqa: PLC0415
    from swarm_consensus.ground_station.fleet.record import GROUND, WORLD  # noqa: PLC0415
    from swarm_consensus.ros.sim.runner import check_ros  # noqa: PLC0415

    courier = Courier(Path(args.fleet), args.name, kinds, args.force, args.sim_time)
    link = link_of(args, Path(args.fleet, GROUND, WORLD))
    check_ros("swarm fleet " + ("retire" if "retire" in kinds else "away"))
    from swarm_consensus.ros.station.courier_node import deliver  # noqa: PLC0415 - ROS is optional

    if courier.domain is not None:
        os.environ["ROS_DOMAIN_ID"] = str(courier.domain)
    try:
        deliver(courier, args.wait, link)
    finally:
        if "retire" in courier.accepted:
            note_retired(Path(args.fleet), args.name)
        sys.stdout.writelines(f"{line}\n" for line in courier.confirmations())
    failure = courier.failure(args.wait, os.environ.get("ROS_DOMAIN_ID") or "0")
    if failure:
        sys.stderr.write(f"swarm: {failure}\n")
    return FAILED if failure else SUCCESS


def _update(args: argparse.Namespace) -> int:
    from swarm_consensus.errors import InputError  # noqa: PLC0415
    from swarm_consensus.ground_station.fleet.record import GROUND, WORLD  # noqa: PLC0415
    from swarm_consensus.ground_station.fleet.site_update import FleetUpdate  # noqa: PLC0415
    from swarm_consensus.ros.sim.runner import check_ros  # noqa: PLC0415

    if args.drawing.suffix.lower() != ".png" or not args.drawing.parent.is_dir():
        raise InputError([f"--drawing is {args.drawing}, must be a file that ends in .png, in a folder that exists"])
    update = FleetUpdate(Path(args.fleet), args.world, args.operator, partial(print, flush=True))
    update.on_review = partial(_draw, args.drawing)
    world = Path(args.fleet, GROUND, WORLD)
    link = link_of(args, world)
    check_ros("swarm fleet update")
    from swarm_consensus.ros.station.client_node import await_request  # noqa: PLC0415 - ROS is optional
    from swarm_consensus.ros.station.console_files import ConsoleOptions  # noqa: PLC0415

    if (domain := update.record.starting.domain) is not None:
        os.environ["ROS_DOMAIN_ID"] = str(domain)
    station = ConsoleOptions(world, "", update.seal, update.keys, link=link)
    client, request = await_request(station, args.wait, partial(update.begin, is_dry=args.dry_run))
    if request.done() and request.result():
        return SUCCESS
    sys.stderr.write(f"swarm: {update.failure(client, args.wait)}\n")
    return FAILED


def _draw(path: Path, old: Scenario, new: Scenario) -> None:
    from swarm_consensus.ground_station.fleet.site_difference import draw_difference  # noqa: PLC0415

    try:
        draw_difference(old, new, path)
    except (ModuleNotFoundError, OSError) as error:
        sys.stderr.write(f"swarm: note: there is no drawing of the changes: {error}\n")
    else:
        print(f"  drawing: {path}", flush=True)  # noqa: T201


def _check(args: argparse.Namespace) -> int:
    from swarm_consensus.ground_station.fleet.check import check, retired_in  # noqa: PLC0415

    found = check(Path(args.folder), int(time.time()))
    for folder, problems in found.items():
        sys.stdout.write("".join(f"{folder}: {text}\n" for text in problems or ["complete"]))
    sys.stdout.writelines(f"{name}: retired\n" for name in retired_in(Path(args.folder)))
    return FAILED if any(found.values()) else SUCCESS
