"""The options with which a ground station chooses its link to the robots."""

from __future__ import annotations

import argparse
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from swarm_consensus.network.link_settings import LinkSettings


def add_link(parser: argparse.ArgumentParser) -> None:
    """Add ``--link``, ``--peers`` and ``--interface``."""
    group = parser.add_argument_group("link to the robots (default: as given to 'swarm fleet make')")
    group.add_argument("--link", choices=("dds", "udp"), help="carrier of the frames, the same as on the robots")
    group.add_argument("--peers", metavar="LIST", help="with udp: multicast, broadcast, or IPv4 addresses with commas")
    group.add_argument("--interface", metavar="NAME", help="with udp: network interface (default: all)")


def link_of(args: argparse.Namespace, world: Path) -> LinkSettings:
    """Return the link that the options select for the robots of a world file. Raises `InputError` if it is invalid."""
    from swarm_consensus.ground_station.fleet.record import station_link  # noqa: PLC0415 - lazy imports keep --help fast

    return station_link(world, vars(args))
