"""The places on the frontier that are worth a visit, with a roadmap that leads to them. Points are x + iy, m."""

from __future__ import annotations

import math
from dataclasses import dataclass

import numpy as np

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.motion.behaviours.common.search_grid import unexplored_at
from swarm_consensus.motion.behaviours.exploration.roadmap import CoarseRoadmap, CostField, Nodes
from swarm_consensus.motion.mapping.frontiers import Frontiers, Mask
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.static_layer import EVERYWHERE, StaticLayer
from swarm_consensus.motion.mapping.tiles import CELL, UNKNOWN, Points
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import Work

BUDGET = 800_000  # cost of an explorer's planning in one tick; see `frontiers`
LOCAL = 20.0  # m beyond the team, first search radius; it doubles until there is a target
ROADMAP = 36.0  # m from the robot along both axes, up to which the roadmap extends
SMALL, WORTH = 15.0, 2.5  # m, penalty for a tiny unknown region; it falls to 0 at this area, m^2
WEDGE, OPEN = 6.0, 0.4  # m, penalty for the tip of a shadow; it falls to 0 at this `Frontiers.openness`
NOOK = 0.6  # m^2 that a small region must have for each m of the way, for a robot that leaves nooks for later
FAILED = 8.0  # m, penalty for each failure to reach a target
AROUND = 2.0  # m, radius to which a failure applies
TRIES = 3  # failures after which a target counts as unreachable
RETRY_S = 60.0  # s without targets after which the unreachable ones are tried again; it doubles each time
_SEEN = 6  # cells on each side of a target, of which
_LEFT = 0.1  # at most this share is unknown once it has been seen


@dataclass(frozen=True, slots=True)
class Targets:
    roadmap: CoarseRoadmap
    from_here: CostField  # its source is the robot that has searched
    places: Points
    nodes: Nodes  # at the places; for a place beyond the roadmap, where the way to it leaves that
    penalties: Array  # m


class TargetSearch:
    """Finds targets on one robot's map, and remembers which of them could not be reached.

    Attributes
    ----------
    borders
        What territories close to the robot.
    chain
        How far from the base a target may be, m.
    skips_nooks
        Whether small regions count only if they are near.
    unreachable
        After a search that has found nothing: the status text for unexplored space that remains, or ''.
    """

    def __init__(self, site: SiteMap) -> None:
        self._site = site
        self.borders: StaticLayer | None = None
        self.chain = math.inf
        self.skips_nooks = False
        self.unreachable = ""
        self.failures: Points = np.zeros(0, complex)
        self._around_lost: tuple[tuple[Prism, ...], StaticLayer] | None = None  # cache for `_closed`
        self._idle_since = math.inf  # s
        self._retry = RETRY_S

    def fail(self, place: complex) -> None:
        self.failures = np.append(self.failures, place)

    def follow_borders(self, borders: StaticLayer | None) -> None:
        """Search within other borders, and forget what could not be reached within the old ones."""
        self.borders = borders
        self._around_lost = None
        self.failures = self.failures[:0]
        self.unreachable = ""

    def is_seen(self, place: complex) -> bool:
        """Return whether the space around a target has been explored."""
        i, j = math.floor(place.real / CELL), math.floor(place.imag / CELL)
        cells = self._site.window(i - _SEEN, j - _SEEN, 2 * _SEEN + 1, 2 * _SEEN + 1)
        return bool(cells[_SEEN, _SEEN] != UNKNOWN and np.count_nonzero(cells == UNKNOWN) <= _LEFT * cells.size)

    def find(self, situation: Situation, spread: float = 0.0) -> Work[Targets | None]:
        """Search ever farther until there is a target. Teammates are within `spread`, m. None: there is no roadmap.

        The cells are too coarse to tell whether a door is just wide enough. The last search therefore allows for a
        cell on either side, and leaves the decision to the path planner.
        """
        self._forget_failures()
        here, others = places_of(situation)
        radius, slack, unreachable = LOCAL + spread, 0.0, None
        while True:
            found = Frontiers(self._site, here, radius, self._closed(situation.dead))
            yield from found.search(slack)
            failures = (np.abs(found.places[:, None] - self.failures) <= AROUND).sum(axis=1)
            wanted = self._wanted(found, situation) & (failures < TRIES)
            if wanted.any() or slack:
                break
            radius *= 2.0
            if found.is_whole:
                whole = found
                if situation.dead:  # they may hide the whole frontier
                    whole = Frontiers(self._site, here, radius, self.borders)
                    yield from whole.search()
                unreachable = yield from whole.unexplored(others, situation.separation)
                slack = CELL
                if unreachable is None:
                    break
        self._note_result(bool(wanted.any()), unreachable)
        roadmap = CoarseRoadmap(*found.within(ROADMAP))
        yield from roadmap.build(self._site.clearance)
        if not len(roadmap.places):
            return None
        from_here = yield from roadmap.field(roadmap.nearest(np.array([here])))
        penalties = FAILED * failures + SMALL * np.maximum(1.0 - found.areas / WORTH, 0.0)
        penalties += WEDGE * np.maximum(1.0 - found.openness / OPEN, 0.0)
        nodes = roadmap.nodes_in(found.places)
        near = wanted & (nodes >= 0) & np.isfinite(from_here.costs[nodes])
        if wanted.any() and not near.any():
            best = int(np.where(wanted, found.costs + penalties, math.inf).argmin())
            remaining = yield from found.costs_to(complex(found.places[best]), roadmap.places)
            nodes[best] = np.where(np.isfinite(from_here.costs), remaining, math.inf).argmin()
            near[best] = True
        return Targets(roadmap, from_here, found.places[near], nodes[near], penalties[near])

    def _closed(self, lost: tuple[Prism, ...]) -> StaticLayer | None:
        """Return what the borders and the lost robots close."""
        if not lost:
            return self.borders
        if self._around_lost is None or self._around_lost[0] is not lost:
            inside = EVERYWHERE if self.borders is None else self.borders.area
            self._around_lost = lost, StaticLayer([each.polygon for each in lost], inside)
        return self._around_lost[1]

    def _wanted(self, found: Frontiers, situation: Situation) -> Mask:
        others = places_of(situation)[1]
        is_covered = (np.abs(found.places[:, None] - others) < situation.separation).any(axis=1)  # nobody sees there
        wanted = (np.abs(found.places[:, None] - others[~situation.moving]) < self.chain).all(axis=1)
        if self.skips_nooks:
            wanted &= found.areas >= np.minimum(NOOK * found.costs, 2.0 * WORTH)
        return np.asarray(wanted & ~is_covered)

    def _note_result(self, has_targets: bool, unreachable: complex | None) -> None:
        self._idle_since = math.inf if has_targets else min(self._idle_since, self._site.now)
        is_reported = unreachable is not None and not has_targets and self.borders is None  # a territory may close it
        self.unreachable = unexplored_at(unreachable.real, unreachable.imag) if unreachable and is_reported else ""

    def _forget_failures(self) -> None:
        if len(self.failures) and self._site.now - self._idle_since > self._retry:
            self.failures = self.failures[:0]
            self._retry *= 2.0


def places_of(situation: Situation) -> tuple[complex, Points]:
    """Return the positions of this robot and of the others."""
    here = complex(*situation.position[:2].tolist())
    return here, here - situation.offset[:, :2] @ np.array((1.0, 1.0j))
