"""SDF and URDF worlds and meshes as maps."""

from __future__ import annotations

import math
import os
import shutil
import struct
from pathlib import Path

import numpy as np
import pytest
import shapely
import trimesh
import yaml
from engines import BULLET
from scene_files import ARENA, DRONE, at, box, content_with, link, model, outline, saved, world_with
from scipy.spatial.transform import Rotation

import swarm_consensus as sc
from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.scenario.descriptions import meshes
from swarm_consensus.scenario.map_limits import TRIANGLES
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.loading import dump, parse
from swarm_consensus.scenario.reading.refit import grown
from swarm_consensus.scenario.surfaces import surfaces_of
from swarm_consensus.scenario.world import top_of

QUARTER = math.pi / 2
SLAB = link(box(2, 1, 1), at(z=0.5))  # 2 m along x, and standing on the floor
RELATIVE = 'relative_to="{}"'.format


def bounds_of(path, **keys):
    return pytest.approx(outline(world_with(path, **keys)).bounds, abs=0.012)


def refusal(path, **keys) -> str:
    with pytest.raises(InputError) as error:
        world_with(path, **keys)
    return "\n".join(error.value.problems)


@pytest.mark.parametrize(
    "inner",
    [
        model(SLAB, at(3, 2, yaw=QUARTER)),
        model(SLAB, at(3, 2, yaw=90, attributes='degrees="true"')),
        model(SLAB, '<pose rotation_format="quat_xyzw">3 2 0 0 0 0.70710678 0.70710678</pose>'),
        model(model(SLAB, at(2, -3), "inner"), at(yaw=QUARTER)),
        f"<frame name='f'>{at(3, 0, yaw=QUARTER)}</frame>" + model(SLAB, at(2, attributes=RELATIVE("f"))),
        model(
            link(box(2, 1, 1), at(2, z=0.5, attributes=RELATIVE("a"))) + f"<link name='a'>{at(3, yaw=QUARTER)}</link>"
        ),
        model(f"<link name='a'>{at(3, yaw=QUARTER)}</link>", name="m")
        + model(SLAB, at(2, attributes=RELATIVE("m::a"))),
        f"<model name='m' placement_frame='f'>{at(3, 3, yaw=QUARTER)}<frame name='f'>{at(1)}</frame>{SLAB}</model>",
        model(SLAB, at(-5)) + f"<state world_name='w'>{model('', at(3, 2, yaw=QUARTER))}</state>",
        model(SLAB) + "<state>" + model(f"<link name='body'>{at(3, 2, 0.5, yaw=QUARTER)}</link>") + "</state>",
    ],
)
def test_each_way_to_state_a_pose_gives_the_same_obstacle(tmp_path, inner):
    assert bounds_of(saved(tmp_path / "w.sdf", inner)) == (2.5, 1, 3.5, 3)


@pytest.mark.parametrize(
    ("geometry", "area", "top"),
    [
        ("<cylinder><radius>1</radius><length>2</length></cylinder>", math.pi, 1.0),
        ("<sphere><radius>1</radius></sphere>", math.pi, 1.0),
        ("<ellipsoid><radii>2 1 0.5</radii></ellipsoid>", 2 * math.pi, 0.5),
        ("<capsule><radius>1</radius><length>1</length></capsule>", math.pi, 1.5),
        ("<cone><radius>2</radius><length>2</length></cone>", math.pi, 1.0),  # its upper half
        ("<polyline><point>0 0</point><point>2 0</point><point>0 2</point><height>1</height></polyline>", 2.0, 1.0),
    ],
)
def test_a_shape_has_its_area_and_its_height(tmp_path, geometry, area, top):
    world = world_with(saved(tmp_path / "w.sdf", model(link(geometry))))
    assert 0.98 * area < outline(world).area < 1.06 * area
    assert top <= max(each.height_m for each in world.obstacles) < 1.02 * top


@pytest.mark.parametrize("seed", range(6))
def test_every_point_that_a_robot_can_reach_is_below_the_top_of_an_obstacle(tmp_path, seed):
    rng, models, points = np.random.default_rng(seed), [], []
    ring = trimesh.creation.torus(0.8, 0.2, major_sections=12, minor_sections=6)
    ring.export(tmp_path / "ring.stl")
    balls = rng.normal(size=(300, 3))
    kinds = [
        ("<mesh><uri>ring.stl</uri></mesh>", ring.sample(300, seed=seed)),
        (box(2, 0.5, 1), rng.choice([-1, 1], (300, 3)) * rng.uniform(0.9, 1, (300, 3)) * [1, 0.25, 0.5]),
        ("<sphere><radius>0.7</radius></sphere>", 0.7 * balls / np.linalg.norm(balls, axis=1, keepdims=True)),
    ]
    for number, (geometry, own) in enumerate(2 * kinds):
        place, angles = rng.uniform([-4, -4, -0.3], [4, 4, 3.2]), rng.uniform(-3, 3, 3)
        models.append(model(link(geometry), at(*place, *angles), f"m{number}"))
        points.append(Rotation.from_euler("xyz", angles).apply(own) + place)
    world = world_with(saved(tmp_path / "w.sdf", "".join(models)), [DRONE], {"tolerance_m": 0.1})
    points = np.concatenate(points)
    points = points[(points[:, 2] > 0.01) & (points[:, 2] < world.altitude_m[1] + 0.075)]
    within = [
        shapely.contains_xy(shapely.Polygon(each.polygon_m), *points[:, :2].T) & (points[:, 2] <= top_of(each))
        for each in world.obstacles
    ]
    assert len(points) > 500
    assert np.any(within, axis=0).all()


@pytest.fixture
def gate(tmp_path):
    """Two posts with a lintel from 2 m up."""
    posts = [link(box(0.2, 0.2, 2.2), at(0, y, 1.1), f"post{y}") for y in (-1, 1)]
    return saved(tmp_path / "gate.sdf", model("".join(posts) + link(box(0.2, 2, 0.2), at(z=2.1), "lintel")))


def test_a_lintel_is_an_obstacle_only_for_robots_that_can_reach_it(gate):
    middle = shapely.Point(0, 0)
    assert not outline(world_with(gate)).contains(middle)
    assert not outline(world_with(gate, [DRONE], altitude_m=[0.3, 1.9])).contains(middle)
    assert outline(world_with(gate, [DRONE], altitude_m=[0.3, 1.95])).contains(middle)


def test_a_clear_height_that_a_robot_exceeds_is_refused(gate):
    problem = refusal(gate, robots=[DRONE], map_keys={"clear_height_m": 1.9})
    assert "map.clear_height_m is 1.9, must be at least 3.075, the height that a crazyflie can reach" in problem


def test_an_imported_scene_keeps_drones_below_what_it_leaves_out(gate, capsys):
    assert main(["import", str(gate)]) == 0
    assert yaml.safe_load(capsys.readouterr().out)["altitude_m"] == [0.3, 1.4]


def test_a_raised_floor_is_named_and_can_be_stated(tmp_path):
    path = saved(tmp_path / "w.sdf", model(link(box(20, 20, 0.2), name="deck") + link(pose=at(2), name="crate")))
    assert "'thing::deck' covers the site at a height of 0.1 m" in refusal(path)
    world = world_with(path, map_keys={"floor_m": 0.1})
    assert [each.height_m for each in world.obstacles] == [0.4]


@pytest.mark.parametrize(
    "uri",
    [
        "model://slab",
        "models/slab",
        "file://models/slab/new.sdf",
        "https://fuel.gazebosim.org/1.0/OpenRobotics/models/slab/2",
        "package://models/slab",
    ],
)
def test_an_include_is_found_on_this_computer(tmp_path, uri):
    folder = saved(tmp_path / "models" / "slab" / "new.sdf", model(SLAB, at(-5)), world=False).parent
    versions = "<sdf version='1.10'>new.sdf</sdf><sdf version='1.9'>old.sdf</sdf>"
    (folder / "model.config").write_text(f"<model>{versions}</model>")
    inner = f"<include><uri>model://sun</uri></include><include><uri>{uri}</uri>{at(3, 2)}</include>"
    assert bounds_of(saved(tmp_path / "w.world", inner)) == (2, 1.5, 4, 2.5)


def test_models_are_also_found_where_gazebo_looks(tmp_path, monkeypatch):
    saved(tmp_path / "library" / "slab" / "model.sdf", model(SLAB), world=False)
    path = saved(tmp_path / "w.sdf", "<include><uri>model://slab</uri></include>")
    problem = refusal(path)
    assert f"{path}, line 3: <uri>: refers to 'model://slab', which was not found" in problem
    monkeypatch.setenv("GZ_SIM_RESOURCE_PATH", str(tmp_path / "library"))
    assert bounds_of(path) == (-1, -0.5, 1, 0.5)


@pytest.mark.parametrize(
    ("inner", "named"),
    [
        (model(link("<heightmap/>")), "<heightmap>: can't be converted"),
        ("<population name='cans'/>", "<population name='cans'>: can't be converted"),
        (model(link("<plane><normal>1 0 0</normal></plane>")), "is not horizontal"),
        (model(link("<mesh><uri>gone.stl</uri></mesh>")), "'gone.stl', which was not found"),
        (model(link("<mesh><uri>w.sdf</uri></mesh>")), "must be a mesh in one of the formats"),
        (model(link("<box><size>1,5 1 1</size></box>")), "'1,5 1 1', must be 3 numbers"),
        (model(link("<box><size>nan 1 1</size></box>")), "must be 3 numbers"),
        (model(link("<box/>")), "has no <size>"),
        (model(SLAB, at(attributes=RELATIVE("nothing"))), "the frame 'nothing', which does not exist"),
        (model(SLAB, at(attributes=RELATIVE("thing"))), "its pose depends on itself"),
        ("<xacro:wall length='3'/>", "macros are not run"),
        (model(SLAB) + f"<state>{model(at() + '<scale>2 1 1</scale>')}</state>", "was resized in the editor"),
        ("<model>", "can't be read as XML: mismatched tag"),
    ],
)
def test_what_cannot_be_converted_is_refused_by_name(tmp_path, inner, named):
    assert named in refusal(saved(tmp_path / "w.sdf", inner))


def test_a_model_that_includes_itself_is_refused(tmp_path):
    assert "include itself" in refusal(saved(tmp_path / "m.sdf", model("<include><uri>m.sdf</uri></include>"), False))


def test_a_model_that_is_only_drawn_gives_a_warning(tmp_path):
    drawn = model(f"<link name='l'><visual name='v'><geometry>{box()}</geometry></visual></link>", name="sofa")
    (warning,) = world_with(saved(tmp_path / "w.sdf", drawn)).included_map.warnings
    assert "are no obstacles: sofa" in warning


def test_a_urdf_world_has_its_links_at_their_joints(tmp_path):
    wall = "<collision><origin xyz='2 0 0.5'/><geometry><box size='2 1 1'/></geometry></collision>"
    joint = (
        "<joint name='j' type='fixed'><parent link='world'/><child link='wall'/><origin xyz='3 0 0' rpy='0 0 1.5708'/>"
    )
    path = tmp_path / "w.urdf"
    path.write_text(f"<robot name='w'><link name='wall'>{wall}</link><link name='world'/>{joint}</joint></robot>")
    assert bounds_of(path) == (2.5, 1, 3.5, 3)


def slab_mesh():
    return trimesh.creation.box(bounds=[[2, 1, 0], [4, 2, 0.5]])


@pytest.mark.parametrize("suffix", ["stl", "STL", "obj", "dae", "glb"])
def test_a_mesh_is_a_map(tmp_path, suffix):
    mesh, path = slab_mesh(), tmp_path / f"room.{suffix}"
    if suffix in ("dae", "glb"):  # which state that y is up
        mesh.apply_transform(trimesh.transformations.rotation_matrix(-QUARTER, [1, 0, 0]))
    mesh.export(path, "stl_ascii" if suffix == "STL" else suffix)
    assert bounds_of(path) == (2, 1, 4, 2)
    assert [each.height_m for each in world_with(path).obstacles] == [0.5]


def test_a_wall_that_reaches_above_the_robots_is_not_hollow(tmp_path):
    trimesh.creation.box(bounds=[[0, 0, 0], [4, 0.15, 3]]).export(path := tmp_path / "wall.stl")
    assert outline(world_with(path)).contains(shapely.Point(2, 0.075))


def test_a_mesh_in_millimetres_needs_its_unit(tmp_path):
    slab_mesh().apply_scale(1000).export(path := tmp_path / "room.stl")
    assert "is 2,000 units wide, which are taken as metres; set map.unit_m" in refusal(path)
    assert bounds_of(path, map_keys={"unit_m": 0.001}) == (2, 1, 4, 2)


def test_a_collada_mesh_in_a_world_has_its_unit_and_the_axes_that_gazebo_gives_it(tmp_path):
    text = slab_mesh().export(file_type="dae").decode().replace("<up_axis>", "<unit name='x' meter='0.25'/><up_axis>")
    (tmp_path / "slab.dae").write_text(text)
    path = saved(tmp_path / "w.sdf", model(link("<mesh><uri>slab.dae</uri><scale>4 8 4</scale></mesh>")))
    assert bounds_of(path) == (2, 2, 4, 4)


@pytest.mark.parametrize("suffix", ["stl", "obj", "dae", "glb"])
def test_a_mesh_that_is_cut_off_is_refused(tmp_path, suffix):
    slab_mesh().export(path := tmp_path / f"room.{suffix}")
    path.write_bytes(path.read_bytes()[:100])
    assert "export it again" in refusal(path)


def test_too_many_triangles_are_refused_before_the_mesh_is_loaded(tmp_path, monkeypatch):
    monkeypatch.setattr(meshes, "_loaded", lambda *_: pytest.fail("it was loaded"))
    path = tmp_path / "room.stl"
    path.write_bytes(bytes(80) + struct.pack("<I", TRIANGLES + 1) + bytes(50 * (TRIANGLES + 1)))
    assert "has more than 200,000 triangles" in refusal(path)


@pytest.mark.parametrize(
    "save",
    [
        lambda text: text.encode("utf-8-sig"),
        lambda text: text.encode("utf-16"),
        lambda text: text.replace("\n", "\r\n").encode(),
        lambda text: f"\n  {text}".encode(),
        lambda text: text.replace("<include>", "<gz:note a='1'/><!-- Büro --><include>").encode(),
        lambda text: text.replace("<size>", "<size>\n\t").replace("<uri>", "<uri> ").encode(),
    ],
)
def test_a_world_as_editors_save_it_gives_the_same_map(tmp_path, save):
    path = shutil.copytree(ARENA, tmp_path / "a b") / "lab.sdf"
    path.write_bytes(save(path.read_text()))
    clean, other = world_with(ARENA / "lab.sdf").included_map, world_with(path).included_map
    assert (other.digest, other.surfaces) == (clean.digest, clean.surfaces)


def test_a_copy_of_the_world_has_the_true_geometry_and_a_scaled_one_does_not(gate):
    world = world_with(gate)
    gate.unlink()
    (surface,) = surfaces_of(parse(dump(world), ""))
    assert surface.triangles.shape == (3 * 12, 3, 3)
    assert surfaces_of(grown(world, 2.0, 1.0, upwards=False)) == []


def test_a_fleet_gets_only_the_outline(gate, tmp_path):
    (tmp_path / "site.yaml").write_text(yaml.safe_dump(content_with(gate)))
    assert main(["fleet", "make", str(tmp_path / "site.yaml"), "--out", str(tmp_path / "fleet")]) == 0
    on_board = load(tmp_path / "fleet" / "r" / "world.yaml")
    assert (on_board.obstacles, surfaces_of(on_board)) == (world_with(gate).obstacles, [])


@pytest.mark.slow
def test_the_check_draws_the_true_geometry_within_its_outline(tmp_path, monkeypatch):
    from matplotlib.figure import Figure

    labels = []
    monkeypatch.setattr(
        Figure, "savefig", lambda self, *_, **__: labels.extend(self.axes[0].get_legend_handles_labels()[1])
    )
    assert main(["check", str(ARENA / "lab.yaml"), "--draw", str(tmp_path / "lab.png")]) == 0
    assert "true geometry" in labels


@pytest.mark.release
@pytest.mark.skipif("SWARM_TURTLEBOT3" not in os.environ, reason="SWARM_TURTLEBOT3 is not set")
@pytest.mark.parametrize("physics", [BULLET])
def test_the_public_burger_crosses_its_public_gazebo_world(physics):
    """``SWARM_TURTLEBOT3`` names a folder with ROBOTIS's repositories turtlebot3 and turtlebot3_simulations."""
    folder = Path(os.environ["SWARM_TURTLEBOT3"])
    urdf = folder / "turtlebot3" / "turtlebot3_description" / "urdf" / "turtlebot3_burger.urdf"
    starts = {"a": [-2, -0.5], "b": [2, 0.5]}
    content = content_with(
        folder / "turtlebot3_simulations" / "turtlebot3_gazebo" / "worlds" / "turtlebot3_world.world",
        [{"name": name, "vehicle": "burger", "position_m": start} for name, start in starts.items()],
        vehicles={"burger": {"kind": "rover", "like": "turtlebot3", "urdf": str(urdf)}},
        mission={"behaviour": "go_to", "goals_m": {"a": starts["b"], "b": starts["a"]}},
        expect={"arrived_within_m": 0.2, "contacts": 0},
        duration_s=60,
    )
    with sc.Simulation(content, physics=physics) as sim:
        assert sim.scenario.vehicles["burger"].radius_m == 0.124  # to the rear corners of its box
        verdict = sim.run()
    assert verdict.held
    assert not verdict.breaches
