"""Replicated state machine for operator orders: rules once on each signed request and keeps the journal.

A client's session is its key. Each author numbers its requests; a duplicate, whichever robot proposes it, gets the
original ruling and changes nothing. Orders in force are kept by subject (`ABOUT`), so a robot that reconnects executes
only the newest order of each subject that addresses it.

The orders in force depend on the log alone, not on when a robot received them. An order that restrains robots stays in
force until another lifts it, even if its author is revoked. An order that lets robots move is valid only while its
author has the role: it then lapses for all robots, including those executing it, and the previous order applies again.

The state holds the newest lines of the journal and a checkpoint of all older ones, so it never fills up. Each robot
keeps the older lines on its own disk (`audit_log`).
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from hashlib import sha256
from typing import Annotated, Protocol

import msgspec
from msgspec import Meta
from msgspec.structs import replace

from swarm_consensus.agreement.activation import Announce
from swarm_consensus.agreement.clocks import Clocks
from swarm_consensus.agreement.raft.messages import Count, Member
from swarm_consensus.agreement.renumbering import Renumbering
from swarm_consensus.errors import try_decode
from swarm_consensus.robot.failures import INTERNAL_ERROR
from swarm_consensus.robot.identity import Person
from swarm_consensus.systems.operators.merkle_journal import ORIGIN, JournalCheckpoint
from swarm_consensus.systems.operators.order_syntax import (
    FleetLimits,
    OrderValidator,
    TerritoryRelease,
    ZoneArgs,
    args_of,
    renumbered,
)
from swarm_consensus.systems.operators.roles import (
    ALWAYS,
    CLOSE,
    DELEGATED,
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
from swarm_consensus.systems.operators.zone_orders import ZoneOrders

MOTION = {"goal", "altitude", "behaviour"}  # subjects of `ABOUT` that a landing ends
ABOUT = {
    "goto": "goal",
    "route": "goal",
    "altitude": "altitude",
    "behaviour": "behaviour",
    "formation": "behaviour",
    "halt": "motion",
    "resume": "motion",
    "land": "motion",
    "home": "motion",
    "arm": "arming",
    "disarm": "arming",
    "fence": "fence",
    "suspend": "suspension",
    "reinstate": "reinstatement",  # it ends older orders for good, so a later `suspend` must not replace it
    "empty": "deck",
}  # subject of each action: a newer order replaces an older one with the same subject
RESTRAINTS = {ALWAYS, "land", "disarm", "fence", "suspend"}
MOST = 1000  # journal lines in memory, from which the robot writes its audit log
SHIPPED = 16  # those in a snapshot; few, because a returning robot stays stopped until it has received it
FULL = 10_000  # journal lines at which versions up to 0.2.0 denied every request
STRANGERS = 100  # lines a day about keys without a role and invalid bundles, so that a flood cannot displace others
DAY = 86_400  # s
NEVER = 2**63 - 1  # tick
BUNDLE = "bundle"  # action of journal lines about bundles
KEPT = 16  # rulings kept per author: every robot that receives a request proposes it, some much later than others
REAL, LATE = 10**12, 5000  # ms: a request number above REAL is a timestamp; a station's clock may be LATE behind
STATE_S = 30  # s between two clock reports of a robot, if any key expires
CLOCKS = 3  # with several logs, robots form this many groups, and one clock report per group suffices
EARLIER = 60_000  # ms: a request signed this long before the log began belongs to an earlier swarm of the same name
UNEXPLAINED = "it does not suit the world file"  # for an objection without a reason
UNPROVEN = "(unproven)"  # author shown for a bundle without a valid commander signature


class OrderDelegate(Protocol):
    """Carries out the `DELEGATED` orders in another state machine of the same log."""

    def prepare(self, order: Order) -> bool:
        """Do this tick's share of a long check, and return whether `objection` fits into a tick now."""

    def objection(self, order: Order) -> str:
        """Return why the proposing robot finds an order impossible, or ''. Robots may differ in this."""

    def checked(self, order: Order) -> int | None:
        """Return how much of the delegate's history that objection covers; None if this robot must not propose yet."""

    def title(self, order: Order) -> str:
        """Return the action and its subject, for the journal."""

    def carry_out(self, index: int, order: Order, tick: int, checked: int | None) -> str:
        """Apply an authorised order that was received at `tick`, in the log entry `index`; return any refusal."""


class NoDelegate:
    """Denies every delegated order. Its objection is stored, so a replay with another world file denies it too."""

    def prepare(self, order: Order) -> bool:
        return True

    def objection(self, order: Order) -> str:
        return f"this swarm takes no '{order.action}': its world file needs mission.behaviour: tasks"

    def checked(self, order: Order) -> int | None:
        return 0

    def title(self, order: Order) -> str:
        return order.action

    def carry_out(self, index: int, order: Order, tick: int, checked: int | None) -> str:
        return self.objection(order)


class Brought(msgspec.Struct, array_like=True, frozen=True):
    """A request as a robot proposed it to the log, or only a report of that robot's clock."""

    robot: Member
    tick: Count  # by the robot's clock
    request: Annotated[bytes, Meta(max_length=1000)]  # from `roles.sign`; b'' for a clock report


class BroughtWithFleet(Brought, array_like=True, frozen=True):
    """The same with the proposer's roster, if the log has another. Orders are judged by the one stated last."""

    fleet: FleetLimits | None = None


class Objection(msgspec.Struct, array_like=True, frozen=True):
    """Why the proposing robot finds an order impossible (`feasibility`, `world_objections`).

    The log stores the reason instead of deriving it. Every robot therefore rules alike whatever its map shows, also
    when it replays the log with another world file, and entries of earlier versions keep their rulings.
    """

    why: Annotated[str, Meta(max_length=1000)]  # empty if the entry has no room for it
    fence: Count = 0  # log index of the geofence that it rests on; 0: it holds with any
    rests_on_mission: bool = False  # it holds only while no order sends all robots to another goal


class BroughtWithObjection(BroughtWithFleet, array_like=True, frozen=True):
    """The same for an order that is to be denied."""

    objection: Objection | None = None


class BroughtChecked(BroughtWithObjection, array_like=True, frozen=True):
    """The same for a delegated order without an objection; see `OrderDelegate.checked`."""

    checked: Count | None = None


class JournalLine(msgspec.Struct, array_like=True, frozen=True):
    """A journal line: the ruling on a request, and when and through which robot the request arrived."""

    index: int  # of the log entry
    tick: int  # at which the robot received the request
    robot: int  # index of the proposing robot
    number: int  # the author's request number; 0: an event that nobody has requested, see `Commands.record`
    ruling: Ruling


class _Ruled(msgspec.Struct, array_like=True, frozen=True):
    """A request and its cached ruling."""

    number: int
    digest: bytes  # of the request
    ruling: bytes


_Rulings = dict[bytes, tuple[_Ruled, ...]]


class _Summary(msgspec.Struct, array_like=True):
    """What versions up to 0.2.0 derived from the complete journal, and what they lacked."""

    before: JournalCheckpoint
    proposers: list[int | None]
    newest: dict[str, JournalLine]
    began: int
    arrived: dict[int, int]
    written: list[str]
    day: int
    fleet: FleetLimits | None


class _CommandsState(msgspec.Struct, array_like=True):
    roles: bytes
    ruled: _Rulings
    standing: dict[str, StandingOrder]
    lines: list[bytes]
    strangers: int
    clocks: tuple[dict[int, int], int | None]
    summary: _Summary | None = None
    zones: ZoneOrders | None = None  # absent until there is such an order


_encoder = msgspec.msgpack.Encoder()
_brought_decoder = msgspec.msgpack.Decoder(BroughtChecked)
_request_decoder = msgspec.msgpack.Decoder(Request)
_line_decoder = msgspec.msgpack.Decoder(JournalLine)
_state_decoder = msgspec.msgpack.Decoder(_CommandsState)


def unchecked(error: Exception) -> str:
    """Return the denial of an order whose check has raised. It is the same on every robot."""
    return f"it cannot be checked: {INTERNAL_ERROR}, {type(error).__name__}"


def _unrecorded(index: int, why: str) -> bytes:
    """Return the denial of the log entry `index` that gets no line in the journal."""
    return _encoder.encode(Ruling(index, "", "", False, why))


def _key(about: str, order: Order) -> str:
    """Return the key of an order in `Commands.standing`."""
    return f"{about} {order.robots.hex()}" if isinstance(order, OrderToSome) else about


def _about(key: str) -> str:
    return key.partition(" ")[0]


def _in_force(orders: Sequence[StandingOrder]) -> list[StandingOrder]:
    """Of orders with one subject, in log order, return those that are the newest for at least one robot."""
    found, covered = [], 0
    for each in reversed(orders):
        if addressed(each.order) & ~covered:
            found.append(each)
            covered |= addressed(each.order)
    return found[::-1]


def bring(
    robot: int,
    tick: int,
    request: bytes,
    fleet: FleetLimits | None = None,
    objection: Objection | None = None,
    checked: int | None = None,
) -> bytes:
    """Encode a request as a state machine command."""
    if objection is not None:
        return _encoder.encode(BroughtWithObjection(robot, tick, request, fleet, objection))
    if checked is not None:
        return _encoder.encode(BroughtChecked(robot, tick, request, fleet, None, checked))
    return _encoder.encode(BroughtWithFleet(robot, tick, request, fleet) if fleet else Brought(robot, tick, request))


def read_request(data: bytes) -> Request | None:
    """Decode a signed request without verifying it; return None if it is malformed."""
    return try_decode(_request_decoder, data)


def read_brought(command: bytes) -> BroughtChecked | None:
    """Decode a state machine command; return None if it is malformed."""
    return try_decode(_brought_decoder, command)


def halt_of(data: bytes) -> tuple[Request, Order] | None:
    """Decode a signed request without verifying it; return None unless it is a halt."""
    request = read_request(data)
    body = None if request is None else body_of(request)
    return (request, body) if request is not None and isinstance(body, Order) and body.action == ALWAYS else None


def read_line(data: bytes) -> JournalLine | None:
    """Decode a journal line; return None if it is malformed."""
    return try_decode(_line_decoder, data)


class Commands:
    """The role register, the orders in force, and the journal.

    Parameters
    ----------
    founders
        Initial roles by public key.
    swarm
        Swarm name that signatures cover.
    sense
        Rejects infeasible orders; None accepts all. Its world file counts only for entries of 0.6.0 and earlier.
    most
        Journal lines that are held in memory.
    count
        Number of robots, until a robot states the fleet.
    rate
        Ticks per second; tick 0 is the Unix epoch.
    """

    def __init__(
        self,
        founders: Mapping[bytes, Person],
        swarm: bytes,
        sense: OrderValidator | None = None,
        most: int = MOST,
        count: int = 1,
        rate: int = 20,
    ) -> None:
        self.roles = Roles(founders, swarm, self._denial)
        self.roles.expired = self._expired
        self.roles.outdated = self._outdated
        self.delegate: OrderDelegate = NoDelegate()
        self.roles.title = self._title
        self.clocks = Clocks(count)
        self._count = count
        self._rate = rate
        self.fleet: FleetLimits | None = None  # as last stated; None in a log that only older versions have written to
        self._stated: int | None = None  # Unix time of the request being ruled on, s
        self._brought = 0  # tick at which a robot first received it
        self._received = 0  # the same, or the tick of signing if that is earlier
        self._signed = 0  # the same without the allowance for a station whose clock is behind
        self._author = ""  # name of its author
        self._index = 0  # of its log entry
        self._objection: Objection | None = None  # of the robot that proposed it
        self._checked: int | None = None  # likewise
        self._began = NEVER  # earliest tick in the journal
        self.standing: dict[str, StandingOrder] = {}  # orders in force, by subject and addressees (`_key`)
        self.lapsed: list[tuple[str, StandingOrder, str]] = []  # subject, order and reason; the reader clears it
        self.released: list[tuple[TerritoryRelease, int]] = []  # with the tick of reception; the reader clears it
        self.zones = ZoneOrders()
        # by subject: each author's newest order for each robot, in log order
        self._given: dict[str, list[StandingOrder]] = {}
        self._arrived: dict[int, int] = {}  # by log index of those orders: tick at which a robot received it
        self._sense = sense
        self._first_fleet = None if sense is None else sense.fleet
        self.lines: list[bytes] = []  # the end of the journal
        self.before = ORIGIN  # the rest of it
        self.proposers: list[int | None] = []  # of `lines`, by the current roster; None if it was removed
        self._newest: dict[str, JournalLine] = {}  # by subject: the allowed order that was received last
        self.strangers = 0  # lines about keys without a role and about rejected bundles, on `_day`
        self._day = 0
        self._ruled: _Rulings = {}  # the latest rulings, by author
        self._written: set[str] = set()  # reasons for rejecting bundles; each is journalled once a day
        self._most = most

    def apply(self, index: int, command: bytes) -> bytes:
        """Rule on a request, or return its earlier ruling."""
        answer = self._rule(index, command)
        self._update_standing()
        return answer

    @property
    def count(self) -> int:
        """The number of rulings since the log began."""
        return self.before.count + len(self.lines)

    def is_flooded(self, tick: int) -> bool:
        """Return whether the journal takes no more lines about keys without a role on the day of a tick."""
        return self.strangers >= STRANGERS and not self._is_new_day(tick)

    def _is_new_day(self, tick: int) -> bool:
        return self.fleet is not None and tick // self._rate // DAY not in (self._day, self._day - 1)

    def _count_stranger(self, tick: int) -> bool:
        """Count a line about a key without a role or a rejected bundle; return False if the day has had enough."""
        if self.is_flooded(tick):
            return False
        if self._is_new_day(tick):
            self._day = tick // self._rate // DAY
            self.strangers = 0
            self._written = set()
        self.strangers += 1
        return True

    def _title(self, order: Order) -> str:
        if isinstance(args := args_of(order), TerritoryRelease):
            return f"{order.action} {args.robot} {args.claim}"
        if isinstance(args, ZoneArgs):
            return args.title(order.action)
        return self.delegate.title(order) if order.action in DELEGATED else order.action

    def _denial(self, order: Order) -> str:
        """Return why an authorised order is denied, or ''."""
        objection = self._objection
        if order.action in DELEGATED:
            if isinstance(order, OrderToSome):
                return f"'{order.action}' is for all robots"
            return (
                objection.why
                if objection
                else self.delegate.carry_out(self._index, order, self._brought, self._checked)
            )
        why = self._superseded(order) or self.impossible(order, objection)
        if not why and objection is None and isinstance(args := args_of(order), TerritoryRelease):
            self.released.append((args, self._brought))
        if not why and isinstance(args := args_of(order), ZoneArgs):
            return self._order_zone(order.action, args)
        return why

    def _order_zone(self, action: str, args: ZoneArgs) -> str:
        """Carry out an order about a zone, or return why not. One that lets robots enter gets the earliest date."""
        tick = min(self._received if action == CLOSE else self._signed, NEVER if args.tick is None else args.tick)
        why = self.zones.denial(action, args.zone, tick)
        if not why:
            self.zones = self.zones.after(action, args, tick, self._author)
        return why

    def impossible(self, order: Order, objection: Objection | None) -> str:
        """Return why an order is impossible, or ''. The log, the console and the command line all decide by this.

        `objection` comes from a single robot or station. It cannot deny a restraint, except for a geofence where the
        proposers check that against the world file.
        """
        why, fence = self._infeasible(order), self.standing.get("fence")
        is_checked_fence = order.action == "fence" and self.fleet is not None and self.fleet.proposers_check_world
        if why or objection is None or (order.action in RESTRAINTS and not is_checked_fence):
            return why
        if objection.rests_on_mission and "goal" in self.standing:
            return ""
        return (objection.why or UNEXPLAINED) if objection.fence in (0, fence and fence.index) else ""

    def _infeasible(self, order: Order) -> str:
        if self._sense is None or self._first_fleet is None:
            return ""
        self._sense.fleet = self.fleet or self._first_fleet
        try:
            return self._sense(order, self.standing)
        except Exception as error:  # the check changes nothing, so all replicas deny the order alike and go on
            if order.action == ALWAYS:
                raise  # which stops the robots too, whereas a denial would release them
            return unchecked(error)

    def _set_fleet(self, fleet: FleetLimits | None, clocks: tuple[dict[int, int], int | None]) -> None:
        self.fleet = fleet
        self.clocks = Clocks(self._count if fleet is None else fleet.count)
        self.clocks.restore(clocks)

    def renumber(self, change: Renumbering) -> None:
        """Follow a change of the roster. An order that addresses only removed robots ends."""
        for about, orders in self._given.items():
            moved = [replace(each, order=renumbered(each.order, change)) for each in orders]
            self._given[about] = [each for each in moved if addressed(each.order)]
        self.standing = {}
        self._update_standing()
        self.proposers = [None if robot is None else change.of(robot) for robot in self.proposers]
        fleet, (stated, now) = self.fleet, self.clocks.snapshot()
        if fleet is not None:
            base = None if fleet.base is None else change.of(fleet.base)
            fleet = replace(fleet, count=len(change.after), base=base)
        self._set_fleet(fleet, ({new: at for old, at in stated.items() if (new := change.of(old)) is not None}, now))

    def shorten(self, command: bytes, waiting: Iterable[bytes]) -> bytes:
        """Strip the request from a command if it has a ruling or is in a pending entry.

        Every robot that receives a request proposes it. The duplicates are useful only as clock reports.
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

    def _update_standing(self) -> None:
        """Recompute the orders in force."""
        for about, orders in list(self._given.items()):
            counting = []
            for each in orders:
                action = each.order.action
                why = "" if action in RESTRAINTS else self.roles.may(each.author, action)
                if why:
                    self.lapsed.append((about, each, why))
                else:
                    counting.append(each)
            # revoked authors count as one, so that their restraints do not pile up
            orphans = [each for each in counting if each.author not in self.roles.people]
            covered = [each for each in orphans if each not in _in_force(orphans)]
            counting = counting if len(counting) == len(orders) else self._fitting(about, counting)
            self._given[about] = [each for each in counting if each not in covered]
            before = {key: each for key, each in self.standing.items() if _about(key) == about}
            now = {_key(about, each.order): each for each in _in_force(self._given[about])}
            if now != before:
                self.standing = {key: each for key, each in self.standing.items() if key not in before} | now

    def _fitting(self, about: str, orders: list[StandingOrder]) -> list[StandingOrder]:
        """Drop orders that would come back into force but conflict with later orders."""
        kept = list(orders)
        while True:
            back = [each for each in _in_force(kept) if each not in self.standing.values()]
            infeasible = [each for each in back if self._infeasible(each.order)]
            if not infeasible:
                return kept
            kept = [each for each in kept if each not in infeasible]

    def standing_of(self, robot: int) -> dict[str, StandingOrder]:
        """Return the orders in force for a robot index, by subject."""
        found: dict[str, StandingOrder] = {}
        for key, each in sorted(self.standing.items(), key=lambda pair: pair[1].index):
            if concerns(each.order, robot):
                found[_about(key)] = each
        return found

    def subject(self, command: bytes) -> bytes:
        """Return a deduplication key: of several commands with the same key only the first is needed."""
        brought = read_brought(command)
        if brought is None or brought.request:
            return command if brought is None else brought.request
        if brought.fleet is not None:
            return _encoder.encode(brought.fleet)
        return b"time %d %d" % (brought.robot % CLOCKS, brought.tick // (STATE_S * self._rate))

    def hurries(self, command: bytes) -> bool:
        """Return whether a command goes ahead of those that wait to be proposed, which is true of a halt."""
        brought = read_brought(command)
        return brought is not None and halt_of(brought.request) is not None

    def _rule(self, index: int, command: bytes) -> bytes:
        brought = read_brought(command)
        if brought is not None:
            self._note_proposer(brought)
            if not brought.request:
                return b""
        request = None if brought is None else read_request(brought.request)
        if brought is None or request is None:
            return _unrecorded(index, "bytes that are no request")
        digest = sha256(brought.request).digest()
        for each in self._ruled.get(request.author, ()):
            if each.digest == digest:
                return each.ruling
        return _unrecorded(index, self._full) if self._full else self._rule_on_new(index, brought, request, digest)

    def _note_proposer(self, brought: BroughtChecked) -> None:
        """Take the clock of the proposing robot, and its roster if it states one."""
        if brought.fleet is not None:
            self._set_fleet(brought.fleet, self.clocks.snapshot())
        self.clocks.state(brought.robot, brought.tick // self._rate)

    def _rule_on_new(self, index: int, brought: BroughtChecked, request: Request, digest: bytes) -> bytes:
        """Rule on a request that has no ruling yet, journal the ruling, and put an allowed order in force."""
        is_stranger = request.author not in self.roles.people  # unknown or revoked key
        self._open_case(index, brought, request)
        answer = self.roles.apply(index, brought.request)  # also consumes the number of a revoked author
        self._stated = None
        if is_stranger and not self._count_stranger(brought.tick):
            return _unrecorded(index, "the key has no role, and the journal holds enough lines about such keys")
        ruling = ruling_of(answer)
        has_used_number = self.roles.numbers.get(request.author) == request.number and "used already" not in ruling.why
        if has_used_number:
            earlier = self._ruled.get(request.author, ())
            self._ruled[request.author] = (*earlier, _Ruled(request.number, digest, answer))[-KEPT:]
        self._write(JournalLine(index, brought.tick, brought.robot, request.number, ruling))
        standing = self.roles.standing
        if ruling.allowed and standing is not None and standing.index == index and ruling.action in ABOUT:
            self._give(ABOUT[ruling.action], standing, brought.tick)
        if ruling.allowed and ruling.action == "revoke":
            self._dismiss(brought.tick)
        return answer

    def _open_case(self, index: int, brought: BroughtChecked, request: Request) -> None:
        """Note the circumstances of a request, for the methods that `roles` calls while it rules."""
        self._index = index
        self._author = self.roles.called(request.author)
        self._objection = brought.objection
        self._checked = brought.checked
        self._stated = brought.tick // self._rate
        self._brought = brought.tick
        self._received = brought.tick
        self._signed = brought.tick
        if request.number > REAL:  # a real station uses Unix time in ms, at or after signing
            self._received = min(brought.tick, (request.number + LATE) * self._rate // 1000)
            self._signed = min(brought.tick, request.number * self._rate // 1000)

    def _give(self, about: str, standing: StandingOrder, tick: int) -> None:
        """Add an order that was received at `tick`, and forget those of its author that it replaces for all robots."""
        given = [*self._given.get(about, []), standing]
        own = _in_force([each for each in given if each.author == standing.author])
        self._given[about] = [each for each in given if each.author != standing.author or each in own]
        held = {each.index for orders in self._given.values() for each in orders}
        arrived = self._arrived | {standing.index: tick}
        self._arrived = {index: at for index, at in arrived.items() if index in held}

    def _dismiss(self, tick: int) -> None:
        """Drop the rulings of forgotten keys. A revoked author's order with a false time blocks no later order."""
        self._ruled = {key: each for key, each in self._ruled.items() if key in self.roles.numbers}
        names = {person.name for person in self.roles.people.values()}
        self.zones = self.zones.after_revocation(names, tick)
        for about, line in self._newest.items():
            if self.fleet is not None and line.ruling.author not in names:
                self._newest[about] = replace(line, tick=min(line.tick, tick))

    def bundle(self, index: int, announced: Announce, proven: bool, why: str) -> str:
        """Journal the ruling on the bundle announced in entry `index`; return why the log takes no bundle, or ''.

        `proven` is whether a commander signed the bundle, and `why` is the reason for rejecting it, or ''.
        """
        if self._full:
            return self._full
        if why:
            is_known = why in self._written and not self._is_new_day(announced.tick)
            if is_known or not self._count_stranger(announced.tick):
                return ""
            self._written.add(why)
        manifest = announced.manifest
        who = self.roles.called(manifest.commander) if proven else UNPROVEN
        ruling = Ruling(index, who, BUNDLE, not why, why)
        self._write(JournalLine(index, announced.tick, announced.robot, manifest.number, ruling))
        return ""

    def record(self, index: int, tick: int, who: str, what: str, why: str) -> None:
        """Journal an event of the delegate's state machine. `tick` comes from the log; 0 if it does not tell."""
        last = read_line(self.lines[-1]) if self.lines else None
        tick = max(tick, 0 if last is None else last.tick)
        self.lines.append(_encoder.encode(JournalLine(index, tick, 0, 0, Ruling(index, who, what, True, why))))
        self.proposers.append(None)
        self._roll()

    def _superseded(self, order: Order) -> str:
        """Return a denial if another operator has given a newer order with the same subject, or ''.

        A partitioned robot keeps the requests it received and proposes them when it reconnects, possibly long after a
        halt. One operator's requests are already ordered by their numbers, whatever the robots' clocks show.
        """
        about = ABOUT.get(order.action)
        newest = self._newest.get(about or "")
        if newest is None or newest.tick <= self._received or order.action == ALWAYS:
            return ""
        if newest.ruling.author == self._author:
            return ""
        return f"{newest.ruling.author} ordered '{newest.ruling.action}' since: give it anew"

    def _outdated(self, number: int) -> str:
        """Return a denial if a request, whose number is a timestamp, was signed long before this log began, or ''.

        Such a request is a replay from an earlier swarm with the same name and operators.
        """
        if number <= REAL or (number + EARLIER) * self._rate // 1000 >= min(self._began, self._brought):
            return ""
        return "it was signed before this log began: give it anew"

    def _write(self, line: JournalLine) -> None:
        self.lines.append(_encoder.encode(line))
        self.proposers.append(line.robot)
        self._note(line)
        self._roll()

    def _roll(self) -> None:
        """Fold the oldest lines into the checkpoint. A log of an older version stays whole, for robots that lag."""
        if self.fleet is not None and (excess := len(self.lines) - self._most) > 0:
            self.before = self.before.after(self.lines[:excess])
            del self.lines[:excess], self.proposers[:excess]

    def _note(self, line: JournalLine) -> None:
        """Track, per subject, the allowed order that was received last, or its author's next order."""
        self._began = min(self._began, line.tick)
        about = ABOUT.get(line.ruling.action)
        if about is not None and line.ruling.allowed:
            known = self._newest.setdefault(about, line)
            newer = line.tick > known.tick or line.ruling.author == known.ruling.author
            self._newest[about] = line if newer else known

    @property
    def _full(self) -> str:
        """The denial of an entry that an older version wrote to a full journal, or ''. A replay must not allow it."""
        return f"the journal is full: it holds {FULL} lines" if self.fleet is None and self.count >= FULL else ""

    def _expired(self, name: str, expires: int) -> str:
        now = self.clocks.now or 0
        return self.clocks.objection(name, expires, now if self._stated is None else self._stated)

    @property
    def asks_time(self) -> bool:
        """Whether any key expires, in which case robots must report their clocks."""
        return any(person.expires for person in self.roles.people.values())

    def ruling(self, author: bytes, number: int) -> Ruling | None:
        """Return the ruling on a request, if it is still cached."""
        return next((ruling_of(each.ruling) for each in self._ruled.get(author, ()) if each.number == number), None)

    def brought(self, index: int) -> int:
        """Return the tick at which the order in an entry was received, or -1 if it can never be in force again."""
        return self._arrived.get(index, -1)

    def snapshot(self) -> bytes:
        """Serialise the state."""
        ruled = dict(sorted(self._ruled.items()))
        standing = {  # format of 0.1.0: the newest order is keyed by its subject, older ones also by their index
            about if each is orders[-1] else f"{about} {each.index}": each
            for about, orders in sorted(self._given.items())
            for each in orders
        }
        arrived = {each.index: self.brought(each.index) for each in standing.values()}
        newest, written = dict(sorted(self._newest.items())), sorted(self._written)
        cut = 0 if self.fleet is None else max(len(self.lines) - SHIPPED, 0)
        before, lines = self.before.after(self.lines[:cut]), self.lines[cut:]
        summary = _Summary(before, self.proposers[cut:], newest, self._began, arrived, written, self._day, self.fleet)
        roles, clocks = self.roles.snapshot(), self.clocks.snapshot()
        state = _CommandsState(roles, ruled, standing, lines, self.strangers, clocks, summary, self.zones)
        return _encoder.encode(msgspec.structs.astuple(state)[:-1] if self.zones == ZoneOrders() else state)

    def restore(self, state: bytes) -> None:
        """Load a snapshot."""
        found = _state_decoder.decode(state)
        self._ruled = found.ruled
        self.lines = found.lines
        self.strangers = found.strangers
        self.roles.restore(found.roles)
        self.zones = found.zones or ZoneOrders()
        summary = found.summary or self._summarise()
        self.before = summary.before
        self.proposers = summary.proposers
        self._newest = summary.newest
        self._began = summary.began
        self._arrived = summary.arrived
        self._day = summary.day
        self._written = set(summary.written)
        self._set_fleet(summary.fleet, found.clocks)
        self._given = {}
        self.standing = {}
        for name, each in sorted(found.standing.items(), key=lambda pair: pair[1].index):
            self._given.setdefault(_about(name), []).append(each)
        self._update_standing()

    def _summarise(self) -> _Summary:
        """Derive the summary from the complete journal in a snapshot of version 0.1.0 or 0.2.0."""
        lines = [_line_decoder.decode(line) for line in self.lines]
        self._newest = {}
        self._began = NEVER
        for line in lines:
            self._note(line)
        written = [line.ruling.why for line in lines if line.ruling.action == BUNDLE and not line.ruling.allowed]
        arrived = {line.index: line.tick for line in lines}
        return _Summary(ORIGIN, [line.robot for line in lines], self._newest, self._began, arrived, written, 0, None)
