"""Creates the environment. This module can be imported without the extra ``rl``."""

from __future__ import annotations

from typing import TYPE_CHECKING

from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.run.options import Options, Physics, WorldSource
from swarm_consensus.run.rl.policy import NEIGHBOURS, RAYS
from swarm_consensus.run.rl.reward import Reward, default_reward

if TYPE_CHECKING:
    from swarm_consensus.run.rl.environment import SwarmEnv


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
    try:
        from swarm_consensus.run.rl.environment import SwarmEnv  # noqa: PLC0415 - an extra
    except ModuleNotFoundError as error:
        if error.name not in ("pettingzoo", "gymnasium"):
            raise
        raise SwarmError(f"parallel_env needs {error.name}: pip install '.[rl]' in the source checkout") from None
    if not isinstance(shield, bool):
        raise InputError([f"shield is {shield!r}, must be True or False"])
    if not callable(reward):
        raise InputError([f"reward is {reward!r}, must be a function from a Transition to the robots' rewards"])
    options = Options(world, physics=physics, robots=robots, duration=duration, vehicle=vehicle)
    return SwarmEnv(options, shield, reward, (neighbours, rays, beams))
