"""Zones at the edge of the radio coverage, for robots that drive on where they cannot obtain a lease.

A robot gives up a zone only where the log answers, so there is always a place with contact on its side of every zone
that it has given up. See "Dead spots" in docs/specification/zones.md.
"""

from __future__ import annotations

import math
from collections import deque
from typing import Final

import numpy as np

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.zones.access import ZoneAccess
from swarm_consensus.utilities.arrays import Array, length

_EARLIER_S: Final = 1.0  # before the last frame was received, at which a robot was well within the coverage
_DEEPER: Final = 1.0  # m towards an access point, of the second place at which it seeks contact
_ATTEMPT_S: Final = 6.0  # for which it tries each of the two
_INSIDE: Final = 0.5  # m within the radio range, at which a robot that stands does not lose contact
_CONTACT_RADIUS: Final = 1.5  # m from a place, within which it should have the contact that it expects there


def beyond_coverage(config: AgentConfig, places: Array) -> Array:
    """Return how far some places, (k, 2) m, are from where a robot can wait in radio contact, by the range alone; m."""
    if config.teammates is None or not config.teammates.access_points:
        return np.zeros(len(places))
    distances = length(places[:, None] - np.array(config.teammates.access_points)).min(axis=1)
    return np.asarray(np.maximum(distances - config.radio_range + _INSIDE, 0.0))


class ZoneCoverage:
    """Call `update` in each tick, and add its results to the zones that `ZoneAccess` keeps and acquires.

    Attributes
    ----------
    kept
        The zones that the robot has left, but keeps for the way back.
    sought
        The zones that it needed out of contact, and has not reached since.
    place
        Where it goes to obtain them, (2,) m; None if it need not.
    """

    def __init__(self, config: AgentConfig, access: ZoneAccess) -> None:
        self._config = config
        self._access = access
        self._is_used = config.teammates is not None  # other robots stop where the coverage ends
        self._access_points = () if config.teammates is None else config.teammates.access_points
        self._attempt = round(_ATTEMPT_S * config.rate)
        self._missed = 0  # ticks without contact near the place at which it last had some
        self._touched: set[int] = set()
        self._track: deque[Array] = deque(maxlen=2 * config.max_age + round(_EARLIER_S * config.rate))  # in contact
        self.kept: dict[int, int] = {}  # each with the tick at which it left
        self.sought: set[int] = set()
        self.place: Array | None = None

    def update(
        self,
        context: TickContext,
        ahead: frozenset[int],
        touched: set[int],
        needed: set[int],
        goal: Array | None = None,
    ) -> None:
        """Some zones lie `ahead` on the path, the body may have `touched` some, and the `needed` ones come next.

        `goal` is their entrance, or where the robot will wait for them, (2,) m.
        """
        if not self._is_used:
            return
        access, leases = self._access, self._access.leases
        self._keep(context, touched)
        for door in access.permitted:
            access.doors.assume_open(door, leases.renewed(door))
        if context.is_unheard and not needed <= access.permitted and not self._expects_contact(context, goal):
            self.sought |= needed
        self.sought &= ahead.difference(touched, access.shut)
        if self._track and not self.sought <= access.permitted:
            self.place = self._place_of_contact(context)
        else:
            self.place = None
            self._missed = 0

    def give_up(self, context: TickContext) -> None:
        """Stop seeking zones, so that the robot can go to the end of their queues. That needs contact."""
        if not context.is_unheard:
            self.sought.clear()

    def _expects_contact(self, context: TickContext, goal: Array | None) -> bool:
        """Return whether the way ahead leads into the coverage. At its edge the robot would be in the others' way."""
        if goal is None or not self._access_points or math.dist(context.reference[:2], goal) < _CONTACT_RADIUS:
            return False
        return bool(beyond_coverage(self._config, goal[None])[0] < _INSIDE)

    def _place_of_contact(self, context: TickContext) -> Array:
        """Return where it last had contact. That may be the very edge, so in turns it tries nearer an access point."""
        last = self._track[0]
        self._missed += context.is_unheard and math.dist(context.reference[:2], last) < 2.0 * _DEEPER
        if not self._access_points or self._missed // self._attempt % 2 == 0:
            return last
        nearest = np.array(min(self._access_points, key=lambda point: math.dist(point, last)))
        return np.asarray(last + (nearest - last) * _DEEPER / max(math.dist(nearest, last), _DEEPER))

    def _keep(self, context: TickContext, touched: set[int]) -> None:
        """Keep each zone until the log has committed a renewal that the robot proposed after it had left."""
        leases = self._access.leases
        for zone in (self._touched - touched) & self._access.permitted:
            self.kept[zone] = context.tick
            leases.renew_now(zone)
        self._touched = touched
        for zone, left in list(self.kept.items()):
            if zone in touched or not leases.is_granted(zone):
                del self.kept[zone]
            elif leases.renewed(zone) >= left:
                del self.kept[zone]
                self._track.clear()
                self._track.append(context.reference[:2].copy())
        if not (context.is_unheard or touched or self.kept or self.place is not None):
            self._track.append(context.reference[:2].copy())
