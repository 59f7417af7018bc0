"""The messages that a node sends to systemd."""

from __future__ import annotations

import socket
from pathlib import Path

import pytest
from ros.fakes import FakeNode

from swarm_consensus.ros.watchdog import Watchdog


@pytest.mark.parametrize(("timeout", "running"), [(120, 30), (5, 5)])
def test_only_the_nodes_timer_feeds_the_watchdog(tmp_path: Path, timeout: int, running: int) -> None:
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) as systemd:
        systemd.bind(f"\0{tmp_path.name}{id(systemd)}")
        watchdog = Watchdog({"NOTIFY_SOCKET": f"@{tmp_path.name}{id(systemd)}", "WATCHDOG_USEC": f"{timeout}000000"})
        node = FakeNode()
        watchdog.feed_from(node)
        with pytest.raises(BlockingIOError):
            systemd.recv(99)
        node.timers[0]()
        assert systemd.recv(99).decode().split() == [f"WATCHDOG_USEC={running}000000", "WATCHDOG=1"]
        watchdog.disable()
        assert systemd.recv(99) == b"WATCHDOG_USEC=0"
    node.timers[0]()  # without a listener


def test_a_unit_without_a_watchdog_is_not_given_one() -> None:
    node = FakeNode()
    Watchdog({"NOTIFY_SOCKET": "/run/systemd/notify"}).feed_from(node)
    assert node.timers == []
