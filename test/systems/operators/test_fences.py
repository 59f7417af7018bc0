"""Polygon tests against Shapely, and a robot's handling of an ordered geofence."""

from __future__ import annotations

from dataclasses import replace
from itertools import pairwise

import numpy as np
import pytest
import shapely
from filtered import let_through, place
from hypothesis import assume, given, settings
from hypothesis import strategies as st
from systems.operators.desks import CONFIG, FENCE

from swarm_consensus.motion.behaviour import Task
from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.robot.active_orders import Area
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.systems.operators import polygons as fences
from swarm_consensus.systems.operators.order_syntax import MOST_CORNERS, Fence, Goto, OrderValidator, order
from swarm_consensus.systems.operators.roles import Order, StandingOrder

WHOLE = st.integers(-6, 6).map(float)
CORNERS = st.lists(st.tuples(WHOLE, WHOLE), min_size=3, max_size=7)  # on a grid: touching and folding are common
BOUNDS = [(-5.0, -5.0), (5.0, -5.0), (5.0, 5.0), (0.0, 5.0), (0.0, 0.0), (-5.0, 0.0)]  # with a corner inwards
CLEAR = 0.38  # m: radius, reach and clearance of a rover


@pytest.mark.release
@settings(max_examples=500)
@given(CORNERS)
def test_a_polygon_crosses_itself_where_the_library_says_so(corners: list[fences.Corner]) -> None:
    repeated = any(start == end for start, end in fences.sides(corners))  # which the library passes over
    assert (fences.crossing(corners) is None) == (shapely.LinearRing(corners).is_simple and not repeated)


@pytest.mark.release
@settings(max_examples=500)
@given(CORNERS, st.sampled_from([BOUNDS, [(x, y) for x, y in FENCE.tolist()]]))
def test_a_polygon_leaves_the_bounds_where_the_library_says_so(
    corners: list[fences.Corner], bounds: list[fences.Corner]
) -> None:
    assume(fences.crossing(corners) is None)
    left = shapely.Polygon(corners).difference(shapely.Polygon(bounds)).area
    assert fences.within(corners, bounds) == (left < 1e-9)


@pytest.mark.release
@given(CORNERS, st.floats(-7, 7), st.floats(-7, 7))
def test_distances_are_those_of_the_library(corners: list[fences.Corner], x: float, y: float) -> None:
    assume(fences.crossing(corners) is None)
    polygon, point = shapely.Polygon(corners), shapely.Point(x, y)
    away = polygon.exterior.distance(point)
    assert fences.distance(corners, x, y) == pytest.approx(away, abs=1e-9)
    if away > 1e-9:
        assert fences.inside(corners, x, y) == polygon.contains(point)


@pytest.mark.release
@given(CORNERS, st.floats(0.01, 1.0))
def test_usable_area_is_a_lower_bound(corners: list[fences.Corner], clearance: float) -> None:
    assume(fences.crossing(corners) is None)
    free = shapely.Polygon(corners).buffer(-clearance, quad_segs=64).area
    assert fences.free_area(corners, clearance) <= free + 1e-2 * clearance


def test_a_neck_is_only_where_there_is_room_on_either_hand() -> None:
    half = [(-5.0, -2.0), (-1.0, -2.0), (-1.0, -0.3), (1.0, -0.3), (1.0, -2.0), (5.0, -2.0)]
    corners = [*half, *((-x, -y) for x, y in half)]
    assert fences.neck(corners, CLEAR) == (-1.0, 0.0)
    assert fences.neck(corners, 0.29) is None
    assert fences.neck([(-3.0, -3.0), (3.0, -3.0), (3.0, 3.0), (-2.8, -2.7)], CLEAR) is None  # a blunt tip


def test_a_corner_that_touches_a_side_but_for_round_off_parts_a_fence() -> None:
    corners = [(-4.0, -4.0), (0.0, -3.0), (0.0, 4.5), (-1.7, 4.5), (-3.2, -3.8), (-3.5, 4.5), (-4.0, 4.5)]
    assert fences.crossing(corners) is None
    assert fences.neck(corners, 0.1) == (-3.2, -3.8)


def test_the_bounds_of_the_scenario_lift_a_fence_though_they_have_a_neck() -> None:
    from dataclasses import replace

    half = [(-5.0, -2.0), (-1.0, -2.0), (-1.0, -0.3), (1.0, -0.3), (1.0, -2.0), (5.0, -2.0)]
    corners = [*half, *((-x, -y) for x, y in half)]
    assert OrderValidator(CONFIG)(order("fence", Fence(corners))).startswith("the fence parts the swarm")
    assert OrderValidator(replace(CONFIG, fence=np.array(corners)))(order("fence", Fence(corners))) == ""


SQUARE = [(-3.0, -3.0), (3.0, -3.0), (3.0, 3.0), (-3.0, 3.0)]


@pytest.mark.parametrize(
    ("corners", "band", "why"),
    [
        ([(0, 0), (1, 1)], None, "a fence of 2 corners, must have 3 to 16"),
        ([(0, 0)] * (MOST_CORNERS + 1), None, "a fence of 17 corners, must have 3 to 16"),
        ([(-3, -3), (3, 3), (3, -3), (-3, 3)], None, "sides 2 and 4 of the fence touch or cross each other"),
        ([(-3, -3), (3, -3), (3, -3), (3, 3)], None, "sides 3 and 3 of the fence touch or cross each other"),
        ([(-3, -3), (6, -3), (3, 3)], None, "the fence leaves the bounds of the scenario"),
        ([(-1, -1), (1, -1), (0, 1)], None, "the fence has 0.00 m^2 of room, 3 robots take 1.56"),
        ([(-3, -3), (3, -3), (3, 0.5), (-3, 0.5)], None, "the fence leaves out the goal [1, 2]"),
        ([(-3, -3), (3, -3), (3, 2.3), (-3, 2.3)], None, "the goal [1, 2] is 0.30 m from the fence, must be 0.38"),
        ([(-1, -3), (3, -3), (3, 3), (-1, 3)], None, "the fence leaves out the place [-2, 2]"),
        (
            [(-3, -3), (3, -3), (3, 3), (-3, 3), (-3, 0.5), (2.6, 0.5), (2.6, -0.1), (-3, -0.1)],
            None,
            "the fence parts the swarm at [2.8, 0.5]: there it must be 0.76 m wide",
        ),
        (SQUARE, (0.1, 2.0), "altitudes from 0.1 to 2 m leave the scenario's, 0.3 to 3"),
        (SQUARE, (1.0, 1.2), "altitudes from 1 to 1.2 m are 0.20 m, must be at least 0.5"),
        (SQUARE, (0.5, 2.0), ""),
    ],
)
def test_a_fence_that_robots_could_not_keep_to_is_denied(
    corners: list[fences.Corner], band: tuple[float, float] | None, why: str
) -> None:

    sense = OrderValidator(CONFIG, goals=np.array([[1.0, 2.0]]), sites=np.array([[-2.0, 2.0]]))
    given_order = order("fence", Fence([(float(x), float(y)) for x, y in corners], band))
    assert sense(given_order) == why


def test_ordered_goals_replace_mission_goals_in_validation() -> None:

    def stands(given_order: Order) -> StandingOrder:
        return StandingOrder(3, bytes(32), given_order)

    sense = OrderValidator(CONFIG, goals=np.array([[4.0, 4.0]]))
    square = order("fence", Fence(SQUARE))
    assert sense(square) == "the fence leaves out the goal [4, 4]"
    assert sense(square, {"goal": stands(order("goto", Goto([1.0, 1.0])))}) == ""
    assert sense(square, {"goal": stands(order("goto", Goto([4.0, -4.0])))}) == "the fence leaves out the goal [4, -4]"
    away = order("goto", Goto([4.0, 4.0]))
    assert sense(away) == ""
    assert sense(away, {"fence": stands(square)}) == "the goal [4, 4] is outside of the fence"


@pytest.mark.parametrize("data", [b"", b"\xc1", b"\x92\x90\xc0", b"\x92\x91\x91\xcb\x7f\xf8\0\0\0\0\0\0\xc0"])
def test_a_fence_that_can_not_be_read_is_denied(data: bytes) -> None:
    assert OrderValidator(CONFIG)(Order("fence", data)) != ""


# on a robot


def walled(corners: list[fences.Corner], place: tuple[float, float]) -> Geofence:
    found = Geofence(CONFIG, CLEAR)
    found.order(Area(7, corners))
    found.look((*place, 0.06))
    return found


@pytest.mark.release
@settings(max_examples=100, deadline=None)
@given(CORNERS, st.data())
def test_robot_stays_inside_for_any_preferred_velocity(corners: list[fences.Corner], data: st.DataObject) -> None:
    assume(fences.crossing(corners) is None)
    free = shapely.Polygon(corners).buffer(-CLEAR)
    assume(not free.is_empty)
    here = np.array([*shapely.get_coordinates(free.representative_point())[0], 0.06])
    enclosure = walled(corners, (here[0], here[1]))
    assert enclosure.told == "inside"
    assert enclosure.wall is not None
    for _ in range(40):
        preferred = np.array(data.draw(st.tuples(st.floats(-0.6, 0.6), st.floats(-0.6, 0.6))))
        limits = Constraints(2, 0.6)
        enclosure.wall.keep_clear(limits, place(here), CLEAR, 0.2, 3.0)
        preferred = let_through(limits, preferred)
        here[:2] += preferred / 20.0
    reach = shapely.Polygon(corners).exterior.distance(shapely.Point(here[:2]))
    assert shapely.Polygon(corners).contains(shapely.Point(here[:2]))
    assert reach >= CLEAR - 5e-3  # a corner that points inwards is rounded by short straight pieces


def test_geofence_constraint_starts_once_the_robot_is_inside() -> None:
    enclosure = walled(SQUARE, (4.5, 0.0))
    assert (enclosure.told, enclosure.wall) == ("outside", None)
    aim = enclosure.aim(np.array([4.5, 0.0, 0.06]), 0)
    assert aim[:2] == pytest.approx([3.0 - CLEAR - 0.3, 0.0])  # 0.3 m farther in than it must be
    enclosure.look((2.7, 0.0, 0.06))
    assert enclosure.told == "outside"  # its body would reach out
    enclosure.look((2.6, 0.0, 0.06))
    assert enclosure.told == "inside"
    enclosure.look((2.7, 0.0, 0.06))
    assert enclosure.told == "inside"  # the wall stays up
    enclosure.order(Area(7, SQUARE))  # the same again changes nothing
    assert enclosure.told == "inside"
    enclosure.order(Area(9, [(-4.0, -4.0), (0.0, -4.0), (0.0, 4.0), (-4.0, 4.0)]))
    enclosure.look((2.6, 0.0, 0.06))
    assert (enclosure.told, enclosure.wall) == ("outside", None)


def test_what_behaviours_say_goes_by_a_topic_that_a_frame_takes_with_any_fence() -> None:
    from swarm_consensus.motion.behaviour import Task
    from swarm_consensus.motion.behaviours import SHIPPED
    from swarm_consensus.robot.agent import Agent

    agent = Agent(CONFIG)
    for name in SHIPPED:
        agent.parts.orders.change(Task(name, leader=1, base=1, slots=np.zeros((3, 3)), spread=1.0), None)
        agent.parts.geofence.order(Area(2**40 + 999, SQUARE))
        agent.parts.guidance.mission.reconfigure()
        assert len(agent.parts.guidance.mission.topic) <= 16
        assert agent.parts.guidance.mission.topic.startswith(f"{name} ")


def test_the_map_for_an_ordered_fence_is_made_within_the_budget_and_the_behaviour_follows_it() -> None:
    from swarm_consensus.robot.agent import Agent

    corners = np.array([[0.0, 0.0], [0.2, 0.0], [0.2, 0.2], [0.0, 0.2]])
    posts = tuple(Prism(corners + place, 2.0) for place in np.random.default_rng(0).uniform(-4.0, 4.0, (12, 2)))
    robot = Agent(replace(CONFIG, obstacles=posts)).parts
    mission, budget, spent = robot.guidance.mission, robot.planner.budget, []
    before = mission.behaviour
    assert robot.geofence.order(Area(7, [(-4.0, -4.0), (4.0, -4.0), (4.0, 3.0), (0.0, 0.0), (-4.0, 3.0)]))
    mission.follow_fence()
    while mission.behaviour is before:
        mission.follow_task()  # must not force the rest into this tick
        spent.append(budget.spent)
        budget.spent = 0
        mission.resume()
    assert spent
    assert max(spent) < budget.limit
    assert not robot.planner.guidance.free.contains(shapely.Point(0.0, 2.0))


def test_ways_in_an_ordered_fence_are_those_of_a_map_made_for_it() -> None:
    wall = Prism(np.array([[-1.0, -2.0], [0.5, -2.0], [0.5, 1.0], [-1.0, 1.0]]), 2.0)
    ordered = np.array([[-4.0, -3.5], [3.5, -4.0], [4.0, 3.0], [0.0, 2.8], [-3.5, 4.0]])
    planner = PathPlanner(replace(CONFIG, obstacles=(wall,)), CLEAR)
    planner.reconfigure(Task("go_to"), np.array([3.0, 0.0, 0.0]), ordered, 3.0)
    anew = planner_for([wall.polygon], ordered, CLEAR)
    free = shapely.Polygon(ordered).buffer(-CLEAR - 0.01).difference(shapely.Polygon(wall.polygon).buffer(CLEAR + 0.01))
    spots = np.random.default_rng(0).uniform(-4.0, 4.0, (60, 2))
    spots = spots[shapely.contains_xy(free, *spots.T)]
    assert len(spots) > 20
    for here, there in pairwise(spots):
        assert planner.guidance.distance(here, there) == pytest.approx(anew.distance(here, there), abs=0.002)
    assert planner.guidance.distance(spots[0], np.array([-4.6, 4.6])) == np.inf
