"""A sweep writes each row when its run ends, and resumes after an interruption."""

import csv
import shutil
from pathlib import Path

import pytest

from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.run import sweep as sweeps
from swarm_consensus.run.sweep_table import SweepTable

WORLD = """
file_version: 1
name: pair
bounds_m: [[-4, -4], [4, 4]]
radio: {range_m: 9}
robots: [{group: r, vehicle: rover, count: 2, spawn: {polygon_m: [[-3, -3], [3, -3], [3, 3], [-3, 3]], spacing_m: 1}}]
expect: {contacts: 0}
duration_s: 0.3
"""
OPTIONS = {"settings": {"radio.loss": [0, 0.2]}, "jobs": 1, "metrics": {"ticks": lambda series: len(series["time"])}}


@pytest.fixture(autouse=True)
def runs(tmp_path, monkeypatch):
    """The seeds of the runs so far. After three, the folder is copied as a killed sweep would leave it."""
    (tmp_path / "work").mkdir()
    monkeypatch.chdir(tmp_path / "work")
    Path("pair.yaml").write_text(WORLD)
    made, original = [], sweeps._monitored_run

    def run(scenario, seed, *others):
        if len(made) == 3:
            shutil.copytree(".", tmp_path / "killed")
        made.append(seed)
        return original(scenario, seed, *others)

    monkeypatch.setattr(sweeps, "_monitored_run", run)
    return made


def rows(path):
    with Path(path).open(newline="", encoding="utf-8") as file:
        return list(csv.DictReader(file))


@pytest.mark.slow
def test_a_killed_sweep_has_its_rows_and_resumes_to_the_same_files(runs, monkeypatch):
    files = {"out": "t.csv", "series": True, "plot": "t.png"}
    whole = sweeps.sweep("pair.yaml", range(3), **OPTIONS, **files)
    assert sorted(path.name for path in Path().iterdir()) == ["pair.yaml", "t-series", "t.csv", "t.png"]
    table, figure = Path("t.csv").read_text(), Path("t.png").read_bytes()

    monkeypatch.chdir("../killed")
    assert [(row["radio.loss"], row["seed"]) for row in rows("t.csv")] == [("0", "0"), ("0", "1"), ("0", "2")]
    checkpoint = Path("t.csv.unfinished")
    checkpoint.write_bytes(checkpoint.read_bytes()[:-5])  # the third run was being written
    resumed = sweeps.sweep("pair.yaml", range(3), **OPTIONS, **files, resume=True)
    assert runs[6:] == [2, 0, 1, 2]
    assert [(each.seed, each.expectations) for each in resumed] == [(each.seed, each.expectations) for each in whole]
    assert Path("t.csv").read_text() == table
    assert Path("t.png").read_bytes() == figure
    assert not checkpoint.exists()


def test_a_sweep_that_is_still_running_cannot_be_resumed(runs, monkeypatch):
    counted = sweeps._monitored_run

    def run(*arguments):
        if len(runs) == 1:
            with pytest.raises(InputError, match="its sweep is still running"):
                sweeps.sweep("pair.yaml", range(1), **OPTIONS, out="t.csv", resume=True)
        return counted(*arguments)

    monkeypatch.setattr(sweeps, "_monitored_run", run)
    sweeps.sweep("pair.yaml", range(1), **OPTIONS, out="t.csv")
    assert [row["radio.loss"] for row in rows("t.csv")] == ["0", "0.2"]


def test_only_the_same_sweep_resumes_and_only_if_asked_to(runs, monkeypatch):
    sweeps.sweep("pair.yaml", range(3), **OPTIONS, out="t.csv")
    with pytest.raises(InputError, match="is not the table of an unfinished sweep"):
        sweeps.sweep("pair.yaml", range(3), **OPTIONS, out="t.csv", resume=True)
    monkeypatch.chdir("../killed")
    before = Path("t.csv").read_text()
    with pytest.raises(InputError, match="its sweep is unfinished; add --resume"):
        sweeps.sweep("pair.yaml", range(3), **OPTIONS, out="t.csv")
    Path("pair.yaml").write_text(WORLD.replace("range_m: 9", "range_m: 10"))
    with pytest.raises(InputError, match="was begun with another world"):
        sweeps.sweep("pair.yaml", range(3), **OPTIONS, out="t.csv", resume=True)
    assert (len(runs), Path("t.csv").read_text()) == (6, before)


def test_a_sweep_starts_again_once_its_unfinished_table_is_deleted(runs, monkeypatch):
    sweeps.sweep("pair.yaml", range(3), **OPTIONS, out="t.csv")
    monkeypatch.chdir("../killed")
    Path("t.csv").unlink()
    sweeps.sweep("pair.yaml", [5], **OPTIONS, out="t.csv")
    assert [row["seed"] for row in rows("t.csv")] == ["5", "5"]
    assert not Path("t.csv.unfinished").exists()


def test_the_command_finds_its_own_table_in_the_folder_runs(runs, monkeypatch, capsys):
    command = ["sweep", "pair.yaml", "--seeds", "0..3", "--jobs", "1", "--resume"]
    assert main(command) == 0
    monkeypatch.chdir("../killed")
    capsys.readouterr()
    assert main(command) == 0
    printed = capsys.readouterr().out
    assert (runs[4:], "3 of 4 runs were finished before" in printed, "4 of 4" in printed) == ([3], True, True)
    assert [path.name for path in Path("runs").iterdir()] == ["pair-sweep-1.csv"]


def test_a_later_run_may_add_a_column():
    table = SweepTable(Path("t.csv"))
    table.add(1, Verdict("pair", 0, (), {"a": 1}))
    table.add(0, Verdict("pair", 1, (), {"b": 2}))
    table.add(0, Verdict("pair", 0, (), {"a": 3}))
    assert sorted((row["a"], row["b"]) for row in rows("t.csv")) == [("", "2"), ("1", ""), ("3", "")]
    table.close()
    assert [row["a"] for row in rows("t.csv")] == ["3", "", "1"]
