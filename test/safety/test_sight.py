"""Line of sight for two robots: the link stays beside or above every wall at every instant, under delay and loss.

Each robot also has its obstacle constraints. The preferred velocities are adversarial: they push the link towards the
wall and past it on either side.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import numpy as np
import pytest
import shapely
from filtered import let_through, place
from hypothesis import given, settings
from hypothesis import strategies as st

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import Limit, Limits
from swarm_consensus.safety.link_obstruction import sight_margin
from swarm_consensus.safety.obstacles import FreeSpace, Prism, convex_pieces
from swarm_consensus.safety.sight import Sight
from swarm_consensus.safety.tangents import nearest, pieces_of, separating, unit

PERIOD, GAIN = 0.05, 3.0
CLEARANCE = 0.3  # m, from setpoints to walls: more than the margin, as for all vehicles
MARGIN = sight_margin(0.2, 0.18)
# arguments: both positions and the direction to the wall
Wish = Callable[[np.ndarray, np.ndarray, np.ndarray], np.ndarray]


def cut(walls: list[Prism]) -> tuple[list[shapely.Polygon], list[float]]:
    """Cut walls into convex pieces, as robots do; return these and the height of each, m."""
    parts = [(piece, wall.height) for wall in walls for piece in convex_pieces(shapely.Polygon(wall.polygon))]
    return [piece for piece, _ in parts], [height for _, height in parts]


def keep_in_sight(into: Constraints, seen: tuple[Limits, np.ndarray] | None) -> None:
    """Add what `Sight.limits` found."""
    if seen is not None:
        seen[0].add_to(into, [Limit("sight", link) for link in seen[1].tolist()])


def measure(pieces: list[shapely.Polygon], heights: list[float], ends: np.ndarray) -> float:
    """Return G: the least over all pieces of the larger of clearance in the plane and height above, m."""
    line = shapely.LineString(ends[:, :2])
    return min(float(max(line.distance(p), ends[:, 2].min() - h)) for p, h in zip(pieces, heights, strict=True))


def push(walls: list[shapely.Polygon], ends: np.ndarray) -> np.ndarray:
    """Return from where the link is nearest to a wall, towards that wall, a unit vector (3,)."""
    line = shapely.LineString(ends[:, :2])
    way = shapely.get_coordinates(shapely.shortest_line(line, min(walls, key=line.distance)))
    gap = way[1] - way[0]
    return np.array([*(gap / max(np.linalg.norm(gap), 1e-9)), 0.0])


def squeezing(_: np.ndarray, __: np.ndarray, wall: np.ndarray) -> np.ndarray:
    return wall


class Wandering:
    """Move towards the wall, along the link or at random, for a while each. Aerial robots also climb and descend."""

    def __init__(self, rng: np.random.Generator) -> None:
        self._rng = rng
        self._kind, self._way = 0, rng.normal(size=3)

    def __call__(self, me: np.ndarray, other: np.ndarray, wall: np.ndarray) -> np.ndarray:
        if self._rng.random() < 0.05:
            self._kind, self._way = int(self._rng.integers(4)), self._rng.normal(size=3)
        link = (other - me) / max(float(np.linalg.norm(other - me)), 1e-9)
        preferred = [self._way, wall + 0.5 * self._way, wall + link, wall - link][self._kind]
        return np.asarray(preferred / np.linalg.norm(preferred))


class Blind(Sight):
    """A mutant that treats the last received position as current."""

    def limits(self, own, others, uncertainty, *rest):  # type: ignore[no-untyped-def]
        return super().limits(own, others, np.zeros_like(uncertainty), *rest)


def random_walls(rng: np.random.Generator) -> list[Prism]:
    """Draw one to three walls: long and thin, hexagons, or an L, which is not convex."""
    walls = []
    for _ in range(int(rng.integers(1, 4))):
        kind = int(rng.integers(3))
        if kind == 0:
            shape = np.array([[-1.5, -0.1], [1.5, -0.1], [1.5, 0.1], [-1.5, 0.1]])
        elif kind == 1:
            angles = np.sort(rng.uniform(0.0, 2.0 * np.pi, 6))
            shape = 0.7 * np.stack((np.cos(angles), np.sin(angles)), axis=-1)
        else:
            shape = np.array([[0, 0], [2, 0], [2, 0.3], [0.3, 0.3], [0.3, 2], [0, 2]]) - 0.7
        turn = rng.uniform(0.0, 2.0 * np.pi)
        turned = shape @ np.array([[np.cos(turn), -np.sin(turn)], [np.sin(turn), np.cos(turn)]])
        walls.append(Prism(turned + rng.uniform(-2.0, 2.0, 2), float(rng.uniform(0.8, 2.0))))
    return walls


def random_start(rng: np.random.Generator, walls: list[Prism], dims: tuple[int, int]) -> np.ndarray:
    """Draw both ends, clear of walls and in sight: near the least that is allowed, so that it is needed at once."""
    sight, shapes = Sight(walls), [shapely.Polygon(wall.polygon) for wall in walls]
    for _ in range(5000):
        ends = np.array([[*rng.uniform(-4.0, 4.0, 2), rng.uniform(0.3, 3.0) if d == 3 else 0.06] for d in dims])
        gaps = [
            np.hypot(shape.distance(shapely.Point(end[:2])), max(end[2] - wall.height, 0.0))
            for shape, wall in zip(shapes, walls, strict=True)
            for end in ends
        ]
        if min(gaps) < CLEARANCE:
            continue
        near, far = (sight.in_way(ends[0], ends[1:], np.zeros(1), np.array([MARGIN + more]))[0] for more in (0.0, 0.4))
        if far and not near:
            return ends
    raise AssertionError("no start found")


def run(
    rng: np.random.Generator,
    walls: list[Prism],
    start: np.ndarray,
    wishes: tuple[Wish, Wish],
    *,
    ticks: int = 120,
    loss: float = 0.5,
    delay: int = 8,
    dims: tuple[int, int] = (2, 2),
    speeds: tuple[float, float] = (1.0, 1.0),
    kind: type[Sight] = Sight,
    stands: float = 0.0,
    first_stop: int = 0,
    honest: bool = True,
) -> tuple[np.ndarray, np.ndarray]:
    """Run two robots. Return G at five instants of every tick, and the final positions.

    At each tick a robot announces a stop with probability `stands`, and stops if it is honest. Both have
    announced a stop until the tick `first_stop` at the start.
    """
    sight, space = kind(walls), FreeSpace(walls, np.zeros((0, 2)))
    pieces, heights = cut(walls)
    here, past, news, seen = start.copy(), [start.copy()], [0, 0], []
    until = [first_stop, first_stop]  # tick until which each robot stops
    said = [(first_stop, first_stop)]  # the value sent with each position
    for tick in range(ticks):
        moved = np.zeros((2, 3))
        stay = [honest and end > tick for end in until]
        if stands:
            until = [end if end > tick or rng.random() > stands else tick + int(rng.integers(5, 30)) for end in until]
        said.append((until[0], until[1]))
        for i in (0, 1):
            if rng.random() > loss:
                news[i] = max(news[i], tick - int(rng.integers(0, delay + 1)))
            other = past[news[i]][1 - i]
            if stay[i]:
                continue
            rho = speeds[1 - i] * PERIOD * max(0, tick + 1 - max(news[i], said[news[i]][1 - i]))
            preferred = speeds[i] * wishes[i](here[i], here[1 - i], push(pieces, here))[: dims[i]]
            limits = Constraints(dims[i], speeds[i])
            space.keep_clear(limits, place(here[i]), CLEARANCE, 1.0, GAIN)
            known, rho_of, margin = other[None], np.array([rho]), np.array([MARGIN])
            keep_in_sight(limits, sight.limits(here[i], known, rho_of, margin, speeds[i], PERIOD, GAIN, dims[i]))
            share = rng.choice([1.0, rng.random()])  # a lagging vehicle slows its setpoint
            moved[i, : dims[i]] = share * let_through(limits, preferred)
        seen += [measure(pieces, heights, here + moved * PERIOD * part) for part in (0.2, 0.4, 0.6, 0.8, 1.0)]
        here = here + moved * PERIOD
        past.append(here.copy())
    return np.array(seen), here


def random_run(
    seed: int, loss: float, delay: int, kind: type[Sight] = Sight, squeeze: bool = False, **standing: Any
) -> np.ndarray:
    rng = np.random.default_rng(seed)
    dims = [(2, 2), (2, 3), (3, 3)][int(rng.integers(3))]
    walls = random_walls(rng)
    start = random_start(rng, walls, dims)
    wishes = (squeezing, squeezing) if squeeze else (Wandering(rng), Wandering(rng))
    speeds = (1.0, float(rng.uniform(0.2, 1.0)))
    return run(rng, walls, start, wishes, loss=loss, delay=delay, dims=dims, speeds=speeds, kind=kind, **standing)[0]


@pytest.mark.release
@settings(max_examples=20, deadline=None)
@given(st.integers(0, 2**32), st.floats(0.0, 1.0), st.integers(0, 12), st.booleans())
def test_a_link_never_loses_its_clearance(seed: int, loss: float, delay: int, squeeze: bool) -> None:
    # 1e-6: the filter may miss a row by 1e-9 m/s at each of 120 ticks, and angles are rounded
    assert random_run(seed, loss, delay, squeeze=squeeze).min() >= MARGIN - 1e-6


@pytest.mark.release
@settings(max_examples=20, deadline=None)
@given(st.integers(0, 2**32), st.floats(0.0, 1.0), st.integers(0, 12))
def test_clearance_holds_when_announced_stops_are_relied_on(seed: int, loss: float, delay: int) -> None:
    assert random_run(seed, loss, delay, squeeze=True, stands=0.1).min() >= MARGIN - 1e-6


WALL = [Prism(np.array([[-0.1, -3.0], [0.1, -3.0], [0.1, 0.0], [-0.1, 0.0]]), 1.0)]  # its end is at y = 0
EXACTLY = np.zeros(1)


def is_sure(start: tuple[float, ...], end: tuple[float, ...], rho: float = 0.0) -> bool:
    return not Sight(WALL).in_way(np.array(start), np.array([end]), np.array([rho]), np.array([MARGIN]))[0]


def row(own: tuple[float, ...], other: tuple[float, ...], rho: float = 0.05, dims: int = 2) -> Limits | None:
    found = Sight(WALL).limits(
        np.array(own), np.array([other]), np.array([rho]), np.array([MARGIN]), 1.0, PERIOD, GAIN, dims
    )
    return None if found is None else found[0]


def test_robot_can_leave_a_thin_piece_seen_end_on() -> None:
    """Regression: two robots deadlocked at the corner of a non-convex wall, which is decomposed into thin pieces."""
    sliver = [Prism(np.array([[0.0, 0.0], [0.0, 4.0], [-0.4, 0.4]]), 1.0)]
    here, there = np.array([0.05, 6.62, 0.06]), np.array([[0.29, 3.07, 0.06]])
    found = Sight(sliver).limits(here, there, np.array([0.05]), np.array([MARGIN]), 1.0, PERIOD, GAIN, 2)
    assert found is not None
    assert found[0].axis[:, 0].max() < 0.0  # it may not go west, where the wall is, and may go east


def test_without_walls_nothing_limits_a_link() -> None:
    sight = Sight(())
    there = np.array([[4.0, 0.0, 1.0]])
    assert sight.limits(np.zeros(3), there, EXACTLY, np.array([MARGIN]), 1.0, PERIOD, GAIN, 2) is None
    assert not sight.in_way(np.zeros(3), there, EXACTLY, np.array([MARGIN])).any()
    assert len(sight.in_way(np.zeros(3), there[:0], EXACTLY[:0], EXACTLY[:0])) == 0


def test_a_link_far_from_the_wall_has_no_row() -> None:
    assert row((-2.0, 4.0, 0.06), (2.0, 4.0, 0.06)) is None


@pytest.mark.parametrize(
    ("start", "end", "expected"),
    [
        ((-1.0, -1.0, 0.06), (1.0, -1.0, 0.06), False),  # straight through
        ((-1.0, MARGIN + 1e-6, 0.06), (1.0, MARGIN + 1e-6, 0.06), True),
        ((-1.0, MARGIN - 1e-6, 0.06), (1.0, MARGIN - 1e-6, 0.06), False),
        ((-1.0, -1.0, 0.06), (-3.0, -1.0, 0.06), True),  # both on one side
        ((-1.0, -1.0, 0.06), (-1.0, -1.0, 0.06), True),  # in one place
        ((-1.0, -1.0, 1.0 + MARGIN), (1.0, -1.0, 1.0 + MARGIN), True),  # both above
        ((-1.0, -1.0, 1.0 + MARGIN - 1e-6), (1.0, -1.0, 3.0), False),
        ((-1.0, -1.0, 3.0), (3.0, -1.0, 0.06), False),  # only its middle is above, which the certificate does not cover
    ],
)
def test_known_line_of_sight_cases(start: tuple[float, ...], end: tuple[float, ...], expected: bool) -> None:
    assert is_sure(start, end) is is_sure(end, start) is expected


def test_certainty_depends_on_the_uncertainty_radius() -> None:
    # from 4 m before the end of the wall to 4 m behind it: the line to the edge of the ball about the other comes
    # nearer to the corner by half of rho, and a hair more, as the tangents lean
    start, end = (-4.0, 0.5, 0.06), (4.0, 0.5, 0.06)
    assert is_sure(start, end, rho=0.5)
    assert not is_sure(start, end, rho=0.6)


@pytest.mark.release
@settings(max_examples=100, deadline=None)
@given(st.integers(0, 2**32))
def test_certificate_holds_for_every_position_of_the_other_robot(seed: int) -> None:
    rng = np.random.default_rng(seed)
    walls = random_walls(rng)
    pieces = pieces_of(walls)
    shapes, heights = [shapely.Polygon(corners) for corners in pieces.corners], pieces.heights.tolist()
    ends = rng.uniform([-4.0, -4.0, 0.0], [4.0, 4.0, 3.0], (40, 2, 3))
    rho = rng.uniform(0.0, 1.0, 40)
    sure = Sight(walls).in_way(ends[:, 0], ends[:, 1], rho, np.full(40, MARGIN)) == 0
    for (start, end), away in zip(ends[sure], rho[sure], strict=True):
        for _ in range(5):
            there = end + away * np.append(unit(np.array(rng.uniform(0.0, 7.0))), 0.0)
            assert measure(shapes, heights, np.array([start, there])) >= MARGIN - 1e-9


@settings(max_examples=50, deadline=None)
@given(st.integers(0, 2**32), st.floats(0.01, 1.0))
def test_arc_of_separating_normals_matches_brute_force(seed: int, apart: float) -> None:
    rng = np.random.default_rng(seed)
    corners = pieces_of(random_walls(rng)).corners[:1]
    point = rng.uniform(-4.0, 4.0, (1, 2))
    way = nearest(point, corners)
    assert np.linalg.norm(way) == pytest.approx(shapely.Polygon(corners[0]).distance(shapely.Point(point[0])))
    if np.linalg.norm(way) < apart + 1e-6:
        return
    lower, upper = (end[0] for end in separating(point, corners, way, np.array([apart])))
    angles = np.linspace(-np.pi, np.pi, 721)
    parts = ((point - corners[0]) @ unit(angles).T).min(axis=0) >= apart
    middle, half = 0.5 * (lower + upper), 0.5 * (upper - lower)
    within = np.abs(np.mod(angles - middle + np.pi, 2.0 * np.pi) - np.pi)
    clear = np.abs(within - half) > 1e-6  # not on the ends, where rounding decides
    np.testing.assert_array_equal(parts[clear], (within <= half)[clear])


def test_at_the_margin_a_robot_may_go_along_the_link_and_outward_but_not_inward() -> None:
    limits = row((-2.0, MARGIN, 0.06), (2.0, MARGIN, 0.06))
    assert limits is not None
    np.testing.assert_allclose(limits.axis, [[0.0, -1.0]], atol=1e-9)
    assert limits.bound[0] == pytest.approx(0.0, abs=1e-9)


def test_robot_near_a_wall_does_not_constrain_distant_neighbours() -> None:
    # it may be anywhere within 0.5 m, so that no line parts it from the wall; yet no corner is near the link
    assert row((-4.0, -1.5, 0.06), (-0.4, -1.5, 0.06), rho=0.5) is not None
    assert not len(row((-4.0, -1.5, 0.06), (-0.4, -1.5, 0.06), rho=0.5).bound)  # type: ignore[union-attr]


def test_linked_robots_above_a_wall_do_not_descend_below_it() -> None:
    limits = row((-1.0, -1.0, 1.0 + MARGIN + 0.1), (1.0, -1.0, 1.5), dims=3)
    assert limits is not None
    np.testing.assert_allclose(limits.axis, [[0.0, 0.0, -1.0]])
    np.testing.assert_allclose(limits.bound, [GAIN * 0.1])


@pytest.mark.parametrize("past", [0.0, 1e-15, 1e-6])
def test_constraint_holds_after_a_rounding_violation(past: float) -> None:
    # above the wall's top and beside it, linked to one that is below: it must not come in above the wall
    beside = row((-0.1 - MARGIN + past, -1.0, 1.5), (-0.5, -1.5, 0.5), rho=0.2, dims=3)
    assert beside is not None
    held = beside.bound[beside.axis @ (1.0, 0.0, 0.0) > 0.99]
    assert held.size
    np.testing.assert_allclose(held, 0.0, atol=1e-12)
    # as low as two that talk across the wall may be: it must not go down
    across = row((-1.0, -1.0, 1.0 + MARGIN - past), (1.0, -1.0, 1.0 + MARGIN + 0.1), rho=0.05, dims=3)
    assert across is not None
    held = across.bound[across.axis @ (0.0, 0.0, -1.0) > 0.99]
    assert held.size
    np.testing.assert_allclose(held, 0.0, atol=1e-12)


def squeezed_in_silence(**changes: Any) -> float:
    """Return the least clearance, m, when both ends push their link towards the wall and receive nothing."""
    start = np.array([[-2.0, MARGIN + 0.3, 0.06], [2.0, MARGIN + 0.3, 0.06]])
    wishes = squeezing, squeezing
    return run(np.random.default_rng(0), WALL, start, wishes, ticks=40, loss=1.0, **changes)[0].min()


@pytest.mark.release
def test_ignoring_the_data_age_loses_line_of_sight() -> None:
    """Each end of the mutant uses up all the room that its last known link had."""
    assert squeezed_in_silence() >= MARGIN - 1e-6
    assert squeezed_in_silence(kind=Blind) < MARGIN - 0.03


@pytest.mark.release
def test_clearance_is_lost_if_announced_stops_are_broken() -> None:
    assert squeezed_in_silence(first_stop=30) >= MARGIN - 1e-6
    assert squeezed_in_silence(first_stop=30, honest=False) < MARGIN - 0.03


@pytest.mark.slow
def test_margin_is_reached_with_fresh_data() -> None:
    start = np.array([[-2.0, 1.0, 0.06], [2.0, 1.0, 0.06]])
    seen, _ = run(np.random.default_rng(0), WALL, start, (squeezing, squeezing), loss=0.0, delay=0)
    assert MARGIN - 1e-6 <= seen[-1] <= MARGIN + 0.05 + 1e-6  # what the other may move in a period is kept free


@pytest.mark.slow
def test_a_chain_bends_round_the_end_of_a_wall() -> None:
    # the first is bound for the shadow of the wall, the second for where the first will be: it comes along
    goals = (np.array([1.5, -2.0, 0.06]), np.array([1.5, -0.9, 0.06]))

    def to(goal: np.ndarray) -> Wish:
        # round the end of the wall, then to the goal
        def preferred(me: np.ndarray, *_: np.ndarray) -> np.ndarray:
            way = (goal if me[0] > 0.4 else np.array([0.5, 0.6, 0.06])) - me
            return np.asarray(way / max(1.0, float(np.linalg.norm(way))))

        return preferred

    start = np.array([[-1.0, 0.6, 0.06], [-2.5, 0.6, 0.06]])
    seen, last = run(np.random.default_rng(0), WALL, start, (to(goals[0]), to(goals[1])), loss=0.3, delay=3, ticks=400)
    assert seen.min() >= MARGIN - 1e-6
    np.testing.assert_allclose(last, goals, atol=0.1)
