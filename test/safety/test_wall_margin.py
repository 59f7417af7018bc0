"""The margin to walls under arbitrary preferred velocities, against the worst vehicle that assumption A1' allows."""

from __future__ import annotations

import math
from dataclasses import replace

import numpy as np
import pytest
import shapely
from filtered import pursued
from hypothesis import given, settings
from hypothesis import strategies as st

from swarm_consensus.motion.behaviour import Task
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.presets import presets
from swarm_consensus.robot.tracking.following import Traits, admitted_share
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.safety.clearances import CLEARANCE
from swarm_consensus.safety.config import Peer
from swarm_consensus.safety.filter import SafetyFilter
from swarm_consensus.safety.obstacles import Prism, fence_corners
from swarm_consensus.safety.rule import Measurement
from swarm_consensus.safety.rules import wall_clearance
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.safety.wall_margin import WallMargin
from swarm_consensus.utilities.arrays import spatial

PERIOD = 0.05
MODEL = replace(presets()["jackal"], tracking=0.3, creep_tracking=0.05, localisation=(0.03, 0.0))
FENCE = fence_corners([[-2.0, -2.0], [2.0, 2.0]])
WALLS = tuple(Prism(fence_corners(box), 1.0) for box in ([[0.5, -2], [0.7, -0.5]], [[0.5, 0.5], [0.7, 2]]))
SOLID = shapely.union_all([shapely.LinearRing(FENCE), *(shapely.Polygon(wall.polygon) for wall in WALLS)])


def config_of(model: VehicleModel) -> AgentConfig:
    return AgentConfig(
        index=0,
        roster=(Peer("r0", model.radius, model.reach, model.speed, trails=model.trails),),
        vehicle=model,
        rate=20,
        radio_range=6.0,
        margin=0.1,
        gain=3.0,
        max_age=20,
        lost_after=100,
        redundancy=1,
        start_links=frozenset(),
        obstacles=WALLS,
        fence=FENCE,
        altitude=(0.3, 3.0),
        task=Task("go_to", goal=np.zeros(3)),
    )


def least_gap(model: VehicleModel, believed: VehicleModel, seed: int) -> float:
    """Return the least distance from a wall, m, of a body that may be anywhere within its bound B of the segment.

    The robot plans with the `believed` model. Its odometry shows no error, so the monitor does not help.
    """
    rng, config = np.random.default_rng(seed), config_of(believed)
    neighbours, traits = Neighbours(config, boot=0), Traits(believed)
    safety = SafetyFilter(config, neighbours)
    head = tail = np.array([-0.7, 0.0, 0.0])
    speeds, bounds = (model.creep_speed, model.speed), (model.creep_reach, model.tracking)
    error, least, course = model.creep_reach, math.inf, 0.0
    for tick in range(200):
        if tick % 50 == 0:
            course = rng.uniform(-math.pi, math.pi)
        neighbours.view_from(spatial(head), tick, spatial(tail))
        safety.observe(Measurement(tick, spatial(tail)))
        result = safety.constraints().nearest(model.speed * math.cos(course), model.speed * math.sin(course), 0.0)
        assert result.feasible
        moves, here = (result.x, result.y, 0.0), spatial(head)
        share = admitted_share(traits, here, here, moves, math.atan2(result.y, result.x), PERIOD, safety.walls.margin)
        now = float(np.interp(share * math.hypot(*moves), speeds, bounds))
        error = max(now, now + (error - now) * math.exp(-PERIOD / model.settling))
        head = head + PERIOD * share * np.array(moves)
        tail = pursued(tail, head, model.lag, model.braking, PERIOD)
        gap = SOLID.distance(shapely.LineString([tail[:2], head[:2]]))
        least = min(least, gap - error - model.radius - model.uncertainty)
    return least


@pytest.mark.slow
@settings(max_examples=15, deadline=None, derandomize=True)
@given(st.floats(0.1, 0.4), st.floats(0.03, 0.1), st.floats(0.0, 0.6), st.floats(0.0, 1.0), st.integers(0, 999))
def test_no_vehicle_within_its_bound_touches_a_wall(
    tracking: float, creep: float, lag: float, silence: float, seed: int
) -> None:
    model = replace(MODEL, tracking=tracking, creep_tracking=creep, lag=lag, silence=silence)
    assert least_gap(model, model, seed) >= CLEARANCE - 1e-6


class Forgetful(VehicleModel):
    """Takes the error that it made at speed for gone as soon as it slows down."""

    @property
    def settling(self) -> float:
        return 1e-3


def test_a_margin_that_shrinks_before_the_error_has_decayed_is_violated() -> None:
    model = replace(MODEL, lag=0.5, silence=0.0)
    mutant = Forgetful(**{name: getattr(model, name) for name in VehicleModel.__slots__})
    assert min(least_gap(model, mutant, seed) for seed in range(3)) < CLEARANCE - 0.01


def test_a_measured_error_widens_the_margin_until_it_has_decayed() -> None:
    margin = WallMargin(MODEL, PERIOD)
    margin.observe(0.2)
    margin.update(0.0)
    assert margin.extra == pytest.approx(0.2 - 0.05)
    assert (margin.bound, margin.speed) == (0.05, 0.25)
    margin.observe(0.0)
    for _ in range(round(MODEL.settling / PERIOD)):
        margin.update(0.0)
    assert margin.extra == pytest.approx(0.15 / math.e, rel=0.05)


def test_the_margin_does_not_shrink_without_a_measurement() -> None:
    margin = WallMargin(MODEL, PERIOD)
    margin.update(0.0)
    assert margin.extra == pytest.approx(MODEL.reach - 0.05)


def test_a_bound_that_also_covers_position_errors_does_not_shrink_by_default() -> None:
    jackal = presets()["jackal"]
    assert jackal.creep_reach == jackal.tracking
    assert replace(jackal, localisation=(0.03, 0.0)).creep_reach == pytest.approx(0.05)


@pytest.mark.parametrize("model", [*VEHICLES.values(), presets()["copter_450"]])
def test_other_vehicles_keep_their_whole_bound(model: VehicleModel) -> None:
    assert wall_clearance(config_of(model)) == model.radius + model.reach + CLEARANCE


def test_the_clearance_stays_above_that_of_lines_of_sight() -> None:
    config = config_of(replace(MODEL, lookahead=0.4))
    assert wall_clearance(config) < config.vehicle.reach
    assert wall_clearance(replace(config, blocking=WALLS)) > config.vehicle.reach + 0.02
