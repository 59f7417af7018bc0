"""How a robot's status reads to the operator: its activity, and what needs attention."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Literal, TypeAlias

from swarm_consensus.console.alarms import Concern
from swarm_consensus.robot.messages import Fix, LifeState, Status
from swarm_consensus.safety.reasons import Reason

Level: TypeAlias = Literal["ok", "idle", "warning", "error"]
LOW = 0.15  # state of charge below which a warning is raised
_STILL = 0.02  # m/s; a slower setpoint stands
_NOISE = 0.25  # m/s, that a vehicle at rest may measure
_PARKED = (LifeState.READY, LifeState.LANDED)
_UNCONTROLLED = (LifeState.PILOT, LifeState.FAILSAFE)
_UNREADY = (LifeState.BOOTING, LifeState.PREFLIGHT)
_SERIOUS = (Reason.LOW_BATTERY, Reason.GNSS, Reason.FAULT)
_ORDERED = (Reason.HALTED, Reason.DISARMED, Reason.ORDERED_DOWN, Reason.LEFT)
_ROUTINE = (Reason.NONE, Reason.ARRIVED, Reason.WAITING, Reason.NO_INPUT, Reason.GIVING_WAY, *_ORDERED)


def activity(status: Status, speed: float) -> str:
    """Return what a robot does, or why it stands. `speed` is that of its setpoint, m/s."""
    if status.text != "moving":
        return status.text
    if status.state is not LifeState.IN_SWARM:
        return str(status.state.value).replace("_", " ")
    if status.errand:
        return status.errand
    doing = "moving" if _moves(status, speed) else "standing"
    return f"{doing}, limited by {status.held_up_by}" if status.held_up_by else doing


def concerns(name: str, status: Status) -> Iterator[Concern]:
    """Yield what needs attention. A stop that an operator ordered does not."""
    state, reason = status.state, status.reason
    if status.recorder_fault:
        yield Concern(name, "recorder", "warning", f"the flight recorder cannot write: {status.recorder_fault}")
    if warnings := [text for report in status.reports for text in report.warnings()]:
        yield Concern(name, "system", "warning", "; ".join(warnings))
    if state in _UNCONTROLLED:
        yield Concern(name, state.value, "error", f"{state.value}: {status.text}")
    elif status.faulty or (reason in _SERIOUS and state not in _UNREADY):  # a receiver has no fix at power-on
        yield Concern(name, reason.value, "error", status.text)
    elif state in _UNREADY and reason is not Reason.LEFT:
        yield Concern(name, "preflight", "warning", f"not ready: {status.text}", latches=False)
        return
    elif _is_held_up(status):
        yield Concern(name, "stopped", "warning", status.text)
    if status.vehicle is not None and status.vehicle.fix is not Fix.GOOD and reason is not Reason.GNSS:
        yield Concern(name, "fix", "warning", f"GNSS: {status.vehicle.fix.value}")
    if status.charge is not None and status.charge < LOW and reason is not Reason.LOW_BATTERY:
        yield Concern(name, "battery", "warning", f"battery at {status.charge:.0%}")


def level(name: str, status: Status, speed: float) -> Level:
    levels = {concern.level for concern in concerns(name, status)}
    if levels:
        return "error" if "error" in levels else "warning"
    is_active = _moves(status, speed) or status.state not in (LifeState.IN_SWARM, *_PARKED, *_UNREADY)
    return "ok" if is_active else "idle"


def _moves(status: Status, speed: float) -> bool:
    return speed > _STILL or (status.speed or 0.0) > _NOISE


def _is_held_up(status: Status) -> bool:
    if status.state is not LifeState.IN_SWARM:  # the driver controls a take-off or landing
        return status.reason not in (*_ROUTINE, Reason.VEHICLE)
    return status.is_stopped if status.reason is Reason.NONE else status.reason not in _ROUTINE  # 0.2 has no reasons
