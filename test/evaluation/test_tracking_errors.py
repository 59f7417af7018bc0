"""A vehicle that exceeds its tracking error bound is counted, on the ground truth."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace
from typing import Any, cast

import numpy as np
import pytest

from swarm_consensus.evaluation.tracking_errors import TrackingErrorJudge
from swarm_consensus.evaluation.verdict import from_json
from swarm_consensus.robot.messages import Status
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse

WORLD = """\
file_version: 1
name: windy
bounds_m: [[-20, -20], [20, 20]]
altitude_m: [1, 20]
radio: {range_m: 60}
robots:
  - {name: a, vehicle: copter_450, position_m: [0, 0, 6]}
mission: {behaviour: go_to, goal_m: [6, 0]}
duration_s: 4
"""
STILL = np.zeros(3)
# it trails 2 m behind where it would come to rest, and may stray 0.5 m from the line between
TRAILING = Status("moving", np.array([2.0, 0.0, 6.0]), STILL, STILL, (), (), (), 0, tail=np.array([0.0, 0.0, 6.0]))


def judged(
    position: list[float], status: Status | None = TRAILING, alive: bool = True
) -> tuple[list[str], dict[str, Any]]:
    said: list[str] = []
    judge = TrackingErrorJudge(
        place(parse(WORLD, ""), np.random.default_rng(0)), 1.0, lambda _, what: said.append(what)
    )
    judge.look(cast("Any", SimpleNamespace(status=(status,), alive=np.array([alive]))))
    judge.observe(np.array([[position]]), 0.05)
    return said, judge.metrics()["strayed"]


@pytest.mark.parametrize("position", [[0.0, 0.0, 6.0], [1.0, 0.5, 6.0], [2.5, 0.0, 6.0], [1.0, 0.0, 5.5]])
def test_a_body_near_its_segment_strays_not(position: list[float]) -> None:
    assert judged(position) == ([], {"robots": 0, "most_m": 0.0})


def test_a_body_off_its_segment_is_counted_with_how_far() -> None:
    said, found = judged([1.0, 0.8, 6.0])
    assert said == ["a exceeds its tracking error bound"]
    assert found == {"robots": 1, "most_m": pytest.approx(0.3)}


def test_the_event_of_a_displaced_robot_includes_its_status() -> None:
    off = replace(TRAILING, mode="3.0 m off its reference")
    assert judged([1.0, 3.0, 6.0], off)[0] == ["a exceeds its tracking error bound (3.0 m off its reference)"]


def test_who_is_not_where_it_was_told_to_be_is_not_asked() -> None:
    assert judged([1.0, 9.0, 6.0], alive=False)[1]["robots"] == 0
    assert judged([1.0, 9.0, 6.0], None)[1]["robots"] == 0  # over the air it tells only some ticks
    assert judged([1.0, 9.0, 6.0], replace(TRAILING, armed="disarmed"))[1]["robots"] == 0


def test_only_wind_beyond_the_data_makes_a_run_with_strays() -> None:
    calm = judged_run(parse(WORLD, ""), 0)
    assert calm.metrics["strayed"] == {"robots": 0, "most_m": 0.0}
    windy = judged_run(parse(WORLD + "gusts: [{from_s: 1, until_s: 4, push_m_s2: [0, 6]}]", ""), 0)
    assert windy.metrics["strayed"]["robots"] == 1
    small = judged_run(parse(WORLD.replace("copter_450", "multirotor"), ""), 0)
    assert "strayed" not in small.metrics


def test_a_verdict_without_the_number_still_opens() -> None:
    stored = b'{"scenario": "old", "seed": 0, "expectations": [], "metrics": {"robots": 1}}'
    assert from_json(stored).held
