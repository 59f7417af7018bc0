"""All reasons to stop, in the order of their priority. The first that applies is enforced and reported."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from swarm_consensus.robot.messages import Descent
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.tracking.tracking import STALLED
from swarm_consensus.safety.reasons import ALONE, ActiveStop, Hold, Reason
from swarm_consensus.utilities.plugins import PluginError


def first_stop(robot: Parts) -> ActiveStop | None:
    """Return the first stop of `TABLE` that applies in this tick, or None if the robot may move."""
    for check, idle in TABLE:
        hold = check(robot)
        if hold is not None:
            is_stalled_rover = check is _stalled and robot.config.vehicle.dims == 2
            regains = is_stalled_rover or (check is _off_setpoint and robot.tracking.regains)
            is_admitted = robot.shield.admitted and robot.shield.base_case.hold is None
            hold = robot.radio.explained(hold)
            is_idle = idle or not is_admitted or (robot.orders.acting is not None and robot.config.vehicle.dims == 2)
            return ActiveStop(hold, is_idle, regains and is_admitted and _cut_off(robot) is None)
    return None


def _leaving(robot: Parts) -> Hold | None:
    return robot.admission.leaves


def _halted_locally(robot: Parts) -> Hold | None:
    return robot.sortie.halted if robot.sortie.stops else None


def no_odometry(robot: Parts) -> Hold | None:
    if robot.tracking.pose is not None:
        return None
    vehicle = robot.sortie.vehicle  # a driver may know more
    return (None if vehicle.state is None else vehicle.hold) or Hold(Reason.NO_ODOMETRY, robot.tracking.blind)


def _not_under_control(robot: Parts) -> Hold | None:
    hold = robot.sortie.vehicle.hold
    return None if hold is None else robot.sortie.life.hold or hold


def _failed_check(robot: Parts) -> Hold | None:
    return robot.admission.failed_check


def _unpowered(robot: Parts) -> Hold | None:
    idle = robot.sortie.idle
    return None if idle is None else _internal_error(robot) or _ordered(robot) or idle


def _position_in_doubt(robot: Parts) -> Hold | None:
    """A drone still descends where it is."""
    hold, sortie = robot.tracking.body.reported.hold, robot.sortie
    if hold is None or robot.config.vehicle.dims == 2:
        return hold
    return None if sortie.sinks or (sortie.has_goal and sortie.life.descent is Descent.HERE) else hold


def _internal_error(robot: Parts) -> Hold | None:
    """A drone still returns and lands, which needs no system."""
    hold, sortie = robot.systems.errors.hold, robot.sortie
    if hold is None or robot.config.vehicle.dims == 2:
        return hold
    return None if sortie.is_forced or sortie.has_goal or sortie.sinks else hold


def _ordered(robot: Parts) -> Hold | None:
    return robot.sortie.hold()


def _binding_system(robot: Parts) -> Hold | None:
    return _of_system(robot, True)


def _off_setpoint(robot: Parts) -> Hold | None:
    return None if robot.sortie.sinks else robot.tracking.off


def _disk_failed(robot: Parts) -> Hold | None:
    sortie = robot.sortie
    return None if sortie.is_forced or sortie.has_goal or sortie.sinks else sortie.faults.disk_fault


def _cut_off(robot: Parts) -> Hold | None:
    shield = robot.shield
    return None if shield.blind_landing.is_granted else robot.radio.stop(shield.cut_off) or shield.in_column


def _not_admitted(robot: Parts) -> Hold | None:
    return None if robot.shield.admitted else robot.shield.cut_off or robot.admission.unacknowledged()


def _no_clearance(robot: Parts) -> Hold | None:
    return robot.shield.base_case.hold


def _no_scan(robot: Parts) -> Hold | None:
    return None if robot.guidance.is_urgent or robot.sortie.has_goal else robot.shield.filter.perception.fault


def _acting(robot: Parts) -> Hold | None:
    """A drone that must land or give way cannot wait for its executor."""
    acting, sortie = robot.orders.acting, robot.sortie
    if acting is None or robot.config.vehicle.dims == 2:
        return acting
    return None if robot.guidance.is_urgent or sortie.has_goal or sortie.is_forced or sortie.sinks else acting


def _no_controller(robot: Parts) -> Hold | None:
    return robot.controller.unavailable


def _parting(robot: Parts) -> Hold | None:
    return None if robot.sortie.is_forced or robot.sortie.sinks else robot.excursions.hold


def _alone(robot: Parts) -> Hold | None:
    seeks_link = robot.neighbours.aside is not None or robot.excursions.goal is not None
    is_alone = robot.shield.is_unlinked and not (seeks_link or robot.guidance.is_urgent or robot.sortie.has_goal)
    return ALONE if is_alone and robot.geofence.within else None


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


# Each check, and whether the command is then exactly zero. Otherwise the vehicle goes on tracking its setpoint.
TABLE: Final[tuple[tuple[Callable[[Parts], Hold | None], bool], ...]] = (
    (_leaving, True),
    (_halted_locally, True),
    (no_odometry, True),
    (_not_under_control, True),
    (_failed_check, True),
    (_unpowered, True),
    (_position_in_doubt, True),
    (_internal_error, False),
    (_ordered, False),
    (_binding_system, False),
    (_off_setpoint, False),
    (_disk_failed, False),
    (_cut_off, False),
    (_not_admitted, True),
    (_no_clearance, True),
    (_no_scan, False),
    (_acting, False),
    (_no_controller, False),
    (_parting, False),
    (_alone, False),
    (_system, False),
    (_stalled, False),
)
