"""A robot's life-cycle states, its reasons to stop, and the report of a vehicle driver."""

from __future__ import annotations

from enum import Enum, IntEnum
from typing import Literal, TypeAlias

import msgspec

Motors: TypeAlias = Literal["armed", "disarming", "disarmed"]
"""The order to the driver: it takes off on "armed", and lands where it is and stops the motors on "disarmed"."""


class LifeState(str, Enum):
    """A state of the life cycle; the value is the status key ``state``."""

    BOOTING = "booting"  # the vehicle or its position is not known yet
    PREFLIGHT = "preflight"  # a check fails
    READY = "ready"  # all checks pass, and the robot waits for an order to arm
    ARMED = "armed"  # the motors run on the ground
    TAKING_OFF = "taking_off"
    IN_SWARM = "in_swarm"  # the vehicle follows the robot's velocity commands
    RETURNING = "returning"  # on the way to the take-off point
    LANDING = "landing"
    LANDED = "landed"  # like READY, after a flight
    PILOT = "pilot"  # a person controls the vehicle
    FAILSAFE = "failsafe"  # the autopilot or the driver controls the vehicle, or the driver has lost contact with it


class Reason(str, Enum):
    """Why a robot is not under way on its mission; the value is the status key ``reason``."""

    NONE = ""
    HALTED = "halted"
    DISARMED = "disarmed"
    ORDERED_DOWN = "ordered_down"  # by ``land`` or ``home``
    ORDERS_UNKNOWN = "orders_unknown"  # after a restart, until the log has answered
    LOW_BATTERY = "low_battery"
    NO_ODOMETRY = "no_odometry"
    NO_SCAN = "no_scan"  # a scanner's last scan is stale or unusable
    GNSS = "gnss"  # the autopilot reports a glitch or has lost its fix
    MISPLACED = "misplaced"
    NO_CLEARANCE = "no_clearance"  # the take-off column is too close to a robot, an obstacle or the fence
    PREFLIGHT = "preflight"
    VEHICLE = "vehicle"  # the driver reports that the vehicle does not follow commands
    TRACKING_ERROR = "tracking_error"
    WAITING_FOR_ROBOT = "waiting_for_robot"  # nothing has been received from it yet
    NOT_ACKNOWLEDGED = "not_acknowledged"  # another robot has not confirmed that it knows this one
    WORLD_DIFFERS = "world_differs"  # a neighbour has other safety-relevant settings
    LEFT = "left"  # it shuts down, or is retired
    STALE_NEIGHBOUR = "stale_neighbour"
    NO_QUORUM = "no_quorum"
    ALONE = "alone"
    GIVING_WAY = "giving_way"  # to a drone that lands, or to a robot whose position is uncertain
    ARRIVED = "arrived"  # the behaviour has reached its goal
    WAITING = "waiting"  # for a robot that has right of way
    NO_INPUT = "no_input"  # from the user's program, which drives this robot
    BLOCKED = "blocked"  # the safety filter allows no motion or no progress, or the vehicle does not move
    SYSTEM = "system"  # a system asks for the stop
    FAULT = "fault"  # a behaviour or a system has raised an error


class Hold(msgspec.Struct, frozen=True, gc=False):
    """A reason why a robot does not follow its mission, with its status text."""

    reason: Reason
    text: str  # human-readable
    detail: str = ""  # name of the robot or the operator concerned


NOT_ARMED = Hold(Reason.DISARMED, "not armed so far")


class Descent(IntEnum):
    """Where a robot must land. If two apply, the higher value takes precedence."""

    NONE = 0
    HOME = 1  # at its take-off point
    HERE = 2


class Fix(str, Enum):
    """The quality of a vehicle's position estimate."""

    GOOD = "good"
    GLITCH = "glitch"  # the autopilot rejects its GNSS measurements
    LOST = "lost"  # no GNSS fix or no position estimate: the vehicle may drift with the wind


class VehicleState(msgspec.Struct, frozen=True, gc=False):
    """What a driver reports of its vehicle, as values of the topic ``vehicle``.

    A driver uses these states:

    - BOOTING: it has no contact with the vehicle, and has not seen it in the air.
    - PREFLIGHT, READY: on the ground with the motors off; READY if only the order to arm is missing.
    - ARMED, TAKING_OFF, LANDING: it carries out the robot's order.
    - IN_SWARM: exactly while the vehicle follows ``cmd_vel``.
    - PILOT, FAILSAFE: as in `LifeState`.
    """

    state: LifeState
    fix: Fix = Fix.GOOD
    horizontal: float = 0.0  # m, current bound on the position error; 0: unknown
    vertical: float = 0.0  # m
