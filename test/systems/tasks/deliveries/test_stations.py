"""Rovers dock closer to a conveyor than their wall clearance, and the shield enforces the corridor."""

from __future__ import annotations

import json
import math

import numpy as np
import pytest
import yaml
from experiments.conveyors import conveyor_world
from experiments.docking import STATION, VEHICLES, arrival_of, dock, station_world
from experiments.rectangles import BLIND
from scanning_fleet import scanning
from two_halls import OPERATED

from swarm_consensus import InputError, Simulation
from swarm_consensus.cli import main
from swarm_consensus.evaluation.speeds import fastest_speed
from swarm_consensus.run.experiment import resolve
from swarm_consensus.run.options import Options
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.rules.rovers.corridor import SPEED
from swarm_consensus.safety.settings.corridor import HALF_WIDTH
from swarm_consensus.scenario.reading.loading import dump, parse
from swarm_consensus.systems.tasks.board.validation import TaskValidator
from swarm_consensus.systems.tasks.model.status import TaskStatus

CONTROLLED = {"external": {"takeover": ["bot"], "release_s": 0.5}}


def until(sim, holds, **inputs):
    sim.step(**inputs)
    while not holds():
        assert not sim.done, sim.state.status[0].text
        sim.step(**inputs)


def assert_docked(arrival):
    assert (arrival.distance < 0.03, arrival.angle < 2.0, arrival.speed < 0.02) == (True, True, True), arrival


@pytest.mark.parametrize("vehicle", VEHICLES)
def test_a_rover_docks_at_the_pose_and_leaves(vehicle):
    arrival, _, held = dock(station_world(vehicle, 0), "kinematic")
    assert_docked(arrival)
    assert held


@pytest.mark.slow
def test_no_action_begins_while_tracking_has_just_corrected_the_stop():
    """The correction for an outlier of the odometry turns a rover, which may just have been found to be at rest."""

    def ticks_until_action(corrected_at):
        tasks = [{"name": "order", "stops": [{"at_m": [1, 0], "action": "load"}]}]
        sim = Simulation(scanning([[0, 0], [-4, 0]], tasks=tasks, agreement={}, mission={"behaviour": "tasks"}))
        while not sim.step().status[0].text.startswith("runs"):
            if sim._engine.tick == corrected_at:
                sim._loop.agents[0].decision.active = (Limit("tracking"),)
        return sim._engine.tick

    undisturbed = ticks_until_action(-1)
    assert ticks_until_action(undisturbed - 1) >= undisturbed + 3


@pytest.mark.parametrize("field_of_view", [math.tau, 4.7])
def test_a_rover_with_a_scanner_docks_and_leaves(field_of_view):
    world = station_world("jackal", 1, at_m=[0, -0.08])
    world["vehicles"]["mine"] = VEHICLES["jackal"] | {"scanner": {"field_of_view_rad": field_of_view}}
    arrival, _, held = dock(world, "kinematic")
    assert abs(arrival.distance - 0.08) < 0.03
    assert held


@pytest.mark.slow
def test_a_rover_whose_link_ends_in_the_corridor_takes_a_territory_and_docks():
    """Its teammate is halted, and the link lets it get halfway in."""
    world = station_world("jackal", 0, approach_m=1.4) | OPERATED
    world["robots"] = [
        {"name": "bot", "vehicle": "mine", "position_m": [0, -3]},
        {"name": "post", "vehicle": "mine", "position_m": [0, -9]},
    ]
    world |= {
        "bounds_m": [[-4, -10], [4, 4]],
        "radio": {"range_m": 9},
        "control": {"apart_s": 60},
        "commands": [{"at_s": 0, "operator": "ada", "order": "halt", "to": ["post"], "heard_by": ["post"]}],
        "duration_s": 45,
    }
    assert_docked(dock(world, "kinematic", leaves=False)[0])


@pytest.mark.slow
def test_a_rover_docks_although_the_radio_ends_in_the_corridor():
    """The region in which its teammate may be then grows, and holds it for some seconds on each attempt."""
    place = {"name": "belt", "at_m": [0, 0], "heading_rad": 0.0, "approach_m": 1.2}
    task = {"name": "tote", "robots": ["r0"], "stops": [{"place": "belt", "action": "scan"}]}
    keys = {"places": [place], "tasks": [task], "agreement": {"voters": ["r1"]}, "mission": {"behaviour": "tasks"}}
    sim = Simulation(scanning([[-2.5, 0], [0.5, 2]], **keys, duration_s=45))
    until(sim, lambda: sim.state.positions[0, 0] > -0.9)
    while sim.state.positions[0, 0] < -0.05:
        sim._engine.radio_cut = frozenset({0})
        assert sim.step().positions[0, 0] > -1.0


@pytest.mark.slow
def test_two_rectangles_that_reach_a_place_unheard_from_opposite_sides_take_turns():
    stops = [[{"at_m": [0, 0], "stay_s": 1}, {"at_m": [0, y]}] for y in (-4, 4)]
    tasks = [{"name": f"job_{index}", "robots": [f"r{index}"], "stops": each} for index, each in enumerate(stops)]
    keys = {"tasks": tasks, "agreement": {}, "mission": {"behaviour": "tasks"}, "duration_s": 60}
    lidar = {"beams": 180, "range_m": 5, "rate_hz": 5, "thinnest_m": 0.2}
    cart = {"kind": "rover", "footprint_m": [0.89, 0.58], "speed_m_s": 1.2, "scanner": lidar}
    sim = Simulation(scanning([[-7.5, 0], [4, 0]], vehicles={"cart": cart}, **keys))
    until(sim, lambda: sim.state.positions[1, 0] < 3.9)
    sim._engine.radio_cut = frozenset({0, 1})
    is_served = np.zeros(2, dtype=bool)
    while not is_served.all():
        places = sim.step().positions[:, :2]
        is_served |= np.linalg.norm(places, axis=1) < 0.3
        assert math.dist(*places) > 2.0  # any nearer, and both could only creep


@pytest.mark.release
def test_a_rover_waits_only_for_a_while_for_a_body_that_is_merely_near_its_stop():
    """Robot r0 has the same stop and has failed. The body is that of r2, which has no work."""
    tasks = [{"name": f"job_{index}", "robots": [f"r{index}"], "stops": [{"at_m": [0, 0]}]} for index in range(2)]
    keys = {"tasks": tasks, "agreement": {}, "mission": {"behaviour": "tasks"}, "duration_s": 60}
    sim = Simulation(scanning([[-9, 0], [9, 0], [-1, 1]], **keys))
    until(sim, lambda: sim.state.positions[0, 0] > -8.9 and sim.state.positions[1, 0] < 8.9)
    sim._engine.radio_cut = frozenset({0, 1})
    sim._engine.switch_off(0)
    until(sim, lambda: np.linalg.norm(sim.state.positions[1, :2]) < 0.3)


def test_a_rover_that_restarts_in_the_corridor_goes_on():
    world = station_world("jackal", 0) | {"control": {"starts": "anywhere"}}
    docked = dock(world, "kinematic", leaves=False)[0].time
    arrival, _, held = dock(
        world | {"faults": [{"robot": "bot", "crash_s": docked - 1.5, "restart_s": docked}]}, "kinematic"
    )
    assert_docked(arrival)
    assert held


@pytest.mark.parametrize("turn", [0.0, 0.4, -1.0])
def test_no_command_leaves_the_corridor_exceeds_its_speed_or_reaches_the_conveyor(turn):
    with Simulation(station_world("jackal", 0, controller=True) | CONTROLLED, physics="kinematic") as sim:
        until(sim, lambda: "docking controller" in sim.state.status[0].text)
        for _ in range(120):
            state = sim.step(commands={"bot": [2.0, 0.0, 0.0, turn * (abs(sim.state.headings[0] - math.pi / 2) < 0.6)]})
            assert np.linalg.norm(state.velocities[0]) <= SPEED
            x, y, _ = state.status[0].reference
            assert (abs(x) <= HALF_WIDTH + 1e-6, y <= 0.02 + 1e-6) == (True, True)
        assert turn or state.positions[0, 1] > -0.03
        assert all(sim.verdict().expectations)


def test_no_corner_exceeds_the_corridors_speed_while_a_turn_ends():
    """This drive changes its speed sooner than its yaw rate, so a corner is briefly faster than either command."""
    world = conveyor_world("nose first", vehicle=BLIND | {"lag_s": 0.05, "braking_m_s2": 0.5})
    world["places"][0] |= {"controller": True, "approach_m": 2.0}
    world["external"] = {"takeover": ["a"], "release_s": 0.5}
    with Simulation(world, physics="kinematic") as sim:
        until(sim, lambda: "docking controller" in sim.state.status[0].text)
        speeds, model = [], sim._engine.robots[0].model
        for command in ([1, 0, 0, 0.6], [1, 0, 0, 0], [1, 0, 0, -0.6], [1, 0, 0, 0]):
            for _ in range(10):
                sim.step(commands={"a": command})
                speeds.append(fastest_speed(model, sim._engine.truth, 0))
    assert 0.9 * SPEED < max(speeds) <= SPEED


def test_a_docking_controller_drives_the_last_stretch():
    arrivals, world = [], station_world("jackal", 0, controller=True, within_m=0.01) | CONTROLLED
    with Simulation(world, physics="kinematic", executor=lambda _: arrivals.append(arrival_of(sim)) or True) as sim:
        asked = sim._loop.agents[0].publications
        until(sim, lambda: asked()["docking"])
        assert json.loads(asked()["docking"][0])["place"] == "conveyor"
        assert sim.state.positions[0, 1] < -0.5
        until(sim, lambda: sim.state.positions[0, 1] > -0.06, commands={"bot": [0.04, 0, 0, 0]})  # for over 10 s
        assert not arrivals
        left_at = arrival_of(sim).distance
        until(sim, lambda: sim.tasks()[0].state == "done")
    assert abs(arrivals[0].distance - left_at) < 0.025
    assert arrivals[0].speed < 0.02


@pytest.mark.parametrize("command", [[-0.1, 0, 0, 0], [0, 0, 0, 0.4]])
def test_a_rover_that_is_driven_off_its_pose_takes_it_again_before_the_action(command):
    arrivals, world = [], station_world("jackal", 0) | CONTROLLED
    world["tasks"][0]["stops"][0]["stay_s"] = 1
    with Simulation(world, physics="kinematic", executor=lambda _: arrivals.append(arrival_of(sim)) or True) as sim:
        until(sim, lambda: sim.state.status[0].report_of(TaskStatus).activity == "staying")
        end = sim.state.time + 2
        until(sim, lambda: sim.state.time > end, commands={"bot": command})
        until(sim, lambda: arrivals)
    assert_docked(arrivals[0])


def with_second(at, **more):
    world = station_world("jackal", 0)
    second = {"name": "second", "vehicle": "mine", "position_m": at, "heading_rad": 1.57}
    first = world["tasks"][0] | {"robots": ["bot"]}
    return world | {"robots": [world["robots"][0] | {"position_m": [3, -3]}, second], "tasks": [first], **more}


def test_an_idle_rover_that_starts_at_the_entrance_parks_elsewhere():
    arrival, _, held = dock(with_second([0, -0.75], duration_s=30), "kinematic", leaves=False)
    assert_docked(arrival)
    assert held


def test_a_rover_queues_beside_the_way_out_and_says_for_whom_it_waits():
    world = with_second([0, -1.2])
    world["robots"][0]["position_m"] = [0.1, -3.4]
    world["tasks"].append({"name": "two", "robots": ["second"], "stops": [{"place": "conveyor", "action": "hold"}]})
    with Simulation(world, physics="kinematic", executor=lambda _: None) as sim:
        until(sim, lambda: sim.state.time > 20)
        assert sim.state.status[0].text == "waiting for second"
        assert abs(sim.state.positions[0, 0]) > 1.5


def test_an_ordered_fence_keeps_its_margin_in_a_corridor():
    corners = [[-4, -4], [4, -4], [4, 0.36], [-4, 0.36]]
    fence = {"at_s": 0.5, "operator": "ada", "heard_by": ["bot"], "order": "fence", "polygon_m": corners}
    signed = {"security": {"seal": "group"}, "operators": [{"name": "ada", "role": "administrator"}]}
    world = station_world("jackal", 0) | signed | {"commands": [fence], "obstacles": []}
    with Simulation(world, physics="kinematic") as sim:
        farthest = max(sim.step().positions[0, 1] for _ in range(400))
    assert -0.3 < farthest < -0.08


def test_a_stop_on_a_dock_is_refused():
    battery = {"capacity_j": 6000, "idle_w": 1, "motion_j_m": 5, "charge_w": 300}
    docks = [{"name": "charger", "place": "conveyor", "reach_m": 0.5, "power_w": 300}]
    with pytest.raises(InputError, match=r"stops\[0\].place is 'conveyor', on the dock charger"):
        resolve(
            Options(station_world("jackal", 0) | {"docks": docks, "battery": battery, "agreement": {"permits": {}}})
        )


def test_a_rover_charges_at_the_pose_of_a_place():
    battery = {"capacity_j": 6000, "idle_w": 1, "motion_j_m": 5, "charge_w": 300, "start": {"bot": 0.3}}
    docks = [{"name": "charger", "place": "conveyor", "reach_m": 0.5, "power_w": 300}]
    world = station_world("jackal", 0) | {"docks": docks, "battery": battery, "agreement": {"permits": {}}, "tasks": []}
    with Simulation(world, physics="kinematic") as sim:
        until(sim, lambda: (sim.state.status[0].charge or 0.0) > 0.31)
        assert_docked(arrival_of(sim))
        assert all(sim.verdict().expectations)


def test_an_order_takes_the_pose_of_a_place():
    goto = {"at_s": 1, "operator": "ada", "heard_by": ["bot"], "order": "goto", "place": "conveyor"}
    signed = {"security": {"seal": "group"}, "operators": [{"name": "ada", "role": "administrator"}]}
    with Simulation(
        station_world("jackal", 0) | signed | {"commands": [goto], "tasks": []}, physics="kinematic"
    ) as sim:
        until(sim, lambda: sim.state.time > 6 and sim.state.status[0].text == "arrived")
        assert_docked(arrival_of(sim))


def test_a_stored_task_follows_its_place_and_fails_without_it():
    before, after = [resolve(Options(station_world("jackal", 0, at_m=at))) for at in ([0, 0], [2, 0])]
    task = TaskValidator(before).parse(before.tasks[0])
    assert TaskValidator(after).site.located(task).stops[0].x == 200
    renamed = resolve(Options(station_world("jackal", 0, name="belt") | {"tasks": []}))
    assert "there is no such place" in TaskValidator(renamed).problems(task)[0]
    assert parse(dump(before), "world") == before


@pytest.mark.parametrize(
    ("place", "vehicle", "problem"),
    [
        ({"approach_m": None}, {}, "too near an obstacle .* or give it heading_rad and approach_m"),
        ({"heading_rad": -1.57}, {}, "lines up at .* too near a wall"),
        ({"heading_rad": None}, {}, "heading_rad is missing"),
        ({"heading_rad": 90}, {}, "heading_rad is 90"),
        ({"at_m": [0, 0.1]}, {}, "body 0.05 m into obstacles.0.; move it back"),
        ({"approach_m": None, "backwards": True}, {}, "backwards is true, but approach_m is missing"),
        ({"at_m": [0, 0, 1.57]}, {}, "a rover has no altitude"),
        (
            {},
            {"localisation_m": [0.05, 0]},
            "within_m is 0.03, must be at least .* 0.05 m; raise it, or set controller",
        ),
    ],
)
def test_a_pose_that_the_vehicle_cannot_take_is_refused(place, vehicle, problem):
    world = station_world("jackal", 0, **place)
    world["vehicles"]["mine"] = VEHICLES["jackal"] | vehicle
    with pytest.raises(InputError, match=problem):
        resolve(Options(world))


def test_a_dock_file_of_nav2_becomes_places(tmp_path, capsys):
    (tmp_path / "docks.yaml").write_text(
        "docks:\n  conveyor: {type: lift, frame: site, pose: [0, 0, 1.5708], id: '7'}\n"
    )
    assert main(["import", str(tmp_path / "docks.yaml")]) == 0
    said = capsys.readouterr()
    assert "conveyor is in the frame 'site'" in said.err
    arrival, _, _ = dock(station_world("jackal", 2) | yaml.safe_load(said.out), "kinematic", leaves=False)
    assert_docked(arrival)

    (tmp_path / "docks.yaml").write_text(f"docks:\n  {STATION['name']}: {{pose: [0, 0]}}\n")
    assert main(["import", str(tmp_path / "docks.yaml")]) == 2
    assert "docks.conveyor.pose is [0, 0], must be [x, y, yaw]" in capsys.readouterr().err


@pytest.mark.parametrize("direction", ["lift: {dock_direction: backward}", "dock_backwards: true"])
def test_a_dock_that_nav2_enters_backwards_becomes_such_a_place(tmp_path, capsys, direction):
    (tmp_path / "nav2.yaml").write_text(
        "docking_server:\n  ros__parameters:\n    dock_plugins: [lift]\n    docks: [conveyor]\n"
        f"    conveyor: {{frame: map, pose: [0, 0, 1.5708]}}\n    {direction}\n"
    )
    assert main(["import", str(tmp_path / "nav2.yaml")]) == 0
    arrival, _, has_left = dock(station_world("jackal", 2) | yaml.safe_load(capsys.readouterr().out), "kinematic")
    assert (arrival.distance < 0.05, arrival.angle > 177.0, has_left) == (True, True, True)


def test_every_objection_to_a_place_is_listed_with_its_distance():
    world = conveyor_world("nose first", gap=-0.03)
    world["places"][0] |= {"approach_m": 0.3, "within_m": 0.01}
    world["obstacles"].append({"polygon_m": [[-1.1, 0.33], [-1.05, 0.33], [-1.05, 0.43], [-1.1, 0.43]]})
    with pytest.raises(InputError) as refusal:
        resolve(Options(world | {"tasks": []}))
    expected = (
        "within_m is 0.01, must be at least",
        "too near a wall: it needs 0.79 m to turn; set it to 1.4",
        "body 0.03 m into obstacles[0]",
        "0.04 m between the rover's body and obstacles[5], which is not the station, must leave 0.1",
    )
    assert [part for part in expected if part not in str(refusal.value)] == []
