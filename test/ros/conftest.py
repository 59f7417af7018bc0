"""Fixtures for the tests of nodes, conversions and the simulator's topics."""

from __future__ import annotations

from collections.abc import Iterator

import pytest


@pytest.fixture
def domain(monkeypatch: pytest.MonkeyPatch) -> Iterator[int]:
    """An unused DDS domain."""
    from swarm_consensus.ros.environment import local_domain

    monkeypatch.setenv("ROS_AUTOMATIC_DISCOVERY_RANGE", "LOCALHOST")
    with local_domain() as number:
        yield number


@pytest.fixture
def ros(domain: int) -> Iterator[int]:
    """A ROS session in that domain."""
    from swarm_consensus.ros.executor import session

    with session():
        yield domain
