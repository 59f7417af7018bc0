"""Connectivity maintenance is off only if the scenario sets ``control.redundancy`` to 0."""

from __future__ import annotations

import msgspec
import pytest

from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario import ControlSection, Expect, Mission, Radio, Robot, Scenario
from swarm_consensus.scenario.checks import check

# two rovers with goals 8 m apart and a radio range of 4 m
APART = Scenario(
    file_version=1,
    name="apart",
    bounds_m=[[-6, -6], [6, 6]],
    radio=Radio(range_m=4.0),
    robots=[Robot(vehicle="rover", name=name, position_m=[x, 0.0]) for name, x in (("a", -1.0), ("b", 1.0))],
    mission=Mission(behaviour="go_to", goals_m={"a": [-4.0, 0.0], "b": [4.0, 0.0]}),
    expect=Expect(connected=True, contacts=0, arrived_within_m=0.3),
    duration_s=20.0,
)


def free(scenario: Scenario) -> Scenario:
    return msgspec.structs.replace(scenario, control=ControlSection(redundancy=0))


@pytest.mark.slow
def test_maintained_link_keeps_two_robots_in_range_despite_their_goals() -> None:
    verdict = judged_run(APART, 0)
    assert {e.name: e.held for e in verdict.expectations} == {
        "connected": True,
        "contacts": True,
        "arrived_within_m": False,
    }
    assert verdict.notes == ("stopped at the end: a (blocked by link b), b (blocked by link a)",)
    assert "blocked by: link " in verdict.expectations[-1].detail


@pytest.mark.slow
def test_without_links_robots_reach_their_goals_and_the_verdict_notes_the_missing_guarantee() -> None:
    verdict = judged_run(free(APART), 0)
    assert {e.name: e.held for e in verdict.expectations} == {
        "connected": False,
        "contacts": True,
        "arrived_within_m": True,
    }
    assert verdict.notes == (
        "control.redundancy is 0: no links are maintained, so connectivity is not guaranteed",
        "stopped at the end: b (no quorum: in contact with 1 of 2 robots)",
    )


@pytest.mark.parametrize("redundancy", [1, 2])
def test_disconnected_start_is_valid_only_without_links(redundancy: int) -> None:
    places = zip(APART.robots, (-4.0, 4.0), strict=True)
    robots = [msgspec.structs.replace(robot, position_m=[x, 0.0]) for robot, x in places]
    far = msgspec.structs.replace(APART, robots=robots)
    assert check(free(far)) == []
    assert check(msgspec.structs.replace(far, control=ControlSection(redundancy=redundancy)))  # type: ignore[arg-type]
