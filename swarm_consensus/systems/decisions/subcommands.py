"""``swarm decisions``."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from swarm_consensus.robot.plugins.command_line import CommandLine


def add_subcommands(commands: CommandLine) -> None:
    summary = "show a run's Byzantine decisions and the faulty robots detected"
    parser = commands.add("decisions", summary, lambda args: _audit(commands, args.folder))
    parser.add_argument("folder", metavar="DIR", help="run folder")


def _audit(commands: CommandLine, folder: str) -> int:
    """Return the exit status 1 unless all proofs hold."""
    from swarm_consensus.systems.decisions.ballots import decisions_table, read_decisions

    rows = read_decisions(folder)
    commands.show(decisions_table(rows))
    return int(not all(row.sound for row in rows))
