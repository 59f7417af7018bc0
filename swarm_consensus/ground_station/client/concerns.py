"""What in one status of a robot needs a person. The gateway and the console share this classification."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from enum import Enum
from typing import Literal, NamedTuple

from swarm_consensus.robot.messages import MOVING, Fix, LifeState, Status
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.systems.tasks.public import TaskStatus
from swarm_consensus.systems.zones.public import ZoneStatus

RAISE_S = 5.0  # s for which a warning must last; shorter stops are normal while robots join or drop a link
SETTLE_S = 2.0  # s for which a condition must be absent to have ended
BLOCKED_S = 20.0  # s in which a person steps aside, or the robot finds another way
JOIN_S = 30.0  # s in which robots that start find each other and elect a leader
LOW = 0.15  # state of charge below which a warning is raised
UNREADY = (LifeState.BOOTING, LifeState.PREFLIGHT)
_JOINING = (Reason.WAITING_FOR_ROBOT, Reason.NOT_ACKNOWLEDGED, Reason.NO_QUORUM, Reason.ORDERS_UNKNOWN)
_PATIENCE = {Reason.BLOCKED: BLOCKED_S, **dict.fromkeys(_JOINING, JOIN_S)}
_UNCONTROLLED = (LifeState.PILOT, LifeState.FAILSAFE)


class Concern(NamedTuple):
    """A condition that holds at present. Its text may change while its `key` stays the same."""

    robot: str  # '' if it concerns the whole swarm
    kind: str
    level: Literal["warning", "error"]
    text: str
    latches: bool = True  # False: it is part of every start, and needs no acknowledgement once it has ended
    is_event: bool = False  # it is reported once, and counts as active until it is acknowledged
    subject: str = ""  # tells conditions of one kind apart: the zone, or the robot that has a load
    affects: tuple[str, ...] = ()  # further robots that it concerns
    patience: float | None = None  # s for which it must last; default: `RAISE_S` for a warning, 0 for an error

    @property
    def key(self) -> tuple[str, str, str]:
        return self.robot, self.kind, self.subject

    def is_alarm_after(self, seconds: float) -> bool:
        """Return whether the condition is an alarm once it has lasted this long."""
        is_urgent = self.level == "error" or self.is_event
        return seconds >= (self.patience if self.patience is not None else 0.0 if is_urgent else RAISE_S)


class StopClass(Enum):
    ROUTINE = "The robot is under way or has nothing to do."
    ORDERED = "An operator wants the stop. It needs a person only if work waits for the robot."
    WAIT = "The stop is part of normal work. It needs a person only if it lasts too long."
    HELD = "Something outside the robot stops it, and should not last."
    UNFIT = "The robot cannot work until it is repaired, moved or set up."
    FAILED = "As UNFIT, but a person must act at once."


STOP_CLASSES: Mapping[Reason, StopClass] = {
    Reason.NONE: StopClass.ROUTINE,
    Reason.ARRIVED: StopClass.ROUTINE,
    Reason.FINISHED: StopClass.ROUTINE,
    Reason.NO_INPUT: StopClass.ROUTINE,
    Reason.HALTED: StopClass.ORDERED,
    Reason.DISARMED: StopClass.ORDERED,
    Reason.ORDERED_DOWN: StopClass.ORDERED,
    Reason.LEFT: StopClass.ORDERED,
    Reason.WAITING: StopClass.WAIT,
    Reason.GIVING_WAY: StopClass.WAIT,
    Reason.ACTING: StopClass.WAIT,
    Reason.PARTING: StopClass.WAIT,
    Reason.BLOCKED: StopClass.HELD,
    Reason.UNREACHABLE: StopClass.HELD,
    Reason.OUT_OF_CONTACT: StopClass.HELD,
    Reason.ORDERS_UNKNOWN: StopClass.HELD,
    Reason.WAITING_FOR_ROBOT: StopClass.HELD,
    Reason.NOT_ACKNOWLEDGED: StopClass.HELD,
    Reason.STALE_NEIGHBOUR: StopClass.HELD,
    Reason.NO_QUORUM: StopClass.HELD,
    Reason.ALONE: StopClass.HELD,
    Reason.TRACKING_ERROR: StopClass.HELD,
    Reason.SYSTEM: StopClass.HELD,
    Reason.NO_ODOMETRY: StopClass.UNFIT,
    Reason.NO_SCAN: StopClass.UNFIT,
    Reason.NO_CONTROLLER: StopClass.UNFIT,
    Reason.MISPLACED: StopClass.UNFIT,
    Reason.NO_CLEARANCE: StopClass.UNFIT,
    Reason.PREFLIGHT: StopClass.UNFIT,
    Reason.CLOCK: StopClass.UNFIT,
    Reason.DISK: StopClass.UNFIT,
    Reason.VEHICLE: StopClass.UNFIT,
    Reason.WORLD_DIFFERS: StopClass.UNFIT,
    Reason.LOW_BATTERY: StopClass.FAILED,
    Reason.GNSS: StopClass.FAILED,
    Reason.FAULT: StopClass.FAILED,
}


def stop_class(status: Status, names: Collection[str]) -> StopClass:
    """Classify a status. `names` is the roster."""
    reason, is_free = status.reason, status.mode == MOVING
    if status.faulty:
        return StopClass.FAILED
    if status.state is not LifeState.IN_SWARM and reason in (Reason.NONE, Reason.VEHICLE):
        return StopClass.ROUTINE  # the driver controls a take-off or landing
    if reason is Reason.NONE and not is_free:
        return StopClass.HELD
    is_in_traffic = reason is Reason.BLOCKED and status.detail in names
    if is_free and (is_in_traffic or reason is Reason.OUT_OF_CONTACT):  # the latter drives back into contact
        return StopClass.WAIT
    return STOP_CLASSES[reason]


def is_fit(status: Status) -> bool:
    """Return whether a robot is in a condition to work."""
    is_faulty = stop_class(status, ()) in (StopClass.UNFIT, StopClass.FAILED)
    return not (is_faulty or status.state in _UNCONTROLLED or status.reason in (Reason.HALTED, Reason.LEFT))


def robot_concerns(name: str, status: Status, names: Collection[str]) -> Iterator[Concern]:
    """Yield what needs attention, apart from zones and long waits. `names` is the roster."""
    state, reason, stop = status.state, status.reason, stop_class(status, names)
    if status.recorder_fault:
        yield Concern(name, "recorder", "warning", f"the flight recorder cannot write: {status.recorder_fault}")
    if status.internal_error and not status.faulty:
        yield Concern(name, "internal_error", "warning", status.internal_error)
    own = [each for each in status.reports if not isinstance(each, TaskStatus | ZoneStatus)]  # those have own alarms
    if warnings := [text for report in own for text in report.warnings()]:
        yield Concern(name, "system", "warning", "; ".join(warnings))
    yield from (Concern(name, "work", "error", each.alarm) for each in status.reports_of(TaskStatus) if each.alarm)
    if state in _UNCONTROLLED:
        yield Concern(name, state.value, "error", f"{state.value}: {status.text}")
    elif stop is StopClass.FAILED and (status.faulty or state not in UNREADY):  # a receiver has no fix at power-on
        yield Concern(name, "fault", "error", status.text, subject=reason.value)
    elif state in UNREADY and reason is not Reason.LEFT:
        yield Concern(name, "preflight", "warning", f"not ready: {status.text}", latches=False)
        return
    elif stop in (StopClass.HELD, StopClass.UNFIT):
        yield Concern(name, "stopped", "warning", status.text, patience=_PATIENCE.get(reason))
    if status.vehicle is not None and status.vehicle.fix is not Fix.GOOD and reason is not Reason.GNSS:
        yield Concern(name, "fix", "warning", f"GNSS: {status.vehicle.fix.value}")
    if status.charge is not None and status.charge < LOW and reason is not Reason.LOW_BATTERY:
        yield Concern(name, "battery", "warning", f"battery at {status.charge:.0%}")
