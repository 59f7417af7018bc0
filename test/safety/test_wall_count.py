"""Links through discovered walls: the count, and the shield's use of it, against the radio's true attenuation."""

from __future__ import annotations

from types import SimpleNamespace

import numpy as np
import pytest
import shapely
from filtered import let_through, pursued
from shapely import affinity
from small_world import small_world

from swarm_consensus.errors import InputError
from swarm_consensus.motion.mapping import tiles
from swarm_consensus.motion.mapping.link_cells import mark
from swarm_consensus.network.walls import cut_by_walls, wall_ranges
from swarm_consensus.robot.peers import link_sight, link_walls
from swarm_consensus.run.api.simulation import Simulation
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.rules.line_of_sight import SightRule
from swarm_consensus.safety.shield import Shield
from swarm_consensus.safety.sight import wall_count
from swarm_consensus.safety.sight.wall_count import Band, FreeCells, LinkReach
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place

RADIO = (30.0, 7.0)
RANGES = (30.0, 17.53, 10.243, 5.985)  # m, through 0 to 3 walls: 30 * 10^(-7 k / 30)
UNSEEN = 5.0  # m
HALF = 200  # cells from the origin to the edge of the map


def seen_around(walls):
    """Return the cells that scans from all sides would show to be free."""
    x, y = 0.1 * (np.indices((2 * HALF, 2 * HALF)) - HALF + 0.5)
    solid = shapely.union_all(walls).buffer(0.13)
    shapely.prepare(solid)
    return (~shapely.contains_xy(solid, x, y)).astype(np.uint8)


def reach(walls, start=(-8.0, 0.0), end=(8.0, 0.0), half=0.5):
    cells = FreeCells(seen_around(walls), -HALF, -HALF)
    return LinkReach(RADIO[0], wall_ranges(RADIO), 0.3).along(cells, Band(*start, *end, half, half, 0.0, 0.0))


def wall(x, thickness=0.2, degrees=0.0, length=12.0):
    return affinity.rotate(shapely.box(x, -length / 2, x + thickness, length / 2), degrees)


def test_the_count_uses_the_cells_of_the_map():
    assert wall_count.CELL == tiles.CELL


@pytest.mark.parametrize(
    ("walls", "expected"),
    [
        ([shapely.box(0.0, 0.8, 5.0, 1.0)], RANGES[0]),
        ([wall(0.0)], RANGES[1]),
        ([wall(0.0, degrees=50.0)], RANGES[1]),
        ([shapely.box(0.0, 0.4, 0.2, 5.0), shapely.box(0.0, -5.0, 0.2, -0.4)], RANGES[1]),
        ([wall(-2.0), wall(2.0)], RANGES[2]),
        ([wall(0.0, 1.0)], RANGES[2]),
        ([wall(0.0, 3.0)], RANGES[3]),
        ([wall(x) for x in (0.0, 1.3, 2.6)], RANGES[3]),
        ([wall(0.0, degrees=84.0)], UNSEEN),
        ([wall(-3.0, 6.0)], UNSEEN),
    ],
    ids=["beside", "wall", "oblique", "door", "two", "thick", "unseen", "dense", "grazing", "long unseen"],
)
@pytest.mark.parametrize("degrees", [0.0, 35.0, 90.0, 200.0])
def test_thin_stretches_are_one_wall_and_others_count_as_unseen(walls, expected, degrees):
    ends = shapely.get_coordinates(affinity.rotate(shapely.MultiPoint([(-8, 0), (8, 0)]), degrees, (0, 0)))
    assert reach([affinity.rotate(each, degrees, (0, 0)) for each in walls], *ends.tolist()) == expected


def test_beyond_the_window_nothing_has_been_seen():
    assert reach([wall(19.0)], (0.0, 19.0), (0.0, 29.0)) == UNSEEN


def building(rng):
    """Return walls at least 2.6 m apart, with doors, at any angle. The origin is free."""
    walls = []
    for side in (-1.0, 1.0):
        for x in side * (1.2 + np.cumsum(np.append(0.0, rng.uniform(3.0, 5.0, 3)))):
            door = rng.uniform(-2.0, 0.0)
            walls += [shapely.box(x, -19.0, x + 0.2, door), shapely.box(x, door + 2.0, x + 0.2, 19.0)]
    angle = rng.uniform(0.0, 360.0)
    return [affinity.rotate(each, angle, (0.0, 0.0)) for each in walls], np.exp(1j * np.radians(angle))


def is_cut(walls, starts, ends):
    prisms = [(shapely.get_coordinates(each)[:-1], 2.0) for each in walls]
    return cut_by_walls(np.pad(starts, ((0, 0), (0, 1))), np.pad(ends, ((0, 0), (0, 1))), prisms, RADIO)


@pytest.mark.parametrize("seed", range(4))
def test_frames_pass_between_any_two_points_at_the_ends_of_a_band_within_its_reach(seed):
    rng = np.random.default_rng(seed)
    walls = building(rng)[0]
    cells, links = FreeCells(seen_around(walls), -HALF, -HALF), LinkReach(RADIO[0], wall_ranges(RADIO), 0.3)
    starts, ends = rng.uniform(-12.0, 12.0, (2, 1500, 2))
    reaches = np.array(
        [
            links.along(cells, Band(*a, *b, 0.38, 0.38, 0.38, 0.38))
            for a, b in zip(starts.tolist(), ends.tolist(), strict=True)
        ]
    )
    starts, ends = np.stack((starts, ends)) + rng.uniform(-0.21, 0.21, (2, 1500, 2))
    lengths = np.hypot(*(ends - starts).T)
    assert not (is_cut(walls, starts, ends) & (lengths <= reaches)).any()
    assert ((lengths > UNSEEN) & (lengths <= reaches) & (reaches < RANGES[0])).sum() > 100


def pulled(seed):
    """Pull two robots apart through doors; return whether frames were cut, and the longest link, m."""
    rng = np.random.default_rng(seed)
    walls, axis = building(rng)
    heads = np.array([[-0.6, 0.0, 0.0], [0.6, 0.0, 0.0]])
    vehicles = {"seeing": {"kind": "rover", "like": ("rover", "jackal")[seed % 2], "scanner": {}}}
    robots = [
        {"name": name, "vehicle": "seeing", "position_m": at}
        for name, at in zip("ab", heads[:, :2].tolist(), strict=True)
    ]
    radio, bounds = {"range_m": RADIO[0], "wall_loss_db": RADIO[1]}, [[-20, -20], [20, 20]]
    world = small_world(bounds_m=bounds, radio=radio, robots=robots, vehicles=vehicles, control={"lost_after_s": 60})
    scenario = parse_values(world)
    configs, free = agent_configs(scenario, place(scenario, rng)), {}
    mark(free, -HALF, -HALF, seen_around(walls) > 0)
    site = SimpleNamespace(own=SimpleNamespace(ever_free=free.get), ever_free=free.get)
    tables = [PeerTable(each, 0) for each in configs]
    for config, peers in zip(configs, tables, strict=True):
        peers.sensed = link_sight.SensedSight(config, peers, site)
    rules = [Shield(config, peers).filter.find(SightRule) for config, peers in zip(configs, tables, strict=True)]
    vehicle, period, loss = configs[0].vehicle, configs[0].period, rng.choice([0.0, 0.5])
    solid = shapely.union_all(walls)
    tails, past = heads.copy(), []
    for tick in range(500):
        past.append((heads.copy(), tails.copy()))
        if tick % 30 == 0:
            aside = rng.normal(size=2)
        for i, (peers, rule) in enumerate(zip(tables, rules, strict=True)):
            sent = max(tick - int(rng.integers(3)), 0)
            if sent > peers.newest(1 - i) and (tick == 0 or rng.random() >= loss):
                peers._learn(1 - i, sent, *past[sent][0][1 - i].tolist(), 0.0)
                peers.places.trail(1 - i, *past[sent][1][1 - i].tolist())
            peers.view_from(tuple(heads[i].tolist()), tick, tuple(tails[i].tolist()) if vehicle.trails else None)
            constraints = Constraints(2, vehicle.speed)
            rule.constrain(constraints)
            across = (complex(*heads[i, :2]) / axis).imag
            wish = axis * complex(2 * i - 1, aside[i] - 0.5 * across)
            step = heads[i, :2] + period * let_through(constraints, np.array((wish.real, wish.imag)))
            if solid.distance(shapely.Point(step)) > peers.sensed._rooms[i]:  # as its scans would demand
                heads[i, :2] = step
            tails[i] = pursued(tails[i], heads[i], vehicle.lag, vehicle.braking, period) if vehicle.trails else heads[i]
    path = np.array(past).reshape(-1, 2, 3)[..., :2]
    bodies = path + vehicle.reach * rng.uniform(-0.7, 0.7, path.shape)
    return bool(is_cut(walls, bodies[:, 0], bodies[:, 1]).any()), float(np.hypot(*(path[:, 0] - path[:, 1]).T).max())


@pytest.mark.slow
@pytest.mark.release_after(2)
@pytest.mark.parametrize("seed", range(12))
def test_a_link_grows_beyond_the_unseen_range_and_always_carries_frames(seed):
    was_cut, longest = pulled(seed)
    assert not was_cut
    assert longest > UNSEEN


MUTANTS = {
    "the band has no width": (
        link_walls.CountedWalls,
        "_band",
        lambda _, link, tail: Band(
            link.own.real, link.own.imag, link.other.real, link.other.imag, -0.2, -0.2, 0.0, 0.0
        ),
    ),
    "every link has a certificate": (link_walls.CountedWalls, "keep", lambda *_: None),
    "a wall costs half as much": (
        link_walls,
        "LinkReach",
        lambda far, ranges, c: LinkReach(far, wall_ranges((30.0, 3.5)), c),
    ),
}


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("mutant", MUTANTS)
def test_a_weaker_rule_loses_frames(mutant, monkeypatch):
    monkeypatch.setattr(*MUTANTS[mutant])
    assert any(pulled(seed)[0] for seed in range(12))


def drones(height):
    partition = {"polygon_m": [[-0.1, -6], [0.1, -6], [0.1, 1], [-0.1, 1]], "height_m": height, "known": False}
    return small_world(
        bounds_m=[[-12, -12], [12, 12]],
        radio={"range_m": RADIO[0], "wall_loss_db": RADIO[1]},
        vehicles={"seeing": {"kind": "multirotor", "like": "multirotor", "scanner": {"range_m": 7, "rate_hz": 5}}},
        obstacles=[partition],
        robots=[{"name": name, "vehicle": "seeing", "position_m": [x, -2, 1]} for name, x in (("a", -1.5), ("b", 1.5))],
        expect={"connected": True, "links_kept": True, "contacts": 0},
        control={"rate_hz": 10},
        duration_s=12,
    )


@pytest.mark.slow
def test_drones_with_lidars_keep_a_link_through_the_wall_that_they_see():
    with Simulation(drones(3.0)) as simulation:
        while not simulation.done:
            state = simulation.step(np.array([[-1.0, 0.0, 0.0], [1.0, 0.0, 0.0]]))
        assert simulation.verdict().held
    assert RANGES[2] < np.ptp(state.positions[:, 0]) < RANGES[1]


def test_drones_are_refused_among_unmapped_walls_that_they_could_fly_over():
    with pytest.raises(InputError, match=r"obstacles\[0\] ends at 2 m, below the top of altitude_m, 3 m"):
        Simulation(drones(2.0))
