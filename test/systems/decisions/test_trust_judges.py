"""The evaluators of decisions and bundles, and the independent verification by ``swarm decisions``."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

import msgspec
import numpy as np
import pytest

from swarm_consensus.agreement.byzantine.messages import DecisionState, ProvenDecision
from swarm_consensus.agreement.byzantine.votes import Conflict, KeySigner, cast, digest_of
from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.folder_disk import FolderDisk
from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.network.gossip import FileChunk
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.robot.messages import Status
from swarm_consensus.scenario.identities import simulated_key
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.decisions.ballots import read_decisions
from swarm_consensus.systems.decisions.configuration import question_of
from swarm_consensus.systems.decisions.decisions import file_of
from swarm_consensus.systems.decisions.judge import DecisionsJudge
from swarm_consensus.systems.decisions.replicas import COMMIT, VotingRecord
from swarm_consensus.systems.decisions.status import Decided
from swarm_consensus.systems.files.configuration import data_of
from swarm_consensus.systems.files.distribution import digest_of as bundle_digest
from swarm_consensus.systems.files.judge import BundleJudge
from swarm_consensus.systems.files.status import BundleStatus

WORLD = """
file_version: 1
name: four
bounds_m: [[-9, -9], [9, 9]]
radio: {range_m: 18}
robots:
  - {name: a, vehicle: rover, position_m: [0, 0]}
  - {name: b, vehicle: rover, position_m: [1, 0]}
  - {name: c, vehicle: rover, position_m: [2, 0]}
  - {name: d, vehicle: rover, position_m: [3, 0]}
security: {seal: none}
"""
DECIDE = """
decisions: [{name: meeting, about: meeting_point, captured: [b], lures_m: [[3, 0], [-3, 0]]}]
expect: {decided_alike: true, met_within_m: 2.5, by_s: 5}
duration_s: 10
"""
CARRY = """
operators: [{name: ada, role: administrator}]
agreement: {}
bundle: {name: map, source: a, bytes: 900, signed_by: ada, corrupting: [b]}
expect: {active_by_s: 5}
duration_s: 10
"""


def record(time: float, status: Iterable[Status | None], alive: Iterable[bool] = (True,) * 4) -> TickRecord:
    class Truth:
        position = np.array([[0.0, 0, 0], [1.0, 0, 0], [2.0, 0, 0], [3.0, 0, 0]])

    living = np.array(list(alive))
    return TickRecord(
        tick=round(time * 20), time=time, truth=Truth(), odometry=(), command=np.zeros((4, 4)), alive=living,
        held=(), status=tuple(status), radio={},
    )  # type: ignore[arg-type]  # fmt: skip


def status(decided: Decided | None = None, cargo: BundleStatus | None = None, active: tuple[str, ...] = ()) -> Status:
    zero = np.zeros(3)
    decisions = () if decided is None else (decided,)
    return Status("moving", zero, zero, zero, (), (), active, 0, reports=(*decisions, cargo) if cargo else decisions)


class Watch:
    """An evaluator and the events that it reported."""

    def __init__(self, text: str) -> None:
        self.scenario = parse(WORLD + text, "four.yaml")
        self.told: list[str] = []
        kind = DecisionsJudge if self.scenario.decisions else BundleJudge
        robots = place(self.scenario, np.random.default_rng(0))
        self.judge = kind(self.scenario, robots, lambda time, what: self.told.append(what))

    def verdict(self) -> dict[str, tuple[bool, str]]:
        return {finding.name: (finding.held, finding.detail) for finding in self.judge.findings()}


# decisions


def decide(values: dict[float, str], liars: dict[str, tuple[str, ...]] | None = None, end: float = 10.0) -> Watch:
    """Let a, c and d report values from the given times on; the compromised b reports another value."""
    watch = Watch(DECIDE)
    for time in np.arange(0.0, end, 0.5).tolist():
        known = [value for since, value in values.items() if since <= time]
        each = dict.fromkeys("acd", known[-1] if known else "")
        said = [
            status(
                Decided("meeting", each.get(name, "-3.000 0.000"), 0, (liars or {}).get(name, ())), active=("near b",)
            )
            for name in "abcd"
        ]
        watch.judge.look(record(time, said))
    return watch


def test_only_honest_robots_must_agree_in_time() -> None:
    verdict = decide({2.0: "1.000 0.000"}).verdict()
    assert verdict["decided_alike"] == (True, "")
    assert verdict["met_within_m"][0]  # d at 3 m is 2 m away
    verdict = decide({2.0: "-1.000 0.000"}).verdict()
    assert verdict["met_within_m"] == (False, "d at 5.00 s, blocked by: near b")


def test_late_or_missing_decision_fails() -> None:
    held, detail = decide({6.0: "1.000 0.000"}).verdict()["decided_alike"]
    assert (held, detail) == (False, "not in time: a of 'meeting', c of 'meeting', d of 'meeting'")
    verdict = decide({}).verdict()
    assert not verdict["decided_alike"][0]
    assert verdict["met_within_m"] == (False, "no meeting point decided at 5.00 s")


def test_changed_or_conflicting_decision_fails() -> None:
    watch = decide({1.0: "1.000 0.000", 3.0: "2.000 0.000"})
    held, detail = watch.verdict()["decided_alike"]
    assert (held, detail) == (False, "at 3.00 s a has decided 2.000 0.000 in decision 'meeting'")
    watch = Watch(DECIDE)
    watch.judge.look(record(1.0, [status(Decided("meeting", value)) for value in ("1 0", "7 7", "1 0", "2 0")]))
    assert watch.verdict()["decided_alike"] == (False, "at 1.00 s d has decided 2 0 in decision 'meeting'")


def test_proofs_of_the_captured_are_told_and_a_proof_against_an_honest_one_fails_the_run() -> None:
    watch = decide({1.0: "1.000 0.000"}, {"a": ("b",), "d": ("b",)})
    assert watch.verdict()["decided_alike"][0]
    assert list(watch.judge.notes()) == ["b signed conflicting votes in decision 'meeting'; a, d keep the proof"]
    assert watch.judge.metrics()["proven_liars"] == "b"
    assert "a has proof that b signed two conflicting votes" in watch.told
    held, detail = decide({1.0: "1.000 0.000"}, {"a": ("c",)}).verdict()["decided_alike"]
    assert (held, detail) == (False, "at 0.00 s a accuses honest c of equivocation in decision 'meeting'")


def test_failed_robots_need_not_decide() -> None:
    watch = Watch(DECIDE)
    said = status(Decided("meeting", "1.000 0.000"))
    watch.judge.look(record(1.0, [said, said, said, None], (True, True, True, False)))
    assert watch.verdict()["decided_alike"][0]


def test_restarted_robot_must_learn_the_decision_again() -> None:
    said, nothing = status(Decided("meeting", "1.000 0.000")), status(Decided("meeting", ""))
    for last, held in ((nothing, False), (None, False), (said, True)):
        watch = Watch(DECIDE)
        watch.judge.look(record(1.0, [said] * 4))
        watch.judge.look(record(2.0, [said, said, said, None], (True, True, True, False)))
        watch.judge.look(record(9.0, [said, said, said, last]))
        assert watch.verdict()["decided_alike"] == (held, "" if held else "not in time: d of 'meeting'")


# bundles


def carry(*cargos: BundleStatus | None, at: float = 1.0) -> Watch:
    watch = Watch(CARRY)
    watch.judge.look(record(at, [status(cargo=cargo) for cargo in cargos]))
    return watch


def whole(**fields: object) -> BundleStatus:
    digest = bundle_digest(data_of(Watch(CARRY).scenario.bundle))  # type: ignore[arg-type]
    return msgspec.convert(
        {"name": "map", "number": 1, "chunks": 2, "of": 2, "digest": digest, "index": 9, **fields}, BundleStatus
    )


def test_identical_bundles_activated_at_one_index_pass() -> None:
    assert carry(*[whole()] * 4).verdict() == {"active_by_s": (True, "")}


@pytest.mark.parametrize(
    ("last", "detail"),
    [
        (whole(digest="00"), "at 1.00 s d holds altered bytes"),
        (whole(digest="", index=0), "not d"),
        (whole(index=0), "not d"),
        (None, "not d"),
        (whole(named=("c",)), "at 1.00 s d falsely accuses c"),
        (whole(index=10), ""),  # two entries
    ],
)
def test_altered_incomplete_or_inconsistent_bundles_fail(last: BundleStatus | None, detail: str) -> None:
    assert carry(whole(), whole(), whole(), last).verdict() == {"active_by_s": (False, detail)}


def test_too_late_is_not_held_and_a_robot_that_comes_back_must_have_it_again() -> None:
    assert carry(*[whole()] * 4, at=6.0).verdict() == {"active_by_s": (False, "not a, b, c, d")}
    watch = carry(*[whole()] * 4)
    full = [status(cargo=whole())] * 3
    watch.judge.look(record(2.0, [*full, None], (True, True, True, False)))
    assert watch.verdict()["active_by_s"][0]
    watch.judge.look(record(3.0, [*full, status(cargo=whole(digest="", chunks=1, index=0))]))
    assert watch.verdict()["active_by_s"] == (False, "not d")
    watch.judge.look(record(6.0, [*full, status(cargo=whole(resumed=1))]))  # after it was due: it was in time before
    assert watch.verdict()["active_by_s"][0]
    assert watch.judge.metrics()["bundle_resumed_chunks"] == {"d": 1}


def test_failed_robot_that_blocks_activation_is_named() -> None:
    watch = carry(*[whole(index=0)] * 3, None)
    watch.judge.look(record(2.0, [status(cargo=whole(index=0))] * 3 + [None], (True, True, True, False)))
    assert watch.verdict() == {"active_by_s": (False, "not a, b, c; blocked by d, which failed before receiving it")}


def test_detected_corrupting_relay_is_reported() -> None:
    watch = carry(whole(), whole(), whole(named=("b",)), whole(named=("b",)))
    assert watch.verdict()["active_by_s"][0]
    assert list(watch.judge.notes()) == ["b forwarded altered chunks of bundle 'map'; detected by c, d"]


# disks


def test_a_folder_keeps_what_a_disk_in_memory_keeps(tmp_path: Path) -> None:
    chunk = FileChunk(bytes(8), 3, b"data", (bytes(32),))
    for disk in (MemoryDisk(), FolderDisk(tmp_path / "a")):
        assert disk.load("x") is None
        disk.save("x", b"one")
        disk.save("x", b"two")
        disk.shelf("y").keep(chunk)
        assert disk.load("x") == b"two"
        assert list(disk.shelf("y").load()) == [chunk]
    assert sorted(path.name for path in (tmp_path / "a").iterdir()) == ["x", "y"]


def test_a_folder_that_can_not_be_used_is_reported(tmp_path: Path) -> None:
    (tmp_path / "a").write_text("a file")
    disk = FolderDisk(tmp_path / "a")
    with pytest.raises(StorageError, match="can't be written: "):
        disk.save("x", b"")
    with pytest.raises(StorageError, match="can't be made: "):
        disk.shelf("x")
    with pytest.raises(StorageError, match="can't be read: "):
        disk.load("x")


# swarm decisions


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    (tmp_path / "world.yaml").write_text(WORLD + DECIDE)
    return tmp_path


def keep(folder: Path, robot: str, ballot: VotingRecord) -> None:
    FolderDisk(folder / "facts" / robot).save(file_of("meeting"), msgspec.msgpack.encode(ballot))


def vote(folder: Path, name: str, kind: str, value: bytes, signer: str | None = None):  # type: ignore[no-untyped-def]
    scenario = parse(WORLD + DECIDE, "four.yaml")
    question = question_of(scenario, scenario.decisions[0])
    key = KeySigner(simulated_key(b"four", "robot", signer or name))
    return cast(key, kind, question.instance, 0, digest_of(value), "abcd".index(name))  # type: ignore[arg-type]


@pytest.mark.slow
def test_what_robots_keep_is_checked_anew_and_what_proves_nothing_is_told(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    votes = tuple(vote(folder, name, "commit", COMMIT) for name in "abc")
    lie = Conflict(vote(folder, "b", "propose", b"1"), vote(folder, "b", "propose", b"2"))
    keep(folder, "a", VotingRecord(DecisionState(decision=ProvenDecision(COMMIT, votes)), (lie,)))
    keep(folder, "c", VotingRecord(DecisionState(view=2)))
    rows = read_decisions(folder)
    assert [(row.robot, row.sound) for row in rows] == [("a", True), ("a", True), ("c", True)]
    assert rows[0].what == "decided commit in view 0, signed by a, b, c"
    assert rows[1].what.startswith("b signed two propose votes in view 0, for ")
    assert rows[2].what == "nothing decided, in view 2"
    assert main(["decisions", str(folder)]) == 0
    # a compromised robot can store anything: a repeated vote as a quorum, and a forged equivocation of b
    forged = Conflict(vote(folder, "b", "propose", b"1"), vote(folder, "b", "propose", b"2", signer="d"))
    keep(folder, "d", VotingRecord(DecisionState(decision=ProvenDecision(COMMIT, votes[:1] * 3)), (forged,)))
    assert [row.sound for row in read_decisions(folder) if row.robot == "d"] == [False, False]
    assert main(["decisions", str(folder)]) == 1
    assert capsys.readouterr().out.count("PROVES NOTHING") == 2


def test_what_is_no_run_with_decisions_is_reported(folder: Path, tmp_path: Path) -> None:
    with pytest.raises(InputError, match=r"no run folder, world.yaml is missing"):
        read_decisions(tmp_path / "nowhere")
    (folder / "world.yaml").write_text(WORLD + "duration_s: 10\n")
    with pytest.raises(InputError, match="the robots of this run decided nothing"):
        read_decisions(folder)
    (folder / "world.yaml").write_text(WORLD + DECIDE)
    FolderDisk(folder / "facts" / "a").save(file_of("meeting"), b"nonsense")
    with pytest.raises(StorageError, match=r"a/decision_meeting: the file of a decision is corrupt"):
        read_decisions(folder)
