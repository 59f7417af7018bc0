"""Test fixture: Raft replicas with real database files, stepped in lockstep."""

from __future__ import annotations

from pathlib import Path

import msgspec
import numpy as np
from simulator.counters import Counters

from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Message
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.replica import Replica, ReplicaNews
from swarm_consensus.agreement.sessions import Sessions
from swarm_consensus.agreement.storage import Storage

SETTINGS = Settings(snapshot_entries=4, window=8)
wire: msgspec.msgpack.Decoder[Message] = msgspec.msgpack.Decoder(Message)


class Robots:
    """Replicas in lockstep, each with its own file. Messages are encoded and decoded in transit."""

    def __init__(self, folder: Path, count: int = 3, alone_after: int = 0) -> None:
        self.folder = folder
        self.config = members(range(count))
        self.cut: set[int] = set()  # partitioned in both directions
        self.alone_after = alone_after  # ticks; applies to replicas started afterwards
        self.disks: dict[int, Storage] = {}
        self.replicas: dict[int, Replica] = {}
        self.counters: dict[int, Counters] = {}
        for number in range(count):
            self.start(number)

    def start(self, number: int) -> None:
        disk = Storage(self.folder / f"{number}.sqlite", f"robot {number}", self.config)
        self.disks[number], self.counters[number] = disk, Counters()
        rng = np.random.default_rng(number)
        self.replicas[number] = Replica(
            number, SETTINGS, disk, Sessions(self.counters[number]), rng, alone_after=self.alone_after
        )

    def stop(self, number: int) -> None:
        self.disks.pop(number).close()
        del self.replicas[number]

    def tick(self, times: int = 1) -> dict[int, ReplicaNews]:
        news: dict[int, ReplicaNews] = {}
        for _ in range(times):
            for replica in self.replicas.values():
                replica.node.tick()
            news = self.settle()
        return news

    def settle(self) -> dict[int, ReplicaNews]:
        total = {number: ReplicaNews([], [], []) for number in self.replicas}
        post: list[bytes] = [b""]
        while post:
            for data in filter(None, post):
                message = wire.decode(data)
                if message.to in self.replicas and not self.cut & {message.to, message.sender}:
                    self.replicas[message.to].node.step(message)
            post = []
            for number, replica in self.replicas.items():
                news = replica.pump()
                total[number].outcomes += news.outcomes
                total[number].reads += news.reads
                post += [msgspec.msgpack.encode(message) for message in news.messages]
        return total

    def lose(self, number: int) -> None:
        """Restart a robot with an empty disk."""
        self.stop(number)
        for file in self.folder.glob(f"{number}.sqlite*"):
            file.unlink()
        self.start(number)

    def leader(self) -> int:
        return next(number for number, replica in self.replicas.items() if replica.node.lead)
