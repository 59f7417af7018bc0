"""Radios that fail in one direction: the faults `mute_s` and `deaf_s`, and outages of one ordered pair."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import pytest
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.evaluation.report import summary
from swarm_consensus.evaluation.weaker import weaker
from swarm_consensus.network.channel import Outage
from swarm_consensus.robot.messages import STOP, TickOutput
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.fingerprint import fingerprint_of
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.refit import grown
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld

ROBOTS = [{"name": name, "vehicle": "rover", "position_m": [i, 0]} for i, name in enumerate("abc")]
ALL = ("bc", "ac", "ab")
MUTE = {"robot": "b", "mute_s": 1}


def world(*faults: dict[str, Any], **changes: Any) -> Scenario:
    return parse_values(
        small_world(robots=ROBOTS, faults=list(faults), **{"duration_s": 4, "radio": {"range_m": 8}} | changes)
    )


def heard(scenario: Scenario, *outages: Outage) -> list[tuple[str, ...]]:
    """Return whom each robot receives at each tick."""
    robots = place(scenario, np.random.default_rng(0))
    engine = Engine(scenario, robots, KinematicWorld(scenario, robots), np.random.default_rng(0))
    engine.outages += outages
    ticks = []
    while not engine.done:
        ticks.append(tuple(b"".join(each.frames).decode() for each in engine.begin()))
        engine.finish([TickOutput(STOP, name.encode(), None) for name in "abc"])
    return ticks


@pytest.mark.parametrize(("key", "during"), [("mute_s", ("c", "ac", "a")), ("deaf_s", ("bc", "", "ab"))])
def test_a_radio_fault_drops_one_direction_from_its_start_to_its_end(key: str, during: tuple[str, ...]) -> None:
    # 20 Hz, and a frame arrives one tick after it is sent
    assert heard(world({"robot": "b", key: 1, "until_s": 2}))[1:] == [ALL] * 20 + [during] * 20 + [ALL] * 39
    assert heard(world({"robot": "b", key: 0}))[1:] == [during] * 79


@pytest.mark.parametrize("share", [0.0, 0.2])
def test_one_way_loss_affects_only_its_pair_and_no_other_random_draw(share: float) -> None:
    lossy = world(radio={"range_m": 8, "loss": share, "jitter_s": 0.1})
    loss = np.zeros((3, 3))
    loss[0, 1] = 0.7
    plain, one_way = heard(lossy), heard(lossy, Outage(0.0, math.inf, np.zeros(3, dtype=int), loss))
    assert [(a, b.replace("a", ""), c) for a, b, c in plain] == [(a, b.replace("a", ""), c) for a, b, c in one_way]
    assert 12 <= sum("a" in b for _, b, _ in one_way) <= 36  # 30 % of 79, within 3 standard deviations


@pytest.mark.slow
def test_a_mute_robot_is_reported_like_one_behind_a_partition() -> None:
    scenario = world(MUTE, expect={"connected": True})
    verdict = sc.Simulation(scenario).run()
    [connected] = [each for each in verdict.expectations if each.name == "connected"]
    assert connected.held
    assert connected.detail.endswith("packet loss partitioned the network, first at 2.05 s: b")
    assert summary(scenario).endswith("b is mute from 1 s on.")
    assert [note.split(":")[0] for note in weaker(scenario)] == ["faults[0] lasts longer than control.lost_after_s"]
    assert weaker(world(MUTE | {"until_s": 2})) == ()


def test_radio_faults_may_overlap_with_a_crash_and_leave_the_fingerprint_alone() -> None:
    faulty = world({"robot": "b", "crash_s": 0.5, "restart_s": 3}, MUTE, {"robot": "b", "deaf_s": 2})
    robots = place(faulty, np.random.default_rng(0))
    assert fingerprint_of(faulty, robots) == fingerprint_of(world(), robots)


def test_a_brief_radio_fault_keeps_its_length_in_a_slower_world() -> None:
    [fault] = grown(world(MUTE | {"until_s": 2}), 1.0, 3.0, upwards=False).faults
    assert (fault.mute_s, fault.until_s) == (3.0, 4.0)
