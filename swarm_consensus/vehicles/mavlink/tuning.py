"""Sets an autopilot up: requests its telemetry, reads its parameters, and corrects wrong ones if that is allowed."""

from __future__ import annotations

import math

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
from swarm_consensus.vehicles.mavlink.telemetry import Telemetry

ROUND_S = 0.25  # interval between two batches of requests
HANDFUL = 8  # requests per batch; every supported autopilot can queue this many
PATIENCE = 6  # attempts to read an optional parameter, or to set a value
AGAIN_S = 1.0  # retry interval of a request
REFRESH_S = 10.0  # rates are set again, because a ground station on the same link may change them
POLL_S = 0.2  # between two requests for a heartbeat of PX4, whose own rate is fixed at 1 Hz
HEARTBEAT, ORIGIN, VERSION, CURRENT_MODE = 0, 49, 148, 436
RATES = {HEARTBEAT: 5, 1: 2, 24: 5, 31: 30, 32: 30, ORIGIN: 1, 242: 1, 245: 5}  # Hz, by message number
STREAMS = {"HEARTBEAT", "SYS_STATUS", "ATTITUDE_QUATERNION", "LOCAL_POSITION_NED", "EXTENDED_SYS_STATE"}


class Tuning:
    """Checks the parameters of one autopilot against the world file, and corrects them if `configure` is true.

    Required parameters are requested until they arrive, because a booting autopilot does not answer. Only after that
    does a missing reply mean that the firmware lacks an optional parameter.
    """

    def __init__(self, autopilot: Autopilot, stated: Stated, configure: bool) -> None:
        self._autopilot, self._stated, self._configure = autopilot, stated, configure
        self._found: dict[str, ParameterValue] = {}
        self._asked = dict.fromkeys(names_of(autopilot.rules), 0)
        self._set: dict[str, int] = {}
        self._due = 0.0
        self._open = self._unread()
        self.faults: tuple[ParameterFault, ...] = ()

    @property
    def read(self) -> bool:
        """Whether every parameter that the firmware has is known."""
        return not self._open

    @property
    def settled(self) -> bool:
        """Whether nothing is left to read or to set."""
        return self.read and not (self._configure and any(map(self._settable, self.faults)))

    def take_parameter(self, name: str, value: float, kind: int) -> None:
        """Process the fields of a PARAM_VALUE."""
        if name in self._asked:
            self._found[name] = ParameterValue(decode(value, kind) if self._autopilot.bytewise else value, kind)
            self.faults = tuple(check(self._autopilot.rules, self._found, self._stated))
            self._open = self._unread()

    def wrong(self) -> str:
        """Return why the parameters do not allow a flight, or ''."""
        name = self._autopilot.name
        if self._open:
            overdue = self._open[0] if self._asked[self._open[0]] > PATIENCE else ""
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
        if self._open:
            names = sorted(self._open, key=self._asked.__getitem__)[:HANDFUL]
            for name in names:
                self._asked[name] += 1
            self._open = self._unread()
            return [ParameterRead(name) for name in names]
        if not (self._configure and write):
            return []
        self._due = now + 4 * ROUND_S
        requests: list[Request] = []
        for fault in [fault for fault in self.faults if self._settable(fault)][:HANDFUL]:
            self._set[fault.name] = self._set.get(fault.name, 0) + 1
            requests += [
                Write(fault.name, fault.repair or 0.0, self._found[fault.name].kind, self._autopilot.bytewise),
                ParameterRead(fault.name),  # only the value that is read back counts
            ]
        return requests

    def _unread(self) -> list[str]:
        rules = self._autopilot.rules
        missing = untold(rules, self._found)
        if missing:
            return [name for rule in rules if rule.names.keys() & missing for name in rule.names]
        known = {name for rule in rules if self._found.keys() & rule.names.keys() for name in rule.names}
        return [name for name, n in self._asked.items() if n < PATIENCE and name not in known | self._found.keys()]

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


def telemetry_requests(telemetry: Telemetry, throttle: Throttle, now: float, doubts: bool) -> list[Request]:
    """Return the requests for messages that are due at a time, s. `doubts` is true if PX4's checks may fail."""
    autopilot = telemetry.autopilot
    if autopilot is None:
        return []
    requests: list[Request] = []
    complete = telemetry.names >= STREAMS and not telemetry.silent(now)
    if throttle.due("rates", now, REFRESH_S if complete else AGAIN_S):
        rates = RATES | {autopilot.estimator: 5} | ({CURRENT_MODE: 20} if autopilot.streamed else {})
        requests += [FlightOrder(SET_INTERVAL, (float(number), 1e6 / rate)) for number, rate in rates.items()]
    if throttle.due("messages", now):  # PX4 sends its origin only once by itself
        wanted = [
            number for number, known in ((VERSION, telemetry.version), (ORIGIN, telemetry.origin)) if known is None
        ]
        requests += [FlightOrder(REQUEST_MESSAGE, (float(number),)) for number in wanted]
    # poll the heartbeat on the ground, where only it shows arming, or if CURRENT_MODE is missing
    late = not telemetry.airborne or "CURRENT_MODE" not in telemetry.names
    if autopilot.streamed and late and throttle.due("heartbeat", now, POLL_S):
        requests.append(FlightOrder(REQUEST_MESSAGE, (float(HEARTBEAT),)))
    refuses = now - telemetry.refused < AGAIN_S or ((doubts or telemetry.fails_checks) and not telemetry.armed)
    if autopilot.streamed and refuses and throttle.due("checks", now, REFRESH_S):
        requests.append(FlightOrder(RUN_CHECKS))  # PX4 lists failed checks only when they change, or on request
    return requests
