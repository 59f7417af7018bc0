"""Homotopy alignment: which robot yields, which one it follows, and whole swarms that get past walls."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

import numpy as np
import pytest
import shapely
from hypothesis import given, settings
from hypothesis import strategies as st
from settled import late_seeds

from swarm_consensus.motion.deadlock.homotopy import HomotopyAlignment, Network, chain_of, windings
from swarm_consensus.motion.deadlock.right_hand_rule import RightHandRule
from swarm_consensus.motion.deadlock.time_slicing import TimeSlicing
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.robot.peers.link_state import LinkState
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse

FENCE = np.array([[-8.0, -6.0], [8.0, -6.0], [8.0, 6.0], [-8.0, 6.0]])
PILLAR = np.array([[-0.5, -1.5], [0.5, -1.5], [0.5, 1.0], [-0.5, 1.0]])
GOAL = np.array([5.0, 0.0])
SOUTH, NORTH = np.array([-3.0, -1.6, 0.0]), np.array([0.4, 1.8, 0.0])
WAYS = ShortestPaths(shapely.Polygon(PILLAR), FENCE, 0.3)


def network(places: Sequence[np.ndarray], links: Iterable[tuple[int, int]] = ((0, 1),)) -> Network:
    table = np.zeros((len(places), len(places)))
    for i, j in links:
        table[i, j] = table[j, i] = 1.0
    return Network(table, np.array(places))


def followed(own: int, of_all: Network, height: float = 3.0) -> int | None:
    return HomotopyAlignment(own, WAYS, [Prism(PILLAR, height)]).followed(of_all.places[own], of_all, GOAL)


def test_robot_farther_from_the_goal_follows_the_other() -> None:
    assert followed(0, network([SOUTH, NORTH])) == 1
    assert followed(1, network([SOUTH, NORTH])) is None


@pytest.mark.parametrize(
    "other",
    [
        np.array([0.4, -2.2, 0.0]),  # on the same side
        np.array([-4.0, 1.8, 0.0]),  # on the other side, but it has farther to go
        np.array([np.nan] * 3),  # position unknown
    ],
)
def test_no_robot_is_followed_without_need(other: np.ndarray) -> None:
    assert followed(0, network([SOUTH, other])) is None


def test_unlinked_robot_follows_no_one() -> None:
    assert followed(0, network([SOUTH], ())) is None
    assert followed(0, network([SOUTH, NORTH], ())) is None


def test_wall_below_both_robots_is_ignored() -> None:
    above = network([np.array([-3.0, -1.6, 2.0]), np.array([0.4, 1.8, 2.0])])
    assert followed(0, above, height=1.0) is None
    assert followed(0, above, height=3.0) == 1
    one_below = network([above.places[0], NORTH])
    assert followed(0, one_below, height=1.0) == 1


def test_link_above_the_wall_frees_the_chain() -> None:
    high = [np.array([-1.0, -2.0, 2.0]), np.array([0.4, 1.8, 2.0])]
    hanging = network([SOUTH, *high], [(0, 1), (1, 2)])
    assert followed(0, hanging, height=1.0) is None
    assert followed(0, hanging, height=3.0) == 1


def test_only_taut_links_matter_if_the_radio_passes_walls() -> None:
    company = HomotopyAlignment(0, WAYS, [Prism(PILLAR, 3.0)], through=True)
    assert company.followed(SOUTH, network([SOUTH, NORTH]), GOAL) is None
    company.held_back.add(1)
    assert company.followed(SOUTH, network([SOUTH, NORTH]), GOAL) == 1
    assert company.followed(SOUTH, network([SOUTH, NORTH]), GOAL) == 1  # no oscillation


def _followed_while_held(company: HomotopyAlignment, held: Iterable[bool]) -> list[int | None]:
    found = []
    for is_held in held:
        company.held_back.update([1] if is_held else [])
        found.append(company.followed(SOUTH, network([SOUTH, NORTH]), GOAL))
    return found


def test_robot_with_its_own_goal_follows_only_a_link_that_keeps_holding_it_back() -> None:
    company = HomotopyAlignment(0, WAYS, [Prism(PILLAR, 3.0)], patient=True)
    assert _followed_while_held(company, [False, True, True, False, True, True]) == [None] * 6
    assert _followed_while_held(company, [True, False, False]) == [1, 1, 1]  # following slackens the link


def test_robot_with_its_own_goal_stops_following_once_that_link_is_gone() -> None:
    company = HomotopyAlignment(0, WAYS, [Prism(PILLAR, 3.0)], patient=True)
    assert _followed_while_held(company, [True] * 3)[-1] == 1
    relinked = network([SOUTH, NORTH, np.array([-2.0, 1.8, 0.0])], [(0, 2), (2, 1)])
    assert followed(0, relinked) == 2
    assert company.followed(SOUTH, relinked, GOAL) is None


@pytest.mark.parametrize(("behaviour", "follows"), [("rendezvous", True), ("go_to", False)])
def test_slack_link_diverts_only_a_robot_that_shares_its_goal(behaviour: str, follows: bool) -> None:
    text = world([SOUTH[:2], (-3.0, 2.0)], 9.0, [tuple(corner) for corner in PILLAR.tolist()], "[5, 0]")
    scenario = parse(text.replace("rendezvous", behaviour), "pillar.yaml")
    config = agent_configs(scenario, place(scenario, np.random.default_rng(0)))[0]
    planner = PathPlanner(config, 0.3)
    planner.reconfigure(config.task, config.task.goal, config.fence, 3.0)
    assert (planner._same_side.alignment.followed(SOUTH, network([SOUTH, NORTH]), GOAL) == 1) == follows


def test_result_is_cached_per_network() -> None:
    company, known = HomotopyAlignment(0, WAYS, [Prism(PILLAR, 3.0)]), network([SOUTH, NORTH])
    assert company.followed(SOUTH, known, GOAL) == 1
    assert company.followed(np.array([4.0, 0.0, 0.0]), known, GOAL) == 1
    assert company.followed(np.array([4.0, 0.0, 0.0]), network([SOUTH, NORTH]), GOAL) is None


WOUND = [  # from robot 2, the nearest to the goal, northwards round the pillar; robot 0 ends south of it
    np.array([0.6, -2.0, 0.0]),
    np.array([-1.5, -1.0, 0.0]),
    np.array([3.0, 1.4, 0.0]),
    np.array([-1.2, 1.6, 0.0]),
]
CHAIN = [(2, 3), (3, 1), (1, 0)]


def test_chain_leads_to_the_robot_with_the_shortest_path() -> None:
    wound = network(WOUND, CHAIN)
    assert [chain_of(wound, own, WAYS, GOAL) for own in range(4)] == [[0, 1, 3, 2], [1, 3, 2], [2], [3, 2]]
    assert chain_of(network(WOUND, CHAIN[:2]), 0, WAYS, GOAL) == [0]


def test_a_chain_that_is_wound_about_a_wall_goes_back_along_its_links() -> None:
    wound = network(WOUND, CHAIN)
    assert [followed(own, wound) for own in range(4)] == [1, 3, None, None]
    assert followed(0, network(WOUND, [(2, 0), (2, 3), (3, 1), (1, 0)])) is None  # a shorter chain: this side


@given(st.integers(3, 12), st.booleans(), st.floats(0.0, 6.0), st.floats(0.1, 0.9))
@settings(deadline=None)
def test_winding_number_distinguishes_enclosing_from_passing(
    count: int, backwards: bool, turned: float, part: float
) -> None:
    angles = turned + np.linspace(0.0, 2.0 * np.pi, count, endpoint=False)
    loop = np.stack((np.cos(angles), np.sin(angles)), axis=-1)
    inside, outside = part * np.cos(np.pi / count) * loop[0], 1.1 * loop[0]
    found = windings(loop[::-1] if backwards else loop, np.array([inside, outside]))
    assert found.tolist() == [-1.0 if backwards else 1.0, 0.0]
    there_and_back = np.concatenate((loop, loop[::-1]))
    assert not windings(there_and_back, np.array([inside, outside])).any()


def test_a_goal_in_the_middle_of_a_roof_is_not_gone_round() -> None:
    loop = np.array([[-3.0, 0.0], [0.0, 0.0], [-3.0, 1.0]])
    assert windings(loop, np.array([[0.0, 0.0]])).tolist() == [0.0]


# --- whole swarms


def world(places: Iterable[tuple[float, float]], reach: float, wall: Sequence[tuple[float, float]], goal: str) -> str:
    robots = [f"  - {{name: r{i}, vehicle: rover, position_m: [{x:.2f}, {y:.2f}]}}" for i, (x, y) in enumerate(places)]
    return (
        f"""
file_version: 1
name: pillar
description: Rovers whose links pass a wall on both sides.
bounds_m: [[-9, -7], [10, 7]]
obstacles: [{{polygon_m: {[list(corner) for corner in wall]}, height_m: 3}}]
radio: {{range_m: {reach}, walls: block, delay_s: 0.2}}
robots:
"""
        + "\n".join(robots)
        + f"""
mission: {{behaviour: rendezvous, goal_m: {goal}}}
expect: {{connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 3, by_s: 49}}
duration_s: 50
control: {{rate_hz: 10, max_age_s: 1}}
"""
    )


def about(count: int, radius: float) -> list[tuple[float, float]]:
    angles = np.radians(22.0) + 2.0 * np.pi * np.arange(count) / count
    return [(radius * np.cos(angle), radius * np.sin(angle)) for angle in angles.tolist()]


def block(wide: float, high: float) -> list[tuple[float, float]]:
    return [(-wide, -high), (wide, -high), (wide, high), (-wide, high)]


TWO_SIDES = world(
    [(-5.6, -1.6), (-3.5, -0.4), (-4.7, 3.8)], 7.6, [(0, -1.7), (0.8, -1.7), (0.8, -0.1), (0, -0.1)], "[5.2, -0.9]"
)
RING = world(about(8, 3.4), 3.6, block(1.5, 1.5), "[7, 0]")
HOOK = world(
    [(-3, -2.5), (-3, 0), (-3, 2.5), (-0.5, 3.3), (2, 3.3), (2.8, 1.2), (-1, -3.3)], 3.6, block(1.6, 1.9), "[7, -1]"
)


def missed(text: str) -> list[str]:
    return [each.name for each in judged_run(parse(text, "pillar.yaml"), 0).expectations if not each.held]


@pytest.mark.release
@pytest.mark.parametrize(
    "text",
    [TWO_SIDES, RING, HOOK, *(each.replace("walls: block", "walls: pass") for each in (RING, HOOK))],
    ids=["two sides", "ring", "hook", "ring, the radio passes", "hook, the radio passes"],
)
def test_a_swarm_comes_off_a_wall(text: str) -> None:
    assert missed(text) == []


@pytest.mark.release
@pytest.mark.parametrize("text", [TWO_SIDES, HOOK], ids=["two sides", "hook"])
def test_two_robots_deadlock_without_homotopy_alignment(monkeypatch: pytest.MonkeyPatch, text: str) -> None:
    monkeypatch.setattr(PathPlanner, "in_company", lambda self, moment, ahead, goal: ahead)
    monkeypatch.setattr(TimeSlicing, "learn", lambda *_: None)  # helps here, too
    monkeypatch.setattr(RightHandRule, "_has_lost_progress", lambda *_: False)  # and so does this
    assert missed(text) == ["arrived_within_m"]


@pytest.mark.release
def test_robots_change_sides_round_a_wall() -> None:
    places = [(4.0 * np.cos(angle), 4.0 * np.sin(angle)) for angle in (0.3 + np.pi / 3.0 * np.arange(6)).tolist()]
    goals = ", ".join(f"r{i}: [{-x:.2f}, {-y:.2f}]" for i, (x, y) in enumerate(places))
    swap = world(places, 9.0, block(0.8, 0.8), "[0, 0]").replace("arrived_within_m: 3", "arrived_within_m: 0.7")
    swap = swap.replace("behaviour: rendezvous, goal_m: [0, 0]", f"behaviour: go_to, goals_m: {{{goals}}}")
    assert len(late_seeds(parse(swap, "pillar.yaml"), range(20))) <= 2  # see the known limit of L1


@pytest.mark.release
def test_ring_stays_tied_without_relayed_advertisements(monkeypatch: pytest.MonkeyPatch) -> None:
    take_in = LinkState.take_in
    monkeypatch.setattr(LinkState, "take_in", lambda *given: (take_in(*given), [])[1])
    assert missed(RING) == ["arrived_within_m"]


AISLES = """
file_version: 1
name: aisles
bounds_m: [[-2, -8], [22, 8]]
obstacles: [{polygon_m: [[4, -1], [16, -1], [16, 1], [4, 1]]}]
radio: {range_m: 14}
robots:
  - {name: a, vehicle: rover, position_m: [0, -3]}
  - {name: b, vehicle: rover, position_m: [11.5, 3]}
mission: {behaviour: go_to, goals_m: {a: [20, -3], b: [20, 3]}}
expect: {arrived_within_m: 0.3, by_s: 36}
duration_s: 37
"""


@pytest.mark.release
def test_slack_link_causes_no_detour() -> None:
    """20 m at 0.6 m/s take 33.3 s; by way of the other aisle it is 40 s."""
    assert all(each.held for each in judged_run(parse(AISLES, "aisles"), 0).expectations)
