"""Bracha's reliable broadcast: if one honest member delivers a value, all do, even if the sender is Byzantine.

The sender broadcasts *send* with its value, and each member that receives it broadcasts *echo*. A member broadcasts
*ready* after a Byzantine quorum of echoes or f + 1 readies, and delivers after a quorum of readies. This takes n + 2
n^2 messages, including those to oneself. The module has no clock and no I/O.

Every message includes the sender's signed vote for the value, so equivocation is detected as soon as an honest member
sees two values. On lossy channels, retransmit what `again` returns.

References
----------
G. Bracha, "Asynchronous Byzantine agreement protocols", Information and Computation 75, 1987.
"""

from __future__ import annotations

import msgspec

from swarm_consensus.agreement.byzantine.votes import Kind, Poll, Ring, SignedVote, Signer, cast, digest_of
from swarm_consensus.agreement.errors import AgreementError
from swarm_consensus.agreement.quorum import byzantine_quorum, one_honest

LARGEST = 512  # largest value, bytes


class Say(msgspec.Struct, array_like=True, frozen=True, tag="bs"):
    """A send, echo or ready message."""

    vote: SignedVote  # send, echo or ready
    value: bytes
    vouched: SignedVote  # the broadcast sender's vote for the value; equal to `vote` in a `send`


class BroadcastState(msgspec.Struct, array_like=True, frozen=True):
    """Persistent state: the messages that this member has sent, at most one of each kind."""

    said: tuple[Say, ...] = ()
    delivered: bytes | None = None


class Broadcast:
    """One member's part in one reliable broadcast.

    The caller must persist `saved` before it sends the messages that `step` returns. Each goes to all members,
    including this one.

    Parameters
    ----------
    own
        Index of this member.
    members, liars
        Number of members n, and of Byzantine faults to tolerate, f.
    sender
        Index of the member that broadcasts.
    instance
        Identifier of this broadcast; must never be reused.
    signer, ring
        Sign this member's votes and verify those of the others.
    saved
        The persistent state, after a restart.

    Raises
    ------
    AgreementError
        If n < 3f + 1, or the sender is not a member.
    """

    def __init__(
        self,
        own: int,
        members: int,
        liars: int,
        sender: int,
        instance: bytes,
        signer: Signer,
        ring: Ring,
        saved: BroadcastState | None = None,
    ) -> None:
        self._quorum = byzantine_quorum(members, liars)
        self._honest = one_honest(liars)
        if not 0 <= sender < members:
            raise AgreementError(f"sender {sender} is not a member, must be from 0 to {members - 1}")
        self._own, self._members, self._sender, self._instance = own, members, sender, instance
        self._signer = signer
        self.poll = Poll(instance, ring)
        saved = saved or BroadcastState()
        self._said: dict[Kind, Say] = {say.vote.kind: say for say in saved.said}
        self.delivered = saved.delivered

    @property
    def saved(self) -> BroadcastState:
        """The state to persist."""
        return BroadcastState(tuple(self._said.values()), self.delivered)

    def begin(self, value: bytes) -> list[Say]:
        """Broadcast a value. Further calls, even after a restart, repeat the first value.

        Raises
        ------
        AgreementError
            If this member is not the sender, or the value is too large.
        """
        if self._own != self._sender:
            raise AgreementError(f"member {self._own} cannot start the broadcast of member {self._sender}")
        if len(value) > LARGEST:
            raise AgreementError(f"a value of {len(value)} bytes, must be at most {LARGEST}")
        if "send" in self._said:
            return [self._said["send"]]
        return self._emit("send", value, None)

    def step(self, say: Say) -> list[Say]:
        """Process a message, and return the messages to broadcast."""
        if not self._is_sound(say):
            return []
        self.poll.take(say.vouched)  # records a proof if the sender equivocates
        if not self.poll.take(say.vote):
            return []
        out: list[Say] = []
        if say.vote.kind == "send" and "echo" not in self._said:
            out += self._emit("echo", say.value, say.vouched)
        digest = say.vote.digest
        ready = len(self.poll.votes("ready", 0, digest))
        if "ready" not in self._said and (
            len(self.poll.votes("echo", 0, digest)) >= self._quorum or ready >= self._honest
        ):
            out += self._emit("ready", say.value, say.vouched)
        if self.delivered is None and ready >= self._quorum:
            self.delivered = say.value
        return out

    def again(self) -> list[Say]:
        """Return all messages sent so far, for retransmission."""
        return list(self._said.values())

    def _is_sound(self, say: Say) -> bool:
        vote, vouched = say.vote, say.vouched
        if not (vote.member < self._members and vote.view == vouched.view == 0 and len(say.value) <= LARGEST):
            return False
        if vote.kind not in ("send", "echo", "ready") or (vote.kind == "send" and vote != vouched):
            return False
        if (vouched.kind, vouched.member) != ("send", self._sender):
            return False
        if not vote.digest == vouched.digest == digest_of(say.value):
            return False
        return self.poll.is_sound(vouched) and self.poll.is_sound(vote)

    def _emit(self, kind: Kind, value: bytes, vouched: SignedVote | None) -> list[Say]:
        vote = cast(self._signer, kind, self._instance, 0, digest_of(value), self._own)
        say = Say(vote, value, vouched or vote)
        self._said[kind] = say
        return [say]
