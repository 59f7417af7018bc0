"""The log with ``starts: anywhere``: voters follow the fleet, and an operator's word recovers it without them."""

from __future__ import annotations

import re
from typing import Any

import pytest
from changing_fleet import ChangingFleet, world
from simulator.log_days import GATE, SETTINGS, LogDays, play

from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.state import GENERATION
from swarm_consensus.agreement.storage import NUMBERED
from swarm_consensus.robot.admission.notices import NoticeOutcome
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.systems.shared_log import recovery
from swarm_consensus.systems.shared_log.replacement import SILENCE
from swarm_consensus.systems.shared_log.status import LogStatus


def started(count: int = 10, voters: int = 5) -> LogDays:
    days = LogDays(0, count, voters)
    assert days.works()
    return days


def shut_down(days: LogDays, *robots: int) -> None:
    days.leave(*robots)
    while days.leaving:
        days.step()


def token(days: LogDays, robot: int) -> int:
    for _ in range(200):
        if found := days.running[robot].take_lock(GATE):
            return found
        days.step()
    raise AssertionError("no lock")


@pytest.mark.slow
@pytest.mark.parametrize("waves", [[[robot] for robot in range(8)], [range(8)]], ids=["in turn", "at once"])
def test_ten_robots_become_two_and_ten_again(waves: list[list[int]]) -> None:
    days = started()
    for wave in waves:
        shut_down(days, *wave)
        # The handover is under packet loss. The timing is not, since each lost proposal waits for its repetition.
        lossy, days.loss = days.loss, 0.0
        assert days.works(SILENCE * SETTINGS.election_ticks)  # before a silent voter would be replaced
        days.loss = lossy
    assert days.voters(8) == {8, 9}
    days.boot(*range(8))
    assert days.works()
    days.step(30)
    assert len(days.voters(0)) == 5


@pytest.mark.parametrize("morning", [range(6), range(4, 10)], ids=["first six", "last six"])
def test_any_majority_resumes_the_log_after_all_left_at_once(morning: range) -> None:
    days = started()
    days.leave(*range(10))
    days.night()
    days.boot(*morning)
    assert days.works(300)


def test_retired_voter_loses_its_vote_while_it_runs() -> None:
    days = started(4, 3)
    (chief,) = [robot for robot, log in days.running.items() if log.leads]
    days.ledgers[3].retire(chief)
    for log in days.running.values():
        log.roster.retired = {chief}
    days.step(60)
    assert days.voters(3) == {0, 1, 2, 3} - {chief}
    assert days.running[chief].is_handed_over


def test_leader_that_stops_while_removing_itself_does_not_block_elections() -> None:
    days = started(2, 2)
    (chief,) = [robot for robot, log in days.running.items() if log.leads]
    days.group[chief] = 1  # the other voter never gets the change, and needs this one's vote
    days.leave(chief)
    days.step(6)
    assert days.voters(chief) == {1 - chief} != days.voters(1 - chief)
    days.night()
    days.group[chief] = 0
    days.boot(0, 1)
    assert days.works(300)


def evening() -> tuple[LogDays, bytes, bytes, int]:
    """Let robots 0 to 3 leave in turn; return a line that only 3 has of them, one that none has, and the last token."""
    days = started(5, 3)
    token(days, 0)  # still held in the surviving copies
    shut_down(days, 0, 1, 2)
    kept = days.write(3)
    assert days.works()
    shut_down(days, 3)
    lost, highest = days.write(4), token(days, 4)
    days.night()
    days.boot(0, 1, 2, 3)
    return days, kept, lost, highest


def test_log_says_for_whom_it_waits_and_continues_when_that_robot_starts() -> None:
    days, _, line, _ = evening()
    assert not days.works(100)
    assert {days.waits(robot) for robot in range(4)} == {"waiting for r4: switch on, or 'swarm fleet away --force'"}
    days.boot(4)
    assert days.works()
    assert line in days.diaries[0].lines
    assert not days.waits(0)


def test_forced_log_continues_from_the_best_copy_and_fences_the_returning_voter() -> None:
    days, kept, lost, highest = evening()
    days.force(4)
    assert days.works(300)
    assert token(days, 0) > highest
    assert kept in days.diaries[0].lines
    days.night()
    days.boot(*range(5))  # the old voter needs nobody's vote in its own copy
    assert days.works(300)
    assert lost not in days.diaries[4].lines
    assert any(lost in entry.data for entry in days.disks[4].aside[0][0].entries)


def test_forced_log_waits_for_a_member_that_may_have_a_better_copy() -> None:
    days, *_ = evening()
    days.force(4)
    days.step(10)
    days.crash(3)
    assert not days.works(100)
    assert days.waits(0).startswith("waiting for r3:")


@pytest.mark.parametrize("alone_after", [0, 1, 50])
def test_log_names_a_repair_that_works_if_most_voters_run_with_new_disks(alone_after: int) -> None:
    """After `alone_after` ticks, they could found another log, and the only copy of this one would be set aside."""
    days = started(3, 3)
    kept = days.write(0)
    assert days.works()
    days.crash(1, 2)
    for robot in (1, 2):
        days.disks[robot] = MemoryStorage(days.orders.config(3), NUMBERED + 10 + robot)
    days.step(50 if alone_after else 0)  # the leader steps down, so they get no copy
    days.boot(1, 2, alone_after=alone_after)
    assert not days.works(150)
    assert ("beside that of r0" in days.running[1].standing(days.names).trouble) == bool(alone_after)
    advice = re.fullmatch(
        r"too few voters have the log: switch r(.) off, and 'swarm fleet away --force'", days.waits(0)
    )
    named = int(advice[1])
    days.crash(named)
    days.force(named)
    assert days.works(300)
    days.boot(named)
    assert days.works(300)
    assert kept in days.diaries[named].lines


def test_log_begins_by_force_if_its_first_voters_never_start() -> None:
    days = LogDays(0, 5, 3)
    days.crash(0, 1)
    assert not days.works(60)
    assert days.waits(4).startswith("waiting for r0, r1:")
    days.force(0, 1)
    assert days.works(300)
    days.boot(0, 1)
    assert days.works()


def test_generations_differ_between_robots_and_follow_the_clock() -> None:
    starts = [recovery.generation_start(robot, 1_800_000_000, 0) for robot in range(256)]
    assert len(set(starts)) == 256
    assert max(starts) < min(recovery.generation_start(robot, 1_800_000_256, 0) for robot in range(256)) < 2**53
    assert recovery.generation_start(0, 0, max(starts) // GENERATION) > max(starts)  # a clock that was reset


@pytest.mark.release
def test_random_days_keep_the_log_safe_and_end_with_a_working_one() -> None:
    assert sum(len(play(seed).generations) > 1 for seed in range(12)) >= 3  # runs with a forced recovery


@pytest.mark.release
def test_whole_robots_hand_over_and_recover_through_the_mesh() -> None:
    disks: dict[int, MemoryStorage] = {}

    def robot(config: AgentConfig, **parts: Any) -> Agent:
        disk = disks.setdefault(config.index, MemoryStorage(config.founders, NUMBERED + config.index))
        return Agent(config, storage=disk, **parts)

    def logs() -> list[LogStatus]:
        return [status.report_of(LogStatus) for status in fleet.status.values()]

    def commits(seconds: int) -> bool:
        before = max(log.commit for log in logs())
        return any(fleet.run(1) and min(log.commit for log in logs()) > before for _ in range(seconds))

    fleet = ChangingFleet(world(10, agreement={"report_s": 2}), loss=0.2, make_agent=robot)
    fleet.switch_on(*range(10)).run(7).shut_down(*range(8)).run(4.5)
    assert set(fleet.agents) == {8, 9}
    assert commits(3)
    fleet.cut_power(8, 9).switch_on(*range(8)).run(6)
    assert {log.waits.partition(":")[0] for log in logs()} == {"waiting for r8, r9"}
    assert fleet.say("away", 8, force=True) == fleet.say("away", 9, force=True) == {NoticeOutcome.DONE}
    assert commits(15)
    fleet.switch_on(8, 9).step()
    assert commits(5)
