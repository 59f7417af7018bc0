"""A log's identity, and what a member does when it meets another log.

Raft assumes that two entries with the same index and term are equal. That is false for two logs that were founded
separately, so every message carries the identity of its sender's log, and one from another log is dropped. The
founding leader draws the identity and writes it into the first configuration. It is *fixed* once that is committed.
A member without entries has none, and takes that of the first leader whose entries it stores.

Members with different identities exchange a `LogClaim`:

- Two fixed identities are different logs. If one is not fixed, the logs are the same if they register a common disk.
  This covers competing first leaders, and logs of 0.2.0, whose identity is derived from their disk IDs.
- A log *prevails* while its leader hears from more than half of the roster, not counting robots that are known to be
  off. A member of any other log sets its own aside and joins as a new disk. For the log that it leaves, this is a lost
  disk, which is safe (`membership`).
- If neither prevails, both sides refuse each other and say so.

Logs of 0.1.0 have no disk IDs, so they look alike until a leader of this version has given them an identity.
A message without an identity, as robots of 0.1.0 and 0.2.0 send, could belong to any log and is refused.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from hashlib import blake2b

import msgspec

from swarm_consensus.agreement.raft.membership import Members, config_of, entry_of
from swarm_consensus.agreement.raft.messages import MEMBERS, Entry, LogClaim, Message, Saved, Snapshot, Vote
from swarm_consensus.agreement.raft.roster import Roster, abbreviated, with_names
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.raft.state import State

# In place of an identity
UNKNOWN = 0  # none is known or stated
BLANK = 1  # the log has no entries
ANONYMOUS = 2  # the log was stored by 0.1.0


@lru_cache(maxsize=16)
def identity_from(*seed: object) -> int:
    """Hash a seed to an identity of 32 bits with the highest bit set."""
    return int.from_bytes(blake2b(msgspec.msgpack.encode(seed), digest_size=4).digest(), "big") | 2**31


def identity_text(identity: int) -> str:
    """Format an identity; '' for none."""
    return f"{identity:08x}" if identity > ANONYMOUS else ""


class NamedState(State):
    """The state of a member that stores configurations by name, and marks its messages with the log's identity.

    `fresh` is the identity for a log that this member founds.
    """

    def __init__(self, own: int, settings: Settings, saved: Saved, roster: Roster, fresh: int) -> None:
        snapshot = msgspec.structs.replace(saved.snapshot, config=with_names(saved.snapshot.config, saved.roster))
        entries = tuple(
            entry_of(with_names(config_of(entry), saved.roster), entry.term) if entry.kind == MEMBERS else entry
            for entry in saved.entries
        )
        # The index of the candidate may have changed. A vote for itself rules out any second vote in that term.
        vote = saved.vote if saved.vote.voted_for is None else Vote(saved.vote.term, own)
        super().__init__(own, settings, Saved(vote, snapshot, entries, saved.disk))
        self.members = Members(snapshot, entries, roster.local)
        self.roster = roster
        self.fresh = fresh
        self.fixed = saved.identity or snapshot.config.log  # the identity, once it is known to be committed
        self.joined = UNKNOWN  # identity of the leader whose entries this member began with
        self.identifies = False  # as leader, it writes an identity into the next configuration

    @property
    def identity(self) -> int:
        """The identity for this member's messages, whether it is fixed or not."""
        if self.log.last == 0:
            return BLANK
        config = self.members.current
        return self.fixed or config.log or self.joined or (identity_from(config.disks) if config.disks else ANONYMOUS)

    def disks(self) -> tuple[int, ...]:
        """Return the registered disk IDs, with 0 for a log that began without IDs."""
        listed = {disk for _, disk in (*self.log.snapshot.config.disks, *self.members.current.disks) if disk}
        return tuple(sorted(listed if listed and self.disk else {0, *listed}))

    def is_same_log(self, claim: LogClaim) -> bool:
        """Return whether a claim with another identity describes this log nevertheless."""
        if self.fixed and claim.fixed:
            return False
        common = set(self.disks()).intersection(claim.disks)
        return any(common) if self.fixed or claim.fixed else bool(common)

    def send(self, message: Message) -> None:
        if message.to < len(self.roster.names):
            super().send(msgspec.structs.replace(message, log=self.identity))

    def append(self, entries: Sequence[Entry]) -> None:
        super().append([self._complete(entry) if entry.kind == MEMBERS else entry for entry in entries])

    def replace(self, snapshot: Snapshot) -> None:
        config = self.roster.named(snapshot.config)
        snapshot = msgspec.structs.replace(
            snapshot, config=msgspec.structs.replace(config, log=config.log or self.fixed)
        )
        super().replace(snapshot)
        self.members = Members(snapshot, (), self.roster.local)

    def _complete(self, entry: Entry) -> Entry:
        """Add names and identity to a configuration that this member has made as the leader."""
        config = config_of(entry)
        if config.names or self.leader != self.own:
            return entry
        identity = self.fixed or self.members.current.log
        if not identity and (self.identifies or self.log.last == 0):
            identity = self.identity if self.identity > ANONYMOUS else self.fresh
        config = abbreviated(self.roster.named(config), self.members.current)
        return entry_of(msgspec.structs.replace(config, log=identity), entry.term)
