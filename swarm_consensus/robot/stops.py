"""The checks of the stops that every robot has, and the choice among all. `stop_table` has their order."""

from __future__ import annotations

from collections.abc import Callable
from enum import IntEnum
from functools import partial
from typing import Final

from swarm_consensus.robot.intents import Source
from swarm_consensus.robot.messages import Descent
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.stop_table import IDLE, StopRow
from swarm_consensus.robot.tracking.tracking import STALLED
from swarm_consensus.safety.reasons import ALONE, ActiveStop, Hold, Reason
from swarm_consensus.utilities.plugins import PluginError


def first_stop(robot: Parts) -> ActiveStop | None:
    """Return the first of the robot's stops that applies in this tick, or None if it may move."""
    for place, check in enumerate(robot.stops.entries):
        hold = check()
        if hold is not None:
            return _active(robot, robot.stops.rows[place], hold)
    return None


def _active(robot: Parts, row: IntEnum, hold: Hold) -> ActiveStop:
    """Return how the robot stands under the stop of a row."""
    is_rover: bool = robot.config.vehicle.dims == 2
    is_admitted = robot.shield.admitted and robot.shield.base_case.hold is None
    is_idle = row in IDLE or not is_admitted or (robot.orders.acting is not None and is_rover)
    regains = (row is StopRow.STALLED and is_rover) or (row is StopRow.OFF_SETPOINT and robot.tracking.regains)
    return ActiveStop(robot.radio.explained(hold), is_idle, regains and is_admitted and _cut_off(robot) is None)


def _leaving(robot: Parts) -> Hold | None:
    return robot.admission.leaves


def _halted_locally(robot: Parts) -> Hold | None:
    return robot.life.halted if robot.life.stops else None


def no_odometry(robot: Parts) -> Hold | None:
    if robot.tracking.pose is not None:
        return None
    vehicle = robot.life.vehicle  # a driver may know more
    return (None if vehicle.state is None else vehicle.hold) or Hold(Reason.NO_ODOMETRY, robot.tracking.blind)


def _not_under_control(robot: Parts) -> Hold | None:
    hold = robot.life.vehicle.hold
    return None if hold is None else robot.life.cycle.hold or hold


def _failed_check(robot: Parts) -> Hold | None:
    return robot.admission.failed_check


def _unpowered(robot: Parts) -> Hold | None:
    idle = robot.life.idle
    return None if idle is None else _internal_error(robot) or _ordered(robot) or idle


def _position_in_doubt(robot: Parts) -> Hold | None:
    """A drone still descends where it is."""
    hold, life = robot.tracking.body.reported.hold, robot.life
    if hold is None or robot.config.vehicle.dims == 2:
        return hold
    return None if life.sinks or (life.has_goal and life.cycle.descent is Descent.HERE) else hold


def _internal_error(robot: Parts) -> Hold | None:
    """A drone still returns and lands, which needs no system."""
    hold, life = robot.systems.errors.hold, robot.life
    if hold is None or robot.config.vehicle.dims == 2:
        return hold
    return None if life.is_forced or life.has_goal or life.sinks else hold


def _ordered(robot: Parts) -> Hold | None:
    return robot.life.hold()


def _binding_system(robot: Parts) -> Hold | None:
    return _of_system(robot, True)


def _off_setpoint(robot: Parts) -> Hold | None:
    return None if robot.life.sinks else robot.tracking.off


def _disk_failed(robot: Parts) -> Hold | None:
    life = robot.life
    return None if life.is_forced or life.has_goal or life.sinks else life.faults.disk_fault


def _cut_off(robot: Parts) -> Hold | None:
    shield = robot.shield
    return None if shield.is_forced_down else robot.radio.stop(shield.cut_off) or shield.pinned


def _not_admitted(robot: Parts) -> Hold | None:
    return None if robot.shield.admitted else robot.shield.cut_off or robot.admission.unacknowledged()


def _no_clearance(robot: Parts) -> Hold | None:
    return robot.shield.base_case.hold


def _sensor_fault(robot: Parts) -> Hold | None:
    return None if robot.guidance.is_urgent or robot.life.has_goal else robot.shield.fault


def _acting(robot: Parts) -> Hold | None:
    """A drone that must land or give way cannot wait for its executor."""
    acting, life = robot.orders.acting, robot.life
    if acting is None or robot.config.vehicle.dims == 2:
        return acting
    return None if robot.guidance.is_urgent or life.has_goal or life.is_forced or life.sinks else acting


def _alone(robot: Parts) -> Hold | None:
    if not robot.shield.is_unlinked or not robot.geofence.within:
        return None
    seeks_link = robot.neighbours.aside is not None or robot.intents.of(Source.EXCURSION) is not None
    return None if seeks_link or robot.guidance.is_urgent or robot.life.has_goal else ALONE


def _system(robot: Parts) -> Hold | None:
    return _of_system(robot, False)


def _stalled(robot: Parts) -> Hold | None:
    return STALLED if robot.tracking.monitor.pauses else None


def _of_system(robot: Parts, binding: bool) -> Hold | None:
    try:
        text = None if robot.guidance.is_urgent else robot.systems.reason_to_hold(binding)
    except PluginError as fault:
        return Hold(Reason.FAULT, str(fault))
    return Hold(Reason.SYSTEM, text) if text else None


_CHECKS: Final[dict[StopRow, Callable[[Parts], Hold | None]]] = {
    StopRow.LEAVING: _leaving,
    StopRow.HALTED_LOCALLY: _halted_locally,
    StopRow.NO_ODOMETRY: no_odometry,
    StopRow.NOT_UNDER_CONTROL: _not_under_control,
    StopRow.FAILED_CHECK: _failed_check,
    StopRow.UNPOWERED: _unpowered,
    StopRow.POSITION_IN_DOUBT: _position_in_doubt,
    StopRow.INTERNAL_ERROR: _internal_error,
    StopRow.ORDERED: _ordered,
    StopRow.BINDING_SYSTEM: _binding_system,
    StopRow.OFF_SETPOINT: _off_setpoint,
    StopRow.DISK_FAILED: _disk_failed,
    StopRow.CUT_OFF: _cut_off,
    StopRow.NOT_ADMITTED: _not_admitted,
    StopRow.NO_CLEARANCE: _no_clearance,
    StopRow.SENSOR_FAULT: _sensor_fault,
    StopRow.ACTING: _acting,
    StopRow.ALONE: _alone,
    StopRow.SYSTEM: _system,
    StopRow.STALLED: _stalled,
}


def add_core_stops(robot: Parts) -> None:
    for row, check in _CHECKS.items():
        robot.stops.add(row, partial(check, robot))
