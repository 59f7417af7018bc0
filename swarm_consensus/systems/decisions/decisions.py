"""Byzantine fault-tolerant decisions on one robot: where to meet, and whether to continue the mission.

Members vote over the mesh (`agreement.byzantine`), independently of the replicated log. A robot holds its position
until it knows the decision, so a lost message never causes motion. Proofs of equivocation are stored at once.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from hashlib import blake2b
from itertools import zip_longest
from typing import Annotated

import msgspec
import numpy as np
from msgspec import Meta

from swarm_consensus.agreement.byzantine.decision import Timing
from swarm_consensus.agreement.byzantine.votes import KeyRing, KeySigner
from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import UNREADABLE, try_decode
from swarm_consensus.network.keys import PrivateKey, PublicKey
from swarm_consensus.network.mesh import Mesh
from swarm_consensus.network.mesh_parts import LARGEST, FragmentBuffer
from swarm_consensus.network.mesh_settings import MeshSettings
from swarm_consensus.robot.disk import Disk
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.systems.decisions.replicas import (
    ABORT,
    DecisionConfig,
    ObservingReplica,
    Participant,
    ReplicaConfig,
    VotingRecord,
    VotingReplica,
    Word,
    judge_of,
    pack_place,
    read_place,
    spell,
)
from swarm_consensus.systems.decisions.status import Decided
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.receipts import Receipt, is_durable

WAITING = 256  # fragments queued for the mesh; the oldest are dropped, and retransmitted later
AROUND = 40  # maximum overhead of a fragment, bytes
FRAGMENT_BYTES = LARGEST - AROUND  # payload of a fragment, bytes
MAX_FRAGMENTS = 32  # maximum fragments per message
_NAME = 8  # bytes of the hash


class Fragment(msgspec.Struct, array_like=True, frozen=True, tag="sheet"):
    """One part of a message."""

    letter: Annotated[bytes, Meta(min_length=_NAME, max_length=_NAME)]  # hash of the whole message
    part: Annotated[int, Meta(ge=0, lt=MAX_FRAGMENTS)]
    parts: Annotated[int, Meta(ge=1, le=MAX_FRAGMENTS)]
    data: Annotated[bytes, Meta(max_length=FRAGMENT_BYTES)]


_fragment_decoder = msgspec.msgpack.Decoder(Fragment)


def name_of(letter: bytes) -> bytes:
    """Return the hash that identifies a message."""
    return blake2b(letter, digest_size=_NAME).digest()


def cut(letter: bytes) -> list[bytes]:
    """Split a message into encoded fragments; return none if it exceeds `FRAGMENT_BYTES` x `MAX_FRAGMENTS` bytes."""
    pieces = [letter[begin : begin + FRAGMENT_BYTES] for begin in range(0, len(letter), FRAGMENT_BYTES)]
    if len(pieces) > MAX_FRAGMENTS:
        return []
    name = name_of(letter)
    return [_encoder.encode(Fragment(name, part, len(pieces), piece)) for part, piece in enumerate(pieces)]


def read(payload: bytes) -> Fragment | None:
    """Decode a fragment; return None if it is malformed."""
    fragment = try_decode(_fragment_decoder, payload)
    return fragment if fragment is not None and fragment.part < fragment.parts else None


class FragmentInbox(FragmentBuffer):
    """Reassembles messages.

    A message is identified by its hash, so a retransmission fills in the lost fragments, and fragments of different
    messages never mix. There is no authentication here: the content must carry its own signatures.
    """

    def add(self, origin: int, fragment: Fragment) -> bytes | None:
        """Add a fragment; return the message once it is complete and matches its hash."""
        data = self.join(origin, (fragment.parts, fragment.letter), fragment.part, fragment.parts, fragment.data)
        return data if data is not None and name_of(data) == fragment.letter else None


class _DecisionMessage(msgspec.Struct, array_like=True, frozen=True):
    """The envelope of a message on the mesh."""

    question: int  # index of the decision
    word: Word


_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(_DecisionMessage)
_ballot_decoder = msgspec.msgpack.Decoder(VotingRecord)


@dataclass(frozen=True, slots=True)
class DecisionTask:
    """One robot's configuration for one decision."""

    question: DecisionConfig
    timing: Timing = Timing()
    value: bytes | None = None  # its proposal; None proposes its position
    member: Callable[[ReplicaConfig], Participant] = VotingReplica  # a compromised robot has another implementation


@dataclass(frozen=True, slots=True)
class DecisionsConfig:
    """One robot's configuration for all decisions."""

    parts: tuple[DecisionTask, ...]  # in the same order on all robots
    mesh: MeshSettings = MeshSettings()  # used if there is no replicated log


@dataclass(frozen=True, slots=True)
class Keys:
    """The keys for signing and verifying votes."""

    own: PrivateKey
    roster: tuple[PublicKey, ...]  # of all robots

    def ring(self, members: Sequence[int]) -> KeyRing:
        """Return the keys of the given robots, in that order."""
        return KeyRing(tuple(self.roster[robot] for robot in members))


def file_of(name: str) -> str:
    """Return the name of the file that stores a robot's votes and equivocation proofs for a decision."""
    return f"decision_{name}"


def read_ballot(data: bytes | None) -> VotingRecord | None:
    """Decode such a file.

    Raises
    ------
    StorageError
        If it is corrupt: a member that has forgotten its votes must not vote again.
    """
    if data is None:
        return None
    try:
        return _ballot_decoder.decode(data)
    except UNREADABLE:
        raise StorageError("the file of a decision is corrupt") from None


class Decisions:
    """All decisions in which robot `own` takes part.

    In each tick call `start` once the robot's position is known, `take_in` for every message from the mesh, then `act`.
    The mesh is shared with other systems. A meeting point must be inside `fence`, (m, 2) m, and outside `obstacles`.
    """

    def __init__(
        self,
        own: int,
        config: DecisionsConfig,
        keys: Keys,
        mesh: Mesh,
        disk: Disk,
        fence: Array,
        obstacles: tuple[Prism, ...],
    ) -> None:
        self.stopped = ""  # why this robot has stopped taking part, or ''
        self.faults = 0  # malformed messages
        self._own, self._config, self._keys, self._mesh, self._disk = own, config, keys, mesh, disk
        self._valid = {
            about: judge_of(about, fence, obstacles) for about in {part.question.about for part in config.parts}
        }
        self._inbox = FragmentInbox()
        self._replicas: list[Participant] = []
        self._waiting: dict[bytes, set[int]] = {}  # queued fragments, with their recipients
        self._last: int | None = None  # mesh number of the last fragment sent
        self._receipts: dict[int, Receipt] = {}  # by decision: of its last ballot, until that is durable
        self._settled: list[bytes | None] = []  # the values when all ballots were last durable

    def start(self, position: Array) -> None:
        """Create the replicas, proposing `position` for meeting points. Only the first call has an effect."""
        if self._replicas or self.stopped:
            return
        try:
            self._replicas = [self._create_replica(part, position) for part in self._config.parts]
        except StorageError as error:
            self._stop(error)
        self._settle()

    def _create_replica(self, part: DecisionTask, position: Array) -> Participant:
        question = part.question
        here = pack_place(float(position[0]), float(position[1]))
        config = ReplicaConfig(
            question=question,
            own=self._own,
            value=here if part.value is None else part.value,
            is_valid=self._valid[question.about],
            signer=KeySigner(self._keys.own),
            ring=self._keys.ring(question.members),
            timing=part.timing,
            ballot=read_ballot(self._disk.load(file_of(question.name))),
        )
        return part.member(config) if self._own in question.members else ObservingReplica(config)

    def take_in(self, origin: int, payload: bytes) -> bool:
        """Handle a message from the mesh; return False if it belongs to another system."""
        fragment = read(payload)
        if fragment is None:
            return False
        data = self._inbox.add(origin, fragment)
        message = None if data is None else _read(data)
        if message is not None and message.question < len(self._replicas):
            self._replicas[message.question].step(origin, message.word)
        elif data is not None:
            self.faults += 1
        return True

    def act(self) -> None:
        """Advance one tick. Ballots are durable before any message is sent or any result is used."""
        try:
            for number, replica in enumerate(self._replicas):
                replica.tick()
                ballot, outgoing = replica.ready()
                if ballot is not None:
                    name = file_of(self._config.parts[number].question.name)
                    self._receipts[number] = self._disk.save(name, _encoder.encode(ballot))
                for robots, word in outgoing:
                    self._post(robots, _encoder.encode(_DecisionMessage(number, word)))
        except StorageError as error:
            self._stop(error)
        if self._settle():
            self._send()

    def _settle(self) -> bool:
        """Return whether all ballots are durable, and if so take over the replicas' results."""
        self._receipts = {number: each for number, each in self._receipts.items() if not is_durable(each)}
        if not self._receipts:
            self._settled = [replica.decision.value if replica.decision else None for replica in self._replicas]
        return not self._receipts

    def _stop(self, error: StorageError) -> None:
        """Stop taking part: a vote that was not stored must not be sent."""
        self.stopped = str(error)
        self._replicas, self._waiting, self._receipts = [], {}, {}

    def _post(self, robots: Sequence[int], message: bytes) -> None:
        for fragment in cut(message):
            self._waiting.setdefault(fragment, set()).update(robots)
        while len(self._waiting) > WAITING:
            del self._waiting[next(iter(self._waiting))]

    def _send(self) -> None:
        """Send the next fragment once the previous one is out; the mesh may never be idle, because of the log."""
        if self._waiting and (self._last is None or not self._mesh.has_unsent_parts(self._last)):
            fragment = next(iter(self._waiting))
            self._last = self._mesh.send(self._waiting.pop(fragment), fragment)

    # results

    def _values(self) -> list[tuple[DecisionConfig, bytes | None]]:
        """Return each decision's configuration with its value, or None if that is not known yet."""
        return list(zip_longest([part.question for part in self._config.parts], self._settled))

    @property
    def place(self) -> Array | None:
        """The last meeting-point decision's result, (2,) m; None if it is undecided or there is none."""
        values = [value for question, value in self._values() if question.about == "meeting_point"]
        place = read_place(values[-1]) if values and values[-1] is not None else None
        return None if place is None else np.array(place)

    def reason_to_hold(self) -> str | None:
        """Return why the robot must hold its position, or None."""
        for question, value in self._values():
            if value is None:
                return f"waiting for decision {question.name}" + (f": {self.stopped}" if self.stopped else "")
            if value == ABORT:
                return "mission aborted"
        return None

    def status(self, names: Sequence[str]) -> tuple[Decided, ...]:
        """Return the status of each decision, with robot names."""
        if not self._replicas:
            return tuple(Decided(part.question.name) for part in self._config.parts)
        return tuple(
            Decided(
                name=question.name,
                value="" if value is None else spell(value),
                view=replica.view,
                liars=tuple(names[question.members[member]] for member in sorted(replica.conflicts)),
            )
            for (question, value), replica in zip(self._values(), self._replicas, strict=True)
        )


def _read(data: bytes) -> _DecisionMessage | None:
    message = try_decode(_decoder, data)
    return message if message is not None and message.question >= 0 else None
