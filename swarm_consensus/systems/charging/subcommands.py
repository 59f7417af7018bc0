"""``swarm locks``."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from swarm_consensus.robot.plugins.command_line import CommandLine


def add_subcommands(commands: CommandLine) -> None:
    commands.add_log_view("locks", "show the holders and queues of leases and locks", _locks)


def _locks(log: Any, scenario: Any, source: str) -> list[Any]:
    from swarm_consensus.systems.charging.locks import locks_of, locks_tables

    return [*locks_tables(locks_of(log, scenario, source))]
