"""Line of sight past cells: ends with different maps, stale data and inertia keep a link clear of walls."""

import cmath
import math
from collections.abc import Callable
from dataclasses import replace

import numpy as np
import pytest

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.sight.cells import Points, Row, SightLine, is_clear, rows_of

MARGIN, ROOM, RADIUS = 0.2, 0.28, 0.072  # m, those of the built-in rover
LINK = SightLine(
    own=0j, other=4 + 0j, tail=4 + 0j, rho=0.06, step=0.03, margin=MARGIN, rooms=(ROOM, ROOM), radius=RADIUS
)
NOTHING_KNOWN = (0.1 * (np.arange(-10, 50)[:, None] + 1j * np.arange(-10, 10)) + (0.05 + 0.05j)).ravel()
Rule = Callable[[SightLine, Points], list[Row]]


def moved(link: SightLine, cells: Points, preferred: complex, rule: Rule = rows_of) -> complex:
    """Return the filtered displacement for a preferred in shares of the longest step."""
    into = Constraints(2, link.step)
    for normal, gap in rule(link, cells):
        into.add(normal.real, normal.imag, 0.0, 0.0, gap, "sight")
    result = into.nearest(link.step * preferred.real, link.step * preferred.imag, 0.0)
    return complex(result.x, result.y)


def distance(point: complex, start: Points | complex, end: Points | complex) -> np.ndarray:
    along = np.asarray(end - start)
    share = np.clip(((point - start) * along.conj()).real / np.maximum(np.abs(along) ** 2, 1e-18), 0.0, 1.0)
    return np.abs(point - start - share * along)


def within(rng: np.random.Generator, radius: float) -> complex:
    """Return a point of a disc, on its edge half of the time."""
    return cmath.rect(radius * min(2.0 * rng.random(), 1.0), rng.uniform(0.0, math.tau))


def test_no_cell_and_distant_cells_constrain_nothing() -> None:
    assert rows_of(LINK, np.zeros(0, complex)) == rows_of(LINK, np.array([2 + 0.4j, -0.5, 4.5])) == []


def test_a_wall_behind_either_end_does_not_hold_the_link() -> None:
    wall = 0.1j * np.arange(-10, 10) - (ROOM - RADIUS)  # the nearest that its cells can be
    for preferred in (1, 1j, -1j):
        assert moved(LINK, np.concatenate((wall, 4 - wall)), preferred) == pytest.approx(LINK.step * preferred)


def test_a_cell_within_the_other_robots_own_clearance_does_not_hold_the_link() -> None:
    link = SightLine(0j, 4 + 0j, 4 + 0j, rho=0.01, step=0.05, margin=0.2, rooms=(0.5, 0.5), radius=0.07)
    assert is_clear(link, np.array([4.1 + 0.25j]))
    assert not is_clear(link, np.array([3.0 + 0.25j]))


def test_a_robot_that_knows_nothing_stops_unless_the_other_has_announced_a_stop() -> None:
    assert moved(LINK, NOTHING_KNOWN, 1) == pytest.approx(0, abs=1e-9)
    resting = replace(LINK, rho=0.0, tail=4 + 0.1j)
    assert moved(resting, NOTHING_KNOWN, 0.8 + 0.6j) == pytest.approx(0.8 * LINK.step)


def test_a_follower_goes_on_through_a_door_that_may_touch_its_link_on_both_sides() -> None:
    jambs = np.array([3 + 0.29j, 3 - 0.29j])  # 0.018 m to spare, and the link may be 0.045 m off there
    assert not is_clear(LINK, jambs)
    assert moved(LINK, jambs, 1) == pytest.approx(LINK.step)
    assert abs(moved(LINK, jambs, 1j)) < 0.01 * LINK.step


def approaches(rule: Rule) -> bool:
    """Return whether any of 2,000 moves brings a link nearer to a point of a wall that it touches.

    The link leads to any possible position of the other robot, and the wall touches it at any time of the move.
    """
    rng = np.random.default_rng(1)
    for _ in range(2000):
        other = cmath.rect(rng.choice([0.8, 1.5, 6.0]) * rng.uniform(0.9, 1.1), rng.uniform(0.0, math.tau))
        tail = other + within(rng, rng.choice([0.0, 0.4]))
        link = replace(LINK, other=other, tail=tail, rho=rng.choice([0.03, 0.1, 0.4]), step=rng.choice([0.03, 0.3]))
        end = other + rng.choice([0.0, rng.random(), 1.0]) * (tail - other) + within(rng, link.rho)
        # Choose the wall so that it touches the link if the robot moves as it prefers, and hide it among other cells.
        preferred, when = within(rng, 1.0), rng.choice([0.0, rng.random(), 1.0])
        start = when * link.step * preferred
        along, first = end - start, math.sqrt(ROOM**2 - MARGIN**2)
        if abs(along) < 2.0 * first:
            continue
        foot = first + rng.choice([0.0, rng.random(), 1.0]) * (abs(along) - 2.0 * first)
        wall = start + along / abs(along) * complex(foot, rng.choice([-1.0, 1.0]) * MARGIN)
        others = [rng.random() * other + within(rng, 0.6) for _ in range(rng.integers(3))]
        path = np.linspace(0.0, 1.0, 21) * moved(
            link, np.array([wall + within(rng, RADIUS - 0.001), *others]), preferred, rule
        )
        gaps = distance(wall, path, end)
        is_apart = np.abs(path - wall) >= ROOM - 1e-9  # the constraints from scans see to that
        touches = is_apart[1:] & is_apart[:-1] & (gaps[:-1] > MARGIN - 1e-9)
        if (touches & (gaps[1:] < MARGIN - 1e-6)).any():
            return True
    return False


@pytest.mark.slow
def test_no_move_brings_a_possible_link_within_its_margin_of_a_wall() -> None:
    assert not approaches(rows_of)


MUTANTS: dict[str, Rule] = {
    "no fallback": lambda link, cells: [row for row in rows_of(link, cells) if row[1] > 0.0],
    "fresh data": lambda link, cells: rows_of(replace(link, rho=1e-6), cells),
    "no tail": lambda link, cells: rows_of(replace(link, tail=link.other), cells),
    "cells are points": lambda link, cells: rows_of(replace(link, radius=0.0), cells),
    "more room": lambda link, cells: rows_of(replace(link, rooms=(0.5, 0.5)), cells),
}


@pytest.mark.slow
@pytest.mark.parametrize("mutant", MUTANTS)
def test_a_weaker_rule_lets_a_link_into_a_wall(mutant: str) -> None:
    assert approaches(MUTANTS[mutant])  # about 2 % of the moves or more show it


def test_without_the_certificate_one_long_step_takes_a_clear_link_into_a_wall() -> None:
    def uncertified(link: SightLine, cells: Points) -> list[Row]:
        return [row for row in rows_of(link, cells) if row[1] == 0.0]

    link, wall = replace(LINK, step=0.3), 0.6 + 0.4j
    assert distance(wall, moved(link, np.array([wall]), 1j), link.other) >= MARGIN + RADIUS
    assert distance(wall, moved(link, np.array([wall]), 1j, uncertified), link.other) < MARGIN


@pytest.mark.slow
def test_a_clear_link_keeps_its_margin_wherever_both_ends_are() -> None:
    rng, clear = np.random.default_rng(2), 0
    for _ in range(1500):
        other = complex(rng.uniform(0.8, 4.0))
        link = replace(
            LINK, other=other, tail=other + within(rng, 0.2), rho=0.2 * rng.random(), step=0.2 * rng.random()
        )
        wall = rng.random() * other + within(rng, 0.6)
        if is_clear(link, np.array([wall + within(rng, RADIUS)])):
            clear += 1
            start = np.array([within(rng, link.step) for _ in range(8)])[:, None]
            end = np.array([point + within(rng, link.rho) for point in 4 * (link.other, link.tail)])
            possible = (np.abs(start - wall) >= ROOM) & (np.abs(end - wall) >= ROOM)
            assert (distance(wall, start, end)[possible] >= MARGIN).all()
    assert 300 < clear < 1200  # both answers occur
