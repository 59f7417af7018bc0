"""``swarm fleet``: create and check one deployment folder per robot."""

from __future__ import annotations

import argparse
import sys
import time
from pathlib import Path
from typing import Any

from swarm_consensus.cli.parser import FAILED, SUCCESS, Parser, whole
from swarm_consensus.fleet.starter import SETUPS

_DOMAIN = 231  # highest ROS_DOMAIN_ID with enough DDS ports for a swarm


def add_fleet(subcommands: Any) -> None:
    """Add the ``fleet`` subcommand."""
    parser = subcommands.add_parser("fleet", help="create and check a deployment folder for each robot")
    actions = parser.add_subparsers(metavar="ACTION", required=True, parser_class=Parser)
    new = actions.add_parser("make", help="create or update the folders; existing keys are kept")
    new.add_argument("world", metavar="WORLD", help="world file, or the name of a world")
    examples = "for robot.launch.py: odom:=base/odom, base:=clearpath, driver:=mavlink connection:=/dev/ttyACM0,115200"
    new.add_argument("arguments", nargs="*", metavar="NAME:=VALUE", help=examples)
    new.add_argument("--out", default="fleet", metavar="DIR", help="output folder (default: fleet)")
    new.add_argument("--keys", metavar="DIR", help="folder of existing public keys, e.g. generated on the robots")
    new.add_argument("--seed", type=whole(0), default=0, metavar="S", help="seed of start positions (default: 0)")
    new.add_argument("--domain", type=whole(0), metavar="N", help="ROS_DOMAIN_ID (default: each robot's own)")
    new.add_argument("--user", default="robot", metavar="NAME", help="user account on the robots (default: robot)")
    setups = f"ROS setup scripts that each robot sources if they exist (default: {' '.join(SETUPS)})"
    new.add_argument("--setup", nargs="+", default=SETUPS, metavar="FILE", help=setups)
    new.set_defaults(command=_make)
    checker = actions.add_parser("check", help="list what each folder lacks; exit status 1 if any is incomplete")
    checker.add_argument(
        "folder", nargs="?", default="fleet", metavar="DIR", help="fleet or robot folder (default: fleet)"
    )
    checker.set_defaults(command=_check)


def _make(args: argparse.Namespace) -> int:
    from swarm_consensus.errors import InputError  # noqa: PLC0415 - lazy imports keep --help fast
    from swarm_consensus.fleet.folders import GROUND, make  # noqa: PLC0415
    from swarm_consensus.fleet.starter import HOME, Starting  # noqa: PLC0415

    if args.domain is not None and args.domain > _DOMAIN:
        raise InputError([f"--domain is {args.domain}, must be from 0 to {_DOMAIN}"])
    startup = Starting(tuple(args.arguments), tuple(args.setup), args.domain, args.user)
    known = None if args.keys is None else Path(args.keys)
    made = make(args.world, Path(args.out), startup, known, args.seed)
    for robot in made.robots:
        start = ", ".join(f"{value:g}" for value in robot.position[: robot.model.dims].round(3).tolist())
        sys.stdout.write(f"{made.folder / robot.name}: starts at {start} m, faces {robot.heading:.2f} rad\n")
    for name in made.devices:
        sys.stdout.write(f"{made.folder / name}: key of a device (dock or job executor)\n")
    with_keys = f", with the keys of {', '.join(made.people)}" if made.people else ""
    sys.stdout.write(f"{made.folder / GROUND}: ground station{with_keys}\n")
    first = made.robots[0].name
    sys.stdout.write(f"Copy each to its robot: rsync -a {made.folder / first}/ {args.user}@{first}:{HOME}\n")
    for name in made.elsewhere:
        sys.stderr.write(f"swarm: note: the private key of {name} was made elsewhere; copy it into {HOME}/keys there\n")
    for name in made.strays:
        sys.stderr.write(f"swarm: note: {made.folder / name} belongs to no robot of this world\n")
    sys.stderr.writelines(f"swarm: warning: {text}\n" for text in made.warnings)
    return SUCCESS


def _check(args: argparse.Namespace) -> int:
    from swarm_consensus.fleet.check import check  # noqa: PLC0415

    found = check(Path(args.folder), int(time.time()))
    for folder, problems in found.items():
        sys.stdout.write("".join(f"{folder}: {text}\n" for text in problems or ["complete"]))
    return FAILED if any(found.values()) else SUCCESS
