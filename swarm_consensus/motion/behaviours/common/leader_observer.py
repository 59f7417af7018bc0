"""A distributed observer: each robot of a swarm estimates the velocity with which its informed robots lead it.

An informed robot announces where it is and how it wants to move, but not the goal. The others repeat the newest
announcement. It is thus a few ticks old for each hop, and expires if no informed robot is left.
"""

from __future__ import annotations

import math
from typing import NamedTuple

import msgspec
import numpy as np

from swarm_consensus.errors import try_decode
from swarm_consensus.motion.behaviour import Briefing, Situation
from swarm_consensus.motion.behaviours.common.chase import Chase
from swarm_consensus.network.frame import Count, Millimetres
from swarm_consensus.utilities.arrays import Array, length, spatial

EXPIRES_S = 3.0  # after which an announcement is void
DETOUR_S = 1.0  # for which a neighbour's report that it is behind a wall counts
_Point = tuple[Millimetres, Millimetres, Millimetres]
_SHORT = 1e-9  # m, avoids division by zero


class Lead(NamedTuple):
    """An informed robot's announcement."""

    tick: Count
    position: _Point  # mm
    velocity: _Point  # mm/s
    has_arrived: bool


class _Note(NamedTuple):
    lead: Lead
    is_hidden: bool  # a wall stands between the sender and the informed robot


_decoder = msgspec.msgpack.Decoder(_Note)


class LeaderObserver:
    """One robot's part. In each tick, call `listen`, and then `announce` if it is informed, or else `velocity`."""

    def __init__(self, briefing: Briefing) -> None:
        self._expires = round(EXPIRES_S / briefing.period)  # ticks
        self._detour = round(DETOUR_S / briefing.period)
        self._task = briefing.task
        self._chase = Chase(briefing)
        self.is_hidden = False  # a wall stands between this robot and the informed one
        self._lead: Lead | None = None
        self._since: int | None = None  # tick of the newest announcement, or else of the first call
        self._hidden_until = 0  # tick up to which some neighbour counts as hidden

    def announce(self, situation: Situation, velocity: Array, has_arrived: bool) -> None:
        """Take this robot's own velocity towards the goal, m/s."""
        self._lead = Lead(situation.tick, _in_mm(situation.position), _in_mm(velocity), has_arrived)
        self._since = situation.tick
        self.is_hidden = False

    def listen(self, situation: Situation) -> None:
        """Take the newest announcement among the neighbours' notes."""
        newest = situation.tick - self._expires if self._lead is None else self._lead.tick
        for _, payload in situation.notes:
            note = try_decode(_decoder, payload)
            if note is None:
                continue
            if note.is_hidden:
                self._hidden_until = situation.tick + self._detour
            if newest < note.lead.tick <= situation.tick + 1:
                self._lead = note.lead
                self._since = newest = note.lead.tick
        if self._since is None:
            self._since = situation.tick
        if self.is_lost(situation.tick):
            self._lead = None

    def is_lost(self, tick: int) -> bool:
        """Return whether no informed robot has been heard of for `EXPIRES_S`."""
        return self._since is not None and tick - self._since > self._expires

    @property
    def has_arrived(self) -> bool:
        """Whether the informed robot is at the goal."""
        return self._lead is not None and self._lead.has_arrived

    def distance(self, situation: Situation) -> float:
        """Return the horizontal distance to the informed robot, m; infinite if none is known."""
        if self._lead is None:
            return math.inf
        x, y, _ = self._lead.position
        return math.dist(situation.position[:2].tolist(), (0.001 * x, 0.001 * y))

    def is_parted(self, tick: int) -> bool:
        """Return whether this robot or one of its neighbours is hidden."""
        return self.is_hidden or tick < self._hidden_until

    def note(self) -> bytes | None:
        return None if self._lead is None else msgspec.msgpack.encode(_Note(self._lead, self.is_hidden))

    def velocity(self, situation: Situation, detour: float) -> Array:
        """Return the estimate, (d,) m/s. Behind a wall it leads round that, at the speed `detour`."""
        here, lead = situation.position, self._lead
        self.is_hidden = False
        if lead is None:
            return np.zeros(len(here))
        there = self._task.above(0.001 * np.array(lead.position[: len(here)]), here)
        ahead = self._chase.towards(here, there) - here
        if self._chase.sees:
            return np.asarray(0.001 * np.array(lead.velocity[: len(here)]))
        self.is_hidden = True
        return np.asarray(detour / max(float(length(ahead)), _SHORT) * ahead)


def _in_mm(vector: Array) -> tuple[int, int, int]:
    x, y, z = (math.floor(1000.0 * each + 0.5) for each in spatial(vector))
    return x, y, z
