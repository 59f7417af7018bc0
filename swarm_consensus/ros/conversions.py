"""The core's values as ROS messages and back, each a pair of free functions; floats keep every bit.

What is said in every tick is bytes, `swarm_consensus.ros.wire`. Of the rest, most ``_to_ros`` functions fill a
message that the caller keeps, since making one takes longer than filling it; numbers pass through ``float`` there: an
integer in a float64 field would go out as 5e-324 without a word.
"""

from __future__ import annotations

import dataclasses
import json
import math
from array import array
from collections.abc import Mapping, Sequence

import numpy as np
from diagnostic_msgs.msg import DiagnosticArray, DiagnosticStatus, KeyValue
from sensor_msgs.msg import BatteryState
from std_msgs.msg import Float64MultiArray

from swarm_consensus.arrays import Array
from swarm_consensus.network.frame import FARTHEST, FASTEST
from swarm_consensus.robot.state import (
    BundleStatus,
    Decided,
    LogStatus,
    Obeyed,
    Odometry,
    OrdersStatus,
    Permit,
    Status,
    Value,
    VelocityCommand,
)
from swarm_consensus.robot.states import Fix, LifeState, Reason, VehicleState
from swarm_consensus.ros.ticks import tick_at, tick_nanoseconds, write_stamp
from swarm_consensus.ros.wire import ODOMETRY, TWIST, pack_stamp, read_numbers, write_numbers

UNKNOWN = "unknown"  # instead of a number in a status
_REFUSED = "refused "
_SYSTEM = "system "  # before the name of one of the user's own
_LOG = "log_"  # before the fields of `LogStatus`
_BUNDLE = "bundle_"  # before the fields of `BundleStatus`
_SILENT = [math.nan] * 13
UNIT_TOLERANCE = 1e-2  # of a quaternion's squared length


def odometry_to_ros(odometry: Odometry | None, tick: int, rate: int, frames: bytes) -> bytes:
    """Return nav_msgs/Odometry: stamp, pose in the world frame and twist in the body's; covariances are unknown.

    Parameters
    ----------
    odometry
        Metres, m/s, rad/s, as in `Odometry`; None, a silent sensor, becomes nothing but nan.
    tick
        Tick for the stamp; that of the odometry, if there is any.
    rate
        Ticks a second.
    frames
        Of pose and twist, as `pack_texts` returns them.
    """
    numbers = _SILENT
    if odometry is not None:
        parts = (odometry.position, odometry.orientation, odometry.velocity, odometry.angular_velocity)
        numbers = np.concatenate(parts).tolist()
    return write_numbers(pack_stamp(tick_nanoseconds(tick, rate)) + frames, numbers, ODOMETRY)


def odometry_from_ros(data: bytes, rate: int) -> tuple[int, Odometry | None]:
    """Read the bytes of nav_msgs/Odometry.

    Returns
    -------
    tuple of int and (Odometry or None)
        The tick during which its stamp falls. None if a number is not finite, the position is none that a frame could
        tell, or the orientation is no unit quaternion: a broken sensor is a silent one.
    """
    stamp, numbers = read_numbers(data, ODOMETRY)
    tick, place, turn = tick_at(stamp, rate), numbers[:3], numbers[3:7]
    x, y, z, w = turn
    # nor is either true with a nan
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


def command_to_ros(command: VelocityCommand, head: bytes) -> bytes:
    """Return geometry_msgs/TwistStamped, or Twist if `head` is empty: forward, left, up in m/s and the yaw rate."""
    return write_numbers(head, (*command.linear.tolist(), 0.0, 0.0, command.yaw_rate), TWIST)


def command_from_ros(data: bytes, rate: int) -> tuple[int, VelocityCommand | None]:
    """Read the bytes of geometry_msgs/TwistStamped; roll and pitch rates mean nothing to a velocity command.

    Returns
    -------
    tuple of int and (Command or None)
        The tick during which its stamp falls. None if a number is not finite or beyond anything that moves
        (10^4 m/s, rad/s).
    """
    stamp, (*linear, _, _, yaw_rate) = read_numbers(data, TWIST)
    tick = tick_at(stamp, rate)
    if not all(abs(value) <= FASTEST for value in (*linear, yaw_rate)):
        return tick, None
    return tick, VelocityCommand(linear=np.array(linear), yaw_rate=yaw_rate)


def readings_to_ros(readings: Sequence[float], tick: int, message: Float64MultiArray) -> None:
    """Put the readings of quantities, each in its own unit, into std_msgs/Float64MultiArray.

    It has no stamp. So the tick stands before the readings, as the padding that ``layout.data_offset`` tells of; a
    sensor that is no part of a simulation leaves both out.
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
    """Put a charge, a share of the capacity, into sensor_msgs/BatteryState, which has 32 bits for it."""
    write_stamp(message.header.stamp, tick, rate)
    message.present = True
    message.percentage = float(charge)


def charge_from_ros(message: BatteryState) -> float | None:
    """Take the charge out of sensor_msgs/BatteryState; None if it is no share."""
    return float(message.percentage) if 0.0 <= message.percentage <= 1.0 else None


def vehicle_state_to_ros(vehicle: VehicleState) -> dict[str, str]:
    """Return the typed values of a driver's diagnostic_msgs/DiagnosticStatus."""
    bounds = f"{float(vehicle.horizontal)!r} {float(vehicle.vertical)!r}"
    return {"state": vehicle.state.value, "fix": vehicle.fix.value, "localisation_m": bounds}


def vehicle_state_from_ros(message: DiagnosticStatus) -> VehicleState | None:
    """Read what `vehicle_state_to_ros` wrote; None if the driver reports no valid state."""
    values = {pair.key: pair.value for pair in message.values}
    try:
        horizontal, vertical = map(float, values.get("localisation_m", "0 0").split())
        vehicle = VehicleState(LifeState(values["state"]), Fix(values.get("fix", Fix.GOOD)), horizontal, vertical)
    except (KeyError, ValueError):
        return None
    return vehicle if 0.0 <= horizontal <= FARTHEST and 0.0 <= vertical <= FARTHEST else None


def status_to_ros(status: Status, tick: int, rate: int, name: str) -> DiagnosticArray:
    """Tell a robot's status as diagnostic_msgs/DiagnosticArray.

    Parameters
    ----------
    status
        Lengths in m, velocities in m/s; numbers are written so that they read back to the same bits.
    tick
        Tick that it was the status of.
    rate
        Ticks a second.
    name
        The robot.
    """
    message = DiagnosticArray()
    write_stamp(message.header.stamp, tick, rate)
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
    values |= _body_told(status)
    values |= {f"{_SYSTEM}{name}": json.dumps(told) for name, told in status.systems.items()}
    if status.errand:
        values["errand"] = status.errand
    for permit in status.permits:
        values[f"permit {permit.queue}"] = f"{permit.token} {permit.slot} {permit.left}"
    if status.out:
        values["permits_out"] = " ".join(map(str, status.out))
    if status.facts is not None:
        for field in dataclasses.fields(status.facts):
            values[f"{_LOG}{field.name}"] = str(getattr(status.facts, field.name))
    if status.orders is not None:
        values |= _orders_told(status.orders)
    for decided in status.decisions:
        values[f"decision {decided.name}"] = decided.value
        values[f"view {decided.name}"] = str(decided.view)
        values[f"liars {decided.name}"] = " ".join(decided.liars)
    if status.cargo is not None:
        for field in dataclasses.fields(status.cargo):
            told = getattr(status.cargo, field.name)
            values[f"{_BUNDLE}{field.name}"] = " ".join(told) if isinstance(told, tuple) else str(told)
    for cause, count in status.refused:
        values[f"{_REFUSED}{cause}"] = str(count)
    for each in status.values:
        values[f"value {each.name}"] = _numbers(each.value)
        values[f"spread {each.name}"] = repr(float(each.spread))
    stands = DiagnosticStatus.ERROR if status.faulty else DiagnosticStatus.WARN
    message.status = [
        DiagnosticStatus(
            level=DiagnosticStatus.OK if status.mode == "moving" else stands,
            name=name,
            message=status.mode,
            hardware_id=name,
            values=[KeyValue(key=key, value=value) for key, value in values.items()],
        )
    ]
    return message


def status_from_ros(message: DiagnosticArray) -> Status | None:
    """Read what `status_to_ros` wrote; None if it was not what wrote it."""
    try:
        entry = message.status[0]
        values = {pair.key: pair.value for pair in entry.values}
        return Status(
            mode=entry.message,
            state=LifeState(values.get("state", LifeState.IN_SWARM)),  # robots of 0.2.0 report none of the three
            reason=Reason(values.get("reason", Reason.NONE)),
            detail=values.get("reason_detail", ""),
            reference=_vector(values["reference_m"]),
            desired=_vector(values["desired_m_s"]),
            velocity=_vector(values["velocity_m_s"]),
            held=tuple(values["held"].split()),
            lost=tuple(values["lost"].split()),
            active=tuple(filter(None, values["active"].split("; "))),
            dropped=int(values["frames_dropped"]),
            lambda2=None if values["lambda2"] == UNKNOWN else float(values["lambda2"]),
            facts=_standing(values),
            orders=_orders(values),
            decisions=tuple(
                Decided(name, text, int(values[f"view {name}"]), tuple(values[f"liars {name}"].split()))
                for kind, _, name in (key.partition(" ") for key in values)
                if kind == "decision"
                for text in (values[f"decision {name}"],)
            ),
            cargo=_cargo(values),
            refused=tuple(
                (key.removeprefix(_REFUSED), int(value)) for key, value in values.items() if key.startswith(_REFUSED)
            ),
            charge=float(values["charge"]) if "charge" in values else None,
            errand=values.get("errand", ""),
            armed=values.get("armed", "armed"),
            tail=_vector(values["tail_m"]) if "tail_m" in values else None,
            strays=float(values.get("strays_m", 0.0)),
            faulty=entry.level == DiagnosticStatus.ERROR,
            systems={
                key.removeprefix(_SYSTEM): json.loads(value) for key, value in values.items() if key.startswith(_SYSTEM)
            },
            out=tuple(map(int, values.get("permits_out", "").split())),
            permits=tuple(
                Permit(queue, *map(int, values[f"permit {queue}"].split()))
                for kind, _, queue in (key.partition(" ") for key in values)
                if kind == "permit"
            ),
            values=tuple(
                Value(name, np.array([float(x) for x in text.split()]), float(values[f"spread {name}"]))
                for kind, _, name in (key.partition(" ") for key in values)
                if kind == "value"
                for text in (values[f"value {name}"],)
            ),
        )
    except (LookupError, ValueError, TypeError):
        return None


def _body_told(status: Status) -> dict[str, str]:
    """Tell whether a vehicle may move, and of one with inertia where it trails and by how much it strays."""
    told = {"armed": status.armed}
    if status.tail is not None:
        told["tail_m"] = _numbers(status.tail)
    if status.strays:
        told["strays_m"] = repr(float(status.strays))
    return told


def _orders_told(orders: OrdersStatus) -> dict[str, str]:
    """Tell how orders of people stand; ``orders_obeyed`` has entry, author, action and tick of each."""
    goal = {} if orders.goal is None else {"ordered_goal_m": " ".join(map(repr, orders.goal))}
    return goal | {
        "armed": orders.armed,
        "fence": orders.fence,
        "orders_denied": orders.denied,
        "orders_obeyed": "; ".join(f"{each.index} {each.author} {each.action} {each.tick}" for each in orders.obeyed),
        "journal_lines": str(orders.lines),
    }


def _orders(values: Mapping[str, str]) -> OrdersStatus | None:
    if "orders_denied" not in values:
        return None
    each = [words.split() for words in values["orders_obeyed"].split("; ") if words]
    obeyed = tuple(Obeyed(int(index), author, action, int(tick)) for index, author, action, tick in each)
    lines, goal = int(values["journal_lines"]), values.get("ordered_goal_m")  # robots of 0.1.0 tell none
    place = None if goal is None else (float(goal.split()[0]), float(goal.split()[1]))
    return OrdersStatus(values["orders_denied"], obeyed, lines, values["armed"], values["fence"], place)


def _standing(values: Mapping[str, str]) -> LogStatus | None:
    told = {key.removeprefix(_LOG): value for key, value in values.items() if key.startswith(_LOG)}
    if not told:
        return None
    return LogStatus(
        leader=told["leader"],
        term=int(told["term"]),
        commit=int(told["commit"]),
        index=int(told["index"]),
        digest=told["digest"],
        stopped=told["stopped"],
        waits=told.get("waits", ""),  # robots of 0.1.0 tell none
    )


def _cargo(values: Mapping[str, str]) -> BundleStatus | None:
    told = {key.removeprefix(_BUNDLE): value for key, value in values.items() if key.startswith(_BUNDLE)}
    if not told:
        return None
    return BundleStatus(
        name=told["name"],
        digest=told["digest"],
        named=tuple(told["named"].split()),
        **{field: int(told[field]) for field in ("number", "chunks", "of", "index", "resumed")},
    )


def _numbers(vector: Array) -> str:
    return " ".join(repr(float(x)) for x in vector)


def _vector(numbers: str) -> Array:
    x, y, z = map(float, numbers.split())
    return np.array((x, y, z))
