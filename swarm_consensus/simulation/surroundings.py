"""The batteries and devices of a scenario, behind one interface, so that the engine depends on no system."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.scenario import Battery, Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import group_of
from swarm_consensus.scenario.systems import shipped_systems, systems_of
from swarm_consensus.simulation.device import Device, Site, SiteDevice
from swarm_consensus.utilities.arrays import Array, length


class Batteries:
    r"""One battery per robot, all of the same type.

    They drain with time and motion, and charge at docks. A robot with an empty battery loses power until it gets
    another: nothing carries it to a charger.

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

    def fill(self, robot: int) -> None:
        """Give a robot a full battery."""
        self.energy = self.energy.copy()
        self.energy[robot], self.empty[robot] = self._battery.capacity_j, False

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


class Surroundings:
    """Builds the batteries, and the devices that the scenario's systems contribute."""

    def __init__(self, site: Site) -> None:
        scenario, robots = site.scenario, site.robots
        battery, period, base = scenario.battery, 1.0 / scenario.control.rate_hz, scenario.mission.base
        self.batteries = None if battery is None else Batteries(battery, robots, period, base)
        found = [device for system in systems_of(scenario) for device in system.devices(site)]
        self.devices = tuple(sorted(found, key=lambda device: not device.alters))
        self.antennas: Array = np.concatenate([np.zeros((0, 3)), *[device.antennas for device in self.devices]])
        self._site = site
        self._none: tuple[tuple[float, ...], ...] = ((),) * len(robots)

    def follow_site(self, world: Scenario) -> list[Device]:
        """Tell the shipped devices of a new site, and return those that it needs for the first time."""
        site, known = replace(self._site, scenario=world), set(map(type, self.devices))
        for device in self.devices:
            if isinstance(device, SiteDevice):
                device.follow_site(world)
        found = [device for system in shipped_systems(world) for device in system.devices(site)]
        added: list[Device] = [each for each in found if isinstance(each, SiteDevice) and type(each) not in known]
        self.devices = (*self.devices, *added)
        return added

    def sense(self, position: Array) -> tuple[tuple[float, ...], ...]:
        """Return each robot's sensor readings, other than odometry."""
        read = [found for device in self.devices if (found := device.sense(position)) is not None]
        return tuple(map(tuple, np.hstack(read).tolist())) if read else self._none

    def answer(self, received: Sequence[Sequence[bytes]]) -> list[bytes | None]:
        """Return the reply of each device antenna to the packets that it received."""
        replies: list[bytes | None] = []
        for device in self.devices:
            replies += device.answer(received[len(replies) : len(replies) + len(device.antennas)])
        return replies


def record_fields(devices: Sequence[Device]) -> dict[str, Any]:
    """Return the fields of this tick's `TickRecord` that devices fill. Their ``observations`` are concatenated."""
    fields: dict[str, Any] = {}
    for device in devices:
        for name, value in device.seen().items():
            fields[name] = (*fields.get(name, ()), *value) if name == "observations" else value
    return fields
