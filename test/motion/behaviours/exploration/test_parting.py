"""Explorers that part: how they divide a site, when they do so, and what a territory changes."""

from __future__ import annotations

from itertools import combinations
from typing import Any

import msgspec
import numpy as np
import pytest
import shapely
import yaml
from msgspec import Raw
from msgspec.structs import replace
from scanned import MODEL, look, state_at
from situations import brief, seen

from swarm_consensus import Simulation
from swarm_consensus.errors import try_decode
from swarm_consensus.motion.behaviour import Briefing, Law, PreferredVelocity, Task
from swarm_consensus.motion.behaviours.exploration import parting, targets, team_member
from swarm_consensus.motion.behaviours.exploration.parting import RoundNote
from swarm_consensus.motion.behaviours.explore import explore
from swarm_consensus.motion.excursion import Excursion, ExcursionPhase
from swarm_consensus.motion.mapping import shares as dividing
from swarm_consensus.motion.mapping.merge import SharedLayers
from swarm_consensus.motion.mapping.shares import Shares
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.tiles import FREE, OCCUPIED
from swarm_consensus.scenario.reading.find import find_world
from swarm_consensus.systems.shared_map.status import MapStatus
from swarm_consensus.utilities.work import at_once

HALL = np.array([[-8.0, -6.0], [8.0, -6.0], [8.0, 6.0], [-8.0, 6.0]])  # the scanner sees 4 m
ROOM = shapely.box(-2.7, -2.7, 2.7, 2.7) - shapely.box(-2.5, -2.5, 2.5, 2.5) - shapely.box(2.0, -0.6, 3.0, 0.6)
PAIR = np.array([[-0.8, 0.0], [0.8, 0.0]])
CLEARANCE, RATE = 0.3, 20


class BothReport(SharedLayers):
    def authors(self) -> set[int]:
        return {0, 1}


def mapped(*shapes: shapely.Polygon, fence: np.ndarray = HALL) -> SiteMap:
    site = SiteMap((), fence, CLEARANCE)
    site.reports = BothReport(RATE)
    for time in (0.0, 0.6, 1.2):
        look(site, shapes, 0.0, 0.0, time)
    return site


def divided(site: SiteMap, robots: np.ndarray) -> tuple[np.ndarray, list[shapely.Geometry]]:
    shares = Shares(site, np.zeros(2), 20.0, HALL, CLEARANCE)
    at_once(shares.read(None))
    routes = at_once(shares.routes(robots, np.zeros(0, complex)))
    return at_once(shares.divide(routes)), [shares.area(routes, number) for number in range(len(robots))]


def test_four_shares_of_a_hall_are_even_and_leave_room_for_their_borders() -> None:
    robots = np.exp(1j * np.pi * np.array([0.25, 0.75, 1.25, 1.75]))
    unknown, areas = divided(mapped(), robots)
    assert unknown.max() < 1.3 * unknown.min()
    assert min(a.distance(b) for a, b in combinations(areas, 2)) > 2.0 * CLEARANCE
    assert shapely.distance(areas, shapely.points(robots.real, robots.imag)).max() < 0.3
    # the two strips between them are 16 m and 12 m long, and about 1 m wide
    assert shapely.union_all(areas).intersection(shapely.Polygon(HALL)).area > 0.8 * 16 * 12


def test_a_door_and_all_behind_it_go_to_one_robot() -> None:
    unknown, (inside, outside) = divided(mapped(ROOM), np.array([-1.0, 1.0 + 0j]))
    assert unknown[0] == 0.0
    assert outside.covers(shapely.LineString([(1.0, 0.0), (4.0, 0.0), (4.0, 4.0), (-5.0, 4.0)]))
    assert inside.bounds[2] < 1.0


def scout(site: SiteMap, index: int = 0, fence: np.ndarray = HALL) -> tuple[Law, Excursion]:
    excursion = Excursion(120.0)
    excursion.clearance = CLEARANCE
    briefing: Briefing = brief(Task("explore"), index=index, count=2)
    return explore(replace(briefing, map=site, scanners=(MODEL,), excursion=excursion, fence=fence)), excursion


def run(law: Law, ticks: range, index: int = 0, **changes: Any) -> list[PreferredVelocity]:
    return [law(seen(PAIR[index], PAIR[[1 - index]], own=index, tick=tick, **changes)) for tick in ticks]


def plans(outputs: list[PreferredVelocity]) -> list[RoundNote]:
    notes = [try_decode(msgspec.msgpack.Decoder(RoundNote), Raw(each.note)) for each in outputs if each.note]
    return [note for note in notes if note is not None and note.routes]


def heard(words: object) -> tuple[tuple[int, Raw], ...]:
    return ((0, Raw(msgspec.msgpack.encode(words))),)


@pytest.mark.slow
def test_one_note_gives_a_teammate_its_share_and_the_same_deadline() -> None:
    (first, own), (second, theirs) = scout(mapped()), scout(mapped(), 1)
    plan = plans(run(first, range(40)))[0]
    repeated = run(second, range(plan.tick, plan.tick + 1), 1, notes=heard(plan))
    run(second, range(plan.tick + 1, 40), 1)
    assert plans(repeated) == [plan]
    assert own.plan is not None
    assert theirs.plan is not None
    assert own.plan.area.distance(theirs.plan.area) > 2.0 * CLEARANCE
    assert own.plan.duration == theirs.plan.duration < 120.0


def test_the_division_is_spread_over_ticks(monkeypatch: pytest.MonkeyPatch) -> None:
    costs, flood = [], dividing.flood
    monkeypatch.setattr(targets, "BUDGET", 50_000)
    monkeypatch.setattr(dividing, "flood", lambda *given: (costs.append(each) or each for each in flood(*given)))
    (law, excursion), spent = scout(mapped()), []
    for tick in range(70):
        run(law, range(tick, tick + 1))
        spent.append(sum(costs[:-1]))
        costs.clear()
    assert excursion.plan is not None
    assert max(spent) < 2 * targets.BUDGET < sum(spent) / 4


@pytest.mark.parametrize(("walls", "fence"), [((ROOM,), HALL), ((), 0.55 * HALL)], ids=["one door", "corners"])
def test_robots_do_not_part_for_one_way_or_for_little(walls: tuple[shapely.Polygon, ...], fence: np.ndarray) -> None:
    law, excursion = scout(mapped(*walls, fence=fence), fence=fence)
    outputs = run(law, range(50))
    assert excursion.plan is None
    assert outputs[-1].velocity.any()


@pytest.mark.slow
@pytest.mark.parametrize(("west", "parts"), [(-10.0, False), (-20.0, True)])
def test_a_team_moves_up_before_it_parts_if_all_frontiers_lie_far_to_one_side(west: float, parts: bool) -> None:
    fence = np.array([[west, -2.5], [20.0, -2.5], [20.0, 2.5], [west, 2.5]])
    site = mapped(fence=fence)
    for x in range(-8, 9, 2):
        look(site, (), x, 0.0, 10.0 + x)
    assert bool(plans(run(scout(site, fence=fence)[0], range(40)))) == parts


def test_a_round_that_has_added_nothing_is_not_repeated() -> None:
    law, excursion = scout(mapped())
    assert plans(run(law, range(40)))
    excursion.finish()
    assert not plans(run(law, range(100, 130)))


def test_those_who_part_again_are_back_when_the_first_must_be() -> None:
    law, excursion = scout(mapped())
    excursion.closed, excursion.away = shapely.box(6.0, 4.0, 8.0, 6.0), [(0, 120 * RATE)]
    assert plans(run(law, range(80 * RATE, 82 * RATE)))[0].due == 120 * RATE


@pytest.mark.parametrize(
    "words",
    [
        ["round", 5, 900, {1: [8]}],
        ["round", 5, 900, {1: [8, 0, 10**7, 10**7]}],
        ["round", 5, 900, {1: [8, 0] * 13}],
        ["round", 5, 0, {1: [8, 0, 40, 0]}],
        ["round", 500, 900, {1: [8, 0, 40, 0]}],
        ["round", 5, 900, {0: [8, 0, 40, 0]}],
    ],
    ids=["short", "far", "long", "over", "future", "another robot's"],
)
def test_an_unsound_plan_gets_no_request(words: list[Any]) -> None:
    law, excursion = scout(mapped(), 1)
    run(law, range(5, 15), 1, notes=heard(words))
    assert excursion.plan is None


def test_a_route_may_have_an_odd_number_or_repeated_corners() -> None:
    law, excursion = scout(mapped(), 1)
    run(law, range(5, 15), 1, notes=heard(["round", 5, 900, {0: [-8, 0, -8, 0], 1: [8, 0, 40, 0, 7]}]))
    assert excursion.plan is not None


def test_a_robot_that_is_apart_takes_only_frontiers_in_its_territory_and_returns_without_any() -> None:
    for area, goes_on in [(shapely.box(0.0, -6.0, 2.0, 2.0), True), (shapely.box(0.0, -2.0, 2.0, 2.0), False)]:
        law, excursion = scout(mapped(), 1)
        excursion.request(area)
        excursion.phase, excursion.area = ExcursionPhase.APART, area
        last = run(law, range(12), 1)[-1]
        assert (excursion.plan is not None) == goes_on == (last.velocity[1] < -0.4)
        assert (last.arrived, last.unreachable) == (False, "")


def test_the_team_waits_for_a_robot_until_it_is_late_and_does_not_call_its_frontier_unreachable() -> None:
    law, excursion = scout(mapped(ROOM), 1)
    excursion.closed, excursion.away = shapely.box(2.0, -1.0, 3.0, 1.0), [(0, 100)]  # the door
    late = 100 + round(parting.LATE_S * RATE)
    planned = 12 + round(team_member.SILENCE_S * RATE)  # ticks until it has planned in place of the silent robot 0
    assert not run(law, range(late - planned, late), 1)[-1].arrived
    last = run(law, range(late, late + planned), 1)[-1]
    assert (last.arrived, last.unreachable) == (True, "")
    excursion.closed, excursion.away = shapely.Polygon(), []
    assert run(law, range(late + planned, late + 2 * planned), 1)[-1].velocity[0] > 0.0


@pytest.mark.parametrize(("territory", "state"), [(shapely.box(1, -1, 3, 1), FREE), (shapely.Polygon(), OCCUPIED)])
def test_the_holder_of_a_territory_is_not_mapped_as_an_obstacle(territory: shapely.Polygon, state: int) -> None:
    site = mapped()
    site.own.foreign = territory
    for time in (2.0, 2.6, 3.2):
        look(site, [shapely.box(2.05, -0.2, 2.4, 0.2)], 0.0, 0.0, time)
    assert state_at(site, 2.05, 0.05) == state


@pytest.mark.release
def test_the_others_exchange_their_maps_and_end_without_a_robot_that_fails_in_its_wing() -> None:
    world = yaml.safe_load(find_world("three_wings").read_text(encoding="utf-8"))
    world |= {"faults": [{"robot": "west", "crash_s": 9}], "duration_s": 90}
    simulation = Simulation(world)
    while not all(status is not None and status.text == "arrived" for status in simulation.step().status[1:]):
        assert not simulation.done
    east, north = [each.tiles for s in simulation.state.status[1:] for each in s.reports if isinstance(each, MapStatus)]
    metrics = simulation.verdict().metrics
    assert east == north
    assert (metrics["contacts"], metrics["excursions"]) == (0, 3)
    assert 0.8 < metrics["explored_share"] < 0.95  # all but the end of the western wing: 12 of 76 m^2
