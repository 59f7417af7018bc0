"""The contents of the reports that robots send to ground stations."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
import pytest
from fakes import RATE, orders

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry, TickInput
from swarm_consensus.ros.conversions import status_to_ros
from swarm_consensus.ros.reports import LONGEST, compress, expand, status_from_report, status_to_report


@pytest.mark.parametrize("flag", [False, True])
def test_a_status_is_the_same_in_a_report_as_on_its_topic(flag: bool) -> None:
    sensed = Odometry(1, np.array([1 / 3, 0.0, 1.0]), np.array([0.0, 0.0, 0.0, 1.0]), np.zeros(3), np.zeros(3))
    status = Agent(orders(count=3)).tick(TickInput(1, sensed, ())).status
    message = status_to_ros(replace(status, mode="stopped", faulty=flag), 1, RATE, "r0")
    read, is_placed = status_from_report(status_to_report(message, flag))
    assert (status_to_ros(read, 1, RATE, "r0"), is_placed) == (message, flag)


@pytest.mark.parametrize("report", [b"", b"\x78", b"text", compress(b"[1]"), compress(b'[true,true,"",{}]')])
def test_a_malformed_report_is_no_status(report: bytes) -> None:
    assert status_from_report(report)[0] is None


def test_expansion_is_bounded() -> None:
    assert len(expand(compress(bytes(100 * LONGEST)))) == LONGEST
