"""The contents of the reports that robots send to ground stations."""

from __future__ import annotations

from dataclasses import replace
from itertools import count

import numpy as np
import pytest
import shapely
from diagnostic_msgs.msg import DiagnosticStatus
from fakes import RATE, orders

from swarm_consensus.ground_station.relay.packets import PART
from swarm_consensus.motion.excursion import ExcursionPhase
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry, Status, TickInput
from swarm_consensus.ros.conversions import status_from_ros, status_to_ros
from swarm_consensus.ros.reports import LONGEST, compress, expand, status_from_report, status_to_report
from swarm_consensus.safety.territory import ClaimStage, Territory, rings_of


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


@pytest.mark.slow
def test_reports_carry_all_claims_and_the_territories_in_turn() -> None:
    circles = [shapely.Point(37.1 * robot, 11.3 * robot).buffer(9.0, quad_segs=12) for robot in range(100)]
    tick = 36_000_000_000  # of a real clock
    held = tuple(
        Territory(
            robot, robot % 7, ClaimStage.HELD, tick + robot, (1, 2, 3), (1, 2, 3), rings_of(shape), tick + 999, b"\1"
        )
        for robot, shape in enumerate(circles)
    )
    status = Status("moving", *np.zeros((3, 3)), (), (), (), 0, excursion=ExcursionPhase.APART, territories=held)
    status.claims, status.overdue = tuple((each.robot, each.number, each.stage) for each in held), (("r1", "here"),)
    message = status_to_ros(status, 1, RATE, "r0")
    read = status_from_ros(message)
    assert (read.excursion, read.territories, read.overdue) == (status.excursion, held, status.overdue)
    assert message.status[0].level == DiagnosticStatus.WARN
    turns = count()
    reports = [status_to_report(message, True, turns) for _ in held]
    assert max(map(len, reports)) <= 2 * PART  # 100 robots, each with the most corners
    statuses = [status_from_report(report)[0] for report in reports]
    assert {each.claims for each in statuses} == {status.claims}
    assert {territory for each in statuses for territory in each.territories} == set(held)
