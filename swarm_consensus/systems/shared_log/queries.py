"""Wire format for querying a running robot's log, snapshot and journal page by page; see docs/specification/frames.md.

A request names a position, and the reply is a page with as much data from there as fits into one message. The server is
stateless, so requests and replies may be lost, duplicated or reordered.

A page repeats the unique number of its request. If the swarm uses authentication, the robot signs both, so that neither
another robot's page nor a replayed one is accepted.
"""

from __future__ import annotations

from typing import Literal, TypeAlias

import msgspec

from swarm_consensus.agreement.raft.messages import Chunk, Count, Entry, Member
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.frame import HEADER, FrameError, unwrap, wrap
from swarm_consensus.network.keys import SIGNATURE, PrivateKey, PublicKey
from swarm_consensus.network.kinds import ASKED, TOLD

VERSION = 1
QUESTION = 320  # maximum bytes of a request
LARGEST = 4096  # maximum bytes of a page, signature included
ROOM = LARGEST - HEADER - SIGNATURE - 160  # bytes of payload; the rest is envelope
RADIO_ROOM = 760  # the same for a page that goes over the radio, whose packets are smaller
PURPOSE = b"swarm told"

# For "read", see `read_barrier`. The next three belong to the system of tasks, and the last to updates of the site.
QueriedSection: TypeAlias = Literal["log", "state", "journal", "read", "tasks", "events", "task", "site_content"]
Seal: TypeAlias = Literal["identity", "group", "none", "simulated"]  # how a station authenticates the robots


class LogQuestion(msgspec.Struct, array_like=True, frozen=True):
    """A request for one page."""

    number: Count  # never reused
    robot: Member  # the robot being queried
    part: QueriedSection
    place: Count  # entry index, byte offset in the snapshot, journal line, event, or tick of a read
    name: str = ""  # of a task, or the digest of a site
    room: Count = ROOM  # most bytes of payload


class Known(msgspec.Struct, array_like=True, frozen=True):
    """The state of the log on the replying robot."""

    term: Count
    leader: Member | None  # of that term, if known
    applied: Count  # index of the last applied entry
    commit: Count  # index of the last entry known to be committed
    last: Count  # index of the last stored entry
    tick: Count = 0  # of the robot's clock; 0 before its first tick, and up to version 0.5.0


class Entries(msgspec.Struct, array_like=True, frozen=True, tag="log"):
    """A page of entries. Logs that agree on the preceding term agree on all earlier entries (Raft, section 3.5)."""

    previous: Count | None  # term of the preceding entry; None if the robot does not have it
    entries: tuple[Entry, ...]


class Lines(msgspec.Struct, array_like=True, frozen=True, tag="journal"):
    """A page of journal lines: rulings and signed heads."""

    size: Count  # total number of lines
    lines: tuple[bytes, ...]


class Section(msgspec.Struct, array_like=True, frozen=True, tag="section"):
    """The answer of another system, in its own format."""

    data: bytes


class LogPage(msgspec.Struct, array_like=True, frozen=True):
    """A reply. Snapshot chunks have the format that a leader uses for a lagging follower."""

    number: Count  # of the request
    robot: Member  # the sender
    known: Known
    page: Entries | Chunk | Lines | Section


_encoder = msgspec.msgpack.Encoder()
_question_decoder = msgspec.msgpack.Decoder(LogQuestion)
_page_decoder = msgspec.msgpack.Decoder(LogPage)


def pack_question(question: LogQuestion) -> bytes:
    """Encode a request."""
    is_plain = (question.name, question.room) == ("", ROOM)
    return wrap(ASKED, VERSION, _encoder.encode(msgspec.structs.astuple(question)[: 4 if is_plain else None]), QUESTION)


def read_question(data: bytes) -> LogQuestion:
    """Decode a request.

    Raises
    ------
    FrameError
        As `network.frame.decode` does; no other exception is raised.
    """
    payload = unwrap(ASKED, VERSION, data, QUESTION)
    try:
        return _question_decoder.decode(payload)
    except msgspec.ValidationError:
        raise FrameError("value") from None
    except UNREADABLE:
        raise FrameError("garbage") from None


def size_of(item: Entry | bytes) -> int:
    """Return the encoded size of an entry or line, bytes."""
    return len(_encoder.encode(item))


def pack_page(told: LogPage, key: PrivateKey | None, swarm: bytes) -> bytes:
    """Encode a page, and sign it for a swarm if there is a key.

    Raises
    ------
    FrameError
        'oversized' if it does not fit.
    """
    data = wrap(TOLD, VERSION, _encoder.encode(told), LARGEST - SIGNATURE)
    return data if key is None else data + key.sign(PURPOSE + swarm, data)


def read_page(data: bytes) -> tuple[LogPage, bytes]:
    """Decode a page; return it with its unverified signature, or b'' if it has none.

    Raises
    ------
    FrameError
        As `network.frame.decode` does; no other exception is raised.
    """
    cut = HEADER + int.from_bytes(data[HEADER - 2 : HEADER], "big")
    signature = data[cut:]
    if len(signature) not in (0, SIGNATURE):
        raise FrameError("oversized" if data[:2] == TOLD else "garbage")
    payload = unwrap(TOLD, VERSION, data[:cut], LARGEST - SIGNATURE)
    try:
        return _page_decoder.decode(payload), signature
    except msgspec.ValidationError:
        raise FrameError("value") from None
    except UNREADABLE:
        raise FrameError("garbage") from None


def is_page_signed_by(data: bytes, signature: bytes, key: PublicKey, swarm: bytes) -> bool:
    """Verify the signature of a received page."""
    return key.verify(PURPOSE + swarm, data[: len(data) - len(signature)], signature)
