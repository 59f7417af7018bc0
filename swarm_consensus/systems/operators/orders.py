"""Orders of people, on a robot: heard from a ground station, brought into the log, and obeyed by what stands there.

A request is signed by its author and goes through the log, so that all obey the same in the same order. A robot obeys
what stands in the log only if its author may do so by what is applied here, and only if the robot knows that this is
fresh (`agreement.authority`). It asks the log for that only while there is something to be judged. Halting waits for
nobody: it is obeyed as soon as it is heard from an operator who is known here.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from contextlib import suppress
from typing import TypeAlias

import msgspec
from msgspec import Raw

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.machines import pack
from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.motion.behaviour import Task
from swarm_consensus.network.frame import Note, packed
from swarm_consensus.network.keys import PublicKey
from swarm_consensus.network.kinds import ORDER
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk, MemoryDisk
from swarm_consensus.robot.identity import Trust
from swarm_consensus.robot.state import Obeyed, OrdersStatus
from swarm_consensus.robot.states import NOT_ARMED, Descent, Hold, Reason
from swarm_consensus.systems.operators.authority import FreshnessGate
from swarm_consensus.systems.operators.commands import (
    STATE_S,
    STRANGERS,
    Commands,
    bring,
    halt_of,
    read_brought,
    read_request,
)
from swarm_consensus.systems.operators.order_syntax import (
    WITH_GOAL,
    Behave,
    Fence,
    Goto,
    OrderValidator,
    changed,
    words_of,
)
from swarm_consensus.systems.operators.roles import (
    ALWAYS,
    Order,
    Request,
    Ruling,
    StandingOrder,
    body_of,
    concerns,
    ruling_of,
)

COMMANDS = "commands"  # name of the machine behind the log
OBEYED = "obeyed"  # file of what a robot goes on with after a restart
HALTED = "halted"  # file of a halt that it heard and that nothing lifted so far; empty: there is none
RULING = "ruling"  # topic of the note by which a robot answers a ground station
MAGIC = ORDER  # before a request on the air
WAITING = 16  # requests that a robot minds at a time
CHECKS = 4  # signatures looked at in a tick: a flood of forgeries costs no more
AROUND = 64  # bytes of an entry around a request: whose it is, who brought it and when, and the session
LONGEST = 160  # letters of a reason, on the air
AGAIN_S = 3  # s, after which a request that is repeated and has no ruling is brought into the log once more
_TASK = {"goal", "behaviour", "fence"}  # what orders are about that change what a robot is to do
_DESCENTS = {"land": Descent.HERE, "home": Descent.HOME}
Heard: TypeAlias = tuple[int, bytes]  # when a request came first, tick, and its bytes
_encoder = msgspec.msgpack.Encoder()


class OrderReply(msgspec.Struct, array_like=True, frozen=True):
    """What a robot tells a ground station of a request: final if the ruling has an index, else how it stands here."""

    author: bytes
    number: int
    ruling: bytes
    newest: Count = 0  # number of the author's newest request that this robot knows: a lower one is never ruled on


_answer_decoder = msgspec.msgpack.Decoder(OrderReply)
_obeyed_decoder = msgspec.msgpack.Decoder(dict[str, StandingOrder])
_heard_decoder: msgspec.msgpack.Decoder[Heard] = msgspec.msgpack.Decoder(tuple[Count, bytes])


def packet_of(request: bytes) -> bytes:
    """Return a signed request as it goes over the air."""
    return MAGIC + request


def _action(request: Request) -> str:
    """Return what its author must be allowed to do."""
    body = body_of(request)
    return body.action if isinstance(body, Order) else "grant"


def _read_obeyed(data: bytes | None) -> dict[str, StandingOrder]:
    try:
        return {} if data is None else _obeyed_decoder.decode(data)
    except UNREADABLE:
        return {}


def _read_halt(data: bytes | None) -> tuple[Heard, Request] | None:
    try:
        heard = _heard_decoder.decode(data or b"")
    except UNREADABLE:
        return None
    request = read_request(heard[1])
    return None if request is None else (heard, request)


def read_answer(note: Note) -> tuple[OrderReply, Ruling] | None:
    """Return what a note tells a ground station, or None if it is nothing."""
    try:
        answer = _answer_decoder.decode(note.words)
        return answer, ruling_of(answer.ruling)
    except UNREADABLE:
        return None


class OrderDesk:
    """One robot's orders.

    Each tick: `hear` each packet of a ground station, `wanted` before the log acts, `served`, then `decide`.

    Parameters
    ----------
    config
        The robot's orders.
    trust
        Who had which role at the beginning.
    largest
        Bytes that an entry of the log may have.
    behind
        True for a robot that starts again: it holds still until it knows what was ordered before, and meanwhile.
    disk
        Where it keeps what it obeyed; None: in memory.
    armed
        False: it must not move before somebody orders so.
    sense
        Says which orders nobody can carry out; None: one that knows of no goals.
    """

    def __init__(
        self,
        config: AgentConfig,
        trust: Trust,
        largest: int,
        *,
        behind: bool = False,
        disk: Disk | None = None,
        armed: bool = True,
        sense: OrderValidator | None = None,
    ) -> None:
        self._disk = disk or MemoryDisk()
        count, sense = len(config.roster), sense or OrderValidator(config)
        self.machine = Commands(dict(trust.people), trust.swarm, sense, count=count, rate=config.rate)
        self.refused: Counter[str] = Counter()  # packets, by cause
        self._own, self._largest = config.index, largest - AROUND
        self._armed, self.behind = armed, behind
        self._every, self._patience = STATE_S * config.rate, AGAIN_S * config.rate
        self._reports_from = 0  # tick from which on a stranger's request is brought into the log again
        self._stated: int | None = None  # tick at which the robot stated the time last
        self._freshness = trust.freshness
        self._gate = FreshnessGate(self._freshness, self.machine.roles)
        self._waiting: dict[tuple[bytes, int], Heard] = {}  # requests without a ruling, by author and number
        self._new: list[Heard] = []  # of them, that are not brought into the log yet
        self._again = 0  # tick from which on one that is repeated is brought into the log once more
        self._answers: dict[tuple[bytes, int], Ruling] = {}
        self._done: dict[str, int] = {}  # by what an order is about: index of the newest one that was decided on
        self._obeyed: dict[str, tuple[StandingOrder, Obeyed]] = {}
        # who starts again goes on with what it obeyed, whoever was dismissed meanwhile, until something newer counts
        for about, standing in _read_obeyed(self._disk.load(OBEYED)).items() if behind else ():
            told = Obeyed(standing.index, self._called(standing.author), standing.order.action, 0)
            self._obeyed[about], self._done[about] = (standing, told), standing.index
        self._told: dict[int, Obeyed] = {}  # by index: when it was obeyed first
        # what is in force for this robot, by what it is about; and of which state of the log
        self._standing: tuple[dict[str, StandingOrder], dict[str, StandingOrder]] = ({}, {})
        self._resumes = not _TASK.isdisjoint(self._obeyed)  # what it is to do is not what it was told at the beginning
        # a halt that was heard and is not lifted, also not by a restart: when it came first, and what it says
        self._halt: tuple[Heard, Request] | None = _read_halt(self._disk.load(HALTED))
        self._halt_kept = True  # whether the disk knows of it
        self.released = -1  # tick at which a robot heard of the order that let this one move last
        self._arming_at = -1  # likewise of the `arm` or `disarm` in force; -1: before this robot started
        self._denied = ""
        self._checks = 0

    # what is heard

    def take_request(self, packet: bytes, tick: int) -> None:
        """Take in a packet of a ground station, whatever it is."""
        request = read_request(packet[len(MAGIC) :])
        if request is None or len(packet) - len(MAGIC) > self._largest:
            self.refused["garbage" if request is None else "oversized"] += 1
            return
        waits = self._waiting.get((request.author, request.number))
        if waits is not None and waits[1] == packet[len(MAGIC) :]:
            self._stands(request, tick)
            # there may have been no room for it; one that can't be read has been denied, and never leaves
            if tick >= self._again and body_of(request) is not None:
                self._bring(waits, tick)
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
            if tick < self._reports_from:  # as of strangers, one is brought into the log now and then
                return "dismissed"
        self._checks += 1
        return "" if self._checks <= CHECKS and roles.is_signed(request) else "forged"

    def _report(self, request: Request, data: bytes, tick: int) -> None:
        """Have a stranger's request denied in the journal, and tell whoever asked: now and then, and not for ever."""
        if tick < self._reports_from or self._checks or self.machine.strangers >= STRANGERS:
            return
        self._checks += 1  # one at most: the others are for people who are known, and may say 'halt'
        if self.machine.roles.is_signed(request):
            self._reports_from = tick + self._every
            self._new.append((tick, data))
            name, body = PublicKey(request.author).fingerprint, body_of(request)
            action = body.action if isinstance(body, Order) else ""
            why = f"key {name} is not known"
            self._answers.setdefault((request.author, request.number), Ruling(0, name, action, False, why))

    def _recall(self, request: Request) -> None:
        """Answer what was ruled on; anything older is a replay, or from a station whose clock is behind another's."""
        ruling = self.machine.ruling(request.author, request.number)
        if ruling is None:
            self.refused["replayed"] += 1
            why = self.machine.roles.may(request.author, _action(request))
            why = why or "a later number was used: it is to be signed again"
            ruling = Ruling(0, self._called(request.author), "", False, why)
        if len(self._answers) < WAITING:
            self._answers[request.author, request.number] = ruling

    def _take(self, request: Request, data: bytes, tick: int) -> None:
        if not self.behind:  # else it holds still anyway, and the log may know that this was lifted long ago
            self._stop(request, (tick, data))
        if request.author not in self.machine.roles.people:
            self._reports_from = tick + self._every
        if len(self._waiting) >= WAITING:
            del self._waiting[next(iter(self._waiting))]
        self._waiting[request.author, request.number] = (tick, data)
        self._bring((tick, data), tick)

    def _stop(self, request: Request, heard: Heard) -> None:
        """Halt, if that is what is asked for, by somebody who may."""
        body = body_of(request)
        halts = isinstance(body, Order) and body.action == ALWAYS and concerns(body, self._own)
        if halts and not self._gate.judge(request.author, ALWAYS, heard[0]):
            self._halt, self._halt_kept = (heard, request), False

    def overhear(self, command: bytes, tick: int) -> None:
        """Take in what another robot asks of the log, where it is settled late: a halt is obeyed at once."""
        request, brought = halt_of(command), read_brought(command)
        if request is None or brought is None or self._settled(request):
            return
        is_known = (request.author, request.number) in self._waiting or (self._halt or ("", None))[1] == request
        if is_known or self._objection(request, tick):
            return
        if self.behind:  # judged once it knows what the log says
            self._waiting[request.author, request.number] = (tick, brought.request)
        else:
            self._stop(request, (tick, brought.request))

    def _keep(self, name: str, data: bytes) -> None:
        with suppress(StorageError):  # it is obeyed all the same, and judged anew after a restart
            self._disk.save(name, data)

    def _bring(self, heard: Heard, tick: int) -> None:
        self._again = tick + self._patience
        self._new.append(heard)

    def _stands(self, request: Request, tick: int) -> None:
        """Say why a request that waits is denied here for now, if it is."""
        action = _action(request)
        why = self._gate.judge(request.author, action, tick)
        if why:
            name = self._called(request.author)
            self._deny(name, action, why)
            self._answers[request.author, request.number] = Ruling(0, name, action, False, why)

    # what is asked of the log

    def wanted(self, tick: int) -> tuple[list[bytes], int | None]:
        """Return what is to be brought into the log, and the token of a read that is to be asked for now, if any."""
        self._checks = 0
        if self._halt is not None and not self._halt_kept and tick > self._halt[0][0]:
            self._halt_kept = True  # a tick later: the vehicle is told to stop before a disk takes its time
            self._keep(HALTED, _encoder.encode(self._halt[0]))
        if self.machine.asks_time and (self._stated is None or tick - self._stated >= self._every):
            self._stated = tick
            self._new.append((tick, b""))
        if self._halt is not None and tick >= self._again and not self._settled(self._halt[1]):
            self._bring(self._halt[0], tick)  # also if nobody repeats it: nothing could lift it otherwise
        brought = [pack(COMMANDS, bring(self._own, min(at, tick), data)) for at, data in self._new]
        self._new = []
        if not (self.behind or self._waiting or any(self._undecided())) or not self._gate.read_due(tick):
            return brought, None
        self._gate.asked(tick, tick)
        return brought, tick  # a token that was never used before, also not before a restart

    def served(self, tokens: Iterable[int]) -> None:
        """Take in which reads were allowed."""
        for token in tokens:
            self._gate.served(token)
            if self.behind:
                self.behind = False
                self._stop_late()

    def begin_anew(self) -> None:
        """Go by another log from now on, which has told this robot nothing so far."""
        self.behind = True
        self._gate = FreshnessGate(self._freshness, self.machine.roles)

    def _stop_late(self) -> None:
        """Obey a halt that was heard while this robot did not know what the log says of it."""
        for heard in self._waiting.values():
            request = read_request(heard[1])
            if request is not None and not self._settled(request):
                self._stop(request, heard)

    # what is obeyed

    @property
    def standing(self) -> dict[str, StandingOrder]:
        """What is in force for this robot, by what it is about."""
        if self._standing[0] is not self.machine.standing:
            self._standing = self.machine.standing, self.machine.standing_of(self._own)
        return self._standing[1]

    def _undecided(self) -> list[tuple[str, StandingOrder]]:
        found = [
            (about, each)
            for about, each in self.standing.items()
            if each.index > self._done.get(about, 0) or self._lapsed(about)
        ]
        return sorted(found, key=lambda pair: pair[1].index)

    def _lapsed(self, about: str) -> bool:
        """Tell whether what this robot carries out is in force no more; who starts again does not know so at first."""
        obeyed, given = self._obeyed.get(about), self.standing.get(about)
        return not self.behind and obeyed is not None and (given is None or given.index < obeyed[0].index)

    def decide(self, tick: int) -> bool:
        """Judge what stands in the log and was not decided on; return whether the task changed."""
        self._settle()
        news, self._resumes = self._resumes, False
        for about, standing, why in self.machine.lapsed:
            if standing.index > self._done.get(about, 0) and concerns(standing.order, self._own):
                self._deny(self._called(standing.author), standing.order.action, why)
        self.machine.lapsed.clear()
        for about in [each for each in self._obeyed if each not in self.standing and self._lapsed(each)]:
            del self._obeyed[about]
            news = news or about in _TASK
            self._keep_obeyed()
        for about, standing in self._undecided():
            action = standing.order.action
            why = self._gate.doubt(action, tick)  # its author may give it, or it would not be in force
            if not why:
                self._obey(about, standing, tick)
                news = news or about in _TASK
            else:
                self._deny(self._called(standing.author), action, why)
        return news

    def _obey(self, about: str, standing: StandingOrder, tick: int) -> None:
        action = standing.order.action
        self._done[about] = standing.index
        told = Obeyed(standing.index, self._called(standing.author), action, tick)
        self._obeyed[about] = (standing, self._told.setdefault(standing.index, told))  # one that comes back is not new
        if len(self._told) > WAITING:
            del self._told[min(self._told)]
        self._denied = ""
        if about == "arming":
            self._arming_at = self.machine.brought(standing.index)
        lifts = about == "motion" and action != ALWAYS
        if lifts:
            self.released = self.machine.brought(standing.index)
        if lifts and self._halt is not None and self._settled(self._halt[1]):
            self._halt, self._halt_kept = None, True  # the log knew of it before it was lifted
            self._keep(HALTED, b"")
        # last: if the power goes before it, this is judged again after the restart, and lifts the halt then
        self._keep_obeyed()

    def _keep_obeyed(self) -> None:
        self._keep(OBEYED, _encoder.encode({each: given for each, (given, _) in self._obeyed.items()}))

    def _settled(self, request: Request) -> bool:
        """Tell whether the log knows of a request, or of a later one of its author; or never will, nor its author."""
        roles = self.machine.roles
        known = request.author in roles.people or request.author in roles.numbers
        return not known or roles.numbers.get(request.author, 0) >= request.number

    def _settle(self) -> None:
        """Forget requests that were ruled on, and say so to whoever asked."""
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

    def task(self, task: Task, altitude: float) -> Task:
        """Return what a task has become by the orders in force; the altitude, m, is for goals that name none."""
        orders = [standing for about, (standing, _) in self._obeyed.items() if about in _TASK]
        return changed(task, [each.order for each in sorted(orders, key=lambda each: each.index)], altitude)

    @property
    def fence(self) -> tuple[int, Fence] | None:
        """The fence in force, with the index of its entry; None: nobody ordered one."""
        given = self._obeyed.get("fence")
        words = None if given is None else words_of(given[0].order)
        return (given[0].index, words) if given is not None and isinstance(words, Fence) else None

    @property
    def disarmed(self) -> str:
        """Why the robot must not move under its own power, or ''."""
        given = self._obeyed.get("arming")
        if given is None:
            return "" if self._armed else NOT_ARMED.text
        return f"disarmed by {given[1].author}" if given[1].action == "disarm" else ""

    @property
    def halted(self) -> str:
        """Why the robot is to hold still, or ''."""
        if self.behind:
            return "what was ordered is not known since the start: the log has not answered"
        return f"halted by {self._halted_by}" if self._halted_by else ""

    @property
    def _halted_by(self) -> str:
        if self._halt is not None:
            return self._called(self._halt[1].author)
        given = self._obeyed.get("motion")
        return given[1].author if given is not None and given[1].action == ALWAYS else ""

    @property
    def lands(self) -> bool:
        """Whether the robot is to land."""
        given = self._obeyed.get("motion")
        return given is not None and given[1].action in _DESCENTS

    def restrain(self, mandate: ActiveOrders) -> None:
        """Write the orders on motion and arming into the robot's mandate."""
        motion, arming = [self._obeyed[about][1] if about in self._obeyed else None for about in ("motion", "arming")]
        mandate.uncertain, mandate.released = self.behind, self.released
        mandate.arming_at = None if arming is None else self._arming_at
        mandate.descent = Descent.NONE if motion is None else _DESCENTS.get(motion.action, Descent.NONE)
        is_newer = arming is not None and (motion is None or arming.index > motion.index)
        disarmed, halted = self.disarmed, self.halted
        mandate.rearmed = is_newer and not disarmed
        mandate.disarmed = mandate.halted = None
        if disarmed:
            mandate.disarmed = NOT_ARMED if arming is None else Hold(Reason.DISARMED, disarmed, arming.author)
        if self.behind:
            mandate.halted = Hold(Reason.ORDERS_UNKNOWN, halted)
        elif halted:
            mandate.halted = Hold(Reason.HALTED, halted, self._halted_by)
        heard_before = self._halt is None or self._halt[0][0] < self._arming_at
        mandate.halt_yields = bool(disarmed) and is_newer and heard_before and not self.behind

    # what is told

    def notes(self) -> tuple[Raw, ...]:
        """Return an answer to a ground station as a message, if there is one; the others wait."""
        if not self._answers:
            return ()
        key = next(iter(self._answers))
        ruling = self._answers.pop(key)
        short = msgspec.structs.replace(ruling, why=ruling.why[:LONGEST])
        roles = self.machine.roles  # who was dismissed need not sign anything again
        answer = OrderReply(*key, _encoder.encode(short), roles.numbers.get(key[0], 0) if key[0] in roles.people else 0)
        return (packed(Note(RULING, Raw(_encoder.encode(answer)))),)

    def status(self, armed: str, fence: str) -> OrdersStatus:
        """Return how orders stand; the two words say what became of arming, and where the robot is to a fence."""
        obeyed = sorted((told for _, told in self._obeyed.values()), key=lambda told: told.index)
        return OrdersStatus(self._denied, tuple(obeyed), len(self.machine.lines), armed, fence, self._goal())

    def _goal(self) -> tuple[float, float] | None:
        """Return where the robot was sent, m; None also if a newer order has it do what needs no goal."""
        given, later = self._obeyed.get("goal"), self._obeyed.get("behaviour")
        words = None if given is None else words_of(given[0].order)
        if given is None or not isinstance(words, Goto):
            return None
        behave = words_of(later[0].order) if later is not None and later[0].index > given[0].index else None
        free = isinstance(behave, Behave) and behave.name not in WITH_GOAL
        return None if free else (words.goal[0], words.goal[1])
