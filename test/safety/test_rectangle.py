"""S16: whatever is commanded, a rectangular rover touches no wall."""

from __future__ import annotations

import cmath
import math
from dataclasses import replace
from typing import Any

import numpy as np
import pytest
import shapely
from experiments.rectangles import AMR, BLIND, LENGTH, WIDTH, NarrowSite, driven
from gated_rover import PERIOD, STEP, GatedRover

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry, TickInput, VelocityCommand
from swarm_consensus.robot.tracking.odometry_checks import DEADMAN_S
from swarm_consensus.safety.limits import UNSEEN
from swarm_consensus.safety.rules.rovers.body.momentum import Momentum
from swarm_consensus.safety.rules.rovers.body.shape import HEADING_ERROR, NOISE, BodyShape, Travel, corners_at
from swarm_consensus.safety.rules.rovers.rule import RoverRule
from swarm_consensus.safety.rules.scans.outline import SCAN
from swarm_consensus.safety.settings.corridor import ApproachCorridor
from swarm_consensus.simulation.physics.inertia import RoverResponse

FOOTPRINT = (LENGTH, WIDTH)  # m


def test_the_sweep_contains_the_body_for_any_order_of_driving_and_turning() -> None:
    rng, shape = np.random.default_rng(0), BodyShape(GatedRover().config.vehicle)
    for _ in range(150):
        travel, heading = Travel(*rng.exponential(0.6, 4) * rng.integers(2, size=4)), rng.uniform(-4.0, 4.0)
        hulls, beyond, *_ = shape.swept(0j, heading, travel)
        headings = heading - travel.right + (travel.left + travel.right) * rng.beta(0.5, 0.5, 6)
        ways = rng.permutation(np.outer((travel.forward, -travel.backward), rng.dirichlet([0.3] * 3)).ravel())
        centres = np.cumsum(ways * np.exp(1j * (headings + HEADING_ERROR)))
        corners = np.array([corners_at(FOOTPRINT, *pose) for pose in zip(centres, headings[::-1], strict=True)])
        points = corners + np.linspace(0.0, 1.0, 5)[:, None, None] * (np.roll(corners, 1, axis=1) - corners)
        outside = shapely.distance(shapely.union_all(hulls), shapely.points(points.real, points.imag))
        assert outside.max() <= beyond + 1e-9


@pytest.mark.parametrize("is_measured", [True, False])
def test_a_vehicle_whose_node_dies_stays_within_the_travel_of_its_last_command(is_measured: bool) -> None:
    rng, vehicle = np.random.default_rng(0), GatedRover().config.vehicle
    for _ in range(100):
        momentum, response = Momentum(vehicle, PERIOD), RoverResponse(vehicle, STEP)
        *earlier, last = (rng.integers(-1, 2, (3, 2)) * (0.3, 1.0)).repeat((8, rng.integers(4), 1), axis=0).tolist()
        for command in earlier:
            momentum.observe(*response.velocity, 0.0)
            momentum.note(*command)
            for _ in range(round(PERIOD / STEP)):
                response.advance(*command)
        momentum.observe(*(response.velocity if is_measured else (0.0, math.nan)), 0.0)
        held = round((PERIOD + vehicle.silence) / STEP)
        steps = np.array([response.advance(*(last if step < held else (0.0, 0.0))) for step in range(150)])
        travelled = np.column_stack((steps.clip(0.0).sum(axis=0), (-steps).clip(0.0).sum(axis=0))).ravel()
        assert (travelled <= np.array(momentum.travel(*last)) + 1e-6).all()


def test_a_command_that_has_not_taken_effect_counts_as_momentum() -> None:
    rover = GatedRover()
    rover.look()
    assert rover.gate.let_through((0.3, 0.0, 0.0), 0.0, rover.tick) == 1.0
    rover.look()
    assert rover.rule.momentum.travel(0.0, 0.0).forward == rover.config.vehicle.stopping(0.3)


def test_a_robot_that_restarts_in_an_aisle_lets_no_controller_spin_it() -> None:
    agent = Agent(replace(GatedRover().config, start=None))
    for tick in range(10):
        odometry = Odometry(tick, np.array((1.5, 0.0, 0.2)), np.array((0.0, 0.0, 0.0, 1.0)), np.zeros(3), np.zeros(3))
        agent.tick(TickInput(tick, odometry, ()))
    assert 0.0 < agent.gated(VelocityCommand(np.zeros(3), 1.0), 9).yaw_rate <= 0.25
    assert agent.gated(VelocityCommand(np.array((1.0, 0.0, 0.0)), 0.0), 9).linear[0] == pytest.approx(0.3)
    momentum = agent.parts.shield.filter.get(RoverRule).body.momentum
    assert momentum.travel(0.0, 0.0).forward == pytest.approx(agent.config.vehicle.stopping(0.3))


def test_a_robot_in_an_aisle_does_not_turn_to_relocalise_when_its_pose_jumps_into_the_open() -> None:
    agent = Agent(replace(GatedRover().config, start=None))
    for tick in range(25):
        position = np.array((0.2 if tick < 10 else -1.0, 0.0, 0.2))
        odometry = Odometry(tick, position, np.array((0.0, 0.0, 0.0, 1.0)), np.zeros(3), np.zeros(3))
        command = agent.tick(TickInput(tick, odometry, ())).command
        assert tick < 10 or command.yaw_rate == 0.0


def test_creep_mode_lasts_while_the_walls_are_in_a_blind_sector() -> None:
    rover = GatedRover(BLIND | {"scanner": {"field_of_view_rad": 3.2}}, 0.3, math.pi)
    rover.look()
    rover.position = -0.2
    rover.look()
    assert rover.rule.creeps


@pytest.mark.parametrize("age", [0.1, 0.3, DEADMAN_S])
def test_the_travel_covers_every_command_that_old_odometry_cannot_show(age: float) -> None:
    vehicle = replace(GatedRover().config.vehicle, lag=0.02, braking=10.0)  # it settles within one tick
    momentum, response = Momentum(vehicle, 0.05), RoverResponse(vehicle, 0.05)
    way = 0.0
    for tick in range(round(age / 0.05)):
        momentum.observe(0.0, 0.0, 0.05 * tick)  # the same measurement, of the vehicle at rest
        momentum.note(0.3 * (tick < 2), 0.0)
        way += response.advance(0.3 * (tick < 2), 0.0)[0]
    momentum.observe(0.0, 0.0, age)
    assert 0.0 < way <= momentum.travel(0.0, 0.0).forward


def test_a_second_command_in_a_tick_does_not_erase_the_first() -> None:
    momentum = Momentum(vehicle := GatedRover().config.vehicle, PERIOD)
    momentum.note(0.3, 0.0)
    momentum.note(0.0, 0.0)
    momentum.observe(0.0, 0.0, 0.0)
    assert momentum.travel(0.0, 0.0).forward == vehicle.stopping(0.3)


def test_old_odometry_adds_the_way_since_it_was_measured() -> None:
    momentum = Momentum(GatedRover().config.vehicle, PERIOD)
    momentum.observe(0.3, 0.0, 0.2)
    assert momentum.travel(0.0, 0.0).forward == pytest.approx(0.2 * 0.3 + 0.2 * 0.3 + 0.3**2 / 2.0)  # age, lag, braking


@pytest.mark.parametrize("side", [1.0, -1.0])
def test_a_slow_turn_ends_before_a_mapped_wall_although_all_errors_hide_it(side: float) -> None:
    rover, gaps = GatedRover(BLIND, 1.5 + 0.13j * side), []
    for _ in range(60):
        rover.look(-1j * side * (0.03 + NOISE), -side * HEADING_ERROR)
        gaps.append(rover.drive(0.0, 0.02 * side))
    assert 0.01 <= min(gaps) < 0.02  # what is left is the allowance for slip


def test_a_rover_stops_before_a_wall_that_its_last_scan_has_placed_too_far() -> None:
    rover, gaps = GatedRover(AMR, 2.2), []
    rover.look(longer=0.05)
    for _ in range(60):
        rover.look(-0.03, scans=False)
        gaps.append(rover.drive(0.08, 0.0))
    assert rover.rule.shape.sway < min(gaps) < 0.06


def test_in_a_corridor_a_rover_keeps_its_whole_margin_from_what_is_not_the_station() -> None:
    rover, gaps = GatedRover(AMR, 2.2), []
    rover.corridor = ApproachCorridor(2.45, 0.0, 0.0, 1.0)  # to the end of the aisle, which is not on the map
    rover.look(longer=0.05)
    for _ in range(60):
        rover.look(-0.03, scans=False)
        gaps.append(rover.drive(0.08, 0.0))
    assert rover.rule.shape.sway < min(gaps) < 0.06


def test_in_a_corridor_a_rover_keeps_its_margin_from_a_mapped_wall_that_is_not_the_station() -> None:
    rover, gaps = GatedRover(BLIND, -1.5 + 0.5j), []
    rover.corridor = ApproachCorridor(-4.55, 0.5, math.pi, 3.0)  # to the outer wall behind it
    for _ in range(90):
        rover.look(-0.03 - NOISE)
        gaps.append(rover.drive(0.3, 0.0))
    assert 0.01 < min(gaps) < 0.08


@pytest.mark.slow
@pytest.mark.release_after(2)
@pytest.mark.parametrize("seed", range(40))
def test_no_commands_errors_or_deaths_of_the_node_lead_to_a_contact(seed: int) -> None:
    rng, rover, gaps = np.random.default_rng(seed), GatedRover((BLIND, AMR)[seed % 2], 2.0), []
    error = cmath.rect(0.03, rng.uniform(0.0, math.tau)), HEADING_ERROR * rng.choice([-1.0, 1.0])
    for command in (rng.choice([-1.0, -0.1, 0.0, 0.1, 1.0], (15, 2)) + np.array((0.05, 0.0))).tolist():
        for _ in range(rng.integers(1, 15)):
            rover.rule.requested = True
            rover.look(*error, scans=rng.random() < 0.7)
            gaps.append(rover.drive(*command, PERIOD + 0.5 * (rng.random() < 0.3)))
    assert 0.0 < min(gaps) < 0.15  # it starts 0.16 m from the sides


def test_a_rover_reverses_only_over_floor_that_it_has_seen() -> None:
    rover = GatedRover(BLIND | {"scanner": {"field_of_view_rad": 3.5}}, 0.8)
    rover.look(scans=False)
    assert rover.rule.blocker(0.1, 0.0) is UNSEEN
    rover.look()
    assert rover.rule.blocker(-0.08, 0.0) is UNSEEN  # 0.07 m until it stands; 0.05 m beyond the margin are presumed
    for _ in range(30):
        rover.drive(0.3, 0.0)
        rover.look()
    assert rover.rule.blocker(-0.3, 0.0) is None
    rover.rule.note_jump()
    rover.look()
    assert rover.rule.blocker(-0.3, 0.0) is UNSEEN


def test_something_that_is_put_on_free_floor_stops_the_rover() -> None:
    rover = GatedRover(AMR)
    rover.look()
    assert rover.rule.blocker(0.3, 0.0) is None
    rover.polygons.append(rover.site.polygon(2.2, -0.1, 2.3, 0.1))
    rover.look()
    assert rover.rule.blocker(0.3, 0.0) is SCAN


@pytest.mark.parametrize("vehicle", [BLIND, AMR])
def test_creep_mode_lasts_until_the_circle_fits_and_follows_every_placement(vehicle: dict[str, Any]) -> None:
    rover = GatedRover(vehicle, -0.4)  # 0.60 m from the corners of the mouth; the circle needs 0.68 m
    rover.look()
    assert rover.rule.creeps
    rover.position = -0.8
    rover.look()
    assert rover.rule.share(0.0, 9.0) == 1.0
    rover.position = 1.5
    rover.rule.note_placement()
    rover.look()
    assert rover.rule.share(0.0, 9.0) == 0.0


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seed", range(18))
def test_a_hostile_joystick_and_restarts_in_an_opening_cause_no_contact(seed: int) -> None:
    site = NarrowSite(("door", "aisle", "beside a wall")[seed % 3], seed, known=seed % 2 == 0)
    run = driven(site.hostile(BLIND if site.known else AMR), seed, driver=site.joystick())
    assert run.contacts == 0
    assert 0.0 < run.gap < 0.155
