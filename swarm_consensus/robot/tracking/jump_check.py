"""Keeps a robot from believing a jump of its odometry by metres, until something confirms the new position.

A localiser corrects by decimetres. A larger jump may as well be a base that has restarted at its origin. The robot
stops and its setpoint stays, until its scan agrees with the map, a person orders it to move, or the pose returns.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final

from swarm_consensus.arrays import Vector, norm
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.tracking.odometry_checks import Off, carried_off
from swarm_consensus.robot.tracking.scan_match import ScanMatch
from swarm_consensus.safety.sensing.scan import Scan
from swarm_consensus.safety.tracking_monitor import farthest

_PLAUSIBLE: Final = 1.5  # largest correction by a localiser, as a multiple of `farthest`


class JumpCheck:
    def __init__(self, config: AgentConfig) -> None:
        self._config, self._match = config, ScanMatch(config) if config.vehicle.scanners else None
        self._farthest = farthest(config.vehicle.reach)
        self._plausible: float = max(_PLAUSIBLE * self._farthest, 2.0 * config.vehicle.uncertainty)  # m
        self._last: Vector = (math.nan, math.nan, math.nan)  # m, the last position
        self._since: int | None = None  # tick of the jump, until the vehicle is near its setpoint again
        self.waits = False  # for a confirmation

    def update(self, tick: int, position: Vector, away: float, scans: Sequence[Scan], resumed: int) -> Off | None:
        """Return why a vehicle that is `away` m from its segment must stop, or None.

        `scans` are the newest usable ones. `resumed` is the tick at which the last order to move took effect.
        """
        (x, y, z), (u, v, w), self._last = position, self._last, position
        if away <= self._farthest:
            self._since, self.waits = None, False
        elif away > self._plausible and norm(x - u, y - v, z - w) > self._farthest:
            self._since, self.waits = tick, True
        since, match = self._since, self._match
        if since is None:
            return None if away <= self._farthest else carried_off(away, self._config)
        self.waits = self.waits and resumed <= since
        for scan in scans:
            if self.waits and match is not None and scan.time >= since * self._config.period:
                self.waits = not match.confirms(scan)
        if self.waits:
            return Off(f"odometry jumped by {away:.1f} m: correct its localisation, or order resume if it is right")
        return Off(f"odometry jumped by {away:.1f} m: stopped until the setpoint is back at the vehicle", regains=True)
