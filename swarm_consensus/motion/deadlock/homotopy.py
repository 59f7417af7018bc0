"""Homotopy alignment: linked robots pass each wall on the same side.

Where walls block the radio, a maintained link needs line of sight. Two linked robots that pass a pillar on opposite
sides deadlock, since any further motion would cut the link. To resolve this, the path of the robot nearest to the goal
is the reference. Every other robot forms a loop from its own path, the reference path and the chain of links between
the two robots. If the loop encloses a wall, the robot follows the next robot of the chain until its own path passes on
the same side. This also unwinds a chain that is wrapped around a wall, even if its end is near the goal.

Where walls do not block the radio, the rule applies only to a robot that is held back by a link at its maximum length.

Robots that travel to separate goals do not share a path, and most links between them are pruned as they pass a wall.
Such a robot follows only a neighbour whose link has held it back for some seconds, and no other after that.

Robots with different goals can each be the nearest to its own. In a swarm with scanners, which meets obstacles that its
goals were not chosen for, the robot with the higher index follows if a link holds both back for some seconds.

Links and positions come from relayed link advertisements, which can be seconds old. That costs time, never safety.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.motion.planning.path_planner import GRAZED, ShortestPaths
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.safety.tangents import Pieces, pieces_of
from swarm_consensus.utilities.arrays import Array, length

if TYPE_CHECKING:
    from swarm_consensus.motion.planning.sensed_paths import SensedPaths

_PATIENCE: Final = 3  # updates of the network for which a link must hold a robot back until it counts as tied
_SAMPLES: Final = 200  # of the sensed obstacles, that are tested against a loop


@dataclass(frozen=True, slots=True, eq=False)
class Network:
    """The link graph as one robot knows it."""

    links: Array  # (n, n) 1.0 where both ends maintain the link, else 0
    places: Array  # (n, 3) m, advertised positions; NaN if never received


class HomotopyAlignment:
    """Decides whether the robot with index `own` must follow a neighbour around a wall.

    `guidance` is its path planner, and `walls` are those that a link can catch on. If the radio passes `through` walls,
    only links that hold the robot back are considered. `sensed` adds the obstacles that scanners have seen. The robot
    nearest to the goal is chosen without them, so that robots with different maps choose the same one. A robot that
    is `patient` considers only links that keep holding it back.
    """

    def __init__(
        self,
        own: int,
        guidance: ShortestPaths,
        walls: Sequence[Prism],
        through: bool = False,
        sensed: SensedPaths | None = None,
        patient: bool = False,
    ) -> None:
        self._patient = patient
        self._held_by: dict[int, int] = {}  # by robot: successive updates for which its link has held this one back
        self._sensed = sensed
        self._own = own
        self._through = through
        self.held_back: set[int] = set()  # robots whose link has held this one back since the last network update
        self._guidance = guidance
        self._walls = walls
        self._pieces: Pieces | None = None  # of the walls, found on first use
        self._network: Network | None = None
        self._followed: int | None = None
        self._senior: int | None = None  # the robot that it follows by index
        self._held = 0  # updates of the network for which a link has held it back

    def followed(self, position: Array, network: Network, goal: Array) -> int | None:
        """Return the robot to follow, or None if the paths already pass all walls on the same side.

        `position` is the setpoint, (3,) m, and `goal` has shape (d,), m. The result is cached per `network` object.
        """
        if network is not self._network:
            self._network = network
            self._held_by = {robot: self._held_by.get(robot, 0) + 1 for robot in self.held_back}
            self._followed = self._find_followed(position, network, goal)
            if self._sensed is not None:
                self._follow_by_index(position, network, goal)
            self.held_back.clear()
        return self._followed

    def _follow_by_index(self, position: Array, network: Network, goal: Array) -> None:
        self._held = self._held + 1 if self.held_back and self._followed is None else max(self._held - 1, 0)
        senior = min(self.held_back) if self._held >= _PATIENCE and self.held_back else self._senior
        self._senior = None
        if self._followed is None and senior is not None and senior < self._own and network.links[self._own, senior]:
            place = network.places[[senior]]
            if np.isfinite(place).all() and self._is_split(position, place, goal):
                self._followed = self._senior = senior

    def _find_followed(self, position: Array, network: Network, goal: Array) -> int | None:
        if self._through and self._followed is None and not self.held_back:  # no link is relevant
            return None
        holding_up = self._holding_up(network)
        if not holding_up.any():
            return None
        chain = chain_of(network, self._own, self._guidance, goal)
        if len(chain) == 1 or not holding_up[chain[1]]:
            return None
        return chain[1] if self._is_split(position, network.places[chain[1:]], goal) else None

    def _holding_up(self, network: Network) -> NDArray[np.bool_]:
        """Return which links are relevant, (n,). While a robot follows, all are, or if it is patient, that one."""
        linked = network.links[self._own] > 0.0
        if self._patient:
            tied = [robot for robot, updates in self._held_by.items() if updates >= _PATIENCE]
            linked &= np.isin(np.arange(len(linked)), tied if self._followed is None else [*tied, self._followed])
        elif self._through and self._followed is None:
            linked &= np.isin(np.arange(len(linked)), [*self.held_back])
        return np.asarray(linked)

    def _is_split(self, position: Array, chain: Array, goal: Array) -> bool:
        """Return whether a wall lies between this robot's path and that of the last robot of `chain`, (k, 3) m."""
        sensed = self._sensed
        way = self._guidance.way if sensed is None else sensed.way
        loop = np.concatenate((way(position, goal), way(chain[-1], goal)[::-1], chain[::-1, :2]))
        if sensed is not None:
            points = sensed.within(loop)
            points = points[:: 1 + len(points) // _SAMPLES]
            if windings(loop, np.column_stack((points.real, points.imag))).any():
                return True
        # a link with both ends above a wall passes over it, which frees the chain
        altitude = np.concatenate((position[2:], chain[:, 2]))
        if self._pieces is None:
            self._pieces = pieces_of(self._walls)
        high = self._pieces.heights > np.minimum(altitude[1:], altitude[:-1]).max()
        return bool(windings(loop, self._pieces.corners[high].mean(axis=1)).any())  # a point inside each piece


def chain_of(network: Network, own: int, guidance: ShortestPaths, goal: Array) -> list[int]:
    """Return the shortest chain of linked robots from `own` to the connected robot nearest to `goal`, (d,) m."""
    apart = np.sqrt(((network.places[:, None] - network.places) ** 2).sum(axis=-1))
    lengths = np.where((network.links > 0.0) & (apart > 0.0), apart, np.inf)
    reached = np.where(np.arange(len(apart)) == own, 0.0, np.inf)
    before, changed = np.full(len(apart), own), np.array([own])
    while len(changed):  # Bellman-Ford
        offered = reached[changed, None] + lengths[changed]
        better = np.flatnonzero(offered.min(axis=0) < reached)
        reached[better], before[better] = offered.min(axis=0)[better], changed[offered.argmin(axis=0)[better]]
        changed = better
    joined = np.flatnonzero(np.isfinite(reached)).tolist()
    chain = [_nearest(network.places[joined], guidance, goal, joined)]
    while chain[-1] != own:
        chain.append(int(before[chain[-1]]))
    return chain[::-1]


def _nearest(places: Array, guidance: ShortestPaths, goal: Array, robots: Sequence[int]) -> int:
    """Return the robot with the shortest path to the goal; ties go to the lowest index.

    The straight distance prunes the search, with a margin because path ends are projected onto the free space.
    """
    straight = length(places[:, :2] - goal[:2])
    best, found = math.inf, robots[0]
    for row in np.argsort(straight, kind="stable").tolist():
        if straight[row] - 2.0 * GRAZED > best:
            break
        remaining = guidance.distance(places[row], goal)
        if remaining < best or (remaining == best and robots[row] < found):
            best, found = remaining, robots[row]
    return found


def windings(loop: Array, points: Array) -> Array:
    """Return the winding numbers, (w,), of a closed polygon (k, 2) about the points (w, 2)."""
    spokes = (loop - points[:, None]) @ (1.0, 1.0j)
    turned = np.angle(np.roll(spokes, -1, axis=1) * spokes.conj())  # 0 if a corner coincides with the point
    return np.asarray(np.rint(turned.sum(axis=1) / (2.0 * np.pi)))
