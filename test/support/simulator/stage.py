"""A small deterministic Raft cluster in which a script controls message delivery, ticks and crashes."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import cast

from numpy.random import Generator

from simulator.checks import Checks
from simulator.counters import Counters
from simulator.host import Components, Watched
from swarm_consensus.agreement.errors import AgreementError
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Config, Message, TimeoutNow, VoteRequest
from swarm_consensus.agreement.raft.node import Node
from swarm_consensus.agreement.raft.settings import Settings

SETTINGS = Settings(clock_drift=0.1, message_bytes=64, window=8)


class _Patient:
    """A stand-in for the random generator that always draws the longest timeout."""

    def integers(self, low: int, high: int) -> int:
        return high - 1


class Stage:
    """Raft members, numbered from 0, with scripted message delivery; `post` holds the messages in flight."""

    def __init__(self, voters: Iterable[int], learners: Iterable[int] = (), parts: Components | None = None) -> None:
        self._parts = parts = parts or Components()
        self._config = config = members(list(voters), list(learners))
        self._lost = 0  # number of lost disks; also the identifier of the latest replacement
        self.checks = Checks(lambda: parts.sessions(Counters()))
        self.everybody = sorted({*config.voters, *config.learners})
        self.disks = {number: parts.storage(config) for number in self.everybody}
        self.post: list[Message] = []
        self.reads: list[int] = []
        self._replicas: dict[int, Watched] = {}
        self._tokens = 0
        for number in self.everybody:
            self.start(number)

    def node(self, number: int) -> Node:
        return self._replicas[number].node

    def start(self, number: int) -> None:
        """Start a member from its disk."""
        sessions = self._parts.sessions(Counters())
        patient = cast("Generator", _Patient())
        replica = Watched(number, SETTINGS, self.disks[number], sessions, patient, self._parts.node)
        replica.checks = self.checks
        self._replicas[number] = replica

    def restart(self, number: int) -> None:
        self.disks[number].crash()
        self.start(number)

    def lose_disk(self, number: int) -> None:
        """Crash and restart with an empty disk."""
        self._lost += 1
        self.disks[number] = self._parts.storage(self._config, self._lost)
        self.start(number)

    def pump(self, number: int) -> None:
        """Process a member's pending output."""
        news = self._replicas[number].pump()
        self.checks.look(number, self.node(number))
        self.post += news.messages
        self.reads += news.reads

    def tick(self, *numbers: int, times: int = 1) -> None:
        for _ in range(times):
            for number in numbers:
                self.node(number).tick()
                self.pump(number)

    def deliver(self, message: Message) -> None:
        self.node(message.to).step(message)
        self.pump(message.to)

    def flow(
        self, *among: int, kind: type | tuple[type, ...] = object, until: Callable[[], bool] = lambda: False
    ) -> None:
        """Deliver the matching messages, including those sent in response. The others stay in flight."""
        while not until():
            due = (m for m in self.post if m.sender in among and m.to in among and isinstance(m, kind))
            message = next(due, None)
            if message is None:
                return
            self.post.remove(message)
            self.deliver(message)

    def take(self, sender: int, to: int, kind: type) -> list[Message]:
        """Remove and return matching messages in flight, for later delivery."""
        taken = [m for m in self.post if m.sender == sender and m.to == to and isinstance(m, kind)]
        self.post = [m for m in self.post if m not in taken]
        return taken

    def lose(self) -> None:
        """Drop all messages in flight."""
        self.post.clear()

    def force(self, number: int) -> None:
        """Make a member campaign at once, as in a leadership transfer."""
        self.deliver(TimeoutNow(self.node(number).state.term, number, number))

    def elect(self, number: int, *voters: int) -> None:
        """Drop all messages in flight, then force an election in which only `voters` take part."""
        self.lose()
        self.force(number)
        self.flow(number, *voters, until=lambda: self.node(number).lead is not None)

    def stand(self, number: int, *others: int) -> None:
        """Tick the given members until member `number` times out and campaigns."""
        while not any(isinstance(m, VoteRequest) and m.sender == number for m in self.post):
            self.tick(number, *others)

    def propose(self, number: int, data: bytes = b"x") -> None:
        self.node(number).propose(data)
        self.pump(number)

    def compact(self, number: int) -> None:
        """Make a member take a snapshot."""
        self._replicas[number].compact()
        self.pump(number)

    def change(self, number: int, config: Config) -> None:
        """Request a membership change, ignoring a rejection."""
        try:
            self.node(number).change(config)
        except AgreementError:
            return
        self.pump(number)

    def read(self, number: int) -> None:
        """Request a read. The invariant checks detect whether it is stale."""
        self._tokens += 1
        self.checks.ask(self._tokens)
        self.node(number).read(self._tokens)
        self.pump(number)
