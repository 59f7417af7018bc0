"""Conversions between the core's values and ROS messages. Floats keep every bit.

Messages of every tick are written as bytes (`swarm_consensus.ros.wire`). Most other ``_to_ros`` functions fill a
message that the caller keeps, since creating one is slower. Numbers pass through ``float``, because an integer in a
float64 field would silently be sent as 5e-324.
"""

from __future__ import annotations

import json
import math
from array import array
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Annotated, Any

import msgspec
import numpy as np
from diagnostic_msgs.msg import DiagnosticArray, DiagnosticStatus, KeyValue
from rclpy.serialization import deserialize_message
from sensor_msgs.msg import BatteryState
from std_msgs.msg import Float64MultiArray

from swarm_consensus.motion.excursion import ExcursionPhase
from swarm_consensus.network.frame import FARTHEST, FASTEST, Count, Index, Metres
from swarm_consensus.robot.messages import (
    Fix,
    LawStep,
    LifeState,
    Obeyed,
    Odometry,
    OrdersStatus,
    Status,
    Value,
    VehicleState,
    VelocityCommand,
)
from swarm_consensus.ros.ticks import tick_at, tick_nanoseconds, write_stamp
from swarm_consensus.ros.wire import read_numbers
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.territory import ClaimStage, Territory
from swarm_consensus.scenario.systems import read_reports
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.cdr import (
    HEADER,
    ODOMETRY,
    SIZE,
    STAMP,
    TWIST,
    UNIT_TOLERANCE,
    pack_stamp,
    write_numbers,
)

UNKNOWN = "unknown"  # instead of a number in a status
_REFUSED = "refused "
_OVERDUE = "overdue "
_RECORDING = "recording"
_SYSTEM = "system "  # key prefix of a system's values
_SILENT = [math.nan] * 13
_Point = Annotated[tuple[float, ...], msgspec.Meta(min_length=2, max_length=3)]
_DETAILS = msgspec.json.Decoder(list[tuple[bool, tuple[_Point, ...], tuple[float, float] | None, str]])  # refuses NaN
_CLAIMS = msgspec.json.Decoder(tuple[tuple[Index, Count, ClaimStage], ...])
_LAW = msgspec.json.Decoder(LawStep | None)
_TERRITORIES = msgspec.json.Decoder(tuple[Territory, ...])


def deserialised(data: bytes, kind: type) -> Any:
    """Return the message of a type that a raw subscription has received, or None if it is malformed."""
    with suppress(RuntimeError, ValueError, MemoryError):
        if len(data) >= len(HEADER):  # rmw_cyclonedds reads past the end of a shorter message
            return deserialize_message(data, kind)
    return None


def odometry_to_ros(odometry: Odometry | None, tick: int, rate: int, frames: bytes) -> bytes:
    """Return a serialised nav_msgs/Odometry: pose in the world frame, twist in the body frame, no covariances.

    Missing odometry becomes NaN. `frames` are the two frame names, as `pack_texts` returns them.
    """
    numbers = _SILENT
    if odometry is not None:
        parts = (odometry.position, odometry.orientation, odometry.velocity, odometry.angular_velocity)
        numbers = np.concatenate(parts).tolist()
    return write_numbers(pack_stamp(tick_nanoseconds(tick, rate)) + frames, numbers, ODOMETRY)


def odometry_from_ros(data: bytes, rate: int) -> tuple[int, Odometry | None]:
    """Read a serialised nav_msgs/Odometry; return the tick of its stamp, and the odometry.

    The odometry is None if a number is not finite, the position is beyond what a frame can carry, or the orientation is
    not a unit quaternion. A broken sensor thus counts as a silent one.
    """
    stamp, numbers = read_numbers(data, ODOMETRY)
    tick, place, turn = tick_at(stamp, rate), numbers[:3], numbers[3:7]
    x, y, z, w = turn
    # both are false for NaN
    if not (all(map(math.isfinite, numbers)) and abs(x * x + y * y + z * z + w * w - 1.0) < UNIT_TOLERANCE):
        return tick, None
    if max(map(abs, place)) > FARTHEST:
        return tick, None
    return tick, Odometry(
        tick=tick,
        position=np.array(place),
        orientation=np.array(turn),
        velocity=np.array(numbers[7:10]),
        angular_velocity=np.array(numbers[10:]),
    )


def odometry_frames(data: bytes) -> tuple[str, str]:
    """Return `frame_id` and `child_frame_id` of a serialised nav_msgs/Odometry that `odometry_from_ros` accepts."""
    names, end = [], len(HEADER) + STAMP.size
    for _ in range(ODOMETRY.texts):
        start = end + -end % 4 + SIZE.size
        end = start + int.from_bytes(data[start - SIZE.size : start], "little" if data[1] % 2 else "big")
        names.append(data[start : end - 1].decode(errors="replace"))
    return names[0], names[1]


def command_to_ros(command: VelocityCommand, head: bytes) -> bytes:
    """Return geometry_msgs/TwistStamped, or Twist if `head` is empty: forward, left, up in m/s and the yaw rate."""
    return write_numbers(head, (*command.linear.tolist(), 0.0, 0.0, command.yaw_rate), TWIST)


def command_from_ros(data: bytes, rate: int) -> tuple[int, VelocityCommand | None]:
    """Read a serialised geometry_msgs/TwistStamped; return the tick of its stamp, and the command.

    Roll and pitch rates are ignored. The command is None if a number is not finite or exceeds 10^4.
    """
    stamp, (*linear, _, _, yaw_rate) = read_numbers(data, TWIST)
    tick = tick_at(stamp, rate)
    if not all(abs(value) <= FASTEST for value in (*linear, yaw_rate)):
        return tick, None
    return tick, VelocityCommand(linear=np.array(linear), yaw_rate=yaw_rate)


def readings_to_ros(readings: Sequence[float], tick: int, message: Float64MultiArray) -> None:
    """Write sensor readings into a std_msgs/Float64MultiArray.

    That type has no stamp, so the tick precedes the readings as padding (``layout.data_offset``). A real sensor omits
    it.
    """
    message.layout.data_offset = 1
    message.data = array("d", (float(tick), *map(float, readings)))


def readings_from_ros(message: Float64MultiArray) -> tuple[int | None, tuple[float, ...]]:
    """Take the tick, if there is one, and the readings out of std_msgs/Float64MultiArray."""
    numbers = tuple(message.data.tolist())
    if message.layout.data_offset != 1 or not numbers or not 0 <= numbers[0] < 2**53:
        return None, numbers
    return int(numbers[0]), numbers[1:]


def charge_to_ros(charge: float, tick: int, rate: int, message: BatteryState) -> None:
    """Write a state of charge, 0 to 1, into a sensor_msgs/BatteryState, with 32-bit precision."""
    write_stamp(message.header.stamp, tick, rate)
    message.present = True
    message.percentage = float(charge)


def charge_from_ros(message: BatteryState) -> float | None:
    """Return the state of charge of a sensor_msgs/BatteryState; None if it is not between 0 and 1."""
    return float(message.percentage) if 0.0 <= message.percentage <= 1.0 else None


def vehicle_state_to_ros(vehicle: VehicleState) -> dict[str, str]:
    """Return the typed values of a driver's diagnostic_msgs/DiagnosticStatus."""
    bounds = f"{float(vehicle.horizontal)!r} {float(vehicle.vertical)!r}"
    cancels = {"cancels": "true"} if vehicle.cancels else {}
    return {"state": vehicle.state.value, "fix": vehicle.fix.value, "localisation_m": bounds, **cancels}


def vehicle_state_from_ros(message: DiagnosticStatus) -> VehicleState | None:
    """Read what `vehicle_state_to_ros` wrote; None if the driver reports no valid state."""
    return _vehicle({pair.key: pair.value for pair in message.values}, "state")


def _vehicle(values: Mapping[str, str], state: str) -> VehicleState | None:
    """Read a driver's report, whose state has the key `state`."""
    try:
        horizontal, vertical = map(float, values.get("localisation_m", "0 0").split())
        fix, cancels = Fix(values.get("fix", Fix.GOOD)), values.get("cancels") == "true"
        vehicle = VehicleState(LifeState(values[state]), fix, horizontal, vertical, cancels)
    except (KeyError, ValueError):
        return None
    return vehicle if 0.0 <= horizontal <= FARTHEST and 0.0 <= vertical <= FARTHEST else None


def status_to_ros(status: Status, tick: int, rate: int, name: str) -> DiagnosticArray:
    """Return the status of the robot `name` as diagnostic_msgs/DiagnosticArray. Numbers read back exactly."""
    message = DiagnosticArray()
    write_stamp(message.header.stamp, tick, rate)
    values = _motion_values(status) | _measured_values(status) | _health_values(status) | _swarm_values(status)
    values |= _work_values(status)
    for cause, count in status.refused:
        values[f"{_REFUSED}{cause}"] = str(count)
    for each in status.values:
        values[f"value {each.name}"] = _numbers(each.value)
        values[f"spread {each.name}"] = repr(float(each.spread))
    level = DiagnosticStatus.ERROR if status.faulty else DiagnosticStatus.WARN
    message.status = [
        DiagnosticStatus(
            level=level if status.is_stopped or status.overdue else DiagnosticStatus.OK,
            name=name,
            message=status.text,
            hardware_id=name,
            values=[KeyValue(key=key, value=value) for key, value in values.items()],
        )
    ]
    return message


def _motion_values(status: Status) -> dict[str, str]:
    """Return the entries about the robot's state, setpoint and links."""
    values = {
        "state": status.state.value,
        "reason": status.reason.value,
        "reason_detail": status.detail,
        "reference_m": _numbers(status.reference),
        "desired_m_s": _numbers(status.desired),
        "velocity_m_s": _numbers(status.velocity),
        "held": " ".join(status.held),
        "lost": " ".join(status.lost),
        "active": "; ".join(status.active),
        "frames_dropped": str(status.dropped),
        "lambda2": UNKNOWN if status.lambda2 is None else repr(float(status.lambda2)),
    }
    if status.charge is not None:
        values["charge"] = repr(float(status.charge))
    values["behaviour"] = status.behaviour
    values["site_version"] = str(status.site_version)
    values["home_m"] = " ".join(f"{each:.2f}" for each in status.home or ())
    return values


def _measured_values(status: Status) -> dict[str, str]:
    """Return the entries of those measurements that the robot has."""
    measured = {
        "reception": status.reception,
        "altitude_m": status.altitude,
        "speed_m_s": status.speed,
        "longest_tick_s": status.longest_tick,
        "heading_rad": None if status.heading is None else round(status.heading, 2),  # short, for reports
    }
    return {key: repr(float(number)) for key, number in measured.items() if number is not None}


def _health_values(status: Status) -> dict[str, str]:
    """Return the entries about the vehicle's driver, the flight recorder, the link and the node itself."""
    values = {}
    if status.vehicle is not None:
        reported = vehicle_state_to_ros(status.vehicle)
        values["vehicle_state"] = reported.pop("state")
        values |= reported
    if status.recorder_fault is not None:
        values["recorder"] = status.recorder_fault or _RECORDING
    if status.link_fault is not None:
        values["link"] = status.link_fault or "ok"
    if status.internal_error:
        values["internal_error"] = status.internal_error
    return values


def _swarm_values(status: Status) -> dict[str, str]:
    """Return the entries about the robot's part in the swarm: whom it awaits, its law, its body and its territory."""
    values = {}
    if awaited := " ".join(status.awaited):
        values["awaited"] = awaited
    if status.law is not None:
        values["law"] = msgspec.json.encode(status.law).decode()
    if status.taken_out:
        values["taken_out"] = " ".join(status.taken_out)
    if status.members:
        values["members"] = "; ".join(f"{robot} {stage}" for robot, stage in status.members)
    return values | _body_values(status) | _territory_values(status)


def _work_values(status: Status) -> dict[str, str]:
    """Return the entries of the systems, the errand and the orders."""
    values = {f"{_SYSTEM}{name}": json.dumps(entries) for name, entries in status.systems.items()}
    if status.text != status.mode:
        values["mode"] = status.mode
    if status.errand:
        values["errand"] = status.errand
    for report in status.reports:
        values |= report.entries()
    if status.orders is not None:
        values |= _order_values(status.orders)
    return values


def status_from_ros(message: DiagnosticArray) -> Status | None:
    """Read what `status_to_ros` wrote; None for any other message."""
    try:
        entry = message.status[0]
        values = {pair.key: pair.value for pair in entry.values}
        return Status(
            mode=values.get("mode", entry.message),
            state=LifeState(values["state"]),
            reason=Reason(values["reason"]),
            detail=values["reason_detail"],
            reference=_vector(values["reference_m"]),
            desired=_vector(values["desired_m_s"]),
            velocity=_vector(values["velocity_m_s"]),
            held=tuple(values["held"].split()),
            lost=tuple(values["lost"].split()),
            taken_out=tuple(values.get("taken_out", "").split()),
            awaited=tuple(values.get("awaited", "").split()),
            members=tuple(
                (robot, stage) for robot, stage in map(str.split, filter(None, values.get("members", "").split("; ")))
            ),
            excursion=ExcursionPhase(values.get("excursion", ExcursionPhase.TOGETHER)),
            claims=_CLAIMS.decode(values.get("claims", "[]")),
            territories=_TERRITORIES.decode(values.get("territories", "[]")),
            overdue=tuple((key.removeprefix(_OVERDUE), values[key]) for key in values if key.startswith(_OVERDUE)),
            active=tuple(filter(None, values["active"].split("; "))),
            dropped=int(values["frames_dropped"]),
            lambda2=None if values["lambda2"] == UNKNOWN else _finite(values["lambda2"]),
            reports=read_reports(values),
            orders=_orders(values),
            refused=tuple(
                (key.removeprefix(_REFUSED), int(value)) for key, value in values.items() if key.startswith(_REFUSED)
            ),
            charge=_share(values.get("charge")),
            reception=_share(values.get("reception")),
            altitude=_finite(values.get("altitude_m", "nan")),
            speed=_finite(values.get("speed_m_s", "nan")),
            heading=_finite(values.get("heading_rad", "nan")),
            home=msgspec.convert([*map(float, values.get("home_m", "").split())] or None, tuple[Metres, Metres] | None),
            behaviour=values.get("behaviour", ""),
            site_version=int(values.get("site_version", "1")),
            longest_tick=_finite(values.get("longest_tick_s", "nan")),
            vehicle=_vehicle(values, "vehicle_state"),
            recorder_fault="" if values.get("recorder") == _RECORDING else values.get("recorder"),
            link_fault="" if values.get("link") == "ok" else values.get("link"),
            errand=values.get("errand", ""),
            internal_error=values.get("internal_error", ""),
            law=_LAW.decode(values.get("law", "null")),
            armed=values.get("armed", "armed"),
            tail=_vector(values["tail_m"]) if "tail_m" in values else None,
            strays=float(values.get("strays_m", 0.0)),
            faulty=entry.level == DiagnosticStatus.ERROR,
            systems={
                key.removeprefix(_SYSTEM): json.loads(value) for key, value in values.items() if key.startswith(_SYSTEM)
            },
            values=tuple(
                Value(name, np.array([float(x) for x in text.split()]), float(values[f"spread {name}"]))
                for kind, _, name in (key.partition(" ") for key in values)
                if kind == "value"
                for text in (values[f"value {name}"],)
            ),
        )
    except (LookupError, ValueError, TypeError, RecursionError):
        return None


def _body_values(status: Status) -> dict[str, str]:
    """Return the motors' state and, for a vehicle with inertia, its tail and extra tracking error."""
    entries = {"armed": status.armed}
    if status.tail is not None:
        entries["tail_m"] = _numbers(status.tail)
    if status.strays:
        entries["strays_m"] = repr(float(status.strays))
    return entries


def _territory_values(status: Status) -> dict[str, str]:
    claims, territories = (msgspec.json.encode(each).decode() for each in (status.claims, status.territories))
    table = {"excursion": status.excursion.value, "claims": claims, "territories": territories} if status.claims else {}
    return table | {f"{_OVERDUE}{robot}": area for robot, area in status.overdue}


def _order_values(orders: OrdersStatus) -> dict[str, str]:
    """Return the state of orders.

    ``orders_obeyed`` lists log index, author, action and tick of each, and ``orders_details`` the remaining fields.
    """
    details = [(each.to_all, each.points, each.altitude, each.behaviour) for each in orders.obeyed]
    goal = {} if orders.goal is None else {"ordered_goal_m": " ".join(map(repr, orders.goal))}
    return goal | {
        "armed": orders.armed,
        "fence": orders.fence,
        "orders_denied": orders.denied,
        "orders_obeyed": "; ".join(f"{each.index} {each.author} {each.action} {each.tick}" for each in orders.obeyed),
        "orders_details": json.dumps(details, separators=(",", ":")),
        "journal_lines": str(orders.lines),
    }


def _orders(values: Mapping[str, str]) -> OrdersStatus | None:
    if "orders_denied" not in values:
        return None
    texts = [text for text in values["orders_obeyed"].split("; ") if text]
    details = _DETAILS.decode(values["orders_details"])
    obeyed = tuple(_obeyed(text, rest) for text, rest in zip(texts, details, strict=True))
    lines, goal = int(values["journal_lines"]), values.get("ordered_goal_m")
    place = None if goal is None else (float(goal.split()[0]), float(goal.split()[1]))
    return OrdersStatus(values["orders_denied"], obeyed, lines, values["armed"], values["fence"], place)


def _obeyed(text: str, details: Sequence[Any]) -> Obeyed:
    index, *author, action, tick = text.split(" ")  # an author can be "bob (dismissed)"
    return Obeyed(int(index), " ".join(author), action, int(tick), *details)


def _finite(text: str) -> float | None:
    return number if math.isfinite(number := float(text)) else None


def _share(text: str | None) -> float | None:
    return None if text is None or not 0.0 <= float(text) <= 1.0 else float(text)


def _numbers(vector: Array) -> str:
    return " ".join(repr(float(x)) for x in vector)


def _vector(numbers: str) -> Array:
    x, y, z = map(float, numbers.split())
    return np.array((x, y, z))
