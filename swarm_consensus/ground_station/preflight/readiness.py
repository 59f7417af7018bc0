"""The raw preflight measurements that a robot publishes. `checks` evaluates them."""

from __future__ import annotations

import math

import msgspec


class OdometryStats(msgspec.Struct, frozen=True):
    """Odometry statistics over the last few seconds."""

    rate: float  # Hz
    age: float | None = None  # s, median from stamp to arrival; negative: stamped in the future; None: unstamped
    jump: float = 0.0  # m, largest step between two messages beyond what the maximum speed explains


class LinkStats(msgspec.Struct, frozen=True):
    """Reception statistics for one other robot over the last few seconds, taken before authentication."""

    frames: int
    lost: int  # sequence numbers missing between the first and the last frame
    late: float  # s, minimum from a frame's tick (sender's clock) to its arrival (receiver's clock)
    oldest: float  # s, maximum age that the latest state update reached
    believed: bool  # a state update from that robot was accepted


class ScanStats(msgspec.Struct, frozen=True):
    """Statistics of one scanner over the last few seconds. Angles are in rad, from its heading in the world file."""

    rate: float  # Hz
    fault: str = ""  # why the last scan is unusable; the fields below are then not measured
    age: float = 0.0  # s, median from stamp to arrival
    field_of_view: float = 0.0  # how much of the world file's field of view the beams span
    spacing: float = 0.0  # between two beams
    invalid: float = 0.0  # median share of the unmasked beams in that field of view that carry no information
    position: tuple[float, float] = (0.0, 0.0)  # m, of the scan's frame: forward and left of the body's centre
    body: tuple[tuple[float, float], ...] = ()  # unmasked sectors with returns on the robot itself
    like: str = ""  # the preset whose driver publishes such messages


class TransformStats(msgspec.Struct, frozen=True):
    """A transform from tf that the odometry needs."""

    parent: str
    child: str
    age: float | None = None  # s, since its stamp advanced, or behind the odometry's if that is more; None: static


class Nav2Stats(msgspec.Struct, frozen=True):
    """The state of the Nav2 that drives a robot."""

    unavailable: str = ""  # why it takes no goals
    problems: tuple[str, ...] = ()  # its parameters that conflict with the robot's settings


class GnssTime(msgspec.Struct, frozen=True):
    """The driver's comparison of the robot's clock with GNSS time."""

    error: float | None  # s, by which the robot's clock is ahead; None: the autopilot sends no GNSS time
    problem: str = ""  # why the driver cannot correct it


def gnss_time_of(error: str, problem: str) -> GnssTime | None:
    """Return the comparison in a driver's report; None if it has neither a finite error nor a problem."""
    try:
        seconds = float(error)
    except ValueError:
        seconds = math.nan
    if math.isfinite(seconds):
        return GnssTime(seconds, problem)
    return GnssTime(None, problem) if problem else None


class Readiness(msgspec.Struct, frozen=True):
    """All preflight measurements of one robot."""

    robot: str
    version: str  # package version
    text: str  # digest of the world file
    world: str  # fingerprint of the safety-relevant settings
    set_out: bool = False  # it has been ready before, or has rejoined a running swarm, so it may be anywhere
    odometer: OdometryStats | None = None  # None: no messages received
    blind: str = ""  # why the robot has no valid position
    stale: bool = False  # the reason is that its odometry does not change
    place: tuple[float, float, float] | None = None  # m, world frame
    heading: float = 0.0  # rad, counter-clockwise from east
    commands: str = ""  # message type of its velocity commands
    takers: tuple[str, ...] = ()  # message types of the command topic's subscribers
    rivals: tuple[str, ...] = ()  # other nodes that publish on the command topic
    charge: float | None = None  # state of charge, 0 to 1
    driver: bool = False  # a driver reports whether the vehicle follows commands
    vehicle: str = ""  # the driver's reason why the vehicle does not follow commands
    parameters: tuple[str, ...] = ()  # wrong autopilot parameters
    air: dict[str, LinkStats] = {}  # by sender
    refused: dict[str, int] = {}  # frames rejected since start-up, by cause
    free: float = 0.0  # free disk space, bytes
    store: float | None = None  # s, duration of a synchronous write; None: the write failed
    synchronised: bool | None = None  # clock state according to the kernel; None: unknown
    battery_pending: bool = False  # `battery` has a publisher, whose first message is not overdue yet
    scanners: tuple[ScanStats | None, ...] = ()  # None: no messages received
    sections: dict[int, bytes] = {}  # of the fingerprint, to name a difference
    settings: str = ""  # `checks.settings_digest` of the world file
    longest_tick: float | None = None  # s, of the last 10 s
    uncompiled: str = ""  # why the node runs from source; '' if it runs compiled
    transforms: tuple[TransformStats, ...] = ()  # from the world frame to the odometry's, then from body to sensor
    assumed_body: str = ""  # the odometry's child frame, if it counts as the body frame for lack of a transform
    emulation: str = ""  # the radio that it imposes on received frames; '' if it imposes none
    nav2: Nav2Stats | None = None  # None: the node itself drives
    gnss_time: GnssTime | None = None  # None: no driver reports it
    speed_warning: str = ""  # how assumed brakes concern its speed limit
    misread: str = ""  # why the driver may read the commands in another frame
    exposed: str = ""  # which subscriber of the command topic other computers can reach, and the repair


encode = msgspec.json.Encoder().encode
_decoder = msgspec.json.Decoder(Readiness)


def decode(data: str | bytes) -> Readiness | None:
    """Decode a robot's measurements, or return None if the data is invalid."""
    try:
        return _decoder.decode(data)
    except (msgspec.MsgspecError, ValueError, RecursionError):
        return None
