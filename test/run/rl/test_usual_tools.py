"""Copies of the environment, SuperSuit, TorchRL, and lidar ranges in observations."""

from __future__ import annotations

import copy
import math
import pickle
import sys
from types import SimpleNamespace
from typing import Any

import numpy as np
import pytest

import swarm_consensus as sc
from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.robot.presets import SCANNERS
from swarm_consensus.run.rl.policy import split
from swarm_consensus.run.rl.ranges import SectorRanges
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.vehicle import ScannerModel

pytest.importorskip("pettingzoo")

BOT = {"kind": "rover", "like": "rover", "speed_m_s": 0.4}
BOX = {"polygon_m": [[2, -1], [3, -1], [3, 1], [2, 1]], "height_m": 2, "known": False}
SEEN: list[Any] = []


def world(scanner: Any = None, **changes: Any) -> dict[str, Any]:
    return {
        "file_version": 1,
        "name": "pair",
        "bounds_m": [[-9, -9], [9, 9]],
        "radio": {"range_m": 20, "loss": 0.2},
        "control": {"rate_hz": 10},
        "vehicles": {"bot": BOT | ({} if scanner is None else {"scanner": scanner})},
        "robots": [
            {"name": "a", "vehicle": "bot", "position_m": [0, 0], "heading_rad": math.pi / 2},
            {"name": "b", "vehicle": "bot", "position_m": [0, -3]},
        ],
        "duration_s": 3,
    } | changes


def play(env: Any, count: int, action: Any = (0.5, 0.5, 0)) -> list[Any]:
    results = [env.step(dict.fromkeys(env.agents, action)) for _ in range(count)]
    return [({name: each.tolist() for name, each in first.items()}, *rest) for first, *rest in results]


def policy(observation: Any) -> Any:
    SEEN.append(observation.tobytes())
    return [0.3, 0.1 * split(observation, beams=8).beams[0], 0]


Learned = sc.as_behaviour(policy, beams=8)


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize(("physics", "shield"), [("kinematic", False), ("pybullet", True), ("mujoco", True)])
def test_a_copy_continues_the_episode_and_those_after_it(physics: str, shield: bool) -> None:
    if physics != "kinematic":
        pytest.importorskip(physics)
    env = sc.parallel_env(world({}, faults=[{"robot": "b", "crash_s": 0.5}]), physics, shield=shield, beams=4)
    env.reset(seed=1)
    play(env, 10)
    twin, other = copy.deepcopy(env), pickle.loads(pickle.dumps(env))
    expected = play(env, 10)
    env.reset()
    assert play(twin, 10) == expected != play(other, 10, (-1, 0, 0))
    twin.reset()
    assert play(twin, 5) == play(env, 5)


def test_copies_from_before_the_first_reset_get_different_episodes() -> None:
    env = sc.parallel_env("swap", duration=1)
    twin = copy.deepcopy(env)
    env.reset(), twin.reset()
    assert play(env, 5) != play(twin, 5)


@pytest.mark.slow
def test_supersuit_copies_a_used_environment() -> None:
    supersuit = pytest.importorskip("supersuit")
    env = sc.parallel_env(world(duration_s=1))
    env.reset(seed=0)
    copies = supersuit.concat_vec_envs_v1(supersuit.pettingzoo_env_to_vec_env_v1(env), 2)
    assert copies.reset(seed=0)[0].shape == (4, 54)
    assert [copies.step(np.ones((4, 3), np.float32))[3].all() for _ in range(11)] == [False] * 9 + [True, False]


@pytest.mark.slow
def test_torchrl_accepts_the_environment() -> None:
    envs = pytest.importorskip("torchrl.envs", reason="TorchRL needs PyTorch, which is too large for the extra 'test'")
    wrapped = envs.PettingZooWrapper(sc.parallel_env(world(duration_s=1)), categorical_actions=False)
    envs.check_env_specs(wrapped)
    assert len(wrapped.rollout(20)) == 10


def test_beside_torchrl_the_items_of_an_info_are_numbers_and_held_stays_text(monkeypatch: pytest.MonkeyPatch) -> None:
    env = sc.parallel_env(world())
    env.reset(seed=0)
    monkeypatch.delitem(sys.modules, "torchrl", raising=False)
    assert dict(play(env, 10, (math.nan, 0, 0))[-1][4]["a"].items())["held"] == "fault"
    monkeypatch.setitem(sys.modules, "torchrl", SimpleNamespace())
    info = copy.deepcopy(play(env, 1, (math.nan, 0, 0))[0][4])["a"]  # TorchRL copies it too
    assert [key for key, value in info.items() if isinstance(value, int | float)] == list(info)
    assert dict(info.items())["held"] is True
    assert info["held"] == info.get("held") == {**info}["held"] == "fault"
    assert "'held': 'fault'" in str(info)


def test_the_rows_of_the_state_are_the_agents_with_an_added_robot() -> None:
    env = sc.parallel_env("second_day")
    assert list(env.reset(seed=0)[0]) == env.possible_agents == list(sc.Simulation("second_day").state.names)
    assert env.state().shape == (6 * len(env.possible_agents),)


def beams_of(scanner: Any, count: int = 8, **changes: Any) -> Any:
    env = sc.parallel_env(world(scanner, obstacles=[BOX], **changes), rays=4, beams=count)
    env.reset(seed=0)
    observations = np.array([each[0]["a"] for each in play(env, 30, (0, 0, 0))], dtype=np.float32)
    assert env.observation_space("a").contains(observations[-1])
    return split(observations, beams=count)


@pytest.mark.slow
def test_beams_show_an_unmapped_obstacle_and_a_teammate_in_world_axes() -> None:
    parts = beams_of({"range_m": 4, "rate_hz": 5})
    *_, walls = parts
    assert (len(parts), walls[-1].tolist()) == (10, [5] * 4)
    # The box in the east reaches 27 degrees to each side, and the next sectors begin at 22.5: 2 / cos(22.5) = 2.16.
    expected = [2, 2.16, 4, 4, 4, 4, 2.85, 2.16]
    assert parts.beams[10:] == pytest.approx(np.tile(expected, (20, 1)), abs=0.1)  # also between two scans


@pytest.mark.slow
def test_directions_that_are_not_seen_read_as_zero() -> None:
    assert beams_of({"field_of_view_rad": 3.0, "beams": 180}).beams[-1].round().tolist() == [0, 2, 5, 5, 0, 0, 0, 0]


def ranges_of(*scans: Scan, count: int = 4, now: float = 0.1, view: float = math.tau) -> list[float]:
    """Return the ranges after the robot has observed each scan in turn."""
    briefing: Any = SimpleNamespace(map=SimpleNamespace(scans={}), scanners=[ScannerModel(field_of_view=view)] * 2)
    ranges = SectorRanges(briefing, count)
    for each in scans:
        briefing.map.scans[each.scanner] = each
        ranges.at(each.time)
    return ranges.at(now).tolist()


def scan(invalid: slice = slice(0), time: float = 0.0, scanner: int = 0, beams: int = 360) -> Scan:
    """Return a scan whose only return is 1 m to the west."""
    ranges = np.full(beams, math.inf)
    ranges[beams // 2], ranges[invalid] = 1.0, math.nan
    return Scan(scanner, time, ranges, angle_increment=math.tau / beams, range_max=12.0)


def test_stale_scans_and_gaps_never_read_as_free() -> None:
    assert ranges_of() == ranges_of(scan(), now=0.51) == [0, 0, 0, 0]  # the timeout is 0.5 s
    assert ranges_of(scan()) == ranges_of(scan(slice(90, 91))) == [5, 5, 1, 5]
    assert ranges_of(scan(), count=1) == [1]
    assert ranges_of(scan(slice(90, 93))) == ranges_of(scan(slice(90, 93)), scan(time=-1, scanner=1)) == [5, 0, 1, 5]
    assert ranges_of(scan(slice(90, 93)), scan(slice(0, 20), scanner=1)) == [5, 5, 1, 5]


def test_one_invalid_beam_hides_its_sector_only_if_it_is_wider_than_the_tolerated_gap() -> None:
    assert ranges_of(scan(slice(0, 1), beams=230)) == [5, 5, 1, 5]  # 0.027 rad
    assert ranges_of(scan(slice(0, 2), beams=230)) == ranges_of(scan(slice(0, 1), beams=72)) == [0, 5, 1, 5]


def test_the_preceding_scan_fills_only_the_seam_and_only_while_it_is_fresh() -> None:
    short = scan(slice(350, 360), time=0.1)
    near = scan()
    near.ranges[[90, 355]] = 2.0
    assert ranges_of(near, short) == [2, 5, 1, 5]  # what was in the north has gone
    assert ranges_of(short) == ranges_of(near, short, now=0.55) == ranges_of(near, short, view=6.1) == [0, 5, 1, 5]
    assert ranges_of(scan(slice(352, 358)), short) == [0, 5, 1, 5]
    assert ranges_of(near, scan(slice(90, 93), time=0.1)) == [5, 0, 1, 5]


@pytest.mark.slow
@pytest.mark.release_after(2)
@pytest.mark.parametrize("like", SCANNERS)
def test_with_each_preset_exactly_the_sectors_in_view_read_as_free_also_while_the_robot_turns(like: str) -> None:
    walls = [[[2, -3], [2.5, -3], [2.5, 3], [2, 3]], [[-2.5, -1], [-2, -1], [-2, 1], [-2.5, 1]]]
    description = world(
        vehicles={"bot": {"kind": "rover", "like": "turtlebot", "scanner": {"like": like}}},
        robots=[{"name": "a", "vehicle": "bot", "position_m": [0, 0]}],
        obstacles=[{"polygon_m": wall, "height_m": 2} for wall in walls],
        duration_s=7,
    )
    env, view, count = sc.parallel_env(description, beams=8), SCANNERS[like].model.field_of_view, 8
    env.reset(seed=0)
    play(env, 8, (0, 0, 0))  # until the slowest scanner has sent two scans
    standing = np.array([each[0]["a"][-count:] for each in play(env, 12, (0, 0, 0))])
    in_view = np.abs(np.fft.fftfreq(count)) * math.tau + math.pi / count < view / 2
    assert ((standing > 1) == (in_view | (view == math.tau))).all()
    assert standing[:, 0] == pytest.approx(2, abs=0.1)
    if view == math.tau:
        moves = play(env, 20, (-0.3, 1, 0)) + play(env, 20, (1, -0.3, 0))  # a turn to the left, and one to the right
        assert min(min(each[0]["a"][-count:]) for each in moves) > 1


@pytest.mark.release
def test_a_robot_observes_the_same_beams_as_the_environment() -> None:
    trained_in = world({"like": "rplidar_a1"}, obstacles=[BOX])
    sim, env = (
        sc.Simulation(trained_in | {"mission": {"behaviour": f"{__name__}:Learned"}}, seed=0),
        sc.parallel_env(trained_in, beams=8),
    )
    SEEN.clear()
    sim.run()
    on_robots, observations = set(SEEN), env.reset(seed=0)[0]
    SEEN.clear()
    while env.agents:
        observations = env.step({name: policy(each) for name, each in observations.items()})[0]
    assert len(on_robots) > 40
    assert on_robots <= set(SEEN)
    assert 1 < split(observations["a"], beams=8).beams[0] < 2


def test_beams_need_a_scanner() -> None:
    with pytest.raises(InputError, match="beams is 8, but a has no scanner; give its vehicle one"):
        sc.parallel_env(world(), beams=8)
    with pytest.raises(SwarmError, match="beams is 8, but this robot has no scanner"):
        sc.Simulation(world(mission={"behaviour": f"{__name__}:Learned"}))
    with pytest.raises(InputError, match="beams is -1, must be a whole number"):
        sc.parallel_env(world({}), beams=-1)
    with pytest.raises(InputError, match="54 numbers cannot hold 4 neighbours and 16 beams"):
        split(np.zeros(54, dtype=np.float32), beams=16)
