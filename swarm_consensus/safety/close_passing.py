"""Close passing: a rover slows down, so that it tracks its setpoint more closely and needs less room beside others.

The separation S allows for the tracking error bound of full speed. A rover may give up a part of that bound, its
*relief*, by the same rule that shrinks its margin to walls (`wall_margin`). It announces the relief with its planes,
and a certificate by a plane then needs S less the reliefs of both rovers. The rover takes its full bound back only when
it is certainly S from all others. docs/specification/collisions.md has the proof.
"""

from __future__ import annotations

from typing import Final

from swarm_consensus.safety.config import Peer
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.plane_rule import PlaneRule
from swarm_consensus.safety.rule import Measurement, Rule, RuleRow
from swarm_consensus.safety.wall_margin import WallMargin

_NOISE: Final = 0.01  # m, above the rounding of states


class ClosePassing(Rule):
    """Keeps `Margins.relief` up to date. Call `request` in each tick in which the rover wants to pass closely."""

    def __init__(self, own: Peer, peers: PeerTable, margin: WallMargin, planes: PlaneRule) -> None:
        super().__init__(RuleRow.CLOSE_PASSING)
        self._peers = peers
        self._margin = margin
        self._planes = planes
        self._most = min(own.greatest_relief, margin.widest)
        self._is_requested = False
        self._is_active = False  # other robots may be nearer than S

    def request(self) -> None:
        self._is_requested = True

    def observe(self, vehicle: Measurement) -> None:
        margin = self._margin
        self._is_requested = self._is_requested or self._is_abreast()
        if self._is_requested:
            self._is_active = True
        elif self._is_active and vehicle.tick >= self._planes.relief_until and self._is_clear():
            self._is_active = False
        margin.greatest_extra = margin.widest - self._most if self._is_active else margin.widest
        relief = min(self._most, margin.widest - margin.needed) if self._is_active else 0.0
        self._peers.margins.relief = relief
        self._peers.margins.offered_relief = relief if self._is_requested else 0.0
        self._is_requested = False

    def _is_abreast(self) -> bool:
        """Return whether a rover is nearer than S. If one of the two has restarted, both need the relief to go on."""
        places, margins = self._peers.places, self._peers.margins
        for robot in self._peers.census.running:
            if places.gap[robot] < margins.apart[robot] - _NOISE and margins.closest[robot] < margins.contact[robot]:
                return True
        return False

    def _is_clear(self) -> bool:
        """Return whether every other robot is certainly as far away as the full bounds require."""
        places, margins = self._peers.places, self._peers.margins
        for robot in self._peers.placed:
            if places.gap[robot] - places.rho[robot] < margins.apart[robot] + margins.high[robot]:
                return False
        return True
