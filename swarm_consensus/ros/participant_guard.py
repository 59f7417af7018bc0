"""Works around a livelock in the Fast DDS of the ROS wheels. With ROS from a distribution, this module does nothing.

Before it deletes a DDS participant, Fast DDS waits for running discovery callbacks, with the largest possible timeout.
In the wheels' build that timeout overflows, so the wait spins forever and holds the mutex that the callbacks need. A
process thus hangs if its last node is destroyed, or if it exits, just when another process joins or leaves.
"""

from __future__ import annotations

import ctypes
import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from ctypes import POINTER, c_int64, c_uint32, c_void_p
from importlib.metadata import PackageNotFoundError, version

import rclpy
from rclpy.node import Node
from rclpy.parameter import Parameter

WAIT_S = 2  # for running callbacks
_WHEELS = {"ros-fastrtps": "libfastrtps.so.2.14", "ros-fastdds": "libfastdds.so.3.2"}  # Jazzy, Kilted
# C++ symbols, since rclpy gives no access to the participant.
_FACTORY = "_ZN8eprosima7fastdds3dds24DomainParticipantFactory12get_instanceEv"
_LOOKUP = "_ZNK8eprosima7fastdds3dds24DomainParticipantFactory19lookup_participantsEj"
_SET_LISTENER = (
    "_ZN8eprosima7fastdds3dds17DomainParticipant12set_listenerEPNS1_25DomainParticipantListenerE"
    "NSt6chrono8durationIlSt5ratioILl1ELl1EEEE"
)


class _PointerVector(ctypes.Structure):
    """The layout of a ``std::vector`` of pointers."""

    _fields_ = (("begin", c_void_p), ("end", c_void_p), ("capacity", c_void_p))


def affected_library() -> ctypes.CDLL | None:
    """Return the Fast DDS library if it comes from a wheel and this process has loaded it."""
    for wheel, name in _WHEELS.items():
        with suppress(PackageNotFoundError, OSError):
            version(wheel)
            return ctypes.CDLL(name, os.RTLD_NOLOAD)
    return None


def participants(library: ctypes.CDLL, domain: int) -> set[int]:
    """Return the addresses of this process's participants in a domain."""
    factory = ctypes.CFUNCTYPE(c_void_p)((_FACTORY, library))()
    found = ctypes.CFUNCTYPE(_PointerVector, c_void_p, c_uint32)((_LOOKUP, library))(factory, domain)
    if not found.begin:
        return set()
    return set(ctypes.cast(found.begin, POINTER(c_void_p))[: (found.end - found.begin) // ctypes.sizeof(c_void_p)])


def hidden_node(name: str) -> Node:
    """Return a node without topics and services, since every endpoint costs discovery traffic."""
    node = Node(
        f"_{name}_{os.getpid()}",
        use_global_arguments=False,
        enable_rosout=False,
        start_parameter_services=False,
        parameter_overrides=[Parameter("start_type_description_service", value=False)],
    )
    for publisher in list(node.publishers):
        node.destroy_publisher(publisher)
    return node


@contextmanager
def participant_guard() -> Iterator[None]:
    """Keep the default context's participant alive for a ``with`` block, and then end its discovery callbacks.

    A hidden node keeps it alive. The callbacks are ended with a finite timeout, which works, and after that the faulty
    wait has nothing to wait for. The context must be initialised and have no node yet.
    """
    library = affected_library()
    if library is None:
        yield
        return
    domain = rclpy.get_default_context().get_domain_id()
    others = participants(library, domain)  # those of other contexts
    anchor = hidden_node("swarm")
    own = participants(library, domain) - others
    try:
        yield
    finally:
        set_listener = ctypes.CFUNCTYPE(c_uint32, c_void_p, c_void_p, c_int64)((_SET_LISTENER, library))
        # It is gone if the block has shut ROS down, and unknown if another thread has created one at the same time.
        if len(own) == 1 and own <= participants(library, domain):
            set_listener(*own, None, WAIT_S)
        anchor.destroy_node()
