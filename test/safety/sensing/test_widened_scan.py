"""Widening a scan takes bounded work, and never widens it less than the comparison of all pairs of beams does."""

import math

import numpy as np
import pytest

from swarm_consensus.safety.scan import Scan

ERROR, REACH = 0.1, 4.0  # m


def scan_with(count: int, view: float, blur: float) -> Scan:
    rng = np.random.default_rng(count)
    ranges = rng.choice([math.nan, math.inf, 5.0, 1.0], count, p=[0.05, 0.05, 0.1, 0.8])
    ranges *= 1.7 + 1.5 * np.cos(np.linspace(0.0, 9.0, count)) + rng.random(count)
    return Scan(0, 0.0, ranges, angle_increment=view / count, blur=blur)


def by_all_pairs(scan: Scan, blur: float) -> np.ndarray:
    """Return where each beam enters the nearest disc about a return, plus `ERROR`."""
    hits, angles = scan.ranges[scan.ranges < REACH, None], scan.angles()
    apart = np.abs((angles[scan.ranges < REACH, None] - angles + math.pi) % math.tau - math.pi)
    apart = np.clip(apart - blur, 0.0, math.pi / 2)
    depths = ERROR**2 - (hits * np.sin(apart)) ** 2
    ends = np.where(depths < 0.0, math.inf, hits * np.cos(apart) + ERROR - np.sqrt(np.abs(depths)))
    return np.minimum(scan.ranges, ends.min(axis=0))


@pytest.mark.parametrize("view", [0.3, 4.0, math.tau])
@pytest.mark.parametrize("blur", [0.0, 0.3, 3.0, 1e300])
@pytest.mark.parametrize("count", [90, 1200])
def test_grouped_beams_widen_a_scan_at_least_as_much_and_little_more(count: int, view: float, blur: float) -> None:
    scan = scan_with(count, view, blur)
    found, valid = scan.widened(ERROR, REACH).ranges, ~np.isnan(scan.ranges)
    assert np.isnan(found[~valid]).all()
    assert (found[valid] <= by_all_pairs(scan, blur - 0.5 * scan.step * (blur > 0.0))[valid] + 1e-9).all()
    assert (found[valid] >= by_all_pairs(scan, 1.2 * blur + 0.1)[valid] - 1e-9).all()


@pytest.mark.source
@pytest.mark.parametrize(("view", "blur"), [(math.tau, 0.0), (math.tau, 3.0), (0.01, 1e300)])
def test_the_work_does_not_grow_with_the_blur(view: float, blur: float, monkeypatch: pytest.MonkeyPatch) -> None:
    scan, sizes, sqrt = scan_with(8192, view, blur), [], np.sqrt
    monkeypatch.setattr(np, "sqrt", lambda values: sizes.append(values.size) or sqrt(values))
    scan.widened(ERROR, REACH)
    assert 0 < sum(sizes) <= 60_000
