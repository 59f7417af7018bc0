"""The tyre model of a rover, compared with closed-form results."""

from __future__ import annotations

import math

import numpy as np
import pytest

from swarm_consensus.scenario import Radio, Robot, Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.physics import rover
from swarm_consensus.simulation.physics.airframe import GRAVITY
from swarm_consensus.simulation.physics.driving import GRIP, Tyres

STEP = 1 / 240
BUILD = rover.Build()
UPRIGHT = [0.0, 0.0, 0.0, 1.0]


def tyres(speeds: tuple[float, float] = (0.0, 0.0), torque: float = rover.TORQUE) -> Tyres:
    """Return the tyres of a rover that is second in the roster, after a multirotor."""
    scenario = Scenario(
        file_version=1,
        name="test",
        bounds_m=[[-5, -5], [5, 5]],
        radio=Radio(range_m=10.0),
        robots=[
            Robot(vehicle="multirotor", name="d", position_m=[2.0, 0.0, 1.0]),
            Robot(vehicle="rover", name="r", position_m=[0.0, 0.0]),
        ],
        duration_s=1.0,
    )
    found = Tyres(place(scenario, np.random.default_rng(0)), STEP)
    found.drive([1], [speeds], [torque])
    return found


def held(
    wheels: Tyres,
    velocity: tuple[float, float] = (0.0, 0.0),
    turn: float = 0.0,
    height: float = 0.06,
    orientation: list[float] = UPRIGHT,
) -> np.ndarray:
    """Return force and torque on the rover, (6,)."""
    assert wheels.rows == [1]
    state = [0.0, 0.0, height, *orientation, *velocity, 0.0, 0.0, 0.0, turn]
    ((force, torque),) = wheels.wrenches([[0.0] * 13, state])
    return np.array([*force, *torque])


def test_rolling_without_slip_needs_no_force() -> None:
    wheels = tyres((10.0, 10.0))  # 10 rad/s on a radius of 0.05 m
    np.testing.assert_allclose(held(wheels, (0.5, 0.0)), 0.0, atol=1e-12)


def test_a_small_slip_is_removed_in_one_step() -> None:
    left, right = rover.wheel_speeds(0.3, 0.5)
    force = held(tyres((left, right)), (0.299, 0.001), turn=0.49)
    speed = np.array([0.299, 0.001]) + force[:2] * STEP / BUILD.mass
    # the velocity points along the chord of the arc: half the angle turned in the step
    np.testing.assert_allclose(speed, [0.3, 0.3 * 0.5 * STEP / 2], atol=1e-12)
    assert 0.49 + force[5] * STEP / BUILD.inertia[2] == pytest.approx(0.5)


def test_motors_give_no_more_than_their_torque() -> None:
    weak = held(tyres((10.0, 10.0), torque=0.06))
    assert weak[0] == pytest.approx(2 * 0.06 / rover.WHEEL_RADIUS)
    assert weak[4] == pytest.approx(-0.06 * weak[0])  # at the ground, 6 cm below: the front rises


def test_a_tyre_slides_beyond_its_grip() -> None:
    force = held(tyres(), (0.0, 1.0))
    assert force[1] == pytest.approx(-GRIP * BUILD.mass * GRAVITY)


def test_a_caster_takes_load_off_wheels_that_push() -> None:
    force = -held(tyres(torque=9.0), (1.0, 0.0))[0]
    # the tyres' force F, 6 cm below the middle, puts F 6 / 8.5 on the caster 8.5 cm ahead
    load = BUILD.mass * GRAVITY - force * 0.06 / rover.CASTER_AHEAD
    assert force == pytest.approx(GRIP * load)


@pytest.mark.parametrize("height", [0.2, 0.0625])  # the latter on one caster, both wheels just off the ground
def test_tyres_have_no_grip_in_the_air(height: float) -> None:
    np.testing.assert_array_equal(held(tyres((10.0, 10.0)), (0.0, 1.0), height=height), 0.0)


def test_a_tipped_rover_slides_regardless_of_its_wheels() -> None:
    side = [math.sqrt(0.5), 0.0, 0.0, math.sqrt(0.5)]
    np.testing.assert_allclose(held(tyres((10.0, 10.0)), orientation=side), 0.0, atol=1e-12)
    assert held(tyres((10.0, 10.0)), (0.5, 0.0), orientation=side)[0] < 0.0


def test_mass_and_inertia_are_those_of_its_parts() -> None:
    assert BUILD.mass == pytest.approx(1.5 + 2 * 0.1 + 2 * 0.02)
    points = [(0.0, 0.11, 0.1), (0.0, -0.11, 0.1), (0.085, 0.0, 0.02), (-0.085, 0.0, 0.02)]  # m, m, kg
    yaw = 1.5 / 12 * (0.22**2 + 0.18**2) + sum(mass * (x * x + y * y) for x, y, mass in points)
    assert BUILD.inertia[2] == pytest.approx(yaw, rel=0.02)  # beside it wheels have their own
