"""The examples do what they say."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.find import load

EXAMPLES = Path(__file__).parents[1] / "examples"


@pytest.mark.slow
@pytest.mark.parametrize("path", sorted(EXAMPLES.glob("*.yaml")), ids=lambda path: path.stem)
def test_an_example_holds(path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(str(EXAMPLES))
    verdict = judged_run(load(path), 0)
    assert verdict.held, [each for each in verdict.expectations if not each.held]
    assert verdict.notes == ()
    assert min(verdict.metrics["path_length_m"].values()) > 1.0


@pytest.mark.slow
def test_three_robots_share_a_dock_a_log_and_a_job() -> None:
    result = subprocess.run([sys.executable, str(EXAMPLES / "share.py")], capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stderr
    lines = [line for line in result.stdout.splitlines() if "turn" in line]
    turns = [(line.partition(":")[0], line.rpartition(" ")[2]) for line in lines]
    assert len(lines) == 12
    assert ["on" in line for line in lines] == [True, False] * 6
    assert turns[::2] == turns[1::2]  # nobody comes before who was there has left
    assert sorted(name for name, _ in turns) == sorted(["scout", "digger", "hauler"] * 4)
    reports = [line for line in result.stdout.splitlines() if "reports" in line]
    assert len({line.rpartition(" ")[2] for line in reports}) == len(reports) > 0


def test_the_page_about_behaviours_shows_the_example() -> None:
    shown = (EXAMPLES.parent / "docs" / "behaviours.md").read_text()
    code = (EXAMPLES / "orbit.py").read_text()
    for line in code[code.index("import numpy") :].splitlines():
        assert line in shown
