"""A robot's part: answers the calls of ground stations, and forwards the reports of robots that route through it.

It is silent while no station calls. Otherwise it sends at most one packet per tick. A part is repeated until the next
hop is heard to forward it, and a newer report replaces one that still waits.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from swarm_consensus.ground_station.relay.packets import (
    CALL_S,
    MEASURED,
    OFFER,
    PART,
    PARTS,
    RelayPacket,
    ReportPart,
    StationCall,
    is_authentic,
    period_of,
    unpack,
)
from swarm_consensus.ground_station.relay.routes import StationRoutes
from swarm_consensus.network.frame import ROBOTS, SEAL, unpack_ids
from swarm_consensus.network.kinds import REPORTS
from swarm_consensus.robot.config import AgentConfig

PACKETS = 32  # that are read in one tick
CHECKS = 8  # signatures that are verified in one tick
UNHEARD = 64  # cost of the link to a station that does not hear this robot
TRIES = 4  # transmissions of a part
RETRY = 3  # least ticks between two of them: an idle robot acknowledges within two


@dataclass(slots=True)
class _Held:
    part: ReportPart
    since: int  # tick at which it arrived
    holders: set[int]  # neighbours that are known to have it
    sent_to: frozenset[int] = frozenset()
    due: int = 0  # tick
    tries: int = 0

    @property
    def is_delivered(self) -> bool:
        """Whether its last transmission is acknowledged. A later change of route is then no reason to repeat it."""
        return self.tries > 0 and self.sent_to <= self.holders


class ReportForwarder:
    """In each tick, call `take` and then `packet`. `prove` signs this robot's reports, and `group` is the group key."""

    def __init__(
        self, config: AgentConfig, prove: Callable[[bytes], bytes] = lambda _: b"", group: bytes = b""
    ) -> None:
        self._config, self._prove, self._group = config, prove, group
        self._routes = StationRoutes(config.index)
        self._calls: tuple[StationCall, ...] = ()
        self._own: dict[int, tuple[Callable[[], bytes], int]] = {}  # by kind: the latest report, and its tick
        self._held: dict[tuple[int, int, int], _Held] = {}  # by author, kind and index, in the order of their turns
        self._tick = self._next = self._checks = 0  # the last tick, that of the next status, and signatures left
        self._has_news = False

    @property
    def _period(self) -> int:
        return period_of(len(self._config.roster), self._config.rate)

    def is_asked(self, kind: int) -> bool:
        """Return whether a station wants this robot's reports of a kind."""
        return any(self._config.index in unpack_ids(call.asked[kind]) for call in self._calls)

    def offer(self, kind: int, report: Callable[[], bytes]) -> None:
        """Replace this robot's report of a kind. `report` is called only if it is sent."""
        self._own[kind] = report, self._tick

    def take(self, packets: Sequence[bytes], tick: int) -> tuple[bytes, ...]:
        """Read a tick's untrusted packets, and return those that are the agent's: others, and malformed ones."""
        self._tick, self._checks = tick, CHECKS
        ours, rest = (
            [each for each in packets if each[:2] == REPORTS],
            [each for each in packets if each[:2] != REPORTS],
        )
        first = tick * PACKETS % len(ours) if len(ours) > PACKETS else 0  # other ones in each tick
        for packet in [*ours[first:], *ours[:first]][:PACKETS]:
            if (read := unpack(packet)) is None:
                rest.append(packet)
            elif read.sender != self._config.index:
                self._read(read)
        return tuple(rest)

    def _read(self, packet: RelayPacket) -> None:
        config, tick, sender = self._config, self._tick, packet.sender
        is_unheard = sender >= ROBOTS and config.index not in unpack_ids(packet.hears)
        for call in packet.calls:
            offer = replace(call, cost=UNHEARD) if is_unheard else call
            self._has_news |= self._routes.take(sender, offer, tick, self._period)
        is_parent = any(call.parent == config.index for call in packet.calls)
        for part in packet.parts:
            held = self._held.get((part.robot, part.kind, part.index))
            if held is not None and part.tick >= held.part.tick and sender in held.sent_to - held.holders:
                held.holders.add(sender)
                self._routes.acknowledged(sender)
            is_new = (held is None or part.tick > held.part.tick) and part.robot != config.index
            if is_parent and is_new and self._checks:
                self._checks -= 1
                if is_authentic(part, config.trust, self._group, tick // config.rate):
                    self._hold(part, {sender})

    def _hold(self, part: ReportPart, holders: set[int]) -> None:
        self._held[part.robot, part.kind, part.index] = _Held(part, self._tick, holders)

    def packet(self) -> bytes:
        """Return the packet to send in this tick; empty if there is none."""
        tick, period = self._tick, self._period
        self._calls = self._routes.calls(tick)
        if not self._calls:
            self._held.clear()
            return b""
        is_due, self._has_news = self._has_news or tick >= self._next, False
        if tick >= self._next:
            self._next = tick + period - (tick - 7 * self._config.index) % period  # robots take turns
            self._routes.forgive()
            # An author's clock may have been set back, so its last tick is not remembered for long.
            self._held = {key: held for key, held in self._held.items() if tick - held.since < OFFER * period}
        for kind in [kind for kind in self._own if (is_due or kind == MEASURED) and self.is_asked(kind)]:
            self._sign(kind, *self._own.pop(kind))
        packet = self._fill(RelayPacket(self._config.index, self._calls))
        return packet.pack() if is_due or packet.parts else b""

    def _sign(self, kind: int, report: Callable[[], bytes], tick: int) -> None:
        data, answers = report(), tuple((call.station, call.number) for call in self._calls)
        count = math.ceil(len(data) / PART)
        for index in range(count if count <= PARTS and self._tick - tick < self._period else 0):
            part = ReportPart(self._config.index, kind, index, tick, count, answers, data[index * PART :][:PART])
            self._hold(replace(part, proof=self._prove(part.signed), age=self._tick - tick), set())

    def _fill(self, packet: RelayPacket) -> RelayPacket:
        """Add the parts that have waited longest for their turn, while they fit."""
        tick, parents = self._tick, frozenset(call.parent for call in self._calls if call.parent is not None)
        retry = max(RETRY, self._period // (TRIES + 2))  # a large fleet has queues, which early repeats would lengthen
        if max(parents, default=0) >= ROBOTS:  # a station acknowledges in its next call
            retry += math.ceil(CALL_S * self._config.rate)
        for key, held in list(self._held.items()):
            if held.tries >= TRIES or held.due > tick or parents <= held.holders or held.is_delivered:
                continue
            part = replace(held.part, age=min(held.part.age + tick - held.since, 2**32))
            longer = replace(packet, parts=(*packet.parts, part))
            if len(longer.pack()) > self._config.room + SEAL:
                break
            for neighbour in held.sent_to - held.holders:
                self._routes.missed(neighbour)
            packet, held.sent_to, held.due, held.tries = longer, parents, tick + retry, held.tries + 1
            self._held[key] = self._held.pop(key)
        return packet
