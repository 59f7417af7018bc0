"""The subcommand ``play``: a live simulated swarm in the operator console."""

from __future__ import annotations

import argparse
import importlib.util
import os
import sys
import threading
from typing import Any, get_args

from swarm_consensus.cli.background import add_background, background_of
from swarm_consensus.cli.parser import SUCCESS, whole
from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.run.options import Options, Physics

_LAST_PORT = 65535


def add_play(subcommands: Any) -> None:
    parser = subcommands.add_parser("play", help="command and disturb a live simulated swarm in the browser")
    parser.description = (
        "Simulate a world in real time until Ctrl-C, and open its console in the browser. You can send robots, drop "
        "obstacles, cut the radio and switch robots off. It needs no ROS, and only this computer can connect."
    )
    parser.add_argument(
        "world", nargs="?", default="playground", metavar="WORLD", help="world file or name (default: playground)"
    )
    parser.add_argument("--robots", type=whole(1), metavar="N", help="number of robots; groups scale in proportion")
    parser.add_argument("--seed", type=whole(0), default=0, metavar="S", help="random seed (default: 0)")
    parser.add_argument("--physics", choices=get_args(Physics), default="kinematic", help="default: kinematic")
    parser.add_argument("--port", type=whole(0), metavar="N", help="HTTP port (default: 8765, or else a free one)")
    parser.add_argument("--no-browser", action="store_true", help="only print the address")
    parser.add_argument("--out", metavar="DIR", help="write a run folder with a report (default: write nothing)")
    add_background(parser)
    parser.set_defaults(command=_play)


def _play(args: argparse.Namespace) -> int:
    if importlib.util.find_spec("aiohttp") is None:
        raise SwarmError("swarm play needs aiohttp: pip install '.[console]' in the source checkout")
    if (args.port or 0) > _LAST_PORT:
        raise InputError([f"--port is {args.port}, must be at most {_LAST_PORT}"])
    from swarm_consensus.ground_station.play.serving import play  # noqa: PLC0415 - aiohttp is optional
    from swarm_consensus.run.experiment import resolve, show  # noqa: PLC0415
    from swarm_consensus.run.terminal import terminal  # noqa: PLC0415

    options = Options(args.world, args.robots, args.seed, pace="realtime", physics=args.physics, out=args.out)
    scenario = resolve(options)
    opened = (lambda _: None) if args.no_browser else _open_browser
    run = play(options, scenario, background_of(args, scenario), args.port, _say, opened)
    if run is not None:
        show(run, terminal())
    return SUCCESS


def _say(line: str) -> None:
    print(line, flush=True)  # noqa: T201


def _open_browser(url: str) -> None:
    """Open a page without waiting. Without a display, `webbrowser` would start a text browser in this terminal."""
    import webbrowser  # noqa: PLC0415 - other commands start faster

    if sys.platform != "linux" or any(map(os.environ.get, ("DISPLAY", "WAYLAND_DISPLAY", "BROWSER"))):
        threading.Thread(target=webbrowser.open, args=(url,), daemon=True).start()
