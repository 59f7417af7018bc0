"""Obstacles that are put down during a run, and radios that are cut."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest
from engines import BULLET, MUJOCO
from small_world import small_world

from swarm_consensus.robot.messages import TickOutput, VelocityCommand
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.options import Options, Physics
from swarm_consensus.scenario.reading.loading import dump, parse
from swarm_consensus.simulation.engine import Engine

FORWARD = TickOutput(VelocityCommand(np.array([0.5, 0.0, 0.0]), 0.0), b"", None)
ALONE = [{"name": "a", "vehicle": "rover", "position_m": [0, 0]}]


def engine_of(physics: Physics = "kinematic", **changes: Any) -> Engine:
    options = Options(small_world(**{"duration_s": 60} | changes), physics=physics)
    return make_engine(options, resolve(options))


def box(west: float) -> list[list[float]]:
    return [[west, -0.5], [west + 0.2, -0.5], [west + 0.2, 0.5], [west, 0.5]]


def drive(engine: Engine, ticks: int) -> None:
    for _ in range(ticks):
        engine.begin()
        engine.finish([FORWARD])


@pytest.mark.parametrize("physics", ["kinematic", BULLET, MUJOCO])
def test_a_robot_passes_a_removed_obstacle_and_hits_one_that_was_put_down(physics: Physics) -> None:
    engine = engine_of(physics, robots=ALONE)
    removed = engine.put_down(box(0.6), 0.5)
    drive(engine, 10)
    engine.take_away(removed)
    drive(engine, 1)
    before = engine.world.truth()
    engine.put_down(box(1.2), 0.5)
    assert np.array_equal(engine.world.truth().position, before.position)
    assert np.array_equal(engine.world.truth().velocity, before.velocity)
    drive(engine, 50)
    assert {(each.first, each.second) for each in engine.world.contacts} == {("a", "obstacle_1")}
    engine.world.close()


def test_a_scanner_sees_an_obstacle_from_when_it_is_put_down_until_it_is_removed() -> None:
    vehicles = {"scout": {"kind": "rover", "like": "rover", "scanner": {"noise_std_m": 0}}}
    engine = engine_of(vehicles=vehicles, robots=[ALONE[0] | {"vehicle": "scout"}])

    def nearest() -> float:
        for _ in range(4):
            engine.begin()
            engine.finish([None])
        return float(engine.scanners.latest(0)[0].ranges.min())

    assert nearest() == np.inf
    index = engine.put_down(box(1.0), 0.5)
    assert nearest() == pytest.approx(1.0, abs=1e-3)
    engine.take_away(index)
    assert nearest() == np.inf


def test_an_obstacle_that_is_removed_at_once_leaves_a_valid_world() -> None:
    engine = engine_of(robots=ALONE)
    engine.take_away(engine.put_down(box(1.0), 0.5))
    assert parse(dump(engine.scenario), "changed") == engine.scenario


def test_a_robot_whose_radio_is_cut_is_not_received_and_receives_nothing() -> None:
    robots = [{"name": name, "vehicle": "rover", "position_m": [i, 0]} for i, name in enumerate("abc")]
    engine = engine_of(robots=robots, radio={"range_m": 8})
    outputs = [TickOutput(FORWARD.command, name.encode(), None) for name in "abc"]

    def received() -> list[tuple[bytes, ...]]:
        engine.finish(outputs)
        return [each.frames for each in engine.begin()]

    engine.begin()
    engine.radio_cut = frozenset({1})
    assert received() == [(b"c",), (), (b"a",)]
    engine.radio_cut = frozenset()
    assert received() == [(b"b", b"c"), (b"a", b"c"), (b"a", b"b")]
