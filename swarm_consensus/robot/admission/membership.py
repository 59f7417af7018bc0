"""The membership protocol of ``starts: anywhere``: how a robot joins, leaves, and takes an operator's word.

A starting robot announces itself in the `Ledger`. It is *out*, free to move, once every running robot has acknowledged
that ledger, and these robots are a quorum. A robot acknowledges a ledger when it has stored it and has a position of
every robot that announced itself in it. docs/specification/membership.md has the proof.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

import msgspec
import shapely
from msgspec import Raw

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.network.decoded_frame import DecodedFrame, note
from swarm_consensus.robot.admission.ledger_gossip import TOPIC, LedgerGossip, read_note
from swarm_consensus.robot.admission.ledger_store import extend_roster, load_ledger, save_ledger
from swarm_consensus.robot.admission.notices import REPLIES, VALID_S, NoticeOutcome, Word, notice_id, read_notice
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.safety.census import bits_of
from swarm_consensus.safety.clearances import CLEARANCE, parking_clearance
from swarm_consensus.safety.ledger import NEWCOMER, Ledger, Place, Seat, Stage
from swarm_consensus.safety.per_site import PerSite
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.utilities.receipts import Receipt, is_durable

LEAVE_S: Final = 4.0  # for which a node goes on after a request to shut down; `ros2 launch` waits for 5 s
_LINGER_S: Final = 0.5  # in which its last position spreads
_REPLIES: Final = 4  # notices answered at a time
_REPAIR: Final = "switch it on, or run 'swarm fleet away'"
_RETIRED: Final = "retired without a quorum; once it is off, run 'swarm fleet away --force'"


class UnheardRobots:
    """With ``starts: anywhere``: whether a robot may move although another one is silent.

    A lost robot is stationary. If it has no known position, a scanner or a parking area must cover it.
    """

    def __init__(self, config: AgentConfig, ledger: Ledger) -> None:
        self._config = config
        self._ledger = ledger
        self._parking = PerSite(config, lambda: shapely.union_all([shapely.Polygon(e.polygon) for e in config.parking]))

    def hold(self, neighbours: Neighbours, tick: int, is_due: bool) -> Hold | None:
        """Return for whom the robot must wait, or None; close the parking areas if one may be there.

        Any silent robot may have been shut down and carried there, since the news of that need not arrive.

        `is_due` says that the wait for robots that boot late is over.
        """
        config, ledger, seats = self._config, self._ledger, self._ledger.seats
        unheard = [
            robot
            for robot in (*neighbours.census.unknown, *neighbours.silent.absent)
            if seats[robot].stage is not Stage.AWAY
        ]
        unseen = [robot for robot in sorted(unheard) if not neighbours.silent.is_sensed(robot)]
        # a member that has run and has not left lost its power or its radio wherever it was
        parked = [robot for robot in unseen if config.parking and (ledger.is_gone(robot) or not seats[robot].boot)]
        silent = [robot for robot in neighbours.lost if config.parking and seats[robot].stage is not Stage.AWAY]
        hidden = [robot for robot in silent if not neighbours.silent.is_sensed(robot) and robot not in config.computers]
        carried = sorted({*parked, *hidden})
        is_inside = bool(carried) and self._is_parked(neighbours)
        may_leave = is_inside and all(self._has_just_left(robot, tick) for robot in carried)
        neighbours.parking_closed = bool(carried) and not may_leave
        late = [robot for robot in unheard if not is_due or not neighbours.is_stationary(robot)]
        wrong = [robot for robot in neighbours.misplaced if not neighbours.silent.is_sensed(robot)]
        if late:
            return waiting_for(config, late)
        if len(parked) < len(unseen):
            anywhere = [robot for robot in unseen if robot not in parked]
            return waiting_for(config, anywhere, f"position unknown; {_REPAIR}")
        if wrong:
            return waiting_for(config, wrong, "its position is implausible")
        if is_inside and not may_leave:
            return waiting_for(config, carried, f"it may be in this parking area; {_REPAIR}")
        return None

    def _has_just_left(self, robot: int, tick: int) -> bool:
        """Return whether a robot has shut down too recently to have been put down elsewhere (A11)."""
        seat = self._ledger.seats[robot]
        return seat.place is not None and tick < seat.since * self._config.rate + self._config.lost_after

    def _is_parked(self, neighbours: Neighbours) -> bool:
        here = shapely.Point(neighbours.here.x, neighbours.here.y)
        return bool(shapely.dwithin(self._parking(), here, parking_clearance(self._config) - CLEARANCE))


def waiting_for(config: AgentConfig, robots: list[int], why: str = "") -> Hold:
    """Return the hold that names the first few of these robots."""
    names = tuple([config.roster[robot].name for robot in robots])
    more = f" and {len(robots) - 3} more" if len(robots) > 3 else ""
    text = f"waiting for {', '.join(names[:3])}{more}{': ' if why else ''}{why}"
    return Hold(Reason.WAITING_FOR_ROBOT, text, names[0], names)


class Membership:
    """The protocol's state on one robot. `config` gains the stored additions; `on_growth` is called for later ones."""

    def __init__(self, config: AgentConfig, disk: Disk, on_growth: Callable[[], None]) -> None:
        self._config = config
        self._disk = disk
        self._on_growth = on_growth
        self._own: int = config.index
        self.ledger = load_ledger(config, disk)
        self._gossip = LedgerGossip(config, self.ledger)
        self._unheard = UnheardRobots(config, self.ledger)
        self.out = False
        self.hold: Hold | None = None  # why the membership keeps the robot from moving
        self._saved = -1  # revision of the last write
        self._disk_fault = ""  # why it failed
        self._receipt: Receipt = None  # of that write
        self._parting: Seat | None = None  # its own entry as LEFT, which the disk must have before the ledger does
        self._parted: Receipt = None  # of the first write with that entry
        self._applied: list[Seat] = []  # the entries that `Neighbours` knows
        self._applied_revision = -1
        self._awaited: dict[int, tuple[int, int]] = {}  # by robot: tick of its start, and at which the wait for it ends
        self._due: int | None = None  # tick until which it waits for robots that boot late; None before the first
        self._leaving = False
        self._left_at: int | None = None  # tick
        self._lacking = 0  # running robots that have not acknowledged the ledger
        self._longer: tuple[int, int] | None = None  # the last neighbour with a longer roster, and the tick
        self._longer_since = 0  # tick at which it heard the first such neighbour
        self._replies: dict[bytes, tuple[NoticeOutcome, int]] = {}  # by notice, with the tick until which it is sent
        self.refused = 0  # notices that were not authentic

    @property
    def is_retired(self) -> bool:
        return self.ledger.is_retired(self._own)

    @property
    def is_leaving(self) -> bool:
        return self._leaving or (self.is_retired and self.ledger.is_gone(self._own))

    def begin(self, tick: int) -> None:
        """Start a tick; the first announces the robot."""
        if self._due is None:
            self._due = tick + self._config.absent_after
            self.announce(tick)

    def announce(self, tick: int) -> None:
        """Ask for acknowledgements anew, because the robot has started or is not where it said."""
        self.out = False
        if not self.is_leaving:
            self.ledger.announce(self._own, tick // self._config.rate)
        self._gossip.refresh(tick)

    def leave(self) -> None:
        """Stop, and leave the quorum."""
        self._leaving = True

    def has_left(self, tick: int, handed_over: bool) -> bool:
        """Return whether the others know that this robot has left and where it is, or the time for that is over."""
        waited = -1.0 if self._left_at is None else (tick - self._left_at) * self._config.period
        return waited > LEAVE_S or (waited >= _LINGER_S and handed_over and not self._lacking and self._parting is None)

    def accepts(self, frame: DecodedFrame, tick: int) -> bool:
        """Read a frame's membership note; return whether the rest of the frame may be used."""
        sender, ledger = int(frame.sender), self.ledger
        if ledger.is_revoked(sender):
            self._gossip.offer(tick)
            return False
        remark = next((each for each in frame.remarks if each.topic == TOPIC), None)
        if remark is None or remark.words is None:
            return False
        said = remark.meaning = remark.meaning or read_note(remark.words)
        if said is None:
            return False
        if said.data and not said.pages:
            self._add(said.data, tick)
        if said.count > len(ledger.seats):
            self._longer_since = self._longer_since if self._longer else tick
            self._longer = (sender, tick)
        if not self._gossip.hear(sender, said, tick):
            return False
        if said.out:
            self._due = 0
        return True

    def take_notice(self, packet: bytes, neighbours: Neighbours, tick: int) -> None:
        """Act on arbitrary bytes that claim to be a notice."""
        config = self._config
        notice, outcome = read_notice(packet, config.trust, tick // config.rate), None
        if notice is None:
            self.refused, outcome = self.refused + 1, NoticeOutcome.FORGED
        elif isinstance(notice, Word):
            outcome = self._take_word(notice, neighbours, tick)
            self._gossip.refresh(tick)
        else:
            self._add(packet, tick)
        if outcome is not None and (len(self._replies) < _REPLIES or notice is not None):
            self._replies[notice_id(packet)] = (outcome, tick + config.rate // 2)
            self._replies = dict(list(self._replies.items())[-_REPLIES:])

    def _add(self, packet: bytes, tick: int) -> None:
        if packet not in self._config.additions and extend_roster(self._config, packet):
            self.ledger.put(len(self.ledger.seats), NEWCOMER)
            self._gossip.refresh(tick)
            self._longer = None
            self._on_growth()

    def _take_word(self, word: Word, neighbours: Neighbours, tick: int) -> NoticeOutcome | None:
        """Apply an operator's word. Return None if the robot cannot tell yet, so that the word is repeated."""
        ledger, names, second = self.ledger, self._config.names, tick // self._config.rate
        if abs(word.second - second) > VALID_S:
            return NoticeOutcome.EXPIRED
        if word.robot not in names:
            return NoticeOutcome.UNKNOWN
        robot = names.index(word.robot)
        if word.kind == "retire":
            ledger.retire(robot)
        elif robot == self._own or robot in self._awaited or robot not in neighbours.lost:
            is_computer = robot in self._config.computers
            newest = neighbours.lease.last[robot] if is_computer else neighbours.newest(robot)
            is_heard = robot == self._own or (robot not in neighbours.lost and newest >= 0)
            return NoticeOutcome.RUNNING if is_heard else None
        elif (outcome := self._remove(robot, word, neighbours.liveness.present)) is not NoticeOutcome.DONE:
            return outcome
        return NoticeOutcome.DONE if self._store() else None

    def _remove(self, robot: int, word: Word, present: int) -> NoticeOutcome | None:
        """Record that a silent robot is away or parked. Only a member with a quorum knows who else is a member."""
        ledger, stage = self.ledger, Stage.AWAY if word.kind == "away" else Stage.LEFT
        seat = ledger.seats[robot]
        is_new = (seat.stage, seat.place) != (stage, None) or word.force > seat.forced
        if is_new and (word.force or (ledger.stage(self._own) is Stage.MEMBER and ledger.is_quorum(present))):
            ledger.remove(robot, stage, word.second, word.force)
        elif is_new or seat.pending:
            return None if ledger.may_admit(present) else NoticeOutcome.NO_QUORUM
        return None if ledger.seats[robot].pending else NoticeOutcome.DONE

    def apply(self, neighbours: Neighbours, tick: int) -> None:
        """Pass changes of the ledger on to the table of neighbours. Call it before that is updated."""
        config, applied = self._config, self._applied
        if self._applied_revision == self.ledger.revision:
            return
        for robot, seat in enumerate(self.ledger.seats):
            before = applied[robot] if robot < len(applied) else None
            if robot == self._own or seat == before:
                continue
            if self.ledger.is_gone(robot):
                self._awaited.pop(robot, None)
                place = None if seat.place is None else (seat.place[0] / 100, seat.place[1] / 100, seat.place[2] / 100)
                if place is None:
                    neighbours.forget(robot, tick)
                elif before is not None and before.boot != seat.boot:  # this robot has missed a whole run of it
                    neighbours.note_return(robot, min(seat.boot * config.rate, tick))
                stopped = min((seat.since + 1) * config.rate, tick)
                neighbours.note_departure(robot, stopped, None if neighbours.silent.is_sensed(robot) else place)
            elif before is None or before.boot != seat.boot or before.stage < Stage.JOINING:
                started = min(seat.boot * config.rate, tick)
                if robot not in config.computers:
                    self._awaited[robot] = (started, tick + config.lost_after)
                neighbours.note_return(robot, started)
        self._applied = list(self.ledger.seats)
        self._applied_revision = self.ledger.revision

    def observe(self, neighbours: Neighbours, tick: int, is_placed: bool) -> None:
        """Acknowledge, admit and leave as this tick's frames allow. `is_placed`: the start checks have passed."""
        ledger, gossip, own = self.ledger, self._gossip, self._own
        if self.is_leaving:
            self._depart(neighbours, tick, is_placed)
        elif ledger.is_gone(own):  # by an operator's word, or in a past that its disk has lost
            self.announce(tick)
        gossip.refresh(tick)
        self._awaited = {
            robot: wait
            for robot, wait in self._awaited.items()
            if neighbours.newest(robot) < wait[0] and tick <= wait[1]
        }
        if (not self._disk_fault or tick % self._config.rate == 0) and self._store() and not self._awaited:
            gossip.shared |= 1 << own
        silent = neighbours.census.lost_bits & ~bits_of(self._awaited)
        self._lacking = (ledger.members | ledger.joiners) & ~silent & ~gossip.shared
        if not self._lacking and not self.is_leaving and ledger.may_admit(gossip.shared):
            ledger.admit(gossip.shared)
            gossip.refresh(tick)
            if is_placed and not self.out and ledger.stage(own) is Stage.MEMBER:
                self.out = True
                neighbours.liveness.note_admitted(tick, not (ledger.members | ledger.joiners) & ~gossip.shared)
        assert self._due is not None
        waits = self._unheard.hold(neighbours, tick, tick >= self._due)
        waits = self._unadmitted(neighbours) or waits
        longer = self._longer if waits and tick - self._longer_since > self._config.lost_after else None
        lags = self._differs(longer, "an added robot that this one does not accept", tick)
        self.hold = self._differs(gossip.conflict, "other added robots", tick) or lags or waits

    def _depart(self, neighbours: Neighbours, tick: int, is_placed: bool) -> None:
        """Leave the quorum. The last member stays in it, so that it can admit the others when they return."""
        ledger, own, here = self.ledger, self._own, neighbours.here
        if self._parting is None and not ledger.is_gone(own) and ledger.members != 1 << own and not self._disk_fault:
            place: Place = (round(100 * here.x), round(100 * here.y), round(100 * here.z))
            draft = Ledger(ledger.seats)
            has_place = is_placed and not self._config.is_computer
            draft.change(own, Stage.LEFT, tick // self._config.rate, place if has_place else None)
            self._parting = draft.seats[own]
            self._saved = -1
            self._store()
            self._parting = None if self._disk_fault else self._parting
            self._parted = self._receipt
        if self._parting is not None and is_durable(self._parted):  # else it could restart as a member
            ledger.put(own, ledger.seats[own].merged(self._parting))
            self._parting = None
        if self._left_at is None:
            self._left_at = tick

    def _store(self) -> bool:
        """Write the ledger if it has changed, and return whether it is durable."""
        if self._saved != self.ledger.revision:
            seats = list(self.ledger.seats)
            if self._parting is not None:
                seats[self._own] = seats[self._own].merged(self._parting)
            try:
                self._receipt = save_ledger(self._config, seats, self._disk)
                self._saved = self.ledger.revision
                self._disk_fault = ""
            except StorageError as error:
                self._saved = -1
                self._disk_fault = str(error)
        self._receipt = None if is_durable(self._receipt) else self._receipt
        return self._receipt is None and not self._disk_fault

    def _differs(self, found: tuple[int, int] | None, what: str, tick: int) -> Hold | None:
        """Return the hold for a neighbour with another roster, given as its index and the tick, if that is recent."""
        if found is None or tick - found[1] >= self._config.max_age:
            return None
        name = self._config.roster[found[0]].name
        return Hold(Reason.WORLD_DIFFERS, f"{name} knows {what}: compare their folders (swarm fleet check)", name)

    def _unadmitted(self, neighbours: Neighbours) -> Hold | None:
        """Return why the robot is not out, or has no quorum."""
        config, ledger, present = self._config, self.ledger, neighbours.liveness.present
        if not ledger.may_admit(present):
            missing = _robots(ledger.missing(present))
            are_retired = bool(missing) and all(map(ledger.is_retired, missing))  # so waiting will not help
            waiting = waiting_for(config, missing or [self._own], _RETIRED if are_retired else "")
            return Hold(Reason.NO_QUORUM, f"no quorum: {waiting.text}", waiting.detail, waiting.awaited)
        if self.out:
            return None
        if self._disk_fault:
            return Hold(Reason.PREFLIGHT, self._disk_fault)
        if self._awaited:
            return waiting_for(config, sorted(self._awaited))
        name = config.roster[(_robots(self._lacking) or [self._own])[0]].name
        return Hold(Reason.NOT_ACKNOWLEDGED, f"not heard by {name}", name)

    def notes(self, tick: int) -> tuple[Raw, ...]:
        """Return the messages for this tick's frame."""
        own = note(TOPIC, self._gossip.payload(tick, self.out))
        if not self._replies:
            return own
        self._replies = {notice: reply for notice, reply in self._replies.items() if tick <= reply[1]}
        answers = [(notice, reply[0]) for notice, reply in self._replies.items()]
        return (*own, *note(REPLIES, msgspec.msgpack.encode(answers)))

    def substitute(self, tick: int) -> bytes | None:
        """Return a packet to send instead of this tick's frame, b'' to send nothing, or None to send the frame."""
        if self.is_retired and self.ledger.is_gone(self._own) and self.has_left(tick, handed_over=False):
            return b""
        return self._gossip.introduction(tick) or None

    def status(self) -> tuple[tuple[str, str], ...]:
        """Return the robots that are not members, each with its stage."""
        seats = zip(self._config.roster, self.ledger.seats, strict=True)
        found = [(peer.name, "retired" if seat.retired else seat.stage.name.lower()) for peer, seat in seats]
        return tuple([each for each in found if each[1] != "member"])


def _robots(bits: int) -> list[int]:
    return [robot for robot in range(bits.bit_length()) if bits >> robot & 1]
