"""The vector environment: it matches the whole robot, keeps the guarantees, and refuses bad input."""

import copy
import itertools
import pickle
import warnings

import numpy as np
import pytest
import shapely

import swarm_consensus as sc
from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.run.rl.policy import split
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.scenario.models import model_of

pytest.importorskip("gymnasium")

PILLAR = [[-1, -1], [1, -1], [1, 1], [-1, 1]]
FENCE = [[-8, -5], [8, -5], [8, 5], [-8, 5]]
AREA = [[-7, -4], [-2, -4], [-2, 4], [-7, 4]]


def world(vehicle="multirotor", count=4, **changes):
    return {
        "file_version": 1,
        "name": "yard",
        "bounds_m": FENCE,
        "obstacles": [{"polygon_m": PILLAR, "height_m": 10}],
        "radio": {"range_m": 7, "loss": 0.2, "delay_s": 0.1},
        "robots": [{"group": "r", "vehicle": vehicle, "count": count, "spawn": {"polygon_m": AREA, "spacing_m": 1.5}}],
        "mission": {"behaviour": "go_to", "goal_m": [5, 0]},
        "duration_s": 20,
    } | changes


def hostile(observations, step, rng):
    """Take turns: away from the others, at the nearest one, through the pillar, and anywhere."""
    seen = split(observations)
    nearest = seen.offsets[..., 0, :]
    return 10 * [-seen.offsets.sum(axis=-2), nearest, seen.goal, rng.normal(size=nearest.shape)][step // 100]


def extremes(description, worlds):
    """Return the least gaps between bodies and to walls, the least range that connects them, and the infos' counts."""
    envs, rng = sc.vector_env(description, worlds), np.random.default_rng(0)
    radius = model_of(sc.Simulation(description).scenario, description["robots"][0]["vehicle"]).radius
    observations, paths, counted = envs.reset(seed=0)[0], [], np.zeros(2)
    for step in range(envs.episode_steps - 1):
        observations, *_, infos = envs.step(hostile(observations, step, rng))
        paths.append(envs.positions)
        counted += infos["contacts"].sum(), infos["lost_links"].sum()
    paths = np.array(paths)
    apart = np.linalg.norm(paths[:, :, :, None] - paths[:, :, None], axis=-1)
    walls = shapely.Polygon(FENCE, [PILLAR]).boundary
    hop = apart.copy()  # becomes the longest hop of the best path
    for via in range(len(envs.agents)):
        hop = np.minimum(hop, np.maximum(hop[..., :, via, None], hop[..., None, via, :]))
    gap = apart[apart > 0].min() - 2 * radius
    return gap, shapely.distance(walls, shapely.points(paths[..., :2])).min() - radius, hop.max(), counted


@pytest.mark.release_after(4)
@pytest.mark.slow
@pytest.mark.parametrize("vehicle", ["multirotor", "crazyflie", "rover", "turtlebot", "jackal"])
def test_hostile_actions_cause_no_contact_and_no_split(vehicle):
    gap, clearance, hop, counted = extremes(world(vehicle), 4)
    assert gap > 0
    assert clearance > 0
    assert hop <= 7
    assert not counted.any()


@pytest.mark.release
@pytest.mark.source
def test_without_the_constraints_the_same_actions_fail_and_the_infos_say_so(monkeypatch):
    monkeypatch.setattr(Constraints, "add", lambda *_: None)
    gap, clearance, hop, counted = extremes(world(), 2)
    assert max(gap, clearance) < 0
    assert hop > 7
    assert counted.all()


@pytest.mark.release
@pytest.mark.parametrize("vehicle", ["multirotor", "crazyflie", "rover", "turtlebot"])
def test_observations_and_rewards_match_those_of_the_whole_robot(vehicle):
    pytest.importorskip("pettingzoo")
    # The pillar stops one robot, a second slides round that one, and two pass the pillar. Robots that block each other
    # for long get closer as whole robots, which take turns to stop.
    starts = [[-2.3, 0.6], [-6.3, 0.3], [-3.0, -3.5], [-7.3, -3.7]]
    height = [1.5] if vehicle in ("multirotor", "crazyflie") else []
    robots = [{"name": f"r{i}", "vehicle": vehicle, "position_m": at + height} for i, at in enumerate(starts)]
    description = world(robots=robots, radio={"range_m": 30, "delay_s": 0.1}, duration_s=14)
    envs, tolerance = sc.vector_env(description, 1), 0.1  # m: two periods of a drone's travel
    for robot in robots:
        robot["sensors"] = {"position_std_m": 0, "velocity_std_m_s": 0, "heading_std_rad": 0}
    env = sc.parallel_env(description)
    ours, theirs, returns = envs.reset(seed=5)[0][0], env.reset(seed=5)[0], np.zeros(2)
    for step in range(envs.episode_steps - 1):
        moves = step >= 15  # the whole robot has then passed its start checks
        (ours,), rewards, *_ = envs.step(moves * split(ours).goal[None])
        theirs, earned, *_ = env.step({name: moves * split(seen).goal for name, seen in theirs.items()})
        returns += rewards.sum(), sum(earned.values())
    ours, theirs = split(ours), split(np.array([theirs[name] for name in envs.agents]))
    for name in ("position", "goal", "offsets", "walls"):
        assert getattr(ours, name) == pytest.approx(getattr(theirs, name), abs=tolerance), name
    for name in ("has_goal", "known", "ages", "linked"):
        assert getattr(ours, name) == pytest.approx(getattr(theirs, name)), name
    assert returns[0] == pytest.approx(returns[1], rel=0.05)
    assert abs(returns[1]) > 1


@pytest.mark.release_after(2)
@pytest.mark.slow
@pytest.mark.parametrize("vehicle", ["multirotor", "crazyflie", "turtlebot", "jackal"])
def test_skipping_distant_robots_changes_nothing(vehicle):
    description = world(vehicle, radio={"range_m": 7, "loss": 0.5, "delay_s": 0.1})
    quick, thorough, rng = sc.vector_env(description, 4), sc.vector_env(description, 4), np.random.default_rng(0)
    thorough.reset(seed=1)
    for robot in thorough._worlds[0].robots:
        robot.peers.is_plain = False  # the tables of all worlds
    observations = quick.reset(seed=0)[0]
    thorough.reset(seed=0)
    for step in range(quick.episode_steps - 1):
        actions = hostile(observations, step, rng)
        observations, rewards, *_ = quick.step(actions)
        assert np.array_equal(thorough.step(actions)[1], rewards)
        assert np.array_equal(thorough.positions, quick.positions)


def run(envs, steps):
    action = np.broadcast_to([1.0, 0.3, 0.0], envs.action_space.shape)
    return [envs.step(action) for _ in range(steps)]


def test_a_world_depends_only_on_its_own_seed_also_after_a_reset():
    together, alone = (sc.vector_env(world(duration_s=0.5), count) for count in (3, 1))
    together.reset(seed=6)
    alone.reset(seed=[7])
    for many, one in zip(run(together, 15), run(alone, 15), strict=True):
        assert np.array_equal(many[0][1], one[0][0])
        assert not np.array_equal(many[0][0], many[0][1])


def test_an_episode_does_not_depend_on_those_before_it():
    envs = sc.vector_env(world("turtlebot", 2), 1)
    results = []
    for seed in (1, 2, 1):
        envs.reset(seed=seed)
        results.append(run(envs, 25)[-1][0])
    assert np.array_equal(results[0], results[2])


def test_worlds_restart_after_their_duration_and_keep_the_last_observation():
    envs = sc.vector_env(world(duration_s=0.25), 2)
    first, _ = envs.reset(seed=0)
    results = run(envs, 5)
    assert [truncated.tolist() for *_, truncated, _ in results] == [[False] * 2] * 4 + [[True] * 2]
    observations, rewards, terminated, _, infos = results[-1]
    assert observations in envs.observation_space
    assert (rewards.shape, terminated.any()) == ((2, 4), False)
    assert split(infos["final_obs"]).velocity.any()
    assert not split(observations).velocity.any()
    assert not np.array_equal(observations, first)


def test_states_are_lost_at_the_rate_of_the_world_and_robots_stop_without_them():
    envs = sc.vector_env(world(radio={"range_m": 30, "loss": 0.3}), 4)
    envs.reset(seed=0)
    ages = np.array([split(result[0], 4).ages[..., :3] for result in run(envs, 20)])
    assert (ages > 0).mean() == pytest.approx(0.3, abs=0.06)  # 4 standard deviations of 960 draws
    envs = sc.vector_env(world(radio={"range_m": 30, "loss": 1.0}), 1)
    envs.reset(seed=0)
    assert not split(run(envs, 25)[-1][0]).velocity.any()


@pytest.mark.parametrize("duplicate", [copy.deepcopy, lambda envs: pickle.loads(pickle.dumps(envs))])
def test_a_copy_continues_like_the_original(duplicate):
    envs = sc.vector_env(world(duration_s=0.5), 2)
    assert duplicate(envs).reset(seed=0)[0].tolist() == envs.reset(seed=0)[0].tolist()
    run(envs, 4)
    other = duplicate(envs)
    assert np.array_equal(run(other, 8)[-1][0], run(envs, 8)[-1][0])


def broken(value):
    actions = np.zeros((2, 4, 3)).tolist()
    actions[1][2] = value
    return actions


@pytest.mark.parametrize(
    ("actions", "message"),
    [
        (broken([0, np.nan, 0]), r"world 1, r_3: the action is \[0.0, nan, 0.0\], must be finite"),
        (broken([0, 0]), "world 1, r_3: the action is missing or is not 3 numbers"),
        (broken("abc"), "world 1, r_3"),
        (np.zeros((2, 3, 3)), r"world 0, r_4: .* has shape \(2, 3, 3\), must be numbers of shape \(2, 4, 3\)"),
        (np.zeros((3, 4, 3)), "too many worlds or agents"),
        (None, "world 0, r_1"),
    ],
)
def test_a_bad_action_names_its_world_and_agent_and_changes_nothing(actions, message):
    envs, control = sc.vector_env(world(), 2), sc.vector_env(world(), 2)
    envs.reset(seed=0)
    control.reset(seed=0)
    with pytest.raises(InputError, match=message):
        envs.step(actions)
    assert np.array_equal(run(envs, 1)[0][0], run(control, 1)[0][0])


def test_bad_arguments_are_refused():
    for count in (0, 1.5, 10**9):
        with pytest.raises(InputError, match="must be a whole number from 1 to 12500"):
            sc.vector_env(world(), count)
    envs = sc.vector_env(world(), 2, reward=lambda step: step.positions[:, 0])
    with pytest.raises(SwarmError, match="call reset"):
        run(envs, 1)
    for seed in (-1, [1], "ab"):
        with pytest.raises(InputError, match="or a list of 2 such numbers"):
            envs.reset(seed=seed)
    envs.reset()
    with pytest.raises(InputError, match=r"of shape \(2, 3\), must be finite numbers of shape \(2, 4\)"):
        run(envs, 1)


def test_a_warning_names_what_the_environment_ignores():
    unknown = [{"polygon_m": PILLAR, "known": False}]
    changes = {"faults": [{"robot": "r_1", "crash_s": 1}], "radio": {"range_m": 9, "jitter_s": 0.1}}
    with pytest.warns(UserWarning, match="ignores faults, radio.jitter_s, obstacles that are not known; parallel_env"):
        sc.vector_env(world(obstacles=unknown, **changes), 1)
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        sc.vector_env(world(), 1)


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.*vector_env ignores")
@pytest.mark.parametrize("name", ["corridor", "rendezvous", "second_day", "sortie", "unknown_office", "alone"])
def test_shipped_worlds_run_with_blocking_walls_mixed_vehicles_and_added_robots(name):
    envs = sc.vector_env(name, 1)
    envs.reset(seed=0)
    start, results = envs.positions, run(envs, 45)
    assert np.isfinite([result[1] for result in results]).all()
    assert not any(itertools.chain(*[result[-1]["contacts"].flat for result in results]))
    assert np.abs(envs.positions - start).max() > 0.1
