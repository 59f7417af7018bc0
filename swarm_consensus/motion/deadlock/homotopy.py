"""Which way round a wall: the one on which those go whom one is linked to.

A held link is a line of sight where walls block the radio. Two ends that pass a pillar on different sides hold each
other up for ever: neither may go on, since the line would meet the pillar, and neither knows a reason to turn back. So
one side gives way. The way of the robot that is nearest to the goal leads. Everyone compares with it where its own way
would lead: if both ways, and the links from one robot to the other, go round a wall, then it heads for the next robot
along these links instead, until its own way passes on the right side. A chain that is wound about a wall so comes off
it: its end may be near the goal on the far side, and yet goes back, since its only links to the others lead back.

Where walls let the radio pass, two ends may go round one on different sides as long as their link reaches across. Who
is held back by it, since it is as long as it may be, does the same.

Robots know the links, and who is where, from claims that are passed on. These are some seconds old at worst: that may
cost time, and no safety rests on it.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, length
from swarm_consensus.motion.planning.path_planner import GRAZED, ShortestPaths
from swarm_consensus.motion.safety.obstacles import Prism
from swarm_consensus.motion.safety.tangents import pieces_of


@dataclass(frozen=True, slots=True, eq=False)
class Network:
    """The links of a swarm, as one robot knows them."""

    links: Array  # (n, n) 1.0 where both ends hold one, else 0
    places: Array  # (n, 3) m, where robots were as they said so; NaN: never heard


class HomotopyAlignment:
    """One robot's ways round walls that block the radio.

    Parameters
    ----------
    own
        Its place in the roster.
    guidance
        Ways round what blocks it.
    walls
        That links can be caught on.
    through
        Whether the radio passes walls. Then only links count that hold the robot back; else any may be cut.
    """

    def __init__(self, own: int, guidance: ShortestPaths, walls: Sequence[Prism], through: bool = False) -> None:
        self._own = own
        self._through = through
        self.held_back: set[int] = set()  # whose links did so since the newest network was looked at
        self._guidance = guidance
        pieces = pieces_of(walls)
        self._inside = pieces.corners.mean(axis=1)  # (w, 2) m: what goes round that goes round the convex piece of wall
        self._heights = pieces.heights
        self._network: Network | None = None
        self._followed: int | None = None

    def followed(self, position: Array, network: Network, goal: Array) -> int | None:
        """Return which robot to head for so that both pass all walls on one side, or None if they do anyway.

        Parameters
        ----------
        position
            Of the robot's reference, (3,) m.
        network
            The newest that is known; as long as it is the same object, the answer is too.
        goal
            The robot's, shape (d,), m, d 2 or 3.
        """
        if network is not self._network:
            self._network = network
            self._followed = self._looked_for(position, network, goal)
            self.held_back.clear()
        return self._followed

    def _looked_for(self, position: Array, network: Network, goal: Array) -> int | None:
        if self._through and self._followed is None and not self.held_back:  # no link counts
            return None
        holding_up = self._holding_up(network)
        if not holding_up.any():
            return None
        chain = chain_of(network, self._own, self._guidance, goal)
        if len(chain) == 1 or not holding_up[chain[1]]:
            return None
        return chain[1] if self._is_split(position, network.places[chain[1:]], goal) else None

    def _holding_up(self, network: Network) -> NDArray[np.bool_]:
        """Tell which links count, (n,); who gives way goes on doing so when they hold it back no more."""
        linked = network.links[self._own] > 0.0
        if self._through and self._followed is None:
            linked &= np.isin(np.arange(len(linked)), [*self.held_back])
        return np.asarray(linked)

    def _is_split(self, position: Array, chain: Array, goal: Array) -> bool:
        """Tell whether a wall is between the own way and that of the last of a chain of others, (k, 3) m."""
        leading = self._guidance.way(chain[-1], goal)
        loop = np.concatenate((self._guidance.way(position, goal), leading[::-1], chain[::-1, :2]))
        # a link with both ends above a wall slides over it, and what hangs on it comes off
        altitude = np.concatenate((position[2:], chain[:, 2]))
        high = self._heights > np.minimum(altitude[1:], altitude[:-1]).max()
        return bool(windings(loop, self._inside[high]).any())


def chain_of(network: Network, own: int, guidance: ShortestPaths, goal: Array) -> list[int]:
    """Return the robots on the shortest way along links, from a robot to the one of its network nearest to a goal.

    Parameters
    ----------
    network
        Of n robots.
    own
        Where the chain begins.
    guidance
        Says how near they are, round walls.
    goal
        Shape (d,), d 2 or 3, m.
    """
    from scipy.sparse.csgraph import dijkstra  # noqa: PLC0415 - it takes long to load, and a check needs none

    apart = np.sqrt(((network.places[:, None] - network.places) ** 2).sum(axis=-1))
    lengths = np.where(network.links > 0.0, apart, 0.0)
    lengths[np.isnan(lengths)] = 0.0
    (reached,), (before,) = dijkstra(lengths, indices=[own], return_predecessors=True)
    joined = np.flatnonzero(np.isfinite(reached)).tolist()
    chain = [_nearest(network.places[joined], guidance, goal, joined)]
    while chain[-1] != own:
        chain.append(int(before[chain[-1]]))
    return chain[::-1]


def _nearest(places: Array, guidance: ShortestPaths, goal: Array, robots: Sequence[int]) -> int:
    """Return which robot is nearest to a goal round the walls; of several the first.

    Only those are asked for their way whose straight one is not longer than the best. Ways begin and end where there is
    room, which may be nearer.
    """
    straight = length(places[:, :2] - goal[:2])
    best, found = math.inf, robots[0]
    for row in np.argsort(straight, kind="stable").tolist():
        if straight[row] - 2.0 * GRAZED > best:
            break
        way = guidance.distance(places[row], goal)
        if way < best or (way == best and robots[row] < found):
            best, found = way, robots[row]
    return found


def windings(loop: Array, points: Array) -> Array:
    """Return how often a closed polygon (k, 2) goes round each of some points (w, 2): whole numbers, (w,)."""
    spokes = (loop - points[:, None]) @ (1.0, 1.0j)
    turned = np.angle(np.roll(spokes, -1, axis=1) * spokes.conj())  # 0 from or to the point itself
    return np.asarray(np.rint(turned.sum(axis=1) / (2.0 * np.pi)))
