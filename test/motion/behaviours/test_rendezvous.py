"""Gathering vehicles that the safety filter holds apart by more than their separation."""

from __future__ import annotations

import math

import numpy as np
import pytest
from situations import seen

from swarm_consensus.motion.behaviours.rendezvous import WIDTH, rendezvous

SEPARATION, STANDOFF = 2.0, 0.9  # m, of large rovers with a command timeout
HELD = SEPARATION + STANDOFF - 0.3  # m, the distance at which the filter holds them


def _velocity(distance: float, standoff: float) -> np.ndarray:
    """Return the velocity behind a robot that is 10 degrees to the left of the way to the goal."""
    other = distance * np.array([[math.cos(math.radians(10.0)), math.sin(math.radians(10.0))]])
    given = {"goal": np.array([3.5, 0.0]), "separation": np.array([SEPARATION]), "standoff": standoff, "count": 4}
    return rendezvous(seen(np.zeros(2), other, **given)).velocity


def test_robot_that_the_filter_holds_behind_another_steers_round_it() -> None:
    forward, left = _velocity(HELD, STANDOFF)
    assert forward > 0.0
    assert left < -0.5 * math.tan(math.radians(10.0)) * forward


@pytest.mark.parametrize("standoff", [0.0, STANDOFF])
def test_farther_robot_does_not_deflect_it(standoff: float) -> None:
    assert _velocity(SEPARATION + standoff + WIDTH + 0.01, standoff) == pytest.approx([0.6, 0.0])
