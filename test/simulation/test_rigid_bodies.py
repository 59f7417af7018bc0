"""The rigid-body worlds, compared with closed-form physics."""

from __future__ import annotations

import math
from typing import Protocol

import numpy as np
import pytest
from engines import BULLET, MUJOCO, build

from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.scenario import Obstacle, Radio, Robot, Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.physics import airframe, rover
from swarm_consensus.simulation.physics.airframe import GRAVITY as G
from swarm_consensus.simulation.physics.driving import Drive
from swarm_consensus.simulation.physics.multirotor import MultirotorControl
from swarm_consensus.simulation.physics.rigid import RigidWorld

ROVER = rover.Build()
UPRIGHT = [0.0, 0.0, 0.0, 1.0]


class Build(Protocol):
    def __call__(self, *robots: Robot, obstacles: tuple[Obstacle, ...] = ()) -> RigidWorld: ...


@pytest.fixture(params=[BULLET, MUJOCO])
def world(request: pytest.FixtureRequest) -> Build:
    def world(*robots: Robot, obstacles: tuple[Obstacle, ...] = ()) -> RigidWorld:
        scenario = Scenario(
            file_version=1,
            name="test",
            bounds_m=[[-50, -50], [50, 50]],
            altitude_m=(0.3, 40.0),
            radio=Radio(range_m=100.0),
            robots=list(robots),
            obstacles=list(obstacles),
            duration_s=10.0,
        )
        return build(request.param, scenario, place(scenario, np.random.default_rng(0)))

    return world


def drone(name: str = "d", x: float = 0.0, y: float = 0.0, z: float = 1.0) -> Robot:
    return Robot(vehicle="multirotor", name=name, position_m=[x, y, z])


def car(name: str = "r", x: float = 0.0, y: float = 0.0, heading: float = 0.0) -> Robot:
    return Robot(vehicle="rover", name=name, position_m=[x, y], heading_rad=heading)


def drive(here: RigidWorld, commands: list[list[float]], seconds: float) -> np.ndarray:
    """Hold commands and return the true positions after every physics step, (steps, n, 3)."""
    return np.concatenate([here.step(np.array(commands, dtype=float)) for _ in range(round(seconds * 20))])


STILL = [0.0, 0.0, 0.0, 0.0]


def test_a_hovering_multirotor_holds_its_position(world: Build) -> None:
    here = world(drone())
    drive(here, [STILL], 3.0)
    np.testing.assert_allclose(here.truth().position[0], [0.0, 0.0, 1.0], atol=0.01)
    assert np.linalg.norm(here.truth().velocity[0]) < 1e-3


def test_hover_thrust_is_the_weight() -> None:
    control = MultirotorControl(0.0, 1 / 240, airframe.DEFAULT)
    force, torque = control.wrench([0.0, 0.0, 1.0, *UPRIGHT, *[0.0] * 6])
    np.testing.assert_allclose(force, [0.0, 0.0, airframe.MASS * G], rtol=1e-12)
    np.testing.assert_allclose(torque, 0.0, atol=1e-15)


def test_an_unpowered_multirotor_falls_freely(world: Build) -> None:
    here = world(drone(z=30.0))
    here.set_power(0, on=False)
    fallen = drive(here, [STILL], 1.0)
    # no rotor turns, so there is no drag either: after n steps of semi-implicit Euler z = z0 - g h^2 n (n + 1) / 2
    steps = 240
    assert fallen[-1, 0, 2] == pytest.approx(30.0 - G * steps * (steps + 1) / 2 / 240**2, abs=1e-6)
    assert here.truth().velocity[0, 2] == pytest.approx(-G, abs=1e-6)


def test_drag_at_a_speed_is_that_of_the_identified_model() -> None:
    control = MultirotorControl(0.0, 1 / 240, airframe.DEFAULT)
    control.command(2.0, 0.0, 0.0, 0.0)
    # at the commanded speed only the weight is to be carried: four rotors at sqrt(m g / 4 k)
    force, _ = control.wrench([0.0, 0.0, 1.0, *UPRIGHT, 2.0, *[0.0] * 5])
    speed = math.sqrt(airframe.MASS * G / 4 / airframe.THRUST)
    assert force[0] == pytest.approx(-airframe.DRAG[0] * 4 * speed * 2.0, rel=1e-9)
    assert speed * 60 / (2 * math.pi) == pytest.approx(14468, rel=1e-3)  # rpm, as published for hover


def test_a_velocity_is_reached_soon_and_kept(world: Build) -> None:
    wishes = np.array([[1.0, 0.0, 0.0], [0.0, -0.8, 0.0], [0.0, 0.0, 0.7], [0.5, 0.5, -0.3]])
    here = world(*(drone(f"d{row}", y=10.0 * row, z=5.0) for row in range(len(wishes))))
    path = drive(here, [[*preferred, 0.0] for preferred in wishes], 4.0)
    speed = np.diff(path, axis=0) * 240
    error = np.linalg.norm(speed - wishes, axis=2) / np.linalg.norm(wishes, axis=1)
    assert (error[round(0.6 * 240) :] < 0.25).all()
    assert (error[-240:] < 0.03).all()  # the integral term cancels the drag


def test_a_yaw_rate_turns_it_on_the_spot(world: Build) -> None:
    here = world(drone())
    drive(here, [[0.0, 0.0, 0.0, 0.5]], 2.0)
    assert heading_of(here.truth().orientation[0]) == pytest.approx(1.0, abs=0.05)
    np.testing.assert_allclose(here.truth().position[0], [0.0, 0.0, 1.0], atol=0.05)


def test_a_rover_drives_straight_at_its_speed(world: Build) -> None:
    here = world(car())
    drive(here, [[0.5, 0.0, 0.0, 0.0]], 4.0)
    x, y, _ = here.truth().position[0]
    assert x == pytest.approx(2.0, rel=0.02)
    assert abs(y) < 0.02


def test_a_rover_turns_on_the_radius_of_its_command(world: Build) -> None:
    here = world(car())
    path = drive(here, [[0.4, 0.0, 0.0, 0.8]], 2 * math.pi / 0.8 + 1.0)[240:, 0, :2]
    # v / w = 0.5 m: a circle about (0, 0.5); after a full turn the path spans its diameter
    span = path.max(axis=0) - path.min(axis=0)
    np.testing.assert_allclose(span, 1.0, rtol=0.05)


def test_wheel_speeds_are_those_of_the_differential_drive() -> None:
    left, right = Drive(ROVER, 1 / 240).wheels(0.5, 1.0)
    assert left == pytest.approx((0.5 - ROVER.track / 2) / ROVER.wheel_radius)
    assert right == pytest.approx((0.5 + ROVER.track / 2) / ROVER.wheel_radius)
    fast = Drive(ROVER, 1 / 240).wheels(9.0, 30.0)
    assert max(map(abs, fast)) == pytest.approx(ROVER.wheel_speed)
    # the curvature is preserved: w / v = 2 (right - left) / (b (left + right))
    assert 2 * (fast[1] - fast[0]) / (ROVER.track * sum(fast)) == pytest.approx(30.0 / 9.0)


def test_a_collision_keeps_momentum(world: Build) -> None:
    here = world(drone("a", x=0.0, z=20.0), drone("b", x=0.6, z=20.0))
    drive(here, [[1.0, 0.0, 0.0, 0.0], STILL], 0.5)
    here.set_power(0, on=False)
    here.set_power(1, on=False)  # from here on only gravity acts
    before = here.truth().velocity.sum(axis=0)
    drive(here, [STILL, STILL], 0.3)
    after = here.truth().velocity.sum(axis=0)
    np.testing.assert_allclose(after[:2], before[:2], atol=1e-4)
    assert here.truth().velocity[1, 0] > 0.1  # they did collide


def test_bodies_fit_into_their_bounding_spheres() -> None:
    wheel = math.hypot(ROVER.track / 2 + ROVER.wheel_width / 2, ROVER.wheel_radius, ROVER.wheel_drop)
    assert max(math.hypot(*ROVER.chassis), wheel) <= VEHICLES["rover"].radius
    assert math.hypot(airframe.HULL[0], airframe.HULL[1] / 2) <= VEHICLES["multirotor"].radius


BLOCK = Obstacle(polygon_m=[[1.0, -1.0], [2.0, -1.0], [2.0, 1.0], [1.0, 1.0]], height_m=1.0)


def pairs(here: RigidWorld) -> set[tuple[str, str]]:
    return {(contact.first, contact.second) for contact in here.contacts}


def test_a_rover_that_drives_into_a_wall_is_one_contact(world: Build) -> None:
    here = world(car(), obstacles=(BLOCK,))
    drive(here, [[0.5, 0.0, 0.0, 0.0]], 1.5)
    assert here.contacts == []
    drive(here, [[0.5, 0.0, 0.0, 0.0]], 1.5)
    assert [(contact.first, contact.second) for contact in here.contacts] == [("r", "obstacle_0")]
    assert here.contacts[0].time == pytest.approx((1.0 - ROVER.chassis[0]) / 0.5, abs=0.3)


def test_a_rover_that_pushes_a_wall_turns_to_it_and_stays_on_its_wheels(world: Build) -> None:
    here = world(car(x=0.3, heading=math.pi / 4), obstacles=(BLOCK,))
    path = drive(here, [[0.5, 0.0, 0.0, 0.0]], 3.0)
    assert path[:, 0, 2].max() < 0.065
    assert here.truth().position[0, 0] == pytest.approx(1.0 - ROVER.chassis[0], abs=0.005)
    assert heading_of(here.truth().orientation[0]) == pytest.approx(0.0, abs=0.05)


def test_a_rover_pushes_a_stationary_one_at_no_more_than_half_speed(world: Build) -> None:
    here = world(car("a"), car("b", x=0.8))  # their motors are equal, and the stationary one brakes
    drive(here, [[0.5, 0.0, 0.0, 0.0], STILL], 3.0)
    assert pairs(here) == {("a", "b")}
    assert (here.truth().velocity[:, 0] < 0.3).all()


def test_one_millimetre_apart_is_no_contact(world: Build) -> None:
    reach = ROVER.chassis[0]
    here = world(
        car("a", x=0.0),
        car("b", x=5.0),
        obstacles=(Obstacle(polygon_m=[[reach + 0.001, -1.0], [1.0, -1.0], [1.0, 1.0], [reach + 0.001, 1.0]]),),
    )
    drive(here, [STILL, STILL], 1.0)
    assert here.contacts == []


def test_falling_onto_a_powered_robot_is_a_contact(world: Build) -> None:
    here = world(drone("above", z=2.0), drone("below", z=1.0))
    here.set_power(0, on=False)
    drive(here, [STILL, STILL], 2.0)
    assert ("above", "below") in pairs(here)


def test_collision_of_initially_distant_robots_is_a_contact(world: Build) -> None:
    here = world(drone("a", z=5.0), drone("b", x=2.0, z=5.0))
    drive(here, [[1.0, 0.0, 0.0, 0.0], [-1.0, 0.0, 0.0, 0.0]], 1.5)
    assert pairs(here) == {("a", "b")}


def test_contacts_without_a_powered_robot_are_not_counted(world: Build) -> None:
    here = world(drone(z=1.0))
    here.set_power(0, on=False)
    drive(here, [STILL], 2.0)
    assert here.contacts == []  # it lies on the ground


def test_a_powered_multirotor_on_the_ground_is_a_contact(world: Build) -> None:
    here = world(drone(z=0.5))
    drive(here, [[0.0, 0.0, -1.0, 0.0]], 1.5)
    assert ("d", "ground") in pairs(here)


def test_taking_off_from_where_it_fell_is_no_contact_but_sinking_again_is(world: Build) -> None:
    here = world(drone(z=0.5))
    here.set_power(0, on=False)
    drive(here, [STILL], 1.0)
    here.set_power(0, on=True)
    drive(here, [STILL], 0.5)
    drive(here, [[0.0, 0.0, 0.5, 0.0]], 2.0)
    assert here.truth().position[0, 2] > 0.5
    assert not pairs(here)
    drive(here, [[0.0, 0.0, -1.0, 0.0]], 2.0)
    assert ("d", "ground") in pairs(here)


def test_an_inverted_multirotor_takes_off_after_a_restart(world: Build) -> None:
    here = world(drone(z=0.5))
    here.set_power(0, on=False)
    here._engine.put(0, [0.0, 0.0, 0.3], [1.0, 0.0, 0.0, 0.0])
    drive(here, [STILL], 1.0)
    assert abs(here.truth().orientation[0, 0]) > 0.9  # its rotors point down
    here.set_power(0, on=True)
    drive(here, [[0.0, 0.0, 0.5, 0.0]], 2.0)
    assert here.truth().position[0, 2] > 0.5
    assert not pairs(here)


def test_contact_made_without_power_is_not_counted_at_restart(world: Build) -> None:
    here = world(car(), obstacles=(BLOCK,))
    drive(here, [[0.6, 0.0, 0.0, 0.0]], 1.5)
    here.set_power(0, on=False)
    drive(here, [STILL], 2.0)
    assert here.truth().position[0, 0] == pytest.approx(1.0 - ROVER.chassis[0], abs=0.002)
    here.set_power(0, on=True)
    drive(here, [STILL], 0.5)
    drive(here, [[-0.5, 0.0, 0.0, 0.0]], 0.5)
    assert here.contacts == []


@pytest.mark.release
def test_skipping_collision_checks_misses_no_contact(world: Build, monkeypatch: pytest.MonkeyPatch) -> None:
    robots = [
        drone("a", -0.5, 0.0),
        drone("b", 0.0, 0.0),
        drone("c", 0.0, 0.6),
        car("r", -0.5, 0.3),
        car("s", 0.4, 0.3),
    ]
    seldom, always = (world(*robots, obstacles=(BLOCK,)) for _ in range(2))
    monkeypatch.setattr(always, "_can_touch", lambda: True)
    asked = []
    monkeypatch.setattr(seldom, "_can_touch", lambda: asked.append(type(seldom)._can_touch(seldom)) or asked[-1])
    rng = np.random.default_rng(4)
    for _ in range(20):
        commands = rng.uniform(-0.7, 0.7, (len(robots), 4)).tolist()
        drive(seldom, commands, 0.5)
        drive(always, commands, 0.5)
    assert seldom.contacts == always.contacts
    assert len(always.contacts) > 2
    assert 0.1 < np.mean(asked) < 0.9


def test_power_comes_back(world: Build) -> None:
    here = world(drone(z=10.0))
    here.set_power(0, on=False)
    drive(here, [STILL], 0.3)
    here.set_power(0, on=True)
    drive(here, [STILL], 3.0)
    assert np.linalg.norm(here.truth().velocity[0]) < 0.03
    assert here.truth().position[0, 2] > 5.0


def test_a_rover_without_power_rolls_out_in_a_fraction_of_a_metre(world: Build) -> None:
    here = world(car())
    drive(here, [[0.6, 0.0, 0.0, 0.0]], 2.0)
    start = here.truth().position[0, 0]
    here.set_power(0, on=False)
    drive(here, [STILL], 2.0)
    assert here.truth().position[0, 0] - start < 0.4
    assert np.linalg.norm(here.truth().velocity[0]) < 0.01


@pytest.mark.slow
def test_two_worlds_side_by_side_give_the_same_bits(world: Build) -> None:
    first, second = (world(drone("a"), car("b", x=2.0), obstacles=(BLOCK,)) for _ in range(2))
    for tick in range(60):
        command = [[0.3, 0.1, 0.0, 0.2], [0.4, 0.0, 0.0, math.sin(tick)]]
        drive(first, command, 0.05)
        drive(second, command, 0.05)
    np.testing.assert_array_equal(first.truth().position, second.truth().position)
    np.testing.assert_array_equal(first.truth().orientation, second.truth().orientation)


def test_rendered_image_is_not_blank(world: Build) -> None:
    picture = world(car(), drone("d", x=3.0), obstacles=(BLOCK,)).render(160, 120)
    assert picture.shape == (120, 160, 3)
    assert len(np.unique(picture.reshape(-1, 3), axis=0)) > 5


@pytest.mark.slow
@pytest.mark.bullet
def test_velocities_are_those_that_the_engine_has_also_while_bodies_collide() -> None:
    pybullet = pytest.importorskip("pybullet")
    scenario = Scenario(
        file_version=1,
        name="test",
        bounds_m=[[-50, -50], [50, 50]],
        radio=Radio(range_m=100.0),
        robots=[drone("a"), drone("b", x=0.6), car("r"), car("s", x=1.0, heading=math.pi)],
        duration_s=10.0,
    )
    here = build("pybullet", scenario, place(scenario, np.random.default_rng(0)))
    engine = here._engine
    for tick in range(100):
        drive(here, [[1.0, 0.0, 0.0, 0.2], STILL, [0.5, 0.0, 0.0, 0.1], [0.5, 0.0, 0.0, 0.0]], 0.05)
        if tick == 30:
            here.set_power(0, on=False)
        told = [np.concatenate(pybullet.getBaseVelocity(body, engine.client)) for body in engine.bodies]
        np.testing.assert_allclose([state[7:] for state in engine.states], told, atol=1e-10)
    assert {("a", "b"), ("r", "s")} <= pairs(here)


@pytest.mark.bullet
def test_the_window_opens_on_the_whole_world_without_panels(monkeypatch: pytest.MonkeyPatch) -> None:
    """Tests have no display, so this checks the calls to the engine."""
    pytest.importorskip("pybullet")
    from swarm_consensus.simulation.physics import bullet

    off, views = [], []
    monkeypatch.setattr(bullet.pybullet, "configureDebugVisualizer", lambda what, on, **_: off.append((what, on)))
    monkeypatch.setattr(bullet.pybullet, "resetDebugVisualizerCamera", lambda *view, **_: views.append(view))
    bullet.show_whole_world(0, np.array([[10.0, -3.0], [30.0, 3.0]]))
    assert (bullet.pybullet.COV_ENABLE_GUI, 0) in off
    ((away, yaw, pitch, middle),) = views
    assert middle == pytest.approx([20.0, 0.0, 0.0], abs=1.0)
    assert (yaw, pitch) == (0, pytest.approx(-55.0))
    assert 2 * away * math.tan(math.radians(22.5)) * 4 / 3 > 20.0  # its whole width, in a window of 4 to 3
