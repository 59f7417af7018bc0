"""Strict parsing of ROS parameters: an unknown name or a wrong type is an error, never a silent default."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from rclpy.node import Node
from rclpy.utilities import remove_ros_args

from swarm_consensus.errors import SwarmError, nearest

_KINDS = {bool: "true or false", str: "a string", int: "a whole number", float: "a number such as 1.0"}
Declared = Mapping[str, tuple[type, str]]  # the type and the description of each parameter, by name
OF_ROS = {  # parameters that every node has
    "use_sim_time": (bool, "Whether the node's clock follows /clock"),
    "start_type_description_service": (bool, "Whether the node offers the service get_type_description"),
}


def read_parameters(arguments: list[str], node: str, declared: Declared) -> tuple[dict[str, Any], str]:
    """Read a node's parameters before the node is constructed, and return them with its namespace.

    `arguments` is the command line given to `session`. Parameters that were not given are absent from the result.

    Raises `SwarmError` for an unknown argument or parameter, a wrong type, or if ROS cannot create the node.
    """
    left = remove_ros_args(arguments)[1:]
    if left:
        raise SwarmError(f"{node} takes no argument '{left[0]}'; parameters are given as --ros-args -p name:=value")
    try:
        probe = Node(
            node,
            enable_rosout=False,
            start_parameter_services=False,
            automatically_declare_parameters_from_overrides=True,
        )
    except RuntimeError as error:  # rclpy raises this type for every cause
        raise SwarmError(f"ROS does not start: {str(error).splitlines()[0]}") from error
    try:
        given = {name: parameter.value for name, parameter in probe.get_parameters_by_prefix("").items()}
        check_types({name: value for name, value in given.items() if name in OF_ROS}, OF_ROS)
        own = {name: value for name, value in given.items() if not _of_ros(name)}
        return check_types(own, declared), probe.get_namespace()
    finally:
        probe.destroy_node()


def check_types(given: dict[str, Any], declared: Declared) -> dict[str, Any]:
    """Return the parameters unchanged, or raise `SwarmError` if one is unknown or has the wrong type."""
    types = {name: kind for name, (kind, _) in declared.items()}
    for name, value in given.items():
        if name not in types:
            raise SwarmError(f"parameter {name} is unknown{nearest(name, types)}; known are {', '.join(types)}")
        if type(value) is not types[name]:
            raise SwarmError(f"parameter {name} is {value!r}, must be {_KINDS[types[name]]}")
    return given


def _of_ros(name: str) -> bool:
    return name in OF_ROS or name.startswith("qos_overrides.")
