"""The examples do what they say."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from swarm_consensus.errors import InputError
from swarm_consensus.robot.plugins.component import VelocityConstraint
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.loading import dump, parse

EXAMPLES = Path(__file__).parents[1] / "examples"


@pytest.mark.release
@pytest.mark.parametrize("path", sorted(EXAMPLES.glob("*.yaml")), ids=lambda path: path.stem)
def test_an_example_holds(path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(str(EXAMPLES))
    verdict = judged_run(load(path), 0)
    assert verdict.held, [each for each in verdict.expectations if not each.held]
    assert verdict.notes == ()
    assert min(verdict.metrics["path_length_m"].values()) > 1.0


@pytest.mark.release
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


@pytest.fixture
def spills(monkeypatch: pytest.MonkeyPatch) -> str:
    monkeypatch.syspath_prepend(str(EXAMPLES))
    return (EXAMPLES / "spills.yaml").read_text()


@pytest.mark.release
def test_one_robot_reports_the_spill_and_all_learn_of_it_through_the_log(spills: str) -> None:
    metrics = judged_run(parse(spills, ""), 0).metrics
    assert metrics["spills_known"] == [{"seen": seen, "reported": 1} for seen in (0, 1, 0)]
    assert 0.0 < metrics["spill_clearance_m"] < 1.0  # it goes round, and not far round


@pytest.mark.release
def test_without_its_constraint_the_robot_drives_through_the_spill(
    spills: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("spills.SpillAvoidance.constraints", lambda _: ())
    verdict = judged_run(parse(spills, ""), 0)
    assert [each.name for each in verdict.expectations if not each.held] == ["spills"]


@pytest.mark.release
@pytest.mark.parametrize(
    ("hook", "replacement", "message"),
    [
        ("SpillAvoidance.constraints", lambda _: [VelocityConstraint((1, 0), -1.0)], "a bound >= 0"),
        ("SpillAvoidance.constraints", lambda _: [VelocityConstraint((0, 0), 1.0)], "non-zero direction"),
        ("Reported.apply", lambda *_: 1 / 0, "state machine spills failed: "),
    ],
)
def test_an_invalid_constraint_or_a_failing_state_machine_stops_the_robots(
    spills, monkeypatch, hook, replacement, message
):
    monkeypatch.setattr(f"spills.{hook}", replacement)
    verdict = judged_run(parse(spills, ""), 0)
    assert message in verdict.notes[0]
    assert max(verdict.metrics["path_length_m"].values()) < 7.0  # of 10 m


def test_the_key_of_a_system_is_validated_with_its_line_and_survives_a_dump(spills: str) -> None:
    scenario = parse(spills, "")
    assert parse(dump(scenario), "") == scenario
    for old, new, start, line in (
        ("radius_m: 1}", "radius_m: wide}", "spills[0].radius_m is 'wide'", 15),
        ('Spills"}', 'Spills", options: {spills: []}}', "spills is also given in systems[0].options", 14),
    ):
        with pytest.raises(InputError) as refused:
            parse(spills.replace(old, new), "hall.yaml")
        (problem,) = refused.value.problems
        assert problem.startswith(f"hall.yaml: {start}")
        assert problem.endswith(f"(line {line})")


def test_the_page_about_behaviours_shows_the_example() -> None:
    shown = (EXAMPLES.parent / "docs" / "behaviours.md").read_text()
    code = (EXAMPLES / "orbit.py").read_text()
    for line in code[code.index("import numpy") :].splitlines():
        assert line in shown
