"""S15: whatever is requested, the shield keeps a drone between its floor and its ceiling over uneven ground."""

from __future__ import annotations

import math

import numpy as np
import pytest
from hills import COPTER, grid
from safety.lone_shield import EAST, WEST, LoneShield
from scipy.interpolate import RegularGridInterpolator

from swarm_consensus.safety.lost_robots import is_grounded
from swarm_consensus.safety.settings.terrain import Terrain

BOUNDS = [[-40, -40], [40, 40]]
LEAST = 2.0  # m
DOWN, UP = (0.0, 0.0, -9.0), (0.0, 0.0, 9.0)
VEHICLES = {"copter": COPTER | {"speed_m_s": 8, "tracking_m": 1.4, "localisation_m": [1.5, 0.7]}}


def lone(terrain, start, vehicle="copter"):
    site = {"bounds_m": BOUNDS, "altitude_m": [LEAST, 30], "vehicles": VEHICLES, "radio": {"range_m": 200}}
    return LoneShield((), vehicle, start, {"margin_m": 2}, terrain=terrain, **site)


def surface(rows, west, south, cell):
    """Return scipy's interpolation of a grid, as a function of points (n, 2)."""
    rows = np.array(rows)
    axes = west + cell * np.arange(rows.shape[1]), south + cell * np.arange(rows.shape[0])
    return RegularGridInterpolator(axes, rows.T)


@pytest.mark.parametrize("seed", range(3))
def test_top_is_the_maximum_of_the_surface_over_a_box(seed):
    rng = np.random.default_rng(seed)
    rows = rng.uniform(-20.0, 20.0, (5, 7))
    terrain, true = Terrain(-3.0, 1.0, 2.0, tuple(map(tuple, rows.tolist())), 0.25, LEAST), surface(rows, -3, 1, 2)
    for _ in range(40):
        (west, east), (south, north) = np.sort(rng.integers(-12, 37, 2)) / 4, np.sort(rng.integers(4, 37, 2)) / 4
        # this lattice contains the box's corners and the grid's lines
        points = np.stack(np.meshgrid(np.arange(west, east + 0.1, 0.25), np.arange(south, north + 0.1, 0.25)), -1)
        assert terrain.top(west, south, east, north) == pytest.approx(true(points).max() + 0.25)
        assert terrain.relief(west, south, east, north)[0] == pytest.approx(true(points).min())
        assert terrain.height(west, north) == pytest.approx(true([west, north])[0])
    assert terrain.top(-math.inf, -1e9, 1e9, math.inf) == pytest.approx(rows.max() + 0.25)
    assert terrain.height(-99.0, 99.0) == pytest.approx(rows[-1, 0])


@pytest.mark.slow
@pytest.mark.release_after(4)
@pytest.mark.parametrize("seed", range(40))
def test_no_request_takes_any_possible_body_below_the_least_height(seed):
    rng = np.random.default_rng(seed)
    cell, relief, error = rng.choice([2.0, 5.0, 20.0]), rng.choice([3.0, 12.0]), rng.uniform(0.0, 1.0)
    terrain = grid(lambda *_: float(rng.uniform(-relief, relief)), BOUNDS, float(cell)) | {"error_m": float(error)}
    own = lone(terrain, (0, 0, float(relief) + 8), "multirotor" if seed % 4 == 3 else "copter")
    model, true = own.config.vehicle, surface(terrain["heights_m"], -40, -40, cell)
    extra, wider, higher = rng.uniform(0.0, 1.0, 3) * (seed % 2)
    own.shield.filter.widen(extra, wider, higher)
    turns = np.linspace(0.0, math.tau, 12, endpoint=False)
    rim = np.vstack(([0.0, 0.0], np.column_stack((np.cos(turns), np.sin(turns)))))
    rim *= model.radius + model.reach + model.localisation[0] + extra + wider
    ends, travelled = [], 0.0
    for _ in range(40):  # dives, climbs and dashes, each for up to 2 s
        velocity = (*(20.0 * rng.normal(size=2)).tolist(), float(rng.choice([-30.0, -3.0, 0.0, 10.0])))
        for _ in range(rng.integers(1, 21)):
            travelled += own.run(1, velocity)
            head = np.array(own.shield.setpoint)
            # if the node fails, the vehicle keeps its command
            ends += [
                (own.shield.tail or head, head + time * np.array(own.shield.velocity)) for time in (0, model.silence)
            ]
    points = np.linspace(*np.swapaxes(ends, 0, 1), 8).reshape(-1, 3)
    ground = true(np.clip(points[:, None, :2] + rim, -40, 40)).max(axis=1) + error
    assert (points[:, 2] - model.headroom - extra - higher - ground).min() >= LEAST - 1e-6
    assert travelled > 5.0 * model.speed  # standing still would be safe too


@pytest.mark.slow
@pytest.mark.release_after(2)
@pytest.mark.parametrize("seed", range(20))
def test_no_request_takes_any_possible_body_above_the_greatest_height(seed):
    rng = np.random.default_rng(seed)
    east, north = rng.uniform(-0.2, 0.2, 2).tolist()
    terrain = grid(lambda x, y: east * x + north * y + float(rng.uniform(-2.0, 2.0)), BOUNDS, 5.0)
    own = lone(terrain, (0, 0, 15))
    model, true = own.config.vehicle, surface(terrain["heights_m"], -40, -40, 5.0)
    extra, wider, higher = rng.uniform(0.0, 1.0, 3) * (seed % 2)
    own.shield.filter.widen(extra, wider, higher)
    corners = np.array([(-1, -1), (-1, 1), (1, -1), (1, 1)]) * (model.reach + model.localisation[0] + extra + wider)
    ends, travelled = [], 0.0
    for _ in range(40):
        velocity = (*(20.0 * rng.normal(size=2)).tolist(), float(rng.choice([30.0, 3.0, 0.0, -10.0])))
        for _ in range(rng.integers(1, 21)):
            travelled += own.run(1, velocity)
            head = np.array(own.shield.setpoint)
            ends += [(own.shield.tail, head + time * np.array(own.shield.velocity)) for time in (0, model.silence)]
    points = np.linspace(*np.swapaxes(ends, 0, 1), 8).reshape(-1, 3)
    ground = true(np.clip(points[:, None, :2] + corners, -40, 40)).min(axis=1)
    assert 25.0 < (points[:, 2] + model.headroom + extra + higher - ground).max() <= 30.0 + 1e-6
    assert travelled > 5.0 * model.speed


def test_drone_stops_at_a_drop_and_goes_on_once_it_has_descended():
    own = lone(grid(lambda x, _: 15.0 * (x < 20), BOUNDS, 2.0), (-20, 0, 36))
    own.run(60, EAST)
    assert 10.0 < own.shield.setpoint[0] < 18.0  # where the drop begins
    assert own.run(5, EAST) == own.run(5, UP) == 0.0
    own.run(15, DOWN)
    own.run(30, (0.0, 0.0, 0.0))
    assert own.run(20, EAST) > 15.0


def test_tail_that_is_still_high_keeps_the_setpoint_from_leading_it_over_a_drop():
    own = lone(grid(lambda x, _: 15.0 * (x < 20), BOUNDS, 2.0), (-20, 0, 36))
    own.shield.reset((15.0, 0.0, 24.0), (15.0, 0.0, 40.0), None)
    assert own.run(1, EAST) == 0.0


def test_floor_has_priority_at_a_cliff_that_is_higher_than_the_band():
    own = lone(grid(lambda x, _: 40.0 * (x < 20), BOUNDS, 2.0), (17, 0, 46))
    own.run(60, DOWN)
    assert own.shield.setpoint[2] > 40.0 + LEAST


def test_drone_stops_before_a_cliff_and_goes_on_once_it_has_climbed():
    own = lone(grid(lambda x, _: 15.0 * (x >= 20), BOUNDS, 2.0), (-20, 0, 6))
    own.run(60, EAST)
    # the cliff begins at x = 18, and the body may be 0.36 + 1.4 + 1.5 m from the setpoint
    assert 10.0 < own.shield.setpoint[0] < 18.0 - 3.26
    assert own.run(5, WEST) == own.run(5, DOWN) == 0.0
    own.run(30, UP)
    own.run(30, (0.0, 0.0, 0.0))
    assert own.run(20, EAST) > 15.0


def test_tail_that_is_still_low_keeps_the_setpoint_from_leading_it_over_an_edge():
    own = lone(grid(lambda x, _: 15.0 * (x >= 20), BOUNDS, 2.0), (-20, 0, 6))
    own.shield.reset((14.0, 0.0, 25.0), (14.0, 0.0, 6.0), None)
    assert own.run(1, EAST) == 0.0


def test_landing_drone_passes_the_floor_only_vertically():
    own = lone(grid(lambda x, _: 0.2 * x, BOUNDS), (20, 0, 12))
    own.run(40, DOWN)
    assert own.shield.setpoint[2] > 4.0 + LEAST
    own.shield.filter.confine(None, (-math.inf, 30.0))
    own.run(10, (9.0, 0.0, -9.0))
    assert own.shield.setpoint[:2] == (20.0, 0.0)
    assert own.shield.setpoint[2] < 4.0 + LEAST


@pytest.mark.parametrize("x", [-30.0, 30.0])
def test_column_counts_as_grounded_only_if_it_reaches_the_terrain(x):
    config = lone(grid(lambda x, _: 0.2 * x, BOUNDS), (0, 0, 12)).config
    peer, rest = config.roster[0], 0.2 * x + config.vehicle.height
    assert is_grounded(peer, (x, 0.0, rest), rest + 4.0, config.terrain)
    assert not is_grounded(peer, (x, 0.0, rest + 5.0), rest + 15.0, config.terrain)  # a descent into a valley
