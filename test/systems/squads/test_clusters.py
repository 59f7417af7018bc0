"""Squad protocols without physics: safety under partitions and crashes, with a mutant for each rule."""

from __future__ import annotations

from dataclasses import replace

import pytest
from simulator.planted import PLANTED, planted
from simulator.squads import HURRIED, SquadCluster, play, squad_config

from swarm_consensus.systems.squads import barriers
from swarm_consensus.systems.squads.global_state import TERM
from swarm_consensus.systems.squads.logs import root_voters
from swarm_consensus.systems.squads.member import SquadMember

BARRIER = 60  # ticks


def cluster(squads: int = 3, size: int = 4, seed: int = 0, kind: type[SquadMember] = SquadMember) -> SquadCluster:
    """Return a cluster that has closed its first barrier."""
    made = SquadCluster(squad_config(squads, size, barrier=BARRIER), seed, kind)
    while not all(robot.state.number for robot in made.robots):
        made.step()
        assert made.tick < 1600
    return made


def cut_off(made: SquadCluster, squad: int) -> None:
    """Partition a squad from all others."""
    made.group = [int(robot in made.config.squads[squad]) for robot in range(made.count)]


def lose_majority(made: SquadCluster, squad: int) -> None:
    """Crash all but one of a squad's voters."""
    for robot in [each for each in made.config.squads[squad] if each not in made.config.delegates][1:]:
        made.crash(robot)


# absent squads


@pytest.mark.release
def test_a_squad_that_is_cut_off_goes_on_alone_is_absent_and_comes_back() -> None:
    made = cluster()
    before = made.robots[0].state.number
    cut_off(made, 0)
    settled = made.robots[3].log.state.log.commit
    made.step(2 * BARRIER + 30)
    away, here = made.robots[3], made.robots[7]
    assert away.log.state.log.commit > settled + 5  # inside, nothing waits for anybody else
    assert away.state.number <= before + 1  # one that was settled just then may still arrive
    assert here.state.present == (1, 2)
    assert here.state.titles[0].squad == 0  # its dock stays its own for a term
    made.group = [0] * made.count
    made.step(2 * BARRIER)
    assert made.robots[3].state.present == (0, 1, 2)
    assert not made.found.broken


def away_for_a_term(made: SquadCluster) -> None:
    """Partition a squad until its busy dock has moved to another squad, while robots of all squads want it."""
    made.docks, made.eager = ("dock_0",), 0.05
    made.step(4 * BARRIER)
    made.eager, made.wants = 0.0, {2: ("dock_0", made.tick + 20 * BARRIER)}
    made.step(2 * BARRIER)
    assert made.robots[2].permits.left("dock_0")
    made.wants |= dict.fromkeys((7, 10), ("dock_0", made.tick + 20 * BARRIER))
    cut_off(made, 0)
    made.step((TERM + 3) * BARRIER)


@pytest.mark.release
def test_the_dock_of_a_squad_that_stays_away_goes_to_another_one_after_its_term() -> None:
    made = cluster()
    away_for_a_term(made)
    assert made.robots[7].state.titles[0].squad != 0
    assert any(made.robots[robot].permits.left("dock_0") for robot in (7, 10))
    assert not made.found.broken
    made.group = [0] * made.count
    made.step(2 * BARRIER)
    assert made.robots[3].state.titles[0].squad != 0
    assert not made.found.broken


def without_its_log(made: SquadCluster) -> None:
    """Let a squad lose its quorum, and wait until other squads have admitted the survivors."""
    lose_majority(made, 0)
    made.step((TERM + 7) * BARRIER)


@pytest.mark.release
def test_robot_without_a_squad_joins_another_and_votes_in_only_one() -> None:
    made = cluster()
    without_its_log(made)
    left = [robot for robot in made.config.squads[0] if robot not in made.dead]
    assert len(left) == 2
    assert all(made.robots[robot].log.squad != 0 for robot in left)
    newest = max(made.found.states)
    assert all(made.found.states[newest].squads[robot] != 0 for robot in left)
    for robot in left:  # a restart changes nothing about that
        squad = made.robots[robot].log.squad
        made.crash(robot)
        made.restart(robot)
        assert made.robots[robot].log.squad == squad
    made.step(2 * BARRIER)
    assert not made.found.broken


@pytest.mark.release
def test_separated_robot_joins_its_neighbours_squad() -> None:
    made = cluster(size=6)
    made.eager = 0.0
    made.spot = [robot // 6 for robot in range(18)]
    strays = next(robot for robot in (2, 3, 4) if not made.robots[robot].log.leads)
    made.spot[strays] = 1
    made.step(8 * BARRIER)
    assert made.robots[strays].log.squad == 1
    assert strays in made.robots[11].log.state.members.current.learners
    assert strays not in (*made.robots[0].log.voters, *made.robots[0].log.state.members.current.learners)
    assert made.found.changes == 1
    assert not made.found.broken


@pytest.mark.release
def test_a_delegate_that_lost_its_disk_votes_once_the_others_have_taken_it_in() -> None:
    made = cluster()
    made.crash(0)
    made.files[0].files.clear()
    made.restart(0)
    made.step()
    lost = made.robots[0].root
    assert lost is not None
    assert not lost.state.knows(made.robots[4].root.state.members.current.disks, 9)
    made.step(2 * BARRIER)
    assert lost.state.knows(lost.state.members.current.disks, 9)
    assert 0 in lost.state.members.current.voters
    assert not made.found.broken


def only_one_left(made: SquadCluster) -> None:
    """Let two squads of three lose their logs."""
    lose_majority(made, 0)
    lose_majority(made, 1)
    made.step(4 * BARRIER)


@pytest.mark.release
def test_a_barrier_at_which_too_few_squads_are_is_not_closed() -> None:
    made = cluster()
    only_one_left(made)
    assert made.robots[11].log.ledger.summary.number > max(made.found.states)
    assert made.robots[11].log.state.leader is not None
    assert not made.found.broken


# global changes


def last_of(made: SquadCluster) -> list[int]:
    """Return the number of applied changes on each robot."""
    return [robot.log.ledger.changes for robot in made.robots]


@pytest.mark.release
def test_global_changes_apply_after_the_next_barrier_in_one_order() -> None:
    made = cluster()
    made.step(BARRIER - made.tick % BARRIER + 25)
    for robot in (3, 5, 9, 10):
        made.ask(robot, b"from %d" % robot)
    made.ask(6, b"from 5")  # heard the same
    made.step(BARRIER - 35)
    assert last_of(made) == [0] * made.count  # not before it
    made.step(BARRIER)
    assert last_of(made) == [4] * made.count
    assert sorted(made.found.changes_of_all.values()) == [b"from 10", b"from 3", b"from 5", b"from 9"]
    assert not any(robot.log.ledger.wishes for robot in made.robots)
    assert not made.found.broken


@pytest.mark.release
def test_a_squad_that_is_away_gets_no_change_until_it_is_back() -> None:
    made = cluster()
    cut_off(made, 0)
    made.step(BARRIER)
    made.ask(2, b"from the absent")
    made.ask(6, b"go")
    made.ask(9, b"stay")
    made.step(3 * BARRIER)
    assert last_of(made) == [0] * 4 + [2] * 8
    made.group = [0] * made.count
    made.step(3 * BARRIER)
    assert last_of(made) == [3] * made.count
    assert made.found.changes_of_all[3] == b"from the absent"
    assert not made.found.broken


@pytest.mark.release
def test_urgent_change_goes_ahead_of_those_that_wait() -> None:
    made = cluster()
    made.step(BARRIER - made.tick % BARRIER + 25)
    for change in (b"go", b"stay", HURRIED):
        made.ask(3, change)
    made.step(30 + 2 * BARRIER)
    assert last_of(made) == [3] * made.count
    assert [made.found.changes_of_all[number] for number in (1, 2, 3)] == [b"go", HURRIED, b"stay"]


@pytest.mark.release
def test_a_squad_that_missed_more_than_is_kept_comes_to_an_end(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(barriers, "KEPT", 3)
    made = cluster()
    cut_off(made, 0)
    for number in range(5):
        made.ask(6, b"go %d" % number)
        made.step(BARRIER)
    made.group = [0] * made.count
    made.step(8 * BARRIER)
    assert all(robot.log.squad != 0 for robot in made.robots)
    assert last_of(made) == [5] * made.count
    assert not made.found.broken


# locks for programs


def with_gate() -> SquadCluster:
    """Three squads, of which the first owns a lock; logs have begun, and nobody wants a dock."""
    config = squad_config(3, 4, barrier=BARRIER)
    queues = (*config.log.permits.queues, ("lock gate", ((-1, 0),)))
    log = replace(config.log, permits=replace(config.log.permits, queues=queues))
    made = SquadCluster(replace(config, log=log, owners=(0, 1, 2, 0, 0, 1)), 0)
    made.eager = 0.0
    made.step(100)
    return made


@pytest.mark.release
def test_a_program_has_a_lock_of_another_squad_until_it_gives_it_back() -> None:
    made = with_gate()
    one, other = made.robots[6].permits, made.robots[2].permits  # of the second squad, and of its owner
    assert one is not None
    assert other is not None
    tokens = []
    for holder, waits in ((one, other), (other, one), (one, other)):
        assert not holder.take_lock("gate")
        made.step(60)
        tokens.append(holder.take_lock("gate"))
        assert tokens[-1]
        assert not waits.take_lock("gate")
        assert not other.out()  # who goes to docks knows nothing of it
        holder.give_lock_back("gate")
        assert not holder.take_lock("gate")  # that was this turn's end
        made.step(60)
        assert waits.take_lock("gate")
        waits.give_lock_back("gate")
        holder.give_lock_back("gate")
        made.step(30)
    assert tokens == sorted({*tokens})
    assert not made.found.broken


@pytest.mark.release
def test_a_program_that_gave_back_another_squads_lock_may_get_into_line_again_at_once() -> None:
    made = with_gate()
    guest, owner = made.robots[6].permits, made.robots[2].permits
    assert guest is not None
    assert owner is not None
    guest.take_lock("gate")
    made.step(60)
    first = guest.take_lock("gate")
    owner.take_lock("gate")
    for _ in range(2):  # gives back what it has, then its turn in line
        made.step(10)
        guest.give_lock_back("gate")
        made.step(15)
        guest.take_lock("gate")
        made.step(15)  # a lease is 50 ticks
        queue = made.robots[2].permits.semaphores.places["lock gate"]
        assert [grant.robot for grant in queue.grants] == [2]
        assert queue.waiting == [6]
    owner.give_lock_back("gate")
    made.step(30)
    assert guest.take_lock("gate") > first
    assert not made.found.broken


# mutants


def over_a_barrier_without_a_log(made: SquadCluster) -> None:
    """Stall a squad's log while its delegate keeps running."""
    voters = [robot for robot in made.config.squads[0] if robot not in made.config.delegates]
    for robot in voters:
        made.crash(robot)
    made.step(BARRIER + 50)
    for robot in voters:
        made.restart(robot)
    made.step(2 * BARRIER)


def asked_in_two_squads(made: SquadCluster) -> None:
    for robot in (3, 7):
        made.ask(robot, b"from %d" % robot)
    made.step(BARRIER)


SCENES = {  # for each mutant: the scenario that exposes it, and the expected violation
    "a robot votes in two squads": (without_its_log, "takes part in"),
    "a barrier is closed without a majority": (only_one_left, "with squads"),
    "a dock is given away before its title ends": (away_for_a_term, "use dock_0"),
    "a title to a dock has no end": (away_for_a_term, "use dock_0"),
    "tokens of a new owner begin anew": (away_for_a_term, "by an old token"),
    "a squad goes by a state without having been there": (over_a_barrier_without_a_log, "its squad 0 was not"),
    "what concerns all is in force where it is asked for": (asked_in_two_squads, "as change 1"),
}


@pytest.mark.release
@pytest.mark.parametrize("bug", PLANTED)
def test_each_mutant_is_detected(bug: str) -> None:
    happens, said = SCENES[bug]
    with planted(bug) as kind:
        made = cluster(kind=kind)
        happens(made)
    assert any(said in what for what in made.found.broken), made.found.broken


@pytest.mark.release
@pytest.mark.parametrize("seed", range(3))
def test_safety_and_progress_under_packet_loss_partitions_and_crashes(seed: int) -> None:
    found = play(seed).found
    assert not found.broken
    assert found.turns > 10
    assert found.effects > 60


# failed delegates


@pytest.mark.release
@pytest.mark.parametrize(
    "waves",
    [[(0, 5)], [(0, 1)], [(0,), (5,), (10,)], [(0, 5), (10, 11)]],
    ids=["first of two squads", "both of one squad", "one of each in turn", "two, then a whole squad"],
)
def test_barriers_go_on_after_delegates_fail(waves: list[tuple[int, ...]]) -> None:
    made = cluster(size=5)  # delegates: 0 and 1, 5 and 6, 10 and 11
    for wave in waves:
        for robot in wave:
            made.crash(robot)
        made.step(3 * BARRIER)
    before = made.robots[7].state.number
    made.step(2 * BARRIER)
    assert made.robots[7].state.number > before
    assert not made.found.broken


def test_a_minority_of_the_squads_never_holds_half_of_the_root_votes() -> None:
    assert root_voters([[0, 1], [5, 6], [10]]) == {0, 1, 5, 6, 10}
    assert root_voters([[1, 0], [5], [9]]) == {1, 5, 9}
