"""A node that no received message can end."""

from __future__ import annotations

import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from rclpy.node import Node

from swarm_consensus.robot.failures import InternalErrors

AGAIN_S = 5.0  # between two internal errors in the log


class GuardedNode(Node):
    """Drops a message whose callback raises, and logs the traceback. An exception in a timer still ends the node.

    Parameters
    ----------
    errors
        Records those messages; a robot passes its agent's, which the status reports.
    is_guarded
        False if the callbacks of subscriptions run the control loop, whose exceptions must end the node.
    node
        Further arguments of rclpy's Node.
    """

    def __init__(self, name: str, errors: InternalErrors | None = None, is_guarded: bool = True, **node: Any) -> None:
        self.errors = errors or InternalErrors()  # first, since rclpy may subscribe to /clock
        self._is_guarded = is_guarded
        self._logged: Exception | None = None
        super().__init__(name, **node)

    def create_subscription(self, msg_type: Any, topic: str, callback: Any, *arguments: Any, **named: Any) -> Any:
        guarded = self.guarded(f"a message on {topic}", callback) if self._is_guarded else callback
        return super().create_subscription(msg_type, topic, guarded, *arguments, **named)

    def guarded(self, what: str, handler: Callable[[Any], object]) -> Callable[[Any], None]:
        """Return a handler that drops its input instead of raising. `what` names the input."""

        def handle(message: Any) -> None:
            with self.dropping(what):
                handler(message)

        return handle

    @contextmanager
    def dropping(self, what: str) -> Iterator[None]:
        """Record and log an exception of a ``with`` block, and go on. `what` names what is lost."""
        try:
            yield
        except Exception as error:
            self.errors.drop(what, error)
            self.log_error()

    def log_error(self) -> None:
        """Log the latest of the `errors`, unless that was done."""
        error = self.errors.latest
        if error is not None and error is not self._logged:
            self._logged = error
            trace = "".join(traceback.format_exception(error)).encode(errors="replace").decode().replace("\0", " ")
            self.get_logger().error(f"{self.errors.text}\n{trace}", throttle_duration_sec=AGAIN_S)
