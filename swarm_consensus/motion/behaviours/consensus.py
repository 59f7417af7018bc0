r"""Consensus with potential fields: robots attract their neighbours, and follow those among them that know the goal.

.. math:: u_i = -k \sum_{j \in N_i} (x_i - x_j) - \sum_{j \in N_i} B(d_{ij}) e_{ij} + \sum_j R(d_{ij}) e_{ij}
          + b_i \, \mathrm{sat}(c \, (g - x_i))

N_i are the neighbours of robot i, d_ij is a distance, and e_ij the unit vector from j to i. B is the slope of the
barrier potential, which grows without bound as a link nears its greatest length. R is that of the repulsion, which does
so as two robots near their least separation. b_i is 1 for an informed robot, and else 0. The law is horizontal.

A potential keeps links only in continuous time, with current states and unlimited speed. So the safety filter runs
afterwards, as after any behaviour. docs/specification/laws.md explains the constants.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.potential import attraction, barrier, saturate
from swarm_consensus.utilities.arrays import Array, length

BARRIER_WIDTH = 0.5  # share of the greatest length of a link, over which the barrier potential acts
RESERVE_S = 0.3  # s of travel, by which that length is below the safety filter's, so that the potential acts first
START_S = 1.0  # s, for which the barrier potential takes on every link that could be maintained
REPULSION_WIDTH = 0.8  # m, beyond the separation and the standoff; above 1 m/s, for each m/s of the speed limit
STANDOFF_S = 5.0  # s over which the standoff is averaged: it jumps with each lost frame, and would shake the swarm
PULL = 2.0  # speed limits; the pull of the goal for each robot of the swarm
APPROACH = 1.0  # 1/s, the same near the goal, per metre
CRUISE = 0.6  # share of the slowest robot's speed limit to which an informed robot keeps, so that the others catch up
CLIMB = 1.0  # 1/s, gain with which a drone holds its altitude
AT_REST = 0.05  # share of the speed limit below which a robot has arrived
LARGEST_GAIN = 1000
_TOUCHING = 1e-9  # m, avoids division by zero


class ConsensusGains(NamedTuple):
    """The keys of ``mission.options``. Each may be 0, which switches its term off."""

    gain: float = 0.5  # 1/s, k; not divided by the number of neighbours
    barrier: float = 1.0  # B in the middle of its width, in speed limits
    repulsion: float = 2.0  # R in the middle of its width, in speed limits


def is_gain(value: Any) -> bool:
    """Return whether an option has a value that `ConsensusGains` accepts."""
    return isinstance(value, int | float) and not isinstance(value, bool) and 0 <= value <= LARGEST_GAIN


def gains_of(options: Mapping[str, Any]) -> ConsensusGains:
    """Return the gains. If an operator selects this behaviour, the options are another's, and may be anything."""
    return ConsensusGains(**{key: float(options[key]) for key in ConsensusGains._fields if is_gain(options.get(key))})


@behaviour("consensus")
class Consensus:
    """The law of one robot."""

    def __init__(self, briefing: Briefing) -> None:
        self._gains = gains_of(briefing.task.options)
        self._period = briefing.period
        self._link = briefing.link
        self._longest = max(briefing.link - RESERVE_S * briefing.speed, 0.5 * briefing.link)  # m
        self._repulsion_width = REPULSION_WIDTH * max(briefing.speed, 1.0)  # m
        self._standoff = 0.0  # m
        self._altitude = briefing.task.altitude
        self._informed = briefing.task.informed
        self._kept: set[int] = set()  # the robots whose links the barrier potential keeps
        self._ticks = 0
        self.grow(briefing)

    def grow(self, briefing: Briefing) -> None:
        # The terms between robots cancel in the sum over the swarm, so each informed robot must pull its share of it.
        robots = briefing.count - len(briefing.task.computers)
        share = robots / (self._informed or robots)
        slowest = min(briefing.speeds, default=briefing.speed)
        self._pull = share * PULL * slowest  # m/s
        self._goal_gain = share * APPROACH  # 1/s, c
        self._cruise = CRUISE * slowest  # m/s

    def __call__(self, situation: Situation) -> PreferredVelocity:
        self._ticks += 1
        self._standoff += max(1.0 / self._ticks, self._period / STANDOFF_S) * (situation.standoff - self._standoff)
        gains, speed, distance = self._gains, situation.speed, situation.distance
        is_neighbour, offset = situation.is_neighbour, situation.offset[:, :2]
        direction = offset / np.maximum(distance, _TOUCHING)[:, None]
        slack = np.where(self._keeps(situation, is_neighbour), self._longest - distance, np.inf)
        gap = distance - situation.separation - self._standoff
        tension, link_stiffness = barrier(slack, BARRIER_WIDTH * self._longest, gains.barrier * speed)
        pressure, body_stiffness = barrier(gap, self._repulsion_width, gains.repulsion * speed)

        velocity = -gains.gain * offset[is_neighbour].sum(axis=0)
        velocity -= tension @ direction
        velocity += pressure @ direction
        velocity += self._towards_goal(situation)

        # An explicit step would overshoot a steep potential. This implicit one has the same equilibria.
        stiffness = (link_stiffness + body_stiffness) * direction.T @ direction
        if situation.goal is not None:
            stiffness += self._goal_gain * np.eye(2)
        velocity = np.linalg.solve(np.eye(2) + self._period * stiffness, velocity)

        limit = speed if situation.goal is None else min(speed, self._cruise)
        preferred = saturate(np.concatenate((velocity, self._climb(situation))), limit)
        return PreferredVelocity(preferred, arrived=bool(length(preferred) < AT_REST * speed), guided=False)

    def _keeps(self, situation: Situation, is_neighbour: NDArray[np.bool_]) -> NDArray[np.bool_]:
        """Return the mask of the links that have a barrier potential.

        A link that appears later gets one only where that is still 0. Otherwise each robot that comes into range would
        pull with the greatest force, and could tear another link.
        """
        nearer_than = self._link if self._ticks * self._period <= START_S else (1.0 - BARRIER_WIDTH) * self._longest
        others, distance = situation.others, situation.distance
        self._kept.update(others[is_neighbour & (distance <= nearer_than)].tolist())
        self._kept.difference_update(others[~is_neighbour & (distance > self._longest)].tolist())
        return np.asarray(is_neighbour & np.array([robot in self._kept for robot in others.tolist()], dtype=bool))

    def _towards_goal(self, situation: Situation) -> Array:
        """Return the pull on an informed robot, (2,) m/s, along its path around the walls."""
        goal = situation.goal
        if goal is None:
            return np.zeros(2)
        return attraction(situation.position[:2], situation.towards(goal)[:2], goal[:2], self._goal_gain, self._pull)

    def _climb(self, situation: Situation) -> Array:
        """Return the vertical velocity to the altitude of the path, or else of the start; shape (d - 2,), m/s."""
        altitude = self._altitude if situation.goal is None else situation.towards(situation.goal)[2:]
        return np.asarray(CLIMB * (altitude - situation.position[2:]))
