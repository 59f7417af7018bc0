"""The cost of a commit, in messages and in checks for pending work."""

from __future__ import annotations

from collections import Counter

import numpy as np
import pytest

from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Append, AppendReply, Message, Saved, Snapshot, Vote
from swarm_consensus.agreement.raft.node import Node
from swarm_consensus.agreement.raft.settings import Settings

COUNT = 5


class Group:
    """Five members in one thread, without latency or storage."""

    def __init__(self) -> None:
        beginning = Saved(Vote(0), Snapshot(0, 0, members(range(COUNT))))
        self.nodes = [Node(n, Settings(), beginning, np.random.default_rng([0, n])) for n in range(COUNT)]
        self.sent: Counter[type] = Counter()
        while not any(node.lead for node in self.nodes):
            for node in self.nodes:
                node.tick()
            self.settle()
        self.leader = next(node for node in self.nodes if node.lead)
        self.commit(1)

    def settle(self) -> None:
        post: list[Message] = []
        for node in self.nodes:
            self.drain(node, post)
        while post:
            due, post = post, []
            for message in due:
                self.nodes[message.to].step(message)
            for number in {message.to for message in due}:
                self.drain(self.nodes[number], post)

    def drain(self, node: Node, post: list[Message]) -> None:
        while ready := node.ready():
            self.sent.update(type(message) for message in ready.messages)
            post += ready.messages
            node.advance()

    def commit(self, commands: int) -> None:
        """Propose a batch of commands and run until every member knows that they are committed."""
        self.sent.clear()
        for _ in range(commands):
            self.leader.propose(b"some command of a robot")
        self.settle()
        assert {node.state.log.commit for node in self.nodes} == {self.leader.state.log.last}


@pytest.mark.parametrize("together", [1, 8])
def test_commands_that_come_together_cost_as_many_messages_as_one(together: int) -> None:
    """Entries, acknowledgements and the commit index: 3 (n - 1) messages."""
    group = Group()
    group.commit(together)
    assert group.sent == {Append: 2 * (COUNT - 1), AppendReply: COUNT - 1}


def test_idle_node_does_no_work_in_ready() -> None:
    group = Group()
    for node in group.nodes:
        assert node.ready() is None
        node.state = None  # type: ignore[assignment]
        assert node.ready() is None
