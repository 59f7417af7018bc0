"""`vector_env` behaves like Gymnasium's own vector environment around single worlds, also under its wrappers."""

import copy

import numpy as np
import pytest

import swarm_consensus as sc
from swarm_consensus.errors import InputError, SwarmError

gymnasium = pytest.importorskip("gymnasium")
wrappers = pytest.importorskip("gymnasium.wrappers.vector")

STEPS = 4  # of an episode
SHAPE = (2, 10 + 9 + 2)  # two agents, each with one neighbour and two rays
SPAWN = {"polygon_m": [[-2, -2], [2, -2], [0, 2]], "spacing_m": 1.5}
WORLD = {
    "file_version": 1,
    "name": "pair",
    "bounds_m": [[-4, -4], [4, 4]],
    "radio": {"range_m": 7, "loss": 0.2},
    "control": {"rate_hz": 10},
    "robots": [{"group": "r", "vehicle": "multirotor", "count": 2, "spawn": SPAWN}],
    "mission": {"behaviour": "go_to", "goal_m": [3, 0]},
    "duration_s": STEPS / 10,
}
MODES = ["NextStep", "SameStep", "Disabled"]


def ours(mode, worlds=3, **options):
    return sc.vector_env(WORLD, worlds, neighbours=1, rays=2, **{"team_reward": True, "autoreset_mode": mode} | options)


class OneWorld(gymnasium.Env):
    def __init__(self):
        self.inner = ours("Disabled", 1)
        self.observation_space = self.inner.single_observation_space
        self.action_space = self.inner.single_action_space

    def reset(self, *, seed=None, options=None):
        return self.first(*self.inner.reset(seed=seed))

    def step(self, action):
        return self.first(*self.inner.step([action]))

    def first(self, *results):
        *arrays, infos = results
        return *[each[0] for each in arrays], {key: each[0] for key, each in infos.items() if key[0] != "_"}


def theirs(mode):
    return gymnasium.vector.SyncVectorEnv([OneWorld] * 3, autoreset_mode=gymnasium.vector.AutoresetMode(mode))


def play(envs, mode, partial=True):
    """Yield the results of two episodes. A partial reset makes them end at different steps."""
    rng = np.random.default_rng(0)
    yield envs.reset(seed=3)
    for step in range(2 * STEPS + 2):
        if partial and step == 1:
            yield envs.reset(seed=[None, 9, None], options={"reset_mask": np.array([False, True, True])})
        if partial and step == 2:
            yield envs.reset(options={"reset_mask": np.array([False, False, True])})
        yield (result := envs.step(rng.uniform(-2, 2, (3, 2, 3)).astype(np.float32)))
        if mode == "Disabled" and result[3].any():
            yield envs.reset(options={"reset_mask": result[3]})


@pytest.mark.slow
@pytest.mark.parametrize("mode", MODES)
def test_results_equal_those_of_gymnasiums_vector_environment(mode):
    ends = []
    for (*found, infos), (*expected, wanted) in zip(play(ours(mode), mode), play(theirs(mode), mode), strict=True):
        np.testing.assert_equal(found, expected)
        ends += [found[3].tolist()] if len(found) > 1 else []
        if "final_obs" in wanted:  # Ours is one array, and our other infos are those of the step, not of the restart.
            ended = wanted["_final_obs"]
            np.testing.assert_equal(infos["final_obs"][ended], np.stack(wanted["final_obs"][ended]))
            keys = ["final_info", "_final_info", "_final_obs"]
            np.testing.assert_equal([infos[key] for key in keys], [wanted[key] for key in keys])
            np.testing.assert_equal(infos["intervention"][ended], wanted["final_info"]["intervention"][ended])
        else:
            np.testing.assert_equal(infos, wanted)
    assert ends[STEPS - 1 : STEPS + 2] == np.eye(3, dtype=bool).tolist()


WRAPPERS = {
    "ClipAction": {},
    "ClipReward": {"min_reward": -0.001, "max_reward": 0.001},
    "DictInfoToList": {},
    "DtypeObservation": {"dtype": np.float64},
    "FlattenObservation": {},
    "NormalizeObservation": {},
    "NormalizeReward": {},
    "RecordEpisodeStatistics": {},
    "RescaleAction": {"min_action": -2.0, "max_action": 2.0},
    "RescaleObservation": {"min_obs": -np.inf, "max_obs": np.inf},
    "ReshapeObservation": {"shape": SHAPE[::-1]},
    "TransformAction": {"func": np.negative},
    "TransformObservation": {"func": np.negative},
    "TransformReward": {"func": np.negative},
    "VectorizeTransformAction": {"wrapper": gymnasium.wrappers.ClipAction},
    "VectorizeTransformObservation": {"wrapper": gymnasium.wrappers.FlattenObservation},
    "VectorizeTransformReward": {"wrapper": gymnasium.wrappers.ClipReward, "max_reward": 0.0},
}  # The others need images, dictionaries as observations, or another array library.


@pytest.mark.slow
@pytest.mark.release_after(4)
@pytest.mark.filterwarnings("ignore:.*precision lowered")
@pytest.mark.parametrize("name", WRAPPERS)
def test_a_wrapper_gives_the_same_results_as_on_gymnasiums_vector_environment(name):
    wrapped = [getattr(wrappers, name)(make("NextStep"), **WRAPPERS[name]) for make in (ours, theirs)]
    for found, expected in zip(*[play(each, "NextStep", partial=False) for each in wrapped], strict=True):
        for infos in (found[-1], expected[-1]):
            if "episode" in infos:
                del infos["episode"]["t"]  # wall time
        np.testing.assert_equal(found, expected)


def test_the_team_reward_is_the_mean_of_the_agents_rewards():
    team, agents = ours("SameStep"), ours("SameStep", team_reward=False)
    for one, each in zip(play(team, "SameStep"), play(agents, "SameStep"), strict=True):
        if len(one) > 2:
            np.testing.assert_equal(one[-1]["agent_rewards"], each[1])
            np.testing.assert_equal(one[1], each[1].mean(axis=1))


@pytest.mark.slow
@pytest.mark.parametrize("mode", MODES)
def test_a_copy_continues_episodes_of_different_ages(mode):
    envs = ours(mode)
    for observations, *_ in play(envs, mode):
        twin = copy.deepcopy(envs)
        np.testing.assert_equal(twin.positions, envs.positions)
        np.testing.assert_equal(twin.reset(options={"reset_mask": [False] * 3})[0], observations)
        assert len(envs._actions) <= STEPS + 1


def test_bad_options_are_refused():
    with pytest.raises(InputError, match="autoreset_mode is 'next', must be an AutoresetMode or one of 'NextStep'"):
        ours("next")
    with pytest.raises(InputError, match="team_reward is 'sum', must be True or False"):
        ours("NextStep", team_reward="sum")
    envs = ours(gymnasium.vector.AutoresetMode.DISABLED)
    for mask in ([True], [0, 1, 2], True, "yes", np.ones((3, 1), dtype=bool)):
        with pytest.raises(InputError, match="must be 3 booleans, one per world"):
            envs.reset(options={"reset_mask": mask})
    with pytest.raises(SwarmError, match=r"call reset\(\) without a reset_mask first"):
        envs.reset(options={"reset_mask": [True, False, True]})
    envs.reset()
    for _ in range(STEPS):
        envs.step(np.zeros((3, 2, 3)))
    with pytest.raises(SwarmError, match="the episode of world 0 has ended: call reset"):
        envs.step(np.zeros((3, 2, 3)))
