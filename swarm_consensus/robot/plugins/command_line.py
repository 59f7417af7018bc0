"""What the ``swarm`` command offers to a system that adds subcommands."""

from __future__ import annotations

from argparse import ArgumentParser, Namespace
from collections.abc import Callable, Sequence
from typing import Any, Protocol, TypeAlias

# Gets a `SharedLog`, its `Scenario`, and their source for error messages. Returns tables of the library rich.
LogView: TypeAlias = Callable[[Any, Any, str], Sequence[Any]]


class CommandLine(Protocol):
    """`summary` is the subcommand's line in ``swarm --help``. A name that is taken raises `SwarmError`."""

    def add(self, name: str, summary: str, run: Callable[[Namespace], int]) -> ArgumentParser:
        """Add a subcommand, and return its parser for the arguments. `run` returns the exit status."""

    def add_log_view(self, name: str, summary: str, view: LogView) -> None:
        """Add a subcommand that prints tables from the replicated log of a run folder or of a running robot."""

    def show(self, *tables: Any) -> None:
        """Print tables of the library rich. Strings are not read as markup; give a style with `rich.text.Text`."""
