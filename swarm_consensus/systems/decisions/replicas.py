"""The two roles in a Byzantine decision: a member votes, and an observer asks the members for the result.

For both, the caller must store the record that `ready` returns before it sends the messages.
"""

from __future__ import annotations

import math
import struct
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Annotated, Literal, Protocol, TypeAlias

import msgspec
import shapely
from msgspec import Meta

from swarm_consensus.agreement.byzantine.decision import Decider, Timing
from swarm_consensus.agreement.byzantine.messages import DecisionState, Message, ProvenDecision, Rules
from swarm_consensus.agreement.byzantine.votes import Conflict, Poll, Ring, SignedVote, Signer
from swarm_consensus.agreement.quorum import byzantine_quorum
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.utilities.arrays import Array

COMMIT, ABORT = b"commit", b"abort"
_PLACE = struct.Struct(">2d")
Subject = Literal["meeting_point", "mission"]


class DecisionRequest(msgspec.Struct, array_like=True, frozen=True, tag="ba"):
    """An observer's request for the decided value."""


class Witness(msgspec.Struct, array_like=True, frozen=True, tag="bw"):
    """The votes that a member received, shared after the decision so that equivocation is detected."""

    votes: Annotated[tuple[SignedVote, ...], Meta(max_length=64)]


Word: TypeAlias = Message | DecisionRequest | Witness
OutgoingMessage: TypeAlias = tuple[tuple[int, ...], Word]  # recipients' robot indexes, and the message


class VotingRecord(msgspec.Struct, array_like=True, frozen=True):
    """State that must survive a crash: a member's votes, and equivocation proofs, which are never resent."""

    saved: DecisionState
    conflicts: tuple[Conflict, ...] = ()


@dataclass(frozen=True, slots=True)
class DecisionConfig:
    """Configuration of one decision; identical on all robots."""

    name: str
    about: Subject
    instance: bytes  # up to 32 bytes, never reused
    members: tuple[int, ...]  # robot indexes, in the order in which they become primary
    liars: int  # f, the number of Byzantine faults tolerated


class Participant(Protocol):
    """One robot's role in one decision."""

    @property
    def conflicts(self) -> Mapping[int, Conflict]:
        """Equivocation proofs, by member index."""

    @property
    def decision(self) -> ProvenDecision | None:
        """The decided value with its certificate; None until it is known."""

    @property
    def view(self) -> int:
        """The current view."""

    def step(self, origin: int, word: Word) -> None:
        """Handle a message."""

    def tick(self) -> None:
        """Advance one tick."""

    def ready(self) -> tuple[VotingRecord | None, list[OutgoingMessage]]:
        """Return the record to store, or None, and the messages to send afterwards."""


@dataclass(frozen=True, slots=True)
class ReplicaConfig:
    """Everything needed to create a `Participant`."""

    question: DecisionConfig
    own: int  # robot index
    value: bytes  # this robot's proposal
    is_valid: Callable[[bytes], bool]
    signer: Signer  # of its own votes
    ring: Ring  # the members' public keys, in member order
    timing: Timing
    ballot: VotingRecord | None = None  # stored before a crash


def decider(chair: ReplicaConfig, value: bytes, saved: DecisionState | None) -> Decider:
    """Return the consensus state machine of a member that proposes `value`."""
    question = chair.question
    return Decider(
        own=question.members.index(chair.own),
        members=len(question.members),
        liars=question.liars,
        instance=question.instance,
        value=value,
        is_valid=chair.is_valid,
        signer=chair.signer,
        ring=chair.ring,
        timing=chair.timing,
        saved=saved,
    )


class VotingReplica:
    """An honest member."""

    def __init__(self, chair: ReplicaConfig) -> None:
        ballot = chair.ballot
        self._conflicts: dict[int, Conflict] = {each.one.member: each for each in ballot.conflicts} if ballot else {}
        self._roster, self._own = chair.question.members, chair.own
        self._decider = decider(chair, chair.value, ballot.saved if ballot else None)
        self._saved = ballot.saved if ballot else DecisionState()
        self._asked: set[int] = set()
        self._again = chair.timing.again
        self._decided_for = 0  # ticks

    @property
    def conflicts(self) -> Mapping[int, Conflict]:
        """Equivocation proofs, by member index."""
        return self._conflicts

    @property
    def decision(self) -> ProvenDecision | None:
        """The decided value with its certificate; None until it is known."""
        return self._decider.decision

    @property
    def view(self) -> int:
        """The current view."""
        return self._decider.view

    def step(self, origin: int, word: Word) -> None:
        """Handle a message. Votes are signed, so `origin` is not trusted for them."""
        if isinstance(word, DecisionRequest):
            self._asked.add(origin)
        elif isinstance(word, Witness):
            self._decider.look(word.votes)
        else:
            self._decider.step(word)

    def tick(self) -> None:
        """Advance one tick."""
        self._decider.tick()
        self._decided_for += self.decision is not None

    def ready(self) -> tuple[VotingRecord | None, list[OutgoingMessage]]:
        """Return the record to store, or None, and the messages to send afterwards."""
        saved, messages = self._decider.ready()
        outgoing: list[OutgoingMessage] = [((self._roster[addressed.to],), addressed.message) for addressed in messages]
        if self.decision is not None and self._asked:
            outgoing.append((tuple(sorted(self._asked)), self.decision))
        self._asked = set()
        if self.decision is not None and self._decided_for in (self._again, 3 * self._again):  # twice, for packet loss
            others = tuple(robot for robot in self._roster if robot != self._own)
            outgoing.append((others, Witness(self._decider.votes)))
        known = len(self._conflicts)
        for member, conflict in self._decider.conflicts.items():
            self._conflicts.setdefault(member, conflict)
        self._saved = saved or self._saved
        changed = saved is not None or len(self._conflicts) > known
        return VotingRecord(self._saved, tuple(self._conflicts.values())) if changed else None, outgoing


class ObservingReplica:
    """A robot without a vote, which accepts the decided value from any sender with a valid certificate."""

    def __init__(self, chair: ReplicaConfig) -> None:
        question = chair.question
        quorum = byzantine_quorum(len(question.members), question.liars)
        self._decision = chair.ballot.saved.decision if chair.ballot else None
        self._members = question.members
        self._rules = Rules(len(question.members), quorum, Poll(question.instance, chair.ring).is_sound)
        self._again = chair.timing.again
        self._wait = chair.own % self._again
        self._changed = False

    @property
    def conflicts(self) -> Mapping[int, Conflict]:
        """Always empty: an observer receives no votes."""
        return {}

    @property
    def decision(self) -> ProvenDecision | None:
        """The decided value with its certificate; None until it is known."""
        return self._decision

    @property
    def view(self) -> int:
        """The view in which the value was decided."""
        return self._decision.votes[0].view if self._decision else 0

    def step(self, origin: int, word: Word) -> None:
        """Handle a message."""
        if self._decision is None and isinstance(word, ProvenDecision) and self._rules.is_decision(word):
            self._decision, self._changed = word, True

    def tick(self) -> None:
        """Advance one tick."""
        self._wait -= 1

    def ready(self) -> tuple[VotingRecord | None, list[OutgoingMessage]]:
        """Return the record to store, or None, and the messages to send afterwards."""
        ballot = VotingRecord(DecisionState(decision=self.decision)) if self._changed else None
        self._changed = False
        if self.decision is not None or self._wait > 0:
            return ballot, []
        self._wait = self._again
        return ballot, [(self._members, DecisionRequest())]


# values


def pack_place(x: float, y: float) -> bytes:
    """Encode a position, m, as a value."""
    return _PLACE.pack(x, y)


def read_place(value: bytes) -> tuple[float, float] | None:
    """Decode a position, m; return None if the value is not one."""
    if len(value) != _PLACE.size:
        return None
    x, y = _PLACE.unpack(value)
    return (x, y) if math.isfinite(x) and math.isfinite(y) else None


def spell(value: bytes) -> str:
    """Format a value for display."""
    if value in (COMMIT, ABORT):
        return value.decode()
    place = read_place(value)
    return value.hex() or "nothing" if place is None else f"{place[0]:.3f} {place[1]:.3f}"


def judge_of(about: Subject, fence: Array, obstacles: tuple[Prism, ...]) -> Callable[[bytes], bool]:
    """Return the validity predicate for values: commit or abort, or a point in the geofence and outside obstacles.

    `fence` has shape (m, 2), m, or (0, 2) if there is none.
    """
    if about == "mission":
        return lambda value: value in (COMMIT, ABORT)
    inside = shapely.Polygon(fence) if len(fence) else None
    blocked = shapely.union_all([shapely.Polygon(prism.polygon) for prism in obstacles])

    def is_place(value: bytes) -> bool:
        place = read_place(value)
        if place is None:
            return False
        point = shapely.Point(place)
        return not blocked.intersects(point) and (inside is None or bool(inside.contains(point)))

    return is_place
