"""``swarm check``, the planner and the safety filter agree on the width that a robot needs, by ground truth."""

from __future__ import annotations

import cmath
from dataclasses import replace
from typing import Any

import pytest
from experiments.doors import BAND, Door, drawn, is_accepted, outcome

from swarm_consensus import Simulation
from swarm_consensus.robot.messages import Status
from swarm_consensus.safety.reasons import Reason

LIDAR = {"range_m": 3.5, "rate_hz": 5}
TURTLEBOT = {"kind": "rover", "like": "turtlebot", "scanner": LIDAR}
JACKAL = {"kind": "rover", "like": "jackal", "scanner": LIDAR}


@pytest.mark.parametrize(
    ("scanner", "width"),
    [
        (None, 0.70),  # twice the clearance C = 0.25 + 0.08 + 0.02
        ({}, 0.82),  # 2 (C / (1 - g) + e) = 0.812, rounded up, with g = 1 degree and e = 0.05
        ({"beams": 90, "thinnest_m": 0.2}, 0.86),
        ({"beams": 90, "wide_beams": True}, 0.80),  # g = 0
        ([{}, {"error_m": 0.1}], 0.92),
    ],
)
def test_check_prints_the_width_that_the_scanner_leaves(scanner: Any, width: float) -> None:
    assert Door(TURTLEBOT | {"scanner": scanner}, 0.0).needed() == width


@pytest.mark.release_after(2)
@pytest.mark.slow
@pytest.mark.parametrize("known", [True, False])
@pytest.mark.parametrize(("spare", "way"), [(BAND, "door"), (-BAND, "opening")])
def test_a_door_is_passed_or_planned_around(known: bool, spare: float, way: str) -> None:
    assert outcome(Door(JACKAL, spare, known, has_opening=True)) == way


@pytest.mark.release
@pytest.mark.parametrize("seed", range(10))
def test_check_and_the_run_agree_for_random_vehicles_and_scanners(seed: int) -> None:
    assert outcome(drawn(seed), seed) == drawn(seed).expected


@pytest.mark.release
@pytest.mark.parametrize("change", [{"keep_out": True}, {"height_m": 0.1}])
def test_walls_that_no_scanner_sees_need_only_the_clearance(change: dict[str, Any]) -> None:
    door = Door(JACKAL, -0.08)
    world = door.world(door.needed(), door.width())
    assert not is_accepted(world)
    world["obstacles"] = [{"polygon_m": wall["polygon_m"]} | change for wall in world["obstacles"][:2]]
    assert is_accepted(world)
    verdict = Simulation(world | {"duration_s": 12, "expect": {"contacts": 0, "arrived_within_m": 0.3}}).run()
    assert all(each.held for each in verdict.expectations)


def test_check_counts_the_clearance_for_a_line_of_sight() -> None:
    # C is 0.25 + 0.05 + 0.03 + 0.02 = 0.35 m. Where walls block the radio, it is 0.08 + 0.3 + 0.03 + 0.04 = 0.45 m.
    door = Door({"kind": "rover", "like": "turtlebot", "lookahead_m": 0.3, "localisation_m": [0.03, 0]}, 0.0)
    blocking = {"radio": {"range_m": 100, "walls": "block"}}
    assert is_accepted(door.world(0.9, 0.88))
    assert not is_accepted(door.world(0.9, 0.88) | blocking)
    assert is_accepted(door.world(0.9, 0.92) | blocking)


def explored(door: Door, **changes: Any) -> tuple[Status, float]:
    """Return the status in which the first robot ends its exploration, and the greatest x that it has reached, m."""
    needed, farthest = door.needed(), -1.0
    world = door.world(needed, door.width()) | {"mission": {"behaviour": "explore"}} | changes
    with Simulation(world) as simulation:
        while True:
            state = simulation.step()  # raises at the end of the duration
            status, farthest = state.status[0], max(farthest, state.positions[0, 0] - door.shift.real)
            if status is not None and status.reason in (Reason.ARRIVED, Reason.UNREACHABLE) and state.time > 1.0:
                return status, farthest


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("known", [True, pytest.param(False, marks=pytest.mark.slow)])
@pytest.mark.parametrize("spare", [BAND, -BAND, -0.6])
def test_an_explorer_enters_a_room_or_reports_it_as_unreachable(known: bool, spare: float) -> None:
    # With this shift, the cells of the map leave less than the clearance on one side of the door.
    status, farthest = explored(Door(JACKAL, spare, known, jamb=3.0, shift=0.05j))
    assert (farthest > 0.1) == (spare > 0.0)
    assert status.reason is (Reason.ARRIVED if spare > 0.0 else Reason.UNREACHABLE)
    assert status.text.startswith("arrived" if spare > 0.0 else "unexplored space at [")


@pytest.mark.release
@pytest.mark.parametrize("angle", [0.0, 0.4, 0.8, 1.57, 2.7])
def test_an_explorer_passes_an_unmapped_door_of_the_printed_width(angle: float) -> None:
    vehicle = JACKAL | {"localisation_m": [0.05, 0.0], "scanner": {"range_m": 8}}
    door = Door(vehicle, 0.0, known=False, thickness=0.15, turn=cmath.rect(1.0, angle))
    world = door.world(door.needed() + 1.5, door.width()) | {"mission": {"behaviour": "explore"}, "duration_s": 30}
    screen = door.box(2.0, 2.15, -0.8, 0.8)  # the room cannot be explored from the doorway
    world["obstacles"].append({"polygon_m": screen, "known": False})
    with Simulation(world) as simulation:
        while (complex(*simulation.step().positions[0, :2]) / door.turn).real < 0.5:
            assert simulation.state.status[0].reason is not Reason.UNREACHABLE


@pytest.mark.slow
def test_a_rectangular_explorer_enters_an_unmapped_door_that_is_too_narrow_for_its_circle() -> None:
    disc = JACKAL | {"localisation_m": [0.05, 0.0], "scanner": {"range_m": 8}}
    door = Door(disc | {"footprint_m": [0.51, 0.43]}, BAND, known=False, jamb=3.0)
    assert door.width() < 0.85 < Door(disc, 0.0).needed()
    assert explored(door)[1] > 0.1


@pytest.mark.release
def test_a_large_explorer_reports_a_room_whose_unknown_space_only_its_body_fits_into() -> None:
    status, _ = explored(replace(drawn(0), vehicle=JACKAL | {"like": "outdoor_rover"}, spare=-0.048, has_opening=False))
    assert status.reason is Reason.UNREACHABLE


@pytest.mark.slow
def test_an_explorer_without_a_scanner_reports_it_too() -> None:
    robots = [
        {"name": "bot", "vehicle": "mine", "position_m": [-1.0, 0.0]},
        {"name": "base", "vehicle": "mine", "position_m": [-1.5, 1.7]},
    ]
    door = Door(JACKAL | {"scanner": None}, -BAND)
    status, _ = explored(door, robots=robots, mission={"behaviour": "explore", "base": "base"})
    assert status.reason is Reason.UNREACHABLE
