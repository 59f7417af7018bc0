"""Who drives a robot: the table of sources, what the arbiter tells them, and the hooks of a component."""

from __future__ import annotations

import re
from enum import Enum
from pathlib import Path

import numpy as np
import pytest

from swarm_consensus.motion.behaviour import PreferredVelocity, Task
from swarm_consensus.robot import intents
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.intents import Intent, Source, TripGoal
from swarm_consensus.robot.override import Override
from swarm_consensus.robot.plugins.component import SystemComponent
from swarm_consensus.robot.plugins.guarded_component import GuardedComponent
from swarm_consensus.robot.plugins.hook_source import HookSource
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.utilities.plugins import PluginError

NORTH, SOUTH, WEST, EAST = (0.0, 1.0), (0.0, -1.0), (-1.0, 0.0), (1.0, 0.0)  # the mission's goal is in the east


def moving(direction):
    return lambda _: Override(PreferredVelocity(np.array((*direction, 0.0)), arrived=False, keeps_course=True))


def trip(direction):
    return TripGoal((5.0 * direction[0], 5.0 * direction[1], 1.0), None)


class Scripted(SystemComponent):
    def __init__(self, source, wanted=None):
        self.source = source
        self.wanted = wanted

    def intent(self):
        return self.wanted


class Flight:
    """One drone with further components. Its body follows its setpoint."""

    def __init__(self, orders, at, *components, **changes):
        systems = tuple(Equipment(lambda given, _: given, each, keeps_files=False) for each in components)
        self.agent = Agent(orders(count=1, systems=systems, **changes))
        self.intents = self.agent.parts.intents
        self._at = at
        self._tick = 0
        self.place = (0.0, 0.0, 1.0)

    def fly(self, ticks=3):
        """Return the direction of the last preferred velocity."""
        for _ in range(ticks):
            self.status = self.agent.tick(self._at(self._tick, self.place)).status
            self.place = tuple(self.agent.parts.shield.setpoint)
            self._tick += 1
        return tuple(np.sign(np.round(self.agent.decision.desired[:2], 6)))


def test_a_source_of_motion_is_one_row_and_one_class(orders, at, monkeypatch):
    row = Enum("Source", "SHELTER").SHELTER
    above = intents.TABLE.index(Source.CHARGING)
    monkeypatch.setattr(intents, "TABLE", (*intents.TABLE[:above], row, *intents.TABLE[above:]))

    class Shelter(SystemComponent):
        source = row
        is_raining = False

        def intent(self):
            return Intent(steer=moving(NORTH)) if self.is_raining else None

    shelter, task, charging = Shelter(), Scripted(Source.TASK), Scripted(Source.CHARGING, Intent(steer=moving(WEST)))
    fence = np.array([[-2.0, -2.0], [6.0, -2.0], [6.0, 2.0], [-2.0, 2.0]])
    flight = Flight(orders, at, charging, shelter, task, fence=fence)
    assert flight.fly() == WEST
    shelter.is_raining = True
    assert flight.fly(200) == NORTH
    assert 1.0 < flight.place[1] < 2.0  # the shield keeps it inside the geofence
    assert flight.intents.driver is row
    assert flight.intents.is_overruled(Source.CHARGING)
    assert not flight.intents.is_overruled(Source.TASK)
    task.wanted = Intent(steer=moving(SOUTH))
    assert flight.fly() == SOUTH
    assert flight.intents.is_overruled(row)


def test_the_behaviour_drives_to_the_first_goal_unless_any_source_steers(orders, at):
    task, route = Scripted(Source.TASK, Intent(goal=trip(NORTH))), Scripted(Source.ROUTE, Intent(goal=trip(SOUTH)))
    charging = Scripted(Source.CHARGING)
    flight = Flight(orders, at, route, charging, task)
    assert flight.fly() == NORTH
    assert (flight.intents.driver, flight.intents.winner) == (Source.TASK, task.wanted)
    task.wanted = None
    assert flight.fly() == SOUTH
    assert flight.intents.driver is Source.ROUTE
    charging.wanted = Intent(steer=moving(WEST))
    assert flight.fly() == WEST
    assert flight.intents.is_overruled(Source.ROUTE)


def test_a_trip_travels_by_itself_while_no_source_steers(orders, at):
    def sideways(situation, goal):
        return PreferredVelocity(np.array((-np.sign(goal[1]), 0.0, 0.0)), arrived=False, keeps_course=True)

    task = Scripted(Source.TASK, Intent(goal=trip(NORTH), travel=sideways))
    charging = Scripted(Source.CHARGING)
    flight = Flight(orders, at, charging, task)
    assert flight.fly() == WEST
    assert flight.intents.driver is Source.TASK
    charging.wanted = Intent(steer=moving(SOUTH))
    assert flight.fly() == SOUTH
    assert flight.intents.trip is task.wanted


def test_a_new_leg_changes_neither_the_task_nor_the_behaviour_nor_the_paths(orders, at):
    route = Scripted(Source.ROUTE, Intent(goal=trip(NORTH)))
    flight = Flight(orders, at, route)
    parts = flight.agent.parts
    task = parts.orders.task
    assert flight.fly() == NORTH
    behaviour = parts.guidance.mission.behaviour
    space = parts.planner._space
    route.wanted = Intent(goal=trip(SOUTH))
    assert flight.fly() == SOUTH
    assert parts.guidance.mission.behaviour is behaviour
    assert parts.planner._space is space
    route.wanted = Intent(goal=TripGoal((0.0, 5.0, 2.0), None))
    assert flight.fly() == NORTH
    assert parts.planner._space.altitude == 2.0  # other walls reach this altitude
    assert parts.orders.task is task


class Briefed:
    """A user's behaviour that takes its goal from the briefing. It waits unless that is a waypoint with a stay."""

    def __init__(self, briefing):
        self._task = briefing.task

    def __call__(self, situation):
        direction = np.sign(self._task.goal[:2]) if self._task.stay == 4.0 else (0.0, 0.0)
        return moving(direction)(situation).preferred


def test_a_users_behaviour_is_briefed_on_each_waypoint(orders, at):
    route = Scripted(Source.ROUTE, Intent(goal=TripGoal((0.0, 5.0, 1.0), 4.0)))
    flight = Flight(orders, at, route, task=Task(f"{__name__}:Briefed", altitude=1.0))
    assert flight.fly() == NORTH
    route.wanted = Intent(goal=TripGoal((-5.0, 0.0, 1.0), 4.0))
    assert flight.fly() == WEST


def test_under_a_stop_nobody_drives_and_nobody_is_asked_to_steer(orders, at):
    steered = []
    relay = Scripted(Source.RELAY, Intent(steer=lambda situation: steered.append(situation) or moving(WEST)(situation)))
    flight = Flight(orders, at, relay)
    flight.fly()
    flight.agent.halt()
    steered.clear()
    flight.fly()
    assert flight.intents.driver is None
    assert flight.intents.is_overruled(Source.GIVING_WAY)
    assert flight.intents.winner is relay.wanted
    assert steered == []


@pytest.mark.usefixtures("survived_errors")
@pytest.mark.parametrize("step", ["intent", "steer"])
def test_a_source_that_fails_stops_the_robot_but_not_its_node(orders, at, step):
    relay = Scripted(Source.RELAY)
    flight = Flight(orders, at, relay)
    assert flight.fly() == EAST
    relay.wanted = Intent(steer=lambda _: 1 / 0)
    if step == "intent":
        del relay.wanted
    assert flight.fly(1) == (0.0, 0.0)
    assert flight.status.reason is Reason.FAULT


def test_a_users_system_that_steers_does_not_overrule_the_trip_whose_goal_it_sees(orders, at):
    class Controller(SystemComponent):
        def prefer(self, situation):
            return moving(np.sign(situation.goal[:2] - situation.position[:2]) * (0.0, -1.0))(situation)

    flight = Flight(orders, at, Controller(), Scripted(Source.TASK, Intent(goal=trip(NORTH))))
    assert flight.fly() == SOUTH
    assert flight.intents.driver is Source.TASK


def test_the_hooks_of_a_component_become_an_intent(orders, at):
    class Errand(SystemComponent):
        is_due = False

        def goal(self):
            return np.array((-5.0, 0.0))

        def prefer(self, situation):
            return moving(NORTH)(situation) if self.is_due else None

        def aim(self):
            return np.array((0.0, 3.0)) if self.is_due else None

    errand = Errand()
    flight = Flight(orders, at, errand, task=Task("go_to", altitude=1.0))
    assert flight.fly() == WEST
    assert (flight.intents.driver, flight.intents.path()) == (Source.MISSION, None)
    errand.is_due = True
    assert flight.fly() == NORTH
    assert flight.intents.driver is Source.USER_SYSTEM
    assert flight.intents.winner.dock_target().tolist() == [0.0, 3.0]


@pytest.mark.parametrize(
    ("route", "path"), [([[1, 2], [3, 4]], [[1, 2], [3, 4]]), ((3, 4), [[3, 4]]), ([1, 2, 3], None)]
)
def test_the_route_of_a_users_component_is_the_path_of_its_intent(route, path):
    class Errand(SystemComponent):
        def route(self):
            return route

    guarded = GuardedComponent("errand", Errand())
    found = HookSource(guarded).intent().path()
    assert (None if found is None else found.tolist()) == path
    if path is None:
        with pytest.raises(PluginError, match="a route must be"):
            guarded.reason_to_hold()


def test_the_specification_has_the_same_table():
    page = (Path(__file__).parents[2] / "docs/specification/order-to-wheels.md").read_text(encoding="utf-8")
    assert re.findall(r"(?m)^\| `([A-Z_]+)` \|", page) == [source.name for source in intents.TABLE]
