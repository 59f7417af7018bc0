"""Replication progress and flow control for each follower, and snapshot transfer in chunks (stop-and-wait)."""

from __future__ import annotations

from hashlib import blake2b

import msgspec

from swarm_consensus.agreement.raft.messages import Append, AppendReply, Chunk, ChunkReply, Entry, Snapshot
from swarm_consensus.agreement.raft.state import State
from swarm_consensus.errors import try_decode

_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(Snapshot)
LARGEST = 64 * 2**20  # bytes; a snapshot that claims to be larger is rejected


def digest_of(data: bytes | bytearray) -> bytes:
    """Return the hash that identifies an encoded snapshot."""
    return blake2b(data, digest_size=16).digest()


class Outgoing:
    """A snapshot being sent to one follower. Newer snapshots do not replace it, so that the transfer terminates."""

    def __init__(self, snapshot: Snapshot) -> None:
        self.index = snapshot.index
        self.data = _encoder.encode(snapshot)
        self.digest = digest_of(self.data)
        self.offset = 0

    def piece(self, size: int) -> bytes:
        """Return the next chunk to send."""
        return self.data[self.offset : self.offset + size]


class Incoming:
    """A partly received snapshot. It is not persisted, so the transfer restarts after a crash."""

    def __init__(self) -> None:
        self._identity = (0, b"")
        self._data = bytearray()

    def offset_of(self, chunk: Chunk) -> int:
        """Return how many bytes of the chunk's snapshot have been received."""
        return len(self._data) if self._identity == (chunk.index, chunk.digest) else 0

    def add(self, chunk: Chunk) -> Snapshot | None:
        """Append a chunk if it is the next one; return the snapshot once it is complete and its digest matches.

        The first chunk of any other snapshot restarts the transfer, since a new leader's snapshot may be older.
        """
        identity = (chunk.index, chunk.digest)
        if identity != self._identity and chunk.offset == 0:
            self._identity, self._data = identity, bytearray()
        if identity != self._identity or chunk.offset != len(self._data) or chunk.size > LARGEST:
            return None
        self._data += chunk.data
        if len(self._data) < chunk.size:
            return None
        complete, self._identity, self._data = self._data, (0, b""), bytearray()
        if digest_of(complete) != chunk.digest:
            return None
        snapshot = try_decode(_decoder, complete)
        return snapshot if snapshot is not None and snapshot.index == chunk.index else None


class Progress:
    """The leader's view of one follower.

    The follower is *probed* with one message at a time until the logs match. Entries are then pipelined, up to a
    window. A lost message is detected when the follower rejects the next heartbeat. No entries are sent during a
    snapshot transfer.
    """

    def __init__(self, member: int, following: int) -> None:
        self.member = member
        self.disk = 0  # disk ID in its replies
        self.forgot = False  # it lost acknowledged entries: its disk was restored from an older copy
        self.match = 0  # highest index known to be persisted on the follower
        self._known_match = self._since = 0  # `match` at the start of a round, and that round
        self.next = following
        self.sent_commit = 0  # commit index in the last message
        self.round = 0  # latest round acknowledged
        self.probing = True
        self.awaits_reply = False  # to a probe or a chunk
        self._sending: Outgoing | None = None
        self._catches_up = False  # catching up after a snapshot

    @property
    def needs(self) -> int | None:
        """Index after which entries must be retained while the follower catches up from a snapshot, else None."""
        if self._sending:
            return self._sending.index
        return self.match if self._catches_up else None

    @property
    def position(self) -> tuple[int, int]:
        """The next entry, and the offset in the snapshot before it. Followers at one position get the same message."""
        return self.next, self._sending.offset if self._sending else LARGEST

    def is_streaming(self, state: State) -> bool:
        """Return whether entries can be pipelined to the follower."""
        return not (self.probing or self._sending or self.next <= state.log.base)

    def accept(self, reply: AppendReply, state: State) -> bool:
        """Handle a reply of this term, and return whether `match` advanced.

        Replies may be delayed, duplicated and reordered. An acknowledgement never lowers `match`, because entries
        stored under this leader stay. A rejection at or below `match` is stale, or the follower's disk has changed.
        """
        self.round = max(self.round, reply.round)
        if not reply.success:
            self._step_back(reply, state)
            return False
        self.awaits_reply = False
        self.probing = False
        if self._sending and reply.index >= self._sending.index:
            self._sending = None
        if reply.index <= self.match:
            return False
        self.match = reply.index
        self._catches_up &= state.log.last - self.match > state.settings.window
        if self.next <= reply.index:
            self.next = reply.index + 1
        return True

    def accept_chunk(self, reply: ChunkReply) -> None:
        """Record how much of the snapshot has been received."""
        self.round = max(self.round, reply.round)
        sending = self._sending
        if sending and (reply.index, reply.digest) == (sending.index, sending.digest):
            sending.offset = min(reply.offset, len(sending.data))
            self.awaits_reply = False

    def _step_back(self, reply: AppendReply, state: State) -> None:
        if 0 < reply.index <= self._known_match and reply.round >= self._since:
            # It acknowledged this index before the round began, so it has lost data: start again from index 0.
            self.match = self._known_match = 0
            self.forgot = True
        if reply.index <= self.match or reply.index >= self.next:
            return
        index, _ = state.log.agreeing(reply.hint_index, reply.hint_term)
        self.next = max(min(index, reply.index - 1), self.match) + 1
        self.probing = True
        self.awaits_reply = False

    def send(self, state: State, round_: int) -> None:
        """Send the entries that the follower lacks, as far as flow control allows."""
        if state.crowded:
            return
        log = state.log
        if not self.is_streaming(state):
            if (self._sending or self.next <= log.last) and not self._is_full(state):
                self.send_one(state, round_, state.settings.window)
            return
        end = self.match + state.settings.window + 1
        while self.next <= log.last and self.next < end:
            self._send_append(state, round_, most=end - self.next)
        if self.sent_commit < log.commit:
            self._send_append(state, round_, most=0)

    def stream(self, state: State, round_: int, beats: bool) -> None:
        """Send all new entries, whatever the window. Without any, send a new commit index, or a heartbeat."""
        log = state.log
        if self.next > log.last and (beats or self.sent_commit < log.commit):
            self._send_append(state, round_, most=0)
        while self.next <= log.last:
            self._send_append(state, round_, state.settings.window)

    def poll(self, state: State, round_: int) -> None:
        """Send the heartbeat at index 0, which is the same for all followers, and which each accepts and answers."""
        state.send(Append(state.term, state.own, self.member, 0, 0, (), 0, round_))

    def note_round(self, round_: int) -> None:
        if self.match > self._known_match:
            self._known_match, self._since = self.match, round_

    def beat(self, state: State, round_: int) -> None:
        """Send a heartbeat, or repeat the pending probe or chunk in its place."""
        self.awaits_reply = False
        self.note_round(round_)
        if state.crowded and (self._sending or self.next <= state.log.base):
            self._send_chunk(state, round_, size=0)  # repeating chunks to several followers would never let it drain
        elif state.crowded:
            self._send_heartbeat(state, round_)
        elif not self.is_streaming(state):
            self.send_one(state, round_, state.settings.window)
        else:
            self._send_append(state, round_, most=0)

    def _send_heartbeat(self, state: State, round_: int) -> None:
        """Send a heartbeat at the match index, if that is known.

        Under congestion a heartbeat overtakes queued entries. One that referred to them would be rejected, and the
        resulting retransmissions would saturate the radio channel.
        """
        previous = self.match if self.match >= state.log.base and not self.probing else self.next - 1
        self._send(state, round_, previous, ())

    def _is_full(self, state: State) -> bool:
        if self.probing or self._sending:
            return self.awaits_reply
        return self.next > self.match + state.settings.window

    def send_one(self, state: State, round_: int, most: int) -> None:
        """Send the next chunk, or one message with at `most` so many entries."""
        if self._sending or self.next <= state.log.base:
            self._send_chunk(state, round_, state.settings.message_bytes)
        else:
            self._send_append(state, round_, most)

    def _send_append(self, state: State, round_: int, most: int) -> None:
        log = state.log
        entries = log.fitting(self.next, most, state.settings.message_bytes) if most else ()
        previous = self.next - 1
        self._send(state, round_, previous, entries)
        if self.probing:
            self.awaits_reply = True
        else:
            self.next += len(entries)

    def _send(self, state: State, round_: int, previous: int, entries: tuple[Entry, ...]) -> None:
        log = state.log
        state.send(
            Append(state.term, state.own, self.member, previous, log.term_at(previous), entries, log.commit, round_)
        )
        self.sent_commit = log.commit

    def _send_chunk(self, state: State, round_: int, size: int) -> None:
        if self._sending is None:
            self._sending, self._catches_up = Outgoing(state.log.snapshot), True
            self.next = self._sending.index + 1
        transfer = self._sending
        state.send(
            Chunk(
                state.term,
                state.own,
                self.member,
                transfer.index,
                len(transfer.data),
                transfer.digest,
                transfer.offset,
                transfer.piece(size),
                round_,
            )
        )
        self.awaits_reply = True
