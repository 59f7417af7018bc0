"""Sets an autopilot up: requests its telemetry, reads its parameters, and corrects wrong ones if that is allowed."""

from __future__ import annotations

import math
from collections import Counter, deque
from typing import Any

from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.parameters import ParameterFault, ParameterValue, Stated, check, names_of, untold
from swarm_consensus.vehicles.mavlink.requests import (
    REQUEST_MESSAGE,
    RUN_CHECKS,
    SET_INTERVAL,
    FlightOrder,
    ParameterRead,
    Request,
    Write,
    decode,
)
from swarm_consensus.vehicles.mavlink.telemetry import FIX_3D, STALE_S, Telemetry

ROUND_S = 0.25  # interval between two batches of requests
HANDFUL = 8  # requests per batch; every supported autopilot can queue this many
PATIENCE = 6  # attempts to read an optional parameter over a working link, or to set a value
AGAIN_S = 1.0  # retry interval of a request
REFRESH_S = 10.0  # rates are set again, because a ground station on the same link may change them
POLL_S = 0.2  # between two requests for a heartbeat of PX4, whose own rate is fixed at 1 Hz
HEARTBEAT, GNSS, ORIGIN, VERSION, CURRENT_MODE = 0, 24, 49, 148, 436
RATES = {HEARTBEAT: 5, 1: 2, GNSS: 5, 31: 30, 32: 30, ORIGIN: 1, 242: 1, 245: 5}  # Hz, by message number
# PX4 thins all streams alike: to a third at 57,600 baud. At the receiver's own rate of 5 or 10 Hz, every fix could wait
# equally long for its turn, which would shift the GNSS time.
PX4_RATES = {GNSS: 11, 141: 10, 245: 10, CURRENT_MODE: 20}
STREAMS = {"HEARTBEAT", "SYS_STATUS", "ATTITUDE_QUATERNION", "LOCAL_POSITION_NED", "EXTENDED_SYS_STATE"}
LATE_S, GONE_S = 0.21, 5.0  # a position that is missing for a time between these has had its rate lowered
CROWDED, QUEUED_S = 15, 0.15  # other streams give way with fewer attitudes per second, or a longer delay
MOST_DELAY_S = 0.5  # the robot's node discards older odometry
_LONGEST_S = {"ATTITUDE_QUATERNION": 0.3, "EXTENDED_SYS_STATE": 0.9}  # intervals; the second has the rate of GNSS
_NO_STREAMS = ("AUTOPILOT_V", "CAMERA", "COMMAND", "EVENT", "FILE", "LOG", "MISSION", "PARAM", "STATUSTEXT", "TIMESYNC")


class Tuning:
    """Checks the parameters of one autopilot against the world file, and corrects them if `configure` is true.

    Required parameters are requested until they arrive, because a booting autopilot does not answer. Only after that
    does a missing reply mean that the firmware lacks an optional parameter. A known parameter is requested with those,
    and its replies must outnumber its losses. On the ground, the missing ones are still requested now and then.
    """

    def __init__(self, autopilot: Autopilot, stated: Stated, configure: bool) -> None:
        self._autopilot = autopilot
        self._stated = stated
        self._configure = configure
        self._found: dict[str, ParameterValue] = {}
        self._asked = dict.fromkeys(names_of(autopilot.rules), 0)
        self._set: dict[str, int] = {}
        self._probe = ""  # the known parameter
        self._answers = 0  # its replies minus its losses
        self._due = 0.0
        self._rechecked = 0.0
        self._open = self._unread()
        self.faults: tuple[ParameterFault, ...] = ()
        self.is_fenced = False

    @property
    def read(self) -> bool:
        """Whether every parameter that the firmware has is known."""
        return not self._open

    @property
    def settled(self) -> bool:
        """Whether nothing is left to read or to set."""
        return self.read and not (self._configure and any(map(self._settable, self.faults)))

    def limit(self, name: str) -> float:
        """Return the value of a parameter that is an upper limit, at least 0; infinite while it is not known."""
        return max(0.0, self._found[name].value) if name in self._found else math.inf

    def take_parameter(self, name: str, value: float, kind: int) -> None:
        """Process the fields of a PARAM_VALUE."""
        if name in self._asked:
            if self._open:
                self._answers = self._answers + 2 * (name == self._probe) if name in self._found else 0
            self._found[name] = ParameterValue(decode(value, kind) if self._autopilot.bytewise else value, kind)
            self.is_fenced = self._autopilot.is_fenced({name: each.value for name, each in self._found.items()})
            self.faults = tuple(check(self._autopilot.rules, self._found, self._stated))
            self._open = self._unread()

    def wrong(self) -> str:
        """Return why the parameters do not allow a flight, or ''."""
        name = self._autopilot.name
        if self._open:
            overdue = self._open[0] if self._asked[self._open[0]] > 2 * PATIENCE else ""
            return f"{name} does not report its parameter {overdue}" if overdue else f"reading {name}'s parameters"
        if not self.faults:
            return ""
        if not self.settled:
            return f"setting {name}'s parameters"
        more = f" (and {len(self.faults) - 1} more)" if len(self.faults) > 1 else ""
        settable = not self._configure and self.faults[0].repair is not None
        return f"parameter {self.faults[0]}{more}{'; configure:=true sets it' if settable else ''}"

    def tick(self, now: float, write: bool) -> list[Request]:
        """Return the requests that are due at a time, s. `write` is true if parameters may be set now."""
        if now < self._due:
            return []
        self._due = now + ROUND_S
        if self._open or (write and self.settled and now - self._rechecked > 2.0 * AGAIN_S):
            self._rechecked = now
            names = sorted(self._open or self._missing(), key=self._asked.__getitem__)[:HANDFUL]
            if self._open and not untold(self._autopilot.rules, self._found):
                self._probe = next(iter(self._found))
                self._answers = max(self._answers - 1, -1)
                names = [*names[: HANDFUL - 1], self._probe]
            for name in names:
                self._asked[name] += 1
            return [ParameterRead(name) for name in names]
        if not (self._configure and write):
            return []
        self._due = now + 4 * ROUND_S
        requests: list[Request] = []
        for fault in [fault for fault in self.faults if self._settable(fault)][:HANDFUL]:
            self._set[fault.name] = self._set.get(fault.name, 0) + 1
            also = [name for rule in self._autopilot.rules if fault.name in rule.names for name in rule.also]
            before = tuple((name, self._found[name].value) for name in (fault.name, *also) if name in self._found)
            requests += [
                Write(fault.name, fault.repair or 0.0, self._found[fault.name].kind, self._autopilot.bytewise, before),
                ParameterRead(fault.name),  # only the value that is read back counts
            ]
        return requests

    def _unread(self) -> list[str]:
        rules = self._autopilot.rules
        missing = untold(rules, self._found)
        if missing:
            return [name for rule in rules if rule.names.keys() & missing for name in rule.names]
        missing = self._missing()
        return missing if self._answers < PATIENCE * math.ceil(len(missing) / (HANDFUL - 1)) else []

    def _missing(self) -> list[str]:
        known = {name for rule in self._autopilot.rules if self._found.keys() & rule.names for name in rule.names}
        return [name for name in self._asked if name not in known and name not in self._found]

    def _settable(self, fault: ParameterFault) -> bool:
        return fault.repair is not None and self._set.get(fault.name, 0) < PATIENCE


class Throttle:
    """Limits how often each kind of request is repeated."""

    def __init__(self) -> None:
        self._last: dict[str, float] = {}

    def due(self, what: str, now: float, every: float = AGAIN_S) -> bool:
        """Return whether a request may be sent at a time, s, and if so count it as sent."""
        if now - self._last.get(what, -math.inf) < every:
            return False
        self._last[what] = now
        return True


class Traffic:
    """Measures the streams of a link, which may be slow or shared with a ground station."""

    def __init__(self) -> None:
        self.heard: dict[str, tuple[float, Any]] = {}  # the last message of each name, and its time
        self.slowed: set[int] = set()  # streams that have crowded the link
        self.delay = 0.0  # s, of the last position
        self._counts: Counter[str] = Counter()  # since the last call of `crowding`
        self._gaps = {name: deque([0.0, 0.0], maxlen=4) for name in _LONGEST_S}

    def take(self, message: Any, telemetry: Telemetry, now: float) -> None:
        """Count a message that `telemetry` has processed at a time, s."""
        name = message.get_type()
        if name in self._gaps and name in self.heard:
            self._gaps[name].append(now - self.heard[name][0])
        if name == "LOCAL_POSITION_NED":
            self.delay = 0.0 if telemetry.motion is None else now - telemetry.motion.time
        self.heard[name] = now, message
        self._counts[name] += 1

    def crowding(self) -> list[int]:
        """Return the numbers of the frequent streams if the link is crowded, else none; call it once a second."""
        counts = self._counts
        self._counts = Counter()
        names = [name for name, n in counts.items() if n > 1 and not name.startswith(_NO_STREAMS)]
        is_crowded = counts["ATTITUDE_QUATERNION"] < CROWDED or self.delay > QUEUED_S  # PX4 thins, ArduPilot queues
        return [self.heard[name][1].get_msgId() for name in names if is_crowded]

    def slow(self, autopilot: Autopilot) -> str:
        """Return why the link is too slow, or ''. One long interval is an outage; two of the last four are not."""
        now = max((time for time, _ in self.heard.values()), default=0.0)  # a silent link is not a slow one
        found = [("positions are delayed by", self.delay, MOST_DELAY_S)]
        for name, longest in _LONGEST_S.items():
            found.append((f"{name} comes every", sorted(self._gaps[name])[-2], longest))
            found.append((f"{name} is missing for", now - self.heard.get(name, (now,))[0], max(longest, 0.9)))
        time, gnss = self.heard.get("GPS_RAW_INT", (now, None))
        if gnss is not None and gnss.fix_type >= FIX_3D:  # a receiver that fails is reported without a fix
            found.append(("GPS_RAW_INT is missing for", now - time, STALE_S))
        for what, seconds, most in found:
            if seconds > most:
                return (
                    f"the link to the autopilot is too slow: {what} {math.ceil(100.0 * seconds) / 100.0:g} s, must be "
                    f"{most:g} s or less; raise {autopilot.link_rate} and the baud rate in connection, or give a "
                    "ground station another port"
                )
        return ""


def telemetry_requests(
    telemetry: Telemetry, throttle: Throttle, traffic: Traffic, now: float, barred: bool | None
) -> list[Request]:
    """Return the requests for messages that are due at a time, s. `barred` is `Interlocks.bars_arming`."""
    autopilot = telemetry.autopilot
    if autopilot is None:
        return []
    requests = _rate_requests(autopilot, telemetry, throttle, traffic, now)
    if throttle.due("messages", now):  # PX4 sends its origin only once by itself
        received = {VERSION: telemetry.version, ORIGIN: telemetry.origin}
        requests += [_one_message(number) for number, content in received.items() if content is None]
    if autopilot.streamed:
        requests += _px4_polls(telemetry, throttle, now, barred)
    return requests


def _rate_requests(
    autopilot: Autopilot, telemetry: Telemetry, throttle: Throttle, traffic: Traffic, now: float
) -> list[Request]:
    """Set the rates of the streams that the driver needs, and slow down other streams that crowd the link."""
    requests: list[Request] = []
    rates = RATES | {autopilot.estimator: 5} | (PX4_RATES if autopilot.streamed else {GNSS: 10})
    is_complete = telemetry.names >= STREAMS and not telemetry.silent(now)
    # ArduPilot sends everything four times more slowly while a ground station downloads its parameters
    is_late = LATE_S < now - traffic.heard.get("LOCAL_POSITION_NED", (now,))[0] < GONE_S
    if throttle.due("rates", now, REFRESH_S if is_complete and not is_late else AGAIN_S):
        again = dict.fromkeys(sorted(traffic.slowed), 1) if is_late and not autopilot.streamed else {}  # also reset
        requests += [_stream(number, rate) for number, rate in (rates | again).items()]
    if throttle.due("others", now):  # a ground station still gets them once a second
        others = [number for number in traffic.crowding() if number not in rates]
        traffic.slowed.update(others)
        requests += [_stream(number, 1) for number in others]
    return requests


def _px4_polls(telemetry: Telemetry, throttle: Throttle, now: float, barred: bool | None) -> list[Request]:
    """Ask for what PX4 sends too rarely by itself: its heartbeat, and the list of its failed checks."""
    requests: list[Request] = []
    needs_heartbeat = not telemetry.airborne or "CURRENT_MODE" not in telemetry.names  # only it shows arming
    if needs_heartbeat and throttle.due("heartbeat", now, POLL_S):
        requests.append(_one_message(HEARTBEAT))
    has_just_refused = now - telemetry.refused < AGAIN_S
    may_refuse = (barred is not False or telemetry.fails_checks) and not telemetry.armed
    if (has_just_refused or may_refuse) and throttle.due("checks", now, AGAIN_S if barred is None else REFRESH_S):
        requests.append(FlightOrder(RUN_CHECKS))  # PX4 lists failed checks only when they change, or on request
    return requests


def _stream(number: int, rate: int) -> FlightOrder:
    """Return the request for a message at a `rate`, Hz."""
    return FlightOrder(SET_INTERVAL, (float(number), 1e6 / rate))


def _one_message(number: int) -> FlightOrder:
    return FlightOrder(REQUEST_MESSAGE, (float(number),))
