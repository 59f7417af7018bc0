"""The journal and the operators' tables never fill up, and orders survive a change of the roster."""

from __future__ import annotations

import json
import shutil
from dataclasses import replace
from pathlib import Path

import msgspec
import pytest
from systems.operators.desks import CONFIG
from systems.operators.test_robot_orders import ALICE, BOB, EVE, GOTO, PEOPLE, SWARM, Robot, said

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.folder_disk import FolderDisk, open_disk
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.renumbering import Renumbering
from swarm_consensus.agreement.requests import MOST as QUEUE
from swarm_consensus.cli import main
from swarm_consensus.motion.behaviour import Task
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.robot.disk import Disk, MemoryDisk
from swarm_consensus.scenario.identities import simulated_key
from swarm_consensus.systems.operators import roles
from swarm_consensus.systems.operators.audit_log import AuditLog, checkpoint_after, fault, read_segment
from swarm_consensus.systems.operators.commands import DAY, FULL, SHIPPED, STRANGERS, Commands, bring
from swarm_consensus.systems.operators.journal import chain_of
from swarm_consensus.systems.operators.merkle_journal import ORIGIN, JournalCheckpoint
from swarm_consensus.systems.operators.order_syntax import Behave, Fence, OrderValidator, fleet_of, order
from swarm_consensus.systems.operators.roles import Body, Grant, Revoke, Ruling, ruling_of, sign

KEY = PrivateKey(bytes([3]) * 32)
HALT, RESUME = order("halt"), order("resume")
WORLD = """
file_version: 1
name: desk
bounds_m: [[-6, -6], [6, 6]]
radio: {range_m: 8}
robots: [{name: a, vehicle: rover, position_m: [-2, 0]}, {name: b, vehicle: rover, position_m: [0, 0]}]
agreement: {}
security: {seal: identity}
operators: [{name: alice, role: administrator}]
duration_s: 9
"""


class Rulings:
    """The state machine, which retains 8 lines, as one robot feeds it."""

    def __init__(self, swarm: bytes = SWARM) -> None:
        self.machine = Commands(dict(PEOPLE), swarm, OrderValidator(CONFIG), most=8, count=3)
        self.swarm, self.index, self.fleet = swarm, 10, fleet_of(CONFIG)

    def give(self, body: Body, key: PrivateKey = ALICE, tick: int | None = None, number: int = 0) -> Ruling:
        self.index += 1
        request = sign(key, number or self.index, body, self.swarm)
        command = bring(1, 1000 + self.index if tick is None else tick, request, self.fleet)
        return ruling_of(self.machine.apply(self.index, command))

    def run(self, count: int, *logs: AuditLog) -> None:
        for _ in range(count):
            assert self.give(HALT).allowed
            for log in logs:
                log.keep(self.machine.lines, self.machine.before, lambda _: "gone_1")

    @property
    def tip(self) -> JournalCheckpoint:
        return self.machine.before.after(self.machine.lines)


def audit_log(shelf: MemoryStorage, disk: Disk) -> AuditLog:
    return AuditLog(shelf, KEY, SWARM, disk, span=4, kept=3)


def test_resume_and_revoke_work_after_a_flood_of_denied_requests_and_the_state_is_bounded() -> None:
    log, sizes = Rulings(), []
    log.give(HALT)
    for _ in range(2):
        assert not any(log.give(order("arm"), BOB).allowed for _ in range(150))
        sizes.append(len(log.machine.snapshot()))
    assert sizes[1] <= sizes[0] + 100  # only the 24 lines and cached rulings grow, by wider integers
    assert log.give(Revoke(BOB.public.raw)).allowed
    assert log.give(RESUME).allowed
    assert (log.machine.count, len(log.machine.lines)) == (303, 8)


def test_what_rulings_depend_on_outlives_the_lines_and_a_snapshot() -> None:
    log, other = Rulings(), Rulings()
    armed = log.give(order("arm"), tick=700).index
    log.give(HALT, tick=900)
    for _ in range(20):
        log.give(order("arm"), BOB)
    other.machine.restore(log.machine.snapshot())
    other.index = log.index
    for each in (log, other):
        assert each.machine.brought(armed) == 700
        assert "ordered 'halt' since" in each.give(RESUME, BOB, tick=800).why
    assert log.machine.snapshot() == other.machine.snapshot()


def test_a_snapshot_holds_few_lines_and_is_the_same_on_a_replica_that_restored_one() -> None:
    log, other = Rulings(), Rulings()
    log.machine, other.machine = Commands(dict(PEOPLE), SWARM), Commands(dict(PEOPLE), SWARM)
    log.run(50)
    other.machine.restore(log.machine.snapshot())
    other.index = log.index
    assert (len(log.machine.lines), len(other.machine.lines)) == (50, SHIPPED)
    for each in (log, other):
        each.run(3)
    assert (log.tip, log.machine.snapshot()) == (other.tip, other.machine.snapshot())


def test_revoking_its_author_ends_the_precedence_of_a_halt_from_the_future() -> None:
    log = Rulings()
    log.give(HALT, BOB, tick=10**9)
    assert not log.give(RESUME).allowed
    log.give(Revoke(BOB.public.raw))
    assert log.give(RESUME).allowed


def test_the_limit_on_lines_about_strangers_is_per_day() -> None:
    log = Rulings()
    for day in (0, 1):
        for _ in range(STRANGERS + 5):
            log.give(GOTO, EVE, tick=day * DAY * 20)
        assert log.machine.count == (day + 1) * STRANGERS


def test_the_tables_of_roles_are_bounded_and_a_forgotten_key_cannot_be_replayed(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(roles, "PEOPLE", 3)
    monkeypatch.setattr(roles, "FORMER", 2)
    log, keys = Rulings(), [PrivateKey(bytes([each]) * 32) for each in range(10, 20)]
    for number, key in enumerate(keys, 1):
        assert log.give(Grant(key.public.raw, "guest", "operator")).allowed
        assert "revoke one first" in log.give(Grant(EVE.public.raw, "eve", "viewer")).why
        assert log.give(HALT, key, number=number).allowed
        assert log.give(Revoke(key.public.raw)).allowed
    assert len(log.machine.roles.numbers) == 3  # alice and two revoked keys
    assert log.machine.snapshot().count(keys[4].public.raw) == 0
    log.give(Grant(keys[0].public.raw, "guest", "operator"))
    assert "used already" in log.give(HALT, keys[0], number=1).why


@pytest.mark.parametrize("flood", [GOTO, HALT])
def test_an_operator_who_floods_a_robot_is_revoked_promptly(flood: Body) -> None:
    """The log takes one command in five ticks from a queue that drops the excess, as `Requests` does."""
    robot, queue = Robot(), list[bytes]()
    revoke = said(Revoke(BOB.public.raw), ALICE)
    for tick in range(130):
        for number in range(6):
            robot.desk.take_request(said(flood, number=1 + 6 * tick + number), tick)
        if tick == 100:
            robot.desk.take_request(revoke, tick)
        queue = [*queue, *robot.desk.wanted(tick)[0]][:QUEUE]
        if queue and tick % 5 == 0:
            robot.apply(queue.pop(0))
        robot.desk.decide(tick)
    assert BOB.public.raw not in robot.desk.machine.roles.people


def test_the_disk_holds_a_bounded_chain_of_segments_across_restarts(tmp_path: Path) -> None:
    log, shelf, disk = Rulings(), MemoryStorage(members([0])), FolderDisk(tmp_path)
    for _ in range(10):
        log.run(3, audit_log(shelf, disk))
    chain = chain_of(shelf.journal(), tmp_path)
    assert len(list(tmp_path.iterdir())) == 3
    assert (chain.fault, chain.notes) == ("", ["rulings 1 to 16 are in segments that the robot has deleted"])
    assert list(chain.numbered()) == list(range(16, 30))
    assert not any(fault(segment, KEY.public, SWARM) for segment in chain.segments)
    assert checkpoint_after(shelf.journal()) == log.tip


class Failing(MemoryDisk):
    """A disk and a shelf on which write number `left` fails."""

    left = -1

    def __init__(self) -> None:
        super().__init__()
        self.storage = MemoryStorage(members([0]))
        self.journal = self.storage.journal

    def _count(self) -> None:
        self.left -= 1
        if self.left == 0:
            raise StorageError("the disk is full")

    def save(self, name: str, data: bytes) -> None:
        self._count()
        super().save(name, data)

    def append_journal(self, lines: list[bytes], anew: bool = False) -> None:
        self._count()
        self.storage.append_journal(lines, anew)


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("write", range(1, 9))
def test_a_failed_write_or_a_power_cut_during_a_rollover_loses_nothing(write: int, restarts: bool) -> None:
    log, disk = Rulings(), Failing()
    disk.left, minutes, failures = write, audit_log(disk, disk), 0
    for _ in range(8):
        log.run(1, minutes)
        failures += bool(minutes.stopped)
        minutes = audit_log(disk, disk) if restarts else minutes
    segments = [*map(read_segment, disk.files.values()), disk.journal()]
    assert (failures, len(segments)) == (1, 2)
    assert not any(fault(segment, KEY.public, SWARM) for segment in segments)
    assert checkpoint_after(segments[0]).count == 4
    assert checkpoint_after(segments[1]) == log.tip


@pytest.mark.parametrize("stored", [0, 2])
def test_a_robot_that_missed_more_than_the_log_retains_records_the_gap(stored: int, tmp_path: Path) -> None:
    log, shelf = Rulings(), MemoryStorage(members([0]))
    minutes = audit_log(shelf, FolderDisk(tmp_path))
    log.run(stored, minutes)
    log.run(19 - stored)
    log.run(1, minutes)
    chain = chain_of(shelf.journal(), tmp_path)
    assert chain.notes == [f"the robot was absent for rulings {stored + 1} to 12; other robots' journals have them"]
    assert (chain.fault, checkpoint_after(shelf.journal())) == ("", log.tip)


def test_rulings_that_a_recovered_log_has_lost_are_kept(tmp_path: Path) -> None:
    log, shelf = Rulings(), MemoryStorage(members([0]))
    minutes = audit_log(shelf, FolderDisk(tmp_path))
    log.run(1, minutes)
    copy = log.machine.snapshot()
    log.run(2, minutes)
    lost = log.machine.lines[-1]
    log.machine.restore(copy)
    log.run(1, minutes)
    chain = chain_of(shelf.journal(), tmp_path)
    assert lost in chain.lines
    assert "recovered" in chain.notes[0]
    assert list(chain.numbered().values()) == log.machine.lines


@pytest.mark.release
def test_verify_follows_the_segments_and_finds_a_missing_or_altered_one(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    def verify(folder: Path) -> tuple[int, str]:
        return main(["journal", "verify", *map(str, sorted(folder.glob("facts/*.sqlite")))]), capsys.readouterr().out

    robots, archive = tmp_path / "robots", tmp_path / "archive"
    shelves = {name: open_disk(robots / "facts", name, members([0, 1])) for name in "ab"}
    (robots / "world.yaml").write_text(WORLD)
    logs = [
        AuditLog(shelf, simulated_key(SWARM, "robot", name), SWARM, FolderDisk(robots / "facts" / name), 4, 2)
        for name, shelf in shelves.items()
    ]
    log = Rulings()
    for _ in range(3):
        log.run(7, *logs)
        shutil.copytree(robots, archive, dirs_exist_ok=True)
    for shelf in shelves.values():
        shelf.close()
    code, text = verify(robots)
    assert (code, text.count("rulings 1 to 12 are in segments that the robot has deleted")) == (0, 2)
    code, text = verify(archive)
    assert (code, "note" in text) == (0, False)
    assert main(["journal", str(archive)]) == 0
    assert capsys.readouterr().out.count("gone_1") == 21  # the proposer is in no roster any more
    for folder, place in ((robots, 0), (archive, 1)):
        segment = sorted((folder / "facts" / "a").iterdir())[place]
        lines = read_segment(segment.read_bytes())
        segment.write_bytes(msgspec.msgpack.encode(lines[:-2]))  # validly signed, but truncated
        code, text = verify(folder)
        assert (code, f"{segment} is unreadable or was altered" in text) == (1, True)
        segment.unlink()
        code, text = verify(folder)
        assert (code, f"{segment} is missing" in text) == (1, True)


def test_the_snapshot_and_journal_of_a_released_version_go_on(tmp_path: Path) -> None:
    """0.1.0 and 0.2.0 both wrote these bytes: resume by bob at tick 100, arm by alice at 200, halt by bob at 300."""
    stored = json.loads((Path(__file__).parent / "stored" / "released_journal.json").read_text())
    log, shelf = Rulings(b"rolls"), MemoryStorage(members([0]))
    log.machine.restore(bytes.fromhex(stored["snapshot"]))
    shelf.append_journal([*map(bytes.fromhex, stored["journal"])])
    assert (log.machine.standing["motion"].order, log.machine.brought(2)) == (HALT, 200)
    assert "ordered 'halt' since" in log.give(RESUME, tick=250).why
    log.run(9, AuditLog(shelf, KEY, b"rolls", FolderDisk(tmp_path), span=4))
    chain = chain_of(shelf.journal(), tmp_path)
    assert (chain.fault, chain.notes, len(chain.segments)) == ("", [], 4)
    assert not any(fault(segment, KEY.public, b"rolls") for segment in chain.segments)
    assert ORIGIN.after(chain.numbered().values()) == log.tip


def test_a_resume_that_a_released_version_denied_for_a_full_journal_stays_denied_in_a_replay() -> None:
    log = Rulings()
    log.machine.apply(1, bring(0, 1, sign(ALICE, 1, HALT, SWARM)))
    log.machine.restore(msgspec.msgpack.encode(_full(log.machine.snapshot())))
    assert "is full" in ruling_of(log.machine.apply(2, bring(0, 2, sign(ALICE, 2, RESUME, SWARM)))).why
    assert log.give(RESUME).allowed
    assert (log.machine.count, len(log.machine.lines)) == (FULL + 1, 8)


def _full(snapshot: bytes) -> list[object]:
    """Return a snapshot in the released format, with its only line repeated until the journal is full."""
    state = msgspec.msgpack.decode(snapshot)[:6]
    state[3] *= FULL
    return state


def test_orders_keep_their_robots_when_the_roster_is_edited() -> None:
    log = Rulings()
    for each in (order("halt", robots=[0, 2]), order("disarm", robots=[1]), order("behaviour", Behave("follow", 2))):
        assert log.give(each).allowed
    snapshot = log.machine.snapshot()
    log.machine.renumber(Renumbering(["a", "b", "c"], ["c", "new", "a"]))
    assert [set(log.machine.standing_of(robot)) - {"behaviour"} for robot in range(3)] == [
        {"motion"},
        set(),
        {"motion"},
    ]
    assert log.machine.standing["behaviour"].order == order("behaviour", Behave("follow", 0))
    assert log.machine.proposers == [None] * 3
    log.machine.restore(snapshot)
    assert log.machine.snapshot() == snapshot


def test_a_robot_follows_the_same_leader_after_a_restart_with_an_edited_roster() -> None:
    robot = Robot()
    robot.settle(order("behaviour", Behave("follow", 2)), BOB, 1)
    again = Robot(behind=True, disk=robot.run(ticks=10).disk)
    again.desk.machine.restore(robot.desk.machine.snapshot())
    again.desk.machine.renumber(Renumbering(["a", "b", "c"], ["a", "c", "b"]))
    assert again.run(ticks=10).desk.task(Task("coverage"), 0.0).leader == 1


def test_a_new_log_is_obeyed_although_its_entries_have_lower_numbers() -> None:
    robot = Robot()
    robot.index = 50
    robot.settle(RESUME, BOB, 1)
    again = Robot(behind=True, disk=robot.run(ticks=10).disk).run(ticks=10)
    again.settle(order("land"), BOB, 1)
    assert again.run(ticks=10).desk.lands


def test_a_halt_is_obeyed_although_the_same_entry_of_a_lost_log_was_a_resume() -> None:
    robot, other = Robot(), Robot()
    robot.settle(RESUME, BOB, 1)
    other.settle(HALT, BOB, 1)
    robot.run(ticks=10).desk.machine.restore(other.desk.machine.snapshot())
    assert robot.run(ticks=10).desk.halted == "halted by bob"


def test_replicas_rule_alike_whether_or_not_they_know_of_an_added_robot() -> None:
    grown = replace(CONFIG, roster=(*CONFIG.roster, replace(CONFIG.roster[0], radius=2.0)))
    small = order("fence", Fence([(-2.0, -2.0), (2.0, -2.0), (2.0, 2.0), (-2.0, 2.0)]))
    snapshots = set()
    for config in (CONFIG, grown):
        log = Rulings()
        log.machine = Commands(dict(PEOPLE), SWARM, OrderValidator(config), count=len(config.roster))
        assert [log.give(each).allowed for each in (order("halt", robots=[3]), small, HALT)] == [False, True, True]
        log.fleet = fleet_of(grown)
        assert [log.give(each).allowed for each in (order("land", robots=[3]), small)] == [True, False]
        assert set(log.machine.standing_of(3)) == {"fence", "motion"}
        snapshots.add(log.machine.snapshot())
    assert len(snapshots) == 1
