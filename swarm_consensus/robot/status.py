"""Builds a robot's `Status` from its parts. Nothing here steers the robot."""

from __future__ import annotations

import math

import numpy as np

from swarm_consensus.robot.messages import MOVING, LifeState, SpeedRule, Status, TickInput, search_area
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.tick_context import TickDecision
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.rules.rovers.teammates.rule import TeammateRule
from swarm_consensus.safety.territory import ClaimStage

_COMPUTER = "running as a computer"


def status_of(robot: Parts, given: TickInput, decision: TickDecision) -> Status:
    """Return the status at the end of a tick."""
    shield, neighbours, life, cause = robot.shield, robot.neighbours, robot.sortie.life, decision.cause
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
    _report_vehicle(status, robot, given)
    for name, reported in robot.systems.status().items():
        setattr(status, name, reported)
    status.law = decision.law
    status.internal_error = robot.systems.errors.text
    status.members = robot.admission.status()
    status.state = life.state
    status.armed = life.motors
    if shield.territories.is_used:
        _report_territories(status, robot, given.tick)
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
    if shield.filter.margin is not None or shield.filter.body is not None or shield.zones is not None:
        status.speed_rule = _speed_rule(robot)
    if shield.filter.teammates is not None:
        _report_impasse(status, shield.filter.teammates, decision)
        _report_invisible(status, robot, shield.filter.teammates, decision)
    return status


def _report_vehicle(status: Status, robot: Parts, given: TickInput) -> None:
    pose, tail = robot.tracking.pose, robot.shield.tail
    status.charge = given.charge
    status.vehicle = given.vehicle
    status.home = robot.sortie.pad
    status.tail = None if tail is None else np.array(tail)
    status.strays = robot.tracking.body.extra_error
    if pose is not None:
        status.altitude = pose.position[2]
        status.speed = math.hypot(*pose.odometry.velocity.tolist())
        status.heading = pose.heading


def _speed_rule(robot: Parts) -> SpeedRule:
    """Return the rule with the lowest speed limit."""
    rules, zones = robot.shield.filter, robot.shield.zones
    if rules.corridor.active is not None:
        return SpeedRule.CORRIDOR
    people, teammates = rules.perception.people, rules.teammates
    found, lowest = SpeedRule.NONE, float(robot.config.roster[robot.config.index].speed)
    for rule, limit in (
        (SpeedRule.PASSAGE, rules.creep_speed),
        (SpeedRule.WALLS, math.inf if rules.margin is None else rules.margin.speed),
        (SpeedRule.ZONE, math.inf if zones is None else zones.speed),
        (SpeedRule.PEOPLE, math.inf if people is None else people.speed),
        (SpeedRule.TEAMMATES, math.inf if teammates is None else teammates.pace),
    ):
        if limit < lowest:
            found, lowest = rule, limit
    return found


def _report_errand(status: Status, robot: Parts, decision: TickDecision) -> None:
    """Say where the robot goes instead of following its mission."""
    cause, geofence = decision.cause, robot.geofence
    if cause is not None and decision.is_moving:
        status.errand = cause.text if geofence.within else f"outside the fence: {cause.text}"
    elif geofence.outside:
        violates_order = geofence.index != 0 and not geofence.within
        if cause is None or violates_order or robot.sortie.life.state is LifeState.TAKING_OFF:
            status.errand = geofence.errand


def _report_progress(status: Status, robot: Parts) -> None:
    """Say whether a robot that is free to move has arrived, waits or is blocked."""
    reason, detail = robot.guidance.progress.report()
    if reason is not Reason.ARRIVED or not status.errand:  # a dock is not the goal of its mission
        status.reason = reason
        status.detail = detail
    if robot.shield.filter.perception.has_scanners and (unseen := robot.near_zone_store.advice):
        status.reason = Reason.BLOCKED
        status.detail = unseen
    margin = robot.tracking.body.reported.margin
    if margin and status.reason is Reason.BLOCKED:
        wider = f"its margins are {margin:.2f} m wider, for the error that its localiser reports"
        status.mode = f"{status.text}: {wider}; improve the localisation, or set use_covariance: false"
    if robot.neighbours.parking_closed:
        _report_closed_goal(status, robot)


def _report_impasse(status: Status, teammates: TeammateRule, decision: TickDecision) -> None:
    """Say why a robot that wants to move cannot, if no other stop applies."""
    impasse = teammates.impasse
    if impasse is not None and decision.is_moving and status.reason is not Reason.ARRIVED and any(decision.desired):
        status.mode = impasse.text
        status.reason = impasse.reason
        status.detail = impasse.detail


def _report_invisible(status: Status, robot: Parts, teammates: TeammateRule, decision: TickDecision) -> None:
    """Name a robot that the scanner should show, but does not."""
    if not teammates.visibility.invisible:
        return
    name = robot.names[min(teammates.visibility.invisible)]
    status.errand = f"its scanner does not show {name}; make that robot visible in the scan plane, and restart"
    if not teammates.pace and decision.is_moving:
        status.mode = f"stopped: {status.errand}"
        status.reason = Reason.NO_SCAN
        status.detail = name


def _report_territories(status: Status, robot: Parts, tick: int) -> None:
    territories, present = robot.shield.territories, robot.neighbours.liveness.present
    entries = [entry for entry in territories.table.entries.values() if entry.robot < len(robot.names)]
    own = territories.own
    status.excursion = robot.planner.excursion.phase
    status.territories = tuple([entry for entry in entries if entry.rings])
    status.claims = tuple([(entry.robot, entry.number, entry.stage) for entry in entries])
    if own is not None and territories.holds and not territories.is_ready and not 0 < own.due < tick:
        return  # it is away itself, and would not know who has come back
    late = [entry for entry in entries if entry.stage is ClaimStage.HELD and 0 < entry.due < tick]
    missing = [entry for entry in late if entry.robot != robot.config.index and not present >> entry.robot & 1]
    status.overdue = tuple([(robot.names[entry.robot], search_area(entry)) for entry in missing])


def _report_closed_goal(status: Status, robot: Parts) -> None:
    dock = robot.intents.winner.dock_target()
    goal = robot.orders.task.goal if dock is None else dock
    area = "" if goal is None else robot.planner.closed_at(float(goal[0]), float(goal[1]))
    if area:
        status.reason = Reason.BLOCKED
        status.detail = area
        status.errand = f"its goal is in {area}, which is closed while a robot is missing"
