"""The PettingZoo interface. `parallel_env` creates the environment and documents it."""

from __future__ import annotations

import dataclasses
import sys
from collections.abc import Mapping
from typing import Any

import numpy as np
from gymnasium.spaces import Box
from pettingzoo import ParallelEnv

from swarm_consensus.errors import InputError, SwarmError, nearest
from swarm_consensus.run.experiment import resolve
from swarm_consensus.run.options import Options
from swarm_consensus.run.rl.episode import STILL, Episode
from swarm_consensus.run.rl.policy import Observation, observation_size
from swarm_consensus.run.rl.ranges import NO_SCANNER
from swarm_consensus.run.rl.reward import Reward, Transition
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.roster import names_of, robot_names
from swarm_consensus.utilities.arrays import Array, Vector

Infos = dict[str, dict[str, Any]]


class TensorInfo(dict[str, Any]):
    """An agent's info in a program that has imported TorchRL, which makes a tensor of each value of `items`.

    PyTorch refuses every kind of string, so `items` alone gives ``held`` as a bool.
    """

    def items(self) -> Any:
        return (self | {"held": bool(self["held"])} if "held" in self else dict(self)).items()

    def __reduce__(self) -> tuple[Any, ...]:
        return TensorInfo, (dict(self),)


class SwarmEnv(ParallelEnv):  # type: ignore[misc]
    """A world in which each robot is an agent, and a step is one control period."""

    metadata = {"name": "swarm_consensus_v0", "render_modes": []}
    render_mode = None

    def __init__(self, options: Options, shield: bool, reward: Reward, layout: tuple[int, int, int]) -> None:
        size, scenario = observation_size(*layout), resolve(options)
        blind = [name for e in scenario.robots if not model_of(scenario, e.vehicle).scanners for name in names_of(e)]
        if layout[2] and (name := next((each for each in blind if each != scenario.mission.base), None)):
            raise InputError([f"beams is {layout[2]}, but {name} {NO_SCANNER}"])
        self._options, self._scenario = dataclasses.replace(options, world=scenario), scenario
        self._settings, self._reward = (shield, layout), reward
        self._seeds: np.random.Generator | None = None  # until the first reset, so that copies get different episodes
        self._episode: Episode | None = None
        self.possible_agents = list(robot_names(self._scenario))
        self.agents: list[str] = []
        self._index = {name: robot for robot, name in enumerate(self.possible_agents)}
        self.observation_spaces = {name: Box(-np.inf, np.inf, (size,), np.float32) for name in self._index}
        self.action_spaces = {name: Box(-1.0, 1.0, (3,), np.float32) for name in self._index}
        self.state_space = Box(-np.inf, np.inf, (6 * len(self._index),), np.float32)

    def observation_space(self, agent: str) -> Box:
        """Return the space of the observations that `split` names. It is alike for all agents."""
        return self.observation_spaces[agent]

    def action_space(self, agent: str) -> Box:
        """Return the space of velocities east, north and up, as shares of the robot's speed limit."""
        return self.action_spaces[agent]

    def reset(
        self, seed: int | None = None, options: Mapping[str, Any] | None = None
    ) -> tuple[dict[str, Observation], Infos]:
        """Start an episode with the placement, packet loss and noise of ``swarm run --seed``; `options` is ignored.

        Without `seed`, it is drawn from a generator that the last given seed has initialised.
        """
        self._seeds = self._seeds or np.random.default_rng()
        run = dataclasses.replace(self._options, seed=int(self._seeds.integers(2**63)) if seed is None else seed)
        if seed is not None:
            self._seeds = np.random.default_rng(seed)
        self.close()
        episode = self._episode = Episode(run, self._scenario, *self._settings)
        self.agents = list(self.possible_agents)
        none = [0] * len(self.agents)
        return dict(zip(self.agents, episode.observations, strict=True)), self._infos([0.0] * len(none), none, none)

    def step(
        self, actions: Mapping[str, Any]
    ) -> tuple[dict[str, Observation], dict[str, float], dict[str, bool], dict[str, bool], Infos]:
        """Advance one control period. A robot without an action stops. A refused call changes nothing."""
        episode = self._running()
        if not self.agents:
            raise SwarmError("the episode is over: call reset() to start another")
        step = episode.step(self._velocities(episode, actions))
        rewards, present = self._rewards(step).tolist(), [(name, self._index[name]) for name in self.agents]
        infos = self._infos(step.interventions.tolist(), step.contacts.tolist(), step.lost_links.tolist())
        terminated = {name: episode.is_gone(robot) for name, robot in present}
        truncated = dict.fromkeys(self.agents, episode.engine.done)
        self.agents = [] if episode.engine.done else [name for name in self.agents if not terminated[name]]
        observations = {name: episode.observations[robot] for name, robot in present}
        return observations, {name: rewards[robot] for name, robot in present}, terminated, truncated, infos

    def state(self) -> Observation:
        """Return the ground truth for a centralised critic: each robot's position, m, and velocity, m/s; (6 n,)."""
        truth = self._running().engine.truth
        return np.hstack((truth.position, truth.velocity)).ravel().astype(np.float32)

    def close(self) -> None:
        """End the episode and release its physics engine."""
        if self._episode is not None:
            self._episode.close()
        self._episode, self.agents = None, []

    def _running(self) -> Episode:
        if self._episode is None:
            raise SwarmError("no episode has started: call reset() first")
        return self._episode

    def _velocities(self, episode: Episode, actions: Mapping[str, Any]) -> list[Vector]:
        if not isinstance(actions, Mapping):
            raise InputError([f"actions is of type {type(actions).__name__}, must be a dict of actions by agent name"])
        velocities = [STILL] * len(self._index)
        for name, action in actions.items():
            robot = self._index.get(name)
            if robot is None:
                raise InputError([f"actions names {name!r}, there is no such agent{nearest(str(name), self._index)}"])
            try:
                velocities[robot] = episode.velocity(robot, action)
            except ValueError as error:
                raise InputError([f"{name}: {error}"]) from None
        return velocities

    def _rewards(self, step: Transition) -> Array:
        rewards, count = np.asarray(self._reward(step), dtype=float), len(self._index)
        if rewards.shape not in ((), (count,)):
            must = f"must be ({count},), one number per robot, or a single number for all"
            raise InputError([f"reward returned an array of shape {rewards.shape}, {must}"])
        if not np.isfinite(rewards).all():
            raise InputError([f"reward returned {rewards.tolist()}, must be finite"])
        return rewards if rewards.shape else np.full(count, rewards)

    def _infos(self, interventions: list[float], contacts: list[int], lost_links: list[int]) -> Infos:
        episode, infos = self._running(), {}
        for name in self.agents:
            robot = self._index[name]
            infos[name] = {
                "intervention": interventions[robot],
                "held": episode.held[robot],
                "contacts": contacts[robot],
                "lost_links": lost_links[robot],
                "powered": episode.powered[robot],
            }
        return {name: TensorInfo(each) for name, each in infos.items()} if "torchrl" in sys.modules else infos
