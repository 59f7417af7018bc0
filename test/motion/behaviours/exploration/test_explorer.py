"""Exploration with scanners: what counts as a frontier, who takes it, and who plans for a team."""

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
from swarm_consensus.motion.behaviours.exploration import targets, team_member
from swarm_consensus.motion.behaviours.exploration.own_choice import ClaimsNote, TargetClaim
from swarm_consensus.motion.behaviours.exploration.team_history import TeamHistory
from swarm_consensus.motion.behaviours.exploration.team_note import MOST, SHOWN, PlannedTrack, PlanNote, track_of
from swarm_consensus.motion.behaviours.explore import Explore, explore
from swarm_consensus.motion.mapping.frontiers import Frontiers
from swarm_consensus.motion.mapping.merge import SharedLayers
from swarm_consensus.motion.mapping.site_map import SiteMap

ORIGIN, NOBODY = np.zeros(2), np.zeros((0, 2))
CORRIDOR = np.array([[-7.0, -1.0], [9.0, -1.0], [9.0, 1.0], [-7.0, 1.0]])  # the scanner sees 4 m of it either way
ROOM = shapely.box(-2.0, -2.0, 2.0, 2.0)


@pytest.fixture(autouse=True)
def _unbounded(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let a robot select its target in one call."""
    monkeypatch.setattr(targets, "BUDGET", math.inf)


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


def roaming(site: SiteMap, **changes: object):
    return explore(scout(site, roams=True, **changes))


def target_of(preferred: PreferredVelocity, robot: int = 0) -> complex:
    assert preferred.note is not None
    return msgspec.msgpack.decode(preferred.note, type=ClaimsNote).claims[robot].place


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
    assert target_of(roaming(site)(seen(ORIGIN, NOBODY))).real > targets.LOCAL


def test_a_robot_heads_for_a_frontier_beyond_its_roadmap(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(targets, "ROADMAP", 2.0)
    preferred = roaming(mapped(CORRIDOR))(seen(np.array([0.5, 0.0]), NOBODY))
    assert target_of(preferred).real > 3.5
    assert preferred.velocity[0] > 0.5


def test_a_long_search_resumes_while_the_robot_keeps_its_target(monkeypatch: pytest.MonkeyPatch) -> None:
    site, costs, search = mapped(CORRIDOR), [], Frontiers.search
    unbounded = target_of(roaming(site)(seen(ORIGIN, NOBODY)))
    monkeypatch.setattr(targets, "BUDGET", budget := 50_000)
    monkeypatch.setattr(Frontiers, "search", lambda *given: (costs.append(each) or each for each in search(*given)))
    law, states = roaming(site), []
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
    law = roaming(mapped(CORRIDOR))
    monkeypatch.setattr(targets, "BUDGET", 1)
    law(seen(np.array([-3.0, 0.0]), NOBODY))
    monkeypatch.setattr(targets, "BUDGET", math.inf)
    assert target_of(law(seen(np.array([3.0, 0.0]), NOBODY, tick=402))).real > 0


def test_a_robot_chooses_again_as_soon_as_its_target_is_seen() -> None:
    site = mapped(CORRIDOR)
    law, here = roaming(site), np.array([0.5, 0.0])
    assert target_of(law(seen(here, NOBODY))).real > 3.5
    for x in (3.0, 6.0):
        look(site, (), x, 0.0, x)
    said = [law(seen(here, NOBODY, tick=tick)) for tick in range(1, 7)]  # 0.3 s, and it plans once a second
    assert target_of(said[-1]).real < -3.5


@pytest.mark.parametrize("side", [-1.0, 1.0])
def test_of_two_equal_targets_a_robot_takes_the_one_ahead(side: float) -> None:
    moving = seen(ORIGIN, NOBODY, velocity=np.array([0.6 * side, 0.0]))
    assert side * target_of(roaming(mapped(CORRIDOR))(moving)).real > 3.5


@pytest.mark.parametrize(("x", "side"), [(-2.0, 1.0), (2.0, -1.0)])
def test_a_frontier_goes_to_the_robot_that_is_nearer(x: float, side: float) -> None:
    law, others = roaming(mapped(CORRIDOR)), np.array([[x, 0.5]])
    law.meanwhile(seen(ORIGIN, others, notes=note(ClaimsNote({1: TargetClaim(0, round(19.5 * x), 0, 20)}))))
    assert side * target_of(law(seen(ORIGIN, others))).real > 3.5


def test_a_robot_avoids_and_passes_on_the_target_of_an_absent_teammate() -> None:
    law, here = roaming(mapped(CORRIDOR)), np.array([0.5, 0.0])
    law.meanwhile(seen(here, NOBODY, count=3, notes=note(ClaimsNote({2: TargetClaim(0, 39, 0, 90)}))))
    later = law(seen(here, NOBODY, count=3, tick=6000))
    assert target_of(later).real < -3.5
    assert target_of(later, 2) == pytest.approx(3.9)


@pytest.mark.parametrize("team", [(0, 1), (1, 2), (0, 2)])
def test_two_robots_that_prefer_one_frontier_do_not_both_leave_it_to_the_other(team: tuple[int, int]) -> None:
    places = dict(zip(team, np.array([[-0.3, -0.5], [-0.3, 0.5]]), strict=True))
    laws = {robot: roaming(mapped(CORRIDOR), index=robot) for robot in team}
    said: dict[tuple[int, int], PreferredVelocity] = {}  # by robot and tick
    for tick in range(120):
        for robot, other in (team, team[::-1]):
            sent = said.get((other, tick - 3))  # the radio's delay
            notes = () if sent is None or sent.note is None else ((other, Raw(sent.note)),)
            situation = seen(places[robot], places[other][None], own=robot, tick=tick, notes=notes)
            said[robot, tick] = laws[robot](replace(situation, others=np.array([other]), count=3))
    sides = {tuple(np.sign(said[robot, tick].velocity[0]) for robot in team) for tick in range(40, 120)}
    assert sides in ({(-1.0, 1.0)}, {(1.0, -1.0)})


@pytest.mark.parametrize("roams", [False, True])
@pytest.mark.parametrize(
    "words",
    [
        "",
        ["claims", {1: [0, 2**60, 0, 0]}],
        ["claims", {1: [10**6, 0, 0, 0]}],  # from the future
        ["plan", 0, 0, 0, {1: [0, 0, b"\x7f" * 99, 0]}, False, ""],
        ["plan", 0, 10**6, 0, {1: [0, 0, b"\x7f\x7f", 0]}, False, ""],
    ],
)
def test_a_malformed_note_changes_nothing(words: object, roams: bool) -> None:
    site, others = mapped(CORRIDOR), np.array([[2.9, 0.0]])
    said = [
        explore(scout(site, roams=roams, index=int(not roams)))(seen(ORIGIN, others, own=int(not roams), notes=notes))
        for notes in (note(words), ())
    ]
    assert said[0].note == said[1].note
    np.testing.assert_array_equal(said[0].velocity, said[1].velocity)


@pytest.mark.release
def test_a_robot_that_cannot_move_tries_each_frontier_then_rests_and_tries_again() -> None:
    law = explore(scout(mapped(CORRIDOR)))
    velocities = [law(seen(ORIGIN, NOBODY, tick=tick)) for tick in range(110 * 20)][::20]
    # two ends, three tries each, and each try lasts for the patience, 5.8 s, rounded up to the next plan
    rests = [second for second, preferred in enumerate(velocities) if preferred.arrived]
    assert rests == list(range(36, 36 + 61))
    assert [preferred.velocity[0] > 0 for preferred in velocities[:36:6]].count(True) == 3


class AllReport(SharedLayers):
    def authors(self) -> set[int]:
        return {0, 1, 2}


def team_plans(ticks: int, runs, places=((-0.5, 0.0), (0.5, 0.5), (1.5, -0.3)), **changes: object):
    """Return the latest plan that each of three robots has sent, after each tick. Each hears only its neighbours."""
    site, at = mapped(CORRIDOR), np.array(places)
    site.reports = AllReport(20)
    laws = [explore(scout(site, index=robot, count=3, **changes)) for robot in range(3)]
    sent, latest, history = {}, {}, []
    for tick in range(ticks):
        site.now, heard, sent = tick / 20, sent, {}
        for robot in filter(lambda robot: runs(robot, tick), range(3)):
            notes = tuple((other, Raw(words)) for other, words in heard.items() if abs(other - robot) == 1)
            words = laws[robot](seen(at[robot], np.delete(at, robot, axis=0), own=robot, tick=tick, notes=notes)).note
            if words is not None:
                sent[robot] = words
                latest[robot] = msgspec.msgpack.decode(words, type=PlanNote)
        history.append(latest.copy())
    return history


def test_one_plan_sends_a_team_both_ways_and_reaches_a_robot_through_a_relay() -> None:
    plans = team_plans(4, lambda *_: True, link=20.0)[-1]
    assert plans[0].tracks == plans[2].tracks
    ends = [plans[2].tracks[robot].points()[-1].real for robot in range(3)]
    assert ends[0] < -2.5
    assert ends[2] > 3.0


def test_a_plan_stretches_no_link_beyond_its_length() -> None:
    tracks = team_plans(1, lambda *_: True, link=3.0)[-1][0].tracks
    ends = np.sort([track.points()[-1].real for track in tracks.values()])
    assert np.diff(ends).max() < 3.0
    assert np.abs(ends).max() > 3.0  # one frontier is reached


def test_the_next_robot_plans_while_the_first_is_silent() -> None:
    history = team_plans(180, lambda robot, tick: robot > 0 or not 20 <= tick < 120)
    authors = [plans[2].author for plans in history[5:]]
    assert [author for before, author in zip([None, *authors], authors, strict=False) if author != before] == [0, 1, 0]
    assert (5 + authors.index(1) - 20) / 20 < team_member.SILENCE_S + team_member.NOTE_S + team_member.TURN_S


@pytest.mark.slow
def test_a_team_that_cannot_move_forms_a_convoy_and_at_last_says_so() -> None:
    history = team_plans(150 * 20, lambda robot, _: robot == 0, link=20.0)
    plans = [plans[0] for plans in history[::20]]
    spans = [np.ptp([track.points()[-1].real for track in plan.tracks.values()]) for plan in plans[:14]]
    assert spans[0] > 6.0  # to both frontiers
    assert 1.0 < spans[6] < 4.0  # one behind the other
    done = next(plan for plan in plans if plan.is_done)
    assert done.unreachable.startswith("unexplored space at [")


def test_a_robot_that_the_plan_lets_wait_names_the_robot_that_needs_it() -> None:
    plan = PlanNote(0, 0, 0, {1: PlannedTrack(0, 0, b"", 2)}, False, "")
    waiting = seen(ORIGIN, np.array([[-2.0, 0.0], [2.0, 0.0]]), own=1, notes=note(plan))
    law = explore(scout(mapped(CORRIDOR), index=1))
    law(waiting)
    preferred = law(replace(waiting, tick=1))
    assert (preferred.waits_for, preferred.arrived, preferred.velocity.any()) == (2, False, False)


def test_a_robot_without_a_track_joins_one_that_has_one() -> None:
    plan = PlanNote(0, 0, 0, {0: PlannedTrack(30, 0, b"", 0)}, False, "")
    law, situation = explore(scout(mapped(CORRIDOR), index=1)), seen(ORIGIN, np.array([[3.0, 0.0]]), own=1)
    law(replace(situation, notes=note(plan)))
    assert law(replace(situation, tick=1)).velocity[0] > 0.0


def test_the_largest_plan_fits_into_a_note() -> None:
    track = track_of(-30_000.0 * (1 + 1j) + 0.8 * np.arange(SHOWN + 1), 99)
    plan = PlanNote(99, 2**40, 2**40, dict.fromkeys(range(80, 80 + MOST), track), True, "x" * 60)
    assert len(msgspec.msgpack.encode(plan)) <= 720


def test_a_team_goes_back_the_way_that_it_came() -> None:
    history = TeamHistory()
    for x in np.arange(0.0, 5.1, 0.25).tolist():
        history.add({0: complex(x), 1: complex(0.0, x)})
    assert history.way_back({0: 4.5 + 0j, 1: 4.5j}, 2)[1].tolist() == [4.5j, 3.75j, 3j]  # entries are 0.75 m apart
    assert history.way_back({0: 3.1 + 0j, 1: 2.9j}, 8)[0].tolist() == [3.1, 2.25, 1.5, 0.75, 0.0]
    assert history.way_back({0: 0j, 1: 0.1j}, 8) is None
