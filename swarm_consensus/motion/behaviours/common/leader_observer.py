"""A distributed observer: each robot of a swarm estimates the velocity with which its informed robots lead it.

An informed robot announces where it is and how it wants to move, but not the goal. The others repeat the newest
announcement. It is thus a few ticks old for each hop, and expires if no informed robot is left.
"""

from __future__ import annotations

import math
from typing import NamedTuple

import msgspec
import numpy as np
from numpy.typing import NDArray

from swarm_consensus.errors import try_decode
from swarm_consensus.motion.behaviour import Briefing, Situation
from swarm_consensus.motion.behaviours.common.chase import Chase
from swarm_consensus.network.frame import FARTHEST, Count, Millimetres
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
    detour: Count  # dm, of the sender's path to the informed robot if a wall stands between them; else 0


_decoder = msgspec.msgpack.Decoder(_Note)


class LeaderObserver:
    """One robot's part. In each tick, call `listen`, and then `announce` if it is informed, or else `velocity`."""

    def __init__(self, briefing: Briefing) -> None:
        self._expires = round(EXPIRES_S / briefing.period)  # ticks
        self._counts_for = round(DETOUR_S / briefing.period)
        self._task = briefing.task
        self._chase = Chase(briefing)
        self._detour = 0  # dm, as in the note
        self._lead: Lead | None = None
        self._since: int | None = None  # tick of the newest announcement, or else of the first call
        self._hidden: dict[int, tuple[int, int]] = {}  # tick and detour of the neighbours that report one

    def announce(self, situation: Situation, velocity: Array, has_arrived: bool) -> None:
        """Take this robot's own velocity towards the goal, m/s."""
        self._lead = Lead(situation.tick, _in_mm(situation.position), _in_mm(velocity), has_arrived)
        self._since = situation.tick
        self._detour = 0

    def listen(self, situation: Situation) -> None:
        """Take the newest announcement among the neighbours' notes."""
        newest = situation.tick - self._expires if self._lead is None else self._lead.tick
        for sender, payload in situation.notes:
            note = try_decode(_decoder, payload)
            if note is None:
                continue
            if note.detour:
                self._hidden[sender] = (situation.tick, note.detour)
            if newest < note.lead.tick <= situation.tick + 1:
                self._lead = note.lead
                self._since = newest = note.lead.tick
        oldest = situation.tick - self._counts_for
        self._hidden = {robot: report for robot, report in self._hidden.items() if report[0] > oldest}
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

    @property
    def is_hidden(self) -> bool:
        """Whether a wall stands between this robot and the informed one."""
        return self._detour > 0

    @property
    def is_parted(self) -> bool:
        """Whether this robot or one of its neighbours is hidden."""
        return self.is_hidden or bool(self._hidden)

    def waits_for(self, situation: Situation) -> NDArray[np.bool_]:
        """Return the mask of the other robots whose detour is at least as long as this one's, shape (k,)."""
        detours = [self._hidden.get(robot, (0, 0))[1] for robot in situation.others.tolist()]
        return np.array(detours, dtype=int) >= self._detour

    def note(self) -> bytes | None:
        return None if self._lead is None else msgspec.msgpack.encode(_Note(self._lead, self._detour))

    def velocity(self, situation: Situation, speed: float) -> Array:
        """Return the estimate, (d,) m/s. Behind a wall it leads round that, at this speed."""
        here, lead = situation.position, self._lead
        self._detour = 0
        if lead is None:
            return np.zeros(len(here))
        there = self._task.above(0.001 * np.array(lead.position[: len(here)]), here)
        ahead = self._chase.towards(here, there) - here
        if self._chase.sees:
            return np.asarray(0.001 * np.array(lead.velocity[: len(here)]))
        self._detour = math.ceil(10.0 * min(max(self._chase.way_left(here), _SHORT), FARTHEST))
        return np.asarray(speed / max(float(length(ahead)), _SHORT) * ahead)


def _in_mm(vector: Array) -> tuple[int, int, int]:
    x, y, z = (math.floor(1000.0 * each + 0.5) for each in spatial(vector))
    return x, y, z
