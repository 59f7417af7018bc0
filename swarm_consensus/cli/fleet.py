"""``swarm fleet``: a folder for each robot, and what is missing in them."""

from __future__ import annotations

import argparse
import sys
from pathlib import Path
from typing import Any

from swarm_consensus.cli.parser import FAILED, HELD, Parser, whole
from swarm_consensus.fleet.starter import SETUPS

_DOMAIN = 231  # the highest one that has ports for a swarm


def add_fleet(verbs: Any) -> None:
    """Add the verb to the subparsers of ``swarm``."""
    parser = verbs.add_parser("fleet", help="make a folder for each robot, with all that it needs, and check them")
    actions = parser.add_subparsers(metavar="ACTION", required=True, parser_class=Parser)
    new = actions.add_parser("make", help="make the folders, or bring them up to date; keys stay as they are")
    new.add_argument("world", metavar="WORLD", help="a scenario file, or the name of a world")
    told = "of robot.launch.py, as odom:=base/odom, base:=clearpath, or driver:=mavlink connection:=/dev/ttyACM0,115200"
    new.add_argument("arguments", nargs="*", metavar="NAME:=VALUE", help=told)
    new.add_argument("--out", default="fleet", metavar="DIR", help="in which they are made (fleet)")
    new.add_argument("--keys", metavar="DIR", help="public keys that were made elsewhere, as on the robots")
    new.add_argument("--seed", type=whole(0), default=0, metavar="S", help="of the starts of groups (0)")
    new.add_argument("--domain", type=whole(0), metavar="N", help="ROS_DOMAIN_ID (as robots have it)")
    new.add_argument("--user", default="robot", metavar="NAME", help="on the robots' computers (robot)")
    setups = f"shell files by which robots enter ROS, where they exist ({' '.join(SETUPS)})"
    new.add_argument("--setup", nargs="+", default=SETUPS, metavar="FILE", help=setups)
    new.set_defaults(command=_make)
    looks = actions.add_parser("check", help="say what is missing where; exit status 1 if anything is")
    looks.add_argument(
        "folder", nargs="?", default="fleet", metavar="DIR", help="of the fleet, or of one robot (fleet)"
    )
    looks.set_defaults(command=_check)


def _make(chosen: argparse.Namespace) -> int:
    from swarm_consensus.errors import InputError  # noqa: PLC0415 - each verb loads what it needs
    from swarm_consensus.fleet.folders import GROUND, make  # noqa: PLC0415
    from swarm_consensus.fleet.starter import HOME, Starting  # noqa: PLC0415

    if chosen.domain is not None and chosen.domain > _DOMAIN:
        raise InputError([f"--domain is {chosen.domain}, must be from 0 to {_DOMAIN}"])
    how = Starting(tuple(chosen.arguments), tuple(chosen.setup), chosen.domain, chosen.user)
    known = None if chosen.keys is None else Path(chosen.keys)
    made = make(chosen.world, Path(chosen.out), how, known, chosen.seed)
    for robot in made.robots:
        place = ", ".join(f"{value:g}" for value in robot.position[: robot.model.dims].round(3).tolist())
        sys.stdout.write(f"{made.folder / robot.name}: starts at {place} m, faces {robot.heading:.2f} rad\n")
    for name in made.devices:
        sys.stdout.write(f"{made.folder / name}: the key of a device that answers robots\n")
    with_keys = f", with the keys of {', '.join(made.people)}" if made.people else ""
    sys.stdout.write(f"{made.folder / GROUND}: for who looks and commands{with_keys}\n")
    first = made.robots[0].name
    sys.stdout.write(f"Copy each to its robot: rsync -a {made.folder / first}/ {chosen.user}@{first}:{HOME}\n")
    for name in made.elsewhere:
        sys.stderr.write(f"swarm: note: the private key of {name} was made elsewhere; copy it into {HOME}/keys there\n")
    for name in made.strays:
        sys.stderr.write(f"swarm: note: {made.folder / name} is of no robot of this world\n")
    sys.stderr.writelines(f"swarm: warning: {words}\n" for words in made.warnings)
    return HELD


def _check(chosen: argparse.Namespace) -> int:
    import time  # noqa: PLC0415

    from swarm_consensus.fleet.check import check  # noqa: PLC0415

    found = check(Path(chosen.folder), int(time.time()))
    for folder, problems in found.items():
        sys.stdout.write("".join(f"{folder}: {words}\n" for words in problems or ["complete"]))
    return FAILED if any(found.values()) else HELD
