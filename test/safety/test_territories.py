"""S14: no two robots hold the same space, silence frees nothing, and robots that part meet again."""

from __future__ import annotations

import dataclasses
import re
from collections import Counter
from pathlib import Path

import msgspec
import numpy as np
import pytest
import shapely
from experiments.excursions import random_run
from hypothesis import given
from hypothesis import strategies as st
from msgspec import Raw
from msgspec.structs import replace
from scipy.sparse.csgraph import connected_components
from slow_disk import SlowDisks
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.motion.excursion import ExcursionPhase
from swarm_consensus.network.frame import message_in
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.run.experiment import make_engine, parse_values
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.safety.rules.territories.rule import Territories
from swarm_consensus.safety.rules.territories.table import TerritoryTable
from swarm_consensus.safety.territory import CORNERS, ClaimStage, Territory, rings_of
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.placement import distances, place
from swarm_consensus.territories.store import FILE, load_territories, save_territories

RANGE, APART_S = 4.0, 45.0
STARTS = {"a": [1.2, 0], "b": [-1.2, 0], "c": [0, 1.5]}


def world(goals, **changes):
    return small_world(
        bounds_m=[[-12, -12], [12, 12]],
        radio={"range_m": RANGE, "loss": 0.1},
        control={"rate_hz": 10, "apart_s": APART_S, "max_age_s": 0.5, "lost_after_s": 2.0} | changes.pop("control", {}),
        agreement={},
        robots=[{"name": name, "vehicle": "rover", "position_m": start} for name, start in STARTS.items()],
        **({"mission": {"behaviour": "go_to", "goals_m": STARTS | goals}, "duration_s": 200} | changes),
    )


def config_of(values):
    scenario = parse_values(values)
    return agent_configs(scenario, place(scenario, np.random.default_rng(0)))[0]


CONFIG = config_of(world({}))


def entry(shape, robot=1, number=0, stage=ClaimStage.HELD):
    return Territory(robot, number, stage, 5, (0, 0, 0), (0, 0, 0), rings_of(shape))


def table(*stored, save=lambda _: lambda: True):
    return TerritoryTable(CONFIG, stored, save)


def pass_on(sender, receiver, tick=0):
    """Deliver one frame's notes, and return whether the receiver may use that frame."""
    digest, entries = [message_in(each[0]).words if each else None for each in sender.notes()]
    return receiver.hear(bytes(digest or b""), entries, tick)


# The table


@pytest.mark.parametrize(
    "invalid",
    [
        entry(shapely.Point(0, 0).buffer(3.0, CORNERS // 4 + 1)),
        entry(shapely.Polygon([(0, 0), (2, 2), (2, 0), (0, 2)])),
        entry(shapely.box(0, 0, 1e4, 1)),
        entry(shapely.box(0, 0, 0.001, 0.001)),
        entry(shapely.Polygon()),
        entry(shapely.box(0, 0, 1, 1), stage=ClaimStage.RELEASED),
        replace(entry(shapely.Polygon()), rings=((0, 0, 100, 0, 100),)),
    ],
)
def test_an_invalid_territory_is_not_stored_and_its_senders_frames_do_not_count(invalid):
    sender, receiver = table(), table()
    sender.latest[1] = invalid
    sender.store(0)
    assert not pass_on(sender, receiver)
    assert not receiver.latest


numbers = st.integers(-(2**40), 2**40) | st.integers(-3, 300)
nested = st.recursive(numbers | st.binary(max_size=3), lambda inner: st.lists(inner, max_size=9), max_leaves=40)


@pytest.mark.slow
@given(
    nested
    | st.lists(st.lists(numbers, max_size=12), max_size=3).map(lambda rings: [[1, 0, 1, 0, [0] * 3, [0] * 3, rings]])
)
def test_any_note_leaves_only_valid_polygons(content):
    receiver = table()
    receiver.hear(b"other", Raw(msgspec.msgpack.encode(content)), 0)
    assert all(each.shape.area > 0.0 for each in receiver.entries.values() if each.rings)


def test_a_frame_counts_only_once_the_senders_table_is_durable():
    disk = {"works": False, "durable": False}
    sender = table(entry(shapely.box(0, 0, 2, 2)))
    receiver = table(save=lambda _: (lambda: disk["durable"]) if disk["works"] else None)
    assert not pass_on(sender, receiver, 0)
    disk["works"] = True
    assert not pass_on(sender, receiver, CONFIG.rate)
    assert receiver.notes() == ((), ())
    disk["durable"] = True
    assert pass_on(sender, receiver, CONFIG.rate + 1)


def test_a_frame_with_an_earlier_table_counts_and_is_answered():
    first = entry(shapely.box(0, 0, 2, 2))
    ahead, behind = table(first), table(first)
    ahead.put(replace(first, stage=ClaimStage.RELEASED, rings=()))
    ahead.store(0)
    assert pass_on(behind, ahead)
    assert pass_on(ahead, behind)
    assert behind.entries[1].stage is ClaimStage.RELEASED


def test_a_hundred_large_territories_spread_in_small_notes():
    shapes = [shapely.Point(0.1 * robot, 0).buffer(3.0, CORNERS // 4) for robot in range(100)]
    sender, receiver = table(*[entry(shape, robot) for robot, shape in enumerate(shapes)]), table()
    assert len(sender.notes()[1][0]) < 450
    for _ in range(201):
        pass_on(receiver, sender)
        is_used = pass_on(sender, receiver)
    assert is_used
    assert receiver.entries == sender.entries


def test_the_file_is_read_only_in_the_same_world():
    disk, stored = MemoryDisk(), [entry(shapely.box(0, 0, 2, 2))]
    save_territories(CONFIG, disk, stored)
    assert load_territories(CONFIG, disk) == stored
    assert load_territories(config_of(world({}, control={"margin_m": 0.2})), disk) == []
    disk.files[FILE] = disk.files[FILE][:-3]
    assert load_territories(CONFIG, disk) == []


# Random runs


@pytest.mark.release
def test_no_two_robots_hold_the_same_space_under_random_faults():
    results = [random_run(seed) for seed in range(24, 32)]
    assert [problem for each in results for problem in each.problems] == []
    counts = sum((each.counts for each in results), Counter())
    assert min(counts["territories"], counts["released"]) >= 3
    assert counts["ticks without a quorum"] > 50


# Whole excursions


class Run:
    def __init__(self, values, **options):
        scenario = parse_values(values)
        self.loop, self.time = TickLoop(make_engine(Options(world=scenario), scenario), **options), 0.0
        self.status = []

    @property
    def places(self):
        return self.loop.engine.world.truth().position[:, :2]

    @property
    def is_connected(self):
        return connected_components(distances(self.places) <= RANGE)[0] == 1

    def until(self, condition, seconds):
        """Advance until the condition holds, and return whether it did within that time."""
        for _ in range(round(10 * seconds)):
            self.status, self.time = [each and each.status for each in self.loop.step()], self.time + 0.1
            assert not self.loop.engine.world.contacts
            if condition():
                return True
        return False

    def is_at(self, robot, goal):
        return np.linalg.norm(self.places[robot] - goal) < 0.3


@pytest.mark.release
@pytest.mark.parametrize("starts", ["file", "anywhere"])
def test_robots_that_all_leave_are_connected_by_their_deadline_and_release_their_territories(starts):
    goals = {"a": [8, 0], "b": [-8, 0], "c": [0, 8]}
    run = Run(world(goals, control={"starts": starts}))
    assert run.until(lambda: all(run.is_at(robot, goal) for robot, goal in enumerate(goals.values())), 35)
    assert not run.is_connected
    deadline = max(each.due for status in run.status for each in status.territories) / 10
    assert run.until(lambda: run.is_connected, deadline - run.time)
    assert run.until(lambda: all(each.number for status in run.status for each in status.territories), 15)


@pytest.mark.release
def test_the_robots_that_stay_keep_in_range_of_the_return_place():
    run = Run(world({"a": [8, 0]}))
    assert run.until(lambda: run.status[0].excursion is ExcursionPhase.APART, 15)
    (territory,) = run.status[0].territories
    for agent in run.loop.agents[1:]:  # a behaviour that cannot leave by itself
        orders = agent.parts.orders
        orders.change(
            dataclasses.replace(orders.task, behaviour=f"{__name__}:follow_goal", goal=np.array([-9.0, 0, 0])), None
        )
    run.until(lambda: False, 15)
    nearest = np.linalg.norm(run.places[1:] - territory.return_place[:2], axis=1).min()
    assert 0.75 * RANGE < nearest < RANGE


@pytest.mark.release
def test_a_holder_that_restarts_out_of_range_comes_back():
    run = Run(world({"a": [8, 0]}, faults=[{"robot": "a", "crash_s": 20, "restart_s": 22}]))
    run.until(lambda: False, 21)
    assert not run.is_connected
    assert run.until(lambda: run.status[0] is not None and run.status[0].held, APART_S - 15)


@pytest.mark.release
def test_a_holder_with_a_new_disk_learns_of_its_territory_and_releases_it():
    disks = Disks()
    faults = [{"robot": "a", "crash_s": (crash := first_time_apart()), "restart_s": crash + 1}]
    run = Run(world({"a": [8, 0]}, faults=faults), disks=disks, make_agent=SlowDisks(0.1))
    assert run.until(lambda: run.status[0] is None, 20)
    assert run.status[1].territories[0].stage is ClaimStage.HELD
    disks.files.pop(0)
    assert run.until(lambda: not run.status[1].territories, 10)


@pytest.mark.release
def test_a_holder_releases_its_territory_away_from_a_robot_that_has_failed_at_its_return_place():
    run = Run(
        world({"a": [8, 0]}, faults=[{"robot": "c", "crash_s": 25}], control={"max_age_s": 1.0, "lost_after_s": 3})
    )
    assert run.until(lambda: run.status[0].excursion is ExcursionPhase.APART, 20)
    for agent, offset in zip(run.loop.agents[1:], ([-1.6, -2.2, 0], [-1.6, 0.2, 0]), strict=True):
        orders = agent.parts.orders
        orders.change(dataclasses.replace(orders.task, goal=np.add(run.status[0].reference, offset)), None)
    assert run.until(lambda: run.status[0].excursion is ExcursionPhase.RETURNING, APART_S)
    assert run.until(lambda: run.status[0].excursion is ExcursionPhase.TOGETHER, 30)


def first_time_apart():
    run = Run(world({"a": [8, 0]}), make_agent=SlowDisks(0.1))
    assert run.until(lambda: run.status[0].excursion is ExcursionPhase.APART, 20)
    return run.time


@pytest.mark.release
def test_the_territory_of_a_failed_robot_stays_closed_across_restarts_until_an_operator_frees_it():
    faults = [{"robot": name, "crash_s": 24, "restart_s": 26} for name in "bc"]
    run = Run(world({"a": [8, 0]}, faults=[{"robot": "a", "crash_s": 20}, *faults]))
    run.until(lambda: False, 36)
    (territory,) = run.status[1].territories
    goal = np.array([5.0, 0.0, 0.0])
    for offset, agent in enumerate(run.loop.agents[1:]):
        orders = agent.parts.orders
        orders.change(dataclasses.replace(orders.task, goal=np.add(goal, [0, 2 * offset, 0])), None)
    assert territory.shape.contains(shapely.Point(goal[:2]))
    assert not run.until(lambda: territory.shape.intersects(shapely.multipoints(run.places[1:])), APART_S)
    territories = run.loop.agents[2].parts.shield.filter.get(Territories)
    assert not territories.revoke(0, territory.number + 1)
    assert territories.revoke(0, territory.number)
    assert run.until(lambda: run.is_at(1, goal[:2]), 40)


@pytest.mark.release
def test_the_behaviour_of_the_manual_visits_its_goal(tmp_path, monkeypatch):
    page = (Path(__file__).parents[2] / "docs/how-to/apart.md").read_text()
    (tmp_path / "manual_scout.py").write_text(re.findall(r"```python\n(.*?)```", page, re.DOTALL)[0])
    monkeypatch.syspath_prepend(tmp_path)
    run = Run(world({}, mission={"behaviour": "manual_scout:Scout", "goals_m": STARTS | {"a": [8, 0]}}))
    assert run.until(lambda: run.is_at(0, [8, 0]), 30)
    assert run.until(lambda: run.is_connected, APART_S)


def follow_goal(situation):
    return sc.PreferredVelocity(situation.goal - situation.position, arrived=False)
