"""A robot enters a door only while that reports open, lets it close, and goes around one that stays shut."""

import json

import pytest
from two_halls import arrive, halls, judged, opening, report, until

from swarm_consensus import Simulation
from swarm_consensus.systems.zones.component import ZonesComponent
from swarm_consensus.systems.zones.device import DoorExecutor

NEAR, FAR = opening("near", -3.0, door=True), opening("far", 3.0, door=True)
JAMMED = [{"zone": "near", "jams": [{"from_s": 0}]}]


def door(sim: Simulation):
    return next(each for each in sim._engine.devices if isinstance(each, DoorExecutor)).doors["near"]


def one_door(**keys) -> dict:
    return halls([[-2, -3]], [[3, -3]], (-3.0,), zones=[NEAR], **keys)


def test_a_joystick_waits_for_a_slow_door_which_closes_behind_it() -> None:
    sim = Simulation(one_door(doors=[{"zone": "near", "opens_s": 6}], external={"takeover": ["r0"]}))
    while sim.state.positions[0, 0] < 2.0:
        sim.step(commands=[[0.15 if door(sim).opening == 1.0 else 2.0, 0, 0, 0]])
    until(sim, lambda _: door(sim).opening == 0.0)
    assert judged(sim)["entries"] == {"near": 1}
    assert report(sim, 0).held == ()


def test_a_simulated_door_does_not_hear_a_robot_in_a_dead_spot() -> None:
    sim = Simulation(one_door(radio={"range_m": 3, "access_points_m": [[6, 3]]}))
    until(sim, lambda state: state.time > 0.0 and report(sim, 0).held)
    until(sim, sim.state.time + 2.0)
    assert door(sim).opening == 0.0


@pytest.mark.slow
def test_a_shut_door_that_the_scanner_sees_is_no_wall_on_the_map() -> None:
    world = halls([[-4, -3]], [[3, -3]], (-3.0, 3.0), zones=[NEAR], doors=[{"zone": "near", "opens_s": 8}])
    world["vehicles"]["cart"]["scanner"] = {"beams": 180, "rate_hz": 5, "thinnest_m": 0.25, "range_m": 6}
    sim = Simulation(world)
    until(sim, 1.0)
    assert (abs(sim.state.scans[0][0].points()[:, :2] - (-0.1, -3.0)).max(axis=1) < 0.2).any()
    arrive(sim)
    assert judged(sim)["entries"] == {"near": 1}


def test_all_robots_go_around_a_door_that_has_stayed_shut_for_one() -> None:
    sim = Simulation(halls([[-2, -3], [-5, -3]], [[3, -3], [5, -3]], (-3.0, 3.0), zones=[NEAR, FAR], doors=JAMMED))
    arrive(sim)
    assert sorted([report(sim, 0).shut, report(sim, 1).shut]) == [(), ("near",)]
    assert judged(sim)["entries"] == {"far": 2}


def test_a_robot_without_another_way_waits_until_the_door_is_repaired() -> None:
    sim = Simulation(one_door(doors=[{"zone": "near", "jams": [{"from_s": 0, "until_s": 40}]}]))
    until(sim, 39.0)
    assert "door near does not open" in report(sim, 0).warnings()[0]
    arrive(sim)
    assert report(sim, 0).shut == ()


def test_a_robot_that_restarts_closes_the_door_that_it_has_opened() -> None:
    faults = [{"robot": "r0", "crash_s": 8, "restart_s": 9, "position_m": [3, -3]}]
    world = one_door(faults=faults, doors=[{"zone": "near", "opens_s": 10}])
    world["control"]["starts"] = "anywhere"
    sim = Simulation(world)
    until(sim, 8.0)
    assert door(sim).opening > 0.0
    until(sim, lambda _: door(sim).opening == 0.0)


def answer(sim: Simulation, seconds: float, **result) -> set[str]:
    """Act as the executor on the robot's topics, and return the keys of the requests."""
    agent, keys, end = sim._loop.agents[0], set(), sim.state.time + seconds
    while sim.step().time < end:
        for request in map(json.loads, agent.publications()["door/action"]):
            assert (request["door"], request["robot"], request["action"]) == ("near", "r0", "open")
            keys.add(request["key"])
            agent.subscriptions()["door/action_result"](json.dumps({"key": request["key"]} | result))
    return keys


@pytest.mark.parametrize("result", [{"error": "locked"}, {"key": "near/1/open"}, {"eror": "locked"}, {"key": 7}])
def test_only_a_plain_answer_to_its_key_lets_a_robot_enter(result) -> None:
    sim = Simulation(one_door(doors=JAMMED))
    keys = answer(sim, 10.0, **result)
    assert len(keys) == 1 + ("error" in result)  # a new attempt follows an error
    assert judged(sim)["entries"] == {}


def test_a_robot_stops_in_a_door_that_is_no_longer_reported_open() -> None:
    world = one_door(doors=JAMMED) | {"zones": [opening("near", -3.0, 1.0, door=True, speed_m_s=0.2)]}
    sim = Simulation(world)
    while sim.state.positions[0, 0] < -0.9:
        answer(sim, 0.5)
    until(sim, sim.state.time + 10.0)
    assert sim.state.positions[0, 0] < 0.0  # 3 s at 0.2 m/s
    assert [each.name for each in sim.verdict().expectations if not each.held] == ["door_contacts"]  # the answers lied


def test_a_robot_that_is_put_down_against_a_shut_door_does_not_even_turn() -> None:
    faults = [{"robot": "r0", "crash_s": 1, "restart_s": 2, "position_m": [-0.5, -3]}]
    world = one_door(faults=faults, doors=[{"zone": "near", "opens_s": 10}], external={"takeover": ["r0"]})
    world["control"]["starts"] = "anywhere"
    sim = Simulation(world)
    until(sim, 2.0)
    while not sim.step(commands=[[0, 0, 0, 1.0]]).commands.any():
        pass
    assert door(sim).opening == 1.0


def test_requests_to_many_doors_and_the_news_of_a_shut_one_take_turns_in_a_full_frame():
    openings = (-3.6, -1.2, 1.2, 3.6)
    zones = [opening(f"door_{index}", y, door=True) for index, y in enumerate(openings)]
    sim = Simulation(halls([[-6.0, y] for y in openings], [], openings, zones=zones))
    component, sent = sim._loop.agents[0].part(ZonesComponent), set()
    for door in range(len(zones)):
        component.access.doors.update(door, is_needed=True, is_granted=True, is_valid=True)
    component.access.shut[0] = 0
    requests = {bytes(message) for message in component.say(1000)}
    room = max(map(len, requests))
    for tick in range(len(requests) * component.access.doors.every):
        component.begin(tick)
        messages = component.say(room)
        assert len(messages) <= 1
        sent.update(map(bytes, messages))
    assert sent == requests
    assert len(requests) == len(zones) + 1


@pytest.mark.release
def test_waiting_robots_let_the_holder_behind_them_through():
    """With this seed the lease reaches r4 behind two others. If they stood fast, it would have to queue again."""
    starts = [[x, y] for x in (-7.0, 7.0) for y in (-3.9, -1.3, 1.3, 3.9)]
    routes = {f"r{index}": [[-x, y], [x, y]] for index, (x, y) in enumerate(starts)}
    mission = {"behaviour": "go_to", "routes_m": routes, "repeat": True}
    world = halls(starts, [], (0.0,), zones=[opening("door", 0.0, door=True)], mission=mission)
    sim, passed = Simulation(world, seed=2, duration=90.0), set()
    while not sim.done and len(passed) < len(starts):
        passed |= {robot for robot, (x, *_) in enumerate(sim.step().positions) if x * starts[robot][0] < 0.0}
    assert len(passed) == len(starts)
