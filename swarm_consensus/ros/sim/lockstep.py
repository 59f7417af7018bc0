"""Lockstep simulation: the physics leaves tick k only after every live robot has replied to it.

No thread blocks or polls: the callback of the last reply advances the world. The result therefore depends only on the
scenario and the seed, not on the order or latency of messages. Observers process a tick while the robots compute the
next one.
"""

from __future__ import annotations

import time
from collections.abc import Callable

from rclpy.clock import Clock, ClockType
from rclpy.node import Node

from swarm_consensus.robot.messages import TickOutput
from swarm_consensus.ros.executor import EventLoop
from swarm_consensus.ros.qos import LOCKSTEP
from swarm_consensus.ros.robot.robot_node import next_report, reports_every_tick
from swarm_consensus.ros.sim.fleet import Fleet
from swarm_consensus.ros.sim.process_manager import ProcessManager
from swarm_consensus.simulation.backlog import Backlog
from swarm_consensus.simulation.engine import Engine

STARTUP_S = 60.0  # s, timeout for a node's first reply
PATIENCE_S = 10.0  # s, timeout for each later reply
_WATCH_S = 0.1  # s, period of the check for nodes that have exited or hang


class Lockstep:
    """Steps a simulation as soon as all live robots have replied, and ends `loop` when it is done.

    A node that misses the timeout for its first reply (`startup`, s) or a later one (`patience`, s) is dropped.
    `steady` is a monotonic clock in s.
    """

    def __init__(
        self,
        node: Node,
        simulation: Engine,
        processes: ProcessManager,
        loop: EventLoop,
        *,
        startup: float = STARTUP_S,
        patience: float = PATIENCE_S,
        steady: Callable[[], float] = time.monotonic,
    ) -> None:
        self.fleet = Fleet(node, simulation, processes, LOCKSTEP, self._on_message)
        self._simulation = simulation
        self._backlog = Backlog(simulation.observers)
        simulation.observers = [self._backlog]
        self._loop = loop
        self._startup = startup
        self._patience = patience
        self._steady = steady
        self._rate = simulation.scenario.control.rate_hz
        self._waiting: set[int] = set()  # robots whose reply to the current tick is incomplete
        self._reports = False  # whether the robots report their status on the current tick
        self._sent = 0.0  # s, monotonic time at which the wait for the current replies began
        node.create_timer(_WATCH_S, self._watch, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def start(self) -> None:
        """Start all robot nodes and begin the first tick. The rest happens in callbacks."""
        self.fleet.open_all()
        self._begin()

    def _on_message(self, robot: int) -> None:
        if robot in self._waiting and self._complete(robot):
            self.fleet.newcomers.discard(robot)
            self._waiting.discard(robot)
            self._advance()

    def _complete(self, robot: int) -> bool:
        port, tick = self.fleet.ports[robot], self._simulation.tick
        if not port.frames or port.command is None or port.command[0] != tick:
            return False
        if self._reports or (port.status is not None and reports_every_tick(port.status[1])):
            return port.status is not None and port.status[0] == tick
        # A new node sends its status first. A node that was only disconnected has sent one earlier.
        return port.status is not None

    def _advance(self) -> None:
        if not self._waiting:
            self._finish()
            self._begin()

    def _begin(self) -> None:
        """Advance until a tick has robots to wait for."""
        simulation, fleet = self._simulation, self.fleet
        while not simulation.done and not self._loop.ended:
            fleet.begin()
            self._reports = next_report(simulation.tick - 1, self._rate) == simulation.tick
            self._waiting = set(fleet.ports)
            self._backlog.tell()
            self._sent = self._steady()  # no reply is read while the observers run
            if self._waiting:
                return
            self._finish()
        self._backlog.tell()
        self._loop.end()

    def _finish(self) -> None:
        responses: list[TickOutput | None] = [None] * len(self._simulation.robots)
        for robot, port in self.fleet.ports.items():
            assert port.command is not None, "all ports have answered"
            assert port.status is not None, "all ports have answered"
            responses[robot] = TickOutput(port.command[1], port.frames[-1], port.status[1])
            port.frames.clear()  # an extra frame must not count as the reply to the next tick
        self._simulation.finish(responses)
        for robot in sorted(self.fleet.ports):
            if self.fleet.ports[robot].left:
                self._simulation.has_left(robot)

    def _watch(self) -> None:
        """Drop nodes that have exited or timed out, and continue without them."""
        fleet, waiting = self.fleet, bool(self._waiting)
        fleet.drop_exited()
        waited = self._steady() - self._sent
        for robot in sorted(self._waiting & fleet.ports.keys()):
            limit = self._startup if robot in fleet.newcomers else self._patience
            if waited > limit:
                fleet.lose(robot, f"did not answer tick {self._simulation.tick} within {limit:g} s and was stopped")
        self._waiting &= fleet.ports.keys()
        if waiting:
            self._advance()
