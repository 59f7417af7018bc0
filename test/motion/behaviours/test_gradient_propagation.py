"""Hop-count gradient: the notes that a robot sends, the neighbour that it follows, and whole swarms."""

from __future__ import annotations

import msgspec
import numpy as np
import pytest
import shapely
from hypothesis import given
from hypothesis import strategies as st
from msgspec import Raw
from msgspec.structs import replace
from situations import SQUARE, brief, seen

from swarm_consensus.motion.behaviour import Law, PreferredVelocity, Situation, Task
from swarm_consensus.motion.behaviours import shipped
from swarm_consensus.motion.behaviours.go_to import Links
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.robot.guidance.yield_requests import YieldRequests
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse

WALL = shapely.box(-0.2, -3.0, 0.2, 3.0)
WEST = np.array([-1.0, 0.0])
COUNT = 5


def robot(walls: shapely.Geometry | None = None) -> Law:
    """Return the behaviour of one of five robots in a 10 m square, with links of up to 6 m."""
    guidance = ShortestPaths(shapely.Polygon() if walls is None else walls, SQUARE, 0.3)
    return shipped("go_to")(replace(brief(Task("go_to"), count=COUNT), guidance=guidance, way=guidance.waypoint))


def said(links: int) -> Raw:
    return Raw(msgspec.msgpack.encode(links))


def heard(position: np.ndarray, others: dict[int, tuple[float, float]], **changes: object) -> Situation:
    """Build a situation with other robots at the given positions, by robot index."""
    situation = seen(position, np.array(list(others.values())).reshape(-1, 2))
    return replace(situation, others=np.array(list(others), dtype=np.intp), **changes)


def word(preferred: PreferredVelocity) -> int | None:
    return None if preferred.note is None else msgspec.msgpack.decode(preferred.note, type=Links)


# --- degenerate


def test_robot_without_an_informed_neighbour_stays_and_sends_its_count() -> None:
    alone, ignorant = heard(WEST, {}), heard(WEST, {1: (3.0, 0.0)}, notes=((1, said(COUNT)),))
    strangers = heard(WEST, {1: (3.0, 0.0)}, notes=((1, said(0)),), linked=np.array([False]))
    for situation in (alone, ignorant, strangers):
        preferred = robot()(situation)
        assert preferred.velocity == pytest.approx([0.0, 0.0])
        assert preferred.arrived
        assert word(preferred) == COUNT


def test_no_notes_are_sent_if_all_are_informed() -> None:
    preferred = robot()(heard(WEST, {1: (3.0, 0.0)}, goal=np.array([4.0, 0.0]), notes=((1, said(0)),)))
    assert word(preferred) is None


@given(st.binary(max_size=12))
def test_arbitrary_notes_are_tolerated(words: bytes) -> None:
    preferred = robot()(heard(WEST, {1: (3.0, 0.0)}, notes=((1, Raw(words)), (9, said(0)))))
    assert np.isfinite(preferred.velocity).all()


@pytest.mark.parametrize("depth", [10, 900, 950, 970, 985])
def test_deeply_nested_notes_are_tolerated(depth: int) -> None:
    words = b"\x91" * depth + b"\x00"
    preferred = robot()(heard(WEST, {1: (3.0, 0.0)}, notes=((1, Raw(words)),)))
    assert np.isfinite(preferred.velocity).all()


# --- choice of the neighbour


def test_informed_robot_answers_with_hop_count_zero() -> None:
    preferred = robot()(heard(WEST, {1: (3.0, 0.0)}, goal=np.array([4.0, 0.0]), notes=((1, said(COUNT)),)))
    assert word(preferred) == 0


def test_lowest_hop_count_is_followed_regardless_of_distance() -> None:
    others = {1: (-2.0, 0.0), 2: (3.0, 0.0), 3: (-1.0, 4.0)}
    preferred = robot()(heard(WEST, others, notes=((1, said(3)), (2, said(1)), (3, said(2)))))
    assert preferred.velocity[0] > 0.3
    assert word(preferred) == 2


def test_choice_is_stable_and_silent_neighbours_expire() -> None:
    act = robot()
    near = heard(WEST, {1: (2.0, 0.0), 2: (-1.0, 4.0)}, notes=((1, said(0)), (2, said(0))))
    assert act(near).velocity[0] > 0.3
    later = heard(WEST, {1: (2.0, 0.0), 2: (-1.0, 1.5)}, notes=((2, said(0)),), tick=19)
    assert act(later).velocity[0] > 0.0  # the other is nearer now
    silent = heard(WEST, {1: (2.0, 0.0), 2: (-1.0, 1.5)}, tick=20)
    assert act(silent).velocity[1] > 0.3
    assert act(replace(silent, tick=40)).arrived  # no informed robot announces itself


def test_count_grows_until_all_stop_without_an_informed_robot() -> None:
    """Two robots each believe that the other is nearer, and count up from its hop count."""
    acts, links = [robot(), robot()], [1, 1]
    for tick in range(COUNT):
        wishes = [
            act(heard(WEST, {1 + own: (2.0, 0.0)}, notes=((1 + own, said(links[1 - own])),), tick=tick))
            for own, act in enumerate(acts)
        ]
        links = [told for preferred in wishes if (told := word(preferred)) is not None]
    assert links == [COUNT, COUNT]
    assert all(preferred.arrived for preferred in wishes)


def test_one_behind_a_wall_is_followed_round_it() -> None:
    act, place = robot(WALL), WEST
    for tick in range(400):
        preferred = act(heard(place, {1: (2.0, 0.5)}, notes=((1, said(0)),), tick=tick))
        place = place + 0.05 * preferred.velocity
        assert not WALL.contains(shapely.Point(place))
    assert np.linalg.norm(place - [2.0, 0.5]) < 1.2


# --- whole swarms

WORLD = """
file_version: 1
name: wall
bounds_m: [[-9, -7], [9, 7]]
obstacles: [{polygon_m: [[0, -2.23], [0.4, -2.23], [0.4, 3.77], [0, 3.77]], height_m: 3.5}]
radio: {range_m: 5.7, loss: 0.05, delay_s: 0.05}
robots:
  - {name: r_1, vehicle: rover, position_m: [-4, 0.56]}
  - {name: r_2, vehicle: rover, position_m: [-7.33, 2.12]}
  - {name: r_3, vehicle: rover, position_m: [-5.13, -0.09]}
  - {name: r_4, vehicle: rover, position_m: [-6.99, 3.93]}
mission: {behaviour: go_to, goal_m: [6, 0.3], informed: [r_1, r_2]}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 3.0, by_s: 70}
duration_s: 75
"""


def missed() -> list[str]:
    return [each.name for each in judged_run(parse(WORLD, "wall"), 3).expectations if not each.held]


@pytest.mark.release
def test_a_swarm_of_which_two_know_the_goal_gets_past_a_wall() -> None:
    assert missed() == []


@pytest.mark.release
def test_link_across_a_wall_deadlocks_without_yield_requests(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(YieldRequests, "answer", lambda *_: None)
    monkeypatch.setattr(PathPlanner, "in_company", lambda self, moment, ahead, goal: ahead)  # helps here, too
    assert missed() == ["arrived_within_m"]
