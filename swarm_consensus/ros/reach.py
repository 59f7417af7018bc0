"""Which computers can reach the topics and services of a robot's nodes, which no key protects."""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum
from pathlib import Path
from typing import Any

from swarm_consensus.ros.environment import frames_leave
from swarm_consensus.scenario.reading.find import folder_version
from swarm_consensus.scenario.reading.migration import is_migrated

ON_BOARD = (bool, "Whether no other computer can reach this node's topics and services; default: true")


class GraphReach(Enum):
    """The extent of a node's ROS graph."""

    SIMULATION = "simulation"  # loopback, also for its frames
    ON_BOARD = "on_board"  # loopback
    UNANNOUNCED = "unannounced"  # computers that list it in ROS_STATIC_PEERS; `on_board` of folders up to version 3
    NETWORK = "network"  # as the environment says


def reach_of(given: Mapping[str, Any]) -> GraphReach:
    """Return the reach that a node's parameters select. They need not be valid."""
    if given.get("seal") == "simulated" or given.get("pace") == "lockstep":
        return GraphReach.SIMULATION
    if is_of_earlier_folder(given):
        return GraphReach.UNANNOUNCED if given.get("on_board", given.get("link") == "udp") else GraphReach.NETWORK
    return GraphReach.NETWORK if given.get("on_board") is False else GraphReach.ON_BOARD


def is_of_earlier_folder(given: Mapping[str, Any]) -> bool:
    """Return whether the world file is in a fleet folder whose version implies a graph that the network can reach."""
    return is_migrated(folder_version(Path(str(given.get("scenario", "")))))


def with_link_default(given: Mapping[str, Any]) -> dict[str, Any]:
    """Return the parameters with the value of ``on_board`` that the link needs.

    By default, frames get a process of their own only if the user's environment lets them leave this computer.
    """
    if reach_of(given) is GraphReach.ON_BOARD and frames_leave():
        return {**given, "on_board": True}
    return dict(given)


def exposure_warning(given: Mapping[str, Any]) -> str:
    """Return a warning if other computers can reach a real robot's node, or ''."""
    if reach_of(given) in (GraphReach.SIMULATION, GraphReach.ON_BOARD):
        return ""
    risk = "any computer on the network can command the vehicle through its ROS topics, without a key"
    if is_of_earlier_folder(given):
        return f"{risk}; a new folder from 'swarm fleet make' keeps them on board"
    return f"on_board is false: {risk}"
