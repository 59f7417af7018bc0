"""Right of way in whole worlds: narrow passages, shared stops, idle and failed robots, and every kind of behaviour."""

from __future__ import annotations

import numpy as np
import pytest
from experiments.standstill import Watch
from experiments.traffic import PLACES, passed
from settled import late_seeds, missed, settled_run

from swarm_consensus import Simulation
from swarm_consensus.motion.behaviour import MAKERS, Briefing, PreferredVelocity, Situation
from swarm_consensus.motion.potential import attraction
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario import systems
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld

HEAD = "file_version: 1\nname: lane\nradio: {range_m: 40, loss: 0.1, delay_s: 0.05}\n"
DOOR = """
bounds_m: [[0, 0], [12, 8]]
obstacles:
  - {polygon_m: [[5.9, 0], [6.1, 0], [6.1, 3.5], [5.9, 3.5]]}
  - {polygon_m: [[5.9, 4.5], [6.1, 4.5], [6.1, 8], [5.9, 8]]}
robots:
  - {name: east, vehicle: rover, position_m: [3, 4]}
  - {name: west, vehicle: rover, position_m: [9, 4]}
mission: {behaviour: go_to, goals_m: {east: [10, 4], west: [2, 4]}}
expect: {connected: true, contacts: 0, arrived_within_m: 0.5}
duration_s: 30
"""
AISLES = """
bounds_m: [[0, 0], [30, 20]]
obstacles:
  - {polygon_m: [[8, 3], [22, 3], [22, 9.4], [8, 9.4]]}
  - {polygon_m: [[8, 10.6], [22, 10.6], [22, 17], [8, 17]]}
robots:
  - {name: east_1, vehicle: rover, position_m: [5, 10]}
  - {name: east_2, vehicle: rover, position_m: [3, 10]}
  - {name: west_1, vehicle: rover, position_m: [25, 10]}
  - {name: west_2, vehicle: rover, position_m: [27, 10]}
mission: {behaviour: go_to, goals_m: {east_1: [27, 10], east_2: [25, 10], west_1: [3, 10], west_2: [5, 10]}}
expect: {connected: true, contacts: 0, arrived_within_m: 0.5}
duration_s: 110
"""
BAY = """
bounds_m: [[-6, -2], [6, 2]]
obstacles:
  - {polygon_m: [[-4, 0.6], [-1, 0.6], [-1, 2], [-4, 2]]}
  - {polygon_m: [[1, 0.6], [4, 0.6], [4, 2], [1, 2]]}
  - {polygon_m: [[-4, -2], [4, -2], [4, -0.6], [-4, -0.6]]}
robots:
  - {name: west, vehicle: rover, position_m: [-5, 0]}
  - {name: east, vehicle: rover, position_m: [1.5, 0]}
mission: {behaviour: go_to, goals_m: {west: [5, 0], east: [-2, 0]}}
expect: {contacts: 0, inside_fence: true, arrived_within_m: 0.5}
duration_s: 110
"""
AT_HOME = """
bounds_m: [[-4, -3], [4, 3]]
obstacles:
  - {polygon_m: [[-0.1, -3], [0.1, -3], [0.1, -0.6], [-0.1, -0.6]]}
  - {polygon_m: [[-0.1, 0.6], [0.1, 0.6], [0.1, 3], [-0.1, 3]]}
robots:
  - {name: porter, vehicle: rover, position_m: [-1, 0]}
  - {name: guest, vehicle: rover, position_m: [-3, 0]}
mission: {behaviour: go_to, goals_m: {porter: [0, 0], guest: [3, 0]}}
expect: {contacts: 0, inside_fence: true, arrived_within_m: 0.5}
duration_s: 55
"""


def _missed(world: str, seed: int) -> list[tuple[str, str]]:
    return list(missed(settled_run(parse(HEAD + world, "lane"), seed)).items())


@pytest.mark.slow
def test_robots_deadlock_without_right_of_way(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delitem(systems.SHIPPED, "right_of_way")
    assert _missed(BAY, 0)


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("world", [DOOR, AISLES, BAY, AT_HOME], ids=["door", "aisles", "bay", "at_home"])
@pytest.mark.parametrize("seed", range(3))
def test_all_arrive_where_only_one_fits(world: str, seed: int) -> None:
    assert _missed(world, seed) == []


@pytest.mark.release
@pytest.mark.parametrize("kind", PLACES)
def test_all_robots_pass_random_narrow_layouts(kind: str) -> None:
    run = passed(kind, max(each for each in PLACES[kind] if each != 5), 0)  # five robots take a minute
    assert run.time is not None
    assert run.nearest > 0.36  # two rovers do not touch


@pytest.mark.release
def test_robots_pass_although_two_have_no_room_to_yield() -> None:
    assert passed("bays", 2, 1005).time is not None


@pytest.mark.release
def test_blocked_robot_with_right_of_way_lets_others_try() -> None:
    """A link holds the robot with the higher priority back, while it announces a path across the other's."""
    world = (
        "file_version: 1\nname: lane\nradio: {range_m: 7}\nbounds_m: [[-7, -5], [5, 5]]\n"
        + _walls((-7, -5, 1, -0.6), (-7, 0.6, 1, 5))
        + _robots(anchor=(-6, 0), held=(0, 0), crossing=(2, -4))
        + "mission: {behaviour: go_to, goals_m: {anchor: [-6, 0], held: [4, 0], crossing: [2, 4]}}\nduration_s: 35"
    )
    with Simulation(parse(world, "lane"), physics="kinematic") as sim:
        while sim.step().positions[2, 1] < 2.0:
            assert not sim.done


@pytest.mark.release
def test_two_pairs_pass_each_other_in_19_of_20_random_lanes_with_bays() -> None:
    runs = [passed("bays", 2, seed) for seed in range(20)]
    assert min(run.nearest for run in runs) > 0.36
    assert sum(run.time is None for run in runs) <= 1


def _walls(*boxes: tuple[float, float, float, float]) -> str:
    corners = [[[w, s], [e, s], [e, n], [w, n]] for w, s, e, n in boxes]
    return "obstacles:\n" + "".join(f"  - {{polygon_m: {each}}}\n" for each in corners)


def _robots(vehicle: str = "rover", **places: tuple[float, ...]) -> str:
    rows = [f"  - {{name: {name}, vehicle: {vehicle}, position_m: {list(at)}}}\n" for name, at in places.items()]
    return "robots:\n" + "".join(rows)


ARRIVE = "expect: {contacts: 0, inside_fence: true, arrived_within_m: 0.3}\n"
CALL = "expect: {contacts: 0, visited_at_least: 2}\n"
ROOMS = "bounds_m: [[-7, -4], [7, 4]]\n" + _walls((0, -4, 0.15, -0.5), (0, 0.5, 0.15, 4))  # with a door of 1 m
CUL_DE_SAC = "bounds_m: [[-5, -3], [5, 3]]\n" + _walls((0, -3, 5, -0.55), (0, 0.55, 5, 3))
CASES = {
    "shared_stop": "bounds_m: [[-6, -6], [6, 6]]\n"
    + _robots(a=(-4, 0), b=(4, 0), c=(0, 4))
    + "mission: {behaviour: go_to, stay_s: 2, "
    "routes_m: {a: [[0, 0], [-4, 0]], b: [[0, 0], [4, 0]], c: [[0, 0], [0, 4]]}}\n"
    f"{CALL}duration_s: 35",
    "shared_stop_in_a_dead_end": CUL_DE_SAC
    + _robots(a=(-2, 0), b=(-3, 2), c=(-3, -2))
    + "mission: {behaviour: go_to, stay_s: 1, "
    "routes_m: {a: [[3, 0], [-4, 0]], b: [[3, 0], [-3, 2]], c: [[3, 0], [-3, -2]]}}\n"
    f"{CALL}duration_s: 90",
    "idle_on_a_stop": "bounds_m: [[-6, -3], [6, 3]]\n"
    + _robots(busy=(-4, 0), idle=(3, 2))
    + "mission: {behaviour: go_to, routes_m: {busy: [[3, 0], [-4, 0]], idle: [[4, 1], [3, 0]]}}\n"
    "expect: {contacts: 0, visited_at_least: 2, arrived_within_m: 0.3}\nduration_s: 30",
    "stop_at_a_wall": "bounds_m: [[-4, -3], [4, 3]]\n"
    + _walls((2, -2, 3, 2))
    + _robots(a=(-1, 0))
    + f"mission: {{behaviour: go_to, routes_m: {{a: [[1.95, 0], [-1, 0]]}}}}\n{CALL}duration_s: 15",
    # the nearest robot has the goal at the entrance
    "dead_end_fills_from_its_far_end": CUL_DE_SAC
    + _robots(a=(-1, 0), b=(-2.5, 0), c=(-4, 0))
    + f"mission: {{behaviour: go_to, goals_m: {{a: [1.5, 0], b: [3, 0], c: [4.4, 0]}}}}\n{ARRIVE}duration_s: 35",
    "swap_in_a_dead_end": CUL_DE_SAC
    + _robots(a=(4, 0), b=(2, 0))
    + f"mission: {{behaviour: go_to, goals_m: {{a: [2, 0], b: [4, 0]}}}}\n{ARRIVE}duration_s: 45",
    "parked_in_a_dead_end": CUL_DE_SAC
    + _robots(a=(-1, 0), b=(2, 0))
    + f"mission: {{behaviour: go_to, goals_m: {{a: [3.2, 0], b: [2, 0]}}}}\n{ARRIVE}duration_s: 40",
    "lane_with_bays": "bounds_m: [[-7, -0.55], [7, 2.2]]\n"
    + _walls(*[(west, 0.55, east, 2.2) for west, east in ((-7, -3.55), (-2.45, -0.55), (0.55, 2.45), (3.55, 7))])
    + _robots(a=(-6, 0), b=(-4.5, 0), c=(6, 0), d=(4.5, 0), e=(0, 1.5))
    + "mission: {behaviour: go_to, goals_m: {a: [4.5, 0], b: [6, 0], c: [-4.5, 0], d: [-6, 0], e: [3, 1.5]}}\n"
    f"{ARRIVE}duration_s: 150",
    # alone, each takes 17.2 m / 0.6 m/s = 29 s
    "paths_that_do_not_meet": "bounds_m: [[-3, 0], [16.2, 9.6]]\n"
    + _walls(*[(x, y, x + 6, y + 2.4) for x in (0, 7.2) for y in (0, 3.6, 7.2)])
    + _robots(east=(-2, 3), west=(15.2, 6.6))
    + f"mission: {{behaviour: go_to, goals_m: {{east: [15.2, 3], west: [-2, 6.6]}}}}\n{ARRIVE}duration_s: 31",
    "behind_a_failed_robot": "bounds_m: [[-8, -4], [8, 4]]\n"
    + _walls((-4, 0.55, 4, 2.6), (-4, -4, 4, -0.55))
    + _robots(a=(-5, 0), b=(-6.2, 0), c=(-7.2, 0), d=(-7, 1.5))
    + "mission: {behaviour: go_to, goals_m: {a: [7, 0], b: [6, 1], c: [6, -1], d: [7, 2]}}\n"
    f"faults: [{{robot: a, crash_s: 10}}]\n{ARRIVE}duration_s: 70",
    "rendezvous_through_a_door": ROOMS
    + _robots("turtlebot", a=(-2, -1), b=(-2, 1), c=(-3.5, -1.5), d=(-3.5, 1.5))
    + "mission: {behaviour: rendezvous, goal_m: [4, 0]}\nexpect: {contacts: 0, arrived_within_m: 2.5}\nduration_s: 70",
    "rendezvous_of_large_and_small_robots": "bounds_m: [[-7, -5], [7, 5]]\n"
    + _walls((0, -5, 0.15, -1.1), (0, 1.1, 0.15, 5))
    + "vehicles: {large: {kind: rover, like: outdoor_rover, radius_m: 0.333, tracking_m: 0.32, lookahead_m: 0.34}}\n"
    + _robots("large", c=(-4.5, -1.5), d=(-4.5, 1.5))
    + _robots("turtlebot", a=(-2, -1), b=(-2, 1)).removeprefix("robots:\n")
    + "mission: {behaviour: rendezvous, goal_m: [4, 0]}\nexpect: {contacts: 0, arrived_within_m: 2.5}\nduration_s: 70",
    "turtlebots_swap_rooms": ROOMS
    + _robots("turtlebot", a=(-2, -1), b=(-2, 1), c=(2, -1), d=(2, 1))
    + "mission: {behaviour: go_to, goals_m: {a: [3, 1], b: [3, -1], c: [-3, 1], d: [-3, -1]}}\n"
    f"{ARRIVE}duration_s: 80",
    "drones_swap_rooms": ROOMS
    + _robots("multirotor", a=(-3, 0, 1), b=(3, 0, 1))
    + f"mission: {{behaviour: go_to, goals_m: {{a: [4, 0, 1], b: [-4, 0, 1]}}}}\n{ARRIVE}duration_s: 20",
}


RATED = ("lane_with_bays", "rendezvous_of_large_and_small_robots")


@pytest.mark.release
@pytest.mark.parametrize("case", [case for case in CASES if case not in RATED])
def test_every_robot_gets_its_turn(case: str) -> None:
    assert _missed(CASES[case], 0) == []


@pytest.mark.release
@pytest.mark.parametrize("case", RATED)
def test_all_arrive_in_19_of_20_runs(case: str) -> None:
    assert len(late_seeds(parse(HEAD + CASES[case], "lane"), range(20))) <= 1


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("start", [7.0, 6.9, 6.8, 6.7, 6.6, 6.5])
def test_two_robots_pass_in_a_corridor_wherever_they_meet(start: float) -> None:
    """They plan every 0.3 m. Alone, each takes 14 m / 0.6 m/s = 23 s; backing out would take 10 s more."""
    world = (
        "bounds_m: [[-8, -3], [8, 3]]\n"
        + _walls((-6, -3, 6, -0.95), (-6, 0.95, 6, 3))
        + _robots(a=(-7, 0), b=(start, 0))
        + f"mission: {{behaviour: go_to, goals_m: {{a: [7, 0], b: [-7, 0]}}}}\n{ARRIVE}duration_s: 29"
    )
    assert _missed(world, 0) == []


class ThroughTheDoor:
    """A user's behaviour that names no goal: the first robot stands in the door, and the others cross the building."""

    def __init__(self, briefing: Briefing) -> None:
        self._way, self._goal = briefing.way, [None, np.array([4.0, 0.0]), np.array([-4.0, 0.0])][briefing.index]

    def __call__(self, situation: Situation) -> PreferredVelocity:
        here, goal = situation.position, self._goal
        if goal is None:
            return PreferredVelocity(np.zeros(2), arrived=True)
        return PreferredVelocity(attraction(here, self._way(here, goal), goal, 1.0, situation.speed), arrived=False)


@pytest.mark.release
def test_users_behaviour_gets_right_of_way_and_an_idle_robot_returns(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(MAKERS, "through_the_door", ThroughTheDoor)
    world = ROOMS + _robots(idle=(0, 0), a=(-3, 0), b=(3, 0)) + "mission: {behaviour: through_the_door}\nduration_s: 70"
    scenario = parse(HEAD + world, "lane")
    robots = place(scenario, np.random.default_rng(0))
    physics = KinematicWorld(scenario, robots)
    simulation = Engine(scenario, robots, physics, np.random.default_rng(0))
    watch = Watch(simulation, [np.array(goal) for goal in ((0.0, 0.0), (4.0, 0.0), (-4.0, 0.0))], 0.45)
    simulation.observers.append(watch)
    run_in_memory(simulation)
    assert not watch.away[-1].any()
    assert not physics.contacts


@pytest.mark.release
def test_platoons_form_in_a_long_aisle() -> None:
    """With fixed priorities these six rovers cross alternately, and take four times as long as one alone."""
    assert passed("aisle", 3, 1).ratio < 3.0


DOCK = """
bounds_m: [[0, 0], [14, 8]]
obstacles:
  - {polygon_m: [[6.9, 0], [7.1, 0], [7.1, 3.5], [6.9, 3.5]]}
  - {polygon_m: [[6.9, 4.5], [7.1, 4.5], [7.1, 8], [6.9, 8]]}
robots:
  - {name: a, vehicle: rover, position_m: [4, 6]}
  - {name: b, vehicle: rover, position_m: [4, 4]}
  - {name: c, vehicle: rover, position_m: [10, 6]}
  - {name: d, vehicle: rover, position_m: [10, 4]}
mission:
  behaviour: go_to
  repeat: true
  stay_s: 2
  routes_m: {a: [[11, 6], [4, 7]], b: [[12, 4], [4.5, 4]], c: [[3, 7], [10, 7]], d: [[3.5, 5.5], [10, 2]]}
claims: {lease_s: 12, renew_s: 1, delay_s: 0.5}
battery: {capacity_j: 500, idle_w: 1, motion_j_m: 5, charge_w: 50, start: {a: 0.5, b: 0.6, c: 0.7, d: 0.8}}
docks: [{name: dock, position_m: [2, 1.6], reach_m: 0.9, places: 1, power_w: 50}]
expect: {contacts: 0, run_dry: 0, visited_at_least: 4, inside_fence: true}
duration_s: 180
"""


@pytest.mark.release
def test_docking_robot_passes_a_door_and_the_others_continue() -> None:
    assert missed(judged_run(parse(HEAD + DOCK, "lane"), 0)) == {}
