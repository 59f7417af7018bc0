"""ROS initialisation and spinning for all nodes: an EventsExecutor that stops on SIGINT, SIGTERM and SIGHUP.

It handles a message in a third of the default executor's time. With the Jazzy and Kilted wheels its `spin` and untimed
`spin_once` hang at full CPU load and ignore signals; `spin_until_future_complete` with a timeout does not.
"""

from __future__ import annotations

import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from types import FrameType
from typing import Any, TypeVar

import rclpy
from rclpy.experimental import EventsExecutor
from rclpy.node import Node
from rclpy.signals import SignalHandlerOptions
from rclpy.task import Future

from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.environment import client_environment
from swarm_consensus.ros.participant_guard import participant_guard

Visitor = TypeVar("Visitor", bound=Node)
INTERRUPTED = 130  # exit status
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)  # SIGHUP: the terminal or the ssh connection was closed
SLICE_S = 0.25  # s, maximum delay before an idle executor handles a signal
ECHO_S = 0.5  # signals this close count as one: a signal to a process group also arrives through `ros2 launch`


@contextmanager
def session(arguments: Sequence[str] | None = None) -> Iterator[None]:
    """Initialise ROS for the duration of a ``with`` block, and leave all signal handling to `EventLoop`.

    rclpy's own handler shuts the context down immediately, after which a robot cannot send its vehicle a stop command.

    Parameters
    ----------
    arguments
        Command line, program name first; None for no arguments.

    Raises
    ------
    SwarmError
        If the arguments after ``--ros-args`` are invalid.
    """
    with ExitStack() as stack:
        try:
            rclpy.init(args=list(arguments or []), signal_handler_options=SignalHandlerOptions.NO)
            stack.callback(rclpy.try_shutdown)
            stack.enter_context(participant_guard())
        except RuntimeError as error:  # rclpy raises this type for every cause
            raise SwarmError(f"ROS does not start: {str(error).splitlines()[0]}") from error
        yield


class EventLoop:
    """Runs the callbacks of its nodes until `end` is called or a signal arrives."""

    def __init__(self, *nodes: Node) -> None:
        self._executor: Any = EventsExecutor()
        self._pause = Future()
        self._ended = False
        self.signal: int | None = None  # the signal that ended the loop
        self._signalled = 0.0  # s, when the first signal arrived
        for node in nodes:
            self.add(node)

    def add(self, node: Node) -> None:
        """Start running a node's callbacks."""
        self._executor.add_node(node)

    def remove(self, node: Node) -> None:
        """Stop running a node's callbacks."""
        self._executor.remove_node(node)

    def destroy(self, node: Node) -> None:
        """Remove and destroy a node. Safe from callbacks."""
        for timer in node.timers:  # one that is due would still run
            timer.cancel()
        self.remove(node)
        node.destroy_node()

    @property
    def ended(self) -> bool:
        """Whether `end` was called or a signal arrived."""
        return self._ended

    def end(self) -> None:
        """Make `run` return after the current callback. Safe from callbacks, signal handlers and other threads."""
        self._ended = True
        self._pause.set_result(None)

    def run(self, wind_down: Callable[[], None] | None = None) -> None:
        """Run callbacks until `end` is called or one of `STOP_SIGNALS` arrives. Exceptions from callbacks propagate.

        With `wind_down`, the first signal only calls that function, between two callbacks.
        """
        with self._signals(patient=wind_down is not None):
            while not self._ended and rclpy.ok():
                # Use a new future each time: the executor adds a callback to every future that it is given.
                self._pause = Future()
                if wind_down is not None and self.signal is not None:
                    wind_down()
                    wind_down = None
                else:
                    self._executor.spin_until_future_complete(self._pause, timeout_sec=SLICE_S)

    def close(self) -> None:
        """Shut the executor down and release all nodes."""
        self._executor.shutdown()

    @contextmanager
    def _signals(self, patient: bool) -> Iterator[None]:
        if threading.current_thread() is not threading.main_thread():
            yield
            return

        def note(number: int, _: FrameType | None) -> None:
            is_first, self.signal = self.signal is None, number
            if patient and is_first:
                self._signalled = time.monotonic()
                self._pause.set_result(None)
            elif not patient or time.monotonic() - self._signalled >= ECHO_S:
                self.end()

        detached = signal.getsignal(signal.SIGHUP) is signal.SIG_IGN  # started with nohup
        handled = STOP_SIGNALS[:-1] if detached else STOP_SIGNALS
        before = {number: signal.signal(number, note) for number in handled}
        try:
            yield
        finally:
            for number, handler in before.items():
                signal.signal(number, handler)


def visit(make: Callable[[Callable[[], None]], Visitor]) -> Visitor:
    """Run a short-lived client node in a swarm's domain, and return it after it has been destroyed.

    `make` creates the node from the function that ends the loop. Raises `KeyboardInterrupt` on SIGINT or SIGTERM.
    """
    with client_environment(), session([]):
        loop = EventLoop()
        node = make(loop.end)
        loop.add(node)
        try:
            loop.run()
        finally:
            loop.close()
            node.destroy_node()
    if loop.signal is not None:
        raise KeyboardInterrupt
    return node


def run_main(run: Callable[[list[str]], int | None], arguments: list[str]) -> int:
    """Call `run` with the command line and return its exit status, where None means 0.

    A `SwarmError` is printed to stderr and gives status 2. An interrupt during start-up gives 130, without a traceback.
    """
    try:
        return run(arguments) or 0
    except SwarmError as error:
        sys.stderr.write(f"{error}\n")
        return 2
    except KeyboardInterrupt:  # SIGINT before `EventLoop.run` installed its handler
        return INTERRUPTED
