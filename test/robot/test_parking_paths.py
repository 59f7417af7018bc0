"""Paths, goals and landing spots beside parking areas that close and open."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
import pytest
import shapely
from yard_rig import EPOCH, RATE, Yard, yard

from swarm_consensus.flight.landing_site import LandingSite
from swarm_consensus.robot.admission.notices import Word, pack_notice
from swarm_consensus.robot.messages import TickInput
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.clearances import parking_clearance
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.rules import wall_clearance
from swarm_consensus.safety.shield import Shield

CONTROL = {"starts": "anywhere", "max_age_s": 0.5, "lost_after_s": 1.5, "absent_after_s": 2, "redundancy": 0}
BAY = [[3, -1.5], [5, -1.5], [5, 1.5], [3, 1.5], [3, 1], [4.5, 1], [4.5, -1], [3, -1]]  # open to the west: a trap
PILLAR = [{"polygon_m": [[10, 8], [11, 8], [11, 9]]}]  # enables right of way


def parked(mission: dict, **changes: object) -> dict:
    """Return a world in which r0 has the bay ahead, r1 is out of its way, and r2 is parked in it."""
    world = yard(3, control=CONTROL, parking_m=[BAY], mission={"behaviour": "go_to"} | mission)
    world["robots"][1]["position_m"], world["robots"][2]["position_m"] = [1, 9], [4.75, 0]
    return world | changes


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize("obstacles", [[], PILLAR], ids=["open", "right_of_way"])
def test_a_rover_goes_round_a_closed_area(obstacles):
    site = Yard()
    rover, _ = site.start(parked({"goals_m": {"r0": [7, 0], "r1": [1, 9]}}, obstacles=obstacles), "r0", "r1")
    for _ in range(40):
        site.run(0.5)
        assert shapely.Polygon(BAY).distance(shapely.Point(rover.at.real, rover.at.imag)) > 0.36  # two radii
    assert rover.status.reason is Reason.ARRIVED


@pytest.mark.slow
@pytest.mark.parametrize(
    "mission",
    [
        {"goals_m": {"r0": [3.2, 1.2], "r1": [1, 9]}},
        {"goals_m": {"r1": [1, 9]}, "routes_m": {"r0": [[3.2, 1.2], [3.2, 1.3]]}},
    ],
    ids=["goal", "route"],
)
def test_a_goal_in_a_closed_area_is_reported_and_reached_once_it_opens(mission):
    site, world = Yard(), parked(mission)
    rover, _ = site.start(world, "r0", "r1")
    site.run(8)
    assert (rover.status.reason, rover.status.detail) == (Reason.BLOCKED, "parking area 1")
    assert rover.status.errand.startswith("its goal is in parking area 1, which is closed")
    assert rover.agent.parts.intents.goal(rover.agent.parts.orders.task)[1] == 1.2
    site.extra = (pack_notice(Word(site.step // RATE, "r2", "away")),)
    site.run(7)
    assert abs(rover.at - (3.2 + 1.25j)) < 0.3


@pytest.mark.slow
def test_a_lost_robot_that_is_away_is_no_wall_any_more():
    site = Yard()
    rover, *_ = site.start(yard(3, control=CONTROL, obstacles=PILLAR))
    site.run(2)
    del site.rovers["r2"]
    site.run(3)
    assert len(rover.agent.parts.planner.dead) == 1
    site.extra = (pack_notice(Word(EPOCH + 5, "r2", "away")),)
    site.run(2)
    assert rover.agent.parts.planner.dead == ()


def test_a_drone_neither_crosses_nor_lands_in_a_closed_area(orders):
    area = np.array([[2.0, -1.0], [4.0, -1.0], [4.0, 1.0], [2.0, 1.0]])
    config = replace(orders(fence=10.0 * (area - [3.0, 0.0])), parking=(Prism(area, np.inf),))
    planner, neighbours = PathPlanner(config, wall_clearance(config)), Neighbours(config, 0)
    planner.reconfigure(config.task, config.task.goal, config.fence, config.altitude[1])
    site, kept = LandingSite(config, Geofence(config, planner.clearance), planner), planner.lasting_guidance
    here, goal = np.array([0.0, 0.0, 1.0]), np.array([6.0, 0.0, 1.0])
    shield = Shield(config, neighbours)
    shield.reset((0.0, 0.0, 1.0), None, None)
    for is_closed in (False, True, False):
        neighbours.parking_closed = is_closed
        planner.update(context := TickContext(TickInput(1, None, ()), shield, neighbours, None))
        while planner.is_changing:
            planner.update(context)
        site.aim(3.0, 0.0)
        site.review(neighbours, here, False)
        assert (
            shapely.Polygon(area).distance(shapely.Point(site.spot)) > parking_clearance(config) - 0.05
        ) == is_closed
        assert (abs(planner.ahead(here, goal)[1]) > 1.0) == (not kept.sees(here, goal)) == is_closed
