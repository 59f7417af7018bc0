"""The preflight check of scanners, from messages to the robot's status and the report."""

from __future__ import annotations

import math
import re
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import numpy as np
import pytest
import yaml
from fakes import orders
from rich.console import Console
from scan_rig import ScanRig, laser
from test_preflight_probe import STAMPED, Graphed, computer  # noqa: F401 - an automatic fixture

from swarm_consensus.ground_station.preflight.checks import Problem, problems
from swarm_consensus.ground_station.preflight.readiness import Readiness, decode, encode
from swarm_consensus.ground_station.preflight.report import page
from swarm_consensus.robot.agent import Agent
from swarm_consensus.ros.robot.preflight_probe import PreflightProbe
from swarm_consensus.ros.robot.robot_parameters import RobotParameters
from swarm_consensus.safety.vehicle import ScannerModel

MODEL = ScannerModel()


def check(
    message: Callable[[float], Any], model: ScannerModel = MODEL, period: float = 0.1
) -> tuple[Readiness, list[Problem]]:
    """Publish two messages or more, and return what the operator's computer makes of the measurements."""
    rig = ScanRig(model).run(0.5)
    rig.source.scans.measure(True)
    for _ in range(3):
        rig.node.hear("scan", message(rig.now))
        rig.run(period)
    measured = decode(encode(Readiness("r0", "", "", "", scanners=rig.source.scans.measured())))
    assert measured is not None
    return measured, [
        each for each in problems(measured, replace(orders(), vehicle=rig.vehicle)) if each.check == "scanner"
    ]


def test_healthy_scanner_passes_and_has_a_column() -> None:
    measured, found = check(lambda now: laser(time=now - 0.05))
    assert found == []
    console = Console(width=120, record=True)
    console.print(page({"r0": measured}, {"r0": []}, {})[0])
    assert re.search(r"scanner.*\n.* 10 Hz", console.export_text())


@pytest.mark.parametrize(
    ("message", "period", "words", "red"),
    [
        (lambda _: laser(), 0.1, "no LaserScan on scan: start", True),  # one message, repeated
        (lambda now: laser(time=now, frame="laser"), 0.1, "scan is unusable: it is in frame 'laser'", True),
        (lambda now: laser(time=now - 0.35), 0.2, "5.0 Hz with a latency of 0.35 s, so its age reaches 0.55 s", True),
        (lambda now: laser(time=now), 0.2, "arrives at 5.0 Hz, but rate_hz is 10", False),
        (lambda now: laser([2.0] * 180, now, angle_max=math.pi), 0.1, "covers 3.14 rad of field_of_view_rad", True),
        (lambda now: laser([2.0] * 90, now, angle_increment=math.tau / 90), 0.1, "has 90 beams", False),
        (lambda now: laser([2.0, 0.0] * 180, now), 0.1, "has 50% invalid beams", False),
    ],
)
def test_each_difference_from_the_world_file_is_named(message: Any, period: float, words: str, red: bool) -> None:
    (problem,) = check(message, period=period)[1]
    assert words in problem.text
    assert problem.red is red


def test_mounting_pose_is_compared_with_the_world_file() -> None:
    model = replace(MODEL, position=(0.1, 0.0), heading=math.pi, field_of_view=math.pi, beams=180)
    ahead = {"angle_min": -math.pi / 2, "angle_max": math.pi / 2}
    assert check(lambda now: laser([2.0] * 181, now, "r0/scan", **ahead), model)[1] == []
    view, position = check(lambda now: laser([2.0] * 181, now, **ahead), model)[1]
    assert "covers 0.02 rad" in view.text
    assert "is at [0.00, 0.00], but position_m is [0.1, 0]" in position.text


def test_suggested_mask_removes_the_returns_on_the_body() -> None:
    model = replace(MODEL, position=(0.1, 0.0), mask=((1.0, 1.1),))
    ranges = np.full(360, 2.0)
    ranges[58:63], ranges[175:186], ranges[300] = 0.1, 0.25, -math.inf  # masked; a post behind; a cable
    ranges[0] = 0.25  # as near as the post, but outside the body
    (problem,) = check(lambda now: laser(ranges, now, "r0/scan"), model)[1]
    mask = yaml.safe_load(problem.text.partition("mask_rad:")[2])
    assert mask == [[1.0, 1.1], [-3.14, -3.04], [-1.06, -1.03], [3.04, 3.16]]
    assert check(lambda now: laser(ranges, now, "r0/scan"), replace(model, mask=tuple(mask)))[1] == []


def test_robot_waits_until_its_scanner_passes(tmp_path: Path) -> None:
    (tmp_path / "world.yaml").touch()
    rig, node = ScanRig(), Graphed()
    node.takes, node.clock = [STAMPED], rig.node.clock
    agent, parameters = (
        Agent(replace(orders(kind="rover"), vehicle=rig.vehicle)),
        RobotParameters(tmp_path / "world.yaml", "r0"),
    )
    probe = PreflightProbe(node, agent, parameters, node.clock, scans=rig.source.scans)

    def status_after(steps: int, distance: float | None) -> str:
        for _ in range(steps):
            node.hear("odom", rig.run(0.1).odometry())
            if distance is not None:
                rig.node.hear("scan", laser([distance] * 5 + [2.0] * 355, rig.now))
        probe.look()
        return agent.unready

    assert status_after(31, None).startswith("no LaserScan on scan")
    assert status_after(3, 0.15).startswith("scan has returns on the robot itself")
    assert status_after(5, 2.0) == ""
    assert rig.source.scans.measured() == ()
