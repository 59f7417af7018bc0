"""A ground robot's way back to its setpoint."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.safety.clearances import turning_clearance
from swarm_consensus.safety.tracking_monitor import GRAIN, max_extra_error

_STUCK_S: Final = 0.3  # s without progress of the setpoint, after which the vehicle moves instead
_PROGRESS: Final = 0.25  # share of the speed limit below which the setpoint makes no progress
_TURN: Final = 0.6  # rad; AMCL's default is an update every 0.2 rad
_TURN_RATE: Final = 0.5  # rad/s


class JumpRecovery:
    """How a ground robot gets back within its tracking error bound after its localisation has jumped.

    The setpoint never jumps, because the other robots rely on its speed limit. The steps are:

    1. The vehicle stops, and the setpoint moves to the measured position as far as the constraints allow.
    2. If that position is within a wall's clearance or another robot's separation, the vehicle drives slowly to the
       setpoint. It does so only from inside the disc about the setpoint that the constraints keep free, so that its
       guaranteed distance from every wall and robot grows on the way.
    3. From outside that disc it does not drive. The setpoint goes around walls, and robots in its way are asked to make
       room. Before it leaves, the vehicle turns on the spot: so large a jump may be wrong, and a localiser such as AMCL
       updates only after motion.

    The constraints on the setpoint hold throughout, so no guarantee depends on that request.
    """

    def __init__(self, config: AgentConfig) -> None:
        vehicle = config.vehicle
        self._period: float = config.period
        self._slow: float = _PROGRESS * config.roster[config.index].speed
        self._tracking: float = vehicle.tracking
        self._free: float = turning_clearance(config)  # m, radius of the free disc
        self._most: float = max_extra_error(vehicle.reach)
        self._turn_rate: float = min(_TURN_RATE, vehicle.yaw_rate)
        self._stuck = 0.0  # s for which the setpoint has made no progress
        self._far = 0.0  # s for which the vehicle has been outside the free disc
        self._asks = False
        self.active = False
        self.gap = 0.0  # m, from the setpoint to the vehicle's stopping point

    def update(self, jumped: bool, gap: float) -> None:
        """Begin or end a recovery. `jumped` is true while a jump keeps the body beyond its bound."""
        if self.active and abs(gap - self.gap) > 2.0 * self._tracking:  # another jump
            self._stuck = 0.0
        self.gap = gap
        self.active = jumped or (self.active and gap > self._tracking)
        if not self.active:
            self._stuck = 0.0
            self._far = 0.0
            self._asks = False
        elif self.is_far:
            self._far += self._period

    def advance(self, speed: float, may_ask: bool) -> None:
        """Note the speed of the setpoint, m/s, and whether other robots could make room for it."""
        self._stuck = self._stuck + self._period if speed < self._slow else 0.0
        self._asks = may_ask and (self._asks or (self.is_far and self._stuck >= _STUCK_S))

    @property
    def is_far(self) -> bool:
        """Whether walls or robots may lie between the vehicle and its setpoint."""
        return self.gap > self._free

    @property
    def returns(self) -> bool:
        """Whether the vehicle drives to its setpoint."""
        return self._stuck >= _STUCK_S and not self.is_far

    @property
    def claim(self) -> float:
        """The extra distance that the other robots are asked to make, m."""
        return min(math.ceil(self.gap / GRAIN) * GRAIN, self._most) if self._asks else 0.0

    @property
    def looks(self) -> bool:
        """Whether the setpoint waits while the vehicle turns for a new position fix."""
        return self.active and self.is_far and self._far < _STUCK_S + _TURN / self._turn_rate

    @property
    def yaw_rate(self) -> float:
        """The command of a vehicle that does not drive, rad/s. It first waits for an outlier to pass."""
        return self._turn_rate if self.looks and self._far > _STUCK_S else 0.0
