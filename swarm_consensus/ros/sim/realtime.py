"""Real-time simulation: the world steps whether or not robots reply, and applies each robot's latest command."""

from __future__ import annotations

import time
from collections.abc import Callable

from rclpy.clock import Clock, ClockType
from rclpy.node import Node

from swarm_consensus.robot.messages import STOP, TickOutput
from swarm_consensus.ros.executor import EventLoop
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.sim.fleet import Fleet
from swarm_consensus.ros.sim.lockstep import STARTUP_S
from swarm_consensus.ros.sim.port import Port
from swarm_consensus.ros.sim.process_manager import ProcessManager
from swarm_consensus.simulation.engine import Engine

DEADMAN_S = 0.5  # s, command timeout of a simulated vehicle


class RealTime:
    """Steps a simulation once per wall-clock period after all robot nodes connect, and ends `loop` when it is done.

    A tick ends a period after it has begun, so that a timely reply takes effect as early as in lockstep. On a slow
    machine simulated time falls behind; it never catches up in a burst. A node that does not connect within `startup` s
    is dropped. `steady` is a monotonic clock in s.
    """

    def __init__(
        self,
        node: Node,
        simulation: Engine,
        processes: ProcessManager,
        loop: EventLoop,
        *,
        startup: float = STARTUP_S,
        steady: Callable[[], float] = time.monotonic,
    ) -> None:
        self.fleet = Fleet(node, simulation, processes, CLOCK, self._on_message)
        self._simulation = simulation
        self._loop = loop
        self._startup = startup
        self._steady = steady
        self._rate = simulation.scenario.control.rate_hz
        self._commanded: dict[int, tuple[object, float]] = {}  # by robot: last command, monotonic arrival time in s
        self._started = 0.0
        self._has_begun = False  # the robots have the inputs of a tick
        node.create_timer(1.0 / self._rate, self._step, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def start(self) -> None:
        """Start all robot nodes. The rest happens in callbacks."""
        self._started = self._steady()
        self.fleet.open_all()

    def _on_message(self, robot: int) -> None:
        command = self.fleet.ports[robot].command
        # the message was a command, not a frame or status
        if command is not self._commanded.get(robot, (None, 0.0))[0]:
            self._commanded[robot] = (command, self._steady())

    def _step(self) -> None:
        simulation, fleet = self._simulation, self.fleet
        fleet.drop_exited()
        if self._has_begun:
            simulation.finish([self._response(robot) for robot in range(len(simulation.robots))])
        elif not self._all_there():
            return
        self._has_begun = not simulation.done
        if self._has_begun:
            fleet.begin()
        else:
            self._loop.end()

    def _all_there(self) -> bool:
        late = self._steady() - self._started > self._startup
        for robot in [robot for robot, port in self.fleet.ports.items() if not port.matched()]:
            if not late:
                return False
            self.fleet.lose(robot, f"was not found within {self._startup:g} s and was stopped")
        return True

    def _response(self, robot: int) -> TickOutput | None:
        """Return a robot's current command, next frame and latest status."""
        port: Port | None = self.fleet.ports.get(robot)
        if port is None:
            return None
        given, came = self._commanded.get(robot, (None, 0.0))
        fresh = given is port.command and self._steady() - came < DEADMAN_S
        command = port.command[1] if port.command is not None and fresh else STOP
        while len(port.frames) > 1 and self._simulation.tick % self._rate == 0:
            port.frames.popleft()  # or one late frame would delay all that follow it
        frame = port.frames.popleft() if port.frames else b""
        return TickOutput(command, frame, port.status[1] if port.status is not None else None)
