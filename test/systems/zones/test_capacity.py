"""A zone holds no more robots than its capacity, also if they fail, and nobody waits for ever."""

import pytest
from two_halls import OPERATED, arrive, box, halls, judged, opening, order, report, until

from swarm_consensus import Simulation
from swarm_consensus.systems.zones.status import read

ROOM = {"name": "room", "polygon_m": box(-1, -5, 5, 5), "capacity": 1}
SMALL_REGIONS = {"rate_hz": 10, "redundancy": 0, "lost_after_s": 2.5}  # a lost robot has then gone less than 3 m
STARTS = [[-2, 3], [-7, -3], [-7, 4]]


def test_robots_from_both_sides_take_turns_in_an_aisle() -> None:
    starts, goals = [[-4, 0], [4, 0], [-6, 0]], [[6, 2], [-6, 3], [6, -2]]
    sim = Simulation(halls(starts, goals, (0.0,), 1.0, zones=[opening("aisle", 0.0, 1.0, capacity=1)]))
    arrive(sim)
    assert judged(sim)["entries"] == {"aisle": 3}


def test_drones_take_turns_with_a_rover_in_a_zone() -> None:
    strip = {"name": "strip", "polygon_m": box(-1, -5, 1, 5), "capacity": 1}
    starts, goals = [[-3, 3], [-3, 0, 2], [3, -3, 2]], [[4, 3], [4, 0], [-4, -3]]
    world = halls(starts, goals, zones=[strip], altitude_m=[0.5, 5])
    for robot in world["robots"][1:]:
        robot["vehicle"] = "crazyflie"
    sim = Simulation(world)
    arrive(sim)
    assert judged(sim)["entries"] == {"strip": 3}
    assert judged(sim)["longest_wait_s"] > 2.0  # the time in which another robot crosses the strip


def test_a_joystick_stops_at_a_full_zone() -> None:
    world = halls([[-3, -3], [3, 3]], [], zones=[ROOM], external={"takeover": ["r0"]})
    sim = Simulation(world)
    while sim.state.time < 12.0:
        sim.step(commands={0: [2.0, 0, 0, 0]})
    assert -1.7 < sim.state.positions[0, 0] < -1.333
    assert "zone room" in sim.state.status[0].active


def test_a_robot_that_fails_inside_keeps_its_place_until_an_operator_frees_it() -> None:
    faults = [{"robot": "r0", "crash_s": 10, "removed_s": 38}]
    keys = {"faults": faults, "commands": [order(40, "free", "room", to=["r0"], heard_by=["r1"])], **OPERATED}
    world = halls(STARTS, [[3, 3], [3, -3]], zones=[ROOM], **keys)
    world["control"] = SMALL_REGIONS | {"starts": "anywhere"}
    world["robots"][1]["speed_m_s"] = 0.3  # so that it asks later
    sim = Simulation(world)
    until(sim, 39.0)  # more than two leases after the failure
    assert sim.state.status[1].detail == "zone room"
    assert next(read(report(sim, 1).entries())).awaited == "room"
    assert report(sim, 1).lost_holders == (("room", "r0"),)
    arrive(sim)
    assert judged(sim)["entries"] == {"room": 2}


@pytest.mark.slow
@pytest.mark.release
def test_a_holder_that_fails_outside_loses_its_place() -> None:
    slow = {"name": "slow", "polygon_m": box(-8, 2, -4, 5), "speed_m_s": 0.05}
    faults = [{"robot": "r0", "crash_s": 8}]
    world = halls(
        [[-5, 3], [-7.4, -3], [7, 0]], [[0, 3], [3, -3]], zones=[ROOM, slow], faults=faults, control=SMALL_REGIONS
    )
    world["robots"][1]["speed_m_s"] = 0.3  # so that it asks later
    sim = Simulation(world)
    until(sim, 7.9)
    assert report(sim, 0).held == ("room",)
    arrive(sim)
    assert judged(sim)["entries"]["room"] == 1


def test_a_holder_does_not_enter_once_its_lease_has_expired() -> None:
    slow = {"name": "slow", "polygon_m": box(-8, -5, -1, 5), "speed_m_s": 0.15}
    faults = [{"robot": "r2", "crash_s": 6}]  # the only voter, so the robots go on without a log
    sim = Simulation(
        halls([[-4.5, 3], [7, -3], [7, 3]], [[0, 3]], zones=[ROOM, slow], faults=faults, agreement={"voters": ["r2"]})
    )
    until(sim, 5.9)
    assert report(sim, 0).held == ("room",)
    until(sim, 35.0)
    assert "room" not in judged(sim)["entries"]


@pytest.mark.slow
@pytest.mark.release
def test_robots_in_adjacent_zones_swap_places() -> None:
    zones = [{"name": name, "polygon_m": box(x, -2, x + 3, 2), "capacity": 1} for name, x in (("a", -3), ("b", 0))]
    sim = Simulation(halls([[-1.5, 0], [1.5, 0]], [[1.5, 0], [-1.5, 0]], zones=zones))
    arrive(sim)
    judged(sim)


@pytest.mark.slow
@pytest.mark.release
def test_a_robot_does_not_enter_an_aisle_whose_exit_a_failed_robot_blocks() -> None:
    aisle, faults = opening("aisle", 0.0, 2.0, capacity=1), [{"robot": "r1", "crash_s": 2}]
    world = halls([[-7, 4], [2.7, 0], [7, 4]], [[6, 0]], (0.0,), 2.0, zones=[aisle], faults=faults)
    world["robots"][0]["speed_m_s"] = 0.4
    sim = Simulation(world)
    until(sim, 30.0)
    assert sim.state.status[0].detail == "zone aisle"
    assert judged(sim)["entries"] == {}


@pytest.mark.slow
@pytest.mark.release
def test_the_fleet_works_on_while_orders_wait_for_a_closed_zone() -> None:
    tasks = [{"name": f"inside_{y}", "at_s": 4 * y, "stops": [{"at_m": [2, y]}]} for y in range(3)]
    tasks.append({"name": "outside", "at_s": 10, "stops": [{"at_m": [-4, -4]}]})
    keys = {"tasks": tasks, "commands": [order(6, "close", "room"), order(35, "reopen", "room")], **OPERATED}
    sim = Simulation(halls([[-7, 0]], [], zones=[ROOM], mission={"behaviour": "tasks"}, **keys))
    until(sim, 35.0)
    assert [row.name for row in sim.tasks() if row.state == "done"] == ["outside"]
    assert judged(sim)["entries"] == {}
    until(sim, lambda _: all(row.state == "done" for row in sim.tasks()))


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("half", [1.5, 2.5], ids=["from the door", "from behind it"])
def test_a_robot_backs_out_for_the_one_in_the_dead_end_behind_a_door(half: float) -> None:
    end = [half - 0.6, 0]
    world = halls([[-half - 1.0, 0], end], [], (0.0,), half)
    world["obstacles"].append({"polygon_m": box(half, -1, half + 0.5, 1)})
    world["zones"] = [{"name": "door", "polygon_m": box(-half, -0.7, 1.0 - half, 0.7), "door": True}]
    world["mission"] |= {"goals_m": {"r0": end}, "routes_m": {"r1": [end, [-5, 3]]}, "stay_s": 6}
    sim = Simulation(world)
    until(sim, lambda state: state.positions[0, 0] > end[0] - 0.2)
    assert judged(sim)["entries"] == {"door": 4}  # in, back, the other out, and in again


def test_a_joystick_leaves_a_closed_zone_but_does_not_enter_again() -> None:
    keys = {"commands": [order(1, "close", "room")], "external": {"takeover": ["r0"]}, **OPERATED}
    sim = Simulation(halls([[0, 0]], [], zones=[ROOM | {"capacity": None}], **keys))
    until(sim, lambda state: state.time > 0.0 and report(sim, 0).closed)
    while sim.step(commands=[[-1.0, 0, 0, 0]]).positions[0, 0] > -2.0:
        pass
    assert max(sim.step(commands=[[1.0, 0, 0, 0]]).positions[0, 0] for _ in range(50)) < -1.333


def test_a_holder_that_falls_silent_on_its_way_in_keeps_its_place() -> None:
    world = halls(
        [[-7.4, 4], [-7.4, -4], [7, 0]], [[3, 4], [3, -4]], zones=[ROOM], faults=[{"robot": "r0", "mute_s": 6}]
    )
    world["robots"][1]["speed_m_s"] = 0.3  # so that it asks later
    sim = Simulation(world)
    until(sim, 6.0)
    assert sim.state.positions[0, 0] < -2.0
    until(sim, 40.0)
    assert sim.state.positions[0, 0] > -1.0
    assert judged(sim)["entries"] == {"room": 1}


def past_a_bay(seed: int) -> Simulation:
    """The zone of a bay covers half of a corridor, whose other half is just wide enough to wait in."""
    world = halls([[2, -1], [7, -3.1]], [], zones=[{"name": "bay", "polygon_m": box(6, -4, 8, -1), "capacity": 1}])
    world |= {
        "bounds_m": [[0, -4], [14, 0]],
        "obstacles": [{"polygon_m": box(0, -4, 6, -2)}, {"polygon_m": box(8, -4, 14, -2)}],
        "vehicles": {"cart": {"kind": "rover", "radius_m": 0.25, "speed_m_s": 0.8, "localisation_m": [0.05, 0]}},
        "radio": {"range_m": 40},
        "mission": {"behaviour": "tasks"},
        "tasks": [{"name": "order", "robots": ["r0"], "stops": [{"at_m": [3, -1]}, {"at_m": [13, -1]}]}],
    }
    return Simulation(world, seed=seed)


def passes_with_one_lease(sim: Simulation) -> bool:
    until(sim, lambda state: state.time > 0.0 and report(sim, 0).held)
    while sim.state.positions[0, 0] < 8.0 and report(sim, 0).held:
        sim.step()
    return bool(report(sim, 0).held) or sim.state.positions[0, 0] >= 8.0


@pytest.mark.slow
@pytest.mark.release
def test_a_parked_robot_stays_out_of_its_zone_until_the_other_has_passed() -> None:
    """In about one run of six, the two block each other before the zone, and the lease changes hands once."""
    assert sum(passes_with_one_lease(past_a_bay(seed)) for seed in range(12)) >= 9


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.xfail(strict=True, reason="in half of the runs, the parked robot ends beyond the home of the other")
def test_both_robots_come_to_rest_at_home_after_one_has_passed_a_bay_twice() -> None:
    for seed in range(12):
        sim = past_a_bay(seed)
        until(sim, lambda state: state.positions[0, 0] > 8.0)
        until(sim, lambda state: state.positions[1, 1] < -2.8)
        until(sim, lambda state: state.positions[0, 0] < 2.3)  # r0 goes home, through the zone again
        rest = sim.state.positions.copy()
        until(sim, sim.state.time + 15.0)
        assert abs(sim.state.positions - rest).max() < 0.5
