"""Raft messages and persistent state. Each message type has a tag that identifies it within a frame.

Every message carries its sender, its recipient and the sender's term. A pre-vote request or grant carries the term that
the election would start instead.
"""

from __future__ import annotations

from typing import Annotated, TypeAlias

import msgspec
from msgspec import Meta

Member: TypeAlias = Annotated[int, Meta(ge=0, le=255)]  # robot index
Count: TypeAlias = Annotated[int, Meta(ge=0, le=2**53)]
Digest: TypeAlias = Annotated[bytes, Meta(min_length=16, max_length=16)]

NOTHING, COMMAND, MEMBERS = 0, 1, 2  # entry kinds: no-op, command, configuration


class Config(msgspec.Struct, array_like=True, frozen=True):
    """A cluster configuration: voters and non-voting learners, both sorted.

    `disks` registers the disk ID of each voter, and the new disk of each learner that awaits readmission.
    """

    voters: tuple[Member, ...]
    learners: tuple[Member, ...] = ()
    disks: tuple[tuple[Member, Count], ...] = ()  # sorted; an unlisted member has disk ID 0
    names: tuple[tuple[Member, str], ...] = ()  # of the voters and the members in `disks`; see `roster`
    log: Count = 0  # the log's identity; 0 if it has none yet

    def disk_of(self, member: int) -> int:
        """Return a member's registered disk ID."""
        return next((disk for each, disk in self.disks if each == member), 0)


class Entry(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """A log entry. Its index is implied by its position."""

    term: Count
    kind: Annotated[int, Meta(ge=NOTHING, le=MEMBERS)]
    data: bytes = b""


class Snapshot(msgspec.Struct, array_like=True, frozen=True):
    """The state machine and the configuration after applying the log up to `index`."""

    index: Count
    term: Count
    config: Config
    state: bytes = b""


class _Marked(msgspec.Struct, array_like=True, frozen=True, kw_only=True):
    log: Count = 0  # identity of the sender's log, encoded last; 0 in a log without a roster


class _RaftMessage(_Marked, frozen=True):
    term: Count
    sender: Member
    to: Member


class VoteRequest(_RaftMessage, frozen=True, tag="rv"):
    """RequestVote (section 3.4). `pre` marks a pre-vote (9.6), `forced` a leadership transfer (3.10)."""

    last_index: Count
    last_term: Count
    pre: bool
    forced: bool
    disks: tuple[tuple[Member, Count], ...] = ()  # disk IDs in the candidate's configuration


class VoteReply(_RaftMessage, frozen=True, tag="rw"):
    """Reply to RequestVote. A rejection carries the voter's own term."""

    granted: bool
    pre: bool
    disk: Count = 0  # the voter's disk ID
    stayed: bool = False  # the voter has run since the swarm started, so it has lost no state


class Append(_RaftMessage, frozen=True, tag="ra"):
    """AppendEntries (section 3.5). Without entries it is a heartbeat or a commit index update."""

    previous_index: Count
    previous_term: Count
    entries: tuple[Entry, ...]
    commit: Count
    round: Count  # heartbeat round; a reply proves that its sender still followed after the round began


class AppendReply(_RaftMessage, frozen=True, tag="rb"):
    """Reply to AppendEntries. `index` is the persisted match index, or the rejected `previous_index`."""

    success: bool
    index: Count
    round: Count
    hint_index: Count = 0  # on rejection: the last index at which the logs may match
    hint_term: Count = 0
    disk: Count = 0  # the follower's disk ID


class Chunk(_RaftMessage, frozen=True, tag="rs"):
    """InstallSnapshot: one chunk of the snapshot identified by (index, digest)."""

    index: Count
    size: Count  # bytes in the whole snapshot
    digest: Digest
    offset: Count
    data: bytes
    round: Count


class ChunkReply(_RaftMessage, frozen=True, tag="rt"):
    """Acknowledges a snapshot up to `offset`."""

    index: Count
    digest: Digest
    offset: Count
    round: Count
    disk: Count = 0


class TimeoutNow(_RaftMessage, frozen=True, tag="rn"):
    """Asks a follower to start an election at once, for a leadership transfer (section 3.10)."""


class Forward(_RaftMessage, frozen=True, tag="rf"):
    """A proposal forwarded to the leader."""

    data: bytes


class ReadRequest(_RaftMessage, frozen=True, tag="rq"):
    """A follower's ReadIndex request."""

    token: Count


class ReadReply(_RaftMessage, frozen=True, tag="rr"):
    """Reply to ReadIndex: the read may be served once the log is applied up to `index`."""

    token: Count
    index: Count


class LogClaim(_RaftMessage, frozen=True, tag="rl"):
    """Describes the sender's log to a member that has another one, or none; see `identity`."""

    fixed: bool  # the identity is committed
    disks: tuple[Count, ...]  # IDs of the disks that the log registers
    prevails: bool  # the sender leads this log, and most of the roster follows
    orphaned: bool  # most voters of this log are not in the roster
    asks: bool  # the recipient should reply with its own claim


Message: TypeAlias = (
    VoteRequest
    | VoteReply
    | Append
    | AppendReply
    | Chunk
    | ChunkReply
    | TimeoutNow
    | Forward
    | ReadRequest
    | ReadReply
    | LogClaim
)


class Vote(msgspec.Struct, array_like=True, frozen=True):
    """Persistent election state: the current term and the candidate voted for in it."""

    term: Count
    voted_for: Member | None = None


class Saved(msgspec.Struct, frozen=True):
    """The persistent state that a member loads at startup."""

    vote: Vote
    snapshot: Snapshot
    entries: tuple[Entry, ...] = ()  # from snapshot.index + 1 on
    disk: Count = 0  # random ID given to the disk at creation, which reveals a replaced disk
    identity: Count = 0  # of the log, once this member knows that it is committed
    roster: tuple[str, ...] = ()  # the names behind the indexes of entries that were written without names


class Read(msgspec.Struct, frozen=True):
    """A read that may be served once the log is applied up to `index`."""

    token: int
    index: int


class Ready(msgspec.Struct, frozen=True):
    """A batch of work for the node's driver: persist first, then send and apply.

    `vote`, `snapshot` and `entries` must be persisted atomically before any message is sent or entry applied.
    """

    vote: Vote | None
    snapshot: Snapshot | None
    restore: bool  # the snapshot is from the leader and replaces the whole log and the state machine
    first: int  # index of the first of `entries`; stored entries from this index on are overwritten
    entries: tuple[Entry, ...]
    messages: list[Message]
    committed: list[tuple[int, Entry]]
    reads: list[Read]

    @property
    def is_persistent(self) -> bool:
        """Whether there is anything to persist."""
        return bool(self.vote or self.snapshot or self.entries)
