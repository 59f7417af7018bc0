"""Simulated robots under `goto`, `route`, `altitude`, `home` and `arm`, and what the verdict makes of it."""

from __future__ import annotations

import json
from dataclasses import dataclass
from types import SimpleNamespace
from typing import Any

import numpy as np
import pytest

from swarm_consensus import Simulation
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import LifeState, Status, TickInput, TickOutput
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.options import Options
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.systems.operators.judge import OrdersJudge, sheets
from swarm_consensus.systems.operators.order_syntax import Goto
from swarm_consensus.systems.operators.order_syntax import order as make_order
from swarm_consensus.systems.operators.orders import packet_of
from swarm_consensus.systems.operators.roles import sign
from swarm_consensus.systems.operators.station import desk

pytestmark = pytest.mark.slow


def box(west: float, south: float, east: float, north: float, **more: Any) -> dict[str, Any]:
    return {"polygon_m": [[west, south], [east, south], [east, north], [west, north]], **more}


def world(places: list[list[float]], orders: list[dict[str, Any]], duration: float, **keys: Any) -> dict[str, Any]:
    """Return a world with a rover r0, r1, ... at each [x, y], and a multirotor at each [x, y, z]."""
    names = [f"r{index}" for index in range(len(places))]
    return {
        "file_version": 1,
        "name": "ordered",
        "bounds_m": [[-8, -8], [8, 8]],
        "altitude_m": [0.3, 4],
        "radio": {"range_m": 25},
        "control": {"rate_hz": 10},
        "robots": [
            {"name": name, "vehicle": "rover" if len(place) == 2 else "multirotor", "position_m": place}
            for name, place in zip(names, places, strict=True)
        ],
        "mission": {"behaviour": "go_to", "goals_m": dict(zip(names, places, strict=True))},
        "agreement": {},
        "security": {"seal": "none"},
        "operators": [{"name": "ada", "role": "administrator"}],
        "commands": [{"operator": "ada", "heard_by": names} | each for each in orders],
        "duration_s": duration,
    } | keys


@dataclass
class Flown:
    places: np.ndarray  # (ticks, robots, 3) m, at 10 Hz
    statuses: list[tuple[Status, ...]]
    verdict: Verdict

    def nearest(self, robot: int, point: list[float]) -> tuple[float, int]:
        """Return the least distance to a point, m, and its tick."""
        distance = np.linalg.norm(self.places[:, robot, : len(point)] - point, axis=1)
        return float(distance.min()), int(distance.argmin())

    def texts(self, tick: int = -1) -> set[str]:
        return {status.text for status in self.statuses[tick]}


def fly(described: dict[str, Any]) -> Flown:
    places, statuses = [], []
    with Simulation(described) as simulation:
        while not simulation.done:
            state = simulation.step()
            places.append(state.positions)
            statuses.append(state.status)
        return Flown(np.array(places), statuses, simulation.verdict())


def order(at_s: float, name: str, **keys: Any) -> dict[str, Any]:
    return {"at_s": at_s, "order": name, **keys}


@pytest.mark.release
@pytest.mark.parametrize("behaviour", ["go_to", "rendezvous"])
def test_robots_on_one_route_pass_a_hairpin_and_all_report_their_arrival(behaviour: str) -> None:
    starts, points = [[x, y] for x in (-3, -2) for y in (-0.5, 0.5)], [[0.5, 0], [-3, 0]]
    mission = {"mission": {"behaviour": behaviour}} if behaviour == "rendezvous" else {}
    flown = fly(world(starts, [order(1, "route", points_m=points)], 28, **mission))
    # a robot in a crowd of four is at most sqrt(3) spacings of 0.75 + 0.5 m from a point
    assert max(flown.nearest(robot, points[0])[0] for robot in range(4)) < 2.2
    assert np.linalg.norm(flown.places[-1, :, :2] - points[1], axis=1).max() < 2.2
    assert flown.texts(60) == {"moving"}
    assert flown.texts() == flown.texts(-20) == {"arrived"}
    assert flown.verdict.metrics["contacts"] == 0


@pytest.mark.release
def test_a_route_leads_around_a_wall_and_continues_after_a_restart() -> None:
    points, crash = [[1, 0, 2], [1, 3], [3, 3]], {"robot": "r0", "crash_s": 14, "restart_s": 14.5}
    keys = {"obstacles": [box(-0.5, -1, 0, 4, height_m=5)], "faults": [crash], "expect": {"arrived_within_m": 0.4}}
    flown = fly(world([[-1.5, 0], [-1.5, 1, 1]], [order(1, "route", points_m=points)], 30, **keys))
    for robot in (0, 1):
        distances, ticks = zip(*[flown.nearest(robot, point[:2]) for point in points], strict=True)
        assert max(distances) < 0.5
        assert list(ticks) == sorted(ticks)
    # the rover has left the first waypoint when it fails; a return would take it within 0.3 m and its look-ahead
    assert 0.6 < flown.places[140:, 0, 1].min() < 2
    assert flown.places[-1, 1, 2] == pytest.approx(2, abs=0.05)  # waypoints without an altitude keep the last
    assert {each.name: each.held for each in flown.verdict.expectations} == {
        "arrived_within_m": True,
        "ordered altitude": True,
    }


@pytest.mark.release
def test_a_robot_skips_a_waypoint_from_which_its_link_to_a_robot_ahead_keeps_it() -> None:
    orders = [order(1, "halt", to=["r1"]), order(2, "route", points_m=[[-3, -2], [-3, 4]]), order(17, "resume")]
    flown = fly(world([[-3, 0], [-4, 0]], orders, 38, radio={"range_m": 3.5}))
    assert flown.nearest(1, [-3, -2])[0] > 1.5
    assert flown.places[-1, :, 1].min() > 3
    assert flown.texts() == {"arrived"}


@pytest.mark.release
def test_an_ordered_altitude_holds_without_a_goal_and_for_later_goals_except_above_a_wall() -> None:
    orders = [
        order(1, "altitude", z_m=3),
        order(6, "behaviour", behaviour="coverage"),
        order(6.5, "altitude", z_m=1),
        order(12, "goto", goal_m=[2, 0], to=["r0"]),
        order(12.5, "goto", goal_m=[-2, 2], to=["r1"]),
    ]
    keys = {"obstacles": [box(1, -1, 3, 1, height_m=1.5)], "expect": {"arrived_within_m": 0.3}}
    flown = fly(world([[-1, 0, 1], [-1, 2, 1]], orders, 24, **keys))
    assert flown.places[65, :, 2] == pytest.approx([3, 3], abs=0.2)
    assert flown.places[120, :, 2] == pytest.approx([1, 1], abs=0.2)
    # the wall, the clearance of 0.29 m, and 0.05 m to spare
    assert flown.places[-1] == pytest.approx(np.array([[2, 0, 1.84], [-2, 2, 1]]), abs=0.05)
    assert flown.texts() == {"arrived"}
    assert [(each.held, each.detail) for each in flown.verdict.expectations][1:] == [(False, "r0")]


@pytest.mark.release
def test_a_rover_drives_home_and_arm_starts_robots_after_home_and_land_but_not_after_halt() -> None:
    names = {7: "home", 18: "arm", 24: "land", 29: "arm", 34: "halt", 35: "arm"}
    orders = [order(1, "goto", goal_m=[2, 0], to=["r0"]), *[order(*each) for each in names.items()]]
    flown = fly(world([[0, 0], [0, 2, 1.5]], orders, 38))
    assert flown.places[75, 0, 0] > 1
    assert flown.statuses[90][0].state is LifeState.RETURNING
    assert [status.state for status in flown.statuses[178]] == [LifeState.LANDED] * 2
    assert flown.places[178, 0, 0] < 0.5  # the arrival tolerance, and the rover's look-ahead
    assert flown.places[240, 0, 0] > 1.5
    assert flown.places[[240, 290, 340], 1, 2] == pytest.approx([1.5, 0.5, 1.5], abs=0.25)
    assert flown.texts(339) == {"arrived"}
    assert flown.texts() == {"halted by ada"}


@pytest.mark.release
def test_a_drone_with_an_autopilot_flies_to_a_goal_given_during_take_off_at_its_start_altitude() -> None:
    copter = {"kind": "multirotor", "like": "copter_450"}
    keys = {"vehicles": {"copter": copter}, "armed": False, "sortie": {"boot_s": 0}, "altitude_m": [1, 8]}
    keys["robots"] = [{"name": "r0", "vehicle": "copter", "position_m": [0, 0, 5]}]
    keys["control"] = {}
    orders = [order(3, "arm"), order(12, "goto", goal_m=[3, 0]), order(28, "goto", goal_m=[3, 0, 3])]
    flown = fly(world([[0, 0, 5]], orders, 38, **keys))
    obeys = next(tick for tick, (status,) in enumerate(flown.statuses) if status.orders and status.orders.goal)
    assert flown.statuses[obeys][0].state is LifeState.TAKING_OFF
    assert flown.places[[560, -1], 0] == pytest.approx(np.array([[3, 0, 5], [3, 0, 3]]), abs=0.3)
    assert flown.texts() == {"arrived"}


def test_the_verdict_and_the_series_have_the_orders_of_a_live_station() -> None:
    """The world file scripts nothing; requests are put into one robot's packets, as a console's are."""
    keys = {"obstacles": [box(3, 3, 4, 4)], "expect": {"fenced_within_s": 0.5, "arrived_within_m": 0.2}}
    scenario = parse(json.dumps(world([[0, 0], [0, 2]], [], 14, **keys)), "live")
    side = desk(scenario, "ada", (), "simulated")
    bodies = {
        20: side.asked(["fence", "-2,-2", "5,-2", "5,5", "-2,5"], []),
        35: make_order("goto", Goto([3.5, 3.5])),  # unchecked, as from RViz
        50: side.asked(["route", "1,0", "1,-1"], ["r0"]),
    }

    class Commanded(Agent):
        def tick(self, tick_input: TickInput, *, report: bool = True) -> TickOutput:
            if tick_input.tick in bodies and self.config.index == 0:
                request = sign(side.key, tick_input.tick, bodies[tick_input.tick], side.swarm)
                tick_input.frames = (*tick_input.frames, packet_of(request))
            return super().tick(tick_input, report=report)

    engine = make_engine(Options(world=scenario, physics="kinematic"), scenario)
    judge = OrdersJudge(scenario, engine.robots, lambda *_: None)
    engine.observers.append(SimpleNamespace(record=judge.look, observe=lambda _: None))
    run_in_memory(engine, make_agent=Commanded)
    metrics = judge.metrics()
    assert (metrics["commands_allowed"], metrics["commands_denied"]) == (2, 1)
    assert [row[3:] for sheet in sheets(metrics) for row in sheet.rows] == [
        ("fence", "allowed"),
        ("goto", "denied: the goal [3.5, 3.5] is inside an obstacle: r0 must stay 0.38 m from it"),
        ("route", "allowed"),
    ]
    assert [(each.name, each.held) for each in judge.findings()] == [("fenced_within_s", True)]
    assert judge.goals() == {0: (1.0, -1.0)}
    changes = [json.loads(line) for line in judge.series()["in_force"].tobytes().splitlines()]
    assert 2 <= changes[0]["time"] < 5 <= changes[-1]["time"]
    assert [(each["action"], each["all"], each["robots"], each["points"]) for each in changes[-1]["orders"]] == [
        ("fence", True, [0, 1], [[-2, -2], [5, -2], [5, 5], [-2, 5]]),
        ("route", False, [0], [[1, 0], [1, -1]]),
    ]
