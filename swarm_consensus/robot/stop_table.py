"""All reasons to stop, in the order of their priority. The first that applies is enforced and reported."""

from __future__ import annotations

from collections.abc import Callable
from enum import IntEnum, auto
from typing import Final, TypeAlias

from swarm_consensus.safety.reasons import Hold

StopCheck: TypeAlias = Callable[[], Hold | None]


class StopRow(IntEnum):
    """`stops` has the checks of the core. An extension adds its own."""

    LEAVING = auto()
    HALTED_LOCALLY = auto()
    NO_ODOMETRY = auto()
    NOT_UNDER_CONTROL = auto()
    FAILED_CHECK = auto()
    UNPOWERED = auto()
    POSITION_IN_DOUBT = auto()
    INTERNAL_ERROR = auto()
    ORDERED = auto()
    BINDING_SYSTEM = auto()
    OFF_SETPOINT = auto()
    DISK_FAILED = auto()
    CUT_OFF = auto()
    NOT_ADMITTED = auto()
    NO_CLEARANCE = auto()
    SENSOR_FAULT = auto()
    ACTING = auto()
    NO_CONTROLLER = auto()  # extension
    PARTING = auto()  # extension
    ALONE = auto()
    SYSTEM = auto()
    STALLED = auto()


# Under these the command is exactly zero. Under the others the vehicle goes on tracking its setpoint.
IDLE: Final = frozenset(
    {
        StopRow.LEAVING,
        StopRow.HALTED_LOCALLY,
        StopRow.NO_ODOMETRY,
        StopRow.NOT_UNDER_CONTROL,
        StopRow.FAILED_CHECK,
        StopRow.UNPOWERED,
        StopRow.POSITION_IN_DOUBT,
        StopRow.NOT_ADMITTED,
        StopRow.NO_CLEARANCE,
    }
)
