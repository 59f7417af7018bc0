"""The options that select the background of the console's map, for `swarm console` and `swarm play`."""

from __future__ import annotations

import argparse
import sys
from pathlib import Path
from typing import TYPE_CHECKING

from swarm_consensus.cli.parser import whole

if TYPE_CHECKING:
    from swarm_consensus.ground_station.console.background import Background
    from swarm_consensus.scenario import Scenario


def add_background(parser: argparse.ArgumentParser) -> None:
    """Add the options that `background_of` reads."""
    group = parser.add_argument_group("background of the map")
    group.add_argument(
        "--floor-plan", type=Path, metavar="FILE", help="YAML file of a Nav2 map (default: the world's floor_plan)"
    )
    group.add_argument(
        "--tiles", default="", metavar="FILE|URL", help="raster MBTiles file, or https://HOST/{z}/{x}/{y}.png"
    )
    group.add_argument("--attribution", default="", metavar="TEXT", help="credit for the tiles (default: the file's)")
    group.add_argument(
        "--tile-zoom", type=whole(0), default=19, metavar="N", help="deepest level of the tile server (default: 19)"
    )


def background_of(args: argparse.Namespace, scenario: Scenario) -> Background:
    """Return the background that the options select, and print its notes; else raise `InputError`."""
    from swarm_consensus.ground_station.console.background import Background  # noqa: PLC0415 - aiohttp is optional

    background = Background(scenario, args.floor_plan, args.tiles, args.attribution, args.tile_zoom)
    sys.stderr.writelines(f"swarm: note: {note}\n" for note in background.notes)
    return background
