"""A rover's true shape holds in every rule: beside obstacles and teammates, in zones, among people and at stations."""

from __future__ import annotations

import math
from types import SimpleNamespace

import numpy as np
import pytest
from campaign.draft import rectangle
from experiments.conveyors import CARRIER, LIDARS, WAYS, conveyor_world, handed_over, with_unheard_teammate
from experiments.rectangles import AMR, BLIND, END_LIDARS, FRONT, NarrowSite, driven
from site_updates import settle

from swarm_consensus import Simulation
from swarm_consensus.rovers.checks.places import station_notes
from swarm_consensus.rovers.docking import _course_error
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.rules import uses_passages
from swarm_consensus.safety.rules.rovers.teammate_rule import TeammateRule
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.placement import place

LONG = AMR | {"footprint_m": [1.2, 0.6], "speed_m_s": 1.0}
LOW = {"kind": "rover", "like": "jackal", "speed_m_s": 0.85, "localisation_m": [0.03, 0], "scanner": {"range_m": 6}}
TALL = LOW | {"radius_m": 0.45, "height_m": 0.38}
SCANNERS = {"separation": "scanner", "starts": "anywhere"}


def site(robots, duration, control=None, **keys):
    """`robots` maps each name to its vehicle and its start."""
    return {
        "file_version": 1,
        "name": "bodies",
        "bounds_m": [[-6, -6], [12, 8]],
        "radio": {"range_m": 40},
        "control": {"rate_hz": 10} | (control or {}),
        "vehicles": {name: vehicle for name, (vehicle, _) in robots.items()},
        "robots": [{"name": name, "vehicle": name, "position_m": start} for name, (_, start) in robots.items()],
        "mission": {"behaviour": "external"},
        "expect": {"contacts": 0},
        "duration_s": duration,
    } | keys


def played(world, goals=None, command=None, until=lambda _: False):
    """Run a world with `goals` by time, s, or with one command for the first robot."""
    sim = Simulation(world)
    while not (sim.done or until(sim.state)):
        commands = None if command is None else {sim.state.names[0]: command}
        sim.step(goals=(goals or {}).get(round(sim.state.time, 1)), commands=commands)
    return sim


def farthest_east(world):
    """Return the greatest x of the first robot, m."""
    sim = Simulation(world)
    return max(sim.step().positions[0, 0] for _ in range(round(world["duration_s"] / sim.period)))


def pallet(gap, from_s=1):
    return [{"polygon_m": rectangle(0.0, 0.29 + gap + 0.4, 0.6, 0.4), "known": False, "from_s": from_s}]


def test_a_rectangle_drives_clear_of_a_pallet_beside_it_before_it_turns():
    world = site({"a": (AMR, [0, 0])}, 25, obstacles=pallet(0.15))
    sim = played(world, {2.0: {"a": (0, -3)}}, until=lambda state: state.positions[0, 1] < -1.0)
    assert not sim.done
    assert all(sim.verdict().expectations)
    assert not sim.verdict().breaches


@pytest.mark.parametrize("near_zone", [0.05, 0.48], ids=["uses passages", "keeps its circle"])
def test_no_joystick_turns_a_rectangle_into_a_pallet_that_is_put_down_beside_it(near_zone):
    vehicle = AMR | {"scanner": {"min_range_m": near_zone}}
    # a robot says that it is blocked after 4 s, two lags and the time for half a turn: 7.5 s after the first command
    sim = Simulation(site({"a": (vehicle, [0, 0])}, 10, obstacles=pallet(0.2)))
    (config,) = agent_configs(sim.scenario, place(sim.scenario, np.random.default_rng(0)))
    assert uses_passages(config) == (near_zone < 0.1)
    while not sim.done:
        sim.step(commands={"a": [0, 0, 0, 2.0 * (sim.state.time > 2.0)]})
    assert all(sim.verdict().expectations)
    assert sim.state.status[0].text == "blocked by scanned obstacle"


def test_a_disc_drives_away_from_something_that_is_put_down_within_its_margin():
    near = [{"polygon_m": rectangle(-0.68, 0.0, 0.3, 0.3), "known": False, "from_s": 1}]
    sim = played(site({"a": (LOW, [0, 0])}, 6, obstacles=near), {2.0: {"a": (3, 0)}})
    assert sim.state.positions[0, 0] > 1.0


@pytest.mark.slow
def test_a_rectangle_that_is_switched_on_beside_a_parked_one_leaves_without_turning_into_it():
    faults = [{"robot": "a", "shutdown_s": 1, "restart_s": 8, "position_m": [0, 1.6]}, {"robot": "b", "shutdown_s": 1}]
    robots = {"server": (LOW, [10, 6]), "b": (LONG, [0, 2.4]), "a": (LONG, [0, -1])}
    world = site(robots, 40, SCANNERS, faults=faults, mission={"behaviour": "external", "base": "server"})
    sim = played(world, {22.0: {"a": (0, -3)}}, until=lambda state: state.time > 22 and state.positions[2, 1] < 0.5)
    assert not sim.done
    assert all(sim.verdict().expectations)
    assert not sim.verdict().breaches


@pytest.mark.slow
def test_a_robot_parks_so_far_from_one_that_has_shut_down_that_both_can_part_again():
    faults = [{"robot": "a", "shutdown_s": 3, "restart_s": 19}]
    world = site({"b": (LOW, [0, 2.5]), "a": (LONG, [0, 0])}, 60, SCANNERS, faults=faults)
    goals = {12.0: {"b": (0, 0.75)}, 32.0: {"a": (0, -3), "b": (0, 5)}}
    sim = played(world, goals, until=lambda state: state.positions[0, 1] - state.positions[1, 1] > 3)
    assert not sim.done
    assert all(sim.verdict().expectations)


@pytest.mark.slow
def test_robots_that_are_put_down_too_close_to_part_stand_and_say_how_far_to_move_them():
    faults = [{"robot": "a", "shutdown_s": 1, "restart_s": 6, "position_m": [0, 1.72]}]
    world = site({"b": (LOW, [0, 2.5]), "a": (LONG, [0, -1])}, 24, SCANNERS, faults=faults)
    sim = played(world, {19.0: {"a": (0, -3), "b": (0, 5)}})
    assert [(each.reason, each.detail) for each in sim.state.status] == [(Reason.NO_CLEARANCE, name) for name in "ab"]
    assert sim.state.status[0].text.startswith("too close to a: move it 0.")
    assert abs(sim.state.headings[1]) < 0.01


@pytest.mark.parametrize("forward", [0.0, 1.0])
def test_no_corner_exceeds_the_limit_of_a_zone(forward):
    zones = [{"name": "canteen", "polygon_m": rectangle(0.0, 0.0, 3.0, 3.0), "speed_m_s": 0.3}]
    verdict = played(site({"a": (BLIND, [0, 0])}, 4, zones=zones), command=[forward, 0, 0, 3.0]).verdict()
    assert verdict.held
    assert 0.8 < verdict.metrics["zones"]["speed_share"] <= 1.0


def test_a_rectangle_that_spins_has_slowed_its_corners_when_a_person_reaches_them():
    walk = [{"path_m": [[6, 0.3], [-5, 0.3]], "speed_m_s": 1.6}]
    sim, rates = Simulation(site({"a": (AMR, [0, 0])}, 4.5, people={}, pedestrians=walk)), []
    while not sim.done:
        before = sim.state.headings[0]
        turned = sim.step(commands={"a": [0, 0, 0, 3.0]}).headings[0] - before
        rates.append(math.remainder(turned, math.tau) / sim.period)
    assert max(rates) * 0.53 > 0.5
    assert 0.1 < sim.verdict().metrics["pedestrian_contact_speed_m_s"] <= 0.3


@pytest.mark.slow
@pytest.mark.release_after(3)
@pytest.mark.parametrize(
    ("way", "vehicle"), [*zip(WAYS, (AMR, FRONT, BLIND), strict=True), *[(way, CARRIER) for way in WAYS]]
)
def test_a_rectangle_docks_4_cm_from_a_conveyor_and_leaves(way, vehicle):
    handover, has_left = handed_over(conveyor_world(way, vehicle=vehicle))
    assert has_left
    assert handover.gap == pytest.approx(0.04, abs=0.02)
    assert handover.angle < 2.0


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("way", WAYS)
def test_a_rectangle_docks_at_contact_while_a_teammate_is_unheard(way):
    handover, has_left = handed_over(with_unheard_teammate(conveyor_world(way, gap=0.0, vehicle=AMR)))
    assert has_left
    assert handover.gap < 0.02


@pytest.mark.slow
@pytest.mark.parametrize(
    ("way", "vehicle"), [("nose first", AMR), ("alongside", CARRIER)], ids=["one lidar", "within a lidar's near zone"]
)
def test_a_rectangle_that_restarts_at_the_conveyor_backs_out(way, vehicle):
    world = conveyor_world(way, gap=0.0, vehicle=vehicle)
    (station,) = world["places"]
    pose = {"position_m": station["at_m"], "heading_rad": station["heading_rad"]}
    world["faults"] = [{"robot": "a", "crash_s": 0.1, "restart_s": 1} | pose]
    world["tasks"][0]["stops"].pop(0)
    sim = played(
        world | {"duration_s": 20, "control": {"rate_hz": 10, "starts": "anywhere"}},
        until=lambda state: state.time > 2 and math.dist(state.positions[0, :2], station["at_m"]) > 1.0,
    )
    assert not sim.done
    assert all(sim.verdict().expectations)


@pytest.mark.slow
def test_a_rectangle_that_has_no_room_to_steer_beside_its_station_backs_out_straight():
    world = conveyor_world("alongside", gap=0.15, vehicle=AMR)
    (station,) = world["places"]
    nearer = [station["at_m"][0] + 0.065, 0.0]  # 0.085 m are left, and it keeps 0.08 m
    world["faults"] = [{"robot": "a", "crash_s": 0.1, "restart_s": 1, "position_m": nearer, "heading_rad": 1.5708}]
    world["tasks"][0]["stops"].pop(0)
    sim = played(
        world | {"duration_s": 15, "control": {"rate_hz": 10, "starts": "anywhere"}},
        until=lambda state: state.time > 2 and math.dist(state.positions[0, :2], nearer) > 1.0,
    )
    assert not sim.done
    assert all(sim.verdict().expectations)


@pytest.mark.slow
def test_a_rectangle_without_a_lease_backs_out_across_the_middle_of_its_charger():
    place = {"name": "charger", "at_m": [0, 0], "heading_rad": 0, "approach_m": 0.8, "within_m": 0.1}
    keys = {
        "places": [place],
        "docks": [{"name": "dock", "place": "charger", "reach_m": 1.2, "power_w": 600}],
        "battery": {"capacity_j": 6000, "idle_w": 1, "motion_j_m": 5, "charge_w": 600},
        "obstacles": [{"polygon_m": rectangle(0.85, 0.0, 0.3, 0.3)}],
        "agreement": {"permits": {}},
        "faults": [{"robot": "a", "crash_s": 0.1, "restart_s": 1, "position_m": [0.06, 0], "heading_rad": 0}],
        "mission": {"behaviour": "go_to", "goal_m": [-4, 0]},
    }
    sim = Simulation(site({"a": (BLIND, [-4, 0])}, 25, {"starts": "anywhere"}, **keys))
    while sim.state.time < 1.5:
        sim.step()
    (robot,) = sim._loop.agents
    robot.halt()
    while sim.state.time < 16.0:  # after a restart, its dock stays open for one lease of 12 s
        sim.step()
    assert sim.state.positions[0, 0] > 0.03
    robot.resume()
    while not sim.done:
        sim.step()
    assert sim.state.positions[0, 0] < -0.8


def docked_by_controller(gap, is_added=False):
    """Return the verdict of a docking controller that drives straight on at full speed, and where the nose ends, m."""
    world = conveyor_world("nose first", gap=gap, vehicle=AMR) | {"external": {"takeover": ["a"]}, "duration_s": 18}
    world["robots"][0] |= {"position_m": [-1.6, 0], "heading_rad": 0}
    world["places"][0]["controller"] = True
    sim, drives = Simulation(world | {"obstacles": [], "places": [], "tasks": []} if is_added else world), False
    if is_added:
        settle(sim, sim.update_site(world))
        sim.submit(world["tasks"][0])
    while not sim.done:
        drives = drives or (sim.state.status[0] is not None and sim.state.status[0].reason is Reason.NO_INPUT)
        sim.step(commands={"a": [1.0, 0, 0, 0]} if drives else None)
    return sim.verdict(), sim.state.positions[0, 0] + 0.445


@pytest.mark.slow
@pytest.mark.parametrize("is_added", [False, True], ids=["in the file", "added by an update"])
def test_a_docking_controller_reaches_a_charger_but_gets_no_further_than_its_position_error(is_added):
    verdict, nose = docked_by_controller(0.0, is_added)
    assert 0.0 < nose < 0.03 + 0.02 + 0.02  # the position error, the overrun, and the noise
    assert (verdict.metrics["contacts"], verdict.metrics["station_contacts"]) == (0, 1)


@pytest.mark.parametrize(("gap", "is_named"), [(0.02, False), (0.04, True), (0.14, False)])
def test_check_names_a_gap_that_the_position_error_may_close(gap, is_named):
    notes = [*station_notes(Simulation(conveyor_world("alongside", gap=gap, vehicle=AMR)).scenario)]
    # the position error twice, 0.02 m of overrun, 0.03 m of noise, 0.01 m of slip, and 0.02 rad at 0.53 m
    assert ["a gap of 0.13 m rules that out" in each for each in notes] == [True] * is_named


def test_a_long_rectangle_that_steers_onto_its_approach_does_not_swing_its_nose_across_it():
    world = conveyor_world("alongside", vehicle=BLIND | {"footprint_m": [1.2, 0.58]})
    (config,) = agent_configs(scenario := Simulation(world).scenario, place(scenario, np.random.default_rng(0)))
    (corridor,) = config.corridors  # northwards, with the conveyor to its east
    pose = SimpleNamespace(position=(corridor.x - 0.05, -1.5, 0.0), heading=0.5 * math.pi)
    turn = _course_error(config, corridor, pose, 1.0, 0.0)
    assert 0.02 < -0.6 * math.sin(turn) <= 0.05


@pytest.mark.slow
def test_a_touch_counts_as_a_contact_if_the_place_leaves_a_gap():
    verdict, _ = docked_by_controller(0.035)
    assert verdict.metrics["contacts"] == 1


@pytest.mark.slow
@pytest.mark.parametrize("vehicle", [AMR, TALL], ids=["rectangle", "disc"])
def test_a_rover_keeps_its_distance_from_a_box_that_is_left_at_the_station(vehicle):
    world = conveyor_world("nose first", gap=0.05, vehicle=vehicle) | {"duration_s": 14}
    world["robots"][0] |= {"position_m": [-1.6, 0], "heading_rad": 0}
    world["obstacles"].append({"polygon_m": rectangle(-0.15, 0.1, 0.15, 0.1), "known": False})
    assert 0.06 < -0.3 - (farthest_east(world) + 0.45) < 0.2  # the scanner's error and the slip, and not much more


@pytest.mark.slow
def test_a_tall_rover_docks_without_touching_a_low_one_that_is_wider_than_it_shows():
    world = conveyor_world("nose first", gap=0.15, vehicle=TALL) | {"duration_s": 26}
    world["control"] |= {
        "starts": "anywhere",
        "redundancy": 0,
        "absent_after_s": 1,
        "lost_after_s": 2.5,
        "max_age_s": 0.5,
    }
    world["vehicles"]["low"] = LOW
    world["places"][0]["approach_m"] = 1.5
    world["robots"][0] |= {"position_m": [-2.6, 0], "heading_rad": 0}
    world["robots"].append({"name": "off", "vehicle": "low", "position_m": [-0.6, 0], "joins_s": 1000})
    assert 0.06 < -0.6 - 0.333 - (farthest_east(world) + 0.45) < 0.25


@pytest.mark.parametrize(
    ("scanner", "expected"),
    [
        ({}, True),
        (LIDARS, True),
        ({"mask_rad": [[-0.05, 0.05], [2.0, 2.1]]}, True),  # posts: 0.1 rad at 0.53 m
        ({"mask_rad": [[-0.15, 0.15]]}, False),  # 0.16 m, half of it on each side of the nose
        ([LIDARS[0], LIDARS[0]], False),
        (END_LIDARS, False),
    ],
)
def test_scanners_see_all_round_only_if_they_leave_no_sector_in_which_a_robot_can_hide(scanner, expected):
    scenario = Simulation(site({"a": (AMR | {"scanner": scanner}, [0, 0])}, 1)).scenario
    assert model_of(scenario, "a").sees_around == expected


@pytest.mark.parametrize(
    "vehicle",
    [TALL | {"height_m": 0.6}, FRONT, AMR | {"scanner": END_LIDARS}],
    ids=["below its scan plane", "in its blind sector", "between its two lidars"],
)
def test_a_rover_waits_for_a_switched_off_robot_that_its_scans_may_miss(vehicle):
    world = site({"a": (vehicle, [0, 0]), "b": (LOW, [3, 0])}, 6, {"starts": "anywhere"})
    world["control"] |= {"absent_after_s": 1, "lost_after_s": 2.5, "max_age_s": 0.5}
    world["robots"][1]["joins_s"] = 1000
    assert "position unknown" in played(world).state.status[0].text


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seed", range(20))
def test_a_rectangle_passes_a_door_of_one_metre_while_a_teammate_is_unheard(seed):
    world = NarrowSite("door", seed, width=1.0).world(CARRIER if seed else AMR)
    corner = NarrowSite("door", seed).placed(-4.2 - 3.2j)
    world = with_unheard_teammate(world)
    world["robots"][1]["position_m"] = corner
    run = driven(world, seed)
    assert run.contacts == 0
    assert run.time < math.inf


@pytest.mark.slow
def test_robots_allow_for_a_retired_robot_that_never_heard_of_it_and_is_a_quorum_by_itself():
    notices = [{"at_s": 6, "robot": "a", "word": word, "force": word == "away"} for word in ("away", "retire")]
    world = site({"a": (LOW, [0, 0]), "b": (LOW, [3, 0])}, 24, SCANNERS, notices=notices)
    world |= {"faults": [{"robot": "a", "crash_s": 2}]}
    sim = played(world)
    robot = sim._loop.agents[1].parts
    assert robot.admission.fleet.is_revoked(0)
    assert robot.shield.filter.get(TeammateRule).nearest is not None


@pytest.mark.slow
def test_a_rectangle_stays_where_its_teammates_assume_that_it_moves():
    """A joystick steers it towards a wall at a slant. Alone, it could come as near as its half width allows."""
    wall = [{"polygon_m": rectangle(3.0, 1.5, 6.0, 0.5)}]
    world = site({"a": (AMR, [0, 0]), "b": (AMR, [-4, -4])}, 16, {"separation": "scanner"}, obstacles=wall)
    world["robots"][0]["heading_rad"] = 0.2
    sim = played(world, command=[0.3, 0, 0, 0])
    assert 0.56 < 1.0 - sim.state.positions[0, 1] < 0.7  # its radius and its position error


def test_no_command_swings_a_docked_rectangle_deep_into_the_conveyor():
    world = conveyor_world("alongside", vehicle=BLIND) | {
        "mission": {"behaviour": "external"},
        "tasks": [],
        "duration_s": 6,
    }
    world["faults"] = [{"robot": "a", "crash_s": 0.1, "restart_s": 1, "position_m": [-0.33, 0], "heading_rad": 1.571}]
    turned = 1.571 - played(world, command=[0, 0, 0, -1.0]).state.headings[0]
    assert 0.02 < 0.445 * turned < 0.04 + 0.03  # the gap, and the overrun beyond it with some noise


@pytest.mark.slow
def test_a_docked_rectangle_that_another_robot_keeps_from_backing_out_waits_without_swinging():
    world = conveyor_world("nose first", gap=0.05, vehicle=BLIND) | {"duration_s": 10}
    world["control"] |= {"starts": "anywhere"}
    world["robots"].append({"name": "b", "vehicle": "amr", "position_m": [-1.5, 1.5]})
    world["faults"] = [{"robot": "a", "crash_s": 0.1, "restart_s": 1, "position_m": [-0.495, 0], "heading_rad": 0}]
    world |= {"mission": {"behaviour": "external"}, "tasks": []}
    sim, held, swing = Simulation(world), 0.0, 0.0
    while not sim.done:
        state = sim.step(goals={"a": (-4, 0)} if round(sim.state.time, 1) == 4.0 else None)
        held += sim.period * (state.status[0] is not None and "near b" in state.status[0].active)
        swing = max(swing, abs(state.headings[0]) * (state.time > 4.0))
    assert held > 2.0  # elsewhere it turns after one second
    assert swing < 0.1


@pytest.mark.slow
def test_a_disc_stops_before_a_pallet_that_partly_blocks_its_approach_and_can_back_out():
    cart = {"kind": "rover", "radius_m": 0.3, "speed_m_s": 0.3, "lag_s": 0.1, "silence_s": 0.2, "scanner": {}}
    conveyor = {"polygon_m": rectangle(2.7, 0.0, 0.5, 1.0)}
    in_the_way = {"polygon_m": rectangle(1.5, 0.38, 0.2, 0.2), "known": False, "from_s": 5.2}
    keys = {
        "obstacles": [conveyor, in_the_way],
        "places": [{"name": "station", "at_m": [1.8, 0], "heading_rad": 0, "approach_m": 1.5}],
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "tasks": [{"name": "fetch", "stops": [{"place": "station", "action": "pick"}]}],
        "external": {"takeover": ["a"]},
    }
    sim = Simulation(site({"a": (cart, [0, 0])}, 21, {"rate_hz": 20}, **keys))
    while sim.state.time < 18.0:
        sim.step()
    gap = math.dist(sim.state.positions[0, :2], (1.3, 0.18)) - 0.3
    while not sim.done:
        sim.step(commands={"a": [-0.2, 0, 0, 0]})
    assert 0.02 < gap < 0.1  # the scanner's error and the slip, within 0.04 m of noise
    assert sim.state.positions[0, 0] < 0.6
    assert all(sim.verdict().expectations)
    assert not sim.verdict().breaches


@pytest.mark.slow
def test_a_rectangle_without_a_gap_to_a_teammate_does_not_even_turn():
    """Its corner would stay clear of the other robot's body, but that may move at the same time."""
    faults = [{"robot": "a", "shutdown_s": 1, "restart_s": 6, "position_m": [0, 1.35]}]
    world = site({"a": (LONG, [0, -1]), "b": (LOW, [0, 2.5])}, 21, SCANNERS, faults=faults)
    sim = Simulation(world)
    while not sim.done:
        sim.step(commands={"a": [0, 0, 0, 1.0 * (sim.state.time > 6)]})
    assert sim.state.status[0].reason is not Reason.NO_QUORUM  # it has joined
    assert abs(sim.state.headings[0]) < 0.01


def test_only_the_takeover_input_lifts_the_stop_out_of_contact():
    control = {"separation": "scanner", "unheard_s": 10, "absent_after_s": 1}
    world = site({"a": (LOW, [0, 0]), "b": (LOW, [-4, -4]), "c": (LOW, [-4, 4])}, 12, control)
    world["faults"] = [{"robot": name, "crash_s": 0} for name in "bc"]
    state = played(world, command=[0.2, 0, 0, 0]).state
    assert (state.status[0].reason, math.hypot(*state.velocities[0]) < 0.05) == (Reason.OUT_OF_CONTACT, True)
