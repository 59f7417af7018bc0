"""Right of way for robots that users' programs drive, judged by ground truth under packet loss."""

from __future__ import annotations

import math

import numpy as np
import pytest
import shapely
from experiments.external_traffic import NEAR, DrivenWorld, Program, traded
from follower import PurePursuit, path_through

from swarm_consensus.robot.messages import STOP, ExternalInput, Goal, Odometry, VelocityCommand
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.systems.right_of_way import component
from swarm_consensus.systems.right_of_way.messages import FIXED, MotionPlan, encode

EXTERNAL = "mission: {behaviour: external}\n"
DOOR = """obstacles:
  - {polygon_m: [[0, -6], [0.2, -6], [0.2, -0.55], [0, -0.55]]}
  - {polygon_m: [[0, 0.55], [0.2, 0.55], [0.2, 6], [0, 6]]}
"""


def _world(starts: dict, programs: dict, rest: str = EXTERNAL, seconds: int = 40, far: int = 6) -> DrivenWorld:
    """Return a world whose robots face the origin; one that starts at an altitude is a multirotor."""
    text = f"file_version: 1\nname: w\nbounds_m: [[-6, -6], [{far}, 6]]\nduration_s: {seconds}\n"
    text += f"radio: {{range_m: 40, loss: 0.2, delay_s: 0.05}}\n{rest}robots:\n"
    for name, at in starts.items():
        vehicle, heading = "rover" if len(at) == 2 else "multirotor", round(math.atan2(-at[1], -at[0]), 2)
        text += f"  - {{name: {name}, vehicle: {vehicle}, position_m: {list(at)}, heading_rad: {heading}}}\n"
    return DrivenWorld(parse(text, "w"), programs, 0)


def _along(*points: tuple[float, float], speed: float = 0.5, holonomic: bool = False) -> Program:
    return Program(PurePursuit(path_through(points), speed, holonomic=holonomic))


def _run(world: DrivenWorld, *goals: tuple[float, float]) -> tuple[np.ndarray, set[tuple[str, str]]]:
    """Run until the first robots are at `goals`. Return the true tracks, (n, ticks, 2), and who waited for whom."""
    tracks, waited = [], set()
    for statuses in world.ticks():
        tracks.append(world.positions)
        named = zip(world.names, statuses, strict=True)
        waited |= {(name, status.detail) for name, status in named if status.reason is Reason.WAITING}
        if goals and np.linalg.norm(tracks[-1][: len(goals)] - goals, axis=1).max() < NEAR:
            break
    else:
        assert not goals, f"the robots are at {tracks[-1].round(2).tolist()}"
    assert not world.physics.contacts
    return np.stack(tracks, axis=1), waited


@pytest.fixture
def announced(monkeypatch: pytest.MonkeyPatch) -> list[MotionPlan]:
    """The plans that robots under way send."""
    plans: list[MotionPlan] = []

    def noted(plan: MotionPlan, rate: int) -> bytes:
        plans.extend([plan] if plan.rank != FIXED else [])
        return encode(plan, rate)

    monkeypatch.setattr(component, "encode", noted)
    return plans


@pytest.mark.release
@pytest.mark.parametrize(
    ("vehicle", "count", "seed"),  # with seed 1 the programs plan again every second; with seed 2 one robot runs go_to
    [("rover", 2, 0), ("rover", 4, 2), ("jackal", 2, 0), ("jackal", 4, 1), ("turtlebot", 2, 1), ("turtlebot", 4, 0)],
)
def test_robots_trade_places_through_a_door(vehicle: str, count: int, seed: int) -> None:
    run = traded("door", vehicle, count, seed)
    assert (run.time < math.inf, run.contacts) == (True, 0)


@pytest.mark.release
@pytest.mark.parametrize(
    ("vehicle", "count", "seed", "until"),  # with plans, these runs take 25, 36 and 61 s
    [("rover", 2, 0, 45.0), ("jackal", 4, 1, 50.0), ("turtlebot", 2, 1, 80.0)],
)
def test_without_plans_they_jam_but_do_not_touch(vehicle: str, count: int, seed: int, until: float) -> None:
    run = traded("door", vehicle, count, seed, sends_plans=False, until=until)
    assert (run.time, run.contacts) == (math.inf, 0)


@pytest.mark.release
def test_plan_without_conflict_changes_nothing() -> None:
    def tracks(sends_plan: bool) -> np.ndarray:
        followers = [PurePursuit(path_through([(x, y), (0, 2 * y), (-x, y)]), 0.5) for x, y in ((-2, 1), (2, -1))]
        programs = {name: Program(each, None, sends_plan) for name, each in zip("ab", followers, strict=True)}
        return _run(_world({"a": (-2, 1), "b": (2, -1)}, programs), (2, 1), (-2, -1))[0]

    assert np.array_equal(tracks(True), tracks(False))


@pytest.mark.slow
def test_robot_announces_the_users_path_and_speed_and_keeps_its_rank(announced: list[MotionPlan]) -> None:
    corners = [(-4, 0), (-2, 0), (-2, 3), (2, 3)]
    program = _along(*corners, speed=0.3)

    def republishing(odometry: Odometry, rate: int) -> ExternalInput:
        return ExternalInput(program(odometry, rate).command, None if odometry.tick % rate else program.follower.path)

    _run(_world({"a": (-4, 0), "b": (5, -5)}, {"a": republishing}, seconds=4))
    trajectory = np.array(announced[-1].trajectory)
    assert shapely.distance(shapely.LineString(corners), shapely.points(trajectory[:, 1:])).max() < 0.05
    assert shapely.LineString(trajectory[:, 1:]).length / np.ptp(trajectory[:, 0]) == pytest.approx(0.3, rel=0.02)
    assert len(announced) > 4
    assert len({plan.rank for plan in announced}) == 1


@pytest.mark.parametrize(
    ("corners", "end"),
    [
        ([(-3, 3), (3, 3)], (-0.41, 3.0)),  # through the wall: it ends at the clearance of 0.41 m
        ([(-3, 3), (-0.25, 3), (-0.25, 1)], (-0.41, 1.0)),  # too close to the wall
        ([(-3, 3), (-3, 0), (900, 0)], (44.7, 0.0)),  # 18,000 poses: 0.7 m driven, and 50 m announced
    ],
)
def test_announcement_ends_where_the_robot_can_get(corners: list, end: tuple, announced: list[MotionPlan]) -> None:
    _run(_world({"a": (-3, 3), "b": (5, -5)}, {"a": _along(*corners)}, DOOR + EXTERNAL, seconds=2, far=1000))
    assert announced[-1].trajectory[-1][1:] == pytest.approx(end, abs=0.25)
    assert announced[-1].stays == (end[0] < 0.0)


@pytest.mark.slow
def test_robot_waits_on_its_own_path_at_a_crossing() -> None:
    programs = {"a": _along((-2, 0), (2, 0)), "b": _along((0, -2), (0, 3))}
    tracks, waited = _run(_world({"a": (-2, 0), "b": (0, -2)}, programs), (2, 0), (0, 3))
    assert waited == {("b", "a")}  # the shorter trip goes first
    assert max(np.abs(tracks[0, :, 1]).max(), np.abs(tracks[1, :, 0]).max()) < 0.1


@pytest.mark.release
@pytest.mark.parametrize("altitude", [(), (1.0,)], ids=["rovers", "multirotors"])
def test_robot_makes_way_head_on_and_returns_to_its_plan(altitude: tuple) -> None:
    flies = bool(altitude)
    programs = {"a": _along((-2, 0), (2, 0), holonomic=flies), "b": _along((2, 0), (-4, 0), holonomic=flies)}
    tracks, waited = _run(_world({"a": (-2, 0, *altitude), "b": (2, 0, *altitude)}, programs), (2, 0), (-4, 0))
    assert waited == {("b", "a")}
    assert np.abs(tracks[0, :, 1]).max() < 0.1
    assert np.abs(tracks[1, tracks[1, :, 0] < -2.5, 1]).max() < 0.2


@pytest.mark.slow
@pytest.mark.parametrize("last", [ExternalInput(STOP), ExternalInput()], ids=["zero", "stale"])
def test_robot_that_makes_way_stops_with_its_program(last: ExternalInput) -> None:
    programs = {"a": _along((-2, 0), (2, 0)), "b": _along((2, 0), (-4, 0))}
    world = _world({"a": (-2, 0), "b": (2, 0)}, programs, seconds=10)
    next(statuses for statuses in world.ticks() if statuses[1].reason is Reason.WAITING and world.positions[1, 1] != 0)
    world.programs["b"] = lambda *_: last
    track = _run(world)[0][1]
    assert np.ptp(track[15:], axis=0).max() < 0.01  # from 0.75 s on; a command is valid for 0.5 s


@pytest.mark.release
def test_detour_around_a_robot_without_a_plan_skips_no_loop() -> None:
    corners = [(-3, 0), (2, 0), (2, 1.5), (-3, 1.5)]
    turning = ExternalInput(VelocityCommand(np.zeros(3), 0.01))
    world = _world({"a": (-3, 0), "b": (-0.5, 0)}, {"a": _along(*corners), "b": lambda *_: turning})
    tracks, _ = _run(world, (-3, 1.5))
    assert tracks[0, :, 0].max() > 1.7
    assert np.ptp(tracks[1], axis=0).max() < 0.01


@pytest.mark.release
def test_goals_get_right_of_way_and_a_robot_that_has_arrived_stays() -> None:
    def to(x: float, y: float, at_s: int) -> object:
        return lambda odometry, rate: ExternalInput(goal=Goal(x, y) if odometry.tick == at_s * rate else None)

    programs = {"a": to(3, 0, 6), "b": to(-4, 0, 6), "c": to(-2.5, 0, 1)}  # c rests on the shortest path of b
    world = _world({"a": (-1.5, 0), "b": (1.7, 0), "c": (-2.5, 1)}, programs, DOOR + EXTERNAL)
    tracks, waited = _run(world, (3, 0), (-4, 0), (-2.5, 0))
    assert ("b", "a") in waited
    assert np.ptp(tracks[2, 120:], axis=0).max() < 0.01


@pytest.mark.release
def test_external_robot_shares_a_door_with_a_robot_on_a_route() -> None:
    mission = "mission: {behaviour: go_to, routes_m: {b: [[-3, -2], [3, -2]]}}\nexternal: {robots: [a]}\n"
    world = _world({"a": (-2, 0), "b": (2, 0)}, {"a": _along((-2, 0), (2, 0), (3, 2))}, DOOR + mission, seconds=60)
    tracks, waited = _run(world, (3, 2), (3, -2))
    assert waited
    assert tracks[1, :, 0].min() < -2.5
