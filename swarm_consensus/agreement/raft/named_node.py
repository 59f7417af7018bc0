"""A Raft node that refuses other logs (`identity`) and keeps its log's members equal to the roster (`roster`)."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import suppress

from numpy.random import Generator

from swarm_consensus.agreement.raft.errors import AgreementError
from swarm_consensus.agreement.raft.identity import (
    ANONYMOUS,
    BLANK,
    UNKNOWN,
    NamedState,
    identity_from,
    identity_text,
)
from swarm_consensus.agreement.raft.messages import COMMAND, Append, Chunk, Entry, LogClaim, Message, Saved, VoteRequest
from swarm_consensus.agreement.raft.node import Node
from swarm_consensus.agreement.raft.roster import Roster
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.raft.state import State

RECENT = 2  # election timeouts for which a member counts as responding
LONG = 10  # election timeouts for which a member waits for another log


class NamedNode(Node):
    """A `Node` with a roster.

    `opening` returns the commands that a leader must append before any other, given the entries that it has not
    applied yet. `expected` is the identity of the log for which this member has just set its own aside.
    """

    state: NamedState

    def __init__(
        self,
        own: int,
        settings: Settings,
        saved: Saved,
        rng: Generator,
        alone_after: int,
        roster: Roster,
        opening: Callable[[Iterable[Entry]], Iterable[bytes]],
        expected: int = UNKNOWN,
    ) -> None:
        self._roster = roster
        self._names = roster.names
        self._opening = opening
        self._fresh = identity_from(saved.disk, repr(rng.bit_generator.state))
        super().__init__(own, settings, saved, rng, alone_after)
        self.yields_to = UNKNOWN  # identity of a prevailing log; the driver must then set this one aside
        self._timeout = settings.election_ticks
        self._expected = expected
        self._heard: dict[int, int] = {}  # by member of this log: tick of its last message
        self._foreign: dict[int, int] = {}  # by member of another log: tick of its last claim
        self._foreign_since = 0  # tick at which the first of these appeared
        self._orphans: dict[int, int] = {}  # by member whose log lacks its voters: tick of its last claim
        self._asked: dict[int, int] = {}  # by member: tick at which it was last asked for its claim
        self._aliases: dict[int, int] = {}  # by member: the other identity under which it has this log
        self._identify_at = 0  # tick from which this leader may give an identity to a log that has none
        self._found_at: int | None = None  # tick before which this member founds no log, because it knows of one

    def _load(self, own: int, settings: Settings, saved: Saved) -> State:
        return NamedState(own, settings, saved, self._roster, self._fresh)

    @property
    def trouble(self) -> str:
        """Why the log cannot continue without the user, with the repair, or ''."""
        state, roster = self.state, self._roster
        if missing := self._missing():
            return (
                f"the log has no quorum: of its {len(state.members.current.voters)} voters, {', '.join(missing)} are "
                "not in the roster; start them once more, and then remove fewer than half of the voters at a time, "
                "or move the log file of every member away to begin a new log"
            )
        if not state.log.last and (orphans := sorted(map(roster.name, self._recent(self._orphans)))):
            return (
                f"no new log is founded, because most voters of the log of {', '.join(orphans)} are not in the roster"
            )
        if not state.log.last and state.now >= LONG * self._timeout and (kept := self._members_with_log()):
            return (
                f"no new log is founded beside that of {', '.join(sorted(map(roster.name, kept)))}; start more of its "
                "voters, or move its files away to give it up"
            )
        others = [roster.name(each) for each in self._recent(self._foreign)]
        if not others or state.now - self._foreign_since < RECENT * self._timeout:  # one log may yet prevail
            return ""
        return (
            f"the log of {', '.join(sorted(others))} is not this log ({identity_text(state.identity) or 'of 0.1.0'}), "
            "so their messages are refused; start more than half of the roster with the log to keep, or move the "
            "other log's files away"
        )

    def _missing(self) -> list[str]:
        return self._roster.missing(self.state.members.current) if self.state.log.last else []

    def step(self, message: Message) -> None:
        if message.log == UNKNOWN:
            self.state.faults += 1
        elif isinstance(message, LogClaim):
            self._on_claim(message)
        elif self._admits(message):
            super().step(message)
        else:
            self._ask(message.sender)

    def _admits(self, message: Message) -> bool:
        """Return whether a message belongs to this member's log."""
        state, theirs = self.state, message.log
        if state.log.last == 0:
            if self._expected not in (UNKNOWN, theirs) and state.now < LONG * self._timeout:
                return False
            if isinstance(message, Append | Chunk):
                state.joined = theirs
            return not (theirs == BLANK and isinstance(message, VoteRequest) and self._defers())
        if theirs == BLANK:
            return True
        if state.identity == ANONYMOUS and (
            theirs == ANONYMOUS or (message.sender, message.term) == (state.leader, state.term)
        ):
            self._aliases[message.sender] = theirs  # they stay in contact while the leader gives the log an identity
        if theirs not in (state.identity, self._aliases.get(message.sender)):
            return False
        self._heard[message.sender] = state.now
        self._foreign.pop(message.sender, None)
        return True

    def _on_claim(self, claim: LogClaim) -> None:
        state = self.state
        if state.log.last == 0:
            if claim.orphaned:  # its voters may be running elsewhere, so only the user can give that log up
                self._orphans[claim.sender] = state.now
            if claim.orphaned or self._found_at is None:
                self._found_at = state.now + LONG * self._timeout
        elif claim.log != state.identity:
            if state.is_same_log(claim):
                self._aliases[claim.sender] = claim.log
                state.fixed = state.fixed or (claim.log if claim.fixed else 0)
            else:
                self._aliases.pop(claim.sender, None)
                self._heard.pop(claim.sender, None)
                if not self._recent(self._foreign):
                    self._foreign_since = state.now
                self._foreign[claim.sender] = state.now
                if claim.prevails and not self._prevails():
                    self.yields_to = claim.log
            if claim.asks:
                self._claim(claim.sender, asks=False)

    def _ask(self, member: int) -> None:
        """Exchange claims with a member, at most once per heartbeat."""
        state = self.state
        if state.log.last and state.now >= self._asked.get(member, 0):
            self._asked[member] = state.now + state.settings.heartbeat_ticks
            self._claim(member, asks=True)

    def _claim(self, member: int, asks: bool) -> None:
        state = self.state
        about = bool(state.fixed), state.disks(), self._prevails(), bool(self._missing())
        state.send(LogClaim(state.term, state.own, member, *about, asks))
        self._dirty = True

    def _prevails(self) -> bool:
        if self.lead is None or not self.lead.is_established:
            return False
        following = {self.state.own, *self._recent(self._heard)}
        present = set(range(len(self._names))).difference(self._roster.gone, self._roster.retired)
        return 2 * len(following) > len(present.union(following, self._recent(self._foreign)))

    def _recent(self, ticks: dict[int, int]) -> list[int]:
        return [member for member, tick in ticks.items() if self.state.now - tick < RECENT * self._timeout]

    def _defers(self) -> bool:
        """Return whether this member has no log and waits for the leader of one that it has heard of."""
        return self.state.log.last == 0 and self.state.now < (self._found_at or 0)

    def _stand(self, pre: bool, forced: bool) -> None:
        if not self._defers():
            super()._stand(pre, forced)

    def _become_leader(self) -> None:
        super()._become_leader()
        self._identify_at = self.state.now + self._timeout  # it first hears which members have this log
        self._open()

    def _open(self) -> None:
        state = self.state
        pending = state.log.between(state.log.applied + 1, state.log.last)
        state.append([Entry(state.term, COMMAND, data) for data in self._opening(pending)])

    def tick(self) -> None:
        state = self.state
        if self._names != self._roster.names:
            self._grow()
        super().tick()
        if self._foreign and state.now % self._timeout == 0:
            for member in self._recent(self._foreign):  # two logs without a leader would rarely talk
                self._ask(member)
        if state.now % state.settings.heartbeat_ticks:
            return
        if self.lead is not None:
            self._enrol()
        elif state.leader is None and (state.own in state.members.current.voters or self._missing()):
            # New robots that are first in the roster could otherwise found a second log before this one has a leader.
            for founder in set(self._roster.founders.voters).difference(state.members.current.voters, [state.own]):
                self._ask(founder)

    def _grow(self) -> None:
        state, before = self.state, self.state.members.current
        self._names = self._roster.names
        state.members.translate()
        if state.members.current != before:  # it has learnt of a robot that is a voter already
            self._follow(state.term, None)
        elif self.lead is not None:
            self._open()

    def _enrol(self) -> None:
        """Take the next step towards the roster, or give the log an identity."""
        state, config = self.state, self.state.members.current
        state.identifies = state.now >= self._identify_at
        target = self._roster.next_config(config, {state.own, *self._recent(self._heard)})
        if target is not None or (state.identifies and not config.log):
            with suppress(AgreementError):  # it must wait for another change, or for a learner to catch up
                self.change(target or config)
