"""Network cost of a frame: one datagram for any number of subscribers, within an Ethernet MTU."""

from __future__ import annotations

import os
import socket
import struct
import subprocess
import sys
import time
from pathlib import Path

import pytest

from swarm_consensus.network.frame import ROOM, SEAL
from swarm_consensus.ros.environment import (
    AIR,
    PROFILE,
    SIM_NETWORK,
    local_domain,
    middleware,
    profile_variable,
    sends_once,
)

LISTENERS, FRAMES = 3, 20
PATIENCE_S = 60.0
PACKET = 1500 - 28  # bytes of UDP payload in one packet
LAST = 700  # size of the frame that marks the end of the measurement
ETH_P_ALL = 0x0003
LISTENER = """
import sys, rclpy
from std_msgs.msg import UInt8MultiArray
from swarm_consensus.ros.qos import CLOCK
rclpy.init()
node, heard = rclpy.create_node("listener", start_parameter_services=False, enable_rosout=False), []
air = node.create_subscription(UInt8MultiArray, "/swarm/air", heard.append, CLOCK.air, raw=True)
while not air.get_publisher_count():
    rclpy.spin_once(node, timeout_sec=0.1)
print("matched", flush=True)
while not heard:
    rclpy.spin_once(node)
print("heard", flush=True)
sys.stdin.read()
"""
TALKER = """
import sys, rclpy, time
from std_msgs.msg import UInt8MultiArray
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.wire import frame_to_ros
rclpy.init()
node = rclpy.create_node("talker", start_parameter_services=False, enable_rosout=False)
air = node.create_publisher(UInt8MultiArray, "/swarm/air", CLOCK.air)
while air.get_subscription_count() < int(sys.argv[1]):
    rclpy.spin_once(node, timeout_sec=0.1)
print("matched", flush=True)
for size in sys.stdin:
    air.publish(frame_to_ros(bytes(int(size))))
"""


@pytest.mark.release
@pytest.mark.parametrize(("profile", "copies"), [(AIR, 1), (PROFILE, LISTENERS)])
def test_frame_is_one_datagram_for_all_subscribers(profile: Path, copies: int) -> None:
    """The second profile, for simulated swarms, shows Fast DDS's default behaviour."""
    if "fastrtps" not in middleware():
        pytest.skip("the profiles are for Fast DDS")
    if profile is AIR and not sends_once():
        pytest.skip("this Fast DDS sends a copy for each listener also to a multicast address")
    try:
        wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    except (PermissionError, AttributeError):
        pytest.skip("only root may look at the packets of the loopback interface")
    reach = "LOCALHOST" if profile is AIR else "SYSTEM_DEFAULT"
    environment = {**os.environ, profile_variable(): str(profile), "ROS_AUTOMATIC_DISCOVERY_RANGE": reach}
    environment[SIM_NETWORK] = "1"  # so that these variables apply; neither setting leaves this computer
    with wire, local_domain(environment) as domain:
        wire.settimeout(PATIENCE_S)
        wire.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 22)
        listeners = [started(LISTENER, environment) for _ in range(LISTENERS)]
        talker = started(TALKER, environment, str(LISTENERS))
        try:
            assert talker.stdin is not None
            # Each side matches on its own, and a listener drops the frames that arrive before it has.
            for process in (talker, *listeners):
                assert process.stdout.readline() == "matched\n"
            wire.bind(("lo", ETH_P_ALL))  # starts the capture; any earlier, other traffic could fill its buffer
            for size in (*[ROOM + SEAL] * FRAMES, LAST):
                talker.stdin.write(f"{size}\n")
                talker.stdin.flush()
            sizes = datagrams(wire, domain)
            assert [each.stdout.readline() for each in listeners if each.stdout] == ["heard\n"] * LISTENERS
        finally:
            for process in (talker, *listeners):
                process.communicate(timeout=PATIENCE_S)  # each exits at the end of its input
    assert len(sizes) == copies * FRAMES
    assert max(sizes) <= PACKET


def started(program: str, environment: dict[str, str], *arguments: str) -> subprocess.Popen[str]:
    """Start a program with a time limit, so that reading its output cannot block for ever."""
    command = ["timeout", str(PATIENCE_S), sys.executable, "-c", program, *arguments]
    return subprocess.Popen(command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def datagrams(wire: socket.socket, domain: int) -> list[int]:
    """Return the sizes of a domain's datagrams that hold a whole frame, up to the end marker."""
    sizes: list[int] = []
    first = 7400 + 250 * domain
    deadline = time.monotonic() + PATIENCE_S
    while time.monotonic() < deadline:
        data, address = wire.recvfrom(65535)
        packet = data[14:]  # skip the Ethernet header
        if address[2] == socket.PACKET_OUTGOING or packet[9] != socket.IPPROTO_UDP:
            continue  # loopback shows each packet twice
        port, length = struct.unpack("!HH", packet[(packet[0] & 15) * 4 + 2 :][:4])
        if not first <= port < first + 250 or bytes(LAST) not in packet:
            continue
        if bytes(ROOM + SEAL) not in packet:
            return sizes
        sizes.append(length - 8)
    pytest.fail(f"the capture has {len(sizes)} frames, but no end marker")
