"""Requests for the telemetry that the driver needs."""

from __future__ import annotations

import math

from swarm_consensus.vehicles.mavlink.requests import REQUEST_MESSAGE, RUN_CHECKS, SET_INTERVAL, FlightOrder, Request
from swarm_consensus.vehicles.mavlink.telemetry import Telemetry

AGAIN_S = 1.0  # retry interval of a request
REFRESH_S = 10.0  # rates are set again, because a ground station on the same link may change them
POLL_S = 0.2  # between two requests for a heartbeat of PX4, whose own rate is fixed at 1 Hz
HEARTBEAT, ORIGIN, VERSION, CURRENT_MODE = 0, 49, 148, 436
RATES = {HEARTBEAT: 5, 1: 2, 24: 5, 31: 30, 32: 30, ORIGIN: 1, 242: 1, 245: 5}  # Hz, by message number
STREAMS = {"HEARTBEAT", "SYS_STATUS", "ATTITUDE_QUATERNION", "LOCAL_POSITION_NED", "EXTENDED_SYS_STATE"}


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


def telemetry_requests(telemetry: Telemetry, throttle: Throttle, now: float) -> list[Request]:
    """Return the requests for streams and single messages that are due at a time, s."""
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
    refuses = now - telemetry.refused < AGAIN_S or (telemetry.fails_checks and not telemetry.armed)
    if autopilot.streamed and refuses and throttle.due("checks", now, REFRESH_S):
        requests.append(FlightOrder(RUN_CHECKS))  # PX4 lists failed checks only when they change, or on request
    return requests
