"""Coverage: Voronoi cells, the density, and the descent of Lloyd's algorithm."""

from __future__ import annotations

import numpy as np
import pytest
import shapely
from scipy.spatial import cKDTree
from situations import SQUARE, brief, seen

from swarm_consensus.motion.behaviour import Peak, Task
from swarm_consensus.motion.behaviours import coverage
from swarm_consensus.motion.behaviours.common.partition import density, free_samples, lloyd, voronoi_cell
from swarm_consensus.motion.behaviours.coverage import Coverage
from swarm_consensus.safety.obstacles import Prism

BLOCK = Prism(np.array([[-1.0, -1.0], [1.0, -1.0], [1.0, 1.0], [-1.0, 1.0]]), 2.0)


def test_single_robot_owns_everything_and_a_coincident_one_takes_nothing() -> None:
    samples = free_samples(SQUARE, (), 0.0)
    assert voronoi_cell(samples, np.ones(2), np.zeros((0, 2))).all()
    assert voronoi_cell(samples, np.ones(2), np.ones((3, 2))).all()


def test_cells_are_those_of_the_nearest_robot() -> None:
    samples, places = free_samples(SQUARE, (BLOCK,), 0.3), np.random.default_rng(0).uniform(-5, 5, (7, 2))
    _, nearest = cKDTree(places).query(samples)
    for index, place in enumerate(places):
        mine = voronoi_cell(samples, place, np.delete(places, index, axis=0))
        np.testing.assert_array_equal(mine, nearest == index)


def test_no_sample_lies_in_a_wall_or_nearer_than_the_clearance() -> None:
    samples = free_samples(SQUARE, (BLOCK,), 0.3)
    assert np.abs(samples).max() <= 4.7
    assert shapely.distance(shapely.Polygon(BLOCK.polygon), shapely.points(samples)).min() >= 0.299  # round corners
    assert len(samples) == pytest.approx(2000 * (9.4**2 - 2.0**2 - 4 * 2.0 * 0.3) / 100, rel=0.05)


def test_the_density_of_a_known_peak() -> None:
    # at its middle 1 + 4; one standard deviation away 1 + 4 exp(-1/2)
    peak = Peak(np.zeros(2), width=2.0, weight=4.0)
    found = density(np.array([[0.0, 0.0], [2.0, 0.0], [90.0, 0.0]]), [peak])
    np.testing.assert_allclose(found, [5.0, 1.0 + 4.0 * np.exp(-0.5), 1.0])


def spread(peaks: tuple[Peak, ...]) -> tuple[np.ndarray, list[float]]:
    """Simulate five robots that start in a corner. Return their final positions and the cost over time."""
    laws = [Coverage(brief(Task("coverage", density=peaks), index=index)) for index in range(5)]
    places = np.random.default_rng(1).uniform(-4.5, -3.5, (5, 2))
    samples = free_samples(SQUARE, (), 0.3)
    mass, costs = density(samples, peaks), []
    for tick in range(0, 600, 5):
        steps = [
            law(seen(places[i], np.delete(places, i, axis=0), own=i, tick=tick)).velocity for i, law in enumerate(laws)
        ]
        places = places + 0.25 * np.array(steps)
        costs.append(float(mass @ cKDTree(places).query(samples)[0] ** 2))
    return places, costs


@pytest.mark.slow
def test_the_cost_never_grows_and_falls_far() -> None:
    _, costs = spread(())
    # each heads for its middle of mass, which lowers the cost (Cortes 2004); samples are squares of 0.22 m
    assert max(np.diff(costs)) <= 0.01 * costs[0]
    # 5 robots in a square of side 9.4: at best 0.16 A^2 / n / A = about 1.7^2 m^2 a place; from the corner 6.7^2
    assert costs[-1] < 0.15 * costs[0]


@pytest.mark.release
def test_known_peak_is_covered_better() -> None:
    peak = Peak(np.array([3.0, 3.0]), width=1.0, weight=20.0)
    samples = free_samples(SQUARE, (), 0.3)
    mass = density(samples, [peak])
    aware, unaware = (float(mass @ cKDTree(spread(known)[0]).query(samples)[0] ** 2) for known in ((peak,), ()))
    assert aware < 0.9 * unaware


@pytest.mark.parametrize("dims", [2, 3])
@pytest.mark.parametrize("places", [np.zeros((0, 3)), np.zeros((4, 3)), np.full((2, 3), 40.0)])
def test_preferred_velocity_is_finite_and_within_the_speed_limit(dims: int, places: np.ndarray) -> None:
    situation = seen(np.zeros(dims), places[:, :dims])
    preferred = Coverage(brief(Task("coverage"), dims=dims, obstacles=(BLOCK,)))(situation)
    assert preferred.velocity.shape == (dims,)
    assert np.linalg.norm(preferred.velocity) <= situation.speed + 1e-9


def test_robot_with_an_empty_cell_stays() -> None:
    outside, inside = np.array([400.0, 0.0]), np.array([[4.0, 0.0]])
    law = Coverage(brief(Task("coverage")))
    law(seen(outside, inside))
    # after 5 s without progress, each robot is counted at its actual position
    assert not law(seen(outside, inside, tick=100)).velocity.any()


def middles(samples: np.ndarray, mass: np.ndarray, count: int, sight: float = np.inf) -> np.ndarray:
    return [*lloyd(samples, mass, count, sight)][-1]


def test_the_converged_positions_take_a_few_iterations_in_each_tick(monkeypatch: pytest.MonkeyPatch) -> None:
    done: list[object] = []
    monkeypatch.setattr(coverage, "lloyd", lambda *given: (done.append(each) or each for each in lloyd(*given)))
    law, others, counts = Coverage(brief(Task("coverage"))), np.linspace((-4.0, 1.0), (4.0, 1.0), 6), [0]
    for tick in range(70):
        law(seen(np.zeros(2), others, tick=tick))
        counts.append(len(done))
    samples = free_samples(SQUARE, (), 0.0)
    assert np.diff(counts).max() == coverage.ITERATIONS < len(done)
    np.testing.assert_array_equal(done[-1], middles(samples, density(samples, ()), 7))


@pytest.mark.parametrize("count", [1, 2, 5, 40])
def test_generators_share_the_mass_and_are_a_fixed_point(count: int) -> None:
    samples = free_samples(SQUARE, (BLOCK,), 0.0)
    mass = density(samples, [Peak(np.array([3.0, 3.0]), width=1.0, weight=20.0)])
    places = middles(samples, mass, count)
    assert places.shape == (count, 2)
    nearest = cKDTree(places).query(samples)[1]
    for index, place in enumerate(places):
        mine = nearest == index
        np.testing.assert_allclose(mass[mine] @ samples[mine] / mass[mine].sum(), place, atol=0.02)


def test_generators_exist_with_too_few_or_no_samples() -> None:
    assert np.isfinite(middles(np.zeros((1, 2)), np.ones(1), 3)).all()
    assert not middles(np.zeros((0, 2)), np.zeros(0), 3).any()


def test_enclosed_robot_starts_with_the_others() -> None:
    """In a row at the west wall, the last robot's cell is almost empty until the others have left."""
    row = np.stack((np.linspace(-4.6, -1.8, 5), np.zeros(5)), axis=1)
    for own in range(5):
        law = Coverage(brief(Task("coverage"), index=own))
        assert np.linalg.norm(law(seen(row[own], np.delete(row, own, axis=0), own=own)).velocity) > 0.4


def test_robot_with_limited_range_stops_where_it_sees_most() -> None:
    """One robot in a square, with a peak in a corner that is out of range of the centroid."""
    samples = free_samples(SQUARE, (), 0.0)
    mass = density(samples, [Peak(np.array([4.0, 4.0]), width=0.5, weight=50.0)])
    far, near = (middles(samples, mass, 1, sight)[0] for sight in (np.inf, 3.0))
    watched = [mass[np.linalg.norm(samples - place, axis=1) <= 3.0].sum() for place in (far, near)]
    assert watched[1] > watched[0]
