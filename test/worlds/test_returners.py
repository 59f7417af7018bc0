"""Robots that restart after a crash rejoin the swarm and avoid robots that failed in the meantime."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest
from experiments.safety import deadly_run, late_run

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.robot.admission.roll_call import RollCall
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.peers.state_relay import StateRelay
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse

WORLD = """
file_version: 1
name: returner
description: One dies on the way of another, which was switched off and comes back.
bounds_m: [[-8, -5], [8, 5]]
radio: {range_m: 14.0, loss: 0.2, delay_s: 0.1}
robots:
  - {name: back, vehicle: rover, position_m: [-3, 0]}
  - {name: dead, vehicle: rover, position_m: [0, -2]}
  - {group: rover, vehicle: rover, count: 4, spawn: {polygon_m: [[-4, 2], [4, 2], [4, 4], [-4, 4]], spacing_m: 1.2}}
mission: {behaviour: go_to, goals_m: {back: [4, 0], dead: [0, 0], rover_1: [-3, 3],
                                     rover_2: [-1, 3], rover_3: [1, 3], rover_4: [3, 3]}}
faults: [{robot: dead, crash_s: 11}, {robot: back, crash_s: 0.5, restart_s: 19}]
expect: {links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 1.0, by_s: 58}
duration_s: 60
"""


def ran(seed: int) -> Verdict:
    return judged_run(parse(WORLD, "returner.yaml"), seed)


def contacts(verdict: Verdict) -> int:
    return next(int(each.value) for each in verdict.expectations if each.name == "contacts")


@pytest.mark.slow
def test_restarted_robot_goes_around_a_failed_robot() -> None:
    verdict = ran(0)
    assert verdict.held, [each for each in verdict.expectations if not each.held]


@pytest.mark.release
def test_restarted_robot_collides_if_it_knows_only_the_live_robots(monkeypatch: pytest.MonkeyPatch) -> None:
    note = Neighbours._note_known

    def living_only(self: Any) -> None:
        note(self)
        census = self.census
        census.heard, census.placed = census.running, tuple(census.running)
        census.unknown = tuple(robot for robot in census.unknown if robot not in self.lost)

    monkeypatch.setattr(Neighbours, "_note_known", living_only)
    is_news = StateRelay._is_news
    monkeypatch.setattr(StateRelay, "_is_news", lambda self, each: each in self._peers.heard and is_news(self, each))
    monkeypatch.setattr(RollCall, "_may_go", lambda self, dead, tick: self._knows_all or bool(dead))  # or it would wait
    assert contacts(ran(0)) > 0


FALLEN = """
file_version: 1
name: fallen
description: A multirotor falls, gets its power back on the ground, and goes on in the air.
bounds_m: [[-5, -4], [5, 4]]
radio: {range_m: 7.0, loss: 0.1}
robots:
  - {name: fallen, vehicle: multirotor, position_m: [-2, 0, 1]}
  - {group: rover, vehicle: rover, count: 2, spawn: {polygon_m: [[-4, -3], [0, -3], [0, 3], [-4, 3]], spacing_m: 1}}
mission: {behaviour: coverage}
faults: [{robot: fallen, crash_s: 3, restart_s: 6}]
expect: {connected: true, contacts: 0, inside_fence: true}
duration_s: 16
"""


@pytest.mark.release
def test_a_multirotor_takes_off_from_where_it_fell(monkeypatch: pytest.MonkeyPatch) -> None:
    altitude: list[float] = []
    observe = Monitor.observe

    def noting(self: Monitor, path: np.ndarray) -> None:
        altitude.extend(path[:, 0, 2])
        observe(self, path)

    monkeypatch.setattr(Monitor, "observe", noting)
    verdict = judged_run(parse(FALLEN, "fallen.yaml"), 0)
    assert verdict.held, [each for each in verdict.expectations if not each.held]
    assert min(altitude) < 0.05
    assert altitude[-1] > 0.3  # the minimum altitude; behaviours without a goal keep the current altitude


LOW = """
file_version: 1
name: low
description: A multirotor falls and comes back below the top of a wall that it started above.
bounds_m: [[-6, -4], [6, 4]]
altitude_m: [0.3, 3.0]
obstacles: [{polygon_m: [[0, -4], [0.3, -4], [0.3, 4], [0, 4]], height_m: 1.0}]
radio: {range_m: 12}
robots:
  - {name: ahead, vehicle: multirotor, position_m: [%d, 0, 1.8]}
  - {name: left, vehicle: multirotor, position_m: [3, 2, 1.8]}
  - {name: right, vehicle: multirotor, position_m: [3, -2, 1.8]}
  - {name: fallen, vehicle: multirotor, position_m: [-3, 0, 1.8]}
faults: [{robot: fallen, crash_s: 0.5, restart_s: 2}]
duration_s: 22
"""
DECIDED = """
mission: {behaviour: rendezvous}
security: {}
decisions: [{name: meeting, about: meeting_point}]
expect: {contacts: 0, met_within_m: 3.0, by_s: 21}
"""
LED = """
mission: {behaviour: follow, leader: ahead, goal_m: [3, 0, 1.8]}
expect: {contacts: 0, arrived_within_m: 3.0, by_s: 21}
"""


@pytest.mark.release
@pytest.mark.parametrize(("ahead", "bound"), [(3, DECIDED), (-1, LED)])
def test_a_multirotor_that_fell_gets_over_a_wall_again(ahead: int, bound: str) -> None:
    verdict = judged_run(parse(LOW % ahead + bound, "low.yaml"), 0)
    assert verdict.held, [each for each in verdict.expectations if not each.held]


BESIDE = """
file_version: 1
name: beside
description: A multirotor gets its power back right beside a wall that blocks the radio.
bounds_m: [[-5, -4], [5, 4]]
obstacles: [{polygon_m: [[0, -4], [0.4, -4], [0.4, 0], [0, 0]]}]
radio: {range_m: 8, walls: block, loss: 0.2, delay_s: 0.1}
robots:
  - {name: back, vehicle: multirotor, position_m: [-0.3, -2, 1]}
  - {group: rover, vehicle: rover, count: 2, spawn: {polygon_m: [[-4, -2], [-3, -2], [-3, 2], [-4, 2]], spacing_m: 1}}
mission: {behaviour: rendezvous, goal_m: [-3, 0, 1]}
faults: [{robot: back, crash_s: 0.1, restart_s: 2}]
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 1.5, by_s: 14}
duration_s: 15
"""


@pytest.mark.release
def test_restarted_robot_leaves_a_wall_that_blocks_all_its_links() -> None:
    verdict = judged_run(parse(BESIDE, "beside.yaml"), 0)
    assert verdict.held, [each for each in verdict.expectations if not each.held]


@pytest.mark.release
@pytest.mark.parametrize("seed", range(4))
def test_no_random_run_with_crashes_violates_a_guarantee(seed: int) -> None:
    verdict = deadly_run(seed)
    assert verdict.held, [each for each in verdict.expectations if not each.held]


@pytest.mark.release
@pytest.mark.parametrize("seed", range(6))
def test_no_random_run_with_late_joiners_violates_a_guarantee(seed: int) -> None:
    assert [each.name for each in late_run(seed).expectations if not each.held] == []
