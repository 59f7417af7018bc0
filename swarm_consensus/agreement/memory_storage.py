"""In-memory log storage with fault injection, which replaces `storage` in simulations."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.raft.messages import Config, Ready, Saved, Snapshot, Vote
from swarm_consensus.utilities.receipts import Receipt

REPLACED = 2**16  # added to the ID of a disk whose log is set aside


class MemoryStorage:
    """A simulated disk. `config` is the initial membership; `disk` is the disk ID, or 0 if it is never lost."""

    def __init__(self, config: Config, disk: int = 0) -> None:
        self._empty(config, disk)
        self.aside: list[tuple[Saved, list[bytes]]] = []  # the logs and journals that were set aside
        self._unsynced: list[Ready] = []
        self.broken: str | None = None  # if set, every write fails with this message
        self.power_cut: Literal["before", "after"] | None = None  # relative to the next sync

    def _empty(self, config: Config, disk: int) -> None:
        self._restore(Saved(Vote(0), Snapshot(0, 0, config), disk=disk))
        self._journal: list[bytes] = []

    def _restore(self, saved: Saved) -> None:
        self._vote, self._snapshot, self._entries = saved.vote, saved.snapshot, list(saved.entries)
        self._disk, self._identity, self._roster = saved.disk, saved.identity, saved.roster

    def load(self) -> Saved:
        return Saved(self._vote, self._snapshot, tuple(self._entries), self._disk, self._identity, self._roster)

    def label(self, identity: int, roster: Sequence[str]) -> None:
        """Store the log's identity and its first roster."""
        if self.broken:
            raise StorageError(self.broken)
        self._identity, self._roster = identity, tuple(roster)
        self.sync()

    def keep_copy(self, suffix: str) -> str:
        """Keep a copy of the log and the journal in `aside`."""
        if self.broken:
            raise StorageError(self.broken)
        self.aside.append((self.load(), self.journal()))
        return f"{suffix} in memory"

    def set_aside(self, suffix: str, config: Config) -> str:
        """Keep a copy, and start again with a new disk ID."""
        where = self.keep_copy(suffix)
        self._empty(config, self._disk + REPLACED)
        self.label(0, ())
        return where

    def save(self, ready: Ready) -> Receipt:
        """Write and sync."""
        cut, self.power_cut = self.power_cut, None
        self.write(ready)
        if cut != "before":
            self.sync()
        if cut:
            raise StorageError("power was cut while storing")
        return None

    def write(self, ready: Ready) -> None:
        """Write without syncing; a crash before `sync` loses the data."""
        if self.broken:
            raise StorageError(self.broken)
        self._unsynced.append(ready)

    def sync(self) -> None:
        """Make all writes durable."""
        for ready in self._unsynced:
            self._persist(ready)
        self._unsynced.clear()

    def crash(self) -> None:
        """Discard the writes that were not synced."""
        self._unsynced.clear()

    def append_journal(self, lines: Sequence[bytes], anew: bool = False) -> Receipt:
        """Append lines to the journal atomically. With `anew` they replace all earlier lines."""
        if self.broken:
            raise StorageError(self.broken)
        if anew:
            self._journal = []
        self._journal += lines
        return None

    def journal(self) -> list[bytes]:
        return list(self._journal)

    def close(self) -> None:
        """Do nothing; the contents remain available."""

    def _persist(self, ready: Ready) -> None:
        self._vote = ready.vote or self._vote
        if ready.snapshot:
            drop = len(self._entries) if ready.restore else ready.snapshot.index - self._snapshot.index
            del self._entries[:drop]
            self._snapshot = ready.snapshot
        if ready.entries:
            del self._entries[ready.first - self._snapshot.index - 1 :]
            self._entries += ready.entries
