"""Members that are known by name, in lockstep, whose roster and disks a test changes between days."""

from __future__ import annotations

import gzip
from collections.abc import Sequence
from itertools import count
from pathlib import Path

import numpy as np

from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.participant import LogParticipant, founders
from swarm_consensus.agreement.raft.messages import Message
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.replica import LogStorage
from swarm_consensus.agreement.storage import Storage

SETTINGS = Settings(election_ticks=10, heartbeat_ticks=2, delay_ticks=1, snapshot_entries=24, window=8)
LEASE = LeaseSettings(lease_ticks=40, renew_ticks=8, delay_ticks=6)
DATA = Path(__file__).parents[1] / "data"
_DISKS = count(2**31, 2**20)


def unpacked(stored: str, path: Path) -> Path:
    path.write_bytes(gzip.decompress((DATA / f"{stored}.sqlite.gz").read_bytes()))
    return path


class NamedSite:
    """Disks are in memory, or in `folder`. As with `Member`, only members with the same roster hear each other."""

    def __init__(self, seed: int = 0, folder: Path | None = None, kind: type[LogParticipant] = LogParticipant) -> None:
        self.rng, self.folder, self.kind = np.random.default_rng(seed), folder, kind
        self.now, self.loss = 0, 0.0
        self.apart: set[str] = set()
        self.disks: dict[str, LogStorage] = {}
        self.running: dict[str, LogParticipant] = {}
        self._post: list[tuple[int, Sequence[str], Message]] = []

    def __getitem__(self, name: str) -> LogParticipant:
        return self.running[name]

    def start(self, roster: Sequence[str], only: Sequence[str] | None = None) -> NamedSite:
        for name in roster if only is None else only:
            config = founders(len(roster))
            if self.folder is not None:
                self.disks[name] = Storage(self.folder / f"{name}.sqlite", name, config)
            elif name not in self.disks:
                self.disks[name] = MemoryStorage(config, next(_DISKS))
            rng = np.random.default_rng(self.rng.integers(2**32))
            self.running[name] = self.kind(roster.index(name), roster, self.disks[name], rng, SETTINGS, LEASE)
        return self

    def stop(self, names: Sequence[str] | None = None) -> NamedSite:
        for name in list(self.running) if names is None else names:
            self.running.pop(name).close()
        return self

    def run(self, ticks: int) -> NamedSite:
        for _ in range(ticks):
            self.now += 1
            due = [each for each in self._post if each[0] <= self.now]
            self._post = [each for each in self._post if each[0] > self.now]
            for name, member in self.running.items():
                roster = self.roster(name)
                received = [message for _, names, message in due if names == roster and names[message.to] == name]
                for message in member.act(self.now, received):
                    if (name in self.apart) == (roster[message.to] in self.apart) and self.rng.random() >= self.loss:
                        self._post.append((self.now + int(self.rng.integers(1, 3)), roster, message))
        return self

    def roster(self, name: str) -> tuple[str, ...]:
        return self[name].roster.names

    def append(self, name: str, line: str, ticks: int = 150) -> int:
        """Return the number of the line once it is committed, or 0."""
        key = self[name].append(line.encode())
        for _ in range(ticks):
            if key in self.run(1)[name].results:
                return self[name].results.pop(key)
        return 0

    def take(self, name: str, lock: str = "dock", ticks: int = 200) -> int:
        """Return the token once the lock is held, or 0."""
        self[name].wanted.add(lock)
        return next(filter(None, (self.run(1)[name].token(lock, self.now) for _ in range(ticks))), 0)

    def lines(self, name: str) -> list[tuple[str, str]]:
        return [(author, line.decode()) for author, line in self[name].ledger.read(0)]

    def voters(self, name: str) -> set[str]:
        return set(map(self[name].roster.name, self[name].state.members.current.voters))

    def identities(self) -> set[int]:
        return {member.state.fixed for member in self.running.values()}
