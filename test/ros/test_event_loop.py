"""How signals end a node's event loop."""

from __future__ import annotations

import signal
from types import SimpleNamespace

import pytest
from rclpy.node import Node

from swarm_consensus.ros import executor
from swarm_consensus.ros.executor import EventLoop


@pytest.mark.parametrize(("echo", "steps"), [(0.0, ["winds down"]), (1e9, ["winds down", "goes on"])])
def test_first_signal_winds_down_and_a_second_ends_unless_it_is_an_echo(
    ros: int, echo: float, steps: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(executor, "ECHO_S", echo)
    loop, done = EventLoop(), list[str]()

    def spin(*_: object, **__: object) -> None:
        if done:
            done.append("goes on")
            loop.end()
        else:
            signal.raise_signal(signal.SIGINT)

    def wind_down() -> None:
        done.append("winds down")
        signal.raise_signal(signal.SIGTERM)

    loop.close()
    monkeypatch.setattr(loop, "_executor", SimpleNamespace(spin_until_future_complete=spin))
    loop.run(wind_down)
    assert done == steps


def test_no_timer_of_a_destroyed_node_runs_although_it_was_due(ros: int) -> None:
    node, other = Node("crashing"), Node("simulator")
    loop, calls = EventLoop(node, other), []

    def crash() -> None:
        calls.append("timer")
        if len(calls) == 1:
            loop.destroy(node)
            other.create_timer(1e-6, loop.end)

    for _ in range(5):
        node.create_timer(1e-6, crash)
    loop.run()
    loop.close()
    other.destroy_node()
    assert calls == ["timer"]
