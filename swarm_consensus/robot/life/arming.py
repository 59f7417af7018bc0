"""Executes `disarm` on a vehicle without a driver.

A rover stops where it is, and a multirotor descends to the bottom of the altitude band. The vehicle counts as disarmed
once it is at rest there. From then on it is commanded zero velocity and does not track its setpoint. This module never
stops the motors, so a multirotor does not fall.
"""

from __future__ import annotations

import numpy as np

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import Motors, Odometry
from swarm_consensus.utilities.arrays import Array

DOWN = 0.02  # m, tolerance on the setpoint's lowest altitude, which it approaches asymptotically
REST = 0.1  # m/s, speed below which a body is at rest


class Arming:
    """The progress of a `disarm`."""

    def __init__(self, config: AgentConfig) -> None:
        self._vehicle = config.vehicle
        self.stage: Motors = "armed"
        self.reason_to_hold: str | None = None
        self._down = False

    def look(self, disarmed: str, setpoint: Array, odometry: Odometry | None, low: float) -> None:
        """Advance by one tick.

        `disarmed` is the status text of the `disarm` in force, or '' if the robot is armed. `setpoint` is the
        setpoint, (3,) m. `low` is the bottom of the altitude band, m, and is ignored for a rover.
        """
        if not disarmed:
            self.reason_to_hold = self._carried_off(setpoint, odometry)
            if self.reason_to_hold is None:
                self.stage = "armed"
                self._down = False
            return
        if self.stage == "armed":
            self.stage = "disarming"
        flies = self._vehicle.dims == 3
        self._down = self._down or not flies or float(setpoint[2]) <= low + self._vehicle.headroom + DOWN
        if self._down and odometry is not None and float(np.linalg.norm(odometry.velocity)) <= REST:
            self.stage = "disarmed"
        self.reason_to_hold = disarmed if self._down else None

    @property
    def sinks(self) -> bool:
        """Whether the robot is still descending to be disarmed."""
        return self.stage == "disarming" and not self._down

    def _carried_off(self, setpoint: Array, odometry: Odometry | None) -> str | None:
        """Return a status text if the robot was moved while disarmed, else None.

        Such a robot must stay stopped, because the straight line back to its setpoint may cross a wall. Only the
        horizontal distance counts, since a multirotor may have been put on the ground below.
        """
        if self.stage != "disarmed" or odometry is None:
            return None
        away = float(np.linalg.norm((odometry.position - setpoint)[:2]))
        if away <= self._vehicle.reach:  # the bound includes a rover's look-ahead: its first setpoint is at its centre
            return None
        return f"moved by {away:.2f} m while disarmed: restart its node"
