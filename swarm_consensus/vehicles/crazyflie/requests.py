"""Requests from the driver to a Crazyflie."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias


@dataclass(frozen=True, slots=True)
class WorldVelocity:
    """A velocity setpoint, valid until the next one. It cancels any take-off or landing."""

    east: float  # m/s
    north: float  # m/s
    up: float  # m/s


@dataclass(frozen=True, slots=True)
class HandBack:
    """Return control to the high-level commander, which ignores `Ascend` and `Land` after a velocity setpoint."""


@dataclass(frozen=True, slots=True)
class Ascend:
    """Climb vertically with the high-level commander, then hover."""

    height: float  # m, world frame
    duration: float  # s


@dataclass(frozen=True, slots=True)
class Land:
    """Descend vertically with the high-level commander, then stop the motors."""

    height: float  # m, world frame
    duration: float  # s


@dataclass(frozen=True, slots=True)
class SetMotors:
    """Arm or disarm a Crazyflie that does not arm automatically."""

    on: bool


@dataclass(frozen=True, slots=True)
class SelectVelocityController:
    """Select the controller that accepts velocity setpoints. With any other, the first one causes a crash."""


CrazyflieRequest: TypeAlias = WorldVelocity | HandBack | Ascend | Land | SetMotors | SelectVelocityController
