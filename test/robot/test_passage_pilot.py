"""A rectangular rover gets through the passages that ``swarm check`` promises."""

from __future__ import annotations

import math
from typing import Any

import pytest
from experiments.docking import dock, station_world
from experiments.rectangles import AMR, BLIND, FRONT, LAYOUTS, NarrowSite, driven, explores

from swarm_consensus.run.api.simulation import Simulation

pytestmark = pytest.mark.slow
JACKAL = {"kind": "rover", "like": "jackal"}


def assert_arrives(world: dict[str, Any], seed: int = 0) -> None:
    run = driven(world, seed)
    assert run.time < math.inf
    assert run.gap > 0.0
    assert run.contacts == 0


@pytest.mark.release_after(1)
@pytest.mark.parametrize("layout", LAYOUTS)
def test_a_rover_passes_a_mapped_opening_of_90_cm(layout: str) -> None:
    assert_arrives(NarrowSite(layout).world(BLIND))


@pytest.mark.release_after(1)
@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.parametrize("vehicle", [AMR, FRONT])
def test_a_rover_passes_an_opening_that_only_its_scanner_shows(vehicle: dict[str, Any], layout: str) -> None:
    assert_arrives(NarrowSite(layout, 1, known=False).world(vehicle), 1)


@pytest.mark.release_after(2)
@pytest.mark.parametrize(("place", "heading"), [(0.02j, 3.2), (-0.57 + 2j, 0.0), (-0.42 + 2j, 1.57), (0.02j, -0.05)])
@pytest.mark.parametrize("vehicle", [BLIND, AMR])
def test_a_rover_goes_on_after_a_restart_where_it_cannot_turn(
    vehicle: dict[str, Any], place: complex, heading: float
) -> None:
    assert_arrives(NarrowSite("door").restart(place, heading, vehicle))


def test_a_joystick_drives_a_rover_through_a_door() -> None:
    site = NarrowSite("door")
    site.turn, site.heading, site.start = 1.0, 0.0, -1.5
    with Simulation(site.world(BLIND) | {"mission": {"behaviour": "external"}, "duration_s": 20}) as simulation:
        while not simulation.done and simulation.state.positions[0, 0] < 2.0:
            simulation.step(commands=[[1.0, 0.0, 0.0, 0.0]])
        assert simulation.state.velocities[0, 0] > 0.6  # twice its speed in the door


@pytest.mark.release
@pytest.mark.parametrize("seed", range(9))
def test_rovers_change_sides_through_one_opening(seed: int) -> None:
    site = NarrowSite(("door", "aisle", "automatic door")[seed % 3], seed)
    assert_arrives(site.traffic(2 + seed // 3, BLIND), seed)


@pytest.mark.release
def test_one_of_two_rovers_that_meet_in_an_aisle_backs_out() -> None:
    site = NarrowSite("aisle")
    (west,), (east,) = site.restart(0.5, 0.0)["faults"], site.restart(2.5, math.pi)["faults"]
    assert_arrives(site.traffic(2, BLIND) | {"faults": [west, east | {"robot": "b"}]})


@pytest.mark.release_after(1)
@pytest.mark.parametrize("vehicle", [BLIND, FRONT])
def test_a_rover_docks_in_a_bay_and_reverses_out(vehicle: dict[str, Any]) -> None:
    bay = [[-0.6, -0.3], [-0.46, -0.3], [-0.46, 0.6], [0.46, 0.6], [0.46, -0.3], [0.6, -0.3], [0.6, 1], [-0.6, 1]]
    walls = [bay, *[[[-4, y], [4, y], [4, y + 0.1], [-4, y + 0.1]] for y in (-4.1, 4.0)]]
    world = station_world("cart", 0, within_m=0.05, approach_m=1.2) | {"vehicles": {"mine": vehicle}}
    world |= {"obstacles": [{"polygon_m": each} for each in walls], "control": {"rate_hz": 10}}
    arrival, _, held = dock(world, "kinematic")
    assert arrival.distance < 0.05
    assert held


@pytest.mark.release
@pytest.mark.parametrize(
    ("vehicle", "width"),
    [  # both Jackals are promised 0.91 m
        (AMR, 0.9),
        (JACKAL | {"localisation_m": [0.05, 0.0]}, 1.0),
        (JACKAL | {"creep_tracking_m": 0.045, "scanner": {}}, 1.0),
    ],
)
def test_an_explorer_passes_a_door_that_is_wide_enough(vehicle: dict[str, Any], width: float) -> None:
    assert explores(NarrowSite("door", 0, width, known="scanner" not in vehicle), vehicle)
