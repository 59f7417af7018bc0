"""Rewards. They are computed from the ground truth, which training may use although no robot has it."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import TypeAlias

import numpy as np
from numpy.typing import ArrayLike, NDArray

from swarm_consensus.utilities.arrays import Array, length

INTERVENTION_COST = 0.5  # per metre of motion that the filter changes
CONTACT_COST = 10.0
LOST_LINK_COST = 10.0  # per second


@dataclass(frozen=True, slots=True)
class Transition:
    """The ground truth of one step. Rows are the n robots in the order of ``possible_agents``.

    In `vector_env`, every array has a further first axis, for the worlds.
    """

    period: float  # s
    previous: Array  # (n, 3) m, positions before the step
    positions: Array  # (n, 3) m, after it
    goals: Array  # (n, 3) m; the centroid of the powered robots for a robot that has no goal
    interventions: Array  # (n,) m/s, by which the safety filter changed each action
    contacts: NDArray[np.int_]  # (n,) that began during the step
    lost_links: NDArray[np.int_]  # (n,) maintained links that are out of range or behind a wall after the step
    powered: NDArray[np.bool_]  # (n,) during the step


Reward: TypeAlias = Callable[[Transition], ArrayLike]


def default_reward(step: Transition) -> Array:
    """Return the progress towards the goal, m, less the costs of interventions, contacts and lost links, shape (n,).

    A robot without power gets 0.
    """
    progress = length(step.goals - step.previous) - length(step.goals - step.positions)
    rate = INTERVENTION_COST * step.interventions + LOST_LINK_COST * step.lost_links
    return np.asarray(step.powered * (progress - step.period * rate - CONTACT_COST * step.contacts))
