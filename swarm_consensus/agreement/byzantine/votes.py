"""Signed votes, vote counting and proofs of equivocation.

An honest member votes at most once per (instance, kind, view). Two signed votes of one member for different values
prove that it is Byzantine, and any third party can verify the proof.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from hashlib import blake2b
from typing import Annotated, Literal, Protocol, TypeAlias

import msgspec
from msgspec import Meta

from swarm_consensus.agreement.raft.messages import Count, Member
from swarm_consensus.network.keys import PrivateKey, PublicKey

PURPOSE = b"swarm vote"
REMEMBERED = 4096  # size of the cache of verified signatures
Kind: TypeAlias = Literal["send", "echo", "ready", "propose", "prepare", "commit", "change"]
Digest: TypeAlias = Annotated[bytes, Meta(min_length=32, max_length=32)]
Signature: TypeAlias = Annotated[bytes, Meta(min_length=64, max_length=64)]


class SignedVote(msgspec.Struct, array_like=True, frozen=True, tag="bv"):
    """One member's signed vote."""

    kind: Kind
    instance: Annotated[bytes, Meta(max_length=32)]  # identifies the decision or broadcast
    view: Count  # 0 in a broadcast
    digest: Digest  # of the value
    member: Member
    signature: Signature


class Conflict(msgspec.Struct, array_like=True, frozen=True):
    """A proof of equivocation: two conflicting votes of one member."""

    one: SignedVote
    other: SignedVote


class Signer(Protocol):
    """Signs the votes of one member."""

    def sign(self, data: bytes) -> bytes:
        """Return a 64-byte signature."""


class Ring(Protocol):
    """Verifies the signatures of all members."""

    def verify(self, member: int, data: bytes, signature: bytes) -> bool:
        """Return whether the signature is this member's; False for an unknown member."""


@dataclass(frozen=True, slots=True)
class KeySigner:
    """Signs votes with an Ed25519 private key."""

    key: PrivateKey

    def sign(self, data: bytes) -> bytes:
        """Return the signature of a vote."""
        return self.key.sign(PURPOSE, data)


@dataclass(frozen=True, slots=True)
class KeyRing:
    """The members' Ed25519 public keys, by member index."""

    keys: tuple[PublicKey, ...]

    def verify(self, member: int, data: bytes, signature: bytes) -> bool:
        """Return whether the member signed the vote."""
        return 0 <= member < len(self.keys) and self.keys[member].verify(PURPOSE, data, signature)


_encoder = msgspec.msgpack.Encoder()


def digest_of(value: bytes) -> bytes:
    """Return the 32-byte BLAKE2b digest that represents a value in votes."""
    return blake2b(value, digest_size=32).digest()


def signed_bytes(kind: Kind, instance: bytes, view: int, digest: bytes, member: int) -> bytes:
    """Return the bytes that a vote's signature covers: all its other fields, including the member."""
    return _encoder.encode((kind, instance, view, digest, member))


def cast(signer: Signer, kind: Kind, instance: bytes, view: int, digest: bytes, member: int) -> SignedVote:
    """Return a signed vote."""
    signature = signer.sign(signed_bytes(kind, instance, view, digest, member))
    return SignedVote(kind, instance, view, digest, member, signature)


def is_signed(vote: SignedVote, ring: Ring) -> bool:
    """Return whether a vote was signed by the member that it names."""
    data = signed_bytes(vote.kind, vote.instance, vote.view, vote.digest, vote.member)
    return ring.verify(vote.member, data, vote.signature)


def is_proof(conflict: Conflict, ring: Ring) -> bool:
    """Return whether a conflict proves equivocation, regardless of which member presents it."""
    one, other = conflict.one, conflict.other
    slot = (one.kind, one.instance, one.view, one.member)
    if slot != (other.kind, other.instance, other.view, other.member) or one.digest == other.digest:
        return False
    return is_signed(one, ring) and is_signed(other, ring)


class Poll:
    """The votes of one instance: for each member and kind, the first vote in that member's latest view.

    A member that floods the poll can therefore displace only its own votes.

    Parameters
    ----------
    instance
        Identifier of the decision or broadcast.
    ring
        Verifies signatures.
    """

    def __init__(self, instance: bytes, ring: Ring) -> None:
        self.conflicts: dict[int, Conflict] = {}  # first proof against each member
        self._instance = instance
        self._ring = ring
        self._newest: dict[tuple[Kind, int], SignedVote] = {}
        self._sound: set[SignedVote] = set()

    def is_sound(self, vote: SignedVote) -> bool:
        """Return whether a vote is correctly signed and belongs to this instance, without counting it."""
        if vote.instance != self._instance:
            return False
        if vote in self._sound:
            return True
        if not is_signed(vote, self._ring):
            return False
        if len(self._sound) >= REMEMBERED:
            self._sound.clear()
        self._sound.add(vote)
        return True

    def take(self, vote: SignedVote) -> bool:
        """Count a valid vote if it is its member's first in the view; keep a conflicting one as a proof."""
        slot = (vote.kind, vote.member)
        known = self._newest.get(slot)
        if known is not None and (vote.view < known.view or vote == known):
            return vote == known
        if not self.is_sound(vote):
            return False
        if known is not None and vote.view == known.view:
            if vote.digest == known.digest:
                return True
            self.conflicts.setdefault(vote.member, Conflict(known, vote))
            return False
        self._newest[slot] = vote
        return True

    @property
    def held(self) -> tuple[SignedVote, ...]:
        """All retained votes."""
        return tuple(self._newest.values())

    def votes(self, kind: Kind, view: int, digest: bytes) -> list[SignedVote]:
        """Return the counted votes for a value, one per member, ordered by member."""
        found = [
            vote
            for (what, _), vote in self._newest.items()
            if what == kind and vote.view == view and vote.digest == digest
        ]
        return sorted(found, key=lambda vote: vote.member)


def are_distinct(votes: Iterable[SignedVote], is_good: Callable[[SignedVote], bool], enough: int) -> bool:
    """Return whether all votes are valid and come from at least `enough` members, without duplicates."""
    listed = list(votes)
    members = {vote.member for vote in listed}
    return len(members) == len(listed) >= enough and all(map(is_good, listed))
