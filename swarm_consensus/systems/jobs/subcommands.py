"""``swarm jobs``."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from swarm_consensus.robot.plugins.command_line import CommandLine


def add_subcommands(commands: CommandLine) -> None:
    commands.add_log_view("jobs", "show the outcome of each scheduled job", _jobs)


def _jobs(log: Any, scenario: Any, source: str) -> list[Any]:
    from swarm_consensus.systems.jobs.outcomes import jobs_of, jobs_table

    return [jobs_table(log, jobs_of(log, scenario, source))]
