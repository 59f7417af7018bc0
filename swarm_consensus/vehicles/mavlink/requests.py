"""Requests from the driver to an autopilot. Vectors are north, east, down in the frame of its estimator."""

from __future__ import annotations

import struct
from dataclasses import dataclass
from typing import TypeAlias

from swarm_consensus.utilities.arrays import Vector

TAKE_OFF, SET_MODE, ARM, RUN_CHECKS, SET_INTERVAL, REQUEST_MESSAGE = 22, 176, 400, 401, 511, 512  # MAV_CMD
TAKE_PICTURE = 203  # MAV_CMD_DO_DIGICAM_CONTROL
RESET_BATTERY = 42651  # MAV_CMD_BATTERY_RESET, of ArduPilot
FENCE = 1  # MAV_MISSION_TYPE
TRANSFERS = ("MISSION_COUNT", "MISSION_ITEM_INT")  # the messages of a fence download
_REAL = 9  # MAV_PARAM_TYPE_REAL32


@dataclass(frozen=True, slots=True)
class FlightOrder:
    """A command, sent as COMMAND_LONG."""

    number: int  # MAV_CMD
    values: tuple[float, ...] = ()  # up to seven


@dataclass(frozen=True, slots=True)
class Fly:
    """A velocity setpoint, valid until the next setpoint or the autopilot's timeout."""

    north: float  # m/s
    east: float  # m/s
    down: float  # m/s
    turn: float  # rad/s, clockwise seen from above


@dataclass(frozen=True, slots=True)
class Stay:
    """A position setpoint."""

    north: float  # m
    east: float  # m
    down: float  # m
    heading: float  # rad, clockwise from north


@dataclass(frozen=True, slots=True)
class Track:
    """A position setpoint with velocity and acceleration feedforward, for PX4 in flight."""

    position: Vector  # m
    velocity: Vector  # m/s
    acceleration: Vector  # m/s^2
    turn: float  # rad/s, clockwise seen from above


@dataclass(frozen=True, slots=True)
class ParameterRead:
    """A request for the value of a parameter."""

    name: str


@dataclass(frozen=True, slots=True)
class Write:
    """A request to set a parameter."""

    name: str
    value: float
    kind: int  # MAV_PARAM_TYPE, as the autopilot reported it
    bytewise: bool = False  # an integer is sent as its 32 bits
    replaces: tuple[tuple[str, float], ...] = ()  # the present values of all parameters that this may change


@dataclass(frozen=True, slots=True)
class FenceRead:
    """A step of the fence's download: a request for an item or, with None, for their number."""

    item: int | None = None
    is_last: bool = False  # instead, acknowledge the download


Request: TypeAlias = FlightOrder | Fly | Stay | Track | ParameterRead | Write | FenceRead


def decode(value: float, kind: int) -> float:
    """Return the value of a parameter in bytewise encoding."""
    if kind == _REAL:
        return value
    return float(struct.unpack("<i", struct.pack("<f", value))[0])


def encode(value: float, kind: int) -> float:
    """Return the bytewise encoding of a parameter value."""
    if kind == _REAL:
        return value
    return float(struct.unpack("<f", struct.pack("<i", round(value)))[0])
