"""``swarm gateway``: an HTTP service through which a warehouse system submits tasks and follows them."""

# ruff: noqa: PLC0415 - lazy imports keep --help fast, and ROS and aiohttp are optional

from __future__ import annotations

import argparse
import importlib.util
import os
from functools import partial
from pathlib import Path
from typing import Any

from swarm_consensus.cli.coordination import add_authentication
from swarm_consensus.cli.link import add_link, link_of
from swarm_consensus.cli.parser import SUCCESS, whole
from swarm_consensus.cli.station import take_fleet_defaults
from swarm_consensus.errors import InputError, SwarmError

PORT = 8780
_LAST_PORT = 65535


def add_gateway(subcommands: Any) -> None:
    parser = subcommands.add_parser("gateway", help="serve tasks, robots, zones and events to other programs over HTTP")
    parser.description = (
        "Serve a swarm's tasks, robots, zones and events over HTTP until Ctrl-C. Requests need the bearer token in "
        "SWARM_GATEWAY_TOKEN. The gateway stores nothing, so several can serve at once. /openapi.json describes it."
    )
    parser.add_argument("world", metavar="WORLD", help="world file that the robots run, or a world's name")
    parser.add_argument("--operator", default="", metavar="NAME", help="operator whose key NAME.key signs the orders")
    parser.add_argument("--simulate", action="store_true", help="simulate the world here, without ROS or keys")
    parser.add_argument("--port", type=whole(0), default=PORT, metavar="N", help=f"HTTP port (default: {PORT})")
    address = "listen address (default: 127.0.0.1; 0.0.0.0 for all)"
    parser.add_argument("--address", default="127.0.0.1", metavar="IP", help=address)
    parser.add_argument("--tls-certificate", metavar="FILE", help="serve HTTPS with this certificate chain, in PEM")
    parser.add_argument("--tls-key", metavar="FILE", help="its private key (default: in the certificate's file)")
    add_authentication(parser, "swarm run --pace realtime")
    add_link(parser)
    parser.set_defaults(command=_gateway)


def _gateway(args: argparse.Namespace) -> int:
    if importlib.util.find_spec("aiohttp") is None:
        raise SwarmError("swarm gateway needs aiohttp: pip install '.[console]' in the source checkout")
    if args.port > _LAST_PORT:
        raise InputError([f"--port is {args.port}, must be at most {_LAST_PORT}"])
    from swarm_consensus.ground_station.gateway.serving import VARIABLE, endpoint, serving
    from swarm_consensus.scenario.reading.find import find_world, load
    from swarm_consensus.systems.tasks.public import require_tasks

    where = endpoint(args.address, args.port, os.environ.get(VARIABLE, ""), args.tls_certificate, args.tls_key)
    world, tell = find_world(args.world), partial(print, flush=True)
    if args.simulate:
        from swarm_consensus.ground_station.gateway import simulated
        from swarm_consensus.run.experiment import resolve
        from swarm_consensus.run.options import Options

        options = Options(args.world, pace="realtime", physics="kinematic")
        require_tasks(scenario := resolve(options))
        simulated.serve(options, scenario, args.operator, where, tell)
        return SUCCESS
    require_tasks(load(world))
    if not args.operator:
        raise InputError(["give --operator NAME, an entry of the world's section operators; or try it with --simulate"])
    from swarm_consensus.ros.sim.runner import check_ros

    check_ros("swarm gateway")
    from swarm_consensus.ros.station.client_node import serve
    from swarm_consensus.ros.station.console_files import ConsoleOptions

    take_fleet_defaults(args, world)
    keys = None if args.keys is None else Path(args.keys)
    station = ConsoleOptions(world, args.operator, args.seal, keys, args.swarm, link=link_of(args, world))
    serve(station, lambda client: serving(client, where, tell))
    return SUCCESS
