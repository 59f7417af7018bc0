"""Keeps the queues of a serial link to ArduPilot short. Unlike PX4, it sends every stream at the requested rate."""

from __future__ import annotations

from swarm_consensus.vehicles.mavlink.requests import REQUEST_MESSAGE, SET_INTERVAL, FlightOrder, Request
from swarm_consensus.vehicles.mavlink.telemetry import STALE_S, Telemetry
from swarm_consensus.vehicles.mavlink.tuning import GNSS, LATE_S, MOST_DELAY_S, QUEUED_S, RATES, Traffic

POSITION, ATTITUDE = 32, 31  # message numbers
BY_NAME = 0xFFFF  # the index of a parameter that is not part of a download
PER_TICK = 2  # rate requests; fifty at once delay the setpoints by 0.4 s at 57,600 baud
DOWNLOAD_S = 0.15  # a parameter download has ended after this time without a parameter
BOOSTED_S = 1 / 80  # interval of positions during a download, which makes all streams four times slower
DRAIN_S, OTHERS_S = 1 / 15, 5.0  # intervals of the odometry and of unread streams while the queue drains


class StreamPacer:
    """Spreads the rate requests over time, and frees half of the link while a backlog stops the vehicle."""

    def __init__(self) -> None:
        self._pending: dict[int, float] = {}  # us, intervals by message number
        self._drains = self._boosts = False

    def pace(self, requests: list[Request], telemetry: Telemetry, traffic: Traffic, now: float) -> list[Request]:
        """Return the requests to send in this tick, given those that are due at a time, s."""
        paced: list[Request] = []
        for request in requests:
            if isinstance(request, FlightOrder) and request.number == SET_INTERVAL:
                self._pending[round(request.values[0])] = request.values[1]
            else:
                paced.append(request)
        drains = traffic.delay > (QUEUED_S if self._drains else MOST_DELAY_S)
        if drains != self._drains and telemetry.motion is not None:
            self._drains = drains
            self._pending |= {number: 1e6 / RATES.get(number, 1) for number in (ATTITUDE, POSITION, *traffic.slowed)}
        time, parameter = traffic.heard.get("PARAM_VALUE", (now, None))
        boosts = now - time < DOWNLOAD_S and getattr(parameter, "param_index", BY_NAME) != BY_NAME
        if boosts != self._boosts:
            self._boosts, self._pending[POSITION] = boosts, 1e6 / RATES[POSITION]
        for number in sorted(self._pending, key=lambda each: each not in (POSITION, GNSS, ATTITUDE))[:PER_TICK]:
            least = DRAIN_S if number in (POSITION, ATTITUDE) else OTHERS_S if number in traffic.slowed else 0.0
            interval = self._pending.pop(number)
            if number == POSITION and boosts and not drains:
                interval = 1e6 * BOOSTED_S
            elif number in traffic.slowed:  # streams with the same interval come in one burst
                interval *= 1.0 + 0.3 * (number % 3)
            interval = max(interval, 1e6 * least * self._drains)
            paced.append(FlightOrder(SET_INTERVAL, (float(number), interval)))
        # a ground station may have lowered the rate; a single message is sent at once, also during a download
        if not self._drains and LATE_S < now - traffic.heard.get("LOCAL_POSITION_NED", (now,))[0] < STALE_S:
            paced += [FlightOrder(REQUEST_MESSAGE, (float(number),)) for number in (POSITION, GNSS)]
        return paced
