"""Telemetry of a Crazyflie."""

from __future__ import annotations

from dataclasses import dataclass
from enum import IntFlag

from swarm_consensus.arrays import Array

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
