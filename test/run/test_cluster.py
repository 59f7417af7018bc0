"""A sweep on a cluster gives the same verdicts as a local one, even if a worker dies."""

from __future__ import annotations

import importlib
import os
import re
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from python_path import python_path

from swarm_consensus.cli import main
from swarm_consensus.run.options import Options
from swarm_consensus.run.sweep import judged_runs, sweep
from swarm_consensus.runner import resolve

pytest.importorskip("distributed", reason="dask is not installed: pip install '.[cluster]'")
pytestmark = pytest.mark.slow

SEEDS = range(8)
SETTINGS = {"robots[0].count": [1, 3]}
WORLD = """
file_version: 1
name: pair
bounds_m: [[-4, -4], [4, 4]]
radio: {range_m: 5, loss: 0.2}
robots: [{group: r, vehicle: rover, count: 2, spawn: {polygon_m: [[-3, -3], [3, -3], [3, 3], [-3, 3]], spacing_m: 1}}]
expect: {contacts: 0}
duration_s: 1
"""
LAW = """
from swarm_consensus import PreferredVelocity
def law(situation):
    return PreferredVelocity(-{} * situation.position, arrived=False)
"""


def started(folder: Path, *arguments: str) -> subprocess.Popen[str]:
    """Start a dask process that is reachable only from this machine."""
    command = [sys.executable, "-m", "dask", *arguments, "--host", "127.0.0.1", "--no-dashboard"]
    environment = os.environ | python_path(Path(__file__).parents[2]) | {"OPENBLAS_NUM_THREADS": "1"}
    return subprocess.Popen(command, cwd=folder, env=environment, stderr=subprocess.PIPE, text=True)


def line_with(process: subprocess.Popen[str], words: str) -> str:
    """Read a process's output until a given text appears."""
    assert process.stderr is not None
    return next(line for line in process.stderr if words in line)


@pytest.fixture
def scheduler(tmp_path: Path) -> Iterator[str]:
    process = started(tmp_path, "scheduler", "--port", "0")
    try:
        found = re.search(r"tcp://127\.0\.0\.1:\d+", line_with(process, "Scheduler at:"))
        assert found
        yield found[0]
    finally:
        process.kill()
        process.communicate()


@pytest.mark.release
def test_a_worker_that_is_killed_loses_no_seed(scheduler: str, tmp_path: Path) -> None:
    world = tmp_path / "pair.yaml"
    world.write_text(WORLD)
    scenario = resolve(Options(world=world))
    workers = [started(tmp_path, "worker", scheduler, "--no-nanny", "--nthreads", "1") for _ in range(2)]
    try:
        for worker in workers:
            line_with(worker, "Registered to:")
        runs = judged_runs(scenario, SEEDS, cluster=scheduler)
        found = [next(runs)]
        os.kill(workers[0].pid, signal.SIGKILL)
        found += runs
        varied = sweep(world, [0], cluster=scheduler, settings=SETTINGS)
    finally:
        for worker in workers:
            worker.kill()
            worker.communicate()
    assert sorted(found, key=lambda verdict: verdict.seed) == [*judged_runs(scenario, SEEDS, jobs=1)]
    assert varied == sweep(world, [0], jobs=1, settings=SETTINGS)


@pytest.mark.release
def test_a_worker_runs_the_callers_law_without_having_it(
    scheduler: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (project := tmp_path / "project").mkdir()
    monkeypatch.chdir(project)
    monkeypatch.syspath_prepend(project)
    Path("pair.yaml").write_text(WORLD + "mission: {behaviour: 'cluster_law:law'}")
    worker = started(tmp_path, "worker", scheduler, "--no-nanny", "--nthreads", "1")
    found = []
    try:
        line_with(worker, "Registered to:")
        for gain in ("0.1", "0.25"):
            Path("cluster_law.py").write_text(LAW.format(gain))
            importlib.reload(importlib.import_module("cluster_law"))
            found += sweep("pair.yaml", [0], cluster=scheduler)
            assert found[-1:] == sweep("pair.yaml", [0], jobs=1)
    finally:
        sys.modules.pop("cluster_law", None)
        worker.kill()
        worker.communicate()
    assert found[0] != found[1]


@pytest.mark.release
def test_scheduler_without_workers_gives_a_clear_error(scheduler: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["sweep", "swap", "--cluster", scheduler]) == 2
    assert f"swarm: --cluster {scheduler}: the scheduler has no workers; start some with" in capsys.readouterr().err


@pytest.mark.release
def test_unreachable_scheduler_gives_a_clear_error(capsys: pytest.CaptureFixture[str]) -> None:
    with socket.socket() as taken:  # bound, and not listening
        taken.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{taken.getsockname()[1]}"
        assert main(["sweep", "swap", "--cluster", address]) == 2
    assert f"swarm: --cluster {address}: no dask scheduler answers" in capsys.readouterr().err
