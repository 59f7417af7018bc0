"""Simulated devices other than robots: sensors, radios, chargers and attackers."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

import numpy as np
from numpy import bool_
from numpy.typing import NDArray

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.utilities.arrays import Array


@dataclass(frozen=True, slots=True)
class Site:
    """The simulated world that a device is created for."""

    scenario: Scenario  # validated
    robots: Sequence[PlacedRobot]  # the roster
    rngs: Mapping[str, np.random.Generator]  # seeded: ``readings``, ``lies``, ``strangers``, ``answers``, ``other``


@dataclass(frozen=True, slots=True)
class Now:
    """The ground truth of one tick."""

    tick: int
    time: float  # s
    position: Array  # (n, 3) m, of the robots' bodies
    alive: NDArray[bool_]  # (n,)
    drones: Mapping[int, Any] = field(default_factory=dict)  # the driver and autopilot of each robot that has them


class Device:
    """Base class of devices; override what you need. Each tick calls `sense`, `speak`, `answer`, then `listen`."""

    alters = False  # it modifies robots' frames, so it runs before devices that add packets
    antennas: Array = np.zeros((0, 3))  # (k, 3) m, positions of its radios on the robots' channel
    power: Array | None = None  # (n,) W, that it supplies to each robot's battery in this tick

    def sense(self, position: Array) -> Array | None:
        """Return each robot's sensor readings, (n, k), given the true positions, (n, 3) m; None if it is no sensor."""
        return None

    def serves_computers(self) -> bool:
        """Return whether the lists of `speak` and `listen` go on with those of ``agreement.computers``."""
        return False

    def solids(self) -> Sequence[Sequence[Sequence[float]]]:
        """Return the polygons of its parts that scanners see in this tick, each a list of corners [x, y], m."""
        return ()

    def speak(self, now: Now, heard: list[list[bytes]]) -> None:
        """Modify or extend the list of packets that each robot receives."""

    def answer(self, heard: Sequence[Sequence[bytes]]) -> Sequence[bytes | None]:
        """Return the packet that each of its radios sends, given the packets that each received."""
        return ()

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        """Observe the frame that each robot sends; None if it sends none."""

    def seen(self) -> Mapping[str, Any]:
        """Return fields of this tick's `TickRecord`, such as ``observations``, a tuple of objects for an evaluator."""
        return {}


class SiteDevice(Device):
    """A shipped device that belongs to the site, and changes with it."""

    def follow_site(self, world: Scenario) -> None:
        raise NotImplementedError
