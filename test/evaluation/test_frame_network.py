"""Connectivity by delivered frames, which detects jamming that range and line of sight do not."""

from __future__ import annotations

import numpy as np
import pytest

from swarm_consensus.evaluation.frame_network import FrameNetwork
from swarm_consensus.network.channel import Channel, ChannelModel
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.simulation.record import TickRecord

AGE = 5  # ticks
EACH = [(i, j) for i in range(3) for j in range(3) if i != j]


class Air:
    """Three robots and an antenna, of which some hear each other."""

    def __init__(self) -> None:
        self.events: list[tuple[float, str]] = []
        self.network = FrameNetwork("abc", AGE, lambda time, what: self.events.append((time, what)))
        self.tick = 0

    def pass_(self, pairs: list[tuple[int, int]], ticks: int, alive: tuple[bool, ...] = (True,) * 3) -> None:
        truth = Truth(*np.zeros((4, 3, 3)))
        passed = np.array([*pairs, (3, 0), (1, 3)]).T  # the antenna is number 3
        for _ in range(ticks):
            held, status = (None,) * 3, (None,) * 3
            self.network.look(
                TickRecord(
                    self.tick,
                    self.tick / 10,
                    truth,
                    (),
                    np.zeros((3, 4)),
                    np.array(alive),
                    held,
                    status,
                    {},
                    passed=passed,
                )
            )
            self.tick += 1


def test_a_jammed_robot_is_its_own_component_until_its_frames_arrive_again() -> None:
    air = Air()
    air.pass_(EACH, 10)
    air.pass_([(0, 1), (1, 0)], 10)
    air.pass_(EACH, 10)
    assert air.events == [
        (1.5, "packet loss splits the network into 2 parts, cut off: c"),
        (2.0, "frames connect all robots again"),
    ]
    assert air.network.metrics() == {"heard_share": pytest.approx(25 / 30), "heard_parts_max": 2}
    assert np.array(air.network.series()["heard_parts"]).tolist() == [1] * 15 + [2] * 5 + [1] * 10


def test_a_robot_that_only_receives_is_cut_off() -> None:
    air = Air()
    air.pass_([(0, 1), (1, 0), (0, 2), (1, 2)], 10)
    assert air.network.first == "0.60 s: c"


def test_failed_robots_are_no_component_and_a_restart_has_a_grace_period() -> None:
    air = Air()
    air.pass_([(0, 1), (1, 0)], 20, alive=(True, True, False))
    air.pass_([(0, 1), (1, 0)], AGE)
    assert not air.events
    air.pass_([(0, 1), (1, 0)], AGE)
    assert air.events == [(2.6, "packet loss splits the network into 2 parts, cut off: c")]


def test_the_channel_reports_senders_and_receivers_of_delivered_frames() -> None:
    channel = Channel(ChannelModel(range=1.5, period=0.1), np.random.default_rng(0))
    alive, place = np.ones(3, dtype=bool), np.array([[0.0, 0, 0], [1.0, 0, 0], [2.0, 0, 0]])
    channel.send(0.0, [b"a", b"b", b"c"], place, alive)
    heard = channel.deliver(0.1, np.array([True, True, False]))
    assert sorted(map(tuple, channel.pairs.T.tolist())) == [(0, 1), (1, 0), (2, 1)]
    assert heard == [[b"b"], [b"a", b"c"], []]
    channel.deliver(0.2, alive)
    assert channel.pairs.shape == (2, 0)
