"""Reservation by compare-and-set at a resource that can arbitrate for itself, such as a dock. No log is needed.

A robot sends the *version* of the slot that it last saw. If that version is current and the slot is free, the robot
gets the slot and the version increases. This takes two messages and no quorum. However, there is no queue (a robot that
loses must retry), and the record of holders is lost with the resource. Use `semaphore` to reserve several resources
together, to queue fairly or to keep a history.

The version is a fencing token: it increases whenever a slot is acquired or freed, and the resource rejects any other
version. The slots of one resource share a counter, so any two claims can be ordered.

Timing is as in `lease`. Each request carries a tick of the **requester's** clock, from which the holder measures its
lease. The resource measures by its own clock from the arrival of the request, which is later. A holder's request counts
only if it is newer than the last one accepted, so a delayed release cannot take the slot from a holder that crashed and
has no memory of sending it.
"""

from __future__ import annotations

from typing import Annotated, TypeAlias

import msgspec
from msgspec import Meta

from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.raft.messages import Count, Member
from swarm_consensus.errors import try_decode

NOBODY = 256
MOST = 16  # slots per resource


class Claim(msgspec.Struct, array_like=True, frozen=True, tag=0):
    """Acquires a free slot at the given version, or renews the robot's own lease."""

    robot: Member
    place: Annotated[int, Meta(ge=0, lt=MOST)]
    version: Count
    asked: Count  # tick of the robot's monotonic clock


class Release(msgspec.Struct, array_like=True, frozen=True, tag=1):
    """Releases a slot."""

    robot: Member
    place: Annotated[int, Meta(ge=0, lt=MOST)]
    version: Count
    asked: Count


Request: TypeAlias = Claim | Release


class Held(msgspec.Struct, array_like=True, frozen=True, order=True):
    """The state of one slot, persisted before it is sent as a reply. A newer state compares greater."""

    version: Count = 0
    renewed: Count = 0  # tick of the holder's clock in its latest request
    robot: Annotated[int, Meta(ge=0, le=NOBODY)] = NOBODY


State: TypeAlias = Annotated[tuple[Held, ...], Meta(max_length=MOST)]
_encoder = msgspec.msgpack.Encoder()
_request_decoder: msgspec.msgpack.Decoder[Request] = msgspec.msgpack.Decoder(Request)
_state_decoder: msgspec.msgpack.Decoder[State] = msgspec.msgpack.Decoder(State)


class Arbiter:
    """The arbiter at a resource with one or more equivalent slots. Times are ticks of its own clock.

    Persist `state` after each request, before sending a reply.

    Parameters
    ----------
    places
        Number of slots.
    lease
        A slot is freed after `lease_ticks` without a request from its holder.
    stored
        The persisted state, after a restart.
    now
        Tick at startup. A holder in `stored` gets a full lease from then, regardless of the time that has passed.
    """

    def __init__(self, places: int, lease: LeaseSettings, stored: tuple[Held, ...] = (), now: int = 0) -> None:
        self.state = (*stored, *[Held()] * places)[:places]
        self._lease = lease
        self._since = [now] * places  # tick of each slot's last grant or renewal

    def decide(self, request: Request, now: int) -> None:
        """Process a request. A duplicate or delayed one has no effect, because its version or tick is stale."""
        self.look(now)
        if request.place >= len(self.state):
            return
        held = self.state[request.place]
        if not self.fits(held, request):
            return
        if isinstance(request, Release):
            if held.robot != NOBODY:
                self._free(request.place)
            return
        version = held.version if held.robot == request.robot else self._next
        self._put(request.place, Held(version, request.asked, request.robot))
        self._since[request.place] = now

    def fits(self, held: Held, request: Request) -> bool:
        """Compare step: the version is current, and the slot is free or this is a newer request from its holder."""
        if request.version != held.version:
            return False
        return held.robot == NOBODY or (held.robot == request.robot and request.asked > held.renewed)

    def look(self, now: int) -> None:
        """Free the slots whose leases have expired."""
        for place, held in enumerate(self.state):
            if held.robot != NOBODY and now - self._since[place] >= self._lease.lease_ticks:
                self._free(place)

    def admits(self, place: int, version: int) -> bool:
        """Return whether a version is the fencing token of the slot's current holder."""
        held = self.state[place] if place < len(self.state) else Held()
        return held.robot != NOBODY and held.version == version

    @property
    def _next(self) -> int:
        return max(held.version for held in self.state) + 1

    def _free(self, place: int) -> None:
        self._put(place, Held(self._next))

    def _put(self, place: int, held: Held) -> None:
        self.state = (*self.state[:place], held, *self.state[place + 1 :])


def pack(said: Request | tuple[Held, ...]) -> bytes:
    """Encode a request or a state."""
    return _encoder.encode(said)


def read_request(data: bytes | msgspec.Raw) -> Request | None:
    """Decode a request, or return None if it is malformed."""
    return try_decode(_request_decoder, data)


def read_state(data: bytes | msgspec.Raw) -> tuple[Held, ...] | None:
    """Decode a state, or return None if it is malformed."""
    return try_decode(_state_decoder, data)
