"""Creates the environments. This module can be imported without the extra ``rl``."""

from __future__ import annotations

from importlib.util import find_spec
from typing import TYPE_CHECKING

from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.run.experiment import resolve
from swarm_consensus.run.options import Options, Physics, WorldSource
from swarm_consensus.run.rl.policy import NEIGHBOURS, RAYS
from swarm_consensus.run.rl.reward import Reward, default_reward

if TYPE_CHECKING:
    from gymnasium.vector import AutoresetMode

    from swarm_consensus.run.rl.environment import SwarmEnv
    from swarm_consensus.run.rl.vector import SwarmVectorEnv


def parallel_env(
    world: WorldSource,
    physics: Physics = "kinematic",
    *,
    shield: bool = True,
    reward: Reward = default_reward,
    neighbours: int = NEIGHBOURS,
    rays: int = RAYS,
    beams: int = 0,
    robots: int | None = None,
    duration: float | None = None,
    vehicle: str | None = None,
) -> SwarmEnv:
    """Return a PettingZoo parallel environment in which actions replace the behaviour of a world's mission.

    Each agent is a robot and observes only what that robot knows (`ObservationParts`). Its action is a velocity: east,
    north and up, as shares of its speed limit. `as_behaviour` runs the trained policy on a robot.

    Parameters
    ----------
    world
        The name of a shipped world, the path of a world file, or its contents as a dict.
    physics, robots, duration, vehicle
        As the options of ``swarm run``.
    shield
        False removes the safety filter, for comparison. A real robot has no such switch.
    reward
        Maps a `Transition` to one number per robot, or to one number for all.
    neighbours, rays, beams
        Number of nearest robots, of distances to mapped walls, and of lidar ranges in an observation.

    Raises
    ------
    InputError
        If the world or an argument is invalid.
    SwarmError
        If PettingZoo or Gymnasium is not installed.
    """
    _check("parallel_env", reward, "pettingzoo", "gymnasium")
    from swarm_consensus.run.rl.environment import SwarmEnv  # noqa: PLC0415 - an extra

    if not isinstance(shield, bool):
        raise InputError([f"shield is {shield!r}, must be True or False"])
    options = Options(world, physics=physics, robots=robots, duration=duration, vehicle=vehicle)
    return SwarmEnv(options, shield, reward, (neighbours, rays, beams))


def vector_env(
    world: WorldSource,
    worlds: int = 256,
    *,
    reward: Reward = default_reward,
    neighbours: int = NEIGHBOURS,
    rays: int = RAYS,
    robots: int | None = None,
    duration: float | None = None,
    vehicle: str | None = None,
    team_reward: bool = False,
    autoreset_mode: AutoresetMode | str = "SameStep",
) -> SwarmVectorEnv:
    """Return a Gymnasium vector environment that steps `worlds` copies of a world as arrays.

    Observations, actions and the other arguments are those of `parallel_env`; `reward` returns an array (worlds,
    agents). Each robot has a real robot's safety filter, links and tracking controller, and receives the others' states
    with the world's delay and packet loss. Sensor errors, scanners, faults and systems are left out, and a warning
    names the keys of the world that are ignored. An episode is truncated after the world's duration.

    Parameters
    ----------
    team_reward
        True returns one reward per world, as Gymnasium's wrappers expect: the mean of its agents' rewards, which are
        then in ``infos["agent_rewards"]``.
    autoreset_mode
        When a truncated episode restarts, as Gymnasium defines it. With "SameStep", the last step returns the new
        episode's first observation. Its infos are those of that last step, and add ``final_obs`` and ``final_info``.
        With "NextStep", which Gymnasium's observation wrappers need, the following step ignores its actions and
        restarts. With "Disabled", call ``reset(options={"reset_mask": truncated})``.

    Examples
    --------
    >>> envs = vector_env("swap", worlds=2)
    >>> observations, infos = envs.reset(seed=0)
    >>> envs.step(envs.action_space.sample())[1].shape
    (2, 4)
    """
    _check("vector_env", reward, "gymnasium")
    from swarm_consensus.run.rl.vector import SwarmVectorEnv  # noqa: PLC0415 - an extra

    scenario = resolve(Options(world, robots=robots, duration=duration, vehicle=vehicle))
    return SwarmVectorEnv(
        scenario, worlds, reward, neighbours, rays, team_reward=team_reward, autoreset_mode=autoreset_mode
    )


def _check(function: str, reward: Reward, *packages: str) -> None:
    if missing := [name for name in packages if find_spec(name) is None]:
        raise SwarmError(f"{function} needs {missing[0]}: pip install '.[rl]' in the source checkout")
    if not callable(reward):
        raise InputError([f"reward is {reward!r}, must be a function from a Transition to the robots' rewards"])
