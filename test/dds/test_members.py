"""Members over ROS topics, one of them used through its services. About 6 s."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from pathlib import Path

import pytest
from rclpy.node import Node
from std_srvs.srv import SetBool

from swarm_consensus.agreement.member.member import Member
from swarm_consensus.ros.environment import local_domain
from swarm_consensus.ros.executor import EventLoop, session
from swarm_consensus.ros.member_topics import TopicTransport, offer_locks

NAMES = ("scout", "digger", "hauler")
PATIENCE_S = 60.0  # of wall time, for what takes a second or two


@pytest.fixture
def swarm(tmp_path: Path) -> Iterator[tuple[dict[str, Member], Node]]:
    with local_domain(), session():
        loop = EventLoop()
        nodes = {name: Node(name, start_parameter_services=False, enable_rosout=False) for name in (*NAMES, "client")}
        for node in nodes.values():
            loop.add(node)
        robots = {
            name: Member(name, NAMES, TopicTransport(nodes[name], name, NAMES), tmp_path, unauthenticated=True)
            for name in NAMES
        }
        offer_locks(nodes["scout"], robots["scout"], ["dock"])
        thread = threading.Thread(target=loop.run)
        thread.start()
        yield robots, nodes["client"]
        for robot in robots.values():
            robot.close()
        loop.end()
        thread.join()
        loop.close()


@pytest.mark.release
def test_lock_is_shared_between_a_service_client_and_a_direct_caller(swarm: tuple[dict[str, Member], Node]) -> None:
    robots, node = swarm
    client = node.create_client(SetBool, "/scout/lock/dock")
    assert client.wait_for_service(PATIENCE_S)

    def ask(wanted: bool) -> SetBool.Response:
        answered = threading.Event()
        future = client.call_async(SetBool.Request(data=wanted))
        future.add_done_callback(lambda _: answered.set())
        assert answered.wait(PATIENCE_S)
        return future.result()

    assert robots["digger"].log.append("here", PATIENCE_S) == 1
    with robots["digger"].lock("dock", PATIENCE_S) as turn:
        waits = ask(True)
        assert (waits.success, waits.message) == (False, "it waits for its turn; ask again")
        assert turn.holds
    assert robots["hauler"].log.append("the digger has left", PATIENCE_S) == 2
    while not (got := ask(True)).success:
        pass  # each call takes a round trip
    assert int(got.message.removeprefix("token ")) > turn.token
    with pytest.raises(TimeoutError, match="no turn with 'dock'"), robots["digger"].lock("dock", 0.5):
        pass
    assert ask(False).message == "given back"
    with robots["digger"].lock("dock", PATIENCE_S) as turn:
        assert turn.holds
    assert [who for who, _ in robots["digger"].log] == ["digger", "hauler"]
