"""What people told the swarm to do, as a machine behind the log: signed requests, each ruled on once; the journal.

The session of a client is its key: requests of one author are numbered, and one that comes again, whoever brings it, is
answered with the ruling that it had and changes nothing. What is in force is kept by what it is about, so that a robot
that was away carries out the newest of each kind and not all that was said meanwhile.

What is in force follows from the log alone, and not from who heard what when. An order that restrains robots counts
until another lifts it, whatever becomes of its author. One that lets them move counts only while its author may give
it: with his role it lapses for all, also for those who carry it out, and what was in force before it is so again.
For each robot the newest order counts that is for it.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Mapping, Sequence
from hashlib import sha256
from typing import Annotated

import msgspec
from msgspec import Meta

from swarm_consensus.agreement.activation import Announce
from swarm_consensus.agreement.clocks import Clocks
from swarm_consensus.agreement.people import Person
from swarm_consensus.agreement.raft.messages import Count, Member
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.systems.operators.roles import (
    ALWAYS,
    Order,
    OrderToSome,
    Request,
    Roles,
    Ruling,
    StandingOrder,
    addressed,
    body_of,
    concerns,
    ruling_of,
)

ABOUT = {
    "goto": "goal",
    "behaviour": "behaviour",
    "formation": "behaviour",
    "halt": "motion",
    "resume": "motion",
    "land": "motion",
    "home": "motion",
    "arm": "arming",
    "disarm": "arming",
    "fence": "fence",
}  # what an action is about: a newer one about the same stands in its place
RESTRAINTS = {ALWAYS, "land", "disarm", "fence"}
MOST = 10_000  # lines of the journal; when it is full nothing is allowed any more
STRANGERS = 100  # of them about keys without a role, and false bundles: so a flood of these does not fill it
BUNDLE = "bundle"  # the action of lines about bundles
KEPT = 16  # rulings for each author: every robot that hears a request brings it, some long after the others
REAL, LATE = 10**12, 5000  # ms: a number beyond the first is a time; by how much a station's clock may be behind
STATE_S = 30  # s, between two statements of a robot's clock, where keys expire
CLOCKS = 3  # of which one statement each is enough where many robots share several logs
EARLIER = 60_000  # ms: what was signed so long before a log began is of another, with the same people and name
UNPROVEN = "(unproven)"  # who wants a bundle that no commander's signature vouches for


class Brought(msgspec.Struct, array_like=True, frozen=True):
    """A request as a robot put it into the log; or only the time by its clock."""

    robot: Member
    tick: Count  # of its clock
    request: Annotated[bytes, Meta(max_length=1000)]  # as `roles.sign` made it; b'': there is none


class JournalLine(msgspec.Struct, array_like=True, frozen=True):
    """A line of the journal: who asked for what, when, and what was said to it."""

    index: int  # of the entry
    tick: int  # at which a robot brought it
    robot: int  # which one
    number: int  # of the author's requests
    ruling: Ruling


class _Ruled(msgspec.Struct, array_like=True, frozen=True):
    """A request of an author, and its ruling."""

    number: int
    digest: bytes  # of the request
    ruling: bytes


_People = dict[bytes, tuple[_Ruled, ...]]
_State = tuple[bytes, _People, dict[str, StandingOrder], list[bytes], int, tuple[dict[int, int], int | None]]
_encoder = msgspec.msgpack.Encoder()
_brought_decoder = msgspec.msgpack.Decoder(Brought)
_request_decoder = msgspec.msgpack.Decoder(Request)
_line_decoder = msgspec.msgpack.Decoder(JournalLine)
_state_decoder: msgspec.msgpack.Decoder[_State] = msgspec.msgpack.Decoder(_State)


def _key(about: str, order: Order) -> str:
    """Return under what an order is in force."""
    return f"{about} {order.robots.hex()}" if isinstance(order, OrderToSome) else about


def _about(key: str) -> str:
    return key.partition(" ")[0]


def _in_force(orders: Sequence[StandingOrder]) -> list[StandingOrder]:
    """Return those that are the newest ones for some robot, of orders about one thing in the order of the log."""
    found, told = [], 0
    for each in reversed(orders):
        if addressed(each.order) & ~told:
            found.append(each)
            told |= addressed(each.order)
    return found[::-1]


def bring(robot: int, tick: int, request: bytes) -> bytes:
    """Return a request as a command of the machine."""
    return _encoder.encode(Brought(robot, tick, request))


def read_request(data: bytes) -> Request | None:
    """Return a signed request, whose signature nobody has looked at, or None if it is none."""
    try:
        return _request_decoder.decode(data)
    except UNREADABLE:
        return None


def read_brought(command: bytes) -> Brought | None:
    """Return what a robot put into the log, or None if it is none."""
    try:
        return _brought_decoder.decode(command)
    except UNREADABLE:
        return None


def halt_of(command: bytes) -> Request | None:
    """Return the request to halt that a command brings, whose signature nobody has looked at, or None."""
    brought = read_brought(command)
    request = None if brought is None else read_request(brought.request)
    body = None if request is None else body_of(request)
    return request if isinstance(body, Order) and body.action == ALWAYS else None


def read_line(data: bytes) -> JournalLine | None:
    """Return a line of the journal, or None if it is none."""
    try:
        return _line_decoder.decode(data)
    except UNREADABLE:
        return None


class Commands:
    """The register of people, what is in force, and the journal.

    Parameters
    ----------
    founders
        Who has which role at the beginning.
    swarm
        For which requests are signed.
    sense
        Says why an order can't be carried out by anybody, or '', given what is in force; the same on all robots.
    most
        Lines that the journal takes.
    count
        Robots in the swarm.
    rate
        Ticks of their clocks in a second; tick 0 is the beginning of 1970.
    """

    def __init__(
        self,
        founders: Mapping[bytes, Person],
        swarm: bytes,
        sense: Callable[[Order, Mapping[str, StandingOrder]], str] = lambda *_: "",
        most: int = MOST,
        count: int = 1,
        rate: int = 20,
    ) -> None:
        self.roles = Roles(founders, swarm, lambda order: self._past(order) or sense(order, self.standing))
        self.roles.expired, self.roles.outdated = self._expired, self._outdated
        self.clocks = Clocks(count)
        self._rate = rate
        self._stated: int | None = None  # s since 1970: of the request that is ruled on now
        self._brought = 0  # tick at which a robot heard it first
        self._heard = 0  # the same, or when it was signed, if that was earlier
        self._author = ""  # name of whose it is
        self._began = math.inf  # first tick of all lines of the journal
        self.standing: dict[str, StandingOrder] = {}  # what is in force, by what it is about and for whom (`_key`)
        self.lapsed: list[tuple[str, StandingOrder, str]] = []  # since somebody looked: about what, and why
        # by what it is about: the newest of each author for each robot, in the order of the log
        self._given: dict[str, list[StandingOrder]] = {}
        self._sense = sense
        self.lines: list[bytes] = []  # of the journal
        self._newest: dict[str, JournalLine] = {}  # by what it is about: the allowed one that was heard last
        self.strangers = 0  # lines about keys without a role, and about bundles that were refused
        self._ruled: _People = {}  # by author: the newest ones
        self._written: set[str] = set()  # why bundles were refused, each written down once
        self._most = most

    def apply(self, index: int, command: bytes) -> bytes:
        """Rule on a request, unless that was done before."""
        answer = self._rule(index, command)
        self._weigh()
        return answer

    def shorten(self, command: bytes, waiting: Iterable[bytes]) -> bytes:
        """Return a command without its request if that was ruled on, or is in an entry that waits to be.

        Every robot that hears a request brings it. What is left of the others' says as much: what time they have.
        """
        brought = read_brought(command)
        request = None if brought is None or not brought.request else read_request(brought.request)
        if brought is None or request is None:
            return command
        digest = sha256(brought.request).digest()
        ruled = any(each.digest == digest for each in self._ruled.get(request.author, ()))
        if ruled or any(brought.request in entry for entry in waiting):
            return bring(brought.robot, brought.tick, b"")
        return command

    def _weigh(self) -> None:
        """Find what is in force."""
        for about, orders in list(self._given.items()):
            counting = []
            for each in orders:
                action = each.order.action
                why = "" if action in RESTRAINTS else self.roles.may(each.author, action)
                if why:
                    self.lapsed.append((about, each, why))
                else:
                    counting.append(each)
            self._given[about] = counting if len(counting) == len(orders) else self._fitting(about, counting)
            before = {key: each for key, each in self.standing.items() if _about(key) == about}
            now = {_key(about, each.order): each for each in _in_force(self._given[about])}
            if now != before:
                self.standing = {key: each for key, each in self.standing.items() if key not in before} | now

    def _fitting(self, about: str, orders: list[StandingOrder]) -> list[StandingOrder]:
        """Leave out orders that would come back, and don't fit to what was ordered since."""
        kept = list(orders)
        while True:
            back = [each for each in _in_force(kept) if each not in self.standing.values()]
            vain = [each for each in back if self._sense(each.order, self.standing)]
            if not vain:
                return kept
            kept = [each for each in kept if each not in vain]

    def standing_of(self, robot: int) -> dict[str, StandingOrder]:
        """Return what is in force for a robot, a place in the roster, by what it is about."""
        found: dict[str, StandingOrder] = {}
        for key, each in sorted(self.standing.items(), key=lambda pair: pair[1].index):
            if concerns(each.order, robot):
                found[_about(key)] = each
        return found

    def subject(self, command: bytes) -> bytes:
        """Return what a command is about: of several about the same the first one is enough."""
        brought = read_brought(command)
        if brought is None or brought.request:
            return command if brought is None else brought.request
        return b"time %d %d" % (brought.robot % CLOCKS, brought.tick // (STATE_S * self._rate))

    def hurries(self, command: bytes) -> bool:
        """Tell whether robots are to know of a command before it is settled: a halt waits for nobody."""
        return halt_of(command) is not None

    def _rule(self, index: int, command: bytes) -> bytes:
        brought = read_brought(command)
        if brought is not None:
            self.clocks.state(brought.robot, brought.tick // self._rate)
            if not brought.request:
                return b""
        request = None if brought is None else read_request(brought.request)
        if brought is None or request is None:
            return _encoder.encode(Ruling(index, "", "", False, "bytes that are no request"))
        ruled, digest = self._ruled.get(request.author, ()), sha256(brought.request).digest()
        for each in ruled:
            if each.digest == digest:
                return each.ruling
        if self._full:
            return _encoder.encode(Ruling(index, "", "", False, self._full))
        outsider = request.author not in self.roles.people  # nobody knows the key, or its owner was dismissed
        self._stated, self._brought, self._heard = brought.tick // self._rate, brought.tick, brought.tick
        if request.number > REAL:  # a true station's: ms since 1970, when it was signed or later
            self._heard = min(brought.tick, (request.number + LATE) * self._rate // 1000)
        self._author = self.roles.called(request.author)
        answer = self.roles.apply(index, brought.request)  # also uses up the number of who was dismissed
        self._stated = None
        if outsider and self.strangers >= STRANGERS:
            why = "the key has no role, and the journal holds enough lines about such keys"
            return _encoder.encode(Ruling(index, "", "", False, why))
        self.strangers += outsider
        ruling = ruling_of(answer)
        if self.roles.numbers.get(request.author) == request.number and "used already" not in ruling.why:
            self._ruled[request.author] = (*ruled, _Ruled(request.number, digest, answer))[-KEPT:]
        self._write(JournalLine(index, brought.tick, brought.robot, request.number, ruling))
        standing = self.roles.standing
        if ruling.allowed and standing is not None and standing.index == index and ruling.action in ABOUT:
            about = ABOUT[ruling.action]
            given = [*self._given.get(about, []), standing]
            own = _in_force([each for each in given if each.author == standing.author])
            self._given[about] = [each for each in given if each.author != standing.author or each in own]
        return answer

    def bundle(self, index: int, announced: Announce, proven: bool, why: str) -> str:
        """Write down what was ruled on the announcement of a bundle; return why none may be allowed, or ''.

        Parameters
        ----------
        index
            Of the entry.
        announced
            What a robot brought.
        proven
            Whether a commander vouches for it.
        why
            It is refused, or ''.
        """
        if self._full:
            return self._full
        if why:
            if why in self._written or self.strangers >= STRANGERS:
                return ""
            self._written.add(why)
            self.strangers += 1
        manifest = announced.manifest
        who = self.roles.called(manifest.commander) if proven else UNPROVEN
        ruling = Ruling(index, who, BUNDLE, not why, why)
        self._write(JournalLine(index, announced.tick, announced.robot, manifest.number, ruling))
        return ""

    def _past(self, order: Order) -> str:
        """Say who gave a newer order about the same, or ''.

        A robot that is cut off keeps what it heard, and brings it when it is back: maybe long after a halt. What one
        person orders is in the order of its numbers already, whatever the clocks of robots say.
        """
        about = ABOUT.get(order.action)
        newest = self._newest.get(about or "")
        if newest is None or newest.tick <= self._heard or order.action == ALWAYS:
            return ""
        if newest.ruling.author == self._author:
            return ""
        return f"{newest.ruling.author} ordered '{newest.ruling.action}' since: give it anew"

    def _outdated(self, number: int) -> str:
        """Say that a request was signed long before this log began, or ''.

        Its number is the time. Somebody kept it from the air when the same people had a swarm of the same name.
        """
        if number <= REAL or (number + EARLIER) * self._rate // 1000 >= min(self._began, self._brought):
            return ""
        return "it was signed before this log began: give it anew"

    def _write(self, line: JournalLine) -> None:
        """Add a line to the journal."""
        self.lines.append(_encoder.encode(line))
        self._note(line)

    def _note(self, line: JournalLine) -> None:
        """Keep the order about each thing that was heard last of all that were allowed, or its author's next one."""
        self._began = min(self._began, line.tick)
        about = ABOUT.get(line.ruling.action)
        if about is not None and line.ruling.allowed:
            known = self._newest.setdefault(about, line)
            newer = line.tick > known.tick or line.ruling.author == known.ruling.author
            self._newest[about] = line if newer else known

    @property
    def _full(self) -> str:
        """Why nothing is allowed any more, or ''."""
        lines = len(self.lines)
        return f"the journal is full: it holds {lines} lines" if lines >= self._most else ""

    def _expired(self, name: str, expires: int) -> str:
        now = self.clocks.now or 0
        return self.clocks.objection(name, expires, now if self._stated is None else self._stated)

    @property
    def asks_time(self) -> bool:
        """Whether anybody has a key that expires, so that robots are to state the time."""
        return any(person.expires for person in self.roles.people.values())

    def ruling(self, author: bytes, number: int) -> Ruling | None:
        """Return what was said to a request, if that is still known."""
        return next((ruling_of(each.ruling) for each in self._ruled.get(author, ()) if each.number == number), None)

    def brought(self, index: int) -> int:
        """Return the tick at which a robot heard what it brought into an entry; -1: the journal has no such line."""
        lines = (read_line(line) for line in reversed(self.lines))
        return next((line.tick for line in lines if line is not None and line.index == index), -1)

    def snapshot(self) -> bytes:
        """Return all."""
        ruled = dict(sorted(self._ruled.items()))
        standing = {  # the newest by what it is about alone, as 0.1.0 has it; those before it with their index
            about if each is orders[-1] else f"{about} {each.index}": each
            for about, orders in sorted(self._given.items())
            for each in orders
        }
        return _encoder.encode(
            (self.roles.snapshot(), ruled, standing, self.lines, self.strangers, self.clocks.snapshot())
        )

    def restore(self, state: bytes) -> None:
        """Go to a state."""
        roles, self._ruled, standing, self.lines, self.strangers, clocks = _state_decoder.decode(state)
        self.roles.restore(roles)
        self.clocks.restore(clocks)
        self._given, self.standing = {}, {}
        for name, each in sorted(standing.items(), key=lambda pair: pair[1].index):
            self._given.setdefault(_about(name), []).append(each)
        self._weigh()
        self._written, self._newest, self._began = set(), {}, math.inf
        for line in filter(None, map(read_line, self.lines)):
            self._note(line)
            if line.ruling.action == BUNDLE and not line.ruling.allowed:
                self._written.add(line.ruling.why)
