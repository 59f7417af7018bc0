"""The ground station: what it signs, and when it re-signs because another station's clock was ahead."""

from __future__ import annotations

from typing import Any

import msgspec
import pytest
from geometry_msgs.msg import PoseStamped
from msgspec import Raw

from swarm_consensus.ground_station.client.requester import AHEAD
from swarm_consensus.ground_station.console import station as console_station
from swarm_consensus.network.frame import Frame, Note, encode, packed
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.network.replay import MemoryMarks
from swarm_consensus.robot.radio.link_security import FrameVerifier
from swarm_consensus.ros.station.ground_station import GroundStation
from swarm_consensus.systems.operators.commands import read_request
from swarm_consensus.systems.operators.order_syntax import order
from swarm_consensus.systems.operators.orders import MAGIC, RULING, OrderReply
from swarm_consensus.systems.operators.roles import Ruling
from swarm_consensus.systems.operators.station import OperatorStation

ADA = PrivateKey(b"a" * 32)


def answer(number: int, newest: int, index: int = 0) -> bytes:
    ruling = msgspec.msgpack.encode(Ruling(index, "ada", "halt", bool(index), ""))
    said = msgspec.msgpack.encode(OrderReply(ADA.public.raw, number, ruling, newest))
    note = packed(Note(RULING, Raw(said)))
    return encode(Frame(0, 1, 1, (0.0,) * 3, (0.0,) * 3, b"", False, (note,)))


def number_of(station: GroundStation) -> int:
    request = read_request(station.requester.packet[len(MAGIC) :])
    assert request is not None
    return request.number


@pytest.mark.parametrize(
    ("ahead", "what", "signs_again"),
    [
        (3_600_000, "resume", True),
        (-5, "halt", False),
        (5, "resume", False),  # ms: signed since at another station, and maybe a halt
        (5, "halt", True),
        (5, "disarm", True),  # a later order, such as a halt for one robot, must not cancel it
        (5, "land", False),  # it would lift a later halt
        (2 * AHEAD, "halt", False),
    ],
)
def test_request_is_re_signed_above_a_station_with_a_fast_clock(
    ros: Any, monkeypatch: pytest.MonkeyPatch, ahead: int, what: str, signs_again: bool
) -> None:
    heard: list[Ruling] = []
    clock = [1.8e9]
    monkeypatch.setattr(console_station.time, "time", lambda: clock[0])
    side = OperatorStation(ADA, "swarm", FrameVerifier(None, b"", MemoryMarks()), order(what))
    station = GroundStation(side, on_ruling=heard.append, enable_rosout=False)
    first = number_of(station)
    clock[0] += 1.0
    station._on_packet(answer(first, first + ahead))
    assert number_of(station) == (max(first + ahead + 1, first + 1000) if signs_again else first)
    assert len(heard) == (not signs_again)
    station._on_packet(answer(number_of(station), number_of(station), index=7))
    assert heard[-1].index == 7
    station.destroy_node()


def test_byzantine_robot_cannot_cause_endless_re_signing(ros: Any) -> None:
    side = OperatorStation(ADA, "swarm", FrameVerifier(None, b"", MemoryMarks()), order("halt"))
    station = GroundStation(side, enable_rosout=False)
    signed = set()
    for _ in range(10):
        number = number_of(station)
        signed.add(number)
        station._on_packet(answer(number, number + 5000))
    assert len(signed) == 2
    station.destroy_node()


def test_goal_outside_the_world_frame_is_not_signed(ros: Any) -> None:
    side = OperatorStation(ADA, "swarm", FrameVerifier(None, b"", MemoryMarks()), None)
    station, goal = GroundStation(side, enable_rosout=False), PoseStamped()
    for frame, number in (("base_link", 0), ("map", 1)):
        goal.header.frame_id = frame
        station._on_goal(goal)
        assert bool(station.requester.number) == number
    station.destroy_node()
