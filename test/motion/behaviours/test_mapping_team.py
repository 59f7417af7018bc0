"""Exploration with scanners: what counts as a frontier, who takes it, and who follows whom."""

from __future__ import annotations

import math

import msgspec
import numpy as np
import pytest
import shapely
from msgspec import Raw
from msgspec.structs import replace
from scanned import MODEL, look
from situations import SQUARE, brief, seen

from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Task
from swarm_consensus.motion.behaviours.common import escort, mapping_team
from swarm_consensus.motion.behaviours.common.escort import Escort, Teammate
from swarm_consensus.motion.behaviours.common.mapping_team import ScoutNote
from swarm_consensus.motion.behaviours.explore import Explore, explore
from swarm_consensus.motion.mapping.frontiers import Frontiers
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.planning.path_planner import ShortestPaths

ORIGIN, NOBODY = np.zeros(2), np.zeros((0, 2))
CORRIDOR = np.array([[-7.0, -1.0], [9.0, -1.0], [9.0, 1.0], [-7.0, 1.0]])  # the scanner sees 4 m of it either way
ROOM = shapely.box(-2.0, -2.0, 2.0, 2.0)


@pytest.fixture(autouse=True)
def _unbounded(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let a robot select its target in one call."""
    monkeypatch.setattr(mapping_team, "BUDGET", math.inf)


def mapped(fence: np.ndarray, *shapes: shapely.Polygon, x: float = 0.0) -> SiteMap:
    site = SiteMap((), fence, 0.3)
    for time in np.arange(0.0, 1.5, 0.25).tolist():
        look(site, shapes, x, 0.0, time)
    return site


def walls(door: float) -> shapely.Polygon:
    """Return the walls around `ROOM`, with a door of this width, m, in the east."""
    return ROOM.buffer(0.2, join_style="mitre").difference(ROOM.union(shapely.box(0.0, -door / 2, 3.0, door / 2)))


def scout(site: SiteMap, **changes: object) -> Briefing:
    return replace(brief(Task("explore")), **({"map": site, "scanners": (MODEL,)} | changes))


def note(words: object) -> tuple[tuple[int, Raw], ...]:
    return ((1, Raw(msgspec.msgpack.encode(words))),)


def target_of(preferred: PreferredVelocity) -> tuple[int, int, int]:
    assert preferred.note is not None
    target = msgspec.msgpack.decode(preferred.note, type=ScoutNote).target
    assert target is not None
    return target


def test_robots_without_a_map_survey_the_known_walls() -> None:
    assert isinstance(explore(brief(Task("explore", base=1))), Explore)


@pytest.mark.parametrize(("door", "is_left"), [(0.3, False), (1.0, True)])
def test_only_a_door_that_the_robot_fits_through_leaves_a_frontier(door: float, is_left: bool) -> None:
    found = Frontiers(mapped(SQUARE, walls(door)), 0j, 20.0)
    list(found.search())
    assert bool(len(found.places)) == is_left
    assert (found.places.real > 2.0).all()


def test_an_ordered_fence_ends_the_frontier() -> None:
    site = mapped(SQUARE, walls(1.0))
    site.set_static((), 0.4 * SQUARE)
    assert explore(scout(site))(seen(ORIGIN, NOBODY)).arrived


def test_a_robot_has_not_arrived_before_its_first_scan() -> None:
    assert not explore(scout(SiteMap((), SQUARE, 0.3)))(seen(ORIGIN, NOBODY)).arrived


def test_the_search_widens_until_it_finds_a_frontier() -> None:
    site = SiteMap((), CORRIDOR * (5.0, 1.0) + (33.0, 0.0), 0.3)
    for x in range(0, 30, 3):
        look(site, (), float(x), 0.0, float(x))
    assert target_of(explore(scout(site))(seen(ORIGIN, NOBODY)))[0] > 10 * mapping_team.LOCAL


def test_a_long_search_resumes_while_the_robot_keeps_its_target(monkeypatch: pytest.MonkeyPatch) -> None:
    site, costs, search = mapped(CORRIDOR), [], Frontiers.search
    unbounded = target_of(explore(scout(site))(seen(ORIGIN, NOBODY)))
    monkeypatch.setattr(mapping_team, "BUDGET", budget := 50_000)
    monkeypatch.setattr(Frontiers, "search", lambda *given: (costs.append(each) or each for each in search(*given)))
    law, states = explore(scout(site)), []
    for tick in range(40):
        costs.clear()
        preferred = law(seen(ORIGIN, NOBODY, tick=tick))
        assert sum(costs[:-1]) < budget
        assert not preferred.arrived
        states.append((bool(costs), bool(preferred.velocity.any())))
        assert preferred.note is None or target_of(preferred) == unbounded
    assert states[:3] == [(True, False)] * 3  # it waits for its first target
    assert states[20:23] == [(True, True)] * 3
    assert states[19] == states[39] == (False, True)


def test_a_search_that_was_interrupted_for_long_starts_again(monkeypatch: pytest.MonkeyPatch) -> None:
    law = explore(scout(mapped(CORRIDOR)))
    monkeypatch.setattr(mapping_team, "BUDGET", 1)
    law(seen(np.array([-3.0, 0.0]), NOBODY))
    monkeypatch.setattr(mapping_team, "BUDGET", math.inf)
    assert target_of(law(seen(np.array([3.0, 0.0]), NOBODY, tick=400)))[0] > 0


@pytest.mark.parametrize(("left", "side"), [(10, 1.0), (90, -1.0)])
def test_a_frontier_goes_to_the_robot_that_reaches_it_sooner(left: int, side: float) -> None:
    law = explore(scout(mapped(CORRIDOR), link=20.0))
    claim = note(ScoutNote(left, (-30, 0), None, False, (-39, 0, left)))
    assert (
        math.copysign(1.0, law(seen(np.array([-0.5, 0.0]), np.array([[-2.0, 0.5]]), notes=claim)).velocity[0]) == side
    )


@pytest.mark.parametrize("team", [(0, 1), (1, 2), (0, 2)])
def test_two_robots_that_prefer_one_frontier_do_not_both_leave_it_to_the_other(team: tuple[int, int]) -> None:
    places = dict(zip(team, np.array([[-0.3, -0.5], [-0.3, 0.5]]), strict=True))
    laws = {robot: explore(scout(mapped(CORRIDOR), link=20.0, index=robot)) for robot in team}
    said: dict[tuple[int, int], PreferredVelocity] = {}  # by robot and tick
    for tick in range(120):
        for robot, other in (team, team[::-1]):
            sent = said.get((other, tick - 3))  # the radio's delay
            notes = () if sent is None or sent.note is None else ((other, Raw(sent.note)),)
            situation = seen(places[robot], places[other][None], own=robot, tick=tick, notes=notes)
            said[robot, tick] = laws[robot](replace(situation, others=np.array([other])))
    sides = {tuple(np.sign(said[robot, tick].velocity[0]) for robot in team) for tick in range(40, 120)}
    assert sides in ({(-1.0, 1.0)}, {(1.0, -1.0)})


@pytest.mark.parametrize("words", ["", [1], [-1, [0, 0], None, False, None], [0, [2**60, 0], None, False, None]])
def test_a_malformed_note_changes_nothing(words: object) -> None:
    site, others = mapped(CORRIDOR), np.array([[5.9, 0.0]])
    assert explore(scout(site))(seen(ORIGIN, others, notes=note(words))).note == (
        explore(scout(site))(seen(ORIGIN, others)).note
    )


@pytest.mark.release
def test_a_robot_that_cannot_move_tries_each_frontier_then_rests_and_tries_again() -> None:
    law = explore(scout(mapped(CORRIDOR)))
    velocities = [law(seen(ORIGIN, NOBODY, tick=tick)) for tick in range(110 * 20)][::20]
    # two ends, three tries each, and each try lasts for the patience, 5.8 s, rounded up to the next plan
    rests = [second for second, preferred in enumerate(velocities) if preferred.arrived]
    assert rests == list(range(36, 36 + 61))
    assert [target_of(preferred)[0] > 0 for preferred in velocities[:36:6]].count(True) == 3


def test_a_robot_without_a_scanner_takes_no_frontier_but_joins_one_that_does() -> None:
    law, others = explore(scout(mapped(CORRIDOR), scanners=())), np.array([[3.0, 0.0]])
    assert law(seen(ORIGIN, others)).arrived
    joins = law(seen(ORIGIN, others, tick=4, notes=note(ScoutNote(10, (35, 0), None, False, (40, 0, 10)))))
    assert joins.velocity[0] > 0.0
    assert law(seen(ORIGIN, others, tick=60)).arrived  # the note has expired


def leaving(rank: float, follows: int | None = None, rejoins: bool = False) -> dict[int, Teammate]:
    return {1: Teammate(0, rank, 6.5 + 0j, follows, rejoins, None, 0.0)}


@pytest.mark.parametrize(
    ("teammates", "linked", "followed"),
    [
        (leaving(2.0), True, 1),
        (leaving(2.0), False, None),
        (leaving(9.0), True, None),
        (leaving(2.0, follows=0), True, None),
        (leaving(9.0, follows=0, rejoins=True), True, 1),
    ],
)
def test_whom_a_robot_of_rank_five_follows(teammates: dict[int, Teammate], linked: bool, followed: int | None) -> None:
    robot = Escort(brief(Task("explore")))
    robot.update(seen(ORIGIN, np.array([[5.8, 0.0]]), linked=np.array([linked])), teammates, 5.0)
    assert robot.followed == followed


def test_a_robot_does_not_follow_on_a_link_that_a_relay_replaces() -> None:
    robot = Escort(brief(Task("explore")))
    robot.update(seen(ORIGIN, np.array([[5.8, 0.0], [3.0, 2.0]])), leaving(2.0), 5.0)
    assert robot.followed is None


def test_a_follower_approaches_a_wall_before_it_takes_the_path_that_leads_away() -> None:
    pocket = shapely.box(-2.0, -1.2, 1.2, 1.2).difference(shapely.box(-3.0, -1.0, 1.0, 1.0))  # open to the west
    paths = ShortestPaths(pocket, 2.0 * SQUARE, 0.3)
    robot, others = Escort(replace(brief(Task("explore")), guidance=paths, way=paths.waypoint)), np.array([[5.8, 0.0]])
    states = []
    for seconds in (0.0, escort.TAUT_S + 0.5, escort.TAUT_S + escort.STUCK_S + 1.0):
        robot.update(seen(ORIGIN, others, tick=round(20 * seconds)), leaving(2.0), 5.0)
        states.append((robot.is_straight, robot.rejoins))
    assert states == [(True, False), (False, True), (True, False)]
