"""Time slicing frees two robots whose line of sight is caught between two wall ends."""

from __future__ import annotations

from unittest import mock

import numpy as np
import pytest

from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.motion.behaviour import PreferredVelocity
from swarm_consensus.motion.deadlock.time_slicing import TimeSlicing
from swarm_consensus.robot.guidance import steps
from swarm_consensus.robot.guidance.traffic import TrafficRules
from swarm_consensus.robot.shaping import MotionProposal
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse

APART = 200  # tick until which both robots stretch the link from their rooms
WORLD = """
file_version: 1
name: doors
bounds_m: [[-4, -6], [4, 6]]
obstacles:
  - {polygon_m: [[-4, 1.8], [-1.5, 1.8], [-1.5, 2], [-4, 2]], height_m: 2}
  - {polygon_m: [[0.3, 1.8], [4, 1.8], [4, 2], [0.3, 2]], height_m: 2}
  - {polygon_m: [[-4, -2], [-0.3, -2], [-0.3, -1.8], [-4, -1.8]], height_m: 2}
  - {polygon_m: [[1.5, -2], [4, -2], [4, -1.8], [1.5, -1.8]], height_m: 2}
radio: {range_m: 9, walls: block, loss: 0.1, delay_s: 0.05}
robots:
  - {name: north, vehicle: rover, position_m: [0, 2.5], heading_rad: 1.5708}
  - {name: south, vehicle: rover, position_m: [0, -2.5], heading_rad: 1.5708}
mission: {behaviour: go_to, goals_m: {north: [-0.7, 0], south: [0.7, 0]}}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 0.5, by_s: 58}
duration_s: 60
"""


class Torn(TrafficRules):
    """Stretches its link at first: the northern robot moves east, the southern one west."""

    def apply(self, proposal: MotionProposal) -> None:
        super().apply(proposal)
        east = 0.5 if proposal.now.here.numbers[1] > 0.0 else -0.5
        if proposal.now.tick < APART:
            proposal.preferred = PreferredVelocity(np.array([east, 0.0]), arrived=False)


def ran() -> Verdict:
    with mock.patch.object(steps, "TrafficRules", Torn):
        return judged_run(parse(WORLD, "doors"), 0)


@pytest.mark.release
@pytest.mark.source
def test_time_slicing_resolves_a_line_of_sight_deadlock() -> None:
    verdict = ran()
    assert verdict.held, [each for each in verdict.expectations if not each.held]


@pytest.mark.release
@pytest.mark.source
def test_robots_stay_deadlocked_without_time_slicing(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(TimeSlicing, "learn", lambda *_: None)
    assert [each.name for each in ran().expectations if not each.held] == ["arrived_within_m"]
