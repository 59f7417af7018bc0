"""A computer votes and counts in every quorum, but has no body: nothing avoids it, waits for its place or draws it."""

from __future__ import annotations

import json
import math
from collections.abc import Callable
from contextlib import closing
from dataclasses import replace
from typing import Any

import numpy as np
import pytest
from office_site import delivery, office_site

import swarm_consensus as sc
from swarm_consensus.ground_station.client.silence import SilenceRule
from swarm_consensus.ground_station.console.picture import SwarmPicture
from swarm_consensus.ground_station.gateway.forms import robot_states
from swarm_consensus.ground_station.gateway.simulated import SimulatedSwarm
from swarm_consensus.network.frame import decode
from swarm_consensus.robot.admission.taken_out import EVERYWHERE, taken_out
from swarm_consensus.robot.messages import MOVING
from swarm_consensus.run.experiment import make_engine, parse_values
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.rules.rovers.teammate_rule import TeammateRule
from swarm_consensus.scenario.placement import placed_roster
from swarm_consensus.scenario.reading.loading import examine
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.zones.component import ZonesComponent

OFFICE = 2  # its robot index
ANYWHERE = {"starts": "anywhere"}
OPERATORS = {"security": {"seal": "identity"}, "operators": [{"name": "ada", "role": "administrator"}]}
LIDAR = {"cart": {"kind": "rover", "like": "jackal", "speed_m_s": 0.85, "scanner": {"range_m": 6, "beams": 180}}}
STANDING = {"behaviour": "external"}


def started(**changes: Any) -> TickLoop:
    world = office_site(**changes)
    return TickLoop(make_engine(Options(world, physics="kinematic"), parse_values(world)))


def run_until(loop: TickLoop, holds: Callable[[], object]) -> None:
    loop.step()
    while not holds():
        assert not loop.engine.done
        loop.step()


def voters(loop: TickLoop) -> set[int]:
    return set(loop.agents[0].part(LogComponent).log_node.state.members.current.voters)


def finish_tasks(sim: sc.Simulation, count: int) -> sc.SwarmState:
    state = sim.step()
    while [task.state for task in sim.tasks()] != ["done"] * count:
        state = sim.step()  # raises at the end of the run
    assert all(each.held for each in sim.verdict().expectations)
    return state


@pytest.mark.slow
@pytest.mark.parametrize("starts", ["file", "anywhere"])
def test_rovers_deliver_to_the_position_in_the_frames_of_the_computer(starts: str) -> None:
    world = office_site(control={"starts": starts}, tasks=[delivery("filed", [-1, 1], [0, 0])])
    with sc.Simulation(world, physics="kinematic") as sim:
        sim.submit(delivery("submitted", [-1, -1.5], [-1, -2]))
        for _ in range(40):  # the computer applies the submission before any robot does
            sim.step()
            assert "submitted" in [task.name for task in sim.tasks()]
        state = finish_tasks(sim, 2)
        assert state.positions.shape == (2, 3)
        assert np.hypot(*state.positions[0, :2]) < 0.3


@pytest.mark.slow
def test_a_task_waits_for_the_crashed_computer_which_restarts_with_its_log() -> None:
    faults = [{"robot": "office", "crash_s": 1.0, "restart_s": 7.0}]
    world = office_site(tasks=[delivery("late", [-2, 1.5], [-1.5, 1.5], at_s=2.0)], faults=faults)
    with sc.Simulation(world, physics="kinematic") as sim:
        for _ in range(69):
            state = sim.step()
        assert [status.lost for status in state.status] == [("office",)] * 2
        assert sim.tasks() == []
        finish_tasks(sim, 1)


@pytest.mark.slow
@pytest.mark.parametrize(("partner", "moves"), [(["office"], True), ([], False)])
def test_a_robot_has_a_quorum_with_the_computer_and_none_without(partner: list[str], moves: bool) -> None:
    radio = {"partitions": [{"from_s": 1.0, "until_s": 60.0, "groups": [["cart_2", *partner]]}]}
    loop = started(radio=radio, mission={"behaviour": "go_to", "goals_m": {"cart_1": [7, 3], "cart_2": [7, -3]}})
    run_until(loop, lambda: loop.engine.time >= 8.0)
    assert [agent.decision.cause is None for agent in loop.agents] == [not moves, moves]


@pytest.mark.slow
def test_a_robot_takes_the_vote_while_the_computer_reboots_and_gives_it_back() -> None:
    loop = started(control=ANYWHERE, mission=STANDING, faults=[{"robot": "office", "shutdown_s": 4, "restart_s": 8}])
    run_until(loop, lambda: not loop.engine.computers.running)
    assert voters(loop) in ({0}, {1})
    assert loop.agents[0].parts.admission.fleet.seats[OFFICE].place is None
    run_until(loop, lambda: voters(loop) == {OFFICE})


@pytest.mark.release
def test_a_replaced_computer_gets_its_vote_back_from_a_robot() -> None:
    agreement = {"computers": ["office", "hall", "gate"], "replace_s": 3.0}
    faults = [{"robot": "hall", "crash_s": 4, "restart_s": 14}]
    loop = started(agreement=agreement, mission=STANDING, faults=faults)
    run_until(loop, lambda: voters(loop) & {0, 1})
    run_until(loop, lambda: voters(loop) == {2, 3, 4})


@pytest.mark.slow
def test_a_single_rover_that_does_not_hear_the_computer_is_out_of_contact() -> None:
    robots = [{"name": "cart_1", "vehicle": "cart", "position_m": [-2, 1.5]}]
    control, faults = {"separation": "scanner"}, [{"robot": "office", "crash_s": 2}]
    loop = started(vehicles=LIDAR, robots=robots, control=control, mission=STANDING, faults=faults)
    run_until(loop, lambda: loop.engine.time >= 2.0 + 3.0)  # longer than twice `max_age_s`
    assert not loop.agents[0].parts.shield.filter.get(TeammateRule).contact.is_in_contact


@pytest.mark.slow
def test_a_rover_with_a_scanner_is_in_contact_with_the_computer_and_does_not_slow_down_for_it() -> None:
    robots = [{"name": "cart_1", "vehicle": "cart", "position_m": [-2, 1.5]}]
    loop = started(vehicles=LIDAR, robots=robots, control={"separation": "scanner"}, mission=STANDING)
    run_until(loop, lambda: loop.engine.time >= 5.0)  # longer than a state is kept
    agent = loop.agents[0]
    assert agent.parts.shield.filter.get(TeammateRule).contact.is_in_contact
    assert agent.parts.shield.filter.get(TeammateRule).limit == math.inf
    assert agent.neighbours.lost == ()


@pytest.mark.slow
def test_a_silent_computer_closes_no_parking_area() -> None:
    parking, faults = [[[-3, -3], [-1, -3], [-1, 3], [-3, 3]]], [{"robot": "office", "crash_s": 0.5}]
    loop = started(control=ANYWHERE, mission=STANDING, parking_m=parking, faults=faults)
    run_until(loop, lambda: loop.agents[0].neighbours.lost)
    loop.step()
    assert not loop.agents[0].neighbours.parking_closed
    assert loop.agents[0].parts.admission.hold is None


@pytest.mark.slow
def test_the_order_free_does_not_give_a_computer_a_position() -> None:
    loop = started(mission=STANDING, faults=[{"robot": "office", "crash_s": 0.5}])
    robot = loop.agents[0]
    run_until(loop, lambda: robot.neighbours.lost)
    robot.parts.orders.freed = {(EVERYWHERE, "office"): loop.engine.tick}
    assert taken_out(robot.config, robot.parts.orders, robot.neighbours) == {}


@pytest.mark.slow
def test_an_operator_cannot_declare_a_running_computer_away() -> None:
    world = office_site(control=ANYWHERE, notices=[{"at_s": 1, "robot": "office", "word": "away"}], duration_s=1.5)
    with sc.Simulation(world, physics="kinematic") as sim:
        assert any("about office was refused" in note and "RUNNING" in note for note in sim.run().notes)


@pytest.mark.slow
def test_the_computer_takes_no_place_on_a_dock() -> None:
    battery = {"capacity_j": 2000, "start": {"cart_2": 0.05}}
    loop = started(battery=battery, docks=[{"name": "dock", "position_m": [-1, -2.5]}], agreement={"permits": {}})
    run_until(loop, lambda: loop.engine.batteries.share[1] > 0.051)


@pytest.mark.slow
def test_the_computer_reclaims_a_zone_from_a_robot_that_has_failed_outside_it() -> None:
    zones = [{"name": "aisle", "polygon_m": [[4, -2], [6, -2], [6, 2], [4, 2]], "capacity": 1}]
    mission = {"behaviour": "go_to", "goals_m": {"cart_1": [5, 1.5], "cart_2": [-2, -1.5]}}
    loop = started(zones=zones, mission=mission, control={"lost_after_s": 2.5}, agreement={"permits": {"lease_s": 6}})
    leases = loop.engine.computers.running[0].part(ZonesComponent).access.leases
    run_until(loop, lambda: any(grant.renewed for grant in leases.machine.places["aisle"].grants))
    loop.engine.switch_off(0)
    run_until(loop, lambda: not leases.holders(0))


@pytest.mark.slow
def test_the_computer_does_not_assume_that_a_lost_robot_has_limited_its_travel_towards_it() -> None:
    robots = [{"name": f"cart_{n}", "vehicle": "cart", "position_m": [x, 0]} for n, x in ((1, 0.5), (2, 6))]
    loop = started(robots=robots, mission=STANDING, faults=[{"robot": "cart_1", "crash_s": 1}])
    table = loop.engine.computers.running[0].neighbours
    run_until(loop, lambda: table.is_stationary(0))
    assert table.places.rho[0] >= 0.6 * 5.0  # its speed for the length of its lease


@pytest.mark.release
def test_the_computer_runs_the_jobs_and_the_run_folder_has_its_log(tmp_path) -> None:
    agreement, expect = {"jobs": [{"name": "count", "every_s": 2, "missed": "each"}]}, {"job_effects": {"count": 2}}
    with sc.Simulation(office_site(agreement=agreement, expect=expect, duration_s=5), physics="kinematic") as sim:
        assert sim.run().held
        folder = sim.save(tmp_path / "run").folder
    assert sorted(file.stem for file in folder.glob("facts/*.sqlite")) == ["cart_1", "cart_2", "office"]


@pytest.mark.slow
def test_the_gateway_hears_the_computer_and_the_console_does_not_draw_it() -> None:
    world = office_site(**OPERATORS)
    scenario = parse_values(world)
    with closing(SimulatedSwarm(Options(world, physics="kinematic"), scenario)) as swarm:
        client = swarm.connect("ada")
        tasks = client.tasks()
        while not tasks.done():
            swarm.step()
        assert tasks.result() == []
        state = robot_states(client)[OFFICE]
    assert (state.heard, state.in_service, state.position_m, state.status) == (True, False, [], "running as a computer")
    with_dead_spots = parse_values(office_site(vehicles=LIDAR, control={"separation": "scanner"}))
    assert SilenceRule(with_dead_spots).allowed_s("office", None) == 0
    plain = started()
    plain.step()
    picture = SwarmPicture(scenario, placed_roster(scenario))
    picture.take_frame(decode(plain.engine.computers.outputs[0].frame), 0.0)
    assert picture.is_heard(OFFICE, 0.0)
    assert picture.moment(0.0)["robots"][OFFICE] is None


@pytest.mark.parametrize(
    ("changes", "problem"),
    [
        ({"agreement": {"computers": ["cart_1"]}}, "computers[0] is 'cart_1', which is the name of a robot"),
        ({"agreement": {"computers": ["cart"]}}, "which is the name of a group"),
        ({"agreement": {"computers": ["cart_9"]}}, "would belong to the group of robots 'cart'"),
        ({"agreement": {"computers": ["pc", "pc"]}}, "computers[1] is 'pc', which is the name of another computer"),
        ({"agreement": {"computers": ["ada"]}, **OPERATORS}, "which is the name of an operator"),
        ({"agreement": {"computers": ["executor"]}}, "which is the name of a device's key"),
        ({"agreement": {"computers": ["office pc"]}}, "not a valid ROS namespace"),
        ({"agreement": {"computers": list("abcdef"), "voters": ["cart"]}}, "name 8 voters together, must be at most 7"),
        ({"faults": [{"robot": "office", "crash_s": 1, "removed_s": 2}]}, "'office' is a computer, which has no body"),
        ({"mission": {"base": "office"}}, "mission.base"),
    ],
)
def test_bad_input_is_named(changes: dict[str, Any], problem: str) -> None:
    problems = examine(json.dumps(office_site(**changes)), "site.yaml")[1]
    assert any(problem in each for each in problems), problems


def test_an_arrived_robot_says_so_although_it_has_an_errand() -> None:
    status = sc.Simulation(office_site()).step().status[0]
    arrived = replace(status, mode=MOVING, reason=Reason.ARRIVED, detail="", errand="its scanner does not show cart_2")
    assert arrived.text == "arrived"


def test_the_widest_separation_counts_robots_that_are_not_heard() -> None:
    sim = sc.Simulation(office_site(radio={"loss": 1.0}, control={"starts": "anywhere"}))
    sim.step()
    neighbours = sim._loop.agents[0].neighbours
    assert (neighbours.widest_running, neighbours.widest) == (0.0, neighbours.margins.apart[1])
