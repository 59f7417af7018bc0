"""Links through walls that attenuate the radio: never longer than the walls near them allow, under delay and loss."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import pytest
import shapely
from filtered import let_through, pursued
from small_world import small_world

from swarm_consensus.errors import InputError
from swarm_consensus.network.walls import wall_ranges
from swarm_consensus.run.api.simulation import Simulation
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.rule import Measurement
from swarm_consensus.safety.shield import Shield
from swarm_consensus.safety.sight import Sight, links
from swarm_consensus.safety.wall_density import unmapped_range
from swarm_consensus.scenario.checks.site import unmapped_notes
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place

RADIO = {"range_m": 10.0, "wall_loss_db": 7}
RANGES = (10.0, 5.843, 3.414)  # m, through 0, 1 and 2 walls: 10 * 10^(-7 k / 30); a third leaves less than 3 m
WALL = shapely.box(-0.1, -6.0, 0.1, 1.0)


def walled(walls: list[shapely.Polygon], starts: Any, vehicle: str, known: bool = True, **more: Any) -> dict[str, Any]:
    obstacles = [{"polygon_m": shapely.get_coordinates(each)[:-1].tolist(), "known": known} for each in walls]
    robots = [{"name": name, "vehicle": vehicle, "position_m": at} for name, at in zip("ab", starts, strict=True)]
    expect = {"connected": True, "links_kept": True, "contacts": 0}
    base = {"bounds_m": [[-12, -12], [12, 12]], "radio": RADIO, "expect": expect}
    return small_world(**base | {"obstacles": obstacles, "robots": robots} | more)


def test_the_ranges_through_walls_end_at_three_metres() -> None:
    assert wall_ranges((10.0, 7.0)) == RANGES[1:]
    assert wall_ranges(None) == wall_ranges((10.0, 16.0)) == ()
    assert set(wall_ranges((10.0, 0.0))) == {10.0}


@pytest.mark.parametrize(
    ("radio", "expected"),
    [
        ((30.0, 7.0), (5.0, 3)),  # three walls leave 5.99 m, but a line of 5 m may cross a fourth
        ((20.0, 7.0), (3.99, 3)),
        ((10.0, 7.0), (0.0, 0)),  # two walls leave 3.41 m, but a line of 2.5 m may cross a third
    ],
)
def test_the_range_through_unmapped_walls_allows_for_their_assumed_number(radio: Any, expected: Any) -> None:
    assert unmapped_range(wall_ranges(radio)) == expected


def excess(seed: int) -> tuple[float, int]:
    """Pull two robots apart among random walls; return the most by which their link is too long, m, and its walls."""
    rng, walls = np.random.default_rng(seed), list[shapely.Polygon]()
    heads = np.array([[-1.2, 0.0, 0.0], [1.2, 0.0, 0.0]])
    while len(walls) < 6:
        middle, half = rng.uniform(-2.5, 2.5, 2) if walls else np.zeros(2), rng.normal(0.0, 0.5, 2)
        wall = shapely.LineString([middle - half, middle + half]).buffer(0.05, cap_style="flat")
        if wall.distance((shapely.LineString if len(walls) > 1 else shapely.MultiPoint)(heads[:, :2])) > 0.55:
            walls.append(wall)
    control = {"lost_after_s": 60}
    scenario = parse_values(walled(walls, heads[:, :2].tolist(), ("rover", "jackal")[seed % 2], control=control))
    configs = agent_configs(scenario, place(scenario, rng))
    tables = [PeerTable(each, 0) for each in configs]
    filters = [Shield(config, peers).filter for config, peers in zip(configs, tables, strict=True)]
    vehicle, period, loss = configs[0].vehicle, configs[0].period, rng.choice([0.0, 0.5, 0.9])
    tails, past, most, crossed = heads.copy(), [], -math.inf, 0
    for tick in range(100):
        past.append((heads.copy(), tails.copy()))
        if tick % 40 == 0:
            wishes = rng.normal(size=(2, 2))
        for i, (peers, shield) in enumerate(zip(tables, filters, strict=True)):
            sent = max(tick - int(rng.integers(4)), 0)
            if sent > peers.newest(1 - i) and (tick == 0 or rng.random() >= loss):
                peers._learn(1 - i, sent, *past[sent][0][1 - i].tolist(), 0.0)
                peers.places.trail(1 - i, *past[sent][1][1 - i].tolist())
            head, tail = tuple(heads[i].tolist()), tuple(tails[i].tolist()) if vehicle.trails else None
            peers.view_from(head, tick, tail)
            shield.observe(Measurement(tick, head))
            away = (heads[i] - heads[1 - i])[:2]
            heads[i, :2] += period * let_through(shield.constraints(), 2.0 * (wishes[i] + away / np.hypot(*away)))
            tails[i] = pursued(tails[i], heads[i], vehicle.lag, vehicle.braking, period) if tail else heads[i]
        ends = np.stack((heads, tails))[..., :2]
        gaps = shapely.distance(shapely.MultiPoint(ends.reshape(-1, 2)).convex_hull, walls)
        count = int((gaps < tables[0].margins.sight[1] - 1e-6).sum())
        longest = (*RANGES, 0.0)[min(count, 3)] - (RANGES[0] - tables[0].margins.max_length[1])
        length = float(np.linalg.norm(ends[:, None, 0] - ends[None, :, 1], axis=-1).max())
        most, crossed = max(most, length - longest), max(crossed, count)
    return most, crossed


@pytest.mark.release
def test_a_link_is_never_longer_than_the_walls_near_it_allow() -> None:
    found = [excess(seed) for seed in range(10)]
    assert max(most for most, _ in found) <= 1e-6
    assert max(crossed for _, crossed in found) == 2  # links do cross walls


MUTANTS = {
    "no limit on the length": (links, "keep_linked", lambda *_: None),
    "every link is short": (links.Attenuation, "is_within", lambda *_: True),
    "one wall at most": (links.MappedSight, "in_way", lambda *given: np.minimum(Sight.in_way(*given), 1)),
}


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("mutant", MUTANTS)
def test_a_weaker_rule_lets_a_link_grow_too_long(mutant: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(*MUTANTS[mutant])
    assert any(excess(seed)[0] > 0.05 for seed in range(10))


@pytest.mark.release
def test_a_robot_reaches_a_goal_behind_a_mapped_wall_from_its_teammate() -> None:
    mission = {"behaviour": "go_to", "goals_m": {"a": [1.5, -1.0], "b": [-2.0, -1.0]}}
    world = walled([WALL], [[-0.8, 0.5], [-2.0, -1.0]], "rover", mission=mission, duration_s=12)
    world["expect"]["arrived_within_m"] = 0.3
    assert Simulation(world).run().held
    with pytest.raises(InputError, match="a wall blocks their line of sight"):
        Simulation(world | {"radio": {"range_m": 10.0, "walls": "block"}})


@pytest.mark.parametrize(("apart", "is_linked"), [(5.3, True), (5.5, False)])  # 5.843 m - 0.1 m - 2 * 0.18 m
def test_robots_may_start_on_both_sides_of_a_wall(apart: float, is_linked: bool) -> None:
    world = walled([WALL], [[-1.0, -2.0], [apart - 1.0, -2.0]], "rover")
    if is_linked:
        assert Simulation(world)._loop.agents[0].neighbours.links.maintained == (1,)
    else:
        with pytest.raises(InputError, match="disconnected at the start"):
            Simulation(world)


@pytest.mark.release
@pytest.mark.parametrize("mutant", [False, True])
def test_a_link_through_an_unmapped_wall_keeps_to_the_assumed_range(mutant: bool, monkeypatch: Any) -> None:
    if mutant:
        monkeypatch.setattr(*MUTANTS["no limit on the length"])
    more = {"vehicles": {"seeing": {"kind": "rover", "like": "rover", "scanner": {}}}, "duration_s": 3}
    world = walled([WALL], [[-1.0, -2.0], [1.0, -2.0]], "seeing", False, radio=RADIO | {"range_m": 20.0}, **more)
    assert "a link of up to 4.0 m crosses at most 3 walls" in unmapped_notes(parse_values(world))[0]
    simulation = Simulation(world)
    while not simulation.done:
        simulation.step(np.array([[-0.6, 0.0], [0.6, 0.0]]))
    assert simulation.verdict().held
    # 3.99 m, less 0.46 m of margins and 0.24 m that keep the certificate; only line of sight stops the mutant
    length = math.dist(*[agent.neighbours.here.points[0] for agent in simulation._loop.agents])
    assert length > 3.0
    assert (length <= 3.29) != mutant
