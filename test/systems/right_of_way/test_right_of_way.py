"""Right of way: detection of lanes, and the priority order of robots that meet at one."""

from __future__ import annotations

import msgspec
import numpy as np
import pytest
import shapely
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.systems.right_of_way.intents import LAST, Intent, Other, read
from swarm_consensus.systems.right_of_way.lanes import Lanes, lanes_of
from swarm_consensus.systems.right_of_way.order import platoon_since, queues, rivals

RATE = 20
FENCE = np.array([[0.0, 0.0], [12.0, 0.0], [12.0, 8.0], [0.0, 8.0]])
OUTSIDE = Intent(
    (600, 400), (560, 400), (640, 400), (1000, 400), 40, False, False, False, False, -1, (LAST + 1, 0, 0), (0, 0)
)


def _door(width: float) -> ShortestPaths:
    """Return a path planner for two rooms with a door between them."""
    middle, half = 4.0, width / 2.0
    walls = [shapely.box(5.9, 0.0, 6.1, middle - half), shapely.box(5.9, middle + half, 6.1, 8.0)]
    return ShortestPaths(shapely.union_all(walls), FENCE, 0.38)


def _ahead(mine: Intent, *others: Intent) -> list[int]:
    known = [Other(robot, np.zeros(2), 0, says) for robot, says in enumerate(others)]
    return [other.robot for other in rivals(mine, known, 30.0, RATE)]


def _turned(intent: Intent) -> Intent:
    return replace(intent, entry=intent.exit, exit=intent.entry)


def test_a_door_for_one_is_a_lane_and_one_for_two_is_none() -> None:
    assert lanes_of(_door(1.9), 0.87) is None
    lanes = Lanes(_door(1.0), 0.87)
    assert lanes.at(np.array([6.0, 4.0])) is not None
    assert lanes.at(np.array([3.0, 4.0])) is None
    (passage,) = lanes.on(shapely.LineString([(3, 4), (9, 4)]))
    assert 5.0 < passage.entry[0] < 6.0 < passage.exit[0] < 7.0


def test_stationary_robot_passes_no_lane() -> None:
    assert Lanes(_door(1.0), 0.87).on(shapely.LineString([(6, 4), (6, 4)])) == []


def test_nobody_waits_in_a_lane() -> None:
    lanes = Lanes(_door(1.0), 0.87)
    assert len(lanes.places)
    assert shapely.distance(shapely.points(lanes.places), lanes.all).min() > 0.2


def test_a_closed_door_is_no_way() -> None:
    ways = _door(1.0)
    lanes = Lanes(ways, 0.87)
    here, there = np.array([3.0, 4.0]), np.array([9.0, 4.0])
    assert ways.distance(here, there) == pytest.approx(6.0)
    assert lanes.round(0).distance(here, there) == np.inf


ranks = st.tuples(st.integers(0, 3), st.integers(0, 3))


@given(ranks, ranks, st.booleans(), st.booleans())
def test_exactly_one_of_two_opposing_robots_yields(one: tuple, other: tuple, first_in: bool, second_in: bool) -> None:
    def intent(begun: tuple[int, int], robot: int, inside: bool) -> Intent:
        rank = (begun[0] if inside else LAST + 1, begun[1], robot)
        return replace(OUTSIDE, rank=rank, order=(begun[1], robot), inside=inside, eta=0 if inside else 10)

    east, west = intent(one, 0, first_in), intent(other, 1, second_in)
    assert len(_ahead(east, _turned(west))) + len(_ahead(_turned(west), east)) == 1
    assert _ahead(east, west) == _ahead(west, east) == []


@given(st.lists(st.integers(0, 100), min_size=1, max_size=6))
def test_nearest_robot_enters_first_and_the_others_queue(ticks: list[int]) -> None:
    """Two places in the queue are 24 ticks apart."""
    robots = [replace(OUTSIDE, eta=eta, rank=(LAST + 1, 0, robot)) for robot, eta in enumerate(ticks)]
    known = [Other(robot, np.zeros(2), 0, says) for robot, says in enumerate(robots)]
    stand = [queues(mine, [*known[:n], *known[n + 1 :]], 24.0) for n, mine in enumerate(robots)]
    order = sorted(range(len(ticks)), key=lambda robot: (ticks[robot], robot))
    assert [stand[robot] for robot in order] == [ticks[robot] < 24 * place for place, robot in enumerate(order)]
    assert not queues(robots[0], [Other(1, np.zeros(2), 0, _turned(OUTSIDE))], 24.0)


def test_close_follower_joins_the_platoon() -> None:
    """Two robots come from the west, and one from the east announces an arrival between theirs."""
    first = replace(OUTSIDE, rank=(LAST + 1, 1000, 0), eta=0)
    second = replace(OUTSIDE, rank=(LAST + 1, 1060, 1), eta=60)
    east = replace(_turned(OUTSIDE), rank=(LAST + 1, 1020, 2), eta=20)
    known = [Other(robot, np.zeros(2), 0, says) for robot, says in enumerate((first, second, east))]
    assert platoon_since(second, [known[0], known[2]], 30.0, 1000, RATE) == 1000
    assert platoon_since(east, known[:2], 30.0, 1000, RATE) == 1020
    late = replace(second, eta=400, rank=(LAST + 1, 1400, 1))
    assert platoon_since(late, [known[0]], 30.0, 1000, RATE) == 1400
    backs_out = replace(first, inside=True, waits=990)
    assert platoon_since(second, [Other(0, np.zeros(2), 0, backs_out)], 30.0, 1000, RATE) == 1060


@given(st.lists(st.tuples(st.booleans(), st.integers(0, 3), st.integers(0, 3)), min_size=3, max_size=6))
def test_at_least_one_robot_never_yields(said: list[tuple[bool, int, int]]) -> None:
    """This holds whether or not they are stuck; otherwise they could deadlock in a cycle."""
    robots = [
        replace(
            OUTSIDE if number % 2 else _turned(OUTSIDE),
            stuck=stuck,
            order=(begun, number),
            rank=(LAST + 1, arrives, number),
        )
        for number, (stuck, begun, arrives) in enumerate(said)
    ]
    known = [Other(robot, np.zeros(2), 0, says) for robot, says in enumerate(robots)]
    waits = [rivals(mine, [*known[:n], *known[n + 1 :]], 30.0, RATE) for n, mine in enumerate(robots)]
    assert [] in waits


def test_robot_at_its_goal_in_a_lane_yields() -> None:
    home = replace(OUTSIDE, home=True, inside=True, eta=0)
    assert _ahead(home, OUTSIDE, _turned(OUTSIDE)) == [0, 1]
    assert _ahead(home, home) == []


def test_pinned_robot_has_priority() -> None:
    inside = replace(OUTSIDE, inside=True, rank=(5, 0, 0))
    pinned = replace(_turned(OUTSIDE), pinned=True)
    assert _ahead(inside, pinned) == [0]


@given(st.binary(max_size=80))
def test_arbitrary_bytes_decode_to_an_intent_or_none(words: bytes) -> None:
    assert read(words) is None or isinstance(read(words), Intent)


def test_an_intent_reads_as_it_was_said() -> None:
    said = msgspec.msgpack.encode(OUTSIDE)
    assert read(said) == OUTSIDE
    assert len(said) < 100
