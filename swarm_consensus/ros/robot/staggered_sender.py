"""Holds a robot's frame back until its phase within the tick (`swarm_consensus.network.stagger`)."""

from __future__ import annotations

from rclpy.clock import Clock, ClockType
from rclpy.node import Node

from swarm_consensus.network.kinds import PacketHandler
from swarm_consensus.network.stagger import phase
from swarm_consensus.ros.ticks import tick_nanoseconds


class StaggeredSender:
    """Calls `send` with each frame of the robot with the index `robot`, in order. `rate` is the tick rate in Hz."""

    def __init__(self, node: Node, send: PacketHandler, robot: int, rate: int) -> None:
        self._clock, self._send, self._robot, self._rate = node.get_clock(), send, robot, rate
        self._frame = b""
        self._timer = node.create_timer(1.0, self.flush, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def put(self, frame: bytes, tick: int) -> None:
        """Schedule the frame of a tick. It is sent at once if its time has passed."""
        self.flush()
        self._frame, period = frame, 1e9 / self._rate
        elapsed = self._clock.now().nanoseconds - tick_nanoseconds(tick, self._rate)
        wait = round(phase(self._robot, tick) * period) - elapsed
        if 0 < wait < period:  # longer only if the clock was set back
            self._timer.timer_period_ns = wait
            self._timer.reset()
        else:
            self.flush()

    def flush(self) -> None:
        """Send the waiting frame now, if there is one."""
        self._timer.cancel()
        frame, self._frame = self._frame, b""
        if frame:
            self._send(frame)
