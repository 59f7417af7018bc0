"""Watches one of Nav2's servers: whether it is active, and its parameters."""

from __future__ import annotations

import math
from typing import Any

from lifecycle_msgs.msg import State
from lifecycle_msgs.srv import GetState
from rcl_interfaces.msg import ParameterType
from rcl_interfaces.srv import GetParameters, GetParameterTypes, ListParameters
from rclpy.node import Node
from rclpy.parameter import parameter_value_to_python

from swarm_consensus.ros.polled_service import PolledService
from swarm_consensus.rovers.nav2.parameters import is_read

SILENCE_S = 2.0  # without an answer, after which the server counts as gone
_READ_S = 10.0  # between two readings of the parameters
_NOT_SET = ParameterType.PARAMETER_NOT_SET


class ServerWatch:
    """Call `look` a few times per second. `name` is that of the server's node, and `now` is monotonic time, s.

    Attributes
    ----------
    trouble
        What is wrong with the server, as the end of a sentence; '' if it is active, or has no life cycle.
    parameters
        Those that the client needs, as last read.
    """

    def __init__(self, node: Node, name: str, now: float) -> None:
        self._state = PolledService(node, GetState, f"{name}/get_state")
        self._list = PolledService(node, ListParameters, f"{name}/list_parameters")
        self._types = PolledService(node, GetParameterTypes, f"{name}/get_parameter_types")
        self._get = PolledService(node, GetParameters, f"{name}/get_parameters")
        self._label = ""  # of the last state
        self._asked = -math.inf  # s
        self._answered = now  # s
        self._read = -math.inf  # s
        self._is_read = False  # since it became active
        self._is_refused = False  # the last answer lacked values
        self._names: list[str] = []
        self.trouble = ""
        self.parameters: dict[str, Any] = {}

    def look(self, now: float) -> None:
        """Take the answers and ask again, at a monotonic time in s."""
        if (answer := self._state.take()) is not None:
            state = answer.current_state
            self._label = "" if state.id == State.PRIMARY_STATE_ACTIVE else state.label or "inactive"
            self._answered = now
        if not self._state.is_offered:
            self._answered = now
            self._label = ""
        elif not self._state.is_open or now - self._asked > 0.5 * SILENCE_S:
            self._asked = now
            self._state.call()
        is_silent = now - self._answered > SILENCE_S
        has_parameters = self._list.is_offered and self._types.is_offered and self._get.is_offered
        if is_silent or self._label or not has_parameters:  # its plugins declare theirs when it is configured
            self._is_read = False
            self._is_refused = False
            self._read = -math.inf
        else:
            self._read_parameters(now)
        if is_silent:
            self.trouble = "does not answer: restart Nav2"
        elif self._label:
            self.trouble = f"is {self._label}: activate it"
        elif self._is_refused and not self._is_read:
            self.trouble = "does not give the parameters that it lists: see its log"
        else:
            self.trouble = "is starting" if has_parameters and not self._is_read else ""

    def _read_parameters(self, now: float) -> None:
        """Ask for the names, and then for their types and values.

        rclcpp lists a parameter that is declared without a value, but gives no values at all if a request names it. If
        the types show such a parameter, the values are asked for again without it.
        """
        if now - self._read > (_READ_S if self._is_read else SILENCE_S):
            self._read = now
            self._list.call()
        if (listed := self._list.take()) is not None:
            self._names = list(filter(is_read, listed.result.names))
            self._types.call(names=self._names)
            self._get.call(names=self._names)
        if (typed := self._types.take()) is not None and _NOT_SET in typed.types:
            self._names = [name for name, kind in zip(self._names, typed.types, strict=False) if kind != _NOT_SET]
            self._get.call(names=self._names)
        if not self._types.is_open and (answer := self._get.take()) is not None:
            self._is_refused = len(answer.values) != len(self._names)
            if not self._is_refused:
                self.parameters = dict(zip(self._names, map(parameter_value_to_python, answer.values), strict=True))
                self._is_read = True
