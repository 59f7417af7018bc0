"""A user's system adds a subcommand, through a real entry point."""

from __future__ import annotations

import pytest

from swarm_consensus.cli import main

MODULE = """
from swarm_consensus import System

class Heat(System):
    @classmethod
    def add_subcommands(cls, commands):
        parser = commands.add("heat", "show 100 % of the heat", lambda args: args.status)
        parser.add_argument("status", type=int)

class Rival(System):
    @classmethod
    def add_subcommands(cls, commands):
        commands.add("command", "replace the halt", print)
"""


@pytest.fixture(autouse=True)
def _installed(tmp_path, monkeypatch):
    (tmp_path / "heat_commands.py").write_text(MODULE)
    (info := tmp_path / "heat_commands-1.dist-info").mkdir()
    (info / "METADATA").write_text("Name: heat_commands\nVersion: 1\n")
    points = "heat = heat_commands:Heat\nrival = heat_commands:Rival\nbroken = heat_commands:Missing\n"
    (info / "entry_points.txt").write_text(f"[swarm_consensus.systems]\n{points}")
    monkeypatch.syspath_prepend(tmp_path)


def test_the_subcommand_runs_and_systems_that_fail_get_a_note(capsys):
    assert main(["heat", "7"]) == 7
    broken, rival = capsys.readouterr().err.splitlines()
    assert broken.startswith("swarm: note: system broken: heat_commands has no 'Missing'")
    assert "the subcommand 'command' exists" in rival


def test_the_help_lists_it_beside_those_of_shipped_systems(capsys):
    with pytest.raises(SystemExit):
        main(["--help"])
    assert {"heat", "locks", "jobs", "decisions", "%"} <= set(capsys.readouterr().out.split())


def test_a_built_in_subcommand_loads_no_users_system(capsys):
    assert main(["check", "swap"]) == 0
    assert "note: system" not in capsys.readouterr().err
