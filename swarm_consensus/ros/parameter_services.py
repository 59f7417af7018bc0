"""Read-only parameter services, with which ``ros2 param`` and rqt show the values that a node is using.

rclpy's own services do not suit a node that commands a vehicle: they let any client switch ``use_sim_time``, which
stops the node's clock, and a request with an invalid type raises an exception that ends the node.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from rcl_interfaces.msg import ParameterDescriptor, ParameterValue, SetParametersResult
from rcl_interfaces.srv import (
    DescribeParameters,
    GetParameters,
    GetParameterTypes,
    ListParameters,
    SetParameters,
    SetParametersAtomically,
)
from rclpy.clock import Clock, ClockType
from rclpy.node import Node
from rclpy.parameter import Parameter
from rclpy.qos import qos_profile_parameters

from swarm_consensus.errors import nearest
from swarm_consensus.ros.parameters import OF_ROS, Declared

Value = bool | int | float | str
Values = Mapping[str, Value | Callable[[], Value]]  # by name; a function for a value that the node detects later
LOOK_S = 1.0  # between checks for a client; ``ros2 param`` waits 5 s for a service
SERVICES = {
    "list_parameters": ListParameters,
    "get_parameters": GetParameters,
    "get_parameter_types": GetParameterTypes,
    "describe_parameters": DescribeParameters,
    "set_parameters": SetParameters,
    "set_parameters_atomically": SetParametersAtomically,
}


def offer_parameters(node: Node, declared: Declared, values: Values, on_demand: bool = False) -> None:
    """Create the six parameter services on a node that was constructed without them.

    `values` has the value in force of each parameter to show. Any client can read them, so none may be a secret.
    With `on_demand`, the services are created only once a client waits for one. This is for simulated robots: every
    process discovers every service, and theirs would add half to the discovery traffic of a swarm.
    """
    own = {name: node.get_parameter(name).value for name in OF_ROS if node.has_parameter(name)}
    table = _ParameterTable({**declared, **OF_ROS}, {**values, **own})

    def create() -> None:
        for name, kind in SERVICES.items():
            node.create_service(kind, f"~/{name}", getattr(table, name), qos_profile=qos_profile_parameters)

    if not on_demand:
        create()
        return
    names = [node.resolve_service_name(f"~/{name}") for name in SERVICES]

    def look() -> None:
        if any(map(node.count_clients, names)):
            timer.cancel()
            create()

    timer = node.create_timer(LOOK_S, look, clock=Clock(clock_type=ClockType.STEADY_TIME))


class _ParameterTable:
    """Answers the requests; each method is the service of the same name."""

    def __init__(self, declared: Declared, values: Values) -> None:
        self._declared, self._values = declared, values

    def list_parameters(self, request: Any, response: Any) -> Any:
        # No name contains a separator, so the depth has no effect and a prefix matches only the name itself.
        response.result.names = [name for name in self._values if name in request.prefixes or not request.prefixes]
        return response

    def get_parameters(self, request: Any, response: Any) -> Any:
        response.values = [self._value(name) for name in request.names]
        return response

    def get_parameter_types(self, request: Any, response: Any) -> Any:
        response.types = [self._value(name).type for name in request.names]
        return response

    def describe_parameters(self, request: Any, response: Any) -> Any:
        response.descriptors = [
            ParameterDescriptor(
                name=name,
                type=self._value(name).type,
                description=self._declared[name][1] if name in self._values else self._refusal(name).reason,
                read_only=True,
            )
            for name in request.names
        ]
        return response

    def set_parameters(self, request: Any, response: Any) -> Any:
        response.results = [self._refusal(parameter.name) for parameter in request.parameters]
        return response

    def set_parameters_atomically(self, request: Any, response: Any) -> Any:
        reasons = [self._refusal(parameter.name).reason for parameter in request.parameters]
        response.result = SetParametersResult(successful=not reasons, reason="; ".join(reasons))
        return response

    def _value(self, name: str) -> ParameterValue:
        """Return a parameter's value, of type NOT_SET if the name is unknown."""
        found = self._values.get(name)
        return Parameter(name, value=found() if callable(found) else found).get_parameter_value()

    def _refusal(self, name: str) -> SetParametersResult:
        if name in self._values:
            reason = f"parameter {name} is read-only: restart the node with the new value"
        else:
            reason = f"parameter {name} is unknown{nearest(name, self._values)}"
        return SetParametersResult(successful=False, reason=reason)
