"""The distances that one robot keeps to each other one, from the vehicles' sizes and error bounds."""

from __future__ import annotations

import math

import numpy as np
from librt.vecs import vec
from mypy_extensions import i64

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.error_bounds import ErrorBounds
from swarm_consensus.safety.heard_planes import HeardPlanes
from swarm_consensus.safety.known_places import ROWS
from swarm_consensus.safety.link_obstruction import sight_margin


class Margins:
    """Columns by robot index, in m. Call `measure` after a change of `extra_errors`, `bounds`, `claim` or the roster.

    Attributes
    ----------
    extra_errors, bounds
        The tracking errors and the position errors that robots report beyond the bounds of the world file.
    claim
        The part of this robot's reported position error that only asks the others to make room.
    contact
        S, the minimum separation without position errors.
    wide, high
        H and V, the sums of both robots' horizontal and vertical position error bounds.
    apart
        The minimum separation at equal altitude, S + H.
    closest
        The least that `contact` can become, when two rovers pass closely.
    relief, offered_relief
        The part of its tracking error bound that this rover does not need in this tick, and what it announces of that.
    has_border, beyond_border
        Whether a lane border binds this rover's body, and the rovers that certainly keep to its other side.
    max_length, sight
        R, the maximum length of a maintained link, and c, its clearance from walls that block the radio.
    """

    def __init__(self, config: SafetyConfig) -> None:
        self._config = config
        self._own: int = config.index
        self.extra_errors = [0.0] * ROWS
        self.bounds = ErrorBounds(config.index, len(config.roster))
        self.claim = 0.0
        self.planes = HeardPlanes(ROWS)
        self.contact: vec[float] = vec[float]([0.0] * ROWS)
        self.closest: vec[float] = vec[float]([0.0] * ROWS)
        self.has_border = False
        self.beyond_border: list[int] = []
        self.relief = 0.0
        self.offered_relief = 0.0
        self.wide: vec[float] = vec[float]([0.0] * ROWS)
        self.high: vec[float] = vec[float]([0.0] * ROWS)
        self.apart: vec[float] = vec[float]([0.0] * ROWS)
        self.max_length: vec[float] = vec[float]([0.0] * ROWS)
        self.sight = np.zeros(0)

    def measure(self) -> None:
        config = self._config
        me = config.roster[self._own]
        mine, longest = me.reach + self.extra_errors[self._own], float(config.radio_range) - float(config.margin)
        sight, error, (wide, high) = [], math.hypot(*me.localisation), self._errors(self._own)
        for robot, peer in enumerate(config.roster):
            theirs, (horizontal, vertical) = peer.reach + self.extra_errors[robot], self._errors(robot)
            self.contact[robot] = me.radius + mine + peer.radius + theirs
            self.closest[robot] = self.contact[robot]
            if config.teammates is None and not (me.flies or peer.flies):
                self.closest[robot] -= me.greatest_relief + peer.greatest_relief
            self.wide[robot] = wide + horizontal
            self.high[robot] = high + vertical
            self.apart[robot] = self.contact[robot] + self.wide[robot]
            theirs += math.hypot(*peer.localisation)
            self.max_length[robot] = longest - (mine + error) - theirs
            sight.append(sight_margin(mine + error, theirs))
        self.sight = np.array(sight)

    def _errors(self, robot: int) -> tuple[float, float]:
        """Return a robot's horizontal and vertical error bounds; a false report cannot close the whole world."""
        config, report = self._config, self.bounds.reports.get(robot)
        horizontal, vertical = config.roster[robot].localisation
        if report is not None:
            horizontal += min(report.horizontal - (self.claim if robot == self._own else 0.0), config.radio_range)
            vertical += min(report.vertical, config.altitude[1] - min(config.altitude[0], 0.0))
        return horizontal, vertical

    def saved(self, robot: i64) -> float:
        """Return by how much less than their separation two rovers need, by the last planes of the other."""
        return min(self.relief + self.planes.relief_of(robot), self.contact[robot] - self.closest[robot])

    def least(self, robot: int) -> float:
        """Return the horizontal distance to keep from a robot by the position error bounds of the world file."""
        roster = self._config.roster
        return float(self.contact[robot] + roster[robot].localisation[0] + roster[self._own].localisation[0])

    def footprint(self, robot: int) -> float:
        """Return how far a robot's body may be from its segment in the plane, with its reported errors."""
        peer = self._config.roster[robot]
        return float(peer.radius + peer.reach + self.extra_errors[robot] + self._errors(robot)[0])

    def stated_contact(self, robot: int) -> float:
        """Return `contact` without the extra tracking errors."""
        own, peer = self._config.roster[self._own], self._config.roster[robot]
        return float(own.radius + own.reach + peer.radius + peer.reach)
