"""Placement of the robots' names in the report's pictures."""

from __future__ import annotations

import numpy as np
import pytest

from swarm_consensus.evaluation.drawing import place_labels

BOUNDS = np.array([(0.0, 0.0), (800.0, 500.0)])
SIZE = np.array([50.0, 13.0])


@pytest.mark.parametrize("point", [(400.0, 250.0), (790.0, 490.0)], ids=["centre", "corner"])
def test_labels_of_coincident_points_stay_apart_and_inside_the_picture(point: tuple[float, float]) -> None:
    centres, _ = place_labels(np.tile(point, (12, 1)), np.tile(SIZE, (12, 1)), BOUNDS, 6.0)
    overlaps = (np.abs(centres[:, None] - centres) < SIZE).all(axis=2)
    assert np.array_equal(overlaps, np.eye(12, dtype=bool))
    assert (centres - SIZE / 2 >= BOUNDS[0]).all()
    assert (centres + SIZE / 2 <= BOUNDS[1]).all()
