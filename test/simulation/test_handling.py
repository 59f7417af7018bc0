"""What people do to simulated robots: shutting down, carrying, replacing the computer, and notices."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import pytest
from engines import BULLET, MUJOCO
from small_world import small_world

from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.fleet import site_paths
from swarm_consensus.evaluation.replay import replay
from swarm_consensus.robot.admission.membership import LEAVE_S
from swarm_consensus.robot.admission.notices import NoticeOutcome
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.run.api.simulation import Simulation
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options, Physics
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.placement import as_placed
from swarm_consensus.simulation.engine import Engine, PowerEvent

ANYWHERE = {"starts": "anywhere", "rate_hz": 10, "lost_after_s": 2, "absent_after_s": 2}


def rovers(count: int, **last: Any) -> list[dict[str, Any]]:
    robots = [{"name": name, "vehicle": "rover", "position_m": [2 * i, 0]} for i, name in enumerate("abcd"[:count])]
    return [*robots[:-1], robots[-1] | last]


def engine_of(physics: Physics = "kinematic", **changes: Any) -> Engine:
    options = Options(small_world(**{"duration_s": 60, "control": ANYWHERE} | changes), physics=physics)
    return make_engine(options, resolve(options))


def idle(engine: Engine, ticks: int) -> list[PowerEvent]:
    """Advance an engine whose robots do nothing, and return its power events."""
    events = []
    for _ in range(ticks):
        engine.begin()
        events += engine.events
        engine.finish([None] * len(engine.robots))
    return events


def advance(loop: TickLoop, seconds: float) -> None:
    for _ in range(round(seconds * loop.engine.scenario.control.rate_hz)):
        loop.step()


def test_a_running_robot_is_not_carried_and_one_off_the_site_is_not_started() -> None:
    engine = engine_of()
    with pytest.raises(InputError, match="rover is running; switch it off before carrying it"):
        engine.carry(0, None)
    engine.switch_off(0)
    engine.carry(0, None)
    with pytest.raises(InputError, match="rover is off the site; carry it back"):
        engine.switch_on(0)


@pytest.mark.parametrize("physics", ["kinematic", BULLET, MUJOCO])
@pytest.mark.parametrize("vehicle", ["rover", "outdoor_rover", "multirotor", "copter_450"])
def test_a_carried_robot_rests_where_it_is_put_and_touches_nothing_off_the_site(physics: Physics, vehicle: str) -> None:
    flies = "rover" not in vehicle
    robots = [
        {"name": name, "vehicle": vehicle, "position_m": [x, 0, 4][: 2 + flies]} for name, x in (("a", -4), ("b", 4))
    ]
    engine = engine_of(physics, robots=robots, altitude_m=[0.6, 8], control=ANYWHERE | {"margin_m": 0.2})
    for _ in range(3):  # so that the vehicles move, and have a last command
        engine.world.step(np.array([[0.5, 0.0, 0.0, 0.3]] * 2))
    for robot in (0, 1):
        engine.switch_off(robot)
        engine.carry(robot, None)
    idle(engine, 3)
    assert (engine.truth.position[:, 0] > 10.0).all()  # the fence
    engine.carry(0, [1.0, -5.0], 2.0)
    idle(engine, 5)
    assert engine.truth.position[0, :2] == pytest.approx([1.0, -5.0], abs=0.01)
    assert engine.truth.position[0, 2] < 0.5
    assert heading_of(engine.truth.orientation[0]) == pytest.approx(2.0, abs=0.01)
    engine.switch_on(0)
    for _ in range(20):
        engine.world.step(np.array([[0.0, 0.0, 0.5, 0.0] if flies else [0.5, 0.0, 0.0, 0.0]] * 2))
    moved = engine.world.truth().position[0] - engine.truth.position[0]
    direction = [0.0, 0.0, 1.0] if flies else [math.cos(2.0), math.sin(2.0), 0.0]
    assert moved @ direction > 0.3
    assert engine.world.contacts == []
    engine.world.close()


def test_a_scanner_sees_a_switched_off_robot_until_it_is_removed() -> None:
    vehicles = {"seeing": {"kind": "rover", "like": "turtlebot", "scanner": {"range_m": 100, "beams": 3600}}}
    faults = [{"robot": "b", "crash_s": 0, "removed_s": 1}]
    robots = [{"name": "a", "vehicle": "seeing", "position_m": [0, 0]}, rovers(2)[1]]
    engine = engine_of(vehicles=vehicles, robots=robots, faults=faults)
    assert engine.scanners is not None
    idle(engine, 9)
    assert np.isfinite(engine.scanners.latest(0)[0].ranges).any()
    idle(engine, 9)
    assert not np.isfinite(engine.scanners.latest(0)[0].ranges).any()


def test_delayed_odometry_never_reports_the_place_before_carrying() -> None:
    faults = [{"robot": "b", "crash_s": 0.5, "restart_s": 1, "position_m": [5, 5]}]
    engine = engine_of(robots=rovers(2, sensors={"delay_s": 0.1}, speed_m_s=0.1), faults=faults)
    idle(engine, 10)
    tick_input = engine.begin()[1]
    assert tick_input is not None
    assert tick_input.odometry is not None
    assert tick_input.odometry.position[:2] == pytest.approx([5, 5], abs=0.05)


def test_a_wrong_frame_rotates_and_shifts_the_odometry() -> None:
    sensors = {"frame_offset_m": [1, 0], "frame_rotation_rad": math.pi / 2}
    tick_input = engine_of(robots=rovers(2, sensors=sensors)).begin()[1]
    assert tick_input is not None
    assert tick_input.odometry is not None
    assert tick_input.odometry.position[:2] == pytest.approx([1, 2], abs=0.05)  # it stands at [2, 0]
    assert heading_of(tick_input.odometry.orientation) == pytest.approx(math.pi / 2, abs=0.05)


@pytest.mark.parametrize(
    ("starts", "stop", "fresh"),
    [("anywhere", "shutdown_s", True), ("anywhere", "crash_s", False), ("file", "shutdown_s", False)],
)
def test_only_a_start_after_a_clean_shutdown_is_fresh(starts: str, stop: str, fresh: bool) -> None:
    faults = [{"robot": "rover", stop: 1, "restart_s": 6}]
    engine = engine_of(control=ANYWHERE | {"starts": starts}, faults=faults)
    assert idle(engine, 61) == [PowerEvent(0, on=False), PowerEvent(0, on=True, first=fresh)]


def test_a_robot_that_does_not_leave_loses_power_after_the_time_allowed() -> None:
    engine = engine_of()
    engine.shut_down(0)
    assert idle(engine, round(10 * LEAVE_S)) == []
    assert idle(engine, 1) == [PowerEvent(0, on=False)]


@pytest.mark.slow
def test_a_robot_leaves_early_keeps_its_disk_and_loses_it_with_its_computer() -> None:
    disks = Disks()
    loop = TickLoop(engine_of(robots=rovers(3)), disks=disks)
    engine = loop.engine
    advance(loop, 2)
    disks.files[2].save("mark", b"kept")
    for new_computer in (False, True):
        engine.shut_down(2)
        advance(loop, LEAVE_S / 2)
        assert not engine.alive[2]
        engine.switch_on(2, new_computer=new_computer)
        advance(loop, 2)
        assert disks.files[2].load("mark") == (None if new_computer else b"kept")


@pytest.mark.slow
@pytest.mark.parametrize("security", [None, {"seal": "identity"}])
def test_notices_are_answered_and_a_retired_robot_is_switched_off(security: dict[str, str] | None) -> None:
    loop = TickLoop(engine_of(robots=rovers(3), security=security))
    engine = loop.engine
    advance(loop, 2)
    refused, accepted = engine.notify("away", 1, [0]), engine.notify("retire", 2, [0])
    advance(loop, LEAVE_S)
    assert (refused.outcome, accepted.outcome) == (NoticeOutcome.RUNNING, NoticeOutcome.DONE)
    assert engine.alive.tolist() == [True, True, False]


def test_an_added_robot_is_off_the_site_until_it_joins_and_carrying_is_no_travel() -> None:
    world = small_world(robots=rovers(3, added=True, joins_s=1), control=ANYWHERE, armed=False)
    sim = Simulation(world)
    verdict, series = sim.run(), sim.series()
    assert series["carried"].tolist() == [[0, 2, 1], [10, 2, 0]]
    assert np.isnan(site_paths(series)[:, 2, 0]).tolist() == [True] * 11 + [False] * 9
    assert verdict.metrics["path_length_m"]["c"] < 0.1
    assert [each.what for each in verdict.events if each.time == 1.0][:2] == ["c joins", "c is put down at [4.0, 0.0]"]
    placed = as_placed(sim.scenario, sim._engine.robots)
    assert replay(placed, verdict, series)["carried"] == [[0.0, 2, 1], [1.0, 2, 0]]


@pytest.mark.release
@pytest.mark.parametrize(("autopilot", "vehicle"), [("ardupilot", "copter_450"), ("px4", "px4_quad")])
def test_a_drone_of_a_sortie_is_carried_with_its_autopilot_off_and_then_flies(autopilot: str, vehicle: str) -> None:
    world = small_world(
        robots=[{"name": "drone", "vehicle": vehicle, "position_m": [-5, 0, 4]}],
        altitude_m=[1.5, 10],
        control=ANYWHERE | {"margin_m": 0.2},
        sortie={"autopilot": autopilot},
        faults=[{"robot": "drone", "shutdown_s": 16, "removed_s": 20, "restart_s": 22, "position_m": [5, 5]}],
        mission={"behaviour": "go_to", "goal_m": [0, 0]},
        expect={"contacts": 0, "arrived_within_m": 1},
        duration_s=48,
    )
    sim = Simulation(world)
    assert sim.run().held, str(sim.verdict())
    path = sim.series()["path"][:, 0]
    assert path[159, 2] > 1.5
    assert path[200:221, 2].max() < 0.5
    assert path[220, :2] == pytest.approx([5, 5])
