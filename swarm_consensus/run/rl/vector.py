"""The Gymnasium vector interface. `vector_env` creates the environment and documents it."""

from __future__ import annotations

import math
import reprlib
import warnings
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

import numpy as np
from gymnasium.spaces import Box
from gymnasium.vector import AutoresetMode, VectorEnv
from gymnasium.vector.utils import batch_space
from librt.vecs import vec
from msgspec import NODEFAULT, Struct, structs
from numpy.typing import ArrayLike, NDArray

from swarm_consensus.arrays import Array, spatial
from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.run.rl.batch_world import TRUTH, BatchPeers, BatchRobot, BatchWorld
from swarm_consensus.run.rl.policy import Observation, observation_size
from swarm_consensus.run.rl.reward import Reward, Transition
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place, require_starts, start_links

MOST_AGENTS = 50_000  # in all worlds
_WHOLE = (int, np.integer)
# Keys that the environment models, or that do not affect motion.
_MODELLED = "description altitude_m origin floor_plan included_map obstacles vehicles mission control expect"
_MODELLED_RADIO = "walls wall_loss_db loss delay_s header_bytes"
_MODELLED_ROBOT = "name group count position_m spawn heading_rad speed_m_s"


class SwarmVectorEnv(VectorEnv):  # type: ignore[misc]
    """Copies of one world. Arrays have the worlds on their first axis, and the `agents` on their second."""

    metadata = {"autoreset_mode": AutoresetMode.SAME_STEP}

    def __init__(self, scenario: Scenario, worlds: int, reward: Reward, neighbours: int, rays: int) -> None:
        require_starts(scenario)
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
        self._actions: list[NDArray[np.float32]] = []  # of the running episodes, from which a copy replays them
        self._worlds: list[BatchWorld] = []

    def reset(self, *, seed: Any = None, options: Any = None) -> tuple[Observation, dict[str, Any]]:
        """Start an episode in every world. `seed` is one seed per world, or the first of consecutive ones.

        A world starts as in ``swarm run --seed``, and its seed also determines its later episodes.
        """
        if seed is None:
            self._generators = self._generators or np.random.default_rng().spawn(self.num_envs)
            self.seeds = [int(generator.integers(2**63)) for generator in self._generators]
        else:
            seeds = [seed + world for world in range(self.num_envs)] if isinstance(seed, _WHOLE) else seed
            is_listed = isinstance(seeds, Sequence | np.ndarray) and len(seeds) == self.num_envs
            if not is_listed or not all(isinstance(each, _WHOLE) and each >= 0 for each in seeds):
                must = f"must be a whole number of at least 0, or a list of {self.num_envs} such numbers"
                raise InputError([f"seed is {reprlib.repr(seed)}, {must}"])
            self.seeds = [int(each) for each in seeds]
            self._generators = [np.random.default_rng(each) for each in self.seeds]
        self._start()
        return self._advance(None)

    def step(self, actions: ArrayLike) -> tuple[Observation, Array, Any, Any, dict[str, Any]]:
        """Advance one control period with `actions`, shape (worlds, agents, 3). A refused call changes nothing."""
        previous = self.positions
        observations, infos = self._advance(self._checked(actions))
        goals = np.where(np.isnan(self._goals), previous, self._goals)
        aimless = np.isnan(self._goals[:, 0])
        goals[:, aimless, :2] = previous[..., :2].mean(axis=1, keepdims=True)
        period, powered = 1.0 / self._scenario.control.rate_hz, np.ones(previous.shape[:2], dtype=bool)
        counted = infos["intervention"], infos["contacts"], infos["lost_links"]
        rewards = np.asarray(
            self._reward(Transition(period, previous, self.positions, goals, *counted, powered)), float
        )
        if rewards.shape != powered.shape or not np.isfinite(rewards).all():
            must = f"must be finite numbers of shape {powered.shape}: worlds, agents"
            raise InputError([f"reward returned {reprlib.repr(rewards)} of shape {rewards.shape}, {must}"])
        is_over = len(self._actions) == self.episode_steps
        if is_over:
            infos["final_obs"], observations = observations, self.reset()[0]
        return observations, rewards, np.zeros(self.num_envs, dtype=bool), np.full(self.num_envs, is_over), infos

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
        self._start()
        for actions in [None, *state["_actions"]] if self.seeds else ():
            self._advance(actions)

    def _start(self) -> None:
        """Start the episodes of `seeds`. Robots are reused, since they cache the geometry of the site."""
        scenario, radio = self._scenario, self._scenario.radio
        delay = max(math.ceil(round(radio.delay_s * scenario.control.rate_hz, 6)), 1)  # ticks
        if not (fleets := [world.robots for world in self._worlds]):
            tables = [BatchPeers(config) for config in _configs(scenario)]
            fleets = [[BatchRobot(peers, *self._counts) for peers in tables] for _ in self.seeds]
        self._worlds, self._actions, rows = [], [], self.num_envs * len(self.agents)
        self._buffers = vec[float](np.zeros(rows * observation_size(*self._counts))), vec[float](np.zeros(rows * TRUTH))
        for seed, robots in zip(self.seeds, fleets, strict=True):
            place_rng, run_rng = np.random.default_rng(seed).spawn(2)
            placed = place(scenario, place_rng)
            for robot, start, links in zip(robots, placed, start_links(scenario, placed), strict=True):
                robot.start(spatial(start.position), start.heading, frozenset(np.flatnonzero(links).tolist()))
            self._worlds.append(BatchWorld(robots, radio.range_m, delay, radio.loss, int(run_rng.integers(2**63))))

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

    def _advance(self, actions: NDArray[np.float32] | None) -> tuple[Observation, dict[str, Any]]:
        """Step all worlds, unless `actions` is None, and return the observations and infos."""
        shape, (observations, truth) = (self.num_envs, len(self.agents), -1), self._buffers
        numbers = vec[float]([] if actions is None else actions.ravel().astype(float))
        for index, world in enumerate(self._worlds):
            world.step(numbers, observations, truth, index * len(self.agents))
        self._actions += [] if actions is None else [actions]
        found = self._truth = np.array(truth).reshape(shape)
        infos = {
            "intervention": found[..., 3],
            "contacts": found[..., 4].astype(int),
            "lost_links": found[..., 5].astype(int),
        }
        return np.array(observations, dtype=np.float32).reshape(shape), infos


def _configs(scenario: Scenario) -> list[AgentConfig]:
    """Return the robots' configurations. Robots that the world adds later are on every roster from the start."""
    configs = agent_configs(scenario, place(scenario, np.random.default_rng(0)), equipped=False)
    return [replace(config, roster=configs[-1].roster) for config in configs]


def _unmodelled(scenario: Scenario) -> list[str]:
    """Return the keys of a world that the environment does not simulate."""
    keys = _changed(scenario, _MODELLED) + [f"radio.{key}" for key in _changed(scenario.radio, _MODELLED_RADIO)]
    keys += sorted({f"robots.{key}" for robot in scenario.robots for key in _changed(robot, _MODELLED_ROBOT)})
    return keys + ["obstacles that are not known"] * any(not each.known for each in scenario.obstacles)


def _changed(section: Struct, modelled: str) -> list[str]:
    """Return the optional keys that differ from their defaults, except the `modelled` ones."""
    optional = [field for field in structs.fields(section) if not field.required and field.name not in modelled.split()]
    defaults = {each.name: each.default_factory() if each.default is NODEFAULT else each.default for each in optional}
    return [key for key, default in defaults.items() if getattr(section, key) != default]
