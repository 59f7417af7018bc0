"""The subcommands that systems add.

A shipped system has them in its module ``subcommands``, which loads nothing else, so that ``--help`` stays fast.
"""

# ruff: noqa: PLC0415 - lazy imports keep --help fast

from __future__ import annotations

import argparse
import sys
from collections.abc import Callable
from functools import partial
from importlib import import_module
from pathlib import Path
from typing import TYPE_CHECKING, Any

from swarm_consensus.cli.live import add_live, is_live, live_log, print_tables
from swarm_consensus.cli.parser import KEYS
from swarm_consensus.errors import SwarmError

if TYPE_CHECKING:
    from swarm_consensus.robot.plugins.command_line import LogView

_SYSTEMS = "swarm_consensus.systems"  # the package of shipped systems, and the entry-point group of users' systems


class SystemCommands:
    """The `CommandLine` for the `subcommands` of a parser."""

    def __init__(self, subcommands: Any) -> None:
        self._subcommands = subcommands

    def add_shipped(self) -> None:
        for path in sorted(Path(__file__).parents[1].glob("systems/*/subcommands.py")):
            import_module(f"{_SYSTEMS}.{path.parent.name}.subcommands").add_subcommands(self)

    def add_installed(self) -> None:
        """Add those of users' systems. One that fails gets a note."""
        from swarm_consensus.utilities.plugins import guarded, offered

        for name in sorted(offered(_SYSTEMS)):
            from swarm_consensus.scenario.systems import system_type

            try:
                guarded("add_subcommands", system_type(name).add_subcommands)(self)
            except SwarmError as error:
                sys.stderr.write(f"swarm: note: system {name}: {error}\n")

    def add(self, name: str, summary: str, run: Callable[[argparse.Namespace], int]) -> argparse.ArgumentParser:
        if name in self._subcommands.choices:
            raise SwarmError(f"the subcommand '{name}' exists; choose another name")
        parser: argparse.ArgumentParser = self._subcommands.add_parser(name, help=summary.replace("%", "%%"))
        parser.set_defaults(command=run)
        return parser

    def add_log_view(self, name: str, summary: str, view: LogView) -> None:
        parser = self.add(name, summary, partial(_show_log, view))
        add_log_source(parser, "with squads: use this robot's squad's log (default: the first)")

    def show(self, *tables: Any) -> None:
        print_tables(*tables)


def add_log_source(parser: argparse.ArgumentParser, robot: str) -> None:
    """Add the arguments that select a log. `robot` is the help for ``--robot``."""
    parser.add_argument("--robot", metavar="NAME", help=robot)
    parser.add_argument("source", metavar="DIR|ROBOT", help="run folder, finished or not; with --live, a robot")
    add_live(parser)
    parser.add_argument("--keys", metavar="DIR", help=f"with --live: {KEYS}")


def _show_log(view: LogView, args: argparse.Namespace) -> int:
    from swarm_consensus.scenario.reading.find import load
    from swarm_consensus.systems.shared_log.public import read_log

    if is_live(args):
        return live_log(args, lambda log, scenario: view(log, scenario, args.live))
    log = read_log(args.source, args.robot)
    return print_tables(*view(log, load(Path(args.source) / "world.yaml"), args.source))
