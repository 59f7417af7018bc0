"""Replicated counting semaphores: first-come, first-served permits with increasing fencing tokens.

This is a deterministic state machine without a clock. Lease expiry is itself a command, which the leader proposes (see
`lease`). It names the last renewal that the leader saw, so a renewal committed before it takes precedence.

`Ask`, `Renew` and `Reclaim` are idempotent. A delayed duplicate of `GiveBack` can release a later permit of the same
robot only before that permit is in use. Commands sent through a session are never duplicated.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Annotated

import msgspec

from swarm_consensus.agreement.errors import SettingsError
from swarm_consensus.agreement.raft.messages import Count, Member
from swarm_consensus.agreement.renumbering import NOBODY, Renumbering
from swarm_consensus.errors import try_decode


class Ask(msgspec.Struct, array_like=True, frozen=True, tag=0):
    """Requests a permit, or keeps the robot's current one. The result is the token, or 0 while it is queued."""

    place: str
    robot: Member


class AskOf(Ask, frozen=True, tag=5):
    """An `Ask` that states the resource's number of permits, so that replicas need not be configured alike."""

    permits: Annotated[int, msgspec.Meta(ge=1, le=2**16)]


class Renew(msgspec.Struct, array_like=True, frozen=True, tag=1):
    """Renews a lease. The result is the token, or 0 if the permit is no longer held."""

    place: str
    token: Count
    proposed: Count  # tick of the holder's clock


class GiveBack(msgspec.Struct, array_like=True, frozen=True, tag=2):
    """Releases a permit or leaves the queue. A renewal that was proposed later takes precedence.

    Otherwise a delayed release could take away the robot's next permit, or one that it has resumed using after a crash
    erased its memory of the release.
    """

    place: str
    robot: Member
    proposed: Count = 2**53  # tick of the robot's clock


class Reclaim(msgspec.Struct, array_like=True, frozen=True, tag=3):
    """Revokes an expired lease, unless the holder has renewed it in the meantime."""

    place: str
    token: Count
    renewed: Count  # the grant's `renewed`, as the leader saw it


class ExchangePermit(msgspec.Struct, array_like=True, frozen=True, tag=4):
    """Exchanges an unusable slot for the next free one, ahead of the queue.

    Until then the robot keeps its slot, so that no other robot is sent there. It must not use that slot, which is
    reassigned as soon as the exchange happens. As with `GiveBack`, a renewal proposed later takes precedence.
    """

    place: str
    token: Count
    proposed: Count  # tick of the holder's clock


Request = Ask | AskOf | Renew | GiveBack | Reclaim | ExchangePermit


class PermitGrant(msgspec.Struct, array_like=True, frozen=True):
    """A granted permit."""

    robot: int
    token: int
    renewed: int = 0  # tick of the holder's clock at which the latest renewal was proposed; 0 if none
    slot: int = 0  # which of the resource's slots; unique among current grants


@dataclass(slots=True)
class Place:
    """A resource with one or more equivalent slots."""

    permits: int
    grants: list[PermitGrant] = field(default_factory=list)  # ordered by token
    waiting: list[int] = field(default_factory=list)  # FIFO queue of robots


class _Snapshot(msgspec.Struct, array_like=True):
    last_token: int
    places: dict[str, tuple[list[PermitGrant], list[int]]]
    stated: dict[str, int] = {}  # the permits by resource, as the last `AskOf` has stated them


_encoder = msgspec.msgpack.Encoder()
_request_decoder: msgspec.msgpack.Decoder[Request] = msgspec.msgpack.Decoder(Request)
_state_decoder: msgspec.msgpack.Decoder[_Snapshot] = msgspec.msgpack.Decoder(_Snapshot)


def read(data: bytes) -> Request | None:
    """Decode a request, or return None if it is malformed."""
    return try_decode(_request_decoder, data)


def pack(request: Request) -> bytes:
    """Encode a request as a log command."""
    return _encoder.encode(request)


class Semaphores:
    """The state machine of the permits for named resources.

    Parameters
    ----------
    permits
        Number of permits of each resource. Must be the same on all robots, unless they are `stated`.
    stated
        Robots ask with `AskOf`, because the resources belong to a site that may be updated.

    Raises
    ------
    SettingsError
        If a resource has no permit.
    """

    def __init__(self, permits: Mapping[str, int], stated: bool = False) -> None:
        problems = [
            f"place '{name}' has {count} permits, must have at least 1" for name, count in permits.items() if count < 1
        ]
        if problems:
            raise SettingsError(problems)
        self.places = {name: Place(permits[name]) for name in sorted(permits)}
        self._setup = _encoder.encode(sorted(permits.items())) if permits or not stated else b""
        self._is_stated = stated
        self._stated: dict[str, int] = {}
        self._last_token = 0
        self.shrunk = ""  # a resource whose restored snapshot had more permits than are configured

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply a request. The result is 0 for a malformed command or an unknown resource."""
        request = read(command)
        if isinstance(request, AskOf):
            self._stated[request.place] = request.permits
            self.add(request.place, request.permits).permits = request.permits
        place = None if request is None else self.places.get(request.place)
        return _encoder.encode(0 if place is None or request is None else self._carry_out(place, request))

    def add(self, name: str, permits: int) -> Place:
        """Return a resource, which is created with this many permits if it is new. That changes no result."""
        if name not in self.places:
            self.places = dict(sorted({**self.places, name: Place(permits)}.items()))
        return self.places[name]

    def _carry_out(self, place: Place, request: Request) -> int:
        if isinstance(request, Ask):
            held = next((grant.token for grant in place.grants if grant.robot == request.robot), 0)
            if held:
                place.waiting = [robot for robot in place.waiting if robot != request.robot]
            elif request.robot not in place.waiting:
                place.waiting.append(request.robot)
        elif isinstance(request, ExchangePermit):
            holders = [grant.robot for grant in place.grants]
            for grant in place.grants:
                asks = grant.token == request.token and grant.renewed <= request.proposed
                if asks and grant.robot not in place.waiting:
                    place.waiting.insert(sum(robot in holders for robot in place.waiting), grant.robot)
        elif isinstance(request, Renew):
            return self._renew(place, request)
        elif isinstance(request, GiveBack):
            place.grants = [
                grant for grant in place.grants if grant.robot != request.robot or grant.renewed > request.proposed
            ]
            place.waiting = [robot for robot in place.waiting if robot != request.robot]
        else:
            over = (request.token, request.renewed)
            place.grants = [grant for grant in place.grants if (grant.token, grant.renewed) != over]
        self._hand_out(place)
        robot = request.robot if isinstance(request, Ask) else -1
        return next((grant.token for grant in place.grants if grant.robot == robot), 0)

    def _renew(self, place: Place, request: Renew) -> int:
        for number, grant in enumerate(place.grants):
            if grant.token == request.token:
                renewed = max(grant.renewed, request.proposed)
                place.grants[number] = msgspec.structs.replace(grant, renewed=renewed)
                return grant.token
        return 0

    def _hand_out(self, place: Place) -> None:
        while place.waiting and len(place.grants) < place.permits:
            self._last_token += 1
            robot, taken = place.waiting.pop(0), {grant.slot for grant in place.grants}
            # an exchange takes the next slot
            first = next((grant.slot for grant in place.grants if grant.robot == robot), 0)
            slot = next(slot for slot in (*range(first, place.permits), *range(first)) if slot not in taken)
            place.grants = [grant for grant in place.grants if grant.robot != robot]
            place.grants.append(PermitGrant(robot, self._last_token, slot=slot))

    def empty(self, place: str, token: int) -> None:
        """Clear a resource's grants and queue. Later grants get tokens above `token`."""
        self.places[place].grants, self.places[place].waiting = [], []
        self._last_token = max(self._last_token, token)

    def setup(self) -> bytes:
        """Serialise the configured permits."""
        return self._setup

    def reconfigure(self, index: int) -> None:
        """Void all permits, because the resources have changed. Each grant needs an entry, so no token exceeds `index`.

        `NOBODY` holds the slots for one lease, by which time their last holders have stopped.
        """
        if self._is_stated and (self._stated or not self._last_token):  # no grant has depended on the configuration
            return
        for name, place in sorted(self.places.items()):
            self.empty(name, index)
            place.grants = [
                PermitGrant(NOBODY, self._last_token + 1 + slot, slot=slot) for slot in range(place.permits)
            ]
            self._last_token += place.permits

    def renumber(self, change: Renumbering) -> None:
        """Follow a changed roster. A removed robot leaves the queues, but its permits last until they are reclaimed."""
        for place in self.places.values():
            holders = [change.of(grant.robot) for grant in place.grants]
            place.grants = [
                msgspec.structs.replace(grant, robot=NOBODY if holder is None else holder)
                for grant, holder in zip(place.grants, holders, strict=True)
            ]
            place.waiting = [robot for robot in map(change.of, place.waiting) if robot is not None]

    def snapshot(self) -> bytes:
        """Serialise the grants and queues, and those permit counts that are not configuration."""
        used = {name: place for name, place in self.places.items() if not self._is_only_configured(name)}
        queues = {name: (place.grants, place.waiting) for name, place in used.items()}
        stated = [dict(sorted(self._stated.items()))] if self._stated else []
        return _encoder.encode((self._last_token, queues, *stated))

    def _is_only_configured(self, name: str) -> bool:
        """Return whether a resource is known only from this robot's site, which other replicas need not have."""
        place = self.places[name]
        return self._is_stated and name not in self._stated and not place.grants and not place.waiting

    def restore(self, state: bytes) -> None:
        """Restore a snapshot, dropping the grants of slots that are no longer configured."""
        stored = _state_decoder.decode(state)
        self._last_token = stored.last_token
        for name in (self.places if self._is_stated else self._stated).keys() - stored.places.keys():
            self.empty(name, 0)
        self._stated = stored.stated
        for name, (grants, waiting) in stored.places.items():
            if name in self._stated:
                place = self.add(name, self._stated[name])
                place.permits, place.grants, place.waiting = self._stated[name], grants, waiting
            elif name in self.places:
                place = self.places[name]
                place.grants, place.waiting = [each for each in grants if each.slot < place.permits], waiting
                self.shrunk = self.shrunk or (name if len(place.grants) < len(grants) else "")


def deadlocked(places: Mapping[str, Place]) -> frozenset[int]:
    """Return the robots that are deadlocked.

    This is graph reduction: a robot that waits for nothing eventually releases its permits, which unblocks others, and
    so on. The robots that remain are in a circular wait (Holt, "Some deadlock properties of computer systems", ACM
    Comput. Surv. 4, 1972).
    """
    waits: dict[int, set[str]] = {}
    for name, place in places.items():
        for robot in place.waiting:
            waits.setdefault(robot, set()).add(name)
    stuck = set(waits)
    while True:
        # A resource becomes available unless blocked robots hold all its permits.
        free = {
            name
            for name, place in places.items()
            if sum(grant.robot in stuck for grant in place.grants) < place.permits
        }
        going = {robot for robot in stuck if waits[robot] <= free}
        if not going:
            return frozenset(stuck)
        stuck -= going


def who_yields(places: Mapping[str, Place]) -> int | None:
    """Return the robot that must release its permits to break a deadlock, or None.

    It is the deadlocked robot with the latest grant. Every replica computes the same robot, and only that robot acts,
    so no further agreement is needed.
    """
    stuck = deadlocked(places)
    grants = [grant for place in places.values() for grant in place.grants if grant.robot in stuck]
    return max(grants, key=lambda grant: grant.token).robot if grants else None
