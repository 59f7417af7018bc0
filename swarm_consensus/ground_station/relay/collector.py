"""A ground station's part: calls for reports, verifies and assembles them. Callers pass monotonic time, in s."""

from __future__ import annotations

import math
import secrets
from collections import deque
from collections.abc import Collection, Iterator
from typing import NamedTuple

from swarm_consensus.ground_station.relay.packets import (
    CALL_S,
    LIFE,
    OFFER,
    RelayPacket,
    ReportPart,
    StationCall,
    is_authentic,
    period_of,
    unpack,
)
from swarm_consensus.network.frame import ROBOTS, pack_ids
from swarm_consensus.robot.radio.link_security import FrameVerifier

ACKNOWLEDGED = 48  # most parts that one call acknowledges


class Delivery(NamedTuple):
    """A complete report."""

    robot: int
    kind: int
    data: bytes
    age: float  # s that it has waited on the way
    via: int  # the robot from which the station received it


class ReportCollector:
    """Collects the reports of a fleet of `count` robots that tick at `rate` Hz. `ears` has their public keys.

    A report must name a recent call of this station, so a recording of an earlier one is refused.
    """

    def __init__(self, count: int, rate: int, ears: FrameVerifier) -> None:
        self.count, self.ears = count, ears  # replaced when the fleet grows
        self.refused: set[int] = set()  # claimed authors of reports with an invalid signature, and none valid since
        self._rate, self._id = rate, ROBOTS + secrets.randbelow(2**32 - ROBOTS)
        self._began: float | None = None  # time of the first call; calls are numbered in `CALL_S` from then
        self._number = -1
        self._heard: dict[int, int] = {}  # by robot: the call number at which its last packet arrived
        self._received: deque[ReportPart] = deque(maxlen=ACKNOWLEDGED)
        self._newest: dict[tuple[int, int], tuple[tuple[int, int], dict[int, bytes]]] = {}  # call, tick and parts

    @property
    def has_reports(self) -> bool:
        return bool(self._newest)

    @property
    def _calls_per_period(self) -> float:
        return period_of(self.count, self._rate) / self._rate / CALL_S

    def call(self, statuses: Collection[int], measurements: Collection[int], now: float) -> bytes:
        """Return the packet that asks these robots for their reports; empty if none is due, or no robot is asked."""
        self._began = now if self._began is None else self._began
        number = math.floor((now - self._began) / CALL_S)
        if number == self._number or not (statuses or measurements or self._received):
            return b""
        self._number, received = number, tuple(self._received)
        self._received.clear()
        asked = pack_ids(statuses), pack_ids(measurements)
        call = StationCall(self._id, number, LIFE * period_of(self.count, self._rate), asked)
        hears = pack_ids(robot for robot, at in self._heard.items() if number - at <= OFFER * self._calls_per_period)
        return RelayPacket(self._id, (call,), received, hears).pack()

    def take(self, data: bytes, unix_time: int) -> Iterator[Delivery]:
        """Read an untrusted packet, and yield the reports that it completes. The time is for key expiry."""
        packet = unpack(data)
        if packet is None or packet.sender >= self.count:
            return
        self._heard[packet.sender] = self._number
        oldest = max(self._number - 2 * LIFE * self._calls_per_period, 0)
        for part in packet.parts:
            if any(call.parent == self._id for call in packet.calls):
                self._received.append(ReportPart(part.robot, part.kind, part.index, part.tick))
            stamp = dict(part.answers).get(self._id, -1), part.tick
            newest, pieces = self._newest.get((part.robot, part.kind), ((0, -1), {}))
            if stamp[0] < oldest or stamp < newest or (stamp == newest and part.index in pieces):
                continue
            if part.robot >= self.count or not is_authentic(part, self.ears.trust, self.ears.group, unix_time):
                self.refused.add(part.robot)
                continue
            self.refused.discard(part.robot)
            pieces = {**(pieces if stamp == newest else {}), part.index: part.data}
            self._newest[part.robot, part.kind] = stamp, pieces
            if pieces.keys() == set(range(part.count)):
                whole = b"".join(pieces[index] for index in range(part.count))
                yield Delivery(part.robot, part.kind, whole, part.age / self._rate, packet.sender)
