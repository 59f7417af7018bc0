"""The status of a robot that has arrived, waits or is blocked."""

from __future__ import annotations

import io
from typing import Any

import numpy as np
import pytest
from rich.console import Console
from robot.recovery_rig import RATE, Rig, world

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.motion.behaviour import PreferredVelocity
from swarm_consensus.robot.intents import Intent
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.planning.progress_monitor import BLOCKED_S, ProgressMonitor
from swarm_consensus.run.progress import ProgressLine
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.reasons import Reason

EAST = PreferredVelocity(np.array([0.5, 0.0, 0.0]), arrived=False)
WALL = Limit("obstacle", name="obstacle 1")


def new_monitor(config: Any) -> ProgressMonitor:
    return ProgressMonitor(config, PathPlanner(config, 0.3))


@pytest.mark.slow
def test_robots_that_share_a_door_report_waiting_and_then_arrived() -> None:
    door = [[[0, -5], [0.2, -5], [0.2, -0.5], [0, -0.5]], [[0, 0.5], [0.2, 0.5], [0.2, 5], [0, 5]]]
    rig = Rig(world("rover", {(-1, 0.6): (2, 1), (-1, -0.6): (2, -1)}, door))
    assert rig.run(30.0, until=lambda: rig.arrived)
    said = {(status.reason, status.detail, status.text) for statuses in rig.statuses for status in statuses}
    assert said & {(Reason.WAITING, name, f"waiting for {name}") for name in ("r0", "r1")}
    assert {(status.text, status.mode) for status in rig.statuses[-1]} == {("arrived", "moving")}
    assert rig.places == pytest.approx(np.array([(2, 1), (2, -1)]), abs=0.35)


@pytest.mark.slow
def test_robot_that_a_link_holds_back_names_it() -> None:
    rig = Rig(world("rover", {(0, 0): (7, 1), (1, 0): (8, 0)}, radio=3.0))
    rig.agents[0].halt()
    simulation, printed = rig.simulation, io.StringIO()
    monitor = Monitor(simulation.scenario, simulation.robots, substeps=rig.world.substeps)
    simulation.observers += [monitor, ProgressLine(monitor, Console(file=printed))]
    rig.run(12.0)
    assert printed.getvalue().endswith("alive 2   blocked 1\n")  # the line at 10 s
    assert rig.statuses[-1][1].reason is Reason.BLOCKED
    assert rig.statuses[-1][1].text == "blocked by link r0"


@pytest.mark.parametrize(
    ("active", "detail"),
    [((Limit("speed"), WALL), "obstacle 1"), ((WALL, Limit("near", 1)), "r1"), ((Limit("link", 1),), "link r1")],
)
def test_blocked_is_reported_after_some_seconds_and_ends_with_progress(orders: Any, active: Any, detail: str) -> None:
    monitor, reports = new_monitor(orders()), []
    for tick in range(round((BLOCKED_S + 1.0) * RATE)):
        monitor.update(EAST, (0.0, 0.1 * (tick % 2), 1.0), active, Intent())  # sidestepping is not progress
        reports.append(monitor.report())
    assert set(reports[: round(BLOCKED_S * RATE) - 1]) == {(Reason.NONE, "")}
    assert reports[-1] == (Reason.BLOCKED, detail)
    monitor.update(EAST, (0.4, 0.0, 1.0), active, Intent())
    assert monitor.report() == (Reason.NONE, "")


def test_robot_that_slides_along_a_wall_or_oscillates_by_itself_is_not_blocked(orders: Any) -> None:
    slides, hovers = new_monitor(orders()), new_monitor(orders())
    for tick in range(20 * RATE):
        slides.update(EAST, (0.0, 0.1 * tick / RATE, 1.0), (WALL,), Intent())
        hovers.update(PreferredVelocity(EAST.velocity * (-1) ** tick, arrived=False), (0.0, 0.0, 1.0), (), Intent())
        assert slides.report() == hovers.report() == (Reason.NONE, "")
