"""The robot's side of the claim protocol for self-arbitrating docks.

A robot sends requests as notes in its frame and repeats them until they are answered. A dock broadcasts the state of
all its slots. The robot ignores a state older than the one it knows, so duplicates and replays are harmless.
"""

from __future__ import annotations

from collections.abc import Iterator

import msgspec
from msgspec import Raw

from swarm_consensus.agreement.claim import NOBODY, Claim, Held, Release, Request, pack, read_request, read_state
from swarm_consensus.agreement.lease import Holder
from swarm_consensus.agreement.semaphore import PermitGrant
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.frame import Note, packed
from swarm_consensus.network.kinds import DOCK
from swarm_consensus.robot.devices import Devices, dock_device
from swarm_consensus.systems.charging.docks import Berth, DockConfig

CLAIM = "claim"  # topic of requests to docks
HURRY = 10.0  # back-off for a freed slot, in message delays at full charge; emptier robots claim first
MISSED = 4  # renewal periods without a claim after which another robot has stopped waiting
ASKED = 4  # maximum requests per frame
_HEADER = len(DOCK) + 1  # prefix and dock number
_encoder = msgspec.msgpack.Encoder()
_decoder: msgspec.msgpack.Decoder[tuple[int, Raw]] = msgspec.msgpack.Decoder(tuple[int, Raw])


class DockClaims:
    """One robot's claims; implements `swarm_consensus.systems.charging.docks.Rights`.

    In each tick call `begin` and `take_answer`, let the planner set `wanted`, then call `due`. `own` is the robot
    index,
    and `config` has one queue per dock. `devices` authenticates the docks' replies; if it is None, all are accepted.
    """

    keeps_turn = False  # docks keep no waiting list
    must_yield = False

    def __init__(self, own: int, config: DockConfig, devices: Devices | None = None) -> None:
        self.config = config
        self.wanted: frozenset[str] | None = None
        self.charge = 0.0
        self.elsewhere = False  # each queue is one dock
        self._own = own
        self._devices = devices or Devices()
        self._number = {name: number for number, (name, _) in enumerate(config.queues)}
        self._known = [[Held()] * len(berths) for _, berths in config.queues]
        self._last_reply = [-1] * len(self._known)  # by dock: tick of its latest reply
        self._freed: dict[Berth, int] = {}  # tick at which this robot learned that another robot's slot is free
        self._released: dict[Berth, int] = {}  # version that this robot has irrevocably released
        self._sent: dict[tuple[int, str], tuple[int, Berth, int]] = {}  # tick, slot and version of the last request
        self._asked: dict[tuple[int, int], tuple[int, int]] = {}  # by dock and robot: first and last tick of its claims
        self._holder: Holder | None = None
        self._tick = 0

    def begin(self, tick: int) -> None:
        """Advance to a tick; the first call marks the robot's start."""
        if self._holder is None:
            self._holder = Holder(self.config.lease, since=tick)
        self._tick = tick

    def take_answer(self, packet: bytes, now: int = 0) -> None:
        """Handle a dock's reply; `now` is this robot's clock, s."""
        dock = packet[len(DOCK)] if len(packet) > len(DOCK) else len(self._known)
        if dock >= len(self._known):
            return
        answer = self._devices.heard(dock_device(self.config.docks[dock].name), packet, now)
        state = None if answer is None else read_state(answer[_HEADER:])
        if state is None:
            return
        known = self._known[dock]
        for slot, (old, new) in enumerate(zip(known, state, strict=False)):
            known[slot] = max(old, new)
            if known[slot].robot == NOBODY and old.robot not in (NOBODY, self._own):
                self._freed[dock, slot] = self._tick
        self._last_reply[dock] = self._tick

    def overhear(self, sender: int, note: Note) -> None:
        """Note another robot's request. One that keeps claiming a dock without getting it is waiting."""
        dock, request = read_note(note) or (0, None)
        if isinstance(request, Claim) and 0 <= dock < len(self._known):
            first, last = self._asked.get((dock, sender), (self._tick, self._tick))
            goes_on = self._tick - last <= MISSED * self.config.lease.renew_ticks and not self._holds(dock, sender)
            self._asked[dock, sender] = (first if goes_on else self._tick, self._tick)

    def _holds(self, dock: int, robot: int) -> bool:
        return any(held.robot == robot for held in self._known[dock])

    def waiting(self, queue: str) -> list[int]:
        """Return the other robots that have repeated a claim without success."""
        renew = self.config.lease.renew_ticks
        return [
            robot
            for (dock, robot), (first, last) in self._asked.items()
            if dock == self._number[queue] and first + renew <= last >= self._tick - MISSED * renew
            if not self._holds(dock, robot)
        ]

    # current claims

    def grant(self, queue: str) -> PermitGrant | None:
        """Return this robot's oldest claim at a dock, if it has one."""
        return min(self._mine(self._number[queue]), key=lambda grant: grant.token, default=None)

    def _mine(self, dock: int) -> list[PermitGrant]:
        return [grant for grant in self.holders(dock) if grant.robot == self._own]

    def berth(self, queue: str, grant: PermitGrant) -> Berth:
        """Return the slot of a claim."""
        return self._number[queue], grant.slot

    def left(self, queue: str) -> int:
        """Return how many more ticks this robot may use its claim, by its own clock."""
        grant = self.grant(queue)
        if grant is None or self._holder is None or not self._holder.may_use(self._tick, grant.renewed):
            return 0
        return grant.renewed + self.config.lease.hold_ticks - self._tick

    def holders(self, dock: int) -> list[PermitGrant]:
        """Return the claims in a dock's latest reply, except those that this robot has released."""
        return [
            PermitGrant(held.robot, held.version, held.renewed, slot)
            for slot, held in enumerate(self._known[dock])
            if held.robot != NOBODY and self._released.get((dock, slot)) != held.version
        ]

    def load(self, queue: str) -> float:
        """Return the fraction of a dock's slots that others hold; 0 if the last reply is older than a lease."""
        dock = self._number[queue]
        fresh = self._last_reply[dock] >= 0 and self._tick - self._last_reply[dock] < self.config.lease.lease_ticks
        others = sum(grant.robot != self._own for grant in self.holders(dock)) if fresh else 0
        return others / len(self._known[dock])

    def out(self) -> tuple[int, ...]:
        """Return no tokens, since claims do not use the log."""
        return ()

    # requests

    def due(self) -> tuple[Raw, ...]:
        """Return the requests for this tick's frame. Call once per tick."""
        found: list[Raw] = []
        for queue, dock in self._number.items() if self.wanted is not None else ():
            wanted = self.wanted is not None and queue in self.wanted
            kept = self.grant(queue) if wanted else None
            for grant in self._mine(dock):
                if grant != kept:
                    self._released[dock, grant.slot] = grant.token
            requests = [*self._releases(dock)]
            if kept is not None:
                requests += self._renewal(dock, kept)
            elif wanted:
                requests += self._claim(dock)
            found += [packed(Note(CLAIM, Raw(_encoder.encode((dock, Raw(pack(each))))))) for each in requests]
        return tuple(found[:ASKED])

    def _releases(self, dock: int) -> Iterator[Request]:
        """Repeat each release until the dock confirms it."""
        for slot, held in enumerate(self._known[dock]):
            mine = held.robot == self._own and self._released.get((dock, slot)) == held.version
            if mine and self._again(dock, f"release {slot}", (dock, slot), held.version, self.config.lease.delay_ticks):
                yield Release(self._own, slot, held.version, self._tick)

    def _renewal(self, dock: int, grant: PermitGrant) -> Iterator[Request]:
        """Renew a claim periodically, and sooner if the last renewal was not answered."""
        lease, sent = self.config.lease, self._sent.get((dock, "claim"))
        answered = sent is not None and grant.renewed >= sent[0]
        if sent is None or self._tick - sent[0] >= (lease.renew_ticks if answered else lease.delay_ticks):
            self._sent[dock, "claim"] = (self._tick, (dock, grant.slot), grant.token)
            yield Claim(self._own, grant.slot, grant.token, self._tick)

    def _claim(self, dock: int) -> Iterator[Request]:
        """Claim a slot that is known to be free, or else the one that has been held longest.

        All waiting robots learn at the same time that a slot is free. Those with less charge claim first, so that the
        emptiest robot does not starve.
        """
        lease, places = self.config.lease, self._known[dock]
        slot = min(range(len(places)), key=lambda slot: (places[slot].robot != NOBODY, places[slot].version))
        held = places[slot]
        if held.robot == self._own:
            return  # the release is not confirmed yet
        later = round(HURRY * self.charge * lease.delay_ticks)
        if held.robot == NOBODY and self._tick < self._freed.get((dock, slot), self._tick - later) + later:
            return
        wait = lease.delay_ticks if held.robot == NOBODY else lease.renew_ticks
        if self._again(dock, "claim", (dock, slot), held.version, wait):
            yield Claim(self._own, slot, held.version, self._tick)

    def _again(self, dock: int, what: str, berth: Berth, version: int, wait: int) -> bool:
        """Return whether to send a request now: a new one at once, a repeated one after `wait` ticks."""
        sent = self._sent.get((dock, what))
        if sent is not None and sent[1:] == (berth, version) and self._tick - sent[0] < wait:
            return False
        self._sent[dock, what] = (self._tick, berth, version)
        return True


def read_note(note: Note) -> tuple[int, Request] | None:
    """Decode the dock number and request in a note; return None if it is malformed."""
    try:
        dock, payload = _decoder.decode(note.words)
    except UNREADABLE:
        return None
    request = read_request(payload)
    return None if request is None else (dock, request)


def pack_answer(dock: int, state: tuple[Held, ...]) -> bytes:
    """Encode a dock's reply, unsigned."""
    return DOCK + bytes([dock]) + pack(state)
