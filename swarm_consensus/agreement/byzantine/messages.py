"""PBFT messages and the rules that validate them. Each message carries its own proof."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Annotated, TypeAlias

import msgspec
from msgspec import Meta

from swarm_consensus.agreement.byzantine.votes import Digest, SignedVote, are_distinct, digest_of
from swarm_consensus.agreement.raft.messages import Count, Member

LARGEST = 512  # largest value, bytes
NOTHING = digest_of(b"")  # digest of an absent certificate
Value: TypeAlias = Annotated[bytes, Meta(max_length=LARGEST)]


class Prepare(msgspec.Struct, array_like=True, frozen=True, tag="bq"):
    """A prepare vote. It includes the primary's vote, which exposes a primary that proposes two values."""

    vote: SignedVote
    proposed: SignedVote  # the primary's


class Certificate(msgspec.Struct, array_like=True, frozen=True):
    """A quorum certificate for a value in a view: the primary's proposal and the other members' prepares."""

    view: Count
    value: Value
    votes: tuple[SignedVote, ...]


class Change(msgspec.Struct, array_like=True, frozen=True, tag="bc"):
    """A view change, with the sender's latest certificate."""

    vote: SignedVote  # signs the digest of the certificate
    certificate: Certificate | None


class Proposal(msgspec.Struct, array_like=True, frozen=True, tag="bp"):
    """The primary's value (pre-prepare). After view 0 it includes the view changes that justify it (new-view)."""

    vote: SignedVote
    value: Value
    changes: tuple[Change, ...] = ()


class ProvenDecision(msgspec.Struct, array_like=True, frozen=True, tag="bd"):
    """A decided value, with a quorum of commit votes."""

    value: Value
    votes: tuple[SignedVote, ...]


Message: TypeAlias = SignedVote | Prepare | Change | Proposal | ProvenDecision


class Letter(msgspec.Struct, frozen=True):
    """A message addressed to one member."""

    to: Member
    message: Message


class DecisionState(msgspec.Struct, array_like=True, frozen=True):
    """Persistent state, which keeps a member from equivocating after a restart."""

    view: Count = 0
    asked: Change | None = None  # the view change that this member sent for the view
    accepted: Proposal | None = None  # the proposal that it voted for in the view
    certificate: Certificate | None = None
    decision: ProvenDecision | None = None


def certificate_digest(certificate: Certificate | None) -> Digest:
    """Return the digest that a view change signs."""
    if certificate is None:
        return NOTHING
    return digest_of(msgspec.msgpack.encode((certificate.view, digest_of(certificate.value))))


class Rules:
    """Validates the messages of one instance.

    `members` is n, `quorum` the Byzantine quorum size, and `is_sound` checks a vote's signature and instance.
    """

    def __init__(self, members: int, quorum: int, is_sound: Callable[[SignedVote], bool]) -> None:
        self._members, self._quorum, self._is_sound = members, quorum, is_sound

    def primary(self, view: int) -> int:
        """Return the primary of a view, in round-robin order."""
        return view % self._members

    def is_certificate(self, certificate: Certificate) -> bool:
        """Return whether a certificate has a quorum of valid votes: the primary's proposal and prepares."""
        digest, primary = digest_of(certificate.value), self.primary(certificate.view)

        def is_good(vote: SignedVote) -> bool:
            kind = "propose" if vote.member == primary else "prepare"
            if (vote.kind, vote.view, vote.digest) != (kind, certificate.view, digest):
                return False
            return vote.member < self._members and self._is_sound(vote)

        return are_distinct(certificate.votes, is_good, self._quorum)

    def is_change(self, change: Change) -> bool:
        """Return whether a view change is signed and its certificate is valid and from an earlier view."""
        vote, certificate = change.vote, change.certificate
        if vote.kind != "change" or vote.member >= self._members or vote.view == 0:
            return False
        if vote.digest != certificate_digest(certificate) or not self._is_sound(vote):
            return False
        return certificate is None or (certificate.view < vote.view and self.is_certificate(certificate))

    def may_propose(self, view: int, value: bytes, changes: Sequence[Change]) -> bool:
        """Return whether the view changes allow the primary to propose a value.

        Any quorum that committed shares an honest member with this quorum of view changes, and that member includes its
        certificate. The latest certificate therefore dictates the value; without one, any value is allowed.
        """
        if view == 0:
            return not changes
        members = {change.vote.member for change in changes}
        if len(members) != len(changes) or len(members) < self._quorum:
            return False
        if not all(change.vote.view == view and self.is_change(change) for change in changes):
            return False
        newest = newest_certificate(changes)
        return newest is None or newest.value == value

    def is_decision(self, decision: ProvenDecision) -> bool:
        """Return whether a quorum committed the value in one view."""
        digest = digest_of(decision.value)
        view = decision.votes[0].view if decision.votes else 0

        def is_good(vote: SignedVote) -> bool:
            if (vote.kind, vote.view, vote.digest) != ("commit", view, digest):
                return False
            return vote.member < self._members and self._is_sound(vote)

        return are_distinct(decision.votes, is_good, self._quorum)


def newest_certificate(changes: Sequence[Change]) -> Certificate | None:
    """Return the certificate of the highest view, or None."""
    found = [change.certificate for change in changes if change.certificate]
    return max(found, key=lambda certificate: certificate.view, default=None)
