"""Operator orders on a robot: receive requests from ground stations, propose them, and obey the committed ones.

Each request is signed by its author and goes through the replicated log, so all robots obey the same orders in the same
sequence. A robot obeys a committed order only if the locally applied roles permit it and are known to be fresh
(`authority`). It requests freshness reads only while a decision is pending. A halt does not wait for the log
(`halts`).
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import replace
from typing import Any

import msgspec
from msgspec import Raw

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.machines import pack
from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.errors import UNREADABLE, try_decode
from swarm_consensus.motion.behaviour import Task
from swarm_consensus.motion.behaviours import WITH_GOAL
from swarm_consensus.network.frame import Note, packed
from swarm_consensus.network.keys import PublicKey
from swarm_consensus.network.kinds import ORDER
from swarm_consensus.robot.active_orders import ActiveOrders, Confirmation
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk, MemoryDisk
from swarm_consensus.robot.identity import Trust
from swarm_consensus.robot.messages import Obeyed, OrdersStatus
from swarm_consensus.safety.ledger import Ledger, Seat
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.systems.operators.authority import FreshnessGate
from swarm_consensus.systems.operators.commands import (
    ABOUT,
    MOST,
    MOTION,
    RESTRAINTS,
    STATE_S,
    Commands,
    NoDelegate,
    Objection,
    bring,
    read_request,
    unchecked,
)
from swarm_consensus.systems.operators.feasibility import Feasibility
from swarm_consensus.systems.operators.halts import Halts, Heard
from swarm_consensus.systems.operators.order_syntax import (
    ON_ROUTE,
    Altitude,
    Behave,
    Fence,
    FleetLimits,
    OrderValidator,
    args_of,
    band_of,
    changed,
    fleet_of,
    points_of,
    task_in,
)
from swarm_consensus.systems.operators.proposer_turns import FEW, ProposerTurns
from swarm_consensus.systems.operators.roles import (
    ALWAYS,
    DELEGATED,
    FREE,
    ONCE,
    RELEASE,
    Body,
    Order,
    OrderToSome,
    Request,
    Ruling,
    StandingOrder,
    body_of,
    concerns,
    ruling_of,
)
from swarm_consensus.systems.operators.stops import DESCENTS, copy_stops
from swarm_consensus.systems.operators.world_objections import WorldObjections

COMMANDS = "commands"  # name of the state machine
OBEYED = "obeyed"  # file of the orders that a robot resumes after a restart
RULING = "ruling"  # topic of a robot's replies to ground stations
MAGIC = ORDER  # prefix of a request packet
WAITING = 16  # pending requests per robot
IN_FLIGHT = 2  # requests of one author that a robot proposes at a time, so that a flood cannot fill the log's queue
CHECKS = 4  # signature verifications per tick, and one more for each further operator; this bounds the cost of a flood
AROUND = 64  # bytes that a log entry adds to a request: machine name, proposer, tick and session
LONGEST = 160  # characters of a reason in a reply
OBJECTION = 14  # bytes that an objection adds to a log entry, besides its reason
SPARE = OBJECTION + 18  # bytes that an order in `ONCE` leaves free: only an objection can deny it for its content
AGAIN_S = 3  # s after which a repeated request without a ruling is proposed again
OVERTAKEN = "a later number was used: it is to be signed again"
_OUT_OF_SERVICE = {"goal", "behaviour", "suspension"}  # subjects that `reinstate` ends
_TASK = {*MOTION, "fence"}  # subjects that change the task
_encoder = msgspec.msgpack.Encoder()


class OrderReply(msgspec.Struct, array_like=True, frozen=True):
    """A robot's reply to a ground station: final if the ruling has a log index, otherwise provisional."""

    author: bytes
    number: int
    ruling: bytes
    newest: Count = 0  # the author's highest request number known to this robot; a lower one is never ruled on


_answer_decoder = msgspec.msgpack.Decoder(OrderReply)
_obeyed_decoder = msgspec.msgpack.Decoder(dict[str, StandingOrder])


def packet_of(request: bytes) -> bytes:
    """Return the radio packet for a signed request."""
    return MAGIC + request


def _action(request: Request) -> str:
    """Return the action that the author needs permission for."""
    body = body_of(request)
    return body.action if isinstance(body, Order) else "grant"


def _delegated(data: bytes) -> Order | None:
    """Return the order in a signed request if another state machine carries it out."""
    request = read_request(data)
    body = None if request is None else body_of(request)
    return body if isinstance(body, Order) and body.action in DELEGATED else None


def _is_restraint(data: bytes) -> bool:
    request = read_request(data)
    return request is not None and _action(request) in RESTRAINTS


def entry_size(request: bytes, body: Body | None) -> int:
    """Return the bytes of the log that a signed request needs. Robots drop one that exceeds ``message_bytes``."""
    return AROUND + len(request) + SPARE * (isinstance(body, Order) and body.action in ONCE)


def _read_obeyed(data: bytes | None) -> dict[str, StandingOrder]:
    return {} if data is None else try_decode(_obeyed_decoder, data) or {}


def _trim(table: dict[tuple[bytes, int], Any]) -> None:
    """Limit a table of requests to `WAITING`, at the cost of the author who has most."""
    while len(table) > WAITING:
        ((author, _),) = Counter(author for author, _ in table).most_common(1)
        del table[next(key for key in table if key[0] == author)]


def _is_same(one: StandingOrder, other: StandingOrder) -> bool:
    """Return whether two orders ask the same of a robot that both address."""
    return (one.order.action, one.order.data) == (other.order.action, other.order.data)


def _record(given: Order, index: int, author: str, tick: int) -> Obeyed:
    to_all, args = not isinstance(given, OrderToSome), args_of(given)
    behaviour = args.name if isinstance(args, Behave) else ""
    return Obeyed(index, author, given.action, tick, to_all, points_of(given), band_of(given), behaviour)


def read_answer(note: Note) -> tuple[OrderReply, Ruling] | None:
    """Decode a reply to a ground station; return None if it is malformed."""
    try:
        answer = _answer_decoder.decode(note.words)
        return answer, ruling_of(answer.ruling)
    except UNREADABLE:
        return None


class OrderDesk:
    """Handles operator orders on one robot.

    In each tick call `take_request` for every station packet, `wanted` before the log steps, `served`, then `decide`.

    Parameters
    ----------
    trust
        Keys and initial roles.
    largest
        Maximum size of a log entry, bytes.
    behind
        True after a restart: the robot holds its position until it has caught up with the log.
    disk
        Stores the obeyed orders; None keeps them in memory.
    sense
        Rejects infeasible orders; by default a validator without mission goals.
    fleet
        Tells which robots have left; by default none has.
    retained
        Journal lines that are held in memory.
    """

    def __init__(
        self,
        config: AgentConfig,
        trust: Trust,
        largest: int,
        *,
        behind: bool = False,
        disk: Disk | None = None,
        sense: OrderValidator | None = None,
        fleet: Ledger | None = None,
        retained: int = MOST,
    ) -> None:
        self._disk = disk or MemoryDisk()
        self._config, self._fleet = config, fleet or Ledger([Seat()] * len(config.roster))
        count, sense = len(config.roster), sense or OrderValidator(config)
        self.machine = Commands(dict(trust.people), trust.swarm, sense, retained, count, config.rate)
        self._feasibility = Feasibility(config, self._fleet.is_retired)
        self.refused: Counter[str] = Counter()  # rejected packets, by cause
        self._own, self._largest = config.index, largest - AROUND
        self.behind = behind
        self.log_fault = ""  # why the log has stopped, so that the robot learns no further order
        self._every, self._patience = STATE_S * config.rate, AGAIN_S * config.rate
        self._reports_from = 0  # earliest tick for proposing the next request of an unknown or revoked key
        self._stated: int | None = None  # tick of the last clock report
        self._freshness = trust.freshness
        self._gate = FreshnessGate(self._freshness, self.machine.roles)
        self._waiting: dict[tuple[bytes, int], Heard] = {}  # requests without a ruling, by author and number
        self._new: list[Heard] = []  # to be proposed in this tick
        self._queued: dict[tuple[bytes, int], Heard] = {}  # to be proposed when their author's turn comes
        self._in_flight: dict[tuple[bytes, int], int] = {}  # tick at which each was proposed
        self.turns: ProposerTurns | None = None  # None: it proposes every request at once
        self._answers: dict[tuple[bytes, int], Ruling] = {}
        self._done: dict[str, int] = {}  # by subject: log index of the newest order that was decided on
        self._obeyed: dict[str, tuple[StandingOrder, Obeyed]] = {}
        # a restarted robot resumes the orders it obeyed, even those of a revoked author, until the log replaces them
        for about, standing in _read_obeyed(self._disk.load(OBEYED)).items() if behind else ():
            record = _record(standing.order, standing.index, self._called(standing.author), 0)
            self._obeyed[about], self._done[about] = (standing, record), standing.index
        self._first_obeyed: dict[tuple[int, str], Obeyed] = {}  # by log index and action
        self._applying = self._not_replaced()
        # cache: the machine's orders in force, and those among them for this robot, by subject
        self._standing: tuple[dict[str, StandingOrder], dict[str, StandingOrder]] = ({}, {})
        self._resumes = not _TASK.isdisjoint(self._obeyed)  # the restored task differs from the configured one
        self.halts = Halts(config, self.machine, self._disk, self._largest, self.refused)
        self.is_apart = False  # it holds a territory, or is in a dead spot
        self.release_objection: Callable[[Order], str] = lambda _: ""  # why a `release` is impossible, or ''
        self.free_objection: Callable[[Order], str] = lambda _: ""  # likewise for a `free`
        self.world_objections = WorldObjections(config)
        self.leads = False  # whether this robot is the leader of its log
        self.released = -1  # arrival tick of the last order that released this robot
        self._arming_at = -1  # arrival tick of the `arm` or `disarm` in force; -1: before this robot started
        self._landed = -1  # tick
        self._denied = ""
        self._checks: list[bytes] = []  # authors whose signatures were verified in this tick

    # receiving

    def take_request(self, packet: bytes, tick: int) -> None:
        """Handle an untrusted packet from a ground station."""
        request = read_request(packet[len(MAGIC) :])
        if request is None or entry_size(packet[len(MAGIC) :], body_of(request)) > self._largest + AROUND:
            self.refused["garbage" if request is None else "oversized"] += 1
            return
        waits = self._waiting.get((request.author, request.number))
        if waits is not None and waits[1] == packet[len(MAGIC) :]:
            self._reply_provisionally(request, tick)
            # the log may have had no space for it; a malformed request has been denied and stays pending
            if body_of(request) is not None:
                self._propose(request, waits)
        elif request.number <= self.machine.roles.numbers.get(request.author, 0):
            self._recall(request)
        elif cause := self._objection(request, tick):
            self.refused[cause] += 1
            if cause == "stranger":
                self._report(request, packet[len(MAGIC) :], tick)
        else:
            self._take(request, packet[len(MAGIC) :], tick)

    def _objection(self, request: Request, tick: int) -> str:
        roles = self.machine.roles
        if request.author not in roles.people:
            if request.author not in roles.numbers:
                return "stranger"
            if tick < self._reports_from:  # rate-limited like requests of unknown keys
                return "dismissed"
        if len(self._checks) >= CHECKS and (request.author in self._checks or request.author not in roles.people):
            return "forged"
        self._checks.append(request.author)
        return "" if roles.is_signed(request) else "forged"

    def _report(self, request: Request, data: bytes, tick: int) -> None:
        """Propose an unknown key's request so that its denial is journalled, and reply. Rate and total are limited."""
        if tick < self._reports_from or self._checks or self.machine.is_flooded(tick):
            return
        self._checks.append(request.author)  # at most one: the rest are for known operators, who may send a halt
        if self.machine.roles.is_signed(request):
            self._reports_from = tick + self._every
            self._new.append((tick, data))
            name, body = PublicKey(request.author).fingerprint, body_of(request)
            action = body.action if isinstance(body, Order) else ""
            why = f"key {name} is not known"
            self._answers.setdefault((request.author, request.number), Ruling(0, name, action, False, why))

    def _recall(self, request: Request) -> None:
        """Reply with the cached ruling. An older request is a replay, or comes from a station whose clock is behind."""
        ruling = self.machine.ruling(request.author, request.number)
        if ruling is None:
            self.refused["replayed"] += 1
            why = self.machine.roles.may(request.author, _action(request))
            why = why or OVERTAKEN
            ruling = Ruling(0, self._called(request.author), "", False, why)
        self._answers[request.author, request.number] = ruling
        _trim(self._answers)

    def _take(self, request: Request, data: bytes, tick: int) -> None:
        self.halts.take((tick, data))
        if request.author not in self.machine.roles.people:
            self._reports_from = tick + self._every
        self._waiting[request.author, request.number] = (tick, data)
        _trim(self._waiting)
        self._propose(request, (tick, data))

    def _propose(self, request: Request, received: Heard) -> None:
        if (request.author, request.number) not in self._in_flight:
            self._queued[request.author, request.number] = received
            _trim(self._queued)

    def _turns_in_use(self) -> ProposerTurns | None:
        """Return the turns if the fleet is large enough to take them."""
        return self.turns if len(self._config.roster) > FEW else None

    def _release(self, tick: int) -> None:
        """Propose the queued requests whose authors have few others in flight."""
        numbers = self.machine.roles.numbers
        self._in_flight = {
            key: at
            for key, at in self._in_flight.items()
            if 0 <= tick - at < self._patience and key[1] > numbers.get(key[0], 0)
        }
        count, turns = len(self._config.roster), self._turns_in_use()
        if turns is not None:
            self._queued = {key: each for key, each in self._queued.items() if key[1] > numbers.get(key[0], 0)}
            turns.keep([*self._queued, *self._in_flight], tick)
        checking: set[bytes] = set()  # authors of an order that is being checked; a later one would make it stale
        for key, (_, data) in list(self._queued.items()):
            has_room = sum(author == key[0] for author, _ in self._in_flight) < IN_FLIGHT
            if not has_room or (key[0] in checking and not _is_restraint(data)):
                continue
            if (order := _delegated(data)) is not None and not self.machine.delegate.prepare(order):
                checking.add(key[0])
            elif self._is_ready(data) and (turns is None or turns.take(key, count, tick)):
                self._new.append(self._queued.pop(key))
                self._in_flight[key] = tick

    def _commands(self, tick: int) -> list[bytes]:
        """Return this tick's proposals. The first states this robot's fleet, unless the log has the same."""
        new, self._new = [(min(at, tick), data) for at, data in self._new], []
        verdicts = [(self._impossible(data), self._checked(data)) for _, data in new]
        commands = [bring(self._own, *each, None, *verdict) for each, verdict in zip(new, verdicts, strict=True)]
        if new and (fleet := self._own_fleet()) != self.machine.fleet:
            both = bring(self._own, *new[0], fleet, *verdicts[0])
            fits = len(new[0][1]) + len(both) - len(bring(self._own, *new[0])) <= self._largest
            commands[:1] = [both] if fits else [bring(self._own, tick, b"", fleet), commands[0]]
        return [pack(COMMANDS, command) for command in commands]

    def _own_fleet(self) -> FleetLimits:
        return msgspec.structs.replace(fleet_of(self._config, self._fleet.is_gone), proposers_check_world=True)

    def _is_ready(self, data: bytes) -> bool:
        return _delegated(data) is None or self._checked(data) is not None

    def _checked(self, data: bytes) -> int | None:
        order = _delegated(data)
        return None if order is None else self.machine.delegate.checked(order)

    def _impossible(self, data: bytes) -> Objection | None:
        """Return this robot's objection to a request, shortened to fit into the same log entry, or None."""
        request = read_request(data)
        body = None if request is None or request.author not in self.machine.roles.people else body_of(request)
        if not isinstance(body, Order) or body.action in RESTRAINTS - {"fence"}:
            return None
        try:
            found = self.world_objections(body, self._own_fleet()) or self._check(body)
        except Exception as error:  # otherwise one order would stop every robot that hears it
            found = Objection(unchecked(error))
        if found is None:
            return None
        why = found.why.encode()[: max(self._largest - len(data) - OBJECTION, 0)].decode(errors="ignore")
        if why:
            return msgspec.structs.replace(found, why=why)
        return None if found.fence or found.rests_on_mission else Objection("")

    def _check(self, body: Order) -> Objection | None:
        """Return the objection that follows from the robot's map, or from what it receives."""
        if body.action in RESTRAINTS:
            return None
        checks = {RELEASE: self.release_objection, **dict.fromkeys(DELEGATED, self.machine.delegate.objection)}
        why, fence = checks.get(body.action, self._feasibility)(body), self.machine.standing.get("fence")
        if not why and body.action == FREE:
            why = self.free_objection(body)
        if not why and fence is not None and isinstance(args := args_of(fence.order), Fence):
            return Objection(why, fence.index) if (why := self._feasibility(body, args)) else None
        return Objection(why) if why else None

    def _reply_provisionally(self, request: Request, tick: int) -> None:
        """Send a provisional denial if a pending request is currently not authorised here."""
        action = _action(request)
        why = self.machine.roles.may(request.author, action)
        if not why and self._reads_ahead() and action not in ONCE:  # no robot has to obey those
            why = self._gate.doubt(action, tick)
        if why:
            name = self._called(request.author)
            self._deny(name, action, why)
            self._answers[request.author, request.number] = Ruling(0, name, action, False, why)

    # proposals and reads

    def wanted(self, tick: int) -> tuple[list[bytes], int | None]:
        """Return the commands to propose, and the token of a freshness read to request, if one is due."""
        self._checks = []
        self.halts.review(self.behind)
        # A delegate adds to the journal without any request, and the journal rolls over only once a fleet is stated.
        states_fleet = self.leads and self.machine.fleet is None and not isinstance(self.machine.delegate, NoDelegate)
        if (self.machine.asks_time or states_fleet) and (self._stated is None or tick - self._stated >= self._every):
            self._stated = tick
            self._new.append((tick, b""))
        # Only a committed halt can be lifted. All robots know it, and would congest the log if all proposed it.
        for halt in self.halts.to_propose() if self.leads else ():
            self._propose(halt.request, halt.heard)
        if self._queued or self._in_flight:
            self._release(tick)
        brought = self._commands(tick) if self._new else []
        crowd = 1.0 if self._turns_in_use() is None else len(self._config.roster) / FEW
        if not (self.behind or self._reads_ahead() or any(self._undecided())) or not self._gate.read_due(tick, crowd):
            return brought, None
        self._gate.asked(tick, tick)
        return brought, tick  # the tick is a unique token, also across restarts

    def _reads_ahead(self) -> bool:
        """Return whether to read the log for requests that are not committed yet.

        That saves a round trip later. In a large fleet only the proposers do, or the reads would delay the commit.
        """
        return bool(self._waiting if self._turns_in_use() is None else self._in_flight)

    def served(self, tokens: Iterable[int]) -> None:
        """Record the reads that the log has served."""
        for token in tokens:
            self._gate.served(token)
            if self.behind:
                self.behind = False
                self._name_authors()
                self.halts.review(behind=False)

    def _name_authors(self) -> None:
        """Name the authors of restored orders who got their role through the log, and so were unknown at the start."""
        for about, (standing, record) in self._obeyed.items():
            if record.author == PublicKey(standing.author).fingerprint:
                self._obeyed[about] = standing, replace(record, author=self._called(standing.author))

    def begin_anew(self) -> None:
        """Switch to another log, with which this robot has yet to catch up."""
        self.behind = True
        self._gate = FreshnessGate(self._freshness, self.machine.roles)

    # obeying

    @property
    def standing(self) -> dict[str, StandingOrder]:
        """The orders in force for this robot, by subject."""
        if self._standing[0] is not self.machine.standing:
            found = self.machine.standing_of(self._own)
            ended = {
                about for about in MOTION & found.keys() if self.machine.brought(found[about].index) < self._landed
            }
            if (last := found.get("reinstatement")) is not None:
                ended |= {about for about in _OUT_OF_SERVICE & found.keys() if found[about].index < last.index}
            self._standing = self.machine.standing, {about: found[about] for about in found if about not in ended}
        return self._standing[1]

    def note_landing(self, tick: int) -> None:
        """End this robot's goal, altitude and behaviour if they were ordered before a tick."""
        if tick != self._landed:
            self._landed, self._standing = tick, ({}, {})

    def _undecided(self) -> list[tuple[str, StandingOrder]]:
        found = [
            (about, each)
            for about, each in self.standing.items()
            if each.index > self._done.get(about, 0) or self._lapsed(about)
        ]
        return sorted(found, key=lambda pair: pair[1].index)

    def _lapsed(self, about: str) -> bool:
        """Return whether the order being executed has lapsed; always False while the robot is catching up."""
        obeyed, given = self._obeyed.get(about), self.standing.get(about)
        if self.behind or obeyed is None:
            return False
        # the same entry says something else in another log, or after the roster has changed
        is_other = given is not None and given.index == obeyed[0].index and not _is_same(given, obeyed[0])
        return given is None or given.index < obeyed[0].index or is_other

    def decide(self, tick: int) -> bool:
        """Obey or deny the newly committed orders; return whether the task changed."""
        self._collect_rulings()
        task_changed, self._resumes = self._resumes, False
        for about, standing, why in self.machine.lapsed:
            if standing.index > self._done.get(about, 0) and concerns(standing.order, self._own):
                self._deny(self._called(standing.author), standing.order.action, why)
        self.machine.lapsed.clear()
        for about in [each for each in self._obeyed if each not in self.standing and self._lapsed(each)]:
            del self._obeyed[about], self._done[about]  # a new log numbers its entries from 1 again
            task_changed = task_changed or about in _TASK
            self._keep_obeyed()
        for about, standing in self._undecided():
            action = standing.order.action
            why = self._gate.doubt(action, tick)  # the role needs no check: an order in force is authorised
            if not why:
                self._obey(about, standing, tick)
                task_changed = task_changed or about in _TASK
            else:
                self._deny(self._called(standing.author), action, why)
        if task_changed:
            self._applying = self._not_replaced()
        return task_changed

    def _not_replaced(self) -> set[str]:
        """Return the subjects whose orders apply. Of a goal and a behaviour that conflict, only the newer does."""
        subjects = set(ABOUT.values())
        if "goal" not in self._obeyed or "behaviour" not in self._obeyed:
            return subjects
        goal, behaviour = self._obeyed["goal"][0], self._obeyed["behaviour"][0]
        args = args_of(behaviour.order)
        name = args.name if isinstance(args, Behave) else "formation"
        if behaviour.index > goal.index:
            return subjects if name in WITH_GOAL else subjects - {"goal"}
        return (
            subjects if name in (ON_ROUTE if goal.order.action == "route" else WITH_GOAL) else subjects - {"behaviour"}
        )

    def _obey(self, about: str, standing: StandingOrder, tick: int) -> None:
        action = standing.order.action
        self._done[about] = standing.index
        record = _record(standing.order, standing.index, self._called(standing.author), tick)
        # a reinstated order keeps its tick; in a recovered or new log the entry may hold another order
        first = self._first_obeyed.setdefault((standing.index, action), record)
        self._obeyed[about] = (standing, replace(record, author=first.author, tick=first.tick))
        if len(self._first_obeyed) > WAITING:
            del self._first_obeyed[min(self._first_obeyed)]
        self._denied = ""
        if about == "arming":
            self._arming_at = self.machine.brought(standing.index)
        if about == "motion" and action != ALWAYS:
            self.released = self.machine.brought(standing.index)
            self.halts.lift()
        # stored last: after a power failure before this write the order is decided again, and lifts the halt then
        self._keep_obeyed()

    def _keep_obeyed(self) -> None:
        with suppress(StorageError):  # the order is obeyed anyway, and decided again after a restart
            self._disk.save(OBEYED, _encoder.encode({each: given for each, (given, _) in self._obeyed.items()}))

    def _collect_rulings(self) -> None:
        """Remove pending requests that have been ruled on, and queue their replies."""
        for author, number in list(self._waiting):
            if number <= self.machine.roles.numbers.get(author, 0):
                del self._waiting[author, number]
                ruling = self.machine.ruling(author, number)
                if ruling is not None:
                    self._answers[author, number] = ruling
                    if not ruling.allowed:
                        self._deny(ruling.author, ruling.action, ruling.why)

    def _deny(self, who: str, action: str, why: str) -> None:
        self._denied = f"{who}: {action}: {why}"

    def _called(self, author: bytes) -> str:
        return self.machine.roles.called(author)

    @property
    def directs(self) -> bool:
        """Whether an order in force sets the goal or the behaviour."""
        return "goal" in self._obeyed or "behaviour" in self._obeyed

    def task(self, task: Task, altitude: float) -> Task:
        """Apply the orders in force to a task; `altitude`, m, completes goals that have none."""
        orders = [standing for about, (standing, _) in self._obeyed.items() if about in _TASK]
        return changed(task, [each.order for each in sorted(orders, key=lambda each: each.index)], altitude)

    @property
    def goal(self) -> StandingOrder | None:
        """The `goto` or `route` in force; None if there is none or a newer order selects a behaviour without a goal."""
        return self._obeyed["goal"][0] if "goal" in self._obeyed and "goal" in self._applying else None

    @property
    def altitude(self) -> tuple[int, float] | None:
        """The log index and the altitude in force, m; None if none was ordered."""
        given = self._obeyed.get("altitude")
        args = None if given is None else args_of(given[0].order)
        return (given[0].index, args.z) if given is not None and isinstance(args, Altitude) else None

    @property
    def fence(self) -> tuple[int, Fence] | None:
        """The log index and geofence in force; None if none was ordered."""
        given = self._obeyed.get("fence")
        args = None if given is None else args_of(given[0].order)
        return (given[0].index, args) if given is not None and isinstance(args, Fence) else None

    @property
    def _is_uncertain(self) -> bool:
        """Whether the robot waits for the log. One that restarts apart must return first, unless it knows of a halt."""
        may_return = self.is_apart and not any(concerns(halt.order, self._own) for halt in self.halts.undelivered)
        return self.behind and not may_return

    @property
    def halted(self) -> str:
        """Why the robot must hold its position, or ''."""
        if self.log_fault:
            return f"cannot learn orders until it is restarted, because its log has stopped: {self.log_fault}"
        if self._is_uncertain:
            return "what was ordered is not known since the start: the log has not answered"
        return f"halted by {self._halted_by}" if self._halted_by else ""

    @property
    def _halted_by(self) -> str:
        if (halt := self.halts.holding) is not None:
            return self._called(halt.request.author)
        given = self._obeyed.get("motion")
        return given[1].author if given is not None and given[1].action == ALWAYS else ""

    @property
    def lands(self) -> bool:
        """Whether the robot has been ordered to land."""
        given = self._obeyed.get("motion")
        return given is not None and given[1].action in DESCENTS

    def restrain(self, active_orders: ActiveOrders) -> None:
        """Copy the motion and arming orders into the robot's active orders."""
        motion, arming = [self._obeyed[about][1] if about in self._obeyed else None for about in ("motion", "arming")]
        copy_stops(active_orders, motion, arming, self.released)
        self._copy_service(active_orders)
        active_orders.uncertain = self._is_uncertain or bool(self.log_fault)
        active_orders.arming_at = None if arming is None else self._arming_at
        halted = self.halted
        active_orders.halted = None
        if active_orders.uncertain:
            active_orders.halted = Hold(Reason.ORDERS_UNKNOWN, halted)
        elif halted:
            active_orders.halted = Hold(Reason.HALTED, halted, self._halted_by)
        halt = self.halts.holding
        halt_is_older = halt is None or halt.heard[0] < self._arming_at
        active_orders.halt_yields = active_orders.halt_yields and halt_is_older and not active_orders.uncertain

    def _copy_service(self, active_orders: ActiveOrders) -> None:
        obeyed = self._obeyed
        active_orders.service.suspended = obeyed["suspension"][1].author if "suspension" in obeyed else ""
        if "reinstatement" in obeyed:
            active_orders.service.reinstated = self._confirmation(obeyed["reinstatement"][0])
        if "deck" in obeyed:
            active_orders.service.emptied = self._confirmation(obeyed["deck"][0])

    def _confirmation(self, given: StandingOrder) -> Confirmation:
        return Confirmation(self.machine.brought(given.index), task_in(given.order))

    # reporting

    def notes(self) -> tuple[Raw, ...]:
        """Return at most one queued reply to a ground station."""
        _trim(self._answers)
        if not self._answers:
            return ()
        key = next(iter(self._answers))
        ruling = self._answers.pop(key)
        short = msgspec.structs.replace(ruling, why=ruling.why[:LONGEST])
        roles = self.machine.roles  # a revoked operator gets no number to sign again with
        answer = OrderReply(*key, _encoder.encode(short), roles.numbers.get(key[0], 0) if key[0] in roles.people else 0)
        return (packed(Note(RULING, Raw(_encoder.encode(answer)))),)

    def status(self, armed: str, fence: str) -> OrdersStatus:
        """Return the order status, given the texts for the arming state and the geofence."""
        obeyed = [record for about, (_, record) in self._obeyed.items() if about in self._applying]
        obeyed.sort(key=lambda record: record.index)
        if (halt := self.halts.holding) is not None and all(record.action != ALWAYS for record in obeyed):
            obeyed.append(_record(halt.order, 0, self._called(halt.request.author), halt.heard[0]))
        end = None if self.goal is None else self._obeyed["goal"][1].points[-1]
        goal = None if end is None else (end[0], end[1])
        return OrdersStatus(self._denied, tuple(obeyed), self.machine.count, armed, fence, goal)
