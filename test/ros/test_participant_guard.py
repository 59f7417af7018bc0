"""With the ROS wheels, no DDS participant is deleted while it still has discovery callbacks."""

from __future__ import annotations

import ctypes
from importlib.metadata import distributions

import pytest
import rclpy
from rclpy.node import Node
from rclpy.signals import SignalHandlerOptions

from swarm_consensus.ros.environment import middleware
from swarm_consensus.ros.executor import session
from swarm_consensus.ros.parameters import read_parameters
from swarm_consensus.ros.participant_guard import affected_library, participant_guard, participants

GET_LISTENER = "_ZNK8eprosima7fastdds3dds17DomainParticipant12get_listenerEv"

pytestmark = pytest.mark.skipif(
    not any(distributions(name="ros-rclpy")) or "fastrtps" not in middleware(), reason="needs Fast DDS from the wheels"
)


def fast_dds() -> ctypes.CDLL:
    library = affected_library()
    assert library is not None
    return library


def has_listener(participant: int) -> bool:
    return bool(ctypes.CFUNCTYPE(ctypes.c_void_p, ctypes.c_void_p)((GET_LISTENER, fast_dds()))(participant))


def test_one_participant_lasts_from_reading_the_parameters_to_the_end_of_a_session(domain: int) -> None:
    with session():
        first = participants(fast_dds(), domain)
        read_parameters([], "robot", {})
        assert participants(fast_dds(), domain) == first
    assert len(first - participants(fast_dds(), domain)) == 1


def test_the_guard_ends_the_callbacks_of_its_own_participant_only(domain: int) -> None:
    context = rclpy.Context()
    context.init(args=[], initialize_logging=False)
    foreign = Node("foreign", context=context, enable_rosout=False)
    others = participants(fast_dds(), domain)
    listening = {each for each in others if has_listener(each)}
    rclpy.init(args=[], signal_handler_options=SignalHandlerOptions.NO)
    with participant_guard():
        node = Node("robot", enable_rosout=False)  # outlives the guard, as a robot's node does
        (own,) = participants(fast_dds(), domain) - others
        assert has_listener(own)
    assert not has_listener(own)
    assert listening
    assert all(map(has_listener, listening))
    node.destroy_node()
    foreign.destroy_node()
    context.shutdown()
    rclpy.shutdown()


def test_a_session_survives_a_shutdown_from_within(domain: int) -> None:
    before = participants(fast_dds(), domain)
    with session():
        rclpy.shutdown()
    assert participants(fast_dds(), domain) <= before
