"""A tolerance is granted once: slow commands add up to no contact, and a rover that is too near can still leave."""

from __future__ import annotations

import cmath
import math

import numpy as np
import pytest
import shapely
from experiments.rectangles import BLIND, LENGTH, WIDTH
from gated_rover import GatedRover

from swarm_consensus.safety.rules.rovers.body.leaving import are_behind
from swarm_consensus.safety.rules.rovers.body.shape import HEADING_ERROR, NOISE, Travel, corners_at
from swarm_consensus.safety.settings.corridor import ApproachCorridor

DISC = {"kind": "rover", "radius_m": 0.3, "speed_m_s": 0.3, "lag_s": 0.1, "braking_m_s2": 0.4, "scanner": {}}
OPEN = -2.5  # m, x of a place before the aisle
SIDE, END = 0.45, 2.9  # m, of the aisle


def disc_beside_box(gap: float, bearing: float) -> GatedRover:
    """Return a disc in creep mode, with a box that was put down at a `gap` from it, m, in a direction, rad."""
    rover = GatedRover(DISC, OPEN)
    rover.rule.requested = True
    rover.look()
    corners = OPEN + cmath.rect(1.0, bearing) * corners_at((0.2, 0.2), 0.4 + gap, 0.0)
    rover.polygons.append(np.column_stack((corners.real, corners.imag)).tolist())
    return rover


def test_no_way_within_a_travel_approaches_what_is_behind_it() -> None:
    rng, found = np.random.default_rng(0), 0
    for _ in range(200):
        travel, course = Travel(0.1, 0.0, *rng.exponential(0.4, 2)), rng.uniform(-4.0, 4.0)
        offsets = rng.uniform(0.0, 0.5, 20) * np.exp(1j * rng.uniform(0.0, math.tau, 20))
        behind = offsets[are_behind(offsets, course, travel, 0.05)]
        ways = np.exp(1j * (course + np.linspace(-travel.right - HEADING_ERROR, travel.left + HEADING_ERROR, 9)))
        assert ((behind[:, None] / ways).real <= -0.05).all()
        found += len(behind)
    assert found > 0


@pytest.mark.parametrize(("speed", "bearing"), [(0.01, 0.0), (-0.01, 2.5), (0.02, 1.2)])
def test_slow_commands_do_not_take_a_disc_into_what_it_sees(speed: float, bearing: float) -> None:
    rover, gaps = disc_beside_box(0.07, bearing), []
    for _ in range(50):
        rover.look()
        gaps.append(rover.drive(speed, 0.0))
    assert 0.06 <= min(gaps) < 0.068  # the scanner's error and the slip


@pytest.mark.parametrize("bearing", [0.0, 0.6])
def test_a_disc_backs_away_from_what_is_too_near_although_all_that_it_measures_is_noisy(bearing: float) -> None:
    rng, rover, gaps = np.random.default_rng(0), disc_beside_box(0.02, bearing), []
    for _ in range(30):
        rover.look(complex(*rng.normal(0.0, 0.01, 2)), rng.normal(0.0, 0.005), longer=rng.normal(0.0, 0.01, 360))
        rover.rule.momentum.observe(*(rover.response.velocity + rng.normal(0.0, 0.02, 2)), 0.0)
        gaps.append(rover.drive(-0.05, 0.0))
    assert min(gaps) >= 0.02
    assert OPEN - rover.position.real > 0.12  # of the 0.15 m that were commanded


def test_a_disc_turns_towards_what_is_beside_it_only_once_it_has_stopped() -> None:
    rover = disc_beside_box(0.075, 1.4)
    rover.look()
    rover.rule.momentum.note(0.3, 0.0)
    assert rover.rule.blocker(0.0, 2.0) is not None
    for _ in range(10):
        rover.look()
    assert rover.rule.blocker(0.0, 2.0) is None


def test_a_rover_that_backs_out_along_a_station_comes_nearer_to_it_only_once() -> None:
    docked = SIDE - 0.5 * WIDTH  # m, at contact
    rover, depths = GatedRover(BLIND, complex(2.2, docked + 0.02), -0.05), []
    rover.corridor = ApproachCorridor(2.2, docked, 0.0, 2.0)
    for _ in range(50):
        rover.look()
        rover.drive(-0.28, 0.0)
        depths.append(corners_at((LENGTH, WIDTH), rover.position, rover.heading).imag.max() - SIDE)
    # the overrun and the allowance count from its sides, so a corner at a slant of 0.05 rad reaches 5 % deeper
    assert 0.05 < max(depths) <= 1.05 * (0.05 + NOISE)


def test_a_rover_leaves_the_face_of_a_station_however_far_its_position_has_drifted() -> None:
    docked = END - 0.5 * LENGTH
    rover = GatedRover(BLIND, docked + 0.04)
    rover.corridor = ApproachCorridor(docked, 0.0, 0.0, 1.0)
    for drift in (0.0, 0.06):
        rover.look(drift)
        assert rover.rule.blocker(0.1, 0.0) is not None
        assert rover.rule.blocker(-0.1, 0.0) is None


def test_slow_commands_take_a_rover_off_the_floor_of_its_teammates_only_once() -> None:
    rover = GatedRover(BLIND, OPEN)
    rover.rule.follow_site(rover.config, shapely.box(OPEN - 1.0, -1.0, OPEN + 0.001, 1.0))
    rover.rule.requested = True
    rover.look()
    rover.position += 0.01
    rover.heading = 0.5 * math.pi - 0.05
    for _ in range(400):  # each command leads less than 1 mm farther, and all of them 0.04 m
        rover.look()
        rover.drive(0.02, 0.0)
    assert 0.02 < rover.rule.off_floor <= 0.01 + NOISE
    assert rover.rule.blocker(-0.02, 0.0) is None
