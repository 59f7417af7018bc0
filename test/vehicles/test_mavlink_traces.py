"""The driver against recordings of the real ArduCopter and PX4, see test/data/mavlink/README.md."""

from __future__ import annotations

import gzip
import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import groupby
from pathlib import Path
from typing import Any

import pytest

from swarm_consensus.robot.messages import STOP, Fix, LifeState
from swarm_consensus.robot.presets import presets
from swarm_consensus.vehicles.mavlink.frames import GeoPlace
from swarm_consensus.vehicles.mavlink.link import decoded, dialect
from swarm_consensus.vehicles.mavlink.pilot import FlightReport, FlightTask, Pilot
from swarm_consensus.vehicles.mavlink.place import Seen
from swarm_consensus.vehicles.mavlink.px4 import REPORT
from swarm_consensus.vehicles.mavlink.requests import ARM, SET_MODE, FlightOrder, ParameterRead, Request
from swarm_consensus.vehicles.mavlink.telemetry import PREARM, STANDBY

DATA = Path(__file__).parents[1] / "data" / "mavlink"
BOOTING, PREFLIGHT, READY, ARMED, TAKING_OFF, IN_SWARM, _, _, _, _, FAILSAFE = LifeState
START = [BOOTING, PREFLIGHT, READY, ARMED, TAKING_OFF, IN_SWARM]


@dataclass
class Step:
    time: float
    report: FlightReport
    seen: Seen | None
    requests: list[Request]


def frames(name: str) -> Iterator[tuple[float, bytes]]:
    data, at = gzip.decompress((DATA / f"{name}.tlog.gz").read_bytes()), 0
    while at < len(data):
        end = at + 8 + data[at + 9] + (12 if data[at + 8] == 0xFD else 8)  # MAVLink 2 or 1
        yield int.from_bytes(data[at : at + 8], "big") * 1e-6, data[at + 8 : end]
        at = end


def replay(name: str, edit: Callable[[Any], None] = lambda _: None, ordered: float = 0.0) -> list[Step]:
    """Feed a trace to a driver that is told ``armed`` from the time `ordered`, s. `edit` may change messages."""
    model = presets()["px4_quad" if name.startswith("px4") else "copter_450"]
    pilot = Pilot(FlightTask(model, 3.0, 5.0 if name.endswith("gnss") else 3.0, GeoPlace(52.0, 4.0, 0.0)))
    parser, pending, steps, now = dialect().MAVLink(None), list(frames(name))[::-1], [], 0.0
    full = parser.param_value_encode(b"MOT_BAT_VOLT_MAX", 12.8, 9, 0, 0)  # of the simulator, and not in the traces
    known: dict[str, Any] = {full.param_id: full}
    while pending:
        now += 0.05
        while pending and pending[-1][0] <= now + 1e-6:
            message = decoded(parser.parse_char(pending.pop()[1]))
            edit(message)
            pilot.take_message(message, now)
            if message.get_type() == "PARAM_VALUE":
                known[message.param_id] = message
        pilot.told("armed" if now >= ordered else "disarmed", now)
        requests = pilot.steer(STOP, now) + pilot.tick(now)
        for request in requests:  # the recorded driver asked for each parameter only once
            if isinstance(request, ParameterRead) and request.name in known:
                pilot.take_message(known[request.name], now)
        steps.append(Step(now, pilot.report(now), pilot.see(), requests))
    return steps


def states(steps: list[Step]) -> list[LifeState]:
    return [state for state, _ in groupby(step.report.vehicle.state for step in steps)]


def commands(steps: list[Step]) -> set[int]:
    return {request.number for step in steps for request in step.requests if isinstance(request, FlightOrder)}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "fails", "refusal"),
    [("arducopter_battery", 46.0, "Arm: Radio failsafe on"), ("px4_battery", 6.1, "COM_ARMABLE is 0")],
)
def test_failed_pre_arm_check_is_named_and_cancels_the_order(name: str, fails: float, refusal: str) -> None:
    steps = [step for step in replay(name) if step.time > fails]
    assert (steps[0].report.vehicle.state, steps[0].report.vehicle.cancels) == (PREFLIGHT, True)
    assert f"arming refused: {refusal}" in {step.report.why for step in steps}
    assert not {ARM, SET_MODE} & commands(steps)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "late", "failsafe"),
    [("arducopter_battery", 48.0, "in LAND: Battery Failsafe"), ("px4_battery", 10.0, "in HOLD: critical battery")],
)
def test_take_off_and_battery_failsafe(name: str, late: float, failsafe: str) -> None:
    def without_refusal(message: Any) -> None:
        if message.get_type() == "SYS_STATUS":
            message.onboard_control_sensors_health |= PREARM
        elif message.get_type() == "COMMAND_ACK":
            message.result = 0
        elif message.get_type() == "EVENT" and message.id == REPORT:
            message.id = 0
        elif message.get_type() == "HEARTBEAT":
            message.system_status = message.system_status or STANDBY

    steps = replay(name, without_refusal, ordered=late)
    assert states(steps) == [*START, FAILSAFE, READY]
    assert f"autopilot failsafe {failsafe}" in {step.report.why for step in steps}
    armed = next(index for index, step in enumerate(steps) if step.report.armed)
    assert SET_MODE not in commands(steps[armed:])


@pytest.mark.slow
def test_arducopter_glitch_widens_the_bound_and_does_not_move_the_odometry() -> None:
    steps = replay("arducopter_gnss")
    assert states(steps) == [*START, FAILSAFE, IN_SWARM, FAILSAFE, IN_SWARM, FAILSAFE, PREFLIGHT]
    before, during, after = (steps[round(time / 0.05)] for time in (53.0, 54.0, 77.0))  # the step came at 53.15 s
    assert [step.report.vehicle.fix for step in (before, during, after)] == [Fix.GOOD, Fix.GLITCH, Fix.GOOD]
    assert before.report.vehicle.horizontal == 0.5  # 1.62 times 0.3 m
    assert min(during.report.vehicle.horizontal, after.report.vehicle.horizontal) >= 5.5
    assert before.seen is not None
    assert after.seen is not None
    assert math.dist(before.seen.position, after.seen.position) < 0.1


@pytest.mark.slow
@pytest.mark.parametrize(("name", "lost"), [("arducopter_gnss", 78.15), ("px4_gnss", 17.5)])
def test_gnss_loss_is_reported_within_a_second(name: str, lost: float) -> None:
    steps = replay(name)
    # The fix returns after 3.5 s. PX4 then corrects its position by 1.1 m, which stops the drone for another second.
    before, after, back = (steps[round((lost + time) / 0.05)] for time in (-0.1, 1.0, 6.0))
    assert [step.report.vehicle.state for step in (before, after, back)] == [IN_SWARM, FAILSAFE, IN_SWARM]
    assert after.report.vehicle.fix is Fix.LOST
    assert after.seen is not None
    assert steps[-1].seen is None  # PX4 still sends a position, which is 70 m wrong


def test_event_with_a_wrong_checksum_is_not_decoded() -> None:
    frame = next(frame for _, frame in frames("px4_battery") if int.from_bytes(frame[7:10], "little") == 410)
    damaged = frame[:10] + bytes([frame[10] ^ 1]) + frame[11:]
    names = [decoded(dialect().MAVLink(None).parse_char(each)).get_type() for each in (frame, damaged)]
    assert names == ["EVENT", "UNKNOWN_410"]
