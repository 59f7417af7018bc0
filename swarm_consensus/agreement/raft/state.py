"""The state that all roles of a Raft node share."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from swarm_consensus.agreement.raft.log import Log
from swarm_consensus.agreement.raft.membership import Members
from swarm_consensus.agreement.raft.messages import Entry, Message, Read, Saved, Snapshot
from swarm_consensus.agreement.raft.settings import Settings

GENERATION = 2**20  # a forced recovery restarts terms and indexes at a higher multiple of this


class State:
    """Term, vote, log, membership and pending output."""

    def __init__(self, own: int, settings: Settings, saved: Saved) -> None:
        self.own = own
        self.settings = settings
        self.now = 0  # ticks since this member started
        self.term = saved.vote.term
        self.voted_for = saved.vote.voted_for
        self.disk = saved.disk
        self.founders: dict[int, int] = {}  # disk IDs of the members that elected this one at bootstrap
        self.leader: int | None = None  # of the current term, if known
        self.log = Log(saved.snapshot, saved.entries)
        self.members = Members(saved.snapshot, saved.entries)
        self.outbox: list[Message] = []
        self.reads: list[Read] = []  # confirmed reads that wait for the commit index
        self.snapshot_due: Snapshot | None = None  # taken or received, not yet persisted
        self.restore = False  # the snapshot came from the leader and replaces the log
        self.crowded = False  # set by the driver while the send queue is congested; holds entries back
        self.faults = 0  # messages ignored because they violate the protocol

    def send(self, message: Message) -> None:
        """Queue a message, to be sent once the preceding state changes are persisted."""
        self.outbox.append(message)

    def append(self, entries: Sequence[Entry]) -> None:
        """Append entries; a configuration among them takes effect at once."""
        self.members.append(self.log.last + 1, entries)
        self.log.append(entries)

    def cut(self, first: int) -> None:
        """Truncate the log from index `first`, including its configurations."""
        self.log.cut(first)
        self.members.cut(first)

    def knows(self, disks: Iterable[tuple[int, int]], last: int) -> bool:
        """Return whether a log with these disk IDs and this last index has this member's current disk registered.

        Any disk is accepted while both logs are empty, since nothing can have been lost yet.
        """
        listed = next((disk for member, disk in disks if member == self.own), 0)
        return listed == self.disk or last == self.log.last == 0

    @property
    def is_superseded(self) -> bool:
        """Whether this member has heard of a forced recovery, but still has its old copy of the log."""
        return self.term - self.log.last_term >= GENERATION // 2

    def may_lead(self) -> bool:
        """Return whether this member may campaign."""
        members = self.members
        if self.is_superseded or not members.may_lead(self.own, self.log.commit):
            return False
        # the configuration that removes a voter does not list its disk
        config = members.current if self.own in members.current.voters else members.at(members.index - 1)
        return self.knows(config.disks, self.log.last)

    def replace(self, snapshot: Snapshot) -> None:
        """Replace the log and the membership with a snapshot."""
        self.log.replace(snapshot)
        self.members = Members(snapshot, ())
        self.snapshot_due, self.restore = snapshot, True
