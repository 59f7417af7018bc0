"""Waypoints that are shared, blocked, or reached by the setpoint long before the body."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest

import swarm_consensus as sc
from swarm_consensus.rovers import trip
from swarm_consensus.systems.routes.status import SkippedWaypoints, read

pytestmark = pytest.mark.release


def simulation(robots: dict[str, tuple[str, list[float]]], seconds: float, **keys: Any) -> sc.Simulation:
    world = {
        "file_version": 1,
        "name": "waypoints",
        "bounds_m": [[-8, -8], [20, 20]],
        "radio": {"range_m": 60, "loss": 0.1},
        "control": {"rate_hz": 10, "margin_m": 0.2},
        "robots": [{"name": name, "vehicle": kind, "position_m": place} for name, (kind, place) in robots.items()],
        "duration_s": seconds,
    }
    return sc.Simulation(world | keys, physics="kinematic")


def counts(sim: sc.Simulation) -> tuple[list[int], list[int]]:
    metrics = sim.run().metrics
    return list(metrics["visited"].values()), list(metrics["skipped"].values())


def test_drones_take_turns_at_a_shared_waypoint() -> None:
    """They keep their columns free, so none may try to pass above another."""
    starts = {"n": (0, 3), "e": (3, 0), "s": (0, -3), "w": (-3, 0)}
    routes = {name: [[0, 0], [-x, -y]] for name, (x, y) in starts.items()}
    robots = {name: ("crazyflie", [x, y, 1.5]) for name, (x, y) in starts.items()}
    assert counts(simulation(robots, 28, mission={"behaviour": "go_to", "routes_m": routes})) == ([2] * 4, [0] * 4)


def test_robot_does_not_skip_a_waypoint_at_which_another_takes_its_turn(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(trip, "BLOCKED_S", 2.0)  # 8 s of waiting
    mission = {"behaviour": "go_to", "stay_s": 14, "routes_m": {"a": [[0, 0], [0, 3]], "b": [[0, 0], [0, -3]]}}
    sim = simulation({"a": ("rover", [-1, 0]), "b": ("rover", [2, 0])}, 38, mission=mission)
    visited, skipped = counts(sim)
    assert (min(visited), skipped) == (1, [0, 0])


def test_waypoint_under_a_failed_robot_is_skipped(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(trip, "BLOCKED_S", 2.0)
    robots = {"a": ("rover", [-3, 0]), "b": ("rover", [0, 0]), "c": ("rover", [0, 5])}
    mission = {"behaviour": "go_to", "routes_m": {"a": [[0, 0], [-3, 1]]}, "goals_m": {"b": [0, 0], "c": [0, 5]}}
    assert counts(simulation(robots, 35, mission=mission, faults=[{"robot": "b", "crash_s": 1}])) == ([1], [1])


def test_waypoint_under_a_pallet_is_skipped_and_reported() -> None:
    sim = simulation(
        {"a": ("seeing", [-2, 0])},
        45,
        vehicles={
            "seeing": {"kind": "rover", "like": "rover", "tracking_m": 0.1, "scanner": {"range_m": 5, "beams": 180}}
        },
        obstacles=[{"polygon_m": [[-0.4, -0.4], [0.4, -0.4], [0.4, 0.4], [-0.4, 0.4]], "known": False}],
        mission={"behaviour": "go_to", "routes_m": {"a": [[0, 0], [-2, 1]]}},
    )
    assert counts(sim) == ([1], [1])
    report = sim.state.status[0].report_of(SkippedWaypoints)
    assert report == SkippedWaypoints(1, 0, "blocked by scanned obstacle")
    assert list(read(report.entries())) == [report]


def test_body_of_a_drone_with_inertia_passes_each_corner() -> None:
    corners = np.array([[15.0, 0, 8], [15, 15, 8], [0, 15, 8]])
    mission = {"behaviour": "go_to", "routes_m": {"a": corners.tolist()}}
    sim, nearest = simulation({"a": ("copter_450", [0, 0, 8])}, 30, mission=mission, altitude_m=[2, 20]), np.inf
    while not sim.done:
        nearest = np.minimum(nearest, np.linalg.norm(corners - sim.step().positions[0], axis=1))
    assert np.max(nearest) < trip.ARRIVAL_RADIUS
