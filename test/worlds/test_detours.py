"""Robots with scanners find their way round obstacles that are not on their map."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import numpy as np
import pytest
import yaml
from open_site import box

from swarm_consensus import Simulation

pytestmark = pytest.mark.slow
SCANNER = {"range_m": 4, "beams": 120, "rate_hz": 4, "thinnest_m": 0.2}
# a pocket that opens to the west, in which a robot that only slides along obstacles stays
POCKET = [box(*corners, known=False, height_m=4) for corners in ((0, -1, 0.2, 1), (-1, 0.8, 0, 1), (-1, -1, 0, -0.8))]


def world(obstacles: list[Any], *trips: Sequence[Any], kind: str = "rover", **changes: Any) -> dict[str, Any]:
    """Return a world with a robot for each pair of start and goal."""
    return {
        "file_version": 1,
        "name": "detours",
        "bounds_m": [[-4, -3], [4, 3]],
        "radio": {"range_m": 20},
        "control": {"rate_hz": 15},
        "vehicles": {"mine": {"kind": kind, "like": kind, "scanner": SCANNER}},
        "obstacles": obstacles,
        "robots": [{"name": f"r{k}", "vehicle": "mine", "position_m": trip[0]} for k, trip in enumerate(trips)],
        "mission": {"behaviour": "go_to", "goals_m": {f"r{k}": trip[1] for k, trip in enumerate(trips)}},
        "duration_s": 40,
    } | changes


def reach(simulation: Simulation, *goals: Sequence[float]) -> set[str]:
    """Run until each robot is at its goal without a contact, and return the status texts on the way."""
    texts: set[str] = set()
    while np.linalg.norm(simulation.state.positions[: len(goals), :2] - goals, axis=1).max() > 0.3:
        assert not simulation.done, texts
        texts |= {status.text for status in simulation.step().status if status is not None}
    assert simulation.verdict().metrics["contacts"] == 0
    return texts


def test_the_pallet_world_fails_without_its_scanner() -> None:
    blind = yaml.safe_load((Path(__file__).parents[2] / "worlds/pallet.yaml").read_text())
    del blind["vehicles"]["lidar_rover"]["scanner"]
    assert Simulation(blind, duration=8).run().metrics["contacts"] > 0


@pytest.mark.release
def test_a_robot_reports_a_closed_door_and_goes_on_when_it_opens() -> None:
    walls = [box(-0.1, -3, 0.1, -0.6), box(-0.1, 0.6, 0.1, 3), box(-0.2, -0.6, 0.2, 0.6, known=False, until_s=10)]
    assert "blocked by scanned obstacle" in reach(Simulation(world(walls, ([-1.2, 0.5], [1.2, 0.5]))), [1.2, 0.5])


def test_a_drone_flies_round_a_pocket() -> None:
    reach(Simulation(world(POCKET, ([-2, 0, 1.5], [1.5, 0]), kind="multirotor")), [1.5, 0])


@pytest.mark.release
def test_an_external_goal_is_reached_round_a_pocket() -> None:
    simulation = Simulation(world(POCKET, ([-2, 0], None), mission={"behaviour": "external"}))
    simulation.step(goals={"r0": [1.5, 0]})
    reach(simulation, [1.5, 0])


@pytest.mark.release
def test_two_robots_pass_each_other_at_an_unknown_door() -> None:
    wall = [box(-0.1, -3, 0.1, 0.2, known=False), box(-0.1, 1.4, 0.1, 3, known=False)]
    reach(Simulation(world(wall, ([-2, 0], [2, 0]), ([2, 0.1], [-2, 0]))), [2, 0], [-2, 0])


@pytest.mark.release
def test_linked_robots_with_different_goals_pass_on_one_side() -> None:
    trips = ([-2, 0.6], [2, 0.5]), ([-2, -0.6], [2, -0.5])
    simulation = Simulation(world([box(-0.4, -1.2, 0.4, 1.2, known=False)], *trips, radio={"range_m": 3}))
    reach(simulation, [2, 0.5], [2, -0.5])


@pytest.mark.release
def test_a_teammates_report_turns_a_robot_away_from_an_aisle_that_it_has_not_seen() -> None:
    shelf, pallet = box(-3, 0.8, 3, 1.2), box(2, -0.8, 2.6, 0.8, known=False)
    trips = ([-5.5, 0], [5, 0]), ([4, -0.2], [4, -0.2])
    simulation = Simulation(world([shelf, pallet], *trips, bounds_m=[[-6, -0.8], [6, 3]]))
    while simulation.state.positions[0, 0] < -2.5 and not simulation.done:  # the pallet is out of its range
        simulation.step()
    assert simulation.state.positions[0, 1] > 1.2
