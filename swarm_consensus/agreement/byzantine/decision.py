"""PBFT consensus on a single value, with view changes. It has no clock, disk or network.

In each view the primary *proposes* a value (PBFT's pre-prepare), and the other members *prepare* it if it is valid. A
member with a quorum of these votes holds a quorum *certificate* and *commits*; a quorum of commits decides. Without
faults this takes 2 n (n - 1) messages. On a timeout a member starts a view change that carries its latest certificate,
and the next primary must propose the value of the latest certificate in a quorum of view changes. Any two quorums share
an honest member, so at most one value is decided, whatever f Byzantine members do and however long messages are
delayed. Liveness requires that messages are eventually delivered.

The caller repeats these steps: `tick()` for each tick, `step(message)` for each received message, then `ready()`, whose
state must be persisted before its messages are sent.

References
----------
M. Castro, B. Liskov, "Practical Byzantine fault tolerance", OSDI 1999; for one value instead of a log, so without
watermarks and checkpoints.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass

from swarm_consensus.agreement.byzantine.messages import (
    LARGEST,
    Certificate,
    Change,
    DecisionState,
    Letter,
    Message,
    Prepare,
    Proposal,
    ProvenDecision,
    Rules,
    certificate_digest,
    newest_certificate,
)
from swarm_consensus.agreement.byzantine.votes import Conflict, Kind, Poll, Ring, SignedVote, Signer, cast, digest_of
from swarm_consensus.agreement.errors import AgreementError, SettingsError
from swarm_consensus.agreement.quorum import byzantine_quorum, one_honest


@dataclass(frozen=True, slots=True)
class Timing:
    """PBFT timeouts in ticks. Safety does not depend on them."""

    patience: int = 20  # timeout of view 0; doubles with each view, at most `doublings` times
    doublings: int = 6
    again: int = 8  # retransmission interval

    def validate(self) -> None:
        """Check the range of each value.

        Raises
        ------
        SettingsError
            With one message per invalid value.
        """
        least = {"patience": 1, "doublings": 0, "again": 1}
        problems = [
            f"{name} is {getattr(self, name)}, must be at least {number}"
            for name, number in least.items()
            if getattr(self, name) < number
        ]
        if problems:
            raise SettingsError(problems)


class Decider:
    """One member's part in one PBFT decision.

    Parameters
    ----------
    own
        Index of this member.
    members, liars
        Number of members n, and of Byzantine faults to tolerate, f.
    instance
        Identifier of this decision; must never be reused.
    value
        The value that this member proposes as primary, unless a certificate dictates another.
    is_valid
        Validity predicate; an honest member prepares only values that satisfy it.
    signer, ring
        Sign this member's votes and verify those of the others.
    timing
        Must be the same on all members.
    saved
        The persistent state, after a restart.

    Raises
    ------
    AgreementError, SettingsError
        If n < 3f + 1, or a number is out of range.
    """

    def __init__(
        self,
        own: int,
        members: int,
        liars: int,
        instance: bytes,
        value: bytes,
        is_valid: Callable[[bytes], bool],
        signer: Signer,
        ring: Ring,
        timing: Timing | None = None,
        saved: DecisionState | None = None,
    ) -> None:
        self._quorum = byzantine_quorum(members, liars)
        self._honest = one_honest(liars)
        self._timing = timing or Timing()
        self._timing.validate()
        if not 0 <= own < members:
            raise AgreementError(f"member {own} does not exist, must be from 0 to {members - 1}")
        if len(value) > LARGEST:
            raise AgreementError(f"a value of {len(value)} bytes, must be at most {LARGEST}")
        self._own, self._members, self._instance, self._value = own, members, instance, value
        self._is_valid, self._signer = is_valid, signer
        self._poll = Poll(instance, ring)
        self._rules = Rules(members, self._quorum, self._poll.is_sound)
        self._changes: dict[int, Change] = {}  # latest view change of each member
        self._out: list[Letter] = []
        self._ticks = self._waited = 0
        self._state = saved or DecisionState()
        self._stored = saved
        self._resume()

    @property
    def decided(self) -> bytes | None:
        """The decided value, or None if there is none yet."""
        return self._state.decision.value if self._state.decision else None

    @property
    def decision(self) -> ProvenDecision | None:
        """The decided value with its commit certificate."""
        return self._state.decision

    @property
    def view(self) -> int:
        """The current view number."""
        return self._state.view

    @property
    def conflicts(self) -> dict[int, Conflict]:
        """Proofs of equivocation, by member."""
        return self._poll.conflicts

    @property
    def votes(self) -> tuple[SignedVote, ...]:
        """The latest vote of each kind seen from each member."""
        return self._poll.held

    def look(self, votes: Iterable[SignedVote]) -> None:
        """Record votes that another member received, to detect equivocation across recipients."""
        for vote in votes:
            self._poll.take(vote)

    def ready(self) -> tuple[DecisionState | None, list[Letter]]:
        """Return the state to persist (None if unchanged) and the messages to send afterwards."""
        saved = None if self._state is self._stored else self._state
        self._stored = self._state
        out, self._out = self._out, []
        return saved, out

    def tick(self) -> None:
        """Advance the local clock by one tick."""
        self._ticks += 1
        if self._state.decision:
            return
        # The timer runs only once a quorum has reached this view, so that a partitioned member does not run ahead.
        if self.view == 0 or self._how_many_reached(self.view) >= self._quorum:
            self._waited += 1
        if self._waited >= self._timing.patience << min(self.view, self._timing.doublings):
            self._enter(self.view + 1)
        elif self._ticks % self._timing.again == 0:
            self._retransmit()

    def step(self, message: Message) -> None:
        """Process a message. Messages are signed, so it does not matter which member relayed it."""
        if self._state.decision:
            self._after_decision(message)
        elif isinstance(message, Proposal):
            self._on_proposal(message)
        elif isinstance(message, SignedVote | Prepare):
            if self._count(message):
                self._advance()
        elif isinstance(message, Change):
            self._on_change(message)
        elif self._rules.is_decision(message):
            self.look(message.votes)
            self._update(decision=message)

    def _after_decision(self, message: Message) -> None:
        """Answer view changes with the decision, and keep checking for equivocation."""
        if isinstance(message, SignedVote | Prepare):
            self._count(message)
        elif isinstance(message, Change) and self._rules.is_change(message):
            self._remember(message)
            if message.vote.member != self._own and self._state.decision:
                self._out.append(Letter(message.vote.member, self._state.decision))

    def _count(self, message: SignedVote | Prepare) -> bool:
        vote = message.vote if isinstance(message, Prepare) else message
        if vote.member >= self._members or vote.kind != ("prepare" if isinstance(message, Prepare) else "commit"):
            return False
        if isinstance(message, Prepare):
            proposed = message.proposed
            if (proposed.kind, proposed.member) != ("propose", self._rules.primary(vote.view)):
                return False
            if (proposed.view, proposed.digest) != (vote.view, vote.digest) or not self._poll.is_sound(proposed):
                return False
            self._poll.take(proposed)
        return self._poll.take(vote)

    # normal operation

    def _propose(self, value: bytes, changes: tuple[Change, ...] = ()) -> None:
        proposal = Proposal(self._cast("propose", digest_of(value)), value, changes)
        self._update(accepted=proposal)
        self._broadcast(proposal)

    def _on_proposal(self, proposal: Proposal) -> None:
        vote, view = proposal.vote, proposal.vote.view
        if (
            vote.kind != "propose"
            or vote.member != self._rules.primary(view)
            or vote.digest != digest_of(proposal.value)
        ):
            return
        if view < self.view or not self._poll.take(vote):
            return
        if not (self._is_valid(proposal.value) and self._rules.may_propose(view, proposal.value, proposal.changes)):
            return
        for change in proposal.changes:
            self._remember(change)
        if view > self.view:  # the proposal proves that a quorum requested this view
            self._update(view=view, asked=None, accepted=None)
            self._waited = 0
        if self._state.accepted is None and vote.member != self._own:
            self._update(accepted=proposal)
            self._prepare(proposal)
        self._advance()

    def _advance(self) -> None:
        """Commit on a quorum of prepares, and decide on a quorum of commits."""
        accepted, certificate = self._state.accepted, self._state.certificate
        if accepted and (certificate is None or certificate.view < self.view):
            votes = self._supporting_votes(accepted)
            if len({vote.member for vote in votes}) >= self._quorum:
                self._update(certificate=Certificate(self.view, accepted.value, votes))
                self._commit(accepted.vote.digest)
        if accepted:
            commits = self._poll.votes("commit", self.view, accepted.vote.digest)
            if len(commits) >= self._quorum:
                self._update(decision=ProvenDecision(accepted.value, tuple(commits)))

    def _supporting_votes(self, proposal: Proposal) -> tuple[SignedVote, ...]:
        """Return the votes for a proposal. The proposal itself counts as the primary's vote."""
        prepares = self._poll.votes("prepare", self.view, proposal.vote.digest)
        return (proposal.vote, *(vote for vote in prepares if vote.member != proposal.vote.member))

    # view changes

    def _enter(self, view: int) -> None:
        certificate = self._state.certificate
        vote = cast(self._signer, "change", self._instance, view, certificate_digest(certificate), self._own)
        change = Change(vote, certificate)
        self._update(view=view, asked=change, accepted=None)
        self._waited = 0
        self._broadcast(change)
        self._remember(change)
        self._lead()

    def _on_change(self, change: Change) -> None:
        known = self._changes.get(change.vote.member)
        if known and change.vote.view < known.vote.view:
            return
        if not self._rules.is_change(change):
            return
        self._remember(change)
        views = sorted((each.vote.view for each in self._changes.values()), reverse=True)
        if len(views) >= self._honest and views[self._honest - 1] > self.view:
            self._enter(views[self._honest - 1])  # at least one of these f + 1 members is honest
        else:
            self._lead()

    def _remember(self, change: Change) -> None:
        known = self._changes.get(change.vote.member)
        if change.certificate:
            self.look(change.certificate.votes)
        self._poll.take(change.vote)  # result ignored: a Byzantine member's later vote may already be recorded
        if known is None or change.vote.view > known.vote.view:
            self._changes[change.vote.member] = change

    def _how_many_reached(self, view: int) -> int:
        return sum(change.vote.view >= view for change in self._changes.values())

    def _lead(self) -> None:
        """Propose a value if this member is the primary and a quorum has requested the view."""
        if self._rules.primary(self.view) != self._own or self._state.accepted or self.view == 0:
            return
        changes = [change for change in self._changes.values() if change.vote.view == self.view][: self._quorum]
        if len(changes) < self._quorum:
            return
        newest = newest_certificate(changes)
        self._propose(self._value if newest is None else newest.value, tuple(changes))
        self._advance()

    def _prepare(self, proposal: Proposal) -> None:
        vote = self._cast("prepare", proposal.vote.digest)
        self._poll.take(vote)
        self._broadcast(Prepare(vote, proposal.vote))

    def _commit(self, digest: bytes) -> None:
        vote = self._cast("commit", digest)
        self._poll.take(vote)
        self._broadcast(vote)

    def _cast(self, kind: Kind, digest: bytes) -> SignedVote:
        return cast(self._signer, kind, self._instance, self.view, digest, self._own)

    def _broadcast(self, message: Message) -> None:
        self._out += [Letter(to, message) for to in range(self._members) if to != self._own]

    def _update(self, **fields: object) -> None:
        state = {name: getattr(self._state, name) for name in DecisionState.__struct_fields__}
        self._state = DecisionState(**{**state, **fields})

    def _resume(self) -> None:
        """Start the protocol, or resume it from the persistent state."""
        state = self._state
        if state.asked:
            self._remember(state.asked)
        for change in state.accepted.changes if state.accepted else ():
            self._remember(change)
        if self.view == 0 and state.accepted is None and self._rules.primary(0) == self._own and not state.decision:
            self._propose(self._value)
            self._advance()  # a single member is its own quorum
        elif state.decision is None:
            self._retransmit()

    def _retransmit(self) -> None:
        """Resend this view's messages. Signatures are deterministic, so the copies are identical."""
        state = self._state
        accepted, certificate = state.accepted, state.certificate
        if accepted is None:
            if state.asked:
                self._broadcast(state.asked)
            return
        if accepted.vote.member == self._own:
            self._broadcast(accepted)
        else:
            self._prepare(accepted)
        if certificate and certificate.view == self.view:
            self._commit(accepted.vote.digest)
