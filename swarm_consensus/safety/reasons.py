"""The reasons for which a robot does not follow its mission."""

from __future__ import annotations

from enum import Enum

import msgspec


class Reason(str, Enum):
    """Why a robot is not under way on its mission; the value is the status key ``reason``."""

    NONE = ""
    HALTED = "halted"
    DISARMED = "disarmed"
    ORDERED_DOWN = "ordered_down"  # by ``land`` or ``home``
    ORDERS_UNKNOWN = "orders_unknown"  # after a restart, until the log has answered
    LOW_BATTERY = "low_battery"
    FINISHED = "finished"  # a drone returns and lands because its mission has no work left
    NO_ODOMETRY = "no_odometry"
    NO_SCAN = "no_scan"  # a scanner's last scan is stale or unusable
    NO_CONTROLLER = "no_controller"  # its external controller, such as Nav2, takes no goals
    GNSS = "gnss"  # the autopilot reports a glitch or has lost its fix
    MISPLACED = "misplaced"
    NO_CLEARANCE = "no_clearance"  # the take-off column is too close to a robot, an obstacle or the fence
    PREFLIGHT = "preflight"
    CLOCK = "clock"  # it was set back, and no tick runs until it has caught up
    DISK = "disk"  # a write fails or hangs
    VEHICLE = "vehicle"  # the driver reports that the vehicle does not follow commands
    TRACKING_ERROR = "tracking_error"
    WAITING_FOR_ROBOT = "waiting_for_robot"  # nothing has been received from it yet
    NOT_ACKNOWLEDGED = "not_acknowledged"  # another robot has not confirmed that it knows this one
    WORLD_DIFFERS = "world_differs"  # a neighbour has other safety-relevant settings
    LEFT = "left"  # it shuts down, or is retired
    STALE_NEIGHBOUR = "stale_neighbour"
    NO_QUORUM = "no_quorum"
    ALONE = "alone"
    OUT_OF_CONTACT = "out_of_contact"  # it returns into radio contact, or has been without for too long
    PARTING = "parting"  # it waits for a territory, or returns from one
    GIVING_WAY = "giving_way"  # to a drone that lands, or to a robot whose position is uncertain
    ARRIVED = "arrived"  # the behaviour has reached its goal
    UNREACHABLE = "unreachable"  # it has done the rest, but finds no way to a part of its job, such as a room
    ACTING = "acting"  # an action of a task is running, or is being aborted
    WAITING = "waiting"  # for a robot that has right of way, or for a zone
    NO_INPUT = "no_input"  # from the user's program, which drives this robot
    BLOCKED = "blocked"  # the safety filter allows no motion or no progress, or the vehicle does not move
    SYSTEM = "system"  # a system asks for the stop
    FAULT = "fault"  # a behaviour or a system has raised an error


class Hold(msgspec.Struct, frozen=True, gc=False):
    """A reason why a robot does not follow its mission, with its status text."""

    reason: Reason
    text: str  # human-readable
    detail: str = ""  # name of the robot or the operator concerned
    awaited: tuple[str, ...] = ()  # all robots that it waits for


ALONE = Hold(Reason.ALONE, "alone")


class ActiveStop(msgspec.Struct, frozen=True, gc=False):
    """Why a robot stands in this tick, and how. By default its vehicle goes on tracking the setpoint."""

    hold: Hold
    idle: bool = False  # the command is exactly zero
    regains: bool = False  # the setpoint may move back to the vehicle
