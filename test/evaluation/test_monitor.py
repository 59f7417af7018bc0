"""The monitor and the verdict detect a violation that lasts one physics step between two ticks."""

from __future__ import annotations

import io

import numpy as np
import pytest
from hypothesis import given as drawn
from hypothesis import settings
from hypothesis import strategies as st
from rich.console import Console
from scipy.sparse import csr_array
from scipy.sparse.csgraph import connected_components, minimum_spanning_tree

from swarm_consensus.evaluation.drawing import svg
from swarm_consensus.evaluation.maintained_links import MaintainedLinks
from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.radio_graph import shortest_trees
from swarm_consensus.evaluation.stretch import all_pairs
from swarm_consensus.evaluation.verdict import Expectation, Verdict, from_json, judge, table, to_json
from swarm_consensus.scenario import Expect, Mission, Obstacle, Radio, Robot, Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.physics.world import Contact, Truth
from swarm_consensus.simulation.record import TickRecord

START = np.array([[0.0, 0.0, 0.06], [2.0, 0.0, 0.06], [4.0, 0.0, 0.06]])


def scenario(**changes: object) -> Scenario:
    fields: dict[str, object] = {
        "file_version": 1,
        "name": "three",
        "bounds_m": [[-6.0, -6.0], [6.0, 6.0]],
        "radio": Radio(range_m=3.0),
        "robots": [
            Robot(vehicle="rover", name=name, position_m=place[:2].tolist())
            for name, place in zip("abc", START, strict=True)
        ],
        "mission": Mission(goal_m=[2.0, 0.0]),
        "expect": Expect(
            connected=True, links_kept=True, contacts=0, min_separation_m=0.5, inside_fence=True, arrived_within_m=2.5
        ),
        "duration_s": 1.0,
    }
    return Scenario(**(fields | changes))  # type: ignore[arg-type]


def record(
    tick: int, position: np.ndarray, alive: tuple[bool, ...] = (True,) * 3, held: tuple = ({1}, {0, 2}, {1})
) -> TickRecord:
    count = len(position)
    level = np.tile([0.0, 0.0, 0.0, 1.0], (count, 1))
    truth = Truth(position, level, np.zeros((count, 3)), np.zeros((count, 3)))
    links = tuple(None if links is None else frozenset(links) for links in held)
    nobody = (None,) * count
    return TickRecord(tick, tick / 20, truth, (), np.zeros((count, 4)), np.array(alive), links, nobody, {"sent": 1})


def watched(steps: list[np.ndarray], given: Scenario | None = None, **first: object) -> Monitor:
    given = given or scenario()
    monitor = Monitor(given, place(given, np.random.default_rng(0)), substeps=4)
    monitor.record(record(0, START, **first))  # type: ignore[arg-type]
    for position in steps:
        monitor.observe(position[None])
    return monitor


def failed(monitor: Monitor, contacts: tuple[Contact, ...] = ()) -> list[str]:
    return [e.name for e in judge(monitor, contacts, 0, {}).expectations if not e.held]


def moved(robot: int, x: float, y: float = 0.0) -> np.ndarray:
    position = START.copy()
    position[robot] = x, y, 0.06
    return position


def test_a_stationary_swarm_meets_every_expectation() -> None:
    monitor = watched([START] * 4)
    assert failed(monitor) == []
    assert np.array(monitor.series.lambda2).tolist() == [pytest.approx(1.0)]  # a path of three


@pytest.mark.parametrize(
    ("position", "names"),
    [
        (moved(1, 0.4), ["links_kept", "connected", "min_separation_m"]),  # b on a: 0.4 m, and 3.6 m from c
        (moved(2, 5.1), ["links_kept", "connected"]),  # c 3.1 m from b
        (moved(2, 4.0, -6.1), ["connected", "links_kept", "inside_fence"]),
    ],
)
def test_one_bad_physics_step_is_enough(position: np.ndarray, names: list[str]) -> None:
    assert sorted(failed(watched([START, position, START, START]))) == sorted(names)


def test_a_link_counts_only_while_both_ends_hold_it() -> None:
    assert "links_kept" not in failed(watched([moved(2, 5.5)], held=({1}, {0}, {1})))
    assert "links_kept" not in failed(watched([moved(2, 5.5)], held=({1}, {0, 2}, None)))


def test_a_link_is_formed_once_and_ends_when_a_robot_fails() -> None:
    links, silent = MaintainedLinks(3), (None,) * 3
    found = []
    for tick, (held, alive) in enumerate(
        [
            (({1}, {0}, set()), (True,) * 3),
            (({1}, {0, 2}, {1}), (True,) * 3),
            (({1}, {0, 2}, {1}), (True,) * 3),
            (silent, (True,) * 3),
            (silent, (True, True, False)),
            (({1}, set(), None), (True, True, False)),
        ]
    ):
        links.look(record(tick, START, alive=alive, held=held))
        found.append((links.ends.T.tolist(), links.formed, links.let_go))
    one, both = [[0, 1]], [[0, 1], [1, 2]]
    assert found == [(one, 0, 0), (both, 1, 0), (both, 0, 0), (both, 0, 0), (one, 0, 0), ([], 0, 1)]
    assert links.changes == [(0, 0, 1), (1, 1, 2), (4, 1, 2), (5, 0, 1)]


def test_failed_robots_are_not_evaluated() -> None:
    monitor = watched([moved(2, 30.0)], alive=(True, True, False))
    assert failed(monitor) == []
    assert judge(monitor, (), 0, {}).metrics["alive_at_end"] == 2


def test_the_altitude_band_applies_to_a_restarted_drone_once_it_is_reached() -> None:
    robots = [Robot(vehicle="multirotor", name="d", position_m=[0.0, 0.0, 1.0])]
    given = scenario(robots=robots, mission=Mission(), expect=Expect(inside_fence=True))
    fallen, flying = np.array([[0.0, 0.0, 0.02]]), np.array([[0.0, 0.0, 1.0]])
    monitor = Monitor(given, place(given, np.random.default_rng(0)), substeps=4)
    for tick, alive in enumerate((True, False, True)):
        monitor.record(record(tick, fallen if tick else flying, alive=(alive,), held=((),)))
    for position in (fallen, flying):
        monitor.observe(position[None])
    assert failed(monitor) == []
    monitor.observe(fallen[None])
    assert failed(monitor) == ["inside_fence"]


def test_another_way_round_still_connects() -> None:
    # b leaves the line, but a and c come near enough to each other at the same time
    position = np.array([[1.0, 0.0, 0.06], [2.0, 2.0, 0.06], [3.9, 0.0, 0.06]])
    assert "connected" not in failed(watched([position]))


def test_a_wall_that_blocks_the_radio_splits_the_network() -> None:
    wall = Obstacle(polygon_m=[[2.9, 1.0], [3.1, 1.0], [3.1, 3.0], [2.9, 3.0]])
    blocking = scenario(radio=Radio(range_m=3.0, walls="block"), obstacles=[wall])
    behind = START.copy()
    behind[1:, 1] = 2.0
    assert "connected" in failed(watched([behind], blocking))
    assert "connected" not in failed(watched([behind], scenario(obstacles=[wall])))


def test_a_held_link_that_a_wall_cuts_is_not_kept() -> None:
    # b and c, 1.9 m apart, step up to where the wall stands between them, at one physics step
    wall = Obstacle(polygon_m=[[2.9, 1.0], [3.1, 1.0], [3.1, 3.0], [2.9, 3.0]])
    behind = START.copy()
    behind[1:, 1] = 2.0
    for walls, kept in (("block", False), ("pass", True)):
        world = scenario(radio=Radio(range_m=3.0, walls=walls), obstacles=[wall])
        monitor = watched([START, behind, START], world)
        assert ("links_kept" not in failed(monitor)) == kept
        links = next(e for e in judge(monitor, (), 0, {}).expectations if e.name == "links_kept")
        assert links.detail.startswith("behind a wall first at ") != kept


def test_arrival_is_judged_from_its_time_on() -> None:
    late = scenario(expect=Expect(arrived_within_m=0.5, by_s=0.5), mission=Mission())  # to their middle
    together = START * 0.1 + [1.8, 0.0, 0.0]
    monitor = Monitor(late, place(late, np.random.default_rng(0)), substeps=4)
    for tick in range(20):
        position = START if tick < 8 else together
        monitor.record(record(tick, position))
        for _ in range(4):
            monitor.observe(position[None])
    assert failed(monitor) == []
    monitor.observe(START[None])
    assert failed(monitor) == ["arrived_within_m"]


def test_contacts_are_those_of_the_world() -> None:
    found = judge(watched([START]), [Contact(0.3, "a", "obstacle_0")], 0, {})
    contact = next(e for e in found.expectations if e.name == "contacts")
    assert contact == Expectation("contacts", "at most 0", "1", held=False, detail="a and obstacle_0 at 0.30 s")


def test_thousands_of_contacts_hide_no_other_event() -> None:
    contacts = [Contact(0.001 * number, "a", "obstacle_0") for number in range(3000)]
    events = judge(watched([moved(2, 5.5)]), contacts, 0, {}).events
    assert [event.what for event in events if "touches" not in event.what][:1] == ["the network splits, cut off: c"]


def test_an_expectation_may_be_that_something_fails() -> None:
    wanted = scenario(expect=Expect(connected=False))
    assert failed(watched([START], wanted)) == ["connected"]
    assert failed(watched([moved(2, 5.5)], wanted)) == []


def test_a_run_that_was_cut_short_is_not_held() -> None:
    verdict = judge(watched([START] * 4), (), 0, {}, ["interrupted"], complete=False)
    assert not verdict.held
    assert all(e.held for e in verdict.expectations)


def test_an_interrupted_run_leaves_later_expectations_open() -> None:
    expect = Expect(connected=True, contacts=0, arrived_within_m=0.5, by_s=0.9)
    touched = (Contact(0.1, "a", "b"),)
    marks = {}
    for complete in (True, False):
        verdict = judge(watched([START] * 4, scenario(expect=expect)), touched, 0, {}, complete=complete)
        marks[complete] = [each.mark(verdict.complete) for each in verdict.expectations]
    assert marks == {True: ["held", "FAILED", "FAILED"], False: ["so far", "FAILED", "open"]}


def test_the_verdict_reads_back_as_written() -> None:
    verdict: Verdict = judge(watched([START] * 4), (), 3, {"wall_s": 1.5}, ["a note"])
    assert from_json(to_json(verdict)) == verdict


def test_one_robot_alone_is_a_network() -> None:
    alone = scenario(robots=[Robot(vehicle="rover", name="a", position_m=[2.0, 0.0])])
    monitor = Monitor(alone, place(alone, np.random.default_rng(0)), substeps=4)
    monitor.record(record(0, START[1:2], alive=(True,), held=(set(),)))
    monitor.observe(START[None, 1:2])
    assert failed(monitor) == []


def test_units_are_shown_as_they_are_written() -> None:
    """Brackets mean something to the terminal, dollars to the pictures."""
    page = io.StringIO()
    Console(width=120, file=page).print(
        table(Verdict("w", 0, (Expectation("x", "at most 1 [/h]", "2 [m]", False, ""),), {}))
    )
    assert "at most 1 [/h]" in page.getvalue()
    assert "2 [m]" in page.getvalue()
    assert "speed, $_$" in svg(lambda axes: axes.set_ylabel("speed, $_$"))


@pytest.mark.slow
@drawn(st.integers(0, 2**32), st.integers(1, 9), st.floats(0.5, 4.0))
@settings(deadline=None, max_examples=60)
def test_trees_are_as_short_as_those_of_scipy_and_part_the_network_alike(seed: int, count: int, reach: float) -> None:
    chance = np.random.default_rng(seed)
    robots = np.flatnonzero(chance.random(count) < 0.8)
    place = chance.uniform(0.0, 6.0, (count, 3))
    ends = all_pairs(robots)
    apart = np.linalg.norm(place[ends[0]] - place[ends[1]], axis=1)
    ends, apart = ends[:, apart <= reach], apart[apart <= reach]
    tree, part = shortest_trees(robots, ends, apart)
    links = csr_array((apart, tuple(ends)), shape=(count, count))
    sides = np.linalg.norm(place[tree[0]] - place[tree[1]], axis=1)
    assert sides.sum() == pytest.approx(minimum_spanning_tree(links).sum())
    labels = connected_components(links, directed=False)[1][robots]
    assert ((part[robots][:, None] == part[robots]) == (labels[:, None] == labels)).all()


@pytest.mark.release
@pytest.mark.parametrize("steps", [1, 4])
def test_what_is_looked_at_together_is_found_as_step_by_step(steps: int) -> None:
    """Robots wander in and out of reach, by a wall and past each other."""
    wall = Obstacle(polygon_m=[[0.9, -1.0], [1.1, -1.0], [1.1, 3.0], [0.9, 3.0]])
    given = scenario(radio=Radio(range_m=3.0, walls="block"), obstacles=[wall])
    chance = np.random.default_rng(3)
    path = START + np.add.accumulate(chance.normal(0.0, 0.12, (240, 3, 3)) * [1.0, 1.0, 0.0])
    # The wall separates them at the start. Half-way, they meet on one side of it.
    pull = np.interp(np.arange(240), [80, 110, 130, 160], [0.0, 1.0, 1.0, 0.0])
    path += pull[:, None, None] * (moved(0, 3.0, 1.0) - path)
    at_once, singly = (Monitor(given, place(given, np.random.default_rng(0)), substeps=steps) for _ in range(2))
    for tick in range(240 // steps):
        for monitor in (at_once, singly):
            monitor.record(record(tick, path[tick * steps - 1] if tick else START))
            monitor.observe(path[tick * steps : (tick + 1) * steps])
        singly.settle()
    verdicts = [judge(monitor, (), 0, {}) for monitor in (at_once, singly)]
    assert verdicts[0] == verdicts[1]
    assert 0.0 < verdicts[0].metrics["connected_share"] < 1.0
    np.testing.assert_array_equal(at_once.series.lambda2, singly.series.lambda2)
    np.testing.assert_array_equal(at_once.series.separation, singly.series.separation)
    apart = np.linalg.norm(path[:, [0, 0, 1]] - path[:, [1, 2, 2]], axis=2)  # by hand, of all pairs at all steps
    assert at_once.separation.worst.value == pytest.approx(apart.min())
    assert at_once.link.worst.value == pytest.approx(apart[:, [0, 2]].max())  # a and c hold no link
