"""Whole sorties of a survey: radio outages, battery changes, lost drones and the next day, judged by ground truth."""

import numpy as np
import pytest
from campaign.cases import Case
from campaign.judge import with_guarantees
from campaign.runs import run
from campaign.surveys.search import Crew, SurveyDay, Witness
from hills import ORIGIN
from small_world import small_world

from swarm_consensus import Simulation
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.safety.rules.territories.rule import Territories
from swarm_consensus.systems.tasks.component import TasksComponent
from swarm_consensus.systems.tasks.surveys.evaluation.overlap import OverlapGrid

pytestmark = pytest.mark.slow
FIELD = {"polygon_m": [[0, 0], [90, 0], [90, 108], [0, 108]], "altitude_m": 7, "swath_m": 19, "trigger_m": 10}


def world(count, low=(), **changes):
    """The batteries of the drones in `low` run low soon after the take-off."""
    site = {
        "bounds_m": [[-40, -50], [130, 140]],
        "altitude_m": [2, 20],
        "origin": ORIGIN,
        "radio": {"range_m": 500},
        "control": {"rate_hz": 10, "margin_m": 0.5},
        "vehicles": {"mapper": {"kind": "multirotor", "radius_m": 0.36, "speed_m_s": 6}},
        "robots": [{"name": "abcde"[i], "vehicle": "mapper", "position_m": [20 * i, -25, 7]} for i in range(count)],
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "tasks": [{"name": "field", "survey": FIELD | {"angle_rad": 0}}],
        "sortie": {"boot_s": 0, "faults": [{"robot": name, "kind": "low_battery", "at_s": 14} for name in low]},
        "duration_s": 400,
    }
    return small_world(**site | changes)


class Day:
    def __init__(self, site):
        scenario = Case(site, 0).scenario
        self.engine = make_engine(Options(scenario), scenario)
        self.loop = TickLoop(self.engine)
        self.witness = Witness([robot.position for robot in self.engine.robots])
        self.engine.observers.append(self.witness)
        self.crew = None

    def until(self, condition):
        while not condition():
            assert not self.engine.done
            statuses = [output and output.status for output in self.loop.step()]
            if self.crew:
                self.crew.work(statuses, True)
        assert not self.engine.world.contacts

    def wait(self, seconds):
        end = self.engine.time + seconds
        self.until(lambda: self.engine.time >= end)

    def board(self, robot):
        return self.loop.agents[robot].part(TasksComponent).board

    def holds(self, robot):
        return self.loop.agents[robot].parts.shield.filter.get(Territories).holds

    def is_down(self, *robots):
        return not any(self.engine.autopilots[robot].airborne for robot in robots)

    def pictures(self, robot):
        return sum(each[0] == robot for each in self.witness.pictures)


@pytest.mark.parametrize(("charge", "is_home"), [(0.26, True), (0.19, False)])
def test_returning_drone_waits_out_a_radio_outage_unless_its_battery_is_at_the_reserve(charge, is_home):
    site = world(2, mission={"behaviour": "go_to", "goals_m": {"a": [0, -25], "b": [20, 15]}})
    del site["tasks"], site["agreement"]
    site["sortie"]["faults"] = [{"robot": "b", "kind": "low_battery", "at_s": 26, "charge": charge}]
    site["radio"]["partitions"] = [{"from_s": 28, "until_s": 52, "groups": [["b"]]}]
    sim = Simulation(site | {"duration_s": 110})
    while not (sim.state.time > 26 and sim.state.positions[1, 2] < 0.3):
        sim.step()
    assert (np.linalg.norm(sim.state.positions[1, :2] - (20, -25)) < 1.0) == is_home


def test_drone_without_a_territory_hovers_through_a_battery_change_that_outlasts_land_after_s():
    site = world(3, "bc", mission={"behaviour": "go_to", "goals_m": {"a": [0, 10], "b": [20, -25], "c": [40, -25]}})
    del site["tasks"], site["agreement"]
    site["control"]["land_after_s"] = 6
    day = Day(site)
    day.until(lambda: day.engine.time > 14 and day.is_down(1, 2))
    day.engine.switch_off(1)
    day.engine.switch_off(2)
    day.wait(30)  # a landing would begin after 6 + 15 s
    assert day.engine.world.truth().position[0] == pytest.approx((0, 10, 7), abs=0.5)


def test_holder_of_a_territory_takes_over_the_lanes_of_the_drones_that_have_landed():
    site = world(3)
    site["tasks"][0]["survey"]["polygon_m"] = [[0, 0], [70, 0], [70, 72], [0, 72]]
    day = Day(site)
    day.until(lambda: {part.robot for entry in day.board(0).open.values() for part in entry.parts} >= {"b", "c"})
    for robot in (1, 2):
        day.engine._drones.drones[robot].firmware.charge = 0.2  # the reserve
    day.until(lambda: day.holds(0))
    assert len(day.board(0).open[1].parts) > 1
    day.until(lambda: day.board(0).outcomes)
    assert (day.board(0).outcomes[0].ending, day.board(0).outcomes[0].why) == ("done", "")


@pytest.mark.release
def test_two_holders_and_the_recharged_drones_finish_together():
    assert not run(Case(with_guarantees(world(5, "ace")), script=SurveyDay))


@pytest.mark.release
def test_pictures_of_a_lost_holder_do_not_count_and_its_territory_is_named_as_a_gap():
    day = Day(world(3, "bc"))
    day.until(lambda: day.holds(0) and day.pictures(0) > 5)
    entry = day.board(1).open[1]
    day.engine.switch_off(0)
    day.crew = Crew(day.loop, 0)
    day.until(lambda: day.board(1).open and day.board(1).open[1].lost == ["a"])
    assert "a" in entry.taken
    assert "a" not in day.board(1).open[1].taken
    day.until(lambda: day.board(1).outcomes)
    assert day.board(1).outcomes[0].why.startswith("a gap from")


@pytest.mark.release
def test_survey_goes_on_from_other_pads_after_all_drones_were_switched_off():
    day = Day(world(3, control={"rate_hz": 10, "margin_m": 0.5, "starts": "anywhere"}))
    day.until(lambda: len(day.witness.pictures) >= 20)
    area = day.board(0).open[1].task.area
    for agent in day.loop.agents:
        agent.order("home")
    day.until(lambda: day.is_down(0, 1, 2))
    day.wait(5)
    for robot in range(3):
        day.engine.switch_off(robot)
        day.engine.carry(robot, (-25, 20 * robot))
        day.engine.change_battery(robot)
    day.wait(60)
    for robot in range(3):
        day.engine.switch_on(robot)
    day.crew = Crew(day.loop, 0)
    day.until(lambda: day.board(0).outcomes)
    day.crew = None
    day.until(lambda: day.is_down(0, 1, 2))
    grid = OverlapGrid(area, day.engine.scenario)
    grid.replace([each[1:] for each in day.witness.pictures])
    assert grid.share > 0.99
    assert len(day.witness.pictures) <= 60 + 6  # six lanes of ten; each hand-over may repeat one
    assert day.engine.world.truth().position[:, :2] == pytest.approx(np.array([(-25, 0), (-25, 20), (-25, 40)]), abs=1)


def test_drone_whose_pad_a_lost_one_closes_lands_at_the_edge_that_is_nearest_to_the_pad():
    goals = {"a": [0, 30], "b": [2, -14], "c": [40, -25]}
    site = world(3, mission={"behaviour": "go_to", "goals_m": goals}, faults=[{"robot": "b", "crash_s": 34}])
    del site["tasks"], site["agreement"]
    site["sortie"]["faults"] = [{"robot": "a", "kind": "low_battery", "at_s": 40, "charge": 0.26}]
    day = Day(site)
    day.until(lambda: day.engine.time > 40 and day.is_down(0))
    assert -36 < day.engine.truth.position[0, 1] < -25  # beyond the pad, which is 11 m from b; the radius is about 18 m
    assert day.engine.time < 40 + 25 + 20  # 75 m at half its speed, and the landing; no timeout of 20 s


def test_drone_with_a_new_battery_does_not_take_off_where_a_lost_one_may_be():
    """The lost drone is 10.8 m away. That is clear of its last state, but not of its linked travel of 9 m."""
    goals = {"a": [0, -25], "b": [4, -15], "c": [40, -25]}
    site = world(3, "a", mission={"behaviour": "go_to", "goals_m": goals}, faults=[{"robot": "b", "crash_s": 30}])
    del site["tasks"], site["agreement"]
    day = Day(site)
    day.until(lambda: day.engine.time > 40 and day.is_down(0))
    day.engine.switch_off(0)
    day.engine.change_battery(0)
    day.engine.switch_on(0)
    day.wait(15)
    day.loop.agents[0].order("arm")
    day.wait(8)
    assert day.is_down(0)
    assert "too close to b for a take-off" in day.loop.step()[0].status.text


def test_drone_that_lands_after_its_work_keeps_its_column_until_it_is_down():
    day = Day(world(2, tasks=[{"name": "look", "stops": [{"at_m": [0, -20]}]}]))
    known = day.loop.agents[1].neighbours
    day.until(lambda: day.board(1).outcomes and known.is_grounded(0))
    day.until(lambda: day.is_down(0) or known.adrift or not known.is_grounded(0))
    assert day.is_down(0)
