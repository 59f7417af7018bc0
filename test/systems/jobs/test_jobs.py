"""The job worker: retries until the executor replies, and proposes conditional jobs."""

from __future__ import annotations

import msgspec
import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from swarm_consensus.agreement import trigger
from swarm_consensus.agreement.schedule import Every
from swarm_consensus.agreement.trigger import (
    Begin,
    End,
    Executor,
    JobRuling,
    Notice,
    Request,
    pack_ruling,
    read,
    read_ruling,
)
from swarm_consensus.systems.jobs.worker import AGAIN_S, Condition, Jobs, Values, nothing, read_effort
from swarm_consensus.utilities.arrays import Array

RATE, PATIENCE, QUIET = 20, 30, 100
AGAIN = round(AGAIN_S * RATE)


def jobs(own: int = 0, *, condition: bool = False) -> Jobs:
    schedules = [] if condition else [("tea", Every(10))]
    conditions = [("tea", Condition("heat", 30.0, QUIET))] if condition else []
    return Jobs(own, schedules, conditions, RATE, PATIENCE)


def told(robot: Jobs, index: int, request: Request) -> None:
    """Apply a log entry that this robot proposed."""
    robot.triggers.apply(index, trigger.pack(request))
    if isinstance(request, Begin):
        robot.began(request.job, index)


def asked(robot: Jobs, tick: int, *, leads: bool = False, values: Values = nothing) -> list[Request | None]:
    return [read(data) for data in robot.act(tick, leads, values)]


def efforts(robot: Jobs) -> list[int]:
    """Return the tokens of this frame's requests to the executor."""
    notes = [msgspec.msgpack.decode(raw) for raw in robot.efforts(1000)]
    return [words[1][0] for *_, words in notes]


def test_what_does_not_fit_into_a_frame_waits_for_the_next() -> None:
    names = [f"photograph_{number}" for number in range(40)]
    robot = Jobs(0, [(name, Every(10)) for name in names], [], RATE, PATIENCE)
    for index, name in enumerate(names, 1):
        told(robot, index, Begin(name, 10, 0))
    robot.act(200, False, nothing)
    frames = [robot.efforts(300) for _ in range(10)]
    assert max(sum(map(len, said)) for said in frames) <= 300
    assert sum(map(len, frames)) == 40


def test_request_is_repeated_until_the_executor_confirms() -> None:
    robot = jobs()
    told(robot, 5, Begin("tea", 10, 0))
    when = []
    for tick in range(200, 200 + 3 * AGAIN):
        assert asked(robot, tick) == []
        when += [tick] * len(efforts(robot))
    assert when == [200, 200 + AGAIN, 200 + 2 * AGAIN]
    robot.take_ruling(pack_ruling(JobRuling("tea", 0, 5, "go", 10)))
    assert asked(robot, 300) == [End("tea", 5, "done")]
    robot.take_ruling(pack_ruling(JobRuling("tea", 0, 5, "done", 10)))  # the answer to the second
    assert [asked(robot, tick) for tick in range(301, 340)] == [[]] * 39
    assert efforts(robot) == []


@pytest.mark.parametrize(
    "ruling",
    [
        JobRuling("tea", 1, 5, "go", 10),
        JobRuling("tea", 0, 4, "go", 10),
        JobRuling("tea", 0, 5, "stale", 10),
        JobRuling("milk", 0, 5, "go", 10),
        JobRuling("tea", 0, 5, "go", 9),
    ],
    ids=["of another robot", "of no attempt", "stale", "of no job", "of an earlier log"],
)
def test_only_a_confirmation_of_the_own_attempt_ends_it(ruling: JobRuling) -> None:
    robot = jobs()
    told(robot, 5, Begin("tea", 10, 0))
    robot.take_ruling(pack_ruling(ruling))
    assert asked(robot, 200) == []
    assert efforts(robot) == [5]


def test_after_a_crash_the_executor_says_that_it_is_done_already() -> None:
    executor = Executor()
    assert executor.admits(trigger.Attempt(5, 10, 0), "tea") == "go"  # told before the crash
    robot = jobs()
    robot.triggers.apply(5, trigger.pack(Begin("tea", 10, 0)))  # replayed from the disk
    assert asked(robot, 400, leads=True) == []
    assert efforts(robot) == []
    assert asked(robot, 400 + PATIENCE, leads=True) == [Begin("tea", 10, 0)]
    told(robot, 8, Begin("tea", 10, 0))
    verdict = executor.admits(trigger.Attempt(8, 10, 0), "tea")
    assert verdict == "done"
    robot.take_ruling(pack_ruling(JobRuling("tea", 0, 8, verdict, 10)))
    assert asked(robot, 401 + PATIENCE) == [End("tea", 8, "done")]


@given(st.binary(max_size=40))
def test_nothing_that_is_heard_raises(data: bytes) -> None:
    robot = jobs()
    told(robot, 5, Begin("tea", 10, 0))
    robot.take_ruling(b"SJ" + data)
    robot.take_ruling(data)
    asked(robot, 200)
    found = read_ruling(b"SJ" + data)
    assert found is None or isinstance(found, JobRuling)


def hot(value: float) -> Values:
    def values(name: str) -> Array | None:
        return np.array([value]) if name == "heat" else None

    return values


def test_robots_name_the_same_occurrence_and_respect_the_quiet_time() -> None:
    robots = [jobs(own, condition=True) for own in range(3)]
    assert [asked(robot, 10, values=hot(30.0)) for robot in robots] == [[]] * 3  # above, not at
    assert [asked(robot, 11, values=hot(30.1)) for robot in robots] == [[Notice("tea", 1)]] * 3
    for index, robot in enumerate(robots):
        for entry in range(3):
            told(robot, entry + 1, Notice("tea", 1))
        assert robot.triggers.jobs["tea"].noticed == 1, index
    for tick in range(12, 12 + QUIET):
        assert [asked(robot, tick, values=hot(35.0)) for robot in robots] == [[]] * 3
    assert [asked(robot, 12 + QUIET, values=hot(35.0)) for robot in robots] == [[Notice("tea", 2)]] * 3
    assert [asked(robot, 13 + QUIET, values=hot(29.0)) for robot in robots] == [[]] * 3


def test_lost_notice_is_proposed_again() -> None:
    robot = jobs(condition=True)
    said = [tick for tick in range(1, 1 + 2 * PATIENCE) if asked(robot, tick, values=hot(40.0))]
    assert said == [1, 1 + PATIENCE]


@pytest.mark.parametrize("values", [nothing, hot(float("nan")), hot(-1e9)])
def test_what_is_not_known_or_no_number_is_no_condition(values: Values) -> None:
    assert asked(jobs(condition=True), 1, values=values) == []


def test_only_the_leader_begins_what_was_noticed() -> None:
    robot = jobs(condition=True)
    told(robot, 1, Notice("tea", 1))
    assert asked(robot, 1) == []
    assert asked(robot, 2, leads=True) == [Begin("tea", 1, 0)]


def test_malformed_request_is_ignored() -> None:
    from msgspec import Raw

    from swarm_consensus.network.frame import Note

    assert read_effort(Note("job", Raw(msgspec.msgpack.encode([1, 2])))) is None
