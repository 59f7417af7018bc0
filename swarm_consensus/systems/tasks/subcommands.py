"""``swarm geotag``."""

from __future__ import annotations

import sys
from argparse import Namespace
from pathlib import Path
from typing import TYPE_CHECKING

from swarm_consensus.errors import InputError

if TYPE_CHECKING:
    from swarm_consensus.robot.plugins.command_line import CommandLine


def add_subcommands(commands: CommandLine) -> None:
    parser = commands.add("geotag", "match drones' image files to the pictures of a run", _geotag)
    parser.add_argument("run", type=Path, metavar="DIR", help="run folder with pictures.csv; gets the folder images")
    parser.add_argument("robot", metavar="ROBOT", help="the drone that has taken the images, or all")
    parser.add_argument(
        "images",
        type=Path,
        metavar="IMAGES",
        help="folder with its JPEG files, or with a folder named after each drone",
    )
    parser.add_argument(
        "--known",
        action="append",
        default=[],
        metavar="FILE=N",
        help="this image is the drone's N-th picture in pictures.csv; settles its flight if the times are ambiguous",
    )
    parser.add_argument(
        "--guess", action="store_true", help="place images without a time by their order, if their number fits"
    )


def _geotag(args: Namespace) -> int:
    from swarm_consensus.systems.tasks.surveys.geotagging.geotag import geotag, geotag_all, robots_of

    if args.robot == "all" and "all" not in robots_of(args.run):
        tagged, problems = geotag_all(args.run, args.images, args.known, guess=args.guess)
        sys.stdout.write(tagged.report)
        if problems:
            raise InputError(problems)
    else:
        tagged = geotag(args.run, args.robot, args.images, args.known, guess=args.guess)
        sys.stdout.write(f"{tagged.report}\n")
    return int(tagged.doubtful > 0)
