"""Fuzz tests: no well-formed but false message or entry between squads raises an exception."""

from __future__ import annotations

from collections.abc import Callable

import msgspec
import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from simulator.squads import SquadCluster, squad_config

from swarm_consensus.agreement.machines import PERMITS, pack
from swarm_consensus.agreement.semaphore import Ask, GiveBack, PermitGrant, Reclaim, Renew
from swarm_consensus.systems.squads import barriers, ledger
from swarm_consensus.systems.squads.global_state import GlobalChange, GlobalState, Title
from swarm_consensus.systems.squads.messages import MARK, ROOT, WORDS, Lost, PermitRequest, Placed, QueueView

COUNT = st.sampled_from([0, 1, 2, 3, 4, 17, 18, 19, 255, 2**40, 2**53])
ROBOT = st.sampled_from([0, 1, 2, 3, 4, 8, 11, 12, 255])
DOCK = st.sampled_from(["dock_0", "dock_1", "dock_9", "job_0", ""])
TITLE = st.builds(Title, ROBOT, COUNT, COUNT)
GRANTS = st.lists(st.builds(PermitGrant, ROBOT, COUNT, COUNT, st.sampled_from([-1, 0, 1, 9])), max_size=3).map(tuple)
ROBOTS = st.lists(ROBOT, max_size=3).map(tuple)
CHANGE = st.builds(
    GlobalChange, st.sampled_from(["notices", "nobody"]), st.binary(max_size=9), st.binary(max_size=16), st.booleans()
)
PERMIT = (
    st.builds(Ask, DOCK, ROBOT)
    | st.builds(Renew, DOCK, COUNT, COUNT)
    | st.builds(GiveBack, DOCK, ROBOT, COUNT)
    | st.builds(Reclaim, DOCK, COUNT, COUNT)
).map(msgspec.msgpack.encode)
WORD = (
    st.builds(PermitRequest, PERMIT.map(lambda data: pack(PERMITS, data)) | st.binary(max_size=900))
    | st.builds(QueueView, COUNT, TITLE, COUNT, GRANTS, ROBOTS)
    | st.builds(Lost, ROBOT, st.binary(max_size=32), COUNT)
    | st.builds(Placed, COUNT, ROBOT)
).map(msgspec.msgpack.encode)
TALLIES = st.lists(COUNT, min_size=3, max_size=6).map(tuple)
SUMMARY = st.builds(ledger.Summary, COUNT, COUNT, st.binary(max_size=32), TALLIES)
STATE = st.builds(
    GlobalState,
    COUNT,
    COUNT,
    st.binary(min_size=11, max_size=13),
    st.lists(TITLE, min_size=3, max_size=6).map(tuple),
    TALLIES,
    ROBOTS,
    st.binary(max_size=32),
    COUNT,
)
SQUAD = (
    st.builds(ledger.Mark, COUNT)
    | st.builds(ledger.Adopt, STATE)
    | st.builds(ledger.Wish, CHANGE)
    | st.builds(ledger.Changes, COUNT, st.lists(CHANGE, max_size=3).map(tuple))
).map(msgspec.msgpack.encode)
BARRIER = (
    st.builds(barriers.SquadReport, ROBOT, SUMMARY)
    | st.builds(barriers.Plea, ROBOT, ROBOT)
    | st.builds(barriers.Close, COUNT)
    | st.builds(barriers.Propose, CHANGE)
).map(msgspec.msgpack.encode)
ENTRY = (
    st.tuples(st.just(ledger.SQUAD), SQUAD)
    | st.tuples(st.just(barriers.BARRIERS), BARRIER)
    | st.tuples(st.just(PERMITS), PERMIT)
)


@pytest.fixture(scope="module")
def start() -> Callable[[], SquadCluster]:
    return lambda: SquadCluster(squad_config(squads=3, size=4, barrier=60), 0)


@pytest.mark.slow
@settings(max_examples=20, deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(said=st.lists(st.tuples(ROBOT, ROBOT, WORD), min_size=10, max_size=40))
def test_no_message_ends_a_tick(start: Callable[[], SquadCluster], said: list[tuple[int, int, bytes]]) -> None:
    made = start()
    made.eager = 0.1
    made.step(60)
    for origin, robot, word in said:
        for head in (WORDS, ROOT, 0):
            assert made.robots[robot % 12].take_in(origin % 12, MARK + bytes([head]) + word)
        made.step()


@pytest.mark.slow
@pytest.mark.release
@settings(max_examples=150, deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(entries=st.lists(ENTRY, min_size=1, max_size=12))
def test_no_entry_ends_a_tick(start: Callable[[], SquadCluster], entries: list[tuple[str, bytes]]) -> None:
    made = start()
    for robot in made.robots[:2]:
        for index, (machine, data) in enumerate(entries, start=1):
            robot.log._machines.apply(index, pack(machine, data))
            if robot.root is not None:
                robot.root._machines.apply(index, pack(machine, data))
    made.step(3)
