"""Patrolling: the idlest point comes first, and the nearest robot takes it; on a loop the robots stay spread."""

from __future__ import annotations

import msgspec
import numpy as np
import pytest
from experiments import patrols
from msgspec import Raw
from situations import brief, seen

from swarm_consensus.motion.behaviour import Task
from swarm_consensus.motion.behaviours.coverage import Coverage
from swarm_consensus.motion.behaviours.patrol import POINTS, Loop, Patrol
from swarm_consensus.network.decoded_frame import WORDS

EAST, WEST = np.array([4.0, 0.0]), np.array([-4.0, 0.0])
HERE = np.array([1.0, 0.0])  # nearer to the east
LATE = 1000  # tick


def heading(patrol: Patrol, tick: int, other: np.ndarray, *told: object) -> str:
    """Return where a robot here goes, given another robot's position and note."""
    notes = tuple((1, Raw(msgspec.msgpack.encode(words))) for words in told)
    preferred = patrol(seen(HERE, other[None], tick=tick, notes=notes))
    return "east" if preferred.velocity[0] > 0.0 else "west"


def said(going: int, *idle: int) -> list[object]:
    """Encode another robot's note: its target and the idleness of each point, s."""
    return [going, LATE, np.array(idle, dtype="<u2").tobytes()]


@pytest.fixture
def patrol() -> Patrol:
    return Patrol(brief(Task("patrol", points=np.array([EAST, WEST]))))


def test_idlest_point_comes_first(patrol: Patrol) -> None:
    assert heading(patrol, LATE, WEST, said(7, 0, 50)) == "west"  # the east was visited just now


@pytest.mark.parametrize(("other", "goes"), [([4.0, 2.0], "west"), ([4.0, 4.0], "east")])
def test_point_is_left_to_a_nearer_robot_heading_there(patrol: Patrol, other: list[float], goes: str) -> None:
    assert heading(patrol, LATE, np.array(other), said(0, 50, 50)) == goes


def test_robot_yields_its_target_to_a_nearer_one(patrol: Patrol) -> None:
    near = np.array([4.0, 1.0])
    assert heading(patrol, LATE, near) == "east"
    assert heading(patrol, LATE + 1, near, said(1, 50, 50)) == "east"
    assert heading(patrol, LATE + 2, near, said(0, 50, 50)) == "west"


def test_malformed_notes_are_ignored(patrol: Patrol) -> None:
    nowhere, to_come, long_ago = said(-5, 50, 50), [0, 2 * LATE, bytes(4)], [0, -(2**63), b"\1\0" * 2]
    for words in (None, [0], said(99, 50, 50), nowhere, said(0, 50), to_come, long_ago, [0, LATE, [0, 0]], "east"):
        assert heading(patrol, LATE, np.array([4.0, 1.0]), words) == "east"
        assert patrol._visited.tolist() == [0, 0]


def test_clock_skew_of_one_tick_is_accepted_without_future_visits(patrol: Patrol) -> None:
    """Frames with this clock skew are accepted. A visit in the future would be relayed and starve the point."""
    near = np.array([4.0, 1.0])
    assert heading(patrol, LATE - 1, near, said(0, 50, 50)) == "west"
    for tick in (-(2**63), LATE + 1):
        heading(patrol, LATE, near, [0, tick, bytes((1, 0)) * 2], [0, tick, bytes(4)])
        assert patrol._visited.max() <= LATE


def test_maximum_number_of_points_fits_into_a_note_at_any_tick() -> None:
    """On a real robot, ticks count Unix time."""
    many = Patrol(brief(Task("patrol", points=np.arange(2.0 * POINTS).reshape(-1, 2))))
    notes = [many(seen(HERE, EAST[None], tick=20 * 1_800_000_000 + tick)).note for tick in range(10)]
    (note,) = (each for each in notes if each)
    assert len(note) <= WORDS


@pytest.mark.slow
def test_relayed_visit_still_ages() -> None:
    """Two robots that never visit the east point keep relaying its idleness."""
    robots = [Patrol(brief(Task("patrol", points=np.array([EAST, WEST])))) for _ in range(2)]
    words: bytes | None = None
    for tick in range(LATE, 4 * LATE):
        preferred = robots[tick % 2](seen(WEST, WEST[None], tick=tick, notes=((1, Raw(words)),) if words else ()))
        words = preferred.note or words
    assert max(int(robot._visited[0]) for robot in robots) <= 0


@pytest.mark.slow
def test_unreachable_points_do_not_starve_the_others() -> None:
    """A lost robot lies between two points, and the robot cannot come within 1 m of it."""
    points = np.array([[-3.0, 0.5], [-3.0, -0.5], [3.0, 2.0], [3.0, -2.0]])
    patrol, place = Patrol(brief(Task("patrol", points=points), count=1)), np.array([0.0, -4.0])
    visits = dict.fromkeys(range(4), 0)
    for tick in range(4000):
        ahead = place + 0.05 * patrol(seen(place, np.zeros((0, 2)), tick=tick)).velocity
        place = ahead if np.linalg.norm(ahead - [-3.0, 0.0]) > 1.0 else place
        visits |= dict.fromkeys(np.flatnonzero(np.linalg.norm(points - place, axis=1) < 0.4).tolist(), tick)
    assert min(visits[2], visits[3]) > 3000


@pytest.mark.parametrize("law", [Patrol, Coverage])
def test_fallen_drone_climbs_back_to_its_starting_altitude(law: type) -> None:
    task = Task("patrol", points=np.array([EAST, WEST]), altitude=1.5)
    preferred = law(brief(task, dims=3))(seen(np.array([0.0, 1.0, 0.4]), np.zeros((0, 3))))
    assert preferred.velocity[2] > 0.0


SQUARE = [[0.0, 0.0], [10.0, 0.0], [10.0, 10.0], [0.0, 10.0]]


@pytest.mark.parametrize(
    ("points", "changes", "suits"),
    [
        (SQUARE, {}, True),
        ([SQUARE[k] for k in (0, 2, 1, 3)], {}, False),  # crosses itself
        (SQUARE, {"speeds": (0.5, 1.0)}, False),
        (SQUARE, {"link": 12.0}, False),  # two robots would be up to 14 m apart
        (np.multiply(SQUARE, 0.02), {}, False),  # no room
    ],
)
def test_robots_follow_a_loop_only_if_they_can_spread_on_it(points: list, changes: dict, suits: bool) -> None:
    corners = np.array(points)
    briefing = msgspec.structs.replace(brief(Task("patrol", points=corners)), **{"link": 20.0} | changes)
    loop = Loop(briefing, np.linalg.norm(corners - np.roll(corners, 1, axis=0), axis=1))
    assert loop.suits(seen(HERE, EAST[None])) == suits


@pytest.mark.release
def test_robots_spread_out_on_a_loop_and_close_the_gap_of_a_crashed_one() -> None:
    waits = patrols.patrol(3, "crash", seed=2, width=9.0, height=6.0)
    assert max(waits.spread, waits.after) <= 1.25  # lap times over the number of robots
