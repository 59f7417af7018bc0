"""A drone's *column*: the vertical line in which its autopilot takes off or lands.

The drone broadcasts the column as its segment (`safety.trail`), so the separation constraint keeps other robots out.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import LifeState
from swarm_consensus.robot.tracking.body import HeldSegment
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.safety.ground import ground_at
from swarm_consensus.safety.shield import STILL, Shield
from swarm_consensus.safety.vehicle import LIFT

_KEPT: Final = 0.5  # fraction of the tracking error bound; a body farther from its column moves the column


class FlightColumn(HeldSegment):
    """Set `state` and `top` before each `occupy`."""

    def __init__(self, config: AgentConfig, shield: Shield) -> None:
        self._config = config
        self._shield = shield
        self._place: tuple[float, float] | None = None  # m
        self.state: LifeState = LifeState.READY  # or TAKING_OFF, or LANDING
        self.top = 0.0  # m, least height of the upper end above the ground

    def is_parked(self) -> bool:
        return self.state is not LifeState.TAKING_OFF

    def occupy(self, pose: VehiclePose | None) -> None:
        """The setpoint is at the end towards which the vehicle moves."""
        model = self._config.vehicle
        x, y = self._place or (self._shield.setpoint[0], self._shield.setpoint[1])
        if pose is not None and math.hypot(pose.position[0] - x, pose.position[1] - y) > _KEPT * model.tracking:
            x, y, _ = pose.position
        self._place = (x, y)
        ground: float = ground_at(self._config.terrain, x, y)
        resting: float = ground + model.height
        altitude = resting if pose is None else pose.position[2]
        bottom = altitude if self.state is LifeState.READY else min(altitude, resting)
        if abs(bottom - resting) < LIFT:
            bottom = resting
        top = max(ground + self.top, altitude)
        if self.state is LifeState.TAKING_OFF:
            self._shield.reset((x, y, top), (x, y, bottom), STILL)
        else:
            self._shield.reset((x, y, bottom), (x, y, top), STILL)

    def release(self) -> None:
        self._place = None
