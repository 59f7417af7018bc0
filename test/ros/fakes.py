"""Test doubles: a node whose topics are lists, manual clocks, and a process manager that records its calls."""

from __future__ import annotations

from collections.abc import Callable
from copy import deepcopy
from typing import Any

import numpy as np
from rclpy.serialization import serialize_message

from swarm_consensus.motion.behaviour import Task
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.safety.config import Peer
from swarm_consensus.scenario import ControlSection, Fault, Mission, Radio, Robot, Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld

RATE = 20


class FakeClock:
    """A manual clock that serves as a node's clock (`now().nanoseconds`) and as a monotonic one (s, when called)."""

    def __init__(self) -> None:
        self.nanoseconds = 0

    def now(self) -> FakeClock:
        return self

    def __call__(self) -> float:
        return self.nanoseconds * 1e-9

    def pass_s(self, seconds: float) -> None:
        self.nanoseconds += round(seconds * 1e9)


def as_bytes(message: Any) -> bytes:
    """Return a message serialised; bytes are returned unchanged."""
    return message if isinstance(message, bytes) else serialize_message(message)


class FakePublisher:
    def __init__(self, sent: list[Any], readers: Callable[[], int]) -> None:
        self._sent = sent
        self.get_subscription_count = readers

    def publish(self, message: Any) -> None:
        self._sent.append(deepcopy(message))  # nodes reuse their message objects


class FakeNode:
    """Published messages and subscriptions, by topic name."""

    def __init__(self) -> None:
        self.sent: dict[str, list[Any]] = {}
        self.listeners: dict[str, Callable[[Any], None]] = {}
        self.timers: list[Callable[[], None]] = []
        self.warned: list[str] = []
        self.clock = FakeClock()
        self.others = True  # whether the topics have a peer

    def create_publisher(self, _: type, topic: str, __: Any) -> FakePublisher:
        return FakePublisher(self.sent.setdefault(topic, []), lambda: int(self.others))

    def create_subscription(
        self, _: type, topic: str, heard: Callable[[Any], None], __: Any, *, raw: bool = False
    ) -> str:
        self.listeners[topic] = (lambda message: heard(as_bytes(message))) if raw else heard
        return topic

    def create_timer(self, _: float, look: Callable[[], None], **__: Any) -> None:
        self.timers.append(look)

    def destroy_subscription(self, topic: str) -> None:
        self.listeners.pop(topic)

    def destroy_publisher(self, _: FakePublisher) -> None:
        pass

    def count_publishers(self, _: str) -> int:
        return int(self.others)

    def get_clock(self) -> FakeClock:
        return self.clock

    def get_logger(self) -> FakeNode:
        return self

    def warning(self, words: str, **_: Any) -> None:
        self.warned.append(words)

    def hear(self, topic: str, message: Any) -> None:
        """Deliver a message to the subscribers."""
        if topic in self.listeners:
            self.listeners[topic](message)


class FakeLoop:
    def __init__(self) -> None:
        self.ended = False

    def end(self) -> None:
        self.ended = True


class FakeCrew:
    """Records starts and stops. A test sets `died` to simulate nodes that exit unexpectedly."""

    direct = False

    def __init__(self) -> None:
        self.started: list[tuple[int, bool]] = []
        self.stopped: list[int] = []
        self.died: list[tuple[int, str]] = []

    def start(self, robot: int, rejoin: bool) -> None:
        self.started.append((robot, rejoin))

    def stop(self, robot: int) -> None:
        self.stopped.append(robot)

    def ended(self) -> list[tuple[int, str]]:
        died, self.died = self.died, []
        return died

    def close(self) -> None:
        pass


def orders(count: int = 1, kind: str = "multirotor") -> AgentConfig:
    """The configuration of the first of several robots that move east."""
    model = VEHICLES[kind]
    return AgentConfig(
        index=0,
        roster=tuple(Peer(f"r{i}", model.radius, model.reach, model.speed) for i in range(count)),
        vehicle=model,
        rate=RATE,
        radio_range=6.0,
        margin=0.1,
        gain=3.0,
        max_age=20,
        lost_after=100,
        redundancy=1,
        start_links=frozenset(range(1, count)),
        obstacles=(),
        fence=np.zeros((0, 2)),
        altitude=(0.3, 3.0),
        task=Task("go_to", goal=np.array([500.0, 0.0, 1.0])),
    )


def simulation(duration: float = 1.0, faults: tuple[Fault, ...] = ()) -> Engine:
    """Three rovers in a row, 2 m apart, with a goal ahead of them."""
    scenario = Scenario(
        file_version=1,
        name="three",
        bounds_m=[[-9.0, -9.0], [9.0, 9.0]],
        radio=Radio(range_m=5.0),
        control=ControlSection(rate_hz=RATE),
        robots=[Robot(vehicle="rover", name=name, position_m=[2.0 * i, 0.0]) for i, name in enumerate("abc")],
        mission=Mission(behaviour="go_to", goals_m={name: [2.0 * i, 5.0] for i, name in enumerate("abc")}),
        faults=list(faults),
        duration_s=duration,
    )
    robots = place(scenario, np.random.default_rng(0))
    return Engine(scenario, robots, KinematicWorld(scenario, robots), np.random.default_rng(1))
