"""A sweep's table has one law: that of the caller. A seed that fails is a row, and a killed sweep leaves nothing."""

import csv
import importlib
import os
import re
import subprocess
import sys
import threading
import time
from pathlib import Path

import pytest
from msgspec.structs import replace
from python_path import python_path

import swarm_consensus as sc
from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.motion.behaviour import MAKERS
from swarm_consensus.run import sweep as sweeps
from swarm_consensus.run.object_digest import ObjectDigest
from swarm_consensus.run.sweep import sweep

WORLD = """
file_version: 1
name: pair
bounds_m: [[-4, -4], [4, 4]]
radio: {range_m: 9}
robots: [{group: r, vehicle: rover, count: 2, spawn: {polygon_m: [[-3, -3], [3, -3], [3, 3], [-3, 3]], spacing_m: 1}}]
mission: {behaviour: "swept_law:law", files: [gains.csv]}
expect: {contacts: 0}
duration_s: 0.5
"""
LAW = """
from swarm_consensus import PreferredVelocity
from swept_tools.gains import gain

SCALE = 1.0

def law(situation):
    return PreferredVelocity(-SCALE * gain() * situation.position, arrived=False)
"""
NOTEBOOK = """
class Mine:
    def __init__(self, briefing):
        pass

    def __call__(self, situation):
        return sc.PreferredVelocity(-GAIN * situation.position, arrived=False)
"""


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(sys, "dont_write_bytecode", True)
    Path("pair.yaml").write_text(WORLD)
    Path("gains.csv").write_text("1")
    Path("swept_law.py").write_text(LAW)
    Path("swept_tools").mkdir()
    write_gain(0.01)
    yield
    MAKERS.pop("swept", None)
    for name in [name for name in sys.modules if name.startswith("swept_")]:
        del sys.modules[name]


def write_gain(gain):
    Path("swept_tools/gains.py").write_text(f"def gain():\n    return {gain}\n")


def reload():
    for name in ("swept_tools.gains", "swept_law"):
        importlib.reload(sys.modules[name])


def run_cell(gain, lines_above=0):
    """Define a class as a notebook does, and return it."""
    names = {"__name__": "__main__", "sc": sc, "GAIN": gain}
    exec(compile("\n" * lines_above + NOTEBOOK, f"<cell {lines_above}>", "exec"), names)
    Path("pair.yaml").write_text(WORLD.replace("swept_law:law", "swept"))
    return sc.behaviour("swept")(names["Mine"])


def interrupt(monkeypatch):
    """Leave ``t.csv`` with the first of two seeds."""
    original = sweeps._monitored_run

    def run(scenario, seed, *others):
        if seed:
            raise KeyboardInterrupt
        return original(scenario, seed, *others)

    with monkeypatch.context() as patch:
        patch.setattr(sweeps, "_monitored_run", run)
        with pytest.raises(KeyboardInterrupt):
            resume()


def resume():
    return sweep("pair.yaml", range(2), jobs=1, out="t.csv", resume=True)


def in_workers():
    """Return the verdict of a worker, which must be that of this process."""
    verdicts = sweep("pair.yaml", [0], jobs=2)
    assert verdicts == sweep("pair.yaml", [0], jobs=1)
    return verdicts[0]


@pytest.mark.slow
def test_workers_run_the_law_after_a_reload_with_the_callers_variables():
    first = in_workers()
    write_gain(0.04)
    reload()
    sys.modules["swept_law"].SCALE = 0.5
    assert in_workers() != first


@pytest.mark.slow
def test_workers_run_a_law_from_a_notebook():
    run_cell(0.01)
    assert in_workers().held


def test_a_law_that_cannot_be_sent_is_refused_with_a_repair():
    run_cell(0.01).lock = threading.Lock()
    with pytest.raises(InputError, match=r"cannot be sent to the workers: .*lock.* jobs=1"):
        sweep("pair.yaml", [0], jobs=2)


def test_an_edit_without_a_reload_is_refused():
    sweep("pair.yaml", [0], jobs=1)
    write_gain(0.04)
    with pytest.raises(InputError, match=r"gains.py has changed since this process imported it; call importlib.reload"):
        sweep("pair.yaml", [0], jobs=2)


@pytest.mark.parametrize("changed", ["module", "variable", "data"])
def test_a_sweep_does_not_resume_with_another_law(changed, monkeypatch):
    interrupt(monkeypatch)
    if changed == "module":
        write_gain(0.04)
        reload()
    elif changed == "variable":
        sys.modules["swept_law"].SCALE = 0.5
    else:
        Path("gains.csv").write_text("2")
    with pytest.raises(InputError, match="was begun with another world, law"):
        resume()


def test_a_notebook_resumes_after_its_cell_has_run_again_but_not_with_another_gain(monkeypatch):
    run_cell(0.01)
    interrupt(monkeypatch)
    run_cell(0.04)
    with pytest.raises(InputError, match="was begun with another world, law"):
        resume()
    run_cell(0.01, lines_above=3)
    assert [verdict.seed for verdict in resume()] == [0, 1]


def test_the_digest_of_objects_ends_for_a_cycle_and_keeps_their_structure():
    cycle = [1]
    cycle.append(cycle)
    values = (cycle, [[1], 2], [[1, 2]], [1, 2], [12], {"a": 1}, {"a": 1.0}, threading.Lock())
    assert len({ObjectDigest(each).hex for each in values}) == len(values)


def test_a_data_file_that_changes_stops_the_sweep():
    with pytest.raises(InputError, match=r"gains.csv is missing, or has changed since the sweep began"):
        sweep("pair.yaml", range(2), jobs=1, metrics={"edits": lambda _: Path("gains.csv").write_text("2")})


def test_a_seed_without_a_start_is_a_row_with_its_reason(monkeypatch, capsys):
    original = sweeps.make_engine

    def make_engine(options, scenario):
        [group] = scenario.robots
        crowded = replace(group, spawn=replace(group.spawn, spacing_m=9))  # the area's diagonal is 8.5 m
        return original(options, replace(scenario, robots=[crowded]) if options.seed == 1 else scenario)

    monkeypatch.setattr(sweeps, "make_engine", make_engine)
    assert main(["sweep", "pair.yaml", "--seeds", "0..2", "--jobs", "1", "--out", "t.csv"]) == 1
    with Path("t.csv").open(newline="", encoding="utf-8") as file:
        rows = list(csv.DictReader(file))
    assert [(row["held"], row["contacts"]) for row in rows] == [("True", "0"), ("False", ""), ("True", "0")]
    assert rows[1]["abort_reason"].startswith("no start was found with this seed: robots: group 'r'")
    printed = capsys.readouterr().out
    assert f"aborted (seed 1): {rows[1]['abort_reason']}" in printed
    assert re.search(r"run finished\W+2 of 3\W+1\W+contacts\W+2 of 2", printed)


@pytest.mark.slow
def test_a_setting_whose_runs_all_raise_has_rows_and_no_curve():
    Path("swept_law.py").write_text(f"{LAW}\nclass Broken:\n    def __init__(self, briefing):\n        1 / 0\n")
    settings = {"mission.behaviour": ["swept_law:Broken", "swept_law:law"]}
    broken, sound = sweep("pair.yaml", [0], jobs=1, settings=settings, plot="t.svg", series=True)
    assert (broken.complete, sound.held) == (False, True)
    assert "ZeroDivisionError" in broken.metrics["abort_reason"]
    assert Path("t.svg").exists()


def has_ended(process):
    try:
        return Path(f"/proc/{process}/stat").read_text().rpartition(") ")[2].startswith("Z")
    except OSError:
        return True


def wait_until(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


@pytest.mark.slow
def test_a_killed_sweep_leaves_no_process():
    Path("swept_law.py").write_text("import time\ndef law(situation):\n    open('runs', 'a')\n    time.sleep(200)\n")
    command = [sys.executable, "-m", "swarm_consensus.cli", "sweep", "pair.yaml", "--seeds", "0..0", "--jobs", "2"]
    environment = os.environ | python_path(Path(__file__).parents[2])
    with subprocess.Popen(command, env=environment, stderr=subprocess.DEVNULL) as caller:
        try:
            wait_until(Path("runs").exists)
            lists = Path(f"/proc/{caller.pid}/task").glob("*/children")
            children = [child for each in lists for child in each.read_text().split()]
        finally:
            caller.kill()
    assert len(children) >= 2  # one worker has a run, and one is idle
    wait_until(lambda: all(map(has_ended, children)))
