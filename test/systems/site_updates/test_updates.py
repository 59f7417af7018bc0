"""The site changes while the fleet works, and the work goes on."""

from __future__ import annotations

import math
import pickle

import numpy as np
import pytest
from site_updates import PACKING, SHELF, assert_held, delivery, depot, report, settle, started, versions
from two_halls import OPERATED, arrive, box, halls, opening, until

from swarm_consensus import InputError, Simulation
from swarm_consensus.systems.operators.component import OperatorsComponent
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.zones.status import ZoneStatus

MOVED = [SHELF, PACKING | {"at_m": [5, -3]}]
BATTERY = {"capacity_j": 3000, "idle_w": 1, "motion_j_m": 10, "charge_w": 100}


def states(sim):
    return [row.state for row in sim.tasks()]


@pytest.mark.parametrize("keys", [{}, OPERATED, {"security": {"seal": "identity"}}], ids=["open", "operators", "keys"])
def test_a_loaded_robot_follows_a_moved_station_without_a_stop(keys):
    world = depot(tasks=[delivery("order", robots=["r2"])], **keys)
    sim = Simulation(world)
    until(sim, lambda state: state.positions[2, 0] > -1.0)
    update, speeds = sim.update_site(world | {"places": MOVED}), []
    while versions(sim) != [2] * 3:
        speeds.append(np.linalg.norm(sim.step().velocities[2]))
    assert min(speeds) > 0.5
    until(sim, lambda _: states(sim) == ["done"])
    assert update.state == "in_force"
    assert math.dist(sim.state.positions[2, :2], (5, -3)) < 0.5
    assert_held(sim)


def test_a_task_whose_place_is_gone_fails_with_that_reason_unless_it_has_served_that_stop():
    world = depot(tasks=[delivery("loaded", robots=["r2"]), delivery("later", robots=["r2"])])
    sim = Simulation(world)
    until(sim, lambda state: state.positions[2, 0] > -1.0)
    settle(sim, sim.update_site(world | {"places": [PACKING], "tasks": []}))
    until(sim, lambda _: "active" not in states(sim))
    ended = {row.name: row for row in sim.tasks()}
    assert (ended["loaded"].state, ended["later"].state) == ("done", "failed")
    assert "'shelf'" in ended["later"].reason


def test_a_new_station_with_an_approach_takes_orders_and_going_back_removes_it():
    world, returns = depot(), {"name": "returns", "at_m": [0, 4], "heading_rad": 1.5708, "approach_m": 0.8}
    conveyor = {"polygon_m": box(-0.5, 4.45, 0.5, 5)}
    sim = started(world)
    settle(sim, sim.update_site(world | {"places": [SHELF, PACKING, returns], "obstacles": [conveyor]}))
    sim.submit(delivery("order", target="returns"))
    until(sim, lambda state: (np.linalg.norm(state.positions[:, :2] - (0, 4), axis=1) < 0.05).any())
    settle(sim, sim.update_site(world))  # the robot in the approach leaves first
    assert versions(sim) == [3] * 3
    with pytest.raises(InputError, match="returns"):
        sim.submit(delivery("late", target="returns"))
    assert_held(sim)


@pytest.mark.parametrize("physics", ["kinematic", pytest.param("mujoco", marks=pytest.mark.slow)])
def test_a_robot_drives_around_a_new_wall_and_through_one_that_is_gone(physics):
    old, new = {"polygon_m": box(3, -5, 3.2, 2)}, {"polygon_m": box(-0.1, -2, 0.1, 5)}
    world = halls([[-6, 0], [-6, -4]], [[6, -3]], obstacles=[old])
    sim, path = started(world, 1.5, physics=physics), []
    sim.update_site(world | {"obstacles": [new]})
    while math.dist(sim.state.positions[0, :2], (6, -3)) > 0.3:
        path.append(sim.step().positions[0, :2])
    crossings = [min(path, key=lambda point: abs(point[0] - x))[1] for x in (0.0, 3.1)]
    assert max(crossings) < -2.0
    assert_held(sim)


@pytest.mark.parametrize(
    "change",
    [
        {"obstacles": [{"polygon_m": box(-1, -1.5, 1.5, 1), "keep_out": True}]},
        {"bounds_m": [[1.5, -5], [8, 5]]},
        {"zones": [{"name": "gate", "polygon_m": box(-0.1, -1, 0.1, 1), "door": True}]},
    ],
    ids=["keep-out area", "geofence", "door"],
)
def test_a_robot_first_leaves_what_an_update_closes(change):
    world = halls([[3, 3], [3, -3]], [], control={"rate_hz": 10, "redundancy": 0, "starts": "anywhere"})
    world["mission"] = {"behaviour": "external"}
    sim = Simulation(world)
    until(sim, 3.0)
    sim.step(goals={"r0": (0, 0)})
    until(sim, lambda state: np.abs(state.positions[0, :2]).max() < 0.2)
    sim.step(goals={"r0": None})
    update = sim.update_site(world | change)
    until(sim, lambda _: update.waiting == ("r0",))
    assert "leaving" in sim.state.status[0].errand
    settle(sim, update)
    assert np.linalg.norm(sim.state.positions[0, :2]) > 0.5
    assert_held(sim)


def test_the_first_zones_of_a_site_are_obeyed():
    world = halls([[-6, -1], [-6, 1], [6, 3]], [[6, -1], [6, 1], [-6, 3]], openings=(0,))
    zones = [opening("door", 0, door=True), {"name": "slow", "polygon_m": box(-5, -5, -3, 5), "speed_m_s": 0.3}]
    sim = started(world, 2.0)
    settle(sim, sim.update_site(world | {"zones": zones}))
    arrive(sim)
    assert sim.verdict().metrics["zones"]["entries"]["door"] >= 3
    assert {each.name for each in sim.verdict().expectations} >= {"over_zone_speed", "door_contacts"}
    assert_held(sim)


@pytest.mark.slow
def test_a_robot_that_passes_another_keeps_out_of_a_zone_that_an_update_has_added():
    """Right of way has its own roadmap. With the old zones, it led the robot to a lease that it never asked for."""
    world = halls([[-4, 0], [0, 0.1]], []) | {"mission": {"behaviour": "external"}}
    sim = started(world)
    settle(
        sim, sim.update_site(world | {"zones": [{"name": "cell", "polygon_m": box(-1, -5, 1, -0.9), "capacity": 1}]})
    )
    sim.step(goals={"r0": (4, 0), "r1": (0, 0.1)})
    while math.dist(sim.state.positions[0, :2], (4, 0)) > 0.3:
        assert "zone cell" not in sim.step().status[0].active


def test_the_gate_limits_any_command_in_a_new_slow_zone():
    world = halls([[1, 0], [-6, 3]], [])
    sim = started(world)
    settle(
        sim, sim.update_site(world | {"zones": [{"name": "slow", "polygon_m": box(0, -5, 2, 5), "speed_m_s": 0.25}]})
    )
    assert 0.2 < sim._loop.agents[0].parts.shield.gate.share((1.0, 0.0, 0.0), 0.0, sim._engine.tick - 1) < 0.25


@pytest.mark.parametrize("zones", [[], [{"name": "far", "polygon_m": box(-8, 4, -7, 5), "speed_m_s": 0.5}]])
def test_a_limit_comes_into_force_only_after_a_fast_robot_has_slowed_down(zones):
    world = halls([[-6, -3], [-6, 3]], [[7, -3], [-6, 3]], zones=zones)
    world["vehicles"]["heavy"] = {"kind": "rover", "speed_m_s": 1.0, "lag_s": 0.5, "braking_m_s2": 0.5}
    world["robots"][0]["vehicle"] = "heavy"
    sim = Simulation(world)
    until(sim, lambda state: state.velocities[0, 0] > 0.8)
    slow = {"name": "slow", "polygon_m": box(-7, -5, 7, 0), "speed_m_s": 0.2}
    sim.update_site(world | {"zones": [*zones, slow]})
    until(sim, lambda _: versions(sim)[0] == 2)
    assert np.linalg.norm(sim.state.velocities[0]) < 0.2


def test_the_lease_on_a_removed_zone_ends_and_those_that_waited_go_on():
    room = {"name": "room", "polygon_m": box(-1, -5, 8, 5), "capacity": 1}
    world = halls([[-3, -3], [-6, 3]], [[4, -3], [4, 3]], zones=[room])
    sim = Simulation(world)
    until(sim, lambda state: state.time > 3 and "waiting for zone" in state.status[1].text)
    settle(sim, sim.update_site(world | {"zones": []}))
    arrive(sim)
    queue = sim._loop.agents[0].part(LogComponent).machines["zones"].places["room"]
    assert (queue.grants, queue.waiting, sim.state.status[0].report_of(ZoneStatus).held) == ([], [], ())
    assert_held(sim)


def test_a_robot_on_a_removed_dock_goes_on_charging_at_the_new_one():
    docks = [{"name": "west", "position_m": [-3, -3], "power_w": 100}]
    world = depot(battery=BATTERY | {"start": {"r0": 0.1}}, docks=docks, agreement={"permits": {}})
    sim = Simulation(world)
    until(sim, lambda state: state.time > 1 and state.status[0].errand == "charging at west")
    settle(sim, sim.update_site(world | {"docks": [{"name": "east", "position_m": [1, -3], "power_w": 100}]}))
    until(sim, lambda state: state.status[0].errand == "charging at east")
    charge = sim.state.status[0].charge
    until(sim, sim.state.time + 3.0)
    assert sim.state.status[0].charge > charge + 0.05
    assert sim._loop.agents[1].part(LogComponent).machines["permit"].places["west"].grants == []
    assert_held(sim)


def test_an_order_is_checked_against_the_geofence_in_force():
    commands = [
        {"at_s": 8, "operator": "ada", "order": "goto", "goal_m": [10, 0], "to": ["r0"], "heard_by": ["r0"]},
        {"at_s": 8, "operator": "ada", "order": "goto", "goal_m": [-7.2, 4], "to": ["r1"], "heard_by": ["r0"]},
    ]
    world = halls([[5, 0], [0, 3], [0, -3]], [], **OPERATED)
    sim = started(world | {"commands": commands})
    settle(sim, sim.update_site(world | {"bounds_m": [[-4, -5], [12, 5]]}))
    until(sim, lambda state: state.positions[0, 0] > 9.7)
    assert math.dist(sim.state.positions[1, :2], (0, 3)) < 0.3
    assert b"outside" in b"".join(sim._loop.agents[2].part(OperatorsComponent).desk.machine.lines)


def test_a_run_with_an_update_can_be_copied_and_saved(tmp_path):
    world = depot(tasks=[delivery("order")])
    sim = started(world)
    settle(sim, sim.update_site(world | {"places": MOVED, "obstacles": [{"polygon_m": box(2, -1, 3, 0)}]}))
    copy = pickle.loads(pickle.dumps(sim))
    assert (versions(copy), report(copy)) == (versions(sim), report(sim))
    assert "version 2 of the site is in force" in str(sim.save(tmp_path / "run").verdict.events)
