"""Simulated batteries, which drain with time and motion and charge at docks.

A robot with an empty battery loses power permanently: nothing carries it to a charger.
"""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, length
from swarm_consensus.scenario import Battery
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import group_of


class Batteries:
    r"""One battery per robot, all of the same type.

    .. math:: E \leftarrow \min(C, E + T (\min(P, P_{max}) - P_0 - e \lVert v \rVert))

    P is the supplied power, v the true velocity and T the tick `period` in s. A robot that is switched off draws
    nothing. The stationary robot named `base` has its own supply and is always full.
    """

    def __init__(self, battery: Battery, robots: Sequence[PlacedRobot], period: float, base: str | None = None) -> None:
        start = [battery.start.get(robot.name, battery.start.get(group_of(robot.name), 1.0)) for robot in robots]
        self._supplied = np.array([robot.name == base for robot in robots], dtype=bool)
        self.energy: Array = battery.capacity_j * np.where(self._supplied, 1.0, start)  # (n,) J
        # (n,) whether the battery has ever been empty
        self.empty: NDArray[np.bool_] = np.zeros(len(robots), dtype=bool)
        self._battery = battery
        self._period = period

    @property
    def share(self) -> Array:
        """State of charge from 0 to 1, shape (n,)."""
        return self.energy / self._battery.capacity_j

    def sensed(self) -> list[float]:
        """Return the state of charge that each robot measures, rounded to float32 as in sensor_msgs/BatteryState."""
        charges: list[float] = self.share.astype(np.float32).astype(float).tolist()
        return charges

    def step(self, velocity: Array, alive: NDArray[np.bool_], given: Array) -> None:
        """Advance one tick, given true velocities, (n, 3) m/s, the powered robots, (n,), and supplied power, (n,) W."""
        battery = self._battery
        power = np.minimum(given, battery.charge_w) - battery.idle_w - battery.motion_j_m * length(velocity)
        energy = np.clip(self.energy + self._period * power, 0.0, battery.capacity_j)
        self.energy = np.where(alive & ~self._supplied, energy, self.energy)
        self.empty |= alive & (self.energy <= 0.0)
