"""Robots with scanners finish exploring under the links, and report that they have arrived."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import numpy as np
import pytest
from experiments.exploring import explored

from swarm_consensus import Simulation
from swarm_consensus.errors import InputError
from swarm_consensus.motion.behaviours.common.home import HOME, ROW
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.systems.shared_map.system import SYSTEM


def corridor(length: float, vehicles: list[str], **changes: Any) -> dict[str, Any]:
    """Return a corridor whose far half is hidden behind an unknown wall. Links are 2.5 m long."""
    return {
        "file_version": 1,
        "name": "corridor",
        "bounds_m": [[0, -1.5], [length, 1.5]],
        "vehicles": {"scout": {"kind": "rover", "like": "rover", "scanner": {"range_m": 2.5, "rate_hz": 5}}},
        "obstacles": [{"polygon_m": [[4, -1.5], [4.2, -1.5], [4.2, 0], [4, 0]], "height_m": 1, "known": False}],
        "radio": {"range_m": 3.0, "loss": 0.2},
        "robots": [
            {"name": f"r{index}", "vehicle": vehicle, "position_m": [0.6 + 0.9 * index, 0.7]}
            for index, vehicle in enumerate(vehicles)
        ],
        "mission": {"behaviour": "explore"},
        "expect": {"links_kept": True, "contacts": 0, "explored_share": 0.99},
        "duration_s": 60,
    } | changes


def finished(world: dict[str, Any]) -> Simulation:
    with Simulation(world) as sim:
        while not all(sim.state.time > 1.0 and (s is None or s.reason == Reason.ARRIVED) for s in sim.state.status):
            sim.step()  # raises at the end of the duration
    assert all(each.held for each in sim.verdict().expectations), sim.verdict().expectations
    return sim


@pytest.mark.release
def test_a_robot_without_a_scanner_relays_between_the_base_and_a_scout() -> None:
    sim = finished(corridor(6.5, ["rover", "rover", "scout"], mission={"behaviour": "explore", "base": "r0"}))
    # the scout went beyond the base's radio range, and farther than it is allowed to end
    assert np.ptp(sim.state.positions[:, 0]) < HOME + 3 * ROW < sim.series()["path"][:, 2, 0].max() - 0.6


@pytest.mark.release
def test_the_others_finish_after_a_robot_fails() -> None:
    finished(corridor(8.0, ["scout"] * 3, faults=[{"robot": "r0", "crash_s": 1.5}]))


def test_only_robots_with_scanners_explore_without_a_base_and_they_take_no_sight() -> None:
    with pytest.raises(InputError, match=r"mission\.base is missing"):
        Simulation(corridor(8.0, ["rover"]))
    with pytest.raises(InputError, match=r"mission\.sight_m is 2, but robots with a scanner"):
        Simulation(corridor(8.0, ["scout"], mission={"behaviour": "explore", "sight_m": 2}))


@pytest.mark.parametrize(
    ("scanner", "area"),
    [
        ({}, np.pi),
        ({"field_of_view_rad": np.pi, "heading_rad": 1.0}, np.pi / 2),
        ({"mask_rad": [[0.0, np.pi / 2]]}, 0.75 * np.pi),
        ({"range_m": 50.0}, 4 * 3),  # up to the wall
    ],
)
def test_the_verdict_counts_what_a_scanner_covers(scanner: dict[str, Any], area: float) -> None:
    world = corridor(8.2, ["scout"], duration_s=0.3, mission={"behaviour": "go_to", "goal_m": [2, 0]})
    world["vehicles"]["scout"]["scanner"] = {"range_m": 1.0} | scanner
    world["obstacles"][0]["polygon_m"] = [[4, -1.5], [4.2, -1.5], [4.2, 1.5], [4, 1.5]]
    world["robots"][0]["position_m"] = [2.0, 0.0]
    assert Simulation(world).run().metrics["explored_share"] == pytest.approx(area / (8 * 3), rel=0.03)


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seed", range(10))
def test_a_team_goes_on_or_says_why_not_when_its_planner_and_another_robot_fail(seed: int) -> None:
    assert explored(seed).problems == ()


@pytest.mark.slow
def test_the_report_tells_who_saw_what_and_where_the_seconds_went(tmp_path: Path) -> None:
    with Simulation(corridor(8.0, ["scout"] * 2, duration_s=6, expect={})) as sim:
        metrics = sim.run().metrics
        page = (sim.save(tmp_path / "run").folder / "report.html").read_text(encoding="utf-8")
        first_seen = sim.series()["first_seen"]
    behind, ahead = metrics["explorers"]
    assert behind["first_seen_share"] + ahead["first_seen_share"] == pytest.approx(metrics["explored_share"], abs=1e-3)
    assert first_seen[first_seen[:, 2] == 0, 0].mean() < first_seen[first_seen[:, 2] == 1, 0].mean()
    assert sum(ahead["seconds"].values()) == pytest.approx(6.0, abs=0.3)  # each use is rounded to 0.1 s
    assert ahead["seconds"]["discovering"] > 3.0
    assert "Who saw what first" in page
    assert "Exploration, in seconds" in page


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({"radio": {"range_m": 30, "wall_loss_db": 7}}, "17.1 m through 1 and 9.8 m through 2 discovered walls"),
        ({"radio": {"range_m": 30, "wall_loss_db": 7}}, "about 1.5 times as fast as one"),
        ({"radio": {"range_m": 8, "walls": "block"}}, "hardly faster than one; rovers that scan a full turn"),
        ({"radio": {"range_m": 30}}, "also through walls, so four robots are about twice as fast"),
    ],
)
def test_check_says_what_a_radio_lets_a_team_gain(changes: dict[str, Any], expected: str) -> None:
    (line,) = SYSTEM.forecasts(parse_values(corridor(8.0, ["scout"] * 2, **changes)))
    assert expected in line  # the ranges through walls, less 0.1 m and twice the reach of 0.18 m
