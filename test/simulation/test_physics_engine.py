"""A program's way into the physics engine, and the true geometry of a scene."""

from __future__ import annotations

import runpy

import numpy as np
import pytest
from engines import BULLET, MUJOCO, build
from PIL import Image
from scene_files import ARENA, DRONE, ROVER, at, box, content_with, link, model, saved, world_with

import swarm_consensus as sc
from swarm_consensus.scenario.placement import place


def driven(physics, scenario, command, seconds):
    here = build(physics, scenario, place(scenario, np.random.default_rng(0)))
    for _ in range(round(20 * seconds)):
        here.step(np.array([command], dtype=float))
    return here


@pytest.fixture
def table(tmp_path):
    """A crate at the origin's east, behind a table top without legs."""
    inner = link(box(0.4, 1, 0.04), at(z=0.7), "top") + link(box(0.4, 1, 0.4), at(0.8, z=0.2), "crate")
    return saved(tmp_path / "table.sdf", model(inner))


@pytest.mark.slow
@pytest.mark.parametrize(("physics", "face"), [pytest.param(*BULLET.values, 0.6, marks=BULLET.marks), ("mujoco", -0.2)])
def test_pybullet_collides_with_the_true_geometry_and_mujoco_with_its_outline(table, physics, face):
    pytest.importorskip(physics)
    scenario = world_with(table, [ROVER | {"vehicle": "rover", "position_m": [-0.8, 0]}])
    here = driven(physics, scenario, [0.5, 0, 0, 0], 3.5)
    (contact,) = here.contacts
    touched = scenario.obstacles[int(contact.second.removeprefix("obstacle_"))]
    assert min(x for x, _ in touched.polygon_m) == pytest.approx(face, abs=0.01)
    assert here.truth().position[0, 0] == pytest.approx(face - 0.11, abs=0.015)


@pytest.mark.parametrize("physics", [BULLET])
def test_a_drone_that_hits_the_ceiling_above_its_map_is_a_contact(tmp_path, physics):
    path = saved(tmp_path / "hall.sdf", model(link(box(30, 30, 0.1), at(z=2.05))))
    scenario = world_with(path, [DRONE], altitude_m=[0.3, 1.8])
    assert scenario.obstacles == []
    assert driven(physics, scenario, [0, 0, 1, 0], 0.8).contacts == []
    assert driven(physics, scenario, [0, 0, 1, 0], 1.4).contacts


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("physics", [BULLET, MUJOCO, "kinematic"])
def test_the_example_arena_holds(physics):
    with sc.Simulation(ARENA / "lab.yaml", physics=physics) as sim:
        verdict = sim.run()
    assert verdict.held
    assert not verdict.breaches


@pytest.mark.parametrize("physics", [BULLET, MUJOCO])
def test_a_force_acts_in_each_physics_step(table, physics):
    with sc.Simulation(content_with(table, [DRONE]), physics=physics) as sim:
        engine, calls = sim.physics_engine, []

        def lift():
            calls.append(engine.period)
            if physics == "mujoco":
                engine.client.data.xfrc_applied[engine.bodies["d"], 2] += 0.29
            else:
                pybullet = pytest.importorskip("pybullet")
                pybullet.applyExternalForce(engine.bodies["d"], -1, [0, 0, 0.29], [0] * 3, 1, engine.client)

        engine.before_step.append(lift)
        height = sim.step().positions[0, 2]
    assert sum(calls) == pytest.approx(sim.period)
    assert height - 1.0 == pytest.approx(0.5 * 10.0 * sim.period**2, rel=0.12)  # 0.29 N on 29 g


@pytest.mark.parametrize("physics", [BULLET])
def test_a_body_that_a_program_adds_pushes_a_robot_and_is_no_contact(table, physics):
    pybullet = pytest.importorskip("pybullet")
    with sc.Simulation(content_with(table, [DRONE | {"position_m": [-0.6, 0, 0.7]}]), physics=physics) as sim:
        client = sim.physics_engine.client
        sim.physics_engine.before_step.append(lambda: sim._engine.world._clearance.go(1.0))  # check every step
        ball = pybullet.createCollisionShape(pybullet.GEOM_SPHERE, radius=0.02, physicsClientId=client)
        pybullet.createMultiBody(0.01, ball, basePosition=[-0.6, 0, 0.75], physicsClientId=client)
        assert min(sim.step().positions[0, 2] for _ in range(6)) < 0.68
        assert sim.verdict().metrics["contacts"] == 0


def test_the_kinematic_world_has_no_engine():
    with sc.Simulation("swap") as sim, pytest.raises(sc.InputError, match="pass physics='pybullet'"):
        _ = sim.physics_engine


@pytest.mark.slow
@pytest.mark.bullet
def test_the_payload_example_takes_a_picture_of_its_drone(tmp_path, monkeypatch, capsys):
    pytest.importorskip("pybullet")
    monkeypatch.chdir(tmp_path)
    runpy.run_path(str(ARENA.parent / "payload.py"))
    assert "contacts: 0" in capsys.readouterr().out
    red, _, blue, _ = Image.open("payload.png").getpixel((160, 120))
    assert blue > red + 50
