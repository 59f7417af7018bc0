"""The plug-ins of the test suite: order, resumption, CPU times, time limits and other seeds."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
from case_times import longest_first

SUPPORT = Path(__file__).parent / "support"
CASES = """
import os, pytest, case_times
from pathlib import Path
case_times.cpu_time = lambda: SPENT[0]
SPENT = [0.0]

@pytest.mark.parametrize("seconds", [0.1, 2.0, 31.0])
def test_takes(seconds):
    SPENT[0] += seconds

def test_is_repaired():
    assert Path("repaired").exists()
"""


def test_the_file_with_the_most_time_starts_first_and_keeps_its_order():
    items = [SimpleNamespace(nodeid=case) for case in ("a::new", "b::long", "c::second", "c::first")]
    ordered = longest_first(items, {"b::long": 5.0, "c::second": 2.0, "c::first": 4.0})
    assert [item.nodeid for item in ordered] == ["c::second", "c::first", "b::long", "a::new"]


HANGS = """
import ctypes

def test_hangs():
    ctypes.PyDLL(None).pause()  # holds the interpreter's lock, as a hang in DDS can
"""


@pytest.mark.slow
def test_a_case_that_hangs_fails_with_its_stack(tmp_path):
    (tmp_path / "test_cases.py").write_text(HANGS)
    options = [
        "-p",
        "xdist",
        "-p",
        "time_limit",
        "-n",
        "1",
        "--dist",
        "loadfile",
        "--max-worker-restart",
        "0",
        "--time-limit",
        "1",
    ]
    environment = {"PYTHONPATH": str(SUPPORT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", *options]
    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
    assert "FAILED test_cases.py::test_hangs" in done.stdout
    assert done.returncode == 1
    assert 'test_cases.py", line 5 in test_hangs' in done.stderr


@pytest.mark.slow
@pytest.mark.release
def test_a_resumed_run_repeats_only_what_has_not_passed_and_times_are_stored(tmp_path):
    (tmp_path / "support").mkdir()
    shutil.copy(SUPPORT / "case_times.py", tmp_path / "support")
    (tmp_path / "test_cases.py").write_text(CASES)

    def run():
        command = [sys.executable, "-m", "pytest", "-q", "-p", "case_times", "--resume=passed", "--store-times"]
        environment = {"PYTHONPATH": "support", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
        done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
        return done.returncode, done.stdout

    status, output = run()
    assert (status, "1 failed, 3 passed" in output) == (1, True)
    assert "over 30 s of CPU time: test_cases.py::test_takes[31.0] took 31 s" in output
    assert output.count("over 30 s") == 1
    (tmp_path / "repaired").touch()
    status, output = run()
    assert (status, "1 passed, 3 deselected" in output) == (0, True)
    assert run()[0] == 0
    stored = json.loads((tmp_path / "cpu_times.json").read_text())
    assert stored == {"test_cases.py::test_takes[2.0]": 2.0, "test_cases.py::test_takes[31.0]": 31.0}


@pytest.mark.slow
def test_the_seed_offset_reaches_the_generators_of_another_process():
    def draws(seed, offset):
        code = "from numpy.random import default_rng as g; from random import Random\n"
        code += f"print(g({seed}).random(), g([{seed}, 7]).random(), Random({seed}).random())"
        environment = os.environ | {"PYTHONPATH": str(SUPPORT / "seed_offset"), "SWARM_SEED_OFFSET": str(offset)}
        return subprocess.check_output([sys.executable, "-c", code], env=environment, text=True).split()

    assert draws(3, offset=1) == draws(4, offset=0)
    assert set(draws(3, offset=1)).isdisjoint(draws(3, offset=0))
