"""Role-based access control: a deterministic state machine of operators, their roles and their signed requests.

Each role includes the lower ones. Requests are signed and numbered by their author. The numbers only increase, even
across a revocation and a new grant, so a replayed request has no effect, whichever robot proposes it. A denied request
changes no role or order; it is answered and journalled with the reason.

There is always an administrator whose key never expires: the last one cannot be revoked or demoted by anyone.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Annotated, TypeAlias

import msgspec
from msgspec import Meta

from swarm_consensus.agreement.errors import SettingsError
from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.errors import nearest, try_decode
from swarm_consensus.network.keys import PrivateKey, PublicKey
from swarm_consensus.robot.identity import Person

PURPOSE = b"swarm request"
ROLES = ("viewer", "operator", "commander", "administrator")  # in ascending order
ACTIONS = {
    "look": "viewer",
    "goto": "operator",
    "route": "operator",
    "altitude": "operator",
    "behaviour": "operator",
    "formation": "operator",
    "halt": "operator",
    "resume": "operator",
    "land": "operator",
    "home": "operator",
    "task": "operator",
    "cancel": "operator",
    "redirect": "operator",
    "prioritise": "operator",
    "suspend": "operator",
    "reinstate": "operator",
    "empty": "operator",
    "close": "operator",
    "reopen": "operator",
    "free": "operator",
    "arm": "commander",
    "disarm": "commander",
    "fence": "commander",
    "release": "commander",
    "bundle": "commander",
    "grant": "administrator",
    "revoke": "administrator",
}  # the lowest role that may perform each action
DELEGATED = ("task", "cancel", "redirect", "prioritise")  # another state machine carries these out
ROBOT_ORDERS = ("suspend", "reinstate", "empty")  # concern a robot's service and its load
RELEASE = "release"  # frees the territory of a robot that is off the site
CLOSE, REOPEN, FREE = "close", "reopen", "free"
ZONE_ORDERS = (CLOSE, REOPEN, FREE)
ONCE = (*DELEGATED, RELEASE, *ZONE_ORDERS)  # their log entry carries them out, so they are no standing orders
ALWAYS = "halt"  # always safe, so it is obeyed from any known operator, even with stale roles or an expired key
DIRECT = (ALWAYS, "resume", "land", "home", "arm", "disarm")  # all that a fleet without a log takes
PEOPLE = 256  # most keys with a role; at that number a grant to a new key needs a revocation first
FORMER = 256  # revoked keys that are remembered
_LATEST = 2**44  # ms; a higher request number is no timestamp of this millennium
Key: TypeAlias = Annotated[bytes, Meta(min_length=32, max_length=32)]
Name: TypeAlias = Annotated[str, Meta(min_length=1, max_length=64)]


class Grant(msgspec.Struct, array_like=True, frozen=True, tag="grant"):
    """Assigns a role to a key, replacing any role that it has."""

    key: Key
    name: Name
    role: Annotated[str, Meta(max_length=64)]
    expires: Count = 0  # Unix time from which the key is invalid, s; 0: never


class Revoke(msgspec.Struct, array_like=True, frozen=True, tag="revoke"):
    """Removes a key's role."""

    key: Key


class Order(msgspec.Struct, array_like=True, frozen=True, tag="order"):
    """An order to all robots."""

    action: Annotated[str, Meta(max_length=64)]
    data: Annotated[bytes, Meta(max_length=1000)] = b""


class OrderToSome(Order, array_like=True, frozen=True, tag="some"):
    """An order to a subset of the robots. It has its own tag so that a version without subsets cannot obey it."""

    robots: Annotated[bytes, Meta(max_length=32)] = b""  # bitmap of roster indexes, least significant bit first


Body: TypeAlias = Grant | Revoke | Order | OrderToSome
ALL = -1  # bitmap of all robots


def addressed(order: Order) -> int:
    """Return the bitmap of the robots that an order addresses."""
    return int.from_bytes(order.robots, "little") if isinstance(order, OrderToSome) else ALL


def concerns(order: Order, robot: int) -> bool:
    """Return whether an order addresses a robot."""
    return bool(addressed(order) >> robot & 1)


class Request(msgspec.Struct, array_like=True, frozen=True):
    """A signed request."""

    author: Key
    number: Annotated[int, Meta(ge=1, le=2**53)]  # increases with each request of the author
    body: bytes
    signature: Annotated[bytes, Meta(min_length=64, max_length=64)]


class Ruling(msgspec.Struct, array_like=True, frozen=True):
    """The decision on a request, as the journal records it."""

    index: int
    author: str  # name, or the fingerprint of an unknown key
    action: str
    allowed: bool
    why: str  # '' if allowed


class StandingOrder(msgspec.Struct, array_like=True, frozen=True):
    """An allowed order with its log index and author."""

    index: int
    author: bytes
    order: Order | OrderToSome


class _RolesState(msgspec.Struct, array_like=True):
    people: dict[bytes, Person]
    numbers: dict[bytes, int]
    standing: StandingOrder | None
    former: dict[bytes, str]
    floor: int = 0  # absent up to version 0.2.0


_encoder = msgspec.msgpack.Encoder()
_request_decoder = msgspec.msgpack.Decoder(Request)
_body_decoder: msgspec.msgpack.Decoder[Body] = msgspec.msgpack.Decoder(Body)
_ruling_decoder = msgspec.msgpack.Decoder(Ruling)
_state_decoder = msgspec.msgpack.Decoder(_RolesState)


def sign(key: PrivateKey, number: int, body: Body, swarm: bytes) -> bytes:
    """Sign and encode a request for a swarm."""
    packed = _encoder.encode(body)
    signature = key.sign(PURPOSE, _covered(swarm, number, packed))
    return _encoder.encode(Request(key.public.raw, number, packed, signature))


def ruling_of(answer: bytes) -> Ruling:
    """Decode a ruling."""
    return _ruling_decoder.decode(answer)


def body_of(request: Request) -> Body | None:
    """Decode a request's body; return None if it is malformed."""
    return try_decode(_body_decoder, request.body)


def includes(role: str, least: str) -> bool:
    """Return whether `role` is `least` or higher."""
    return role in ROLES and ROLES.index(role) >= ROLES.index(least)


def _covered(swarm: bytes, number: int, body: bytes) -> bytes:
    return _encoder.encode((swarm, number, body))


class Roles:
    """The replicated register of operators and their roles.

    Parameters
    ----------
    founders
        Initial roles by public key, the same on all robots.
    swarm
        A name that is unique among swarms with the same operators.
    sense
        Returns why an order is infeasible, or ''. Must be the same on all robots.

    Raises
    ------
    SettingsError
        If a role does not exist, or no founder is an administrator whose key never expires.
    """

    def __init__(
        self, founders: Mapping[bytes, Person], swarm: bytes, sense: Callable[[Order], str] = lambda _: ""
    ) -> None:
        problems = [
            f"{each.name}: role '{each.role}' does not exist{nearest(each.role, ROLES)}"
            for each in founders.values()
            if each.role not in ROLES
        ]
        self.people = dict(sorted(founders.items()))
        if not self._permanent(self.people):
            problems.append("no founder is an administrator whose key never expires: nobody could ever change a role")
        if problems:
            raise SettingsError(problems)
        # given a name and an expiry time, returns why the key is invalid in log time, or ''
        self.expired: Callable[[str, int], str] = lambda name, _: (
            f"the key of {name} expires, and nothing tells the time"
        )
        # given a request number, returns why the request does not belong to this log, or ''
        self.outdated: Callable[[int], str] = lambda _: ""
        self.title: Callable[[Order], str] = lambda order: order.action  # names an order in its ruling
        self.standing: StandingOrder | None = None
        self.numbers: dict[bytes, int] = {}  # highest request number of each key
        self._former: dict[bytes, str] = {}  # names of revoked operators
        self._floor = 0  # highest request number of a forgotten key; new keys start above it
        self._swarm, self._sense = swarm, sense

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply or deny a request; return the encoded ruling."""
        request = try_decode(_request_decoder, command)
        if request is None:
            return _encoder.encode(Ruling(index, "", "", False, "bytes that are no request"))
        body = try_decode(_body_decoder, request.body)
        if body is None:
            return _encoder.encode(
                Ruling(index, self.called(request.author), "", False, "a request that can't be read")
            )
        action = body.action if isinstance(body, Order) else "grant" if isinstance(body, Grant) else "revoke"
        why = self._objection(request, action) or self._carry_out(index, request.author, body)
        title = self.title(body) if isinstance(body, Order) else action
        return _encoder.encode(Ruling(index, self.called(request.author), title, not why, why))

    def may(self, author: bytes, action: str) -> str:
        """Return why the applied roles do not permit a key an action, or ''."""
        person, least = self.people.get(author), ACTIONS.get(action)
        if person is None:
            return f"key {self.called(author)} has no role"
        if least is None:  # stored logs have rulings from before these actions existed
            return f"action '{action}' does not exist{nearest(action, ACTIONS.keys() - {*ONCE, *ROBOT_ORDERS})}"
        if not includes(person.role, least):
            return f"{person.name} is {person.role}, '{action}' takes {least}"
        return self.expired(person.name, person.expires) if person.expires and action != ALWAYS else ""

    def is_signed(self, request: Request) -> bool:
        """Return whether a request was signed by its author for this swarm."""
        covered = _covered(self._swarm, request.number, request.body)
        return PublicKey(request.author).verify(PURPOSE, covered, request.signature)

    def commanders(self) -> list[PublicKey]:
        """Return the keys that may sign bundles."""
        return [PublicKey(key) for key in self.people if not self.may(key, "bundle")]

    def called(self, author: bytes) -> str:
        """Return the name of a key's owner, or the fingerprint of an unknown key."""
        person = self.people.get(author)
        if person is None and author in self._former:
            return f"{self._former[author]} (dismissed)"
        return person.name if person else PublicKey(author).fingerprint

    def _objection(self, request: Request, action: str) -> str:
        """Return why a request is not authorised, or ''. An authentic request consumes its number either way."""
        if request.author not in self.people and request.author not in self.numbers:
            return f"key {self.called(request.author)} is not known"
        if not self.is_signed(request):
            return "the signature does not fit; something was altered, or meant for another swarm"
        used = self.numbers.get(request.author, 0)
        if request.number <= used:
            return f"request number {request.number} was used already, the newest is {used}"
        self.numbers[request.author] = request.number
        return self.may(request.author, action) or ("" if action == ALWAYS else self.outdated(request.number))

    def _carry_out(self, index: int, author: bytes, body: Body) -> str:
        if isinstance(body, Grant):
            return self._grant(index, body)
        if isinstance(body, Revoke):
            return self._revoke(body)
        if body.action in ("grant", "revoke"):
            return f"'{body.action}' is no order to robots"
        why = self._sense(body)
        if not why and body.action not in ONCE:
            self.standing = StandingOrder(index, author, body)
        return why

    def _grant(self, index: int, grant: Grant) -> str:
        if grant.role not in ROLES:
            return f"role '{grant.role}' does not exist{nearest(grant.role, ROLES)}"
        if any(person.name == grant.name and key != grant.key for key, person in self.people.items()):
            return f"the name {grant.name} is that of another key"
        if grant.key not in self.people and len(self.people) >= PEOPLE:
            return f"{len(self.people)} keys have a role, which is the limit: revoke one first"
        if self._floor:
            self.numbers.setdefault(grant.key, self._floor)
        person = Person(grant.name, grant.role, grant.expires, index)
        return self._replace({**self.people, grant.key: person})

    def _revoke(self, revoke: Revoke) -> str:
        if revoke.key not in self.people:
            return f"key {self.called(revoke.key)} has no role"
        # record a number even if the key never made a request, so that it counts as revoked rather than unknown
        self.numbers.setdefault(revoke.key, 0)
        name = self.people[revoke.key].name
        refused = self._replace({key: person for key, person in self.people.items() if key != revoke.key})
        if not refused:
            self._former[revoke.key] = name
            self._forget()
        return refused

    def _forget(self) -> None:
        """Forget the revoked key that was used longest ago, if there are too many. Its requests stay used."""
        former = [key for key in self._former if key not in self.people]
        if len(former) > FORMER:
            key = min(former, key=lambda each: (self.numbers[each], each))
            self._floor = max(self._floor, min(self.numbers.pop(key), _LATEST))
            del self._former[key]

    def _replace(self, people: dict[bytes, Person]) -> str:
        if not self._permanent(people):
            return "that would leave no administrator whose key never expires"
        self.people = dict(sorted(people.items()))
        return ""

    @staticmethod
    def _permanent(people: Mapping[bytes, Person]) -> bool:
        return any(person.role == "administrator" and not person.expires for person in people.values())

    def snapshot(self) -> bytes:
        """Serialise the operators, request numbers, latest order and names of revoked operators."""
        numbers, former = dict(sorted(self.numbers.items())), dict(sorted(self._former.items()))
        return _encoder.encode(_RolesState(self.people, numbers, self.standing, former, self._floor))

    def restore(self, state: bytes) -> None:
        """Load a snapshot."""
        found = msgspec.structs.astuple(_state_decoder.decode(state))
        self.people, self.numbers, self.standing, self._former, self._floor = found
