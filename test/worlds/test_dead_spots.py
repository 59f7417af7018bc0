"""Rovers whose scanners keep them apart work without a radio, use it where they have one, and still obey a stop."""

import math

import numpy as np
import pytest
import yaml
from scanning_fleet import JACKAL, SILENT, scanning
from two_halls import OPERATED, arrive, box, until

from swarm_consensus import Simulation
from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.rules.rovers.teammate_rule import TeammateRule
from swarm_consensus.scenario.reading.find import find_world
from swarm_consensus.simulation import scanners
from swarm_consensus.systems.tasks.model.status import TaskStatus

pytestmark = pytest.mark.slow
WEST = {"range_m": 3, "access_points_m": [[-9, 0]]}
DOOR = [{"polygon_m": box(-0.1, side * 0.6, 0.1, side * 6)} for side in (-1, 1)]


def time_to_arrive(world):
    sim = Simulation(world)
    arrive(sim)
    assert not sim.verdict().has_failure
    return sim.state.time


def paired(sim, robot):
    return sim._loop.agents[robot].parts.shield.filter.get(TeammateRule).pairing.paired


def with_base(goal, **keys):
    """One rover, and a stationary computer without a scanner beside the only access point."""
    world = scanning([[-7.5, 0]], [goal], radio=WEST, agreement={"voters": ["mast"]}, **keys)
    world["robots"].append({"name": "mast", "vehicle": "rover", "position_m": [-9.2, 1.5]})
    world["mission"]["base"] = "mast"
    return world


def test_a_robot_passes_one_without_power_in_an_aisle_and_needs_no_quorum():
    faults = [{"robot": name, "crash_s": 0.5} for name in ("r1", "r2")]
    world = scanning([[1, 2.2], [5, 0.6], [19, 1]], [[9, 2.2]], bounds_m=[[0, 0], [20, 3.5]], faults=faults)
    assert time_to_arrive(world) < 25.0  # 8 m at half speed, and the wait for the last states to expire


@pytest.mark.release
def test_a_robot_in_contact_passes_a_door_as_fast_as_with_the_radio_alone():
    route = [[-2, 0], [2.5, 3]], [[2, 0]]
    by_radio = time_to_arrive(scanning(*route, {"separation": "radio"}, obstacles=DOOR))
    assert time_to_arrive(scanning(*route, obstacles=DOOR)) <= by_radio + 0.2
    assert time_to_arrive(scanning(*route, obstacles=DOOR, radio=SILENT)) > by_radio + 1.0


def test_a_door_does_not_shut_so_close_behind_a_rectangle_that_its_leaf_may_be_a_teammate():
    """The scanner's seam is at the rear, and cuts the leaf into two runs that are each as short as a robot."""
    scanner = {"beams": 180, "range_m": 5, "rate_hz": 5, "thinnest_m": 0.2}
    cart = {"kind": "rover", "footprint_m": [0.89, 0.58], "localisation_m": [0.03, 0], "speed_m_s": 0.2}
    world = scanning([[-1.5, 0], [9, 4]], [[2, 0]], faults=[{"robot": "r1", "crash_s": 0}]) | {
        "vehicles": {"cart": cart | {"scanner": scanner}},
        "obstacles": [{"polygon_m": box(-0.1, side * 0.85, 0.1, side * 6)} for side in (-1, 1)],
        "zones": [{"name": "door", "polygon_m": box(-0.1, -0.85, 0.1, 0.85), "door": True}],
        "doors": [{"zone": "door", "opens_s": 0.3}],
        "agreement": {"voters": ["r0"]},
    }
    sim, track = Simulation(world), []
    while not sim.done and sim.step().positions[0, 0] < 1.9:
        track.append(sim.state.positions[0, 0])
    behind = np.array([x for x in track if x > 0.5])[:: round(2.0 / sim.period)]
    assert not sim.done
    assert np.diff(behind).min() > 0.02  # m in 2 s: it never stands while the door shuts


@pytest.mark.parametrize("fault", ["mute_s", "deaf_s"])
def test_both_robots_keep_the_separation_constraint_for_a_window_after_either_was_paired(fault):
    sim = Simulation(scanning([[0, 0], [2, 0]], faults=[{"robot": "r0", fault: 1, "until_s": 5}]))
    last_paired, first_dropped = -math.inf, math.inf
    while sim.step().time < 5.0:
        if paired(sim, 0) or paired(sim, 1):
            last_paired = sim.state.time
        if last_paired > 0.0 and not all(agent.neighbours.placed for agent in sim._loop.agents):
            first_dropped = min(first_dropped, sim.state.time)
    assert 1.0 < last_paired <= first_dropped - sim._loop.agents[0].config.teammates.window < 5.0
    until(sim, 5.5)
    assert (paired(sim, 0), paired(sim, 1)) == ({1}, {0})


def test_robots_that_are_closer_than_the_separation_when_the_radio_returns_do_not_pair():
    radio = {"range_m": 40, "partitions": [{"from_s": 0, "until_s": 6, "groups": [["r0"]]}]}
    sim = Simulation(scanning([[0, 0], [1.3, 0]], radio=radio, mission={"behaviour": "external"}))
    while sim.state.time < 6.0:
        sim.step(commands={"r0": (1, 0, 0, 0)})
    assert np.ptp(sim.state.positions[:, 0]) < sim._loop.agents[0].neighbours.separation[1]
    until(sim, 6.5)
    assert sim._loop.agents[0].neighbours.placed
    assert not paired(sim, 0) | paired(sim, 1)


@pytest.mark.release
def test_a_robot_stops_making_way_by_its_scanner_soon_after_the_radio_returns():
    """The lay-by is outside the aisle, 5 m behind r1. The way there and the wait of 12 s would take over 20 s."""
    walls = [{"polygon_m": box(-8, side * 0.7, 3, side * 6)} for side in (-1, 1)]
    radio = {"range_m": 40, "partitions": [{"from_s": 0, "until_s": 26, "groups": [["r0"]]}]}
    sim = Simulation(scanning([[-2, 0], [4.5, 0]], [[-2, 0], [-9, 2]], obstacles=walls, radio=radio))
    until(sim, lambda _: paired(sim, 1))
    assert "cannot hear" in sim.state.status[1].errand
    until(sim, sim.state.time + 12.5)
    assert not sim.state.status[1].errand


@pytest.mark.release
def test_a_robot_on_its_way_to_a_charger_backs_out_of_a_jam():
    """r1 needs the dock at the other end of an aisle, in which r0 stands unheard."""
    walls = [{"polygon_m": box(-8, side * 0.7, 3, side * 6)} for side in (-1, 1)]
    radio = {"range_m": 40, "partitions": [{"from_s": 0, "until_s": 90, "groups": [["r0"]]}]}
    keys = {
        "obstacles": walls,
        "radio": radio,
        "docks": [{"name": "dock", "position_m": [-9, 2]}],
        "battery": {"capacity_j": 1e5, "start": {"r1": 0.12}},
        "agreement": {"voters": ["r1"], "permits": {}},
    }
    sim = Simulation(scanning([[-2, 0], [4.5, 0], [8, 3]], **keys))
    until(sim, lambda state: state.positions[1, 0] < 0.0)
    assert "dock" in sim.state.status[1].errand
    until(sim, lambda state: state.positions[1, 0] > 3.0)


def test_a_robot_whose_permit_expires_on_the_way_does_not_wait_unheard_in_front_of_the_dock():
    """The dock has coverage, but not the side from which the robot comes."""
    keys = {
        "radio": {"range_m": 3, "access_points_m": [[-8, 0], [5, 2]]},
        "docks": [{"name": "dock", "position_m": [3.2, 0], "reach_m": 0.5}],
        "battery": {"capacity_j": 1e5, "start": {"r0": 0.05}},
        "agreement": {"computers": ["server"], "voters": ["server"], "permits": {"lease_s": 8, "renew_s": 1}},
        "duration_s": 50,
    }
    sim = Simulation(scanning([[-7, 0]], **keys))
    until(sim, lambda state: state.time > 1 and state.status[0].errand == "charging at dock")


def test_a_robot_that_looks_through_a_teammate_says_so_and_stands_without_the_radio(monkeypatch):
    monkeypatch.setattr(scanners.Scene, "add_to", lambda *_: None)
    radio = {"range_m": 40, "partitions": [{"from_s": 4, "until_s": 90, "groups": [["r0"]]}]}
    sim = Simulation(scanning([[0, 0], [2, 0]], radio=radio, mission={"behaviour": "external"}))
    until(sim, 4.0)
    assert "its scanner does not show r1" in sim.state.status[0].errand
    while sim.state.time < 10.0:
        sim.step(commands={"r0": (1, 0, 0, 0)})
    assert not sim.verdict().has_failure
    assert sim.state.status[0].reason is Reason.NO_SCAN


def test_a_robot_returns_into_contact_after_a_third_of_its_time_and_then_obeys_a_halt():
    halt = {"at_s": 7, "operator": "ada", "order": "halt", "heard_by": ["mast"]}
    sim = Simulation(with_base([9, 0], control={"unheard_s": 20}, commands=[halt], **OPERATED))
    until(sim, lambda state: state.time > 1 and state.status[0].reason is Reason.OUT_OF_CONTACT)
    assert sim.state.positions[0, 0] > -2.0
    until(sim, lambda state: state.status[0].reason is Reason.HALTED)
    assert math.dist(sim.state.positions[0, :2], (-9, 0)) > WEST["range_m"] - 0.5


def test_a_robot_without_contact_stops_in_time_and_a_joystick_fetches_it_slowly():
    world = with_base([9, 0], control={"unheard_s": 10}, external={"takeover": ["r0"]})
    sim = Simulation(world | {"radio": SILENT})
    until(sim, 11.5)
    assert "fetch it with a joystick" in sim.state.status[0].text
    assert np.linalg.norm(sim.state.velocities[0]) < 0.05
    speeds = [np.linalg.norm(sim.step(commands={"r0": (-1, 0, 0, 0)}).velocities[0]) for _ in range(20)]
    agent = sim._loop.agents[0]
    command = agent.gated(VelocityCommand(np.array((1.0, 0, 0)), 0.0), agent.parts.given.tick)
    assert command.linear[0] == pytest.approx(0.3)
    assert 0.25 < max(speeds) <= 0.3 + 1e-6


def test_a_robot_that_restarts_in_a_dead_spot_stands_until_its_states_have_expired_and_then_returns():
    """It stands for as long as `unheard_s`, so that time must not count."""
    faults = [{"robot": "r0", "crash_s": 8, "restart_s": 8.5}]
    world = with_base([-4, 0], control={"unheard_s": 10}, faults=faults, **OPERATED)
    world["robots"].append({"name": "r1", "vehicle": "cart", "position_m": [-9, -2]})  # which may rely on them
    world["mission"]["goals_m"]["r1"] = [-9, -2]
    sim = Simulation(world)
    until(sim, 18.4)
    assert sim.state.positions[0, 0] == pytest.approx(-4.0, abs=0.3)
    until(sim, lambda state: state.positions[0, 0] < -6.0)


@pytest.mark.release
def test_a_robot_that_restarts_beside_a_teammate_in_a_dead_spot_still_returns_to_its_first_contact():
    faults = [{"robot": "r0", "crash_s": 20, "restart_s": 20.5}, {"robot": "r1", "crash_s": 30}]
    starts, control = [[-8, 0], [-8, 2.5], [-8, -2.5]], {"starts": "anywhere", "unheard_s": 30}
    sim = Simulation(scanning(starts, [[0, 0], [0, 2.5]], control, radio={"range_m": 4}, faults=faults))
    until(sim, 30.0)
    assert sim.state.positions[0, 0] > -1.0
    until(sim, lambda state: state.positions[0, 0] < -4.0)


@pytest.mark.parametrize(("deaf", "stands"), [((), (2.0, 7.0)), (("r2",), (10.0, 12.0))])
def test_a_robot_that_restarts_goes_on_once_all_teammates_have_its_new_position(deaf, stands):
    """It stands at least until the commands of a teammate have ended, which takes 2 s."""
    faults = [{"robot": "r0", "crash_s": 1, "restart_s": 1.5}, *[{"robot": name, "crash_s": 1} for name in deaf]]
    sim = Simulation(scanning([[-8, 0], [6, 3], [6, -3]], [[8, 0]], faults=faults))
    until(sim, 2.5)
    until(sim, lambda state: state.velocities[0, 0] > 0.1)
    assert stands[0] < sim.state.time - 1.5 < stands[1]


@pytest.mark.release
@pytest.mark.parametrize(("fault", "counts"), [("shutdown_s", False), ("crash_s", True)])
def test_a_robot_that_is_declared_away_may_still_hide_but_one_that_has_shut_down_does_not(fault, counts):
    notices = [{"at_s": 6, "robot": "r2", "word": "away"}] * counts
    world = scanning([[0, 0], [-4, 0], [2, 0]], control={"starts": "anywhere"}, notices=notices)
    sim = Simulation(world | {"faults": [{"robot": "r2", fault: 2}]})
    until(sim, 12.0)
    robot = sim._loop.agents[0].parts
    assert robot.admission.fleet.is_gone(2)
    assert (robot.shield.filter.get(TeammateRule).nearest is not None) == counts


def test_a_robot_in_a_dead_spot_allows_for_one_that_had_shut_down_and_is_admitted_again():
    world = with_base(
        [-1, 0], control={"starts": "anywhere"}, faults=[{"robot": "r1", "shutdown_s": 3, "restart_s": 20}]
    )
    world["robots"].insert(0, world["robots"].pop())  # the base breaks a tie
    world["robots"].append({"name": "r1", "vehicle": "cart", "position_m": [-9, -2]})
    world["mission"]["goals_m"]["r1"] = [-3, 0]
    sim = Simulation(world)
    until(sim, lambda state: state.positions[2, 0] > -3.5)
    robot = sim._loop.agents[1].parts
    assert robot.admission.fleet.is_gone(2)
    assert robot.shield.filter.get(TeammateRule).pace < JACKAL["speed_m_s"]


@pytest.mark.release
def test_a_robot_in_a_dead_spot_allows_for_one_that_was_added_meanwhile():
    world = with_base([-1, 0], control={"starts": "anywhere"})
    world["robots"].reverse()  # the base breaks a tie
    world["robots"].append({"name": "r1", "vehicle": "cart", "position_m": [-9, -2], "added": True, "joins_s": 20})
    world["mission"]["goals_m"]["r1"] = [-3, 0]
    sim = Simulation(world)
    until(sim, lambda state: state.positions[2, 0] > -3.5)
    robot = sim._loop.agents[1]
    assert len(robot.config.roster) == 2
    assert robot.parts.shield.filter.get(TeammateRule).pace < JACKAL["speed_m_s"]


def test_a_delivery_in_a_dead_spot_outlasts_its_lease_and_is_reported_on_the_next_contact():
    stops = [{"at_m": [-5, 0], "action": "load", "stay_s": 12}, {"at_m": [-4, 0], "action": "unload"}]
    requests, states = set(), []
    world = with_base([0, 0], mission={"behaviour": "tasks"}, tasks=[{"name": "order", "stops": stops}])
    sim = Simulation(world, executor=lambda request: requests.add((request.key, request.token)) or True)
    while "done" not in states:
        sim.step()
        states += [row.state for row in sim.tasks() if [row.state] != states[-1:]]
    assert states[-2:] == ["active", "done"]
    assert states.count("active") == 1
    assert requests == {("order/1/0", 1), ("order/1/1", 1)}


def test_a_robot_that_returns_into_contact_does_not_turn_in_to_a_station_on_its_way():
    """The first stop uses up a third of its time, and the second would leave it none to return."""
    shelf = {"name": "shelf", "at_m": [-2, 2.5], "heading_rad": math.pi / 2, "approach_m": 0.8}
    stops = [{"at_m": [3, 0], "stay_s": 6}, {"place": "shelf", "stay_s": 20}]
    keys = {"places": [shelf], "mission": {"behaviour": "tasks"}, "tasks": [{"name": "order", "stops": stops}]}
    sim = Simulation(with_base([0, 0], control={"unheard_s": 48}, **keys))
    until(sim, lambda state: state.time > 1 and state.status[0].reason is Reason.OUT_OF_CONTACT)
    assert sim.state.positions[0, 0] > 1.0
    until(sim, lambda state: state.positions[0, 0] < -5.0 or state.positions[0, 1] > 2.0)
    assert sim.state.positions[0, 0] < -5.0
    until(sim, lambda _: sim.tasks()[0].state == "done")


def test_the_status_names_the_key_if_a_link_holds_a_delivery_back():
    world = with_base([0, 0], mission={"behaviour": "tasks"}, tasks=[{"name": "order", "stops": [{"at_m": [-5, 0]}]}])
    world["robots"].append({"name": "spare", "vehicle": "rover", "position_m": [-9.2, -0.5]})
    world["faults"] = [{"robot": "spare", "crash_s": 0.5}]
    sim = Simulation(world | {"radio": {"range_m": 4}, "control": {"rate_hz": 10}, "duration_s": 25})
    until(sim, lambda state: state.time > 1 and "control.redundancy" in state.status[0].report_of(TaskStatus).alarm)


@pytest.mark.release
def test_racks_that_attenuate_the_radio_do_not_hold_deliveries_back():
    ways = [([1.5, 13], [3, 2]), ([9.5, 6], [9.5, 2]), ([17.5, 13], [16, 2])]
    tasks = [
        {
            "name": f"order_{i}",
            "robots": [f"r{i}"],
            "stops": [{"at_m": a, "action": "load"}, {"at_m": b, "action": "unload"}],
        }
        for i, (a, b) in enumerate(ways)
    ]
    world = scanning([[7, 1.5], [9.5, 1.5], [12, 1.5]], control={"rate_hz": 20}, tasks=tasks, agreement={})
    world |= {
        "bounds_m": [[0, 0], [19, 15]],
        "obstacles": [{"polygon_m": box(x, 4, x + 2, 15)} for x in (5, 12)],
        "vehicles": {"cart": JACKAL | {"speed_m_s": 1.0}},
        "radio": {"range_m": 20, "wall_loss_db": 7},
        "mission": {"behaviour": "tasks"},
        "duration_s": 45,
    }
    sim = Simulation(world)
    until(sim, lambda _: [row.state for row in sim.tasks()] == ["done"] * 3)


@pytest.mark.release
@pytest.mark.parametrize("failed", [(), ("west", "east")])
def test_explorers_part_and_bring_the_whole_map_back_even_if_only_one_works(failed):
    world = yaml.safe_load(find_world("three_wings").read_text(encoding="utf-8"))
    world["faults"] = [{"robot": name, "crash_s": 0.5} for name in failed]
    world["expect"]["connected"] = None
    control = {"rate_hz": 10, "separation": "scanner", "unheard_s": 600}  # so that a lone robot is not called back
    sim = Simulation(world | {"control": control, "duration_s": 300})
    starts = sim.state.positions.copy()
    until(sim, lambda state: state.time > 5 and {each.reason for each in state.status if each} == {Reason.ARRIVED})
    until(sim, sim.state.time + 3.0)
    assert np.linalg.norm(sim.state.positions - starts, axis=1).max() < 1.5
    assert all(each.held for each in sim.verdict().expectations)


SWAPS = {
    "open space": [],
    "a wide aisle": [{"polygon_m": box(-6, side * 1.2, 6, side * 6)} for side in (-1, 1)],
    "a door": DOOR,
    "a single lane": [{"polygon_m": box(-2.5, side * 0.7, 2.5, side * 6)} for side in (-1, 1)],
}


@pytest.mark.release
@pytest.mark.parametrize("site", SWAPS)
def test_robots_swap_places_without_a_radio(site):
    ends = [[-4, 0], [4, 0]]
    limit = 29.0 if site == "a wide aisle" else 90.0  # there they need 23 s, and 34 s without giving each other a berth
    assert time_to_arrive(scanning(ends, ends[::-1], obstacles=SWAPS[site], radio=SILENT)) < limit


@pytest.mark.release
def test_rectangles_that_drive_side_by_side_unheard_open_their_gap():
    """The gap sets their speed, so on parallel paths they would creep all the way."""
    cart = {"kind": "rover", "footprint_m": [0.89, 0.58], "speed_m_s": 1.2, "scanner": {"range_m": 5}}
    keys = {"vehicles": {"cart": cart}, "mission": {"behaviour": "external"}, "control": {"starts": "anywhere"}}
    sim = Simulation(scanning([[-8, -1.5], [-8, 1.5]], radio=SILENT, **keys))
    for robot, y in enumerate((-0.7, 0.7)):
        sim._engine.switch_off(robot)
        sim._engine.carry(robot, (-8, y))
        sim._engine.switch_on(robot)
    sim.step(goals={"r0": (8, -1), "r1": (8, 1)})
    until(sim, lambda state: state.positions[:, 0].min() > -6.5)
    assert np.ptp(sim.state.positions[:, 1]) > 2.0


@pytest.mark.slow
def test_an_idle_robot_crosses_a_dead_spot_to_its_parking_place():
    bays = [{"name": f"bay_{index}", "at_m": at, "parking": True} for index, at in enumerate([[7, 0], [-8, 2]])]
    keys = {"places": bays, "agreement": {"computers": ["server"]}, "mission": {"behaviour": "tasks"}, "duration_s": 40}
    sim = Simulation(scanning([[-5, 0], [-8, 2]], radio={"range_m": 4, "access_points_m": [[-7, 0], [7, 0]]}, **keys))
    until(sim, lambda state: state.positions[0, 0] > 6.5)
