"""Users' text is shown as it is written: in the terminal, in figures and in systemd units."""

from __future__ import annotations

import io
import json
import re
import sys
from pathlib import Path

import pytest
from rich.console import Console
from rich.table import Table

import swarm_consensus
from swarm_consensus.cli import main
from swarm_consensus.cli.live import print_tables
from swarm_consensus.run.options import Options
from swarm_consensus.runner import run, show

MARKUP = "speed[i] is 3 [m/s] [/b] :smile:"
WORLD = {
    "file_version": 1,
    "name": "lab",
    "bounds_m": [[-5, -5], [5, 5]],
    "radio": {"range_m": 20},
    "robots": [{"name": "r1", "vehicle": "rover", "position_m": [0, 0]}],
    "duration_s": 0.5,
}


def raising(situation):
    raise ValueError(f"{MARKUP} \udcff")


def giving_up(situation):
    return swarm_consensus.PreferredVelocity(0.0 * situation.position, arrived=True, unreachable="file \udcff")


def saved(folder, behaviour):
    (folder / "lab.yaml").write_text(json.dumps(WORLD | {"mission": {"behaviour": behaviour}}))
    return str(folder / "lab.yaml")


@pytest.mark.slow
def test_an_exception_keeps_its_text_also_on_a_console_that_reads_markup(tmp_path):
    console = Console(file=io.StringIO(), width=500)
    options = Options(saved(tmp_path, f"{__name__}:raising"), physics="kinematic", out=tmp_path / "[red]run")
    show(run(options, console), console)
    assert f"ValueError: {MARKUP} \\udcff" in console.file.getvalue()
    assert "[red]run" in console.file.getvalue()


@pytest.mark.slow
@pytest.mark.parametrize("law", ["giving_up", "raising"])
def test_a_lone_surrogate_from_a_law_does_not_end_the_simulation(tmp_path, law):
    simulation = swarm_consensus.Simulation(saved(tmp_path, f"{__name__}:{law}"), physics="kinematic")
    for _ in range(10):
        simulation.step()
    assert simulation.verdict().complete


def test_the_tables_of_commands_are_not_markup(capsys):
    table = Table(MARKUP, title=MARKUP, caption=MARKUP)
    table.add_row(MARKUP)
    print_tables(table)
    assert capsys.readouterr().out.count(MARKUP) == 4


@pytest.mark.slow
def test_only_one_module_makes_a_console_that_prints():
    package = Path(swarm_consensus.__file__).parent
    pattern = re.compile(r"\bConsole\((?!quiet=True)|rich\.markup")
    assert [path.name for path in package.rglob("*.py") if pattern.search(path.read_text())] == ["terminal.py"]


def test_a_terminal_without_a_letter_shows_its_escape(tmp_path, monkeypatch):
    (tmp_path / "links.txt").write_text("Küche b\nb c\n", encoding="utf-8")
    monkeypatch.setattr(sys, "stdout", io.TextIOWrapper(io.BytesIO(), "ascii"))
    assert main(["graph", str(tmp_path / "links.txt")]) == 0
    assert b"K\\xfcche - c" in sys.stdout.buffer.getvalue()


@pytest.mark.slow
def test_the_names_of_a_graph_are_not_mathematics(tmp_path):
    (path := tmp_path / "$\\bm{g}$.txt").write_text("$\\bm{x}_1$ $\\bm{x}_2$\n")
    assert main(["graph", str(path), "--draw", str(tmp_path / "links.svg")]) == 0


@pytest.mark.parametrize("user", ["", "a b", "robot\nExecStartPre=/bin/true", "%u", "-x", "robot\\"])
def test_a_user_that_systemd_would_read_otherwise_is_refused(tmp_path, capsys, user):
    assert main(["fleet", "make", "swap", "--out", str(tmp_path / "fleet"), f"--user={user}"]) == 2
    assert "--user is " in capsys.readouterr().err
    assert not (tmp_path / "fleet").exists()
