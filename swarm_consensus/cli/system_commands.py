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
# The subcommands of release 0.5.0, the first in which a system could add its own. This list never grows: a user's
# subcommand may be older than any other of ours, and replaces it.
ORIGINAL_COMMANDS = frozenset(
    """run play worlds check import schema report replay log keys command journal console locks decisions jobs geotag
    task gateway fleet preflight sweep graph calibrate bench""".split()  # noqa: SIM905
)


class SystemCommands:
    """The `CommandLine` for the `subcommands` of a parser."""

    def __init__(self, subcommands: Any) -> None:
        self._subcommands = subcommands
        self._younger: set[str] = set()  # built-in subcommands that a user's may still replace

    def add_shipped(self) -> None:
        for path in sorted(Path(__file__).parents[1].glob("systems/*/subcommands.py")):
            import_module(f"{_SYSTEMS}.{path.parent.name}.subcommands").add_subcommands(self)

    def add_installed(self) -> None:
        """Add those of users' systems. One that fails gets a note."""
        from swarm_consensus.utilities.plugins import guarded, offered

        self._younger = {*self._subcommands.choices} - ORIGINAL_COMMANDS
        for name in sorted(offered(_SYSTEMS)):
            from swarm_consensus.robot.plugins.hooks import hook
            from swarm_consensus.robot.plugins.system import System
            from swarm_consensus.scenario.systems import system_type

            try:
                if add := hook(system_type(name), System, "add_subcommands"):
                    guarded("add_subcommands", add)(self)
            except SwarmError as error:
                sys.stderr.write(f"swarm: note: system {name}: {error}\n")

    def add(self, name: str, summary: str, run: Callable[[argparse.Namespace], int]) -> argparse.ArgumentParser:
        if name in self._younger:
            self._younger.remove(name)
            del self._subcommands.choices[name]
            listed = self._subcommands._choices_actions  # argparse has no public way to remove a line of the help
            listed[:] = [each for each in listed if each.dest != name]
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
