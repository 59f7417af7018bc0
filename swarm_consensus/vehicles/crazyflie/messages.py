"""The telemetry of a Crazyflie, and the driver's requests to it."""

from __future__ import annotations

from dataclasses import dataclass
from enum import IntFlag
from typing import TypeAlias

from swarm_consensus.utilities.arrays import Array

LOW = (3, 4)  # power states: low, and about to switch off


class Supervisor(IntFlag):
    """The bits of the log variable ``supervisor.info`` that the driver reads (firmware 2a18fc29, ``supervisor.c``)."""

    CAN_ARM = 1  # the firmware's preflight checks pass, and it is not armed
    ARMED = 2
    ARMS_ITSELF = 4
    CAN_FLY = 8  # without it, the firmware ignores all setpoints
    FLYING = 16  # stays set for 2 s after the motors stop
    TUMBLED = 32
    LOCKED = 64
    CRASHED = 128
    DECK_FAULT = 2048  # blocks arming, and stops the motors in flight


@dataclass(frozen=True, slots=True)
class CrazyflieState:
    """Supervisor and power status."""

    info: Supervisor
    power: int  # 0: on battery, 1: charging, 2: charged, 3: low, 4: shutting down
    voltage: float  # V


@dataclass(frozen=True, slots=True)
class CrazyflieMotion:
    """Pose and velocity."""

    position: Array  # (3,) m, world frame
    orientation: Array  # (4,) unit quaternion x, y, z, w
    velocity: Array  # (3,) m/s, body frame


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
