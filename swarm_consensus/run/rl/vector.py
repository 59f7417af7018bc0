"""The Gymnasium vector interface. `vector_env` creates the environment and documents it."""

from __future__ import annotations

import math
import reprlib
import warnings
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any, TypeAlias

import numpy as np
from gymnasium.spaces import Box
from gymnasium.vector import AutoresetMode, VectorEnv
from gymnasium.vector.utils import batch_space
from librt.vecs import vec
from msgspec import NODEFAULT, Struct, structs
from numpy.typing import ArrayLike, NDArray

from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.run.rl.batch_world import TRUTH, BatchPeers, BatchRobot, BatchWorld
from swarm_consensus.run.rl.policy import Observation, observation_size
from swarm_consensus.run.rl.reward import Reward, Transition
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place, require_starts, start_links
from swarm_consensus.utilities.arrays import Array, spatial

Mask: TypeAlias = NDArray[np.bool_]  # (worlds,)
MOST_AGENTS = 50_000  # in all worlds
_WHOLE = (int, np.integer)
# Keys that the environment models, or that do not affect motion.
_MODELLED = "description altitude_m origin floor_plan included_map obstacles vehicles mission control expect"
_MODELLED_RADIO = "walls wall_loss_db loss delay_s header_bytes"
_MODELLED_ROBOT = "name group count position_m spawn heading_rad speed_m_s"


class SwarmVectorEnv(VectorEnv):  # type: ignore[misc]
    """Copies of one world. Arrays have the worlds on their first axis, and the `agents` on their second."""

    metadata = {"autoreset_mode": AutoresetMode.SAME_STEP}

    def __init__(
        self,
        scenario: Scenario,
        worlds: int,
        reward: Reward,
        neighbours: int,
        rays: int,
        *,
        team_reward: bool = False,
        autoreset_mode: AutoresetMode | str = AutoresetMode.SAME_STEP,
    ) -> None:
        require_starts(scenario)
        if not isinstance(team_reward, bool):
            raise InputError([f"team_reward is {team_reward!r}, must be True or False"])
        self._team_reward = team_reward
        self.metadata = {"autoreset_mode": _mode(autoreset_mode)}
        self._scenario, self._reward, self._counts = scenario, reward, (neighbours, rays)
        configs = _configs(scenario)
        count, size = len(configs), observation_size(neighbours, rays)
        if not isinstance(worlds, _WHOLE) or not 1 <= worlds <= MOST_AGENTS // count:
            most = f"from 1 to {MOST_AGENTS // count}, which makes {MOST_AGENTS:,} agents"
            raise InputError([f"worlds is {worlds!r}, must be a whole number {most}"])
        if unmodelled := ", ".join(_unmodelled(scenario)):
            text = f"{scenario.name}: vector_env ignores {unmodelled}; parallel_env simulates the whole world"
            warnings.warn(text, stacklevel=3)
        self.num_envs: int = int(worlds)
        self.agents: list[str] = list(configs[-1].names)
        self.episode_steps: int = max(round(scenario.duration_s * scenario.control.rate_hz), 1)
        self.single_observation_space = Box(-np.inf, np.inf, (count, size), np.float32)
        self.single_action_space = Box(-1.0, 1.0, (count, 3), np.float32)
        self.observation_space = batch_space(self.single_observation_space, self.num_envs)
        self.action_space = batch_space(self.single_action_space, self.num_envs)
        self._goals: Array = np.array(
            [[math.nan] * 3 if each.task.goal is None else each.task.goal for each in configs]
        )
        self._generators: list[np.random.Generator] = []  # of each world's later seeds
        self.seeds: list[int] = []  # of the running episodes
        self._ages = np.zeros(self.num_envs, dtype=int)  # steps of the running episodes
        self._actions: list[NDArray[np.float32]] = []  # of the oldest episode's steps; a copy replays them
        self._worlds: list[BatchWorld] = []

    def reset(self, *, seed: Any = None, options: Any = None) -> tuple[Observation, dict[str, Any]]:
        """Start an episode in every world, or in those where ``options["reset_mask"]`` is true.

        `seed` is one seed or None per world, or the first of consecutive seeds. A world starts as in ``swarm run
        --seed``, and its seed also determines its later episodes.
        """
        chosen, seeds = self._chosen(options), self._listed(seed)
        super().reset(seed=int(seed) if isinstance(seed, _WHOLE) else None)
        self._restart(chosen, seeds)
        self._advance(None, chosen)
        return self._observations(), self._infos(chosen)

    def step(self, actions: ArrayLike) -> tuple[Observation, Array, Any, Any, dict[str, Any]]:
        """Advance one control period with `actions`, shape (worlds, agents, 3). A refused call changes nothing."""
        previous, checked, mode = self.positions, self._checked(actions), self.metadata["autoreset_mode"]
        ended = self._ages >= self.episode_steps
        if ended.any():
            if mode == AutoresetMode.DISABLED:
                repair = 'call reset(options={"reset_mask": truncated}) first, since autoreset_mode is Disabled'
                raise SwarmError(f"the episode of world {ended.argmax()} has ended: {repair}")
            self._restart(ended)
            self._advance(None, ended)
            previous[ended] = self.positions[ended]
        self._advance(checked, ~ended)
        self._ages = self._ages + ~ended
        self._actions.append(checked)
        infos = self._infos(np.ones(self.num_envs, dtype=bool))
        rewards = self._rewards(previous, infos, ended)
        if self._team_reward:
            infos["agent_rewards"] = rewards
            rewards = rewards.mean(axis=1)
        truncated = self._ages >= self.episode_steps
        if mode == AutoresetMode.SAME_STEP and truncated.any():
            final = {key: _only(truncated, value) for key, value in infos.items()}
            infos |= {"final_obs": _only(truncated, self._observations()), "_final_obs": truncated.copy()}
            infos |= {"final_info": final, "_final_info": truncated.copy()}
            self._restart(truncated)
            self._advance(None, truncated)
        return self._observations(), rewards, np.zeros(self.num_envs, dtype=bool), truncated, infos

    @property
    def positions(self) -> Array:
        """The true positions of the bodies, shape (worlds, agents, 3), m."""
        if not self._worlds:
            raise SwarmError("no episode has started: call reset() first")
        return np.array(self._truth[..., :3])

    def __getstate__(self) -> dict[str, Any]:
        return vars(self) | {"_worlds": [], "_buffers": None}  # compiled objects cannot be copied

    def __setstate__(self, state: dict[str, Any]) -> None:
        self.__dict__.update(state)
        self._actions = list(self._actions)
        ages = self._ages
        if self.seeds:
            everywhere = np.ones(self.num_envs, dtype=bool)
            self._start(everywhere)
            self._advance(None, everywhere)
            for index, actions in enumerate(self._actions):
                self._advance(actions, ages >= len(self._actions) - index)

    def _chosen(self, options: Any) -> Mask:
        """Return which worlds the options of `reset` select."""
        given = options.get("reset_mask") if isinstance(options, Mapping) else None
        if given is None:
            return np.ones(self.num_envs, dtype=bool)
        is_listed = isinstance(given, Sequence) or np.ndim(given) == 1
        if not is_listed or len(given) != self.num_envs or not all(isinstance(each, bool | np.bool_) for each in given):
            raise InputError([f"reset_mask is {reprlib.repr(given)}, must be {self.num_envs} booleans, one per world"])
        if not self._worlds and not all(given):
            raise SwarmError("no episode has started: call reset() without a reset_mask first")
        return np.array(given, dtype=bool)

    def _listed(self, seed: Any) -> list[int | None]:
        """Return the argument `seed` of `reset` as one entry per world."""
        if seed is None:
            return [None] * self.num_envs
        seeds = [seed + world for world in range(self.num_envs)] if isinstance(seed, _WHOLE) else seed
        is_listed = isinstance(seeds, Sequence | np.ndarray) and len(seeds) == self.num_envs
        if not is_listed or not all(each is None or (isinstance(each, _WHOLE) and each >= 0) for each in seeds):
            must = f"must be a whole number of at least 0, or a list of {self.num_envs} such numbers"
            raise InputError([f"seed is {reprlib.repr(seed)}, {must}"])
        return [None if each is None else int(each) for each in seeds]

    def _restart(self, chosen: Mask, seeds: Sequence[int | None] | None = None) -> None:
        """Start new episodes in the chosen worlds. A world without a seed draws one from its own generator."""
        self._generators = list(self._generators) or np.random.default_rng().spawn(self.num_envs)
        self.seeds = list(self.seeds) or [0] * self.num_envs
        for world in np.flatnonzero(chosen).tolist():
            seed = None if seeds is None else seeds[world]
            if seed is None:
                seed = int(self._generators[world].integers(2**63))
            else:
                self._generators[world] = np.random.default_rng(seed)
            self.seeds[world] = seed
        self._ages = np.where(chosen, 0, self._ages)
        self._actions = self._actions[len(self._actions) - self._ages.max() :]
        self._start(chosen)

    def _start(self, chosen: Mask) -> None:
        """Start the chosen worlds' episodes of `seeds`. Robots are reused, since they cache the site's geometry."""
        if self._worlds:
            for index in np.flatnonzero(chosen).tolist():
                self._worlds[index] = self._world(self.seeds[index], self._worlds[index].robots)
            return
        tables = [BatchPeers(config) for config in _configs(self._scenario)]
        fleets = [[BatchRobot(peers, *self._counts) for peers in tables] for _ in self.seeds]
        rows = self.num_envs * len(self.agents)
        self._buffers = vec[float](np.zeros(rows * observation_size(*self._counts))), vec[float](np.zeros(rows * TRUTH))
        self._worlds = [self._world(seed, robots) for seed, robots in zip(self.seeds, fleets, strict=True)]

    def _world(self, seed: int, robots: list[BatchRobot]) -> BatchWorld:
        scenario, radio = self._scenario, self._scenario.radio
        delay = max(math.ceil(round(radio.delay_s * scenario.control.rate_hz, 6)), 1)  # ticks
        place_rng, run_rng = np.random.default_rng(seed).spawn(2)
        placed = place(scenario, place_rng)
        for robot, start, links in zip(robots, placed, start_links(scenario, placed), strict=True):
            robot.start(spatial(start.position), start.heading, frozenset(np.flatnonzero(links).tolist()))
        return BatchWorld(robots, radio.range_m, delay, radio.loss, int(run_rng.integers(2**63)))

    def _checked(self, actions: ArrayLike) -> NDArray[np.float32]:
        shape = (self.num_envs, len(self.agents), 3)
        must = f"must be numbers of shape {shape}: worlds, agents, and east, north and up"
        try:
            found = np.array(actions, dtype=np.float32)
        except (TypeError, ValueError):
            raise InputError([f"{self._malformed(actions)}; actions {must}"]) from None
        if found.shape != shape:
            raise InputError([f"{self._malformed(actions)}; actions has shape {found.shape}, {must}"])
        if not np.isfinite(found).all():
            world, agent, _ = np.argwhere(~np.isfinite(found))[0]
            raise InputError(
                [f"world {world}, {self.agents[agent]}: the action is {found[world, agent].tolist()}, must be finite"]
            )
        return found

    def _malformed(self, actions: Any) -> str:
        """Name the first world and agent without an action of three numbers."""
        for world, agent in np.ndindex(self.num_envs, len(self.agents)):
            try:
                _, _, _ = map(float, actions[world][agent])
            except (TypeError, ValueError, LookupError):
                return f"world {world}, {self.agents[agent]}: the action is missing or is not 3 numbers"
        return "there are actions for too many worlds or agents"

    def _advance(self, actions: NDArray[np.float32] | None, chosen: Mask) -> None:
        """Step the chosen worlds, unless `actions` is None, and write their observations and their ground truth."""
        observations, truth = self._buffers
        numbers = vec[float]([] if actions is None else actions.ravel().astype(float))
        for index in chosen.nonzero()[0].tolist():
            self._worlds[index].step(numbers, observations, truth, index * len(self.agents))
        self._truth = np.array(truth).reshape(self.num_envs, len(self.agents), TRUTH)

    def _observations(self) -> Observation:
        return np.array(self._buffers[0], dtype=np.float32).reshape(self.observation_space.shape)

    def _infos(self, chosen: Mask) -> dict[str, Any]:
        """Return the infos of the chosen worlds. As in Gymnasium, ``_key`` says which worlds have ``key``."""
        found = _only(chosen, self._truth[..., 3:])
        infos = {
            "intervention": found[..., 0],
            "contacts": found[..., 1].astype(int),
            "lost_links": found[..., 2].astype(int),
        }
        if self._team_reward:
            infos["agent_rewards"] = np.zeros(found.shape[:2])
        return infos | {f"_{key}": chosen.copy() for key in infos}

    def _rewards(self, previous: Array, infos: dict[str, Any], restarted: Mask) -> Array:
        """Return the rewards of the last step, (worlds, agents). They are 0 in a world that it only restarted."""
        goals = np.where(np.isnan(self._goals), previous, self._goals)
        aimless = np.isnan(self._goals[:, 0])
        goals[:, aimless, :2] = previous[..., :2].mean(axis=1, keepdims=True)
        period, powered = 1.0 / self._scenario.control.rate_hz, np.ones(previous.shape[:2], dtype=bool)
        counted = infos["intervention"], infos["contacts"], infos["lost_links"]
        rewards = np.asarray(
            self._reward(Transition(period, previous, self.positions, goals, *counted, powered)), float
        )
        if rewards.shape == powered.shape:
            rewards = _only(~restarted, rewards)
        if rewards.shape != powered.shape or not np.isfinite(rewards).all():
            must = f"must be finite numbers of shape {powered.shape}: worlds, agents"
            raise InputError([f"reward returned {reprlib.repr(rewards)} of shape {rewards.shape}, {must}"])
        return rewards


def _only(chosen: Mask, values: NDArray[Any]) -> NDArray[Any]:
    """Return an array by world with zeros for the worlds that are not chosen."""
    if np.count_nonzero(chosen) == len(chosen):
        return values
    values = values.copy()
    values[~chosen] = 0
    return values


def _mode(given: object) -> AutoresetMode:
    try:
        return AutoresetMode(given)
    except ValueError:
        modes = ", ".join(repr(mode.value) for mode in AutoresetMode)
        raise InputError([f"autoreset_mode is {given!r}, must be an AutoresetMode or one of {modes}"]) from None


def _configs(scenario: Scenario) -> list[AgentConfig]:
    """Return the robots' configurations. Robots that the world adds later are on every roster from the start."""
    configs = agent_configs(scenario, place(scenario, np.random.default_rng(0)), equipped=False)
    return [replace(config, roster=configs[-1].roster) for config in configs]


def _unmodelled(scenario: Scenario) -> list[str]:
    """Return the keys of a world that the environment does not simulate."""
    keys = _changed(scenario, _MODELLED) + [f"radio.{key}" for key in _changed(scenario.radio, _MODELLED_RADIO)]
    keys += sorted({f"robots.{key}" for robot in scenario.robots for key in _changed(robot, _MODELLED_ROBOT)})
    if scenario.control.separation != "radio":
        keys.append("control.separation")
    if not all(each.known for each in scenario.obstacles):
        keys.append("obstacles that are not known")
    return keys


def _changed(section: Struct, modelled: str) -> list[str]:
    """Return the optional keys that differ from their defaults, except the `modelled` ones."""
    optional = [field for field in structs.fields(section) if not field.required and field.name not in modelled.split()]
    defaults = {each.name: each.default_factory() if each.default is NODEFAULT else each.default for each in optional}
    return [key for key, default in defaults.items() if getattr(section, key) != default]
