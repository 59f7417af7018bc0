"""The batteries and devices of a scenario, behind one interface, so that the engine depends on no system."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.scenario.systems import systems_of
from swarm_consensus.simulation.batteries import Batteries
from swarm_consensus.simulation.device import Device, Site


class Surroundings:
    """Builds the batteries, and the devices that the scenario's systems contribute."""

    def __init__(self, site: Site) -> None:
        scenario, robots = site.scenario, site.robots
        battery, period, base = scenario.battery, 1.0 / scenario.control.rate_hz, scenario.mission.base
        self.batteries = None if battery is None else Batteries(battery, robots, period, base)
        found = [device for system in systems_of(scenario) for device in system.devices(site)]
        self.devices = tuple(sorted(found, key=lambda device: not device.alters))
        self.antennas: Array = np.concatenate([np.zeros((0, 3)), *[device.antennas for device in self.devices]])
        self._none: tuple[tuple[float, ...], ...] = ((),) * len(robots)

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
