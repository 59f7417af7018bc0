"""A robot that is catching up leaves the leader's radio to the entries that it lacks."""

from __future__ import annotations

import pytest

from swarm_consensus.agreement.raft.messages import Append, Message, ReadReply, ReadRequest
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.network.mesh import Mesh
from swarm_consensus.network.mesh_settings import MeshSettings
from swarm_consensus.systems.shared_log.log_node import UNSERVED, LogConfig, LogNode, _encoder

SETTINGS = Settings(election_ticks=30, heartbeat_ticks=8, delay_ticks=6)


@pytest.mark.parametrize(("leader_commit", "asked"), [(0, 90), (500, UNSERVED + 2)])  # 2: one per election timeout
def test_reads_that_cannot_be_served_are_asked_for_rarely(leader_commit: int, asked: int) -> None:
    sent: list[Message] = []

    class Learner(LogNode):
        def _post(self, messages: list[Message]) -> None:  # type: ignore[override]
            sent.extend(messages)

    node, requests = Learner(1, 2, LogConfig((0,), SETTINGS), 20, Mesh(1, 2, MeshSettings(), 20)), 0
    for tick in range(90):
        node.begin(tick)
        node.take_in(0, _encoder.encode(Append(1, 0, 1, 0, 0, (), 0, tick + 1)))
        for request in [each for each in sent if isinstance(each, ReadRequest)]:
            node.take_in(0, _encoder.encode(ReadReply(1, 0, 1, request.token, leader_commit)))
        sent.clear()
        node.want((), tick + 1)
        node.act()
        requests += sum(isinstance(each, ReadRequest) for each in sent)
    assert requests == asked
