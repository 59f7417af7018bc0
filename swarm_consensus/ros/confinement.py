"""ROS sessions that no other computer can reach: those of simulations, and by default those of a robot's nodes."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from typing import Any

import rclpy

from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.early_parameters import early_parameters
from swarm_consensus.ros.environment import (
    is_bound_to_loopback,
    on_board_variables,
    replaced,
    simulation_variables,
    unannounced_variables,
)
from swarm_consensus.ros.executor import session
from swarm_consensus.ros.parameters import Declared, read_parameters
from swarm_consensus.ros.participant_guard import hidden_node
from swarm_consensus.ros.ports import own_listeners
from swarm_consensus.ros.reach import GraphReach, reach_of

_VARIABLES: dict[GraphReach, Callable[[], dict[str, str]]] = {
    GraphReach.SIMULATION: simulation_variables,
    GraphReach.ON_BOARD: on_board_variables,
    GraphReach.UNANNOUNCED: unannounced_variables,
    GraphReach.NETWORK: dict,
}


@contextmanager
def checked_session(arguments: Sequence[str] | None = None) -> Iterator[None]:
    """As `session`. Raises `SwarmError` if the environment binds ROS to loopback, but Fast DDS has ignored that."""
    with session(arguments):
        if not is_bound_to_loopback():
            yield
            return
        domain = rclpy.get_default_context().get_domain_id()
        anchor = hidden_node("loopback")  # keeps the participant that was checked
        try:
            if not all(each.address.is_loopback for each in own_listeners(domain)):
                raise SwarmError(
                    "ROS cannot be kept on this computer, because Fast DDS has not applied the profile for that."
                    " It reads its profile once: if this process has used ROS before, start a new one"
                )
            yield
        finally:
            anchor.destroy_node()


@contextmanager
def simulation_session(arguments: Sequence[str]) -> Iterator[None]:
    """Run a node that is part of a simulation. Raises `SwarmError` if it cannot be kept on this computer."""
    with replaced(simulation_variables()), checked_session(arguments):
        yield


@contextmanager
def node_session(arguments: list[str], declared: Declared, *names: str) -> Iterator[tuple[dict[str, Any], str]]:
    """Run one of a robot's nodes with the reach that its parameters select, and yield them and its namespace.

    A parameter file may use any of the `names` for the node.

    Raises `SwarmError` as `read_parameters` does, or if the node cannot be kept on board.
    """
    reach = reach_of(early_parameters(arguments, *names))
    with replaced(_VARIABLES[reach]()), checked_session(arguments):
        given: dict[str, Any] = {}
        for name in names:
            values, namespace = read_parameters(arguments, name, declared)
            given |= values
        if reach_of(given) is not reach:
            raise SwarmError("parameters on_board, link, seal, pace and scenario are ambiguous: give each only once")
        yield given, namespace
