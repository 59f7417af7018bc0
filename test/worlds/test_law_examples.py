"""Each example of a law with `Control` does what its docstring predicts."""

import importlib
import math

import numpy as np
import pytest
from law_worlds import ROOT, run
from scipy.linalg import expm

pytestmark = pytest.mark.release
RING = 2 * np.eye(4) - np.roll(np.eye(4), 1, axis=0) - np.roll(np.eye(4), -1, axis=0)


@pytest.fixture
def example(monkeypatch):
    """Return a function from a name to the module, and the series of its world from the start of the mission."""
    monkeypatch.syspath_prepend(ROOT / "examples/laws")

    def load(name):
        verdict, series = run(ROOT / f"examples/laws/{name}.yaml")
        assert verdict.held
        ticks, first = len(series["time"]), np.isfinite(series["law_velocity"][:, 0, 0]).argmax()
        return importlib.import_module(name), {key: each[first:] for key, each in series.items() if len(each) == ticks}

    return load


def test_second_order_consensus_follows_the_solution_of_its_linear_system(example):
    law, series = example("second_order")
    errors = series["path"][..., :2] - [[2, 2], [-2, 2], [-2, -2], [2, -2]]
    system = np.block([[np.zeros((4, 4)), np.eye(4)], [-law.K * RING, -law.GAMMA * RING]])
    for row in range(0, len(errors), 20):
        assert errors[row] == pytest.approx(expm(0.05 * row * system)[:4, :4] @ errors[0], abs=0.05)


def test_unicycles_end_at_the_mean_of_their_first_headings(example):
    law, series = example("unicycles")
    assert series["heading"][-1] == pytest.approx(series["heading"][0].mean(), abs=0.03)
    assert np.linalg.norm(series["velocity"][-1], axis=1) == pytest.approx(law.SPEED, rel=0.05)


def test_the_observers_error_falls_at_the_smallest_eigenvalue_of_the_followers(example):
    law, series = example("observer")
    errors = np.abs(series["log/z"][:, 1:] - law.VELOCITY[:2]).max(axis=(1, 2))
    eigenvalue = 2 - 2 * math.cos(math.pi / 7)  # of a line of three whose first is pinned
    assert math.log(errors[80] / errors[200]) / 6.0 == pytest.approx(law.GAIN * eigenvalue, rel=0.05)


def test_the_estimate_of_lambda_2_is_true_and_ends_at_the_wanted_value(example):
    law, series = example("connectivity")
    places = series["path"][160:]
    weights = np.exp(-0.5 * ((places[:, :, None] - places[:, None]) ** 2).sum(axis=-1) / law.SIGMA**2)
    true = np.linalg.eigvalsh(np.eye(5) * weights.sum(axis=-1)[..., None] - weights)[:, 1]
    assert np.abs(series["log/lambda2"][160:] / true[:, None] - 1).max() < 0.1
    assert true[-1] == pytest.approx(law.WANTED, rel=0.03)


def test_drones_are_at_their_waypoints_on_time(example):
    law, series = example("waypoints")
    for robot, time, *place in law.TABLE.tolist():
        row = round(time / 0.05)
        assert series["log/time"][row] == pytest.approx([time, time])
        assert math.dist(series["path"][row, int(robot)], place) < 0.2  # the Crazyflie's tracking error bound


def test_a_users_barrier_holds_without_delay_and_only_the_shield_with_it(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "examples/laws")
    compare = importlib.import_module("barrier").compare
    touching = [{name for name, each in compare(delay).items() if each.metrics["contacts"]} for delay in (0.0, 1.0)]
    assert touching == [{"none"}, {"none", "yours"}]
