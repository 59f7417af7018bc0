"""Robots with position errors keep their distance from the error cylinder, at any data age."""

from __future__ import annotations

import math

import numpy as np
import pytest
from filtered import pursued

from swarm_consensus.safety import cylinder
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.cylinder import Gap, keep_outside
from swarm_consensus.safety.span import RobotPlace

SPEED, PERIOD, GAIN, APART = 3.0, 0.05, 3.0, 1.7
SHARES = np.linspace(0.0, 1.0, 12)[:, None]


def at(reference, tail=None):
    place = RobotPlace(*map(float, reference))
    place.trail(*map(float, reference if tail is None else tail))
    return place


def filtered(own, other, preferred, bounds=(5.0, 1.4), rho=1.0, column=False, escapes=False):
    into = Constraints(3, SPEED)
    keep_outside(into, Gap(own, other, *bounds, column), APART, rho, GAIN, escapes, "near")
    passed = into.nearest(*preferred)
    assert passed.feasible
    return np.array([passed.x, passed.y, passed.z])


def true_distance(ends, radius, height):
    """Return the smallest distance from the cylinder of the offsets between points of both segments."""
    first, second = (tail + SHARES * (reference - tail) for reference, tail in ends)
    offset = first[:, None] - second[None]
    beside = np.maximum(np.hypot(offset[..., 0], offset[..., 1]) - radius, 0.0)
    return np.hypot(beside, np.maximum(np.abs(offset[..., 2]) - height, 0.0)).min()


def closest(seed):
    """Let two drones chase each other with data of random age. Return their smallest distance from the cylinder."""
    rng = np.random.default_rng(seed)
    bounds, loss = (rng.uniform(0.0, 6.0), rng.uniform(0.0, 2.0)), rng.uniform(0.0, 0.9)
    start = rng.normal(size=3)
    start *= (math.hypot(*bounds) + APART + 0.5) / np.linalg.norm(start)
    ends = [(np.zeros(3), np.zeros(3)), (start, start)]
    news, least = [(ends[1], 0), (ends[0], 0)], math.inf
    for tick in range(160):
        if tick % 20 == 0:
            aside = rng.normal(size=(2, 3))
        moved = []
        for robot, (reference, tail) in enumerate(ends):
            if rng.random() > loss:
                news[robot] = ends[1 - robot], tick
            known, since = news[robot]
            preferred = ends[1 - robot][0] - reference
            preferred = preferred / np.linalg.norm(preferred) + aside[robot]
            preferred *= SPEED / np.linalg.norm(preferred)
            rho = SPEED * PERIOD * (tick + 1 - since)
            ahead = reference + PERIOD * filtered(at(reference, tail), at(*known), preferred, bounds, rho)
            moved.append((ahead, pursued(tail, ahead, 0.5, 2.9, PERIOD)))
        ends = moved
        least = min(least, true_distance(ends, *bounds))
    return least


@pytest.mark.slow
def test_drones_that_chase_each_other_keep_their_distance():
    distances = [closest(seed) for seed in range(25)]
    assert APART - 1e-6 <= min(distances) < APART + 0.2  # they do come close


@pytest.mark.slow
def test_separation_fails_if_the_data_age_is_ignored(monkeypatch):
    certify = cylinder._certify
    monkeypatch.setattr(cylinder, "_certify", lambda into, gap, _, *rest: certify(into, gap, APART, *rest))
    monkeypatch.setattr(cylinder, "_retreat", lambda into, gap, _, limit: certify(into, gap, APART, GAIN, limit))
    assert min(closest(seed) for seed in range(10)) < APART - 0.05


@pytest.mark.parametrize(("up", "passes"), [(4.2, True), (0.0, False)])
def test_a_drone_passes_above_another_at_a_height_of_the_vertical_bounds_only(up, passes):
    reference = np.array([-12.0, 0.0, up])  # 4.2 m: 1.7 + 1.4 + 1.0, and a little
    for _ in range(200):
        reference = reference + PERIOD * filtered(at(reference), at((0, 0, 0)), (SPEED, 0.0, 0.0))
    assert (reference[0] > 12.0) if passes else (reference[0] == pytest.approx(-(1.7 + 5.0 + 1.0), abs=0.01))


def test_column_below_a_drone_that_may_descend_stays_free():
    reference = np.array([-12.0, 0.0, 2.0])
    for _ in range(200):
        reference = reference + PERIOD * filtered(at(reference), at((0, 0, 20)), (SPEED, 0, 0), (0, 0), column=True)
    assert reference[0] == pytest.approx(-2.7, abs=0.01)


def test_an_enclosed_drone_may_leave_but_not_approach():
    own, other = at((0.5, 0.0, 2.0)), at((0.0, 0.0, 6.0))
    assert filtered(own, other, (2.0, 1.0, 0.0), column=True, escapes=True) == pytest.approx([2.0, 1.0, 0.0])
    assert filtered(own, other, (-2.0, 0.0, 0.0), column=True, escapes=True) == pytest.approx([0.0, 0.0, 0.0])
