"""The MAVLink link: vehicle selection, corrupt data, reconnection, and errors for invalid connections."""

from __future__ import annotations

import builtins
import socket
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.vehicles.mavlink.link import Link, dialect
from swarm_consensus.vehicles.mavlink.requests import ARM, FENCE, FenceRead, FlightOrder, Track
from swarm_consensus.vehicles.mavlink.transport import Datagrams, connect


def names(messages: list[Any]) -> set[str]:
    return {message.get_type() for message in messages}


def heartbeat(system: int = 1, component: int = 1, autopilot: int = 3) -> bytes:
    sender = dialect().MAVLink(None, srcSystem=system, srcComponent=component)
    return bytes(sender.heartbeat_encode(2, autopilot, 0, 0, 4).pack(sender))


class Wire:
    """A transport that delivers given packets, and decodes what it is sent."""

    def __init__(self, *packets: bytes) -> None:
        self.packets, self.sent = list(packets), list[Any]()

    def read(self) -> bytes:
        return self.packets.pop(0) if self.packets else b""

    def write(self, data: bytes) -> None:
        self.sent.append(dialect().MAVLink(None).parse_char(data))

    def keep(self) -> None:
        pass

    def close(self) -> None:
        pass


@pytest.mark.release
@settings(deadline=None)
@given(st.lists(st.binary(min_size=1, max_size=300), max_size=20))
def test_garbage_between_messages_harms_nothing(garbage: list[bytes]) -> None:
    link = Link(Wire(*garbage, bytes(600), *[heartbeat()] * 200))  # zeros end whatever looked like a header
    assert "HEARTBEAT" in names(link.poll(0.1))
    assert link.system == 1


def test_damaged_message_is_dropped() -> None:
    data = heartbeat()
    assert Link(Wire(data[:-1] + bytes([data[-1] ^ 1]))).poll(0.0) == []


def test_only_the_chosen_vehicle_is_heard() -> None:
    link = Link(Wire(heartbeat(3), heartbeat(7)), system=7)
    assert [message.get_srcSystem() for message in link.poll(0.0)] == [7]
    assert not link.others


def test_second_vehicle_is_noticed_if_none_was_chosen() -> None:
    link = Link(Wire(heartbeat(3), heartbeat(7)))
    link.poll(0.0)
    assert link.others == {3, 7}


def test_ground_station_and_camera_are_not_vehicles() -> None:
    link = Link(Wire(heartbeat(255, 190, 8), heartbeat(1, 100, 8)))
    assert link.poll(0.0) == []
    assert link.system == 0


def local() -> socket.socket:
    end = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    end.bind(("127.0.0.1", 0))
    end.settimeout(5.0)
    return end


def test_udpin_replies_only_to_the_vehicle() -> None:
    with local() as vehicle, local() as stranger:
        transport = Datagrams(("127.0.0.1", 0), listens=True)
        transport._socket.settimeout(5.0)  # waits for datagrams in transit
        address = transport._socket.getsockname()
        vehicle.sendto(b"from the vehicle", address)
        assert transport.read() == b"from the vehicle"
        transport.keep()
        stranger.sendto(b"garbage", address)
        assert transport.read() == b"garbage"
        transport.write(b"an answer")
        assert vehicle.recv(100) == b"an answer"
        transport.close()


def test_udp_carries_messages_and_requests() -> None:
    with local() as end:
        transport = Datagrams(end.getsockname(), listens=False)
        link = Link(transport)
        link.poll(0.0)  # sends the first datagram
        _, driver = end.recvfrom(300)
        end.sendto(heartbeat(), driver)
        heard: set[str] = set()
        while "HEARTBEAT" not in heard:  # loopback loses nothing
            heard |= names(link.poll(0.0))
        link.send(FlightOrder(400, (1.0,)))
        wire = Wire()
        while "COMMAND_LONG" not in names(wire.sent):
            wire.write(end.recv(300))
        assert wire.sent[-1].command == 400
        link.close()


def test_a_broken_tcp_connection_is_made_again() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(5.0)
        transport: Any = connect(f"tcp:127.0.0.1:{server.getsockname()[1]}")
        server.accept()[0].close()
        transport._socket.settimeout(5.0)
        assert transport.read() == b""
        assert transport._socket is None
        transport.write(b"lost")
        transport._tried = -1e9  # a second later
        transport.read()
        again, _ = server.accept()
        transport.write(b"here")
        assert again.recv(10) == b"here"
        again.close()
        transport.close()


@pytest.mark.parametrize(
    ("connection", "sentence"),
    [
        ("", "connection '' is not valid: must be like udpin:0.0.0.0:14550"),
        ("udpn:127.0.0.1:14550", "did you mean 'udpin'"),
        ("udpin:14550", "has no host and port"),
        ("udpin:127.0.0.1:99999", "has no host and port"),
        ("tcp:127.0.0.1:1", "can't be opened: Connection refused"),
        ("udpin:127.0.0.1:x", "has no host and port"),
        ("/dev/ttyNOWHERE", "there is no /dev/ttyNOWHERE"),
        ("/dev/null,fast", "'fast' is not a baud rate"),
        ("/dev/null", "can't be opened"),
    ],
)
def test_invalid_connection_is_reported(connection: str, sentence: str) -> None:
    with pytest.raises(InputError, match=sentence) as error:
        connect(connection)
    assert len(error.value.problems) == 1


def test_missing_pymavlink_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    real = builtins.__import__

    def without(name: str, *rest: Any, **more: Any) -> Any:
        if name.startswith("pymavlink"):
            raise ImportError(name)
        return real(name, *rest, **more)

    monkeypatch.setattr(builtins, "__import__", without)
    with pytest.raises(SwarmError, match="pip install pymavlink"):
        Link(Wire())


def test_only_an_unanswered_command_counts_as_a_repetition() -> None:
    wire, autopilot = Wire(heartbeat()), dialect().MAVLink(None, srcSystem=1, srcComponent=1)
    link = Link(wire)
    link.poll(0.0)
    for value in (1.0, 1.0, 1.0, 0.0, 0.0):
        link.send(FlightOrder(ARM, (value,)))
    wire.packets.append(bytes(autopilot.command_ack_encode(ARM, 0).pack(autopilot)))
    link.poll(0.0)
    link.send(FlightOrder(ARM, (0.0,)))
    assert [each.confirmation for each in wire.sent[-6:]] == [0, 1, 2, 0, 1, 0]


def test_fence_download_is_encoded_and_a_ground_stations_is_ignored() -> None:
    autopilot = dialect().MAVLink(None, srcSystem=1, srcComponent=1)
    counts = [bytes(autopilot.mission_count_encode(1, to, to, FENCE).pack(autopilot)) for to in (190, 191)]
    wire = Wire(heartbeat(), *counts)
    link = Link(wire)
    assert [each.count for each in link.poll(0.0)[1:]] == [191]
    for request in (FenceRead(), FenceRead(0), FenceRead(is_last=True)):
        link.send(request)
    names = ("MISSION_REQUEST_LIST", "MISSION_REQUEST_INT", "MISSION_ACK")
    assert [(each.get_type(), each.mission_type) for each in wire.sent[-3:]] == [(name, FENCE) for name in names]


def test_trajectory_setpoint_goes_to_the_vehicles_system_with_all_but_the_yaw() -> None:
    wire = Wire(heartbeat(9))
    link = Link(wire)
    link.poll(0.0)
    link.send(Track((1.0, 2.0, 3.0), (4.0, 5.0, 6.0), (7.0, 8.0, 9.0), 0.5))
    sent = wire.sent[-1]
    assert (sent.target_system, sent.type_mask, sent.yaw_rate) == (9, 0x400, 0.5)
    assert [getattr(sent, kind + axis) for kind in ("", "v", "af") for axis in "xyz"] == list(range(1, 10))
