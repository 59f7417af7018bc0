"""Builds a robot's `Status` from its parts. Nothing here steers the robot."""

from __future__ import annotations

import math
from typing import Final

import numpy as np

from swarm_consensus.robot.messages import MOVING, LifeState, Status, TickInput
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.tick_context import TickDecision
from swarm_consensus.safety.limits import SpeedRule
from swarm_consensus.safety.reasons import Reason

_COMPUTER: Final = "running as a computer"
_NO_RULE: Final = SpeedRule.NONE
_RANKS: Final = {rule: rank for rank, rule in enumerate(SpeedRule)}


def status_of(robot: Parts, decision: TickDecision) -> Status:
    """Return the status at the end of a tick."""
    shield, neighbours, life, cause = robot.shield, robot.neighbours, robot.life.cycle, decision.cause
    refused = robot.radio.refused()
    status = Status(  # positional arguments, and the rest afterwards: twice as fast
        MOVING if decision.is_moving or cause is None else cause.text,
        np.array(shield.setpoint),
        np.array(decision.desired),
        np.array(decision.velocity),
        neighbours.links.names,
        neighbours.lost_names,
        tuple([limit.text(robot.names) for limit in decision.active]),
        sum([count for _, count in refused]),
    )
    status.lambda2 = neighbours.link_state.lambda2
    status.reception = neighbours.reception
    status.refused = refused
    status.behaviour = robot.orders.task.behaviour
    _report_vehicle(status, robot, robot.given)
    for name, reported in robot.systems.status().items():
        setattr(status, name, reported)
    status.law = decision.law
    status.internal_error = robot.systems.errors.text
    status.members = robot.admission.status()
    status.state = life.state
    status.armed = life.motors
    _report_errand(status, robot, decision)
    if cause is not None:
        status.reason = cause.reason
        status.detail = cause.detail
        status.awaited = cause.awaited
        status.faulty = cause.reason is Reason.FAULT
    elif robot.config.is_computer:
        status.reason = Reason.ARRIVED
        status.detail = _COMPUTER
    elif life.state is LifeState.IN_SWARM:
        _report_progress(status, robot)
    if shield.is_placed:
        status.speed_rule = _speed_rule(robot)
    for extension in robot.extensions:
        extension.report(status, decision)
    return status


def _report_vehicle(status: Status, robot: Parts, given: TickInput) -> None:
    pose, tail = robot.tracking.pose, robot.shield.tail
    status.charge = given.charge
    status.vehicle = given.vehicle
    status.home = robot.life.pad.place
    status.tail = None if tail is None else np.array(tail)
    status.strays = robot.tracking.body.extra_error
    if pose is not None:
        status.altitude = pose.position[2]
        status.speed = math.hypot(*pose.odometry.velocity.tolist())
        status.heading = pose.heading


def _speed_rule(robot: Parts) -> SpeedRule:
    """Return the rule with the lowest speed limit. Of equal ones, the first in `SpeedRule` counts."""
    found = _NO_RULE
    lowest: float = robot.config.roster[robot.config.index].speed
    for rule in robot.rules.rules:
        speed = rule.reported_speed()
        if speed < lowest or (speed == lowest and _RANKS[rule.speed_rule] < _RANKS[found]):
            found = rule.speed_rule
            lowest = speed
    return found


def _report_errand(status: Status, robot: Parts, decision: TickDecision) -> None:
    """Say where the robot goes instead of following its mission."""
    cause, geofence = decision.cause, robot.geofence
    if cause is not None and decision.is_moving:
        status.errand = cause.text if geofence.within else f"outside the fence: {cause.text}"
    elif geofence.outside:
        violates_order = geofence.index != 0 and not geofence.within
        if cause is None or violates_order or robot.life.cycle.state is LifeState.TAKING_OFF:
            status.errand = geofence.errand


def _report_progress(status: Status, robot: Parts) -> None:
    """Say whether a robot that is free to move has arrived, waits or is blocked."""
    reason, detail = robot.guidance.progress.report()
    if reason is not Reason.ARRIVED or not status.errand:  # a dock is not the goal of its mission
        status.reason = reason
        status.detail = detail
    if robot.obstruction:
        status.reason = Reason.BLOCKED
        status.detail = robot.obstruction
    margin = robot.tracking.body.reported.margin
    if margin and status.reason is Reason.BLOCKED:
        wider = f"its margins are {margin:.2f} m wider, for the error that its localiser reports"
        status.mode = f"{status.text}: {wider}; improve the localisation, or set use_covariance: false"
    if robot.neighbours.parking_closed:
        _report_closed_goal(status, robot)


def _report_closed_goal(status: Status, robot: Parts) -> None:
    dock = robot.intents.winner.dock_target()
    goal = robot.intents.goal(robot.orders.task) if dock is None else dock
    area = "" if goal is None else robot.planner.closed_at(float(goal[0]), float(goal[1]))
    if area:
        status.reason = Reason.BLOCKED
        status.detail = area
        status.errand = f"its goal is in {area}, which is closed while a robot is missing"
