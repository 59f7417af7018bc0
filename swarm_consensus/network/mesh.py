"""Multi-hop messaging by controlled flooding over single-hop frames.

Six mechanisms limit the flood:

- *Duplicate suppression.* Each fragment (parcel) is accepted once. A message number contains its creation tick and
  messages older than `lifetime` are rejected, so duplicates need not be tracked for longer.
- *Gradient routing.* Robots learn their hop distance to each origin from passing traffic. A unicast message is
  forwarded only by robots closer to the destination than the last sender, where distances are known, so it follows
  all shortest paths and no other (F. Ye et al., "GRAdient Broadcast", Wireless Networks 11, 2005).
- *Implicit acknowledgement.* A parcel is sent up to `tells` times, until every neighbour, or one closer to the
  destination, is overheard forwarding it. The destination acknowledges with an empty parcel.
- *Thinning.* Among many neighbours, only a few robots forward each flooded parcel (`mesh_density`).
- *Group scope.* On request, only robots in the origin's group forward a message. Groups that are connected by their
  own links then do not use each other's bandwidth.
- *Byte budget.* Origins share the bytes per second round-robin, so a busy origin cannot starve the others.

Time is measured in swarm ticks. A robot that was suspended resumes at the current tick.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass, field

import msgspec
from msgspec import Raw
from mypy_extensions import mypyc_attr

from swarm_consensus.network.frame import MTU, Parcels, pack_ids, packed, unpack_ids
from swarm_consensus.network.keys import SIGNATURE
from swarm_consensus.network.mesh_density import CONFIRMED, Neighbourhood
from swarm_consensus.network.mesh_parts import (
    AROUND,
    LARGEST,
    PER_TICK,
    UNKNOWN,
    Parcel,
    Reassembly,
    head_of,
    is_group_scoped,
    read_entry,
    split,
    unicast_destination,
    write,
)
from swarm_consensus.network.mesh_settings import Authors, MeshSettings

SHORT = 48  # bytes; messages up to this size (heartbeats, acknowledgements) have priority
FIRST = 3  # number of short messages per remote origin that have priority
ACKS = 8  # acknowledgements per frame that have priority
WITNESSES = 8  # neighbours heard sending a parcel, from which it goes last
TRACKS = 256  # maximum parcels tracked per origin; further ones are rejected
FUTURE = 2  # ticks by which another robot's clock may be ahead
CHECKS = 24  # signatures of messages that are verified in one tick
_UNCHECKED = 256  # messages that wait for it; beyond that the oldest is lost
_SWEEP = 8  # ticks between sweeps for expired parcels
CAUSES = ("garbage", "stranger", "future", "stale", "far", "crowded", "expired", "forged", "unfinished", "refused")


@dataclass(slots=True)
class ParcelTrack:
    """The forwarding state of one parcel."""

    parcel: Parcel | None = None  # the parcel to send; None if there is nothing to send
    told: int = 0  # transmissions so far
    due: int = 0  # earliest tick of the next transmission
    heard_from: set[int] = field(default_factory=set)  # neighbours that have sent it
    nearer: bool = False  # a robot closer to the destination has it, so this one is done
    source: int = 0  # the neighbour whose copy came first, or this robot if it is the origin


@mypyc_attr(allow_interpreted_subclasses=True)
class Mesh:
    """One robot's mesh node.

    In each tick, call `begin`, then `meet` and `unpack` for received frames, `send` for new messages, and `take` to
    fill the outgoing frame.

    Parameters
    ----------
    own, count
        Robot index and roster size.
    rate
        Ticks per second.
    authors
        Authenticates the origin of each message. If None, relays are trusted.
    """

    def __init__(self, own: int, count: int, settings: MeshSettings, rate: int, authors: Authors | None = None) -> None:
        settings.validate()
        self.settings = settings
        self.counts = dict.fromkeys(CAUSES, 0)
        self.sent = 0  # bytes so far
        self._everybody = range(count)
        self.kin: Callable[[int], Collection[int]] = lambda _: self._everybody  # a robot's group, itself included
        self._own = own
        self._count = count
        self._rate = rate
        self._authors = authors
        self._short = SHORT if authors is None else SHORT + SIGNATURE
        self._tick = -1
        self._written = 0  # messages created in this tick
        self._credit = 0  # token bucket, in bytes times `rate`
        self._turn = 0  # origin that is served next
        self._tracks: dict[int, dict[tuple[int, int], ParcelTrack]] = {}  # by origin, then number and part
        self._waiting: dict[tuple[int, int, int], ParcelTrack] = {}  # parcels waiting to be sent
        self._distance: dict[int, tuple[int, int]] = {}  # by robot: hops, and tick of the last update
        self._near = Neighbourhood(own, settings.fresh)
        self._parts = Reassembly()
        self._checks = CHECKS  # signature checks that are left in this tick
        self._unchecked: deque[tuple[int, bytes, bytes]] = deque(maxlen=_UNCHECKED)  # origin, head and payload

    def grow(self, count: int, authors: Authors | None = None) -> None:
        """Accept a longer roster, in which all robots keep their indices. `authors` has the keys of all of them."""
        self._count, self._everybody, self._authors = count, range(count), authors

    # Called in each tick

    def begin(self, tick: int) -> None:
        """Advance to a tick. Past ticks are ignored."""
        if tick <= self._tick:
            return
        passed = tick - self._tick if self._tick >= 0 else 1
        self._credit = min(self._credit + passed * self.settings.bytes_s, MTU * self._rate)
        if tick // _SWEEP != self._tick // _SWEEP:
            self._sweep(tick)
        self._tick, self._written, self._checks = tick, 0, CHECKS
        self._near.begin(tick)

    def meet(self, sender: int) -> None:
        """Record that a frame arrived from a neighbour."""
        self._near.heard_at[sender] = self._tick

    def unpack(self, sender: int, message: Parcels) -> Iterator[tuple[int, bytes]]:
        """Process a neighbour's parcels; yield (origin, payload) for each complete message addressed to this robot."""
        for raw in message.entries:
            parcel = read_entry(bytes(raw))
            if isinstance(parcel, bytes):
                self._near.note_announcement(sender, parcel)
                continue
            if parcel is not None and self._is_for_others(parcel):
                continue
            cause = "garbage" if parcel is None else self._rejection_cause(parcel)
            if cause or parcel is None:
                self.counts[cause or "garbage"] += 1
                continue
            payload = self._receive(sender, parcel)
            if payload is not None and self._authors is not None:
                self._unchecked.append((parcel.origin, head_of(parcel.origin, parcel.number, parcel.to), payload))
                yield from self.checked()
            elif payload is not None:
                yield parcel.origin, payload

    def checked(self) -> Iterator[tuple[int, bytes]]:
        """Verify the signed messages that wait, at most `CHECKS` in a tick, and yield the authentic ones."""
        while self._unchecked and self._checks and self._authors is not None:
            (origin, head, signed), self._checks = self._unchecked.popleft(), self._checks - 1
            if (payload := self._authors.open(origin, head, signed)) is None:
                self.counts["forged"] += 1
            else:
                yield origin, payload

    def send(self, to: Iterable[int], payload: bytes, among: bool = False) -> int | None:
        """Queue a best-effort message; return its number, or None if it is too long or exceeds the limit per tick.

        If `among` is true, only this robot's group (`kin`) forwards it.
        """
        others = sorted({*to} - {self._own})
        if not others or not 0 < len(payload) <= LARGEST or self._written >= PER_TICK:
            self.counts["refused"] += 1
            return None
        number, goals = self._tick * PER_TICK + self._written, pack_ids([*others, self._own] if among else others)
        self._written += 1
        if self._authors is not None:
            payload = self._authors.sign(head_of(self._own, number, goals), payload)
        for parcel in split(self._own, number, goals, payload, UNKNOWN):
            self._say(self._own, parcel, ParcelTrack(due=self._tick, source=self._own))
        return number

    def take(self, room: int) -> tuple[Raw, ...]:
        """Return the messages for the outgoing frame, within `room` bytes and the byte budget."""
        room = min(room, self._credit // self._rate) - AROUND
        chosen: list[Raw] = []
        if (neighbours := self._near.announcement()) and len(raw := write((neighbours,))) <= room:
            room -= len(raw)
            chosen.append(raw)
        for track in self._schedule():
            parcel = track.parcel
            if parcel is None:
                continue
            if track.told and self._all_have(track, parcel):
                self._finish(track, parcel)
                continue
            raw = write(self._worded(parcel))
            if len(raw) > room:
                continue
            room -= len(raw)
            chosen.append(raw)
            self._record_sent(track, parcel)
        if not chosen:
            return ()
        message = packed(Parcels(tuple(chosen)))
        self._credit -= len(message) * self._rate
        self.sent += len(message)
        return (message,)

    @property
    def has_unchecked(self) -> bool:
        """Whether signed messages wait for `checked`."""
        return bool(self._unchecked)

    @property
    def waits(self) -> bool:
        """Whether a parcel is due to be sent."""
        return any(track.due <= self._tick for track in self._waiting.values())

    @property
    def lags(self) -> bool:
        """Whether one of this robot's own parcels has never been sent: the load exceeds the budget."""
        return any(key[0] == self._own and track.told == 0 for key, track in self._waiting.items())

    def has_unsent_parts(self, number: int) -> bool:
        """Return whether part of this robot's message `number` has never been sent."""
        return any(key[:2] == (self._own, number) and not track.told for key, track in self._waiting.items())

    def distance(self, robot: int) -> int:
        """Return the hop distance to a robot, or `UNKNOWN`."""
        oldest = self._tick - self.settings.fresh
        if self._near.heard_at.get(robot, oldest - 1) >= oldest:
            return 1
        hops, at = self._distance.get(robot, (UNKNOWN, 0))
        return hops if at >= oldest else UNKNOWN

    def dropped(self) -> dict[str, int]:
        """Return the number of dropped parcels and messages by cause."""
        forged = self.counts["forged"] + self._parts.forged
        return self.counts | {"forged": forged, "unfinished": self._parts.unfinished}

    @property
    def held(self) -> int:
        """Bytes buffered for reassembly and for sending."""
        return self._parts.held + sum(len(track.parcel.data) for track in self._waiting.values() if track.parcel)

    # Receiving

    def _is_for_others(self, parcel: Parcel) -> bool:
        """Return whether a parcel or its acknowledgement passes between two other robots that need no relay."""
        if parcel.hops or parcel.nearness > 1 or self._tracks.get(parcel.origin):
            return False
        return unicast_destination(parcel.to) not in (None, self._own)

    def _rejection_cause(self, parcel: Parcel) -> str | None:
        """Return the reason for rejecting a parcel, or None."""
        written = parcel.number // PER_TICK
        if parcel.origin >= self._count or len(parcel.to) > (self._count + 7) // 8 or not parcel.to:
            return "stranger"
        if written > self._tick + FUTURE:
            return "future"
        if written < self._tick - self.settings.lifetime:
            return "stale"
        return "far" if parcel.hops > self.settings.hops else None

    def _receive(self, sender: int, parcel: Parcel) -> bytes | None:
        origin, key = parcel.origin, (parcel.number, parcel.part)
        tracks = self._tracks.setdefault(origin, {})
        track = tracks.get(key)
        if not parcel.data:
            if track is not None and unicast_destination(parcel.to) is not None:
                self._suppress(parcel, track)
            elif track is not None:
                track.heard_from.add(sender)
            return None
        destination = unicast_destination(parcel.to)
        if origin == self._own:
            if track is not None:
                self._note_heard(sender, parcel, track, destination)
            return None
        if parcel.hops < self.distance(origin):  # the shortest recent hop distance
            self._distance[origin] = (parcel.hops + 1, self._tick)
        if track is None and len(tracks) >= TRACKS:
            self.counts["crowded"] += 1
            return None
        payload = None
        if track is None:
            track = tracks[key] = ParcelTrack(source=sender)
            payload = self._parts.add(parcel) if self._own in unpack_ids(parcel.to) else None
        self._note_heard(sender, parcel, track, destination)
        if destination == self._own or not (track.parcel or track.told or track.nearer):
            self._pass_on(parcel, track, destination)
        return payload

    def _note_heard(self, sender: int, parcel: Parcel, track: ParcelTrack, destination: int | None) -> None:
        track.heard_from.add(sender)
        if destination is not None and destination != self._own and parcel.nearness < self.distance(destination):
            self._suppress(parcel, track)

    def _suppress(self, parcel: Parcel, track: ParcelTrack) -> None:
        """Stop sending a parcel, because a robot closer to the destination has it."""
        track.nearer = True
        track.parcel = None
        self._waiting.pop((parcel.origin, parcel.number, parcel.part), None)

    def _pass_on(self, parcel: Parcel, track: ParcelTrack, destination: int | None) -> None:
        """Acknowledge a parcel, or decide whether to forward one that neither this robot nor a closer one has sent."""
        if destination == self._own:  # acknowledge every copy
            if track.told and track.due > self._tick:
                return
            track.told = 0
            self._say(parcel.origin, msgspec.structs.replace(parcel, data=b""), track)
        elif self._should_forward(track.source, parcel, destination):
            track.due = self._tick
            self._say(parcel.origin, msgspec.structs.replace(parcel, hops=parcel.hops + 1), track)

    def _should_forward(self, sender: int, parcel: Parcel, destination: int | None) -> bool:
        """Return whether this robot has its turn in a flood, or may be closer to the destination than the sender."""
        if parcel.hops >= self.settings.hops or self._own not in self._relays(parcel):
            return False
        if destination is None:
            return is_group_scoped(parcel) or self._near.has_turn(sender, parcel.number + 7 * parcel.part)
        return parcel.nearness == UNKNOWN or self.distance(destination) < parcel.nearness

    # Sending

    def _say(self, origin: int, parcel: Parcel, track: ParcelTrack) -> None:
        track.parcel = parcel
        self._tracks.setdefault(origin, {})[parcel.number, parcel.part] = track
        self._waiting[origin, parcel.number, parcel.part] = track

    def _worded(self, parcel: Parcel) -> Parcel:
        """Return the parcel with this robot's distance to the destination filled in."""
        destination = unicast_destination(parcel.to)
        near = UNKNOWN if destination is None else 0 if destination == self._own else self.distance(destination)
        return parcel if near == parcel.nearness else msgspec.structs.replace(parcel, nearness=near)

    def _schedule(self) -> list[ParcelTrack]:
        """Return the due parcels: round-robin over origins, and per origin short before long, then oldest first.

        This robot's own short parcels precede all long ones, and so do the first `FIRST` short ones of every other
        origin, because a leader's heartbeats must reach all followers. The limit keeps an origin that floods short
        messages from starving the others.

        Last come acknowledgements beyond `ACKS`, and parcels that `WITNESSES` neighbours have sent. In a large or dense
        fleet, these would otherwise take the leader's whole budget.
        """
        queues: dict[int, list[ParcelTrack]] = {}
        for key, track in self._waiting.items():
            if track.due <= self._tick:
                queues.setdefault(key[0], []).append(track)
        if not queues:
            return []
        order = sorted(queues, key=lambda origin: (origin - self._turn) % self._count)
        self._turn = order[0] + 1
        if len(order) == len(queues[order[0]]) == 1:
            return queues[order[0]]
        for queue in queues.values():
            queue.sort(key=self._is_long)
        first: list[ParcelTrack] = []
        later: list[ParcelTrack] = []
        acks, surplus = 0, list[ParcelTrack]()
        for k in range(max(map(len, queues.values()))):
            for origin in order:
                if k < len(queues[origin]):
                    track = queues[origin][k]
                    urgent = (k < FIRST or origin == self._own) and not self._is_long(track)
                    is_ack = track.parcel is not None and not track.parcel.data
                    acks += is_ack
                    can_wait = acks > ACKS if is_ack else len(track.heard_from) >= WITNESSES
                    (surplus if can_wait else first if urgent else later).append(track)
        return first + later + surplus

    def _is_long(self, track: ParcelTrack) -> bool:
        parcel = track.parcel
        return parcel is not None and (parcel.parts > 1 or len(parcel.data) > self._short)

    def _record_sent(self, track: ParcelTrack, parcel: Parcel) -> None:
        track.told += 1
        track.due = self._tick + self.settings.gap
        if track.told >= self.settings.tells or not parcel.data:
            self._finish(track, parcel)

    def _finish(self, track: ParcelTrack, parcel: Parcel) -> None:
        track.parcel = None
        del self._waiting[parcel.origin, parcel.number, parcel.part]

    def _all_have(self, track: ParcelTrack, parcel: Parcel) -> bool:
        """Return whether every eligible neighbour has been overheard sending the parcel, or gets it from others."""
        is_flood = unicast_destination(parcel.to) is None and not is_group_scoped(parcel)
        if is_flood and self._near.share(track.source) < 1.0:
            return len(track.heard_from) >= CONFIRMED
        if is_flood:
            return not self._near.unserved(track.heard_from)
        relays = self._relays(parcel)
        return all(robot in track.heard_from for robot in self._near.neighbours() if robot in relays)

    def _relays(self, parcel: Parcel) -> Collection[int]:
        """Return the robots that may forward a parcel."""
        return self.kin(parcel.origin) if is_group_scoped(parcel) else self._everybody

    def _sweep(self, tick: int) -> None:
        """Forget parcels that are too old to be accepted again."""
        oldest = (tick - self.settings.lifetime) * PER_TICK
        for origin, tracks in self._tracks.items():
            for key in [key for key in tracks if key[0] < oldest]:
                del tracks[key]
                track = self._waiting.pop((origin, *key), None)
                self.counts["expired"] += track is not None and track.told == 0
        self._parts.forget(oldest)
