"""Finds the subscribers of a robot's command topic that other computers can reach, and command without a key.

The robot's node listens only on loopback, so it does not see what other computers publish. But every subscriber that
it sees runs on its computer, where the kernel lists the addresses of all sockets. Fast DDS writes the low 16 bits of
its process ID into each GUID, which leads from a subscriber to its sockets.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from rclpy.node import Node

from swarm_consensus.ros.drivers import deadman
from swarm_consensus.ros.ports import OF_EACH_PARTICIPANT, Listener, listeners, socket_inodes
from swarm_consensus.ros.robot.command_watch import NAMING_S
from swarm_consensus.ros.robot.commands import UNNAMED, is_observer, node_of

_FAST_DDS = b"\x01\x0f"  # the vendor ID, with which a GUID begins
_PROCESS_BYTES = 8  # of a GUID: the vendor, the host, the process ID and a random number, with two bytes each
_REPAIR = "start it through on_board.launch.py; or, if every computer on the network is trusted, set on_board:=false"


class DriverExposure:
    """Checks the subscribers of `topic`, except tools that only observe. `steady` is a monotonic clock in s.

    A participant binds its sockets before it has subscribers, so a process that has passed is not checked again.
    """

    def __init__(self, node: Node, topic: str, steady: Callable[[], float] = time.monotonic) -> None:
        self._node = node
        self._topic = topic
        self._steady = steady
        self._passed: set[bytes] = set()  # processes, as in `_process_of`
        self._all_passed = -math.inf  # s, when there last were drivers, and all had passed

    def fault(self) -> str:
        """Return which driver other computers can reach, and the repair, or ''."""
        subscribers = self._node.get_subscriptions_info_by_topic(self._topic)
        drivers = [each for each in subscribers if each.node_name != deadman.NAME and not is_observer(each)]
        drivers = [each for each in drivers if _process_of(each).startswith(_FAST_DDS)]
        faults = [(each, self._fault_of(each)) for each in drivers if _process_of(each) not in self._passed]
        faults = [(each, text) for each, text in faults if text]
        self._passed = {_process_of(each) for each in drivers} - {_process_of(each) for each, _ in faults}
        if not faults and any(each.node_name != UNNAMED for each in drivers):
            self._all_passed = self._steady()
        may_be_tool = self._steady() - self._all_passed < NAMING_S  # which must not stop a robot while it has no name
        return next((text for each, text in faults if each.node_name != UNNAMED or not may_be_tool), "")

    def _fault_of(self, driver: Any) -> str:
        sockets = listeners(self._node.context.get_domain_id())
        exposed = {each for each in sockets if not each.address.is_loopback}
        if not exposed:
            return ""
        process = _process_of(driver)
        participants = self._node.get_publishers_info_by_topic(OF_EACH_PARTICIPANT, no_mangle=True)
        others = {_short_id(each) for each in {_process_of(each) for each in participants} - {process}}
        # Processes in two containers may have the same ID.
        own = set() if _short_id(process) in others else _held_by({_short_id(process)}, sockets)
        if own & exposed:
            return f"any computer on the network can command the vehicle through {node_of(driver)}: {_REPAIR}"
        if own:
            return ""
        if unknown := exposed - _held_by(others, exposed):
            return (
                f"UDP port {min(each.port for each in unknown)} is open to the network, and may be that of"
                f" {node_of(driver)}, which runs as another user or in a container:"
                f" find the port's program with 'sudo ss -ulpn', and {_REPAIR}"
            )
        return ""


def _process_of(endpoint: Any) -> bytes:
    """Return the part of an endpoint's GUID that all endpoints of its process share."""
    return bytes(endpoint.endpoint_gid[:_PROCESS_BYTES])


def _short_id(process: bytes) -> int:
    """Return the low 16 bits of a process's ID."""
    return int.from_bytes(process[4:6], "little")


def _held_by(short_ids: set[int], sockets: set[Listener]) -> set[Listener]:
    """Return those of the sockets that are known to belong to a process with one of these `_short_id`."""
    ids = [each.name for each in Path("/proc").iterdir() if each.name.isdecimal()]
    inodes = {inode for each in ids if int(each) % 2**16 in short_ids for inode in socket_inodes(each)}
    return {each for each in sockets if each.inode in inodes}
