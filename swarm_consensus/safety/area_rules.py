"""The rules for a multirotor's altitude band, and for areas that are closed for a time."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final

import numpy as np

from swarm_consensus.safety.clearances import parking_clearance
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import Closed, Limit
from swarm_consensus.safety.lookahead import Lookahead
from swarm_consensus.safety.neighbour_rule import NEAR
from swarm_consensus.safety.obstacles import FreeSpace
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.rule import ExcessError, Rule, RuleRow
from swarm_consensus.safety.span import RobotPlace

_FLOOR: Final = Limit("floor")
_CEILING: Final = Limit("ceiling")


class AltitudeRule(Rule):
    """Keeps a multirotor within `band`, m. A band without a lower end lets it descend to the ground."""

    def __init__(self, config: SafetyConfig, own: RobotPlace, excess: ExcessError) -> None:
        super().__init__(RuleRow.ALTITUDE_BAND)
        self._own = own
        self._excess = excess
        self._headroom: float = config.vehicle.headroom
        self._lookahead = Lookahead(config)
        self.band: tuple[float, float] = config.altitude

    def constrain(self, into: Constraints) -> None:
        if not into.flies:
            return
        headroom = self._headroom + self._excess.tracking
        below = self._own.z - self.band[0] - headroom
        above = self.band[1] - headroom - self._own.z
        if below < self._lookahead.horizon:
            into.add(0.0, 0.0, -1.0, 0.0, self._lookahead.gain * max(below, 0.0), _FLOOR)
        if above < self._lookahead.horizon:
            into.add(0.0, 0.0, 1.0, 0.0, self._lookahead.gain * max(above, 0.0), _CEILING)


class ClosedAreaRule(Rule):
    """Keeps out of this tick's `discs`, and of where robots may be whose positions are unknown or implausible."""

    def __init__(self, config: SafetyConfig, peers: PeerTable, excess: ExcessError) -> None:
        super().__init__(RuleRow.CLOSED_AREAS)
        self._config = config
        self._peers = peers
        self._excess = excess
        self._lookahead = Lookahead(config)
        self._parking = _parking_areas(config)
        self.discs: Sequence[Closed] = ()

    def follow_site(self) -> None:
        self._parking = _parking_areas(self._config)

    def constrain(self, into: Constraints) -> None:
        peers = self._peers
        for disc in self.discs:
            self._keep_out(into, disc)
        if self._parking is not None and peers.parking_closed:
            clearance = parking_clearance(self._config) + self._excess.total
            self._parking.keep_clear(into, peers.here, clearance, self._lookahead.horizon, self._lookahead.gain)
        for robot in peers.misplaced:  # it is at its start if its odometry is what is wrong
            home = self._config.roster[robot].home
            if home is not None:
                self._keep_out(into, Closed(NEAR[robot], np.array(home[:2]), peers.margins.least(robot)))

    def _keep_out(self, into: Constraints, disc: Closed) -> None:
        """Keep out of a disc; from inside, do not go further in. From its core, any direction leads out."""
        own = self._peers.here
        east, north = disc.middle.tolist()
        x: float = east - own.x
        y: float = north - own.y
        if own.trails:  # measure from the nearest point of the segment
            u = own.x - own.u
            v = own.y - own.v
            squared = u * u + v * v
            share = 1.0 + (x * u + y * v) / squared if squared > 0.0 else 1.0
            share = min(max(share, 0.0), 1.0)
            x = x + (1.0 - share) * u
            y = y + (1.0 - share) * v
        distance = math.sqrt(x * x + y * y)
        if disc.core < distance < disc.radius + self._lookahead.horizon:
            bound = self._lookahead.gain * max(distance - disc.radius, 0.0)
            into.add(x / distance, y / distance, 0.0, 0.0, bound, disc.limit)


def _parking_areas(config: SafetyConfig) -> FreeSpace | None:
    return FreeSpace(config.parking, np.zeros((0, 2)), "parking area") if config.parking else None
