"""Unit tests of squads: formation, barriers, the squad ledger, and `SmallLog`."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st
from simulator.squads import squad_config

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import COMMAND, Entry, Ready, Vote
from swarm_consensus.agreement.semaphore import Ask, Semaphores
from swarm_consensus.agreement.semaphore import pack as pack_permit
from swarm_consensus.agreement.trigger import Begin, Triggers
from swarm_consensus.agreement.trigger import pack as pack_job
from swarm_consensus.graph import is_connected
from swarm_consensus.network.merkle import MerkleTree
from swarm_consensus.network.mesh_parts import UNKNOWN
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.systems.squads.barriers import Barriers, Close, Plea, SquadReport, pack
from swarm_consensus.systems.squads.configuration import LEAST, farther, form_squads
from swarm_consensus.systems.squads.global_state import EPOCH, TERM, GlobalState, SquadConfig, Title
from swarm_consensus.systems.squads.ledger import Adopt, Mark, OwnJobs, OwnPermits, SquadLedger, Summary
from swarm_consensus.systems.squads.ledger import pack as pack_mark
from swarm_consensus.systems.squads.logs import SmallLog, root_config
from swarm_consensus.systems.squads.member import HELPED, SILENT, TRIED, Reach

CONFIG = squad_config(squads=3, size=4, docks=3, jobs=1)


# formation


@pytest.mark.slow
@given(seed=st.integers(0, 10_000), count=st.integers(4, 60), size=st.integers(4, 12))
def test_squads_partition_the_robots_and_are_connected(seed: int, count: int, size: int) -> None:
    places = np.random.default_rng(seed).uniform(0.0, 1.0, (count, 2))
    away = np.sqrt(np.square(places[:, None] - places).sum(axis=2))
    links = (away < 2.5 / np.sqrt(count)) & ~np.eye(count, dtype=bool)
    squads = form_squads(places, links, size)
    assert sorted(robot for squad in squads for robot in squad) == list(range(count))
    assert min(map(len, squads)) >= LEAST
    if is_connected(links):
        assert all(is_connected(links[np.ix_(squad, squad)]) for squad in squads)


def test_groups_that_stand_apart_are_squads() -> None:
    places = np.array([[10.0 * group + (robot % 2), robot // 2] for group in range(3) for robot in range(5)])
    links = ~np.eye(15, dtype=bool)
    assert form_squads(places, links, 5) == tuple(tuple(range(5 * group, 5 * group + 5)) for group in range(3))


def test_root_log_timeouts_scale_with_the_network_diameter() -> None:
    places = np.array([[float(robot), 0.0] for robot in range(16)])
    links = np.abs(places[:, 0, None] - places[:, 0]) == 1.0
    squads = form_squads(places, links, 4)
    assert farther(links, squads) == 5  # 15 links from end to end, and 3
    assert farther(~np.eye(16, dtype=bool), squads) == 1
    times = root_config(replace(CONFIG, farther=3)).settings
    assert (times.election_ticks, times.delay_ticks) == (3 * 20, 3 * 2)


class Heard:
    """A mesh that knows of some robots."""

    def __init__(self, robots: set[int]) -> None:
        self.robots = robots

    def distance(self, robot: int) -> int:
        """Return two hops for each of them."""
        return 2 if robot in self.robots else UNKNOWN


def test_all_robots_keep_relaying_only_if_that_reaches_a_silent_member() -> None:
    def helped(until: dict[int, set[int]]) -> int:
        """Return for how many ticks all robots relay, given which members are reachable from which tick."""
        reach, mesh, found = Reach(), Heard({1, 2}), 0
        for tick in range(1000):
            mesh.robots = until.get(tick, mesh.robots)
            found += not reach.suffices(mesh, (1, 2), tick)  # type: ignore[arg-type]
        return found

    assert helped({}) == 0
    assert helped({10: {1}}) == TRIED  # it is dead
    assert helped({10: {1}, 10 + SILENT // 2: {1, 2}}) == 0  # some words were lost
    assert helped({10: {1}, 10 + SILENT + 20: {1, 2}}) == 21 + HELPED
    assert helped({10: {1}, 500: {1, 2}}) == TRIED  # it came back by itself


# barriers


def at(barriers: Barriers, number: int, *squads: int, tallies: tuple[int, ...] = (0,) * 4) -> GlobalState:
    """Let squads report for a barrier, and close it."""
    for squad in squads:
        barriers.apply(1, pack(SquadReport(squad, Summary(number, 9, b"root %d" % squad, tallies))))
    barriers.apply(1, pack(Close(number)))
    return barriers.state


def test_a_barrier_takes_more_than_half_of_the_squads() -> None:
    barriers = Barriers(CONFIG)
    assert at(barriers, 5, 1).number == 0
    assert at(barriers, 5, 2) == barriers.state
    assert (barriers.state.number, barriers.state.present) == (5, (1, 2))


def test_a_late_report_changes_nothing_and_each_state_vouches_for_the_one_before() -> None:
    barriers = Barriers(CONFIG)
    first = at(barriers, 5, 0, 1)
    assert at(barriers, 5, 2) is first
    second = at(barriers, 6, 0, 1, 2)
    assert second.present == (0, 1, 2)
    other = Barriers(CONFIG)
    at(other, 5, 0, 1, 2)
    assert at(other, 6, 0, 1, 2).root != second.root


def test_absent_squad_keeps_ownership_for_one_term() -> None:
    barriers = Barriers(CONFIG)  # squad 0 owns a dock and the job, the others a dock each
    at(barriers, 5, 0, 1, 2, tallies=(0, 0, 0, 70))
    for number in range(6, 6 + TERM):
        assert at(barriers, number, 1, 2).titles[0] == Title(0, 1, 5)
    state = at(barriers, 6 + TERM, 1, 2)
    assert [title.squad for title in state.titles] == [1, 1, 2, 2]
    # it returns: one ownership of the squad with two more docks expires and moves to it
    for number in range(7 + TERM, 7 + 2 * TERM):
        assert at(barriers, number, 0, 1, 2).titles[0] == Title(1, 5, 6 + TERM)
        assert barriers.state.titles[1].last == number
    assert at(barriers, 7 + 2 * TERM, 0, 1, 2).titles[0].squad == 0
    assert [title.epoch for title in state.titles] == [5, 2, 3, 6]  # higher than any before
    assert state.tallies[3] == 70  # where the job goes on


def test_a_squad_that_was_at_no_barrier_keeps_what_it_owns() -> None:
    barriers = Barriers(CONFIG)
    for number in range(1, 20):
        at(barriers, number, 1, 2)
    assert barriers.state.titles[0] == Title(0, 1, 0)


def test_robot_moves_unless_its_squad_is_present() -> None:
    barriers = Barriers(CONFIG)
    barriers.apply(1, pack(Plea(3, 1)))
    barriers.apply(1, pack(Plea(8, 1)))
    state = at(barriers, 4, 1, 2)
    assert state.members(0) == (0, 1, 2)
    assert state.members(1) == (3, 4, 5, 6, 7)


def test_separated_robots_move_one_at_a_time_if_their_squad_can_spare_them() -> None:
    barriers = Barriers(squad_config(squads=3, size=6))
    for robot in (3, 4, 8):
        barriers.apply(1, pack(Plea(robot, 2, apart=True)))
    assert at(barriers, 4, 0, 1, 2, tallies=(0,) * 5).members(2) == (3, 8, 12, 13, 14, 15, 16, 17)
    barriers.apply(1, pack(Plea(4, 2, apart=True)))
    assert at(barriers, 5, 0, 1, 2, tallies=(0,) * 5).members(0) == (0, 1, 2, 4, 5)  # three of them vote


@given(st.binary(max_size=40))
def test_malformed_commands_change_nothing(data: bytes) -> None:
    barriers, ledger = Barriers(CONFIG), ledger_of(CONFIG, 0)[0]
    before = barriers.snapshot(), ledger.snapshot()
    if data[:1] not in (b"\x92", b"\x93"):
        barriers.apply(1, data)
        ledger.apply(1, data)
    assert (barriers.snapshot(), ledger.snapshot()) == before


# a squad's log


def ledger_of(config: SquadConfig, squad: int) -> tuple[SquadLedger, Semaphores, Triggers]:
    assert config.log.permits is not None
    semaphores, triggers = Semaphores(config.log.permits.counts), Triggers(["job_0"])
    machines = {"permit": semaphores, "job": triggers}
    return SquadLedger(squad, config, semaphores, triggers, machines), semaphores, triggers


def test_a_squad_gives_no_permits_for_docks_of_others_and_does_none_of_their_jobs() -> None:
    ledger, semaphores, triggers = ledger_of(CONFIG, 1)
    permits, jobs = OwnPermits(semaphores, ledger), OwnJobs(triggers, ledger)
    for index, dock in enumerate(("dock_0", "dock_1", "nowhere"), start=1):
        permits.apply(index, pack_permit(Ask(dock, 4)))
    jobs.apply(4, pack_job(Begin("job_0", 5, 4)))
    assert [len(place.grants) for place in semaphores.places.values()] == [0, 1, 0]
    assert not triggers.jobs["job_0"].attempts


def test_acquired_dock_starts_empty_with_higher_tokens_and_a_job_resumes() -> None:
    ledger, semaphores, triggers = ledger_of(CONFIG, 1)
    state = ledger.state
    titles = (Title(1, 7, 9), *state.titles[1:3], Title(1, 8, 9))
    new = GlobalState(9, 8, state.squads, titles, (0, 0, 0, 70), (1, 2), b"")
    ledger.apply(1, pack_mark(Adopt(new)))
    OwnPermits(semaphores, ledger).apply(2, pack_permit(Ask("dock_0", 4)))
    OwnJobs(triggers, ledger).apply(3, pack_job(Begin("job_0", 80, 4)))
    (grant,) = semaphores.places["dock_0"].grants
    assert grant.token == 7 * EPOCH + 1
    assert triggers.jobs["job_0"].done == 70
    assert triggers.jobs["job_0"].attempts[0].token == 8 * EPOCH + 3
    ledger.apply(4, pack_mark(Adopt(state)))  # an older one
    assert ledger.state == new
    ledger.apply(5, pack_mark(Adopt(GlobalState(10, 9, state.squads, (Title(2, 9, 10), *titles[1:]), new.tallies))))
    assert not semaphores.places["dock_0"].grants
    assert not ledger.owns("dock_0")


def test_a_mark_vouches_for_the_state_of_all_machines_and_ends_the_first_title() -> None:
    ledger, semaphores, _ = ledger_of(CONFIG, 1)
    assert ledger.until("dock_1") is None
    OwnPermits(semaphores, ledger).apply(1, pack_permit(Ask("dock_1", 4)))
    ledger.apply(2, pack_mark(Mark(6)))
    assert (ledger.summary.number, ledger.summary.index, ledger.summary.tallies) == (6, 2, (0, 1, 0, 0))
    same, other, _ = ledger_of(CONFIG, 1)
    OwnPermits(other, same).apply(1, pack_permit(Ask("dock_1", 5)))
    same.apply(2, pack_mark(Mark(6)))
    assert same.summary.root != ledger.summary.root
    assert len(ledger.summary.root) == len(MerkleTree([b""]).root())
    assert ledger.until("dock_1") == (6 + TERM) * CONFIG.barrier
    ledger.apply(3, pack_mark(Mark(5)))
    assert ledger.summary.number == 6


# small files


def test_a_small_log_outlives_its_robot_and_an_altered_one_is_refused() -> None:
    disk, config = MemoryDisk(), members([0, 1, 2])
    log = SmallLog(disk, "root", config)
    log.begin(5)
    log.save(Ready(Vote(2, 1), None, False, 1, (Entry(2, COMMAND, b"x"),), [], [], []))
    again = SmallLog(disk, "root", members([7]))
    again.begin(6)
    saved = again.load()
    assert (saved.vote, saved.entries, saved.snapshot.config, saved.disk) == (
        Vote(2, 1),
        (Entry(2, COMMAND, b"x"),),
        config,
        5,
    )
    disk.files["root"] = disk.files["root"][:-1] + b"?"
    with pytest.raises(StorageError, match="root was altered or damaged; delete it"):
        SmallLog(disk, "root", config)
    del disk.files["root"]
    fresh = SmallLog(disk, "root", config)
    fresh.begin(7)
    assert fresh.load().disk == 7  # the new number shows the others that this robot lost its storage
