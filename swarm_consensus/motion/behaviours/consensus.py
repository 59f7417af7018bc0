r"""Consensus with potential fields: robots attract their neighbours, and follow those among them that know the goal.

.. math:: u_i = f w_i - k \sum_j a_{ij} (x_i - x_j) - \sum_{j \in N_i} B(d_{ij}) e_{ij} + \sum_j R(d_{ij}) e_{ij}
          + b_i \, \mathrm{sat}(c \, (g - x_i))

a_ij are the weights of the graph, N_i the neighbours of robot i, d_ij is a distance, and e_ij the unit vector from j to
i. B is the slope of the barrier potential, which grows without bound as a link nears its greatest length. R is that of
the repulsion, which does so as two robots near their least separation. b_i is 1 for an informed robot, and else 0.
w_i is the robot's estimate of the velocity with which the informed robots lead (`LeaderObserver`). Without it they
would have to tow the whole swarm by a few links.

A potential keeps links only in continuous time, with current states and unlimited speed. So the safety filter runs
afterwards, as after any behaviour. docs/specification/laws.md explains the constants.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.behaviours.common.leader_observer import LeaderObserver
from swarm_consensus.motion.potential import attraction, barrier, saturate
from swarm_consensus.utilities.arrays import Array, length

BARRIER_WIDTH = 0.5  # share of the greatest length of a link, over which the barrier potential acts
RESERVE_S = 0.3  # s of travel, by which that length is below the safety filter's, so that the potential acts first
START_S = 1.0  # s, for which the barrier potential takes on every link that could be maintained
REPULSION_WIDTH = 0.8  # m, beyond the separation; above 1 m/s, for each m/s of the speed limit
STANDOFF = 0.25  # m, added to the separation of a vehicle with a command timeout, in which it moves freely
SLUGGISH_S = 0.2  # added to the period in such a vehicle's implicit step, since its velocity changes only gradually
USUAL_GAINS = (0.06, 0.5)  # 1/s, least and greatest default of k
GAIN_OF_SWARM = 3.0  # 1/s; between these, the default is this divided by the number of robots
PULL = 2.0  # speed limits; the pull of the goal for each robot that an informed one must move
APPROACH = 1.0  # 1/s, the same near the goal, per metre
CRUISE = 0.6  # share of the slowest robot's speed limit to which an informed robot keeps, so that the others catch up
LEAD = 0.5  # the same for w, so that an informed robot gets to the front
LEAD_GAIN = 0.5  # 1/s, w per metre near the goal; low, because w arrives late
PARTED = 0.2  # share of the slowest speed limit that the attraction has while a wall parts the robots
CLIMB = 1.0  # 1/s, gain with which a drone holds its altitude
AT_REST = 0.05  # share of the speed limit below which a robot may have arrived
AT_GOAL = 0.3  # m, within which a single informed robot is at the goal
AROUND = 0.6  # share of the radius that robots need beside a point, which they need all round it
LARGEST_GAIN = 1000
_TOUCHING = 1e-9  # m, avoids division by zero


class ConsensusGains(NamedTuple):
    """The keys of ``mission.options``. Each may be 0, which switches its term off."""

    gain: float = USUAL_GAINS[1]  # 1/s, k; not divided by the number of neighbours
    barrier: float = 1.0  # B in the middle of its width, in speed limits
    repulsion: float = 2.0  # R in the middle of its width, in speed limits
    feedforward: float = 1.0  # f, at most 1


def is_gain(value: Any) -> bool:
    """Return whether an option has a value that `ConsensusGains` accepts."""
    return isinstance(value, int | float) and not isinstance(value, bool) and 0 <= value <= LARGEST_GAIN


def gains_of(options: Mapping[str, Any], robots: int) -> ConsensusGains:
    """Return the gains for a number of robots.

    If an operator selects this behaviour, the options are another's, and may be anything.
    The default of k falls with the swarm's size, because the attraction of many neighbours would crush it.
    """
    usual = min(max(GAIN_OF_SWARM / max(robots, 1), USUAL_GAINS[0]), USUAL_GAINS[1])
    given = {key: float(options[key]) for key in ConsensusGains._fields if is_gain(options.get(key))}
    gains = ConsensusGains(gain=usual)._replace(**given)
    return gains._replace(feedforward=min(gains.feedforward, 1.0))


@behaviour("consensus")
class Consensus:
    """The law of one robot."""

    yields = False  # the potentials keep the robots apart; right of way would make them wait for each other

    def __init__(self, briefing: Briefing) -> None:
        self._period = briefing.period
        self._axes = min(briefing.task.dimensions, briefing.dims)
        self._link = briefing.link
        self._longest = max(briefing.link - RESERVE_S * briefing.speed, 0.5 * briefing.link)  # m
        self._repulsion_width = REPULSION_WIDTH * max(briefing.speed, 1.0)  # m
        self._altitude = briefing.task.altitude
        self._has_followers = briefing.task.informed > 0
        self._observer = LeaderObserver(briefing)
        self._kept = np.zeros(0, dtype=bool)  # by robot index: whether the barrier potential keeps that link
        self._ticks = 0
        self.grow(briefing)

    def grow(self, briefing: Briefing) -> None:
        # The terms between robots cancel in the sum over the swarm, so informed robots tow what w does not move.
        robots = briefing.count - len(briefing.task.computers)
        self._gains = gains_of(briefing.task.options, robots)
        self._informed = briefing.task.informed or robots
        towed = 1.0 + (robots / self._informed - 1.0) * (1.0 - self._gains.feedforward)
        self._slowest = min(briefing.speeds, default=briefing.speed)  # m/s
        self._pull = towed * PULL * self._slowest  # m/s
        self._goal_gain = towed * APPROACH  # 1/s, c
        self._kept = np.pad(self._kept, (0, briefing.count - len(self._kept)))

    def __call__(self, situation: Situation) -> PreferredVelocity:
        self._ticks += 1
        goal, observer = situation.goal, self._observer
        observer.listen(situation)
        if goal is None:
            lead = observer.velocity(situation, LEAD * self._slowest)[: self._axes]
        else:
            lead = self._lead(situation, goal)
        drift = self._gains.feedforward * lead
        velocity = drift + self._relative_velocity(situation, drift)
        limit = situation.speed if goal is None else min(situation.speed, CRUISE * self._slowest)
        preferred = saturate(np.concatenate((velocity, self._climb(situation))), limit)
        if goal is None:
            return self._of_follower(situation, preferred)
        has_settled = self._informed == 1 or _is_at_rest(preferred, situation)  # several crowd round the goal
        is_there = has_settled and self._way_left(situation, goal) <= AT_GOAL
        observer.announce(situation, lead, is_there)
        note = observer.note() if self._has_followers else None
        return PreferredVelocity(preferred, is_there, guided=False, note=note)

    def _relative_velocity(self, situation: Situation, drift: Array) -> Array:
        """Return all terms but the first, which is the `drift`, m/s."""
        gains, speed, distance, weight = self._gains, situation.speed, situation.distance, situation.weight
        offset = situation.offset[:, : self._axes] - situation.age[:, None] * drift  # old states would act as drag
        direction = offset / np.maximum(distance, _TOUCHING)[:, None]
        is_parted = gains.feedforward > 0.0 and self._observer.is_parted
        keeps = self._keeps_at_wall(situation) if is_parted else self._keeps(situation, weight > 0.0)
        slack = np.where(keeps, self._longest - distance, np.inf)
        tension, link_stiffness = barrier(slack, BARRIER_WIDTH * self._longest, gains.barrier * speed)
        gap = distance - situation.separation - min(situation.standoff, STANDOFF)
        pressure, body_stiffness = barrier(gap, self._repulsion_width, gains.repulsion * speed)

        velocity = -gains.gain * weight @ offset
        if is_parted:
            velocity = saturate(velocity, PARTED * self._slowest)
        velocity -= tension @ direction
        velocity += pressure @ direction
        velocity += self._towards_goal(situation)

        # An explicit step would overshoot a steep potential. This implicit one has the same equilibria.
        stiffness = (link_stiffness + body_stiffness) * direction.T @ direction
        if situation.goal is not None:
            stiffness += self._goal_gain * np.eye(self._axes)
        step = self._period + (SLUGGISH_S if situation.standoff else 0.0)
        return np.asarray(np.linalg.solve(np.eye(self._axes) + step * stiffness, velocity))

    def _of_follower(self, situation: Situation, velocity: Array) -> PreferredVelocity:
        """Return the output of a robot without a goal. If none has one, the swarm only gathers."""
        observer, is_at_rest = self._observer, _is_at_rest(velocity, situation)
        if not self._has_followers:
            return PreferredVelocity(velocity, is_at_rest, guided=False)
        if observer.is_lost(situation.tick):
            return PreferredVelocity(velocity, arrived=True, guided=False, unreachable="the informed robot")
        is_beside = is_at_rest or observer.distance(situation) <= self._room(situation, situation.count)
        has_arrived = observer.has_arrived and is_beside and not observer.is_hidden
        return PreferredVelocity(velocity, has_arrived, guided=False, note=observer.note())

    def _keeps(self, situation: Situation, is_neighbour: NDArray[np.bool_]) -> NDArray[np.bool_]:
        """Return the mask of the links that have a barrier potential.

        A link that appears later gets one only where that is still 0. Otherwise each robot that comes into range would
        pull with the greatest force, and could tear another link.
        """
        nearer_than = self._link if self._ticks * self._period <= START_S else (1.0 - BARRIER_WIDTH) * self._longest
        others, distance = situation.others, situation.distance
        kept = self._kept[others] & (is_neighbour | (distance <= self._longest))
        kept |= is_neighbour & (distance <= nearer_than)
        self._kept[others] = kept
        return np.asarray(kept & is_neighbour)

    def _keeps_at_wall(self, situation: Situation) -> NDArray[np.bool_]:
        """Return the same while a wall parts the robots, when the swarm must stretch to get round it.

        Only the links that the safety filter maintains count, and only at the end that is ahead, which so waits.
        """
        self._kept[:] = False
        return situation.linked & self._observer.waits_for(situation)

    def _room(self, situation: Situation, robots: int) -> float:
        """Return the radius, m, within which so many robots have room beside one of them."""
        return (situation.widest + self._repulsion_width) * math.sqrt(robots - 1)

    def _way_left(self, situation: Situation, goal: Array) -> float:
        """Return the distance, m, to the area about the goal that the informed robots need together."""
        room = AROUND * self._room(situation, self._informed)
        return max(float(length((goal - situation.position)[: self._axes])) - room, 0.0)

    def _lead(self, situation: Situation, goal: Array) -> Array:
        """Return w of an informed robot, m/s, along its path around the walls."""
        ahead = (situation.towards(goal) - situation.position)[: self._axes]
        speed = min(LEAD_GAIN * self._way_left(situation, goal), LEAD * self._slowest)
        return np.asarray(speed / max(float(length(ahead)), _TOUCHING) * ahead)

    def _towards_goal(self, situation: Situation) -> Array:
        """Return the pull on an informed robot, m/s, along that path."""
        goal, axes = situation.goal, self._axes
        if goal is None:
            return np.zeros(axes)
        waypoint = situation.towards(goal)
        return attraction(situation.position[:axes], waypoint[:axes], goal[:axes], self._goal_gain, self._pull)

    def _climb(self, situation: Situation) -> Array:
        """Return the vertical velocity of a drone whose law is horizontal, shape (1,), m/s; else an empty array.

        It holds the altitude of its path, or else that of its start.
        """
        if self._axes == len(situation.position):
            return np.zeros(0)
        altitude = self._altitude if situation.goal is None else situation.towards(situation.goal)[2:]
        return np.asarray(CLIMB * (altitude - situation.position[2:]))


def _is_at_rest(velocity: Array, situation: Situation) -> bool:
    return bool(length(velocity) < AT_REST * situation.speed)
