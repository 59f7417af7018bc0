"""A rover's body from its URDF file."""

from __future__ import annotations

import math

import numpy as np
import pytest
import yaml
from engines import BULLET, MUJOCO, build
from scene_files import ARENA, DRONE

from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.run import simulated_calibration
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.scenario.assumed_brakes import speed_limit
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.loading import dump, parse

CART = (ARENA / "cart.urdf").read_text()
CASTER = """<joint name="swivel" type="continuous"><parent link="base_link"/><child link="fork"/>
<axis xyz="0 0 1"/></joint>
<link name="fork"/>
<joint name="roll" type="continuous"><parent link="fork"/><child link="caster"/><axis xyz="0 1 0"/></joint>
<link name="caster"><collision><geometry><sphere radius="0.058"/></geometry></collision></link>"""


def content(tmp_path, text=CART, others=(), **keys):
    (tmp_path / "cart.urdf").write_text(text)
    return {
        "file_version": 1,
        "name": "floor",
        "bounds_m": [[-10, -10], [10, 10]],
        "vehicles": {"cart": {"kind": "rover", "urdf": str(tmp_path / "cart.urdf")} | keys},
        "robots": [{"name": "r", "vehicle": "cart", "position_m": [0, 0]}, *others],
        "radio": {"range_m": 50},
        "duration_s": 5,
    }


def test_size_speed_and_inertia_come_from_the_file(tmp_path):
    world = parse_values(content(tmp_path))
    model, body = model_of(world, "cart"), world.vehicles["cart"].body
    assert model.radius == pytest.approx(math.hypot(0.19, 0.11), abs=0.001)  # the rear corners
    assert (model.height, model.speed) == (0.08, 0.51)  # half of 0.16 m, and 8.5 rad/s on 0.06 m
    assert (body.wheel_radius_m, body.track_m, body.torque_n_m) == pytest.approx((0.06, 0.26, 0.25), abs=1e-5)
    assert (body.mass_kg, *body.mass_centre_m) == pytest.approx((4, -0.05, 0, 0.08), abs=1e-5)
    assert body.inertia_kg_m2 == pytest.approx((0.021, 0.035, 0.046))


def test_a_copy_of_the_world_needs_no_file(tmp_path):
    world = parse_values(content(tmp_path))
    (tmp_path / "cart.urdf").unlink()
    assert parse(dump(world), "") == world


def test_a_fleet_folder_needs_no_file(tmp_path):
    (tmp_path / "floor.yaml").write_text(yaml.safe_dump(content(tmp_path)))
    assert main(["fleet", "make", str(tmp_path / "floor.yaml"), "--out", str(tmp_path / "fleet")]) == 0
    (tmp_path / "cart.urdf").unlink()
    assert model_of(load(tmp_path / "fleet" / "r" / "world.yaml"), "cart").radius == 0.22


def test_a_link_on_a_fixed_joint_adds_its_inertia_about_the_common_centre(tmp_path):
    ends = "<parent link='base_link'/><child link='load'/>"
    joint = f"<joint name='j' type='fixed'>{ends}<origin xyz='-0.05 0 0.22'/></joint>"
    load = "<link name='load'><inertial><mass value='4'/><inertia ixx='0.01' iyy='0.01' izz='0.01'/></inertial></link>"
    body = parse_values(content(tmp_path, CART.replace("</robot>", f"{joint}{load}</robot>"))).vehicles["cart"].body
    assert body.mass_centre_m == pytest.approx((-0.05, 0, 0.18), abs=1e-5)
    assert body.inertia_kg_m2 == pytest.approx((0.031 + 8 * 0.1**2, 0.045 + 8 * 0.1**2, 0.056))


def test_a_swivelling_caster_is_no_driven_wheel(tmp_path):
    body = parse_values(content(tmp_path, CART.replace("</robot>", f"{CASTER}</robot>"))).vehicles["cart"].body
    assert (body.track_m, len(body.hulls_m)) == (0.26, 3)


@pytest.mark.parametrize(
    ("old", "new", "keys", "named"),
    [
        ('"right_wheel_joint" type="continuous"', '"r" type="fixed"', {}, "and has left_wheel_joint;"),
        ('xyz="0 0.13 0"', 'xyz="0.1 0.13 0"', {}, "must be side by side"),
        ('xyz="-0.15 0 -0.04"', 'xyz="-0.15 0 -0.06"', {}, "reaches 0.019 m below its wheels"),
        ('value="4"', 'value="0"', {}, "has no mass"),
        ('izz="0.046"', 'izz="4"', {}, "which no body can have"),
        ('radius="0.06"', 'radius="${r}"', {}, "expand the file first"),
        ('<parent link="base_link"/>', '<parent link="base_lnk"/>', {}, "did you mean 'base_link'"),
        ("", "", {"radius_m": 0.15}, "radius_m is 0.15, must be at least 0.22"),
        ("", "", {"footprint_m": [0.3, 0.3]}, "must be at least [0.38, 0.29]"),
        ("", "", {"urdf": "gone.urdf"}, "vehicles.cart.urdf is 'gone.urdf', but there is no file"),
        ("", "", {"kind": "multirotor"}, "only a rover's file can be read"),
        ("", "", {"others": [DRONE]}, "give it radius_m: 0.24"),
    ],
)
def test_a_body_that_cannot_be_used_is_refused_with_its_cause(tmp_path, old, new, keys, named):
    with pytest.raises(InputError) as error:
        parse_values(content(tmp_path, CART.replace(old, new), **keys))
    assert named in error.value.problems[0]


@pytest.mark.parametrize("physics", [BULLET, MUJOCO])
@pytest.mark.parametrize("stated", [{}, {"lag_s": 0, "braking_m_s2": 9}])
def test_it_stops_as_its_motors_allow_whatever_it_states(tmp_path, physics, stated):
    world = parse_values(content(tmp_path, **stated))
    here = build(physics, world, place(world, np.random.default_rng(0)))
    for _ in range(20):
        here.step(np.array([[2.0, 0, 0, 0]]))
    start = here.truth()
    assert start.velocity[0, 0] == pytest.approx(0.51, rel=0.02)
    farthest = max(here.step(np.zeros((1, 4)))[:, 0, 0].max() for _ in range(20))
    # two motors of 0.25 N m on wheels of 0.06 m brake 4.4 kg at 1.9 m/s^2; the engines add the inertia of the drive
    least = 0.51**2 / (2 * 1.9)
    assert least < farthest - start.position[0, 0] < 1.4 * least
    assert here.truth().position[0, 2] == pytest.approx(0.08, abs=0.001)


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("physics", [MUJOCO, BULLET])
def test_calibration_in_simulation_covers_its_stops_and_does_not_count_on_hardware(
    tmp_path, capsys, monkeypatch, physics
):
    monkeypatch.setattr(simulated_calibration, "usual_physics", lambda: physics)
    (tmp_path / "floor.yaml").write_text(yaml.safe_dump(given := content(tmp_path)))
    assert main(["calibrate", "cart", "--world", str(tmp_path / "floor.yaml"), "--speed", "0.5", "--room", "8"]) == 0
    world = parse_values(given | yaml.safe_load(capsys.readouterr().out))
    assert 0.5**2 / (2 * 1.9) < model_of(world, "cart").stopping(0.5) < 0.12
    assert world.vehicles["cart"].body == parse_values(given).vehicles["cart"].body
    assert speed_limit(world, "cart") < 0.3


def test_calibration_names_the_vehicles_of_the_world(capsys):
    assert main(["calibrate", "cart_1", "--world", str(ARENA / "lab.yaml"), "--speed", "0.5", "--room", "8"]) == 2
    assert "must be one of that world's vehicles, cart, crazyflie" in capsys.readouterr().err
