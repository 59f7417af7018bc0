"""Bundle distribution on robots: byte budget, verification, resumption and atomic activation. About 4 s."""

from __future__ import annotations

from collections.abc import Callable

import msgspec
import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec import Raw

from swarm_consensus.agreement import activation
from swarm_consensus.agreement.activation import Activations
from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.renumbering import Renumbering
from swarm_consensus.network.frame import Frame as AirFrame
from swarm_consensus.network.frame import Note, messages_of, packed
from swarm_consensus.network.gossip import FileChunk, FileOffer, Pace, Transfer, pack, unpack
from swarm_consensus.network.keys import PrivateKey, PublicKey
from swarm_consensus.network.manifest import Manifest, sign
from swarm_consensus.network.outbox import OUTBOX
from swarm_consensus.robot.disk import MemoryChunks, MemoryDisk
from swarm_consensus.safety.ledger import Ledger, Seat, Stage
from swarm_consensus.systems.files.distribution import TOPIC, Corrupter, FileConfig, FileDistribution, digest_of

KEY = PrivateKey(bytes(range(32)))
OTHER = PrivateKey(bytes(32))
DATA = np.random.default_rng(3).bytes(6000)
MANIFEST = sign("map", 1, DATA, KEY, 256)
NAMES = [f"r{number}" for number in range(12)]
PACE = Pace(window=8, patience=60, offer=20)
RATE, BUDGET = 20, 8000


class Convoy:
    """Robots in a line, linked up to `reach` positions apart, with a list as their log."""

    def __init__(
        self,
        count: int = 4,
        reach: int = 1,
        loss: float = 0.0,
        seed: int = 0,
        room: int = 900,
        kinds: dict[int, Callable[..., Transfer]] | None = None,
        budget: int = BUDGET,
    ) -> None:
        self.count, self.reach, self.loss, self.room, self.budget = count, reach, loss, room, budget
        self.kinds = kinds or {}
        self.rng = np.random.default_rng(seed)
        self.disks = [MemoryDisk() for _ in range(count)]
        self.machines = [Activations(lambda: (KEY.public,)) for _ in range(count)]
        self.fleet = Ledger([Seat()] * count)
        self.log: list[bytes] = []
        self.off: set[int] = set()
        self.tick = 0
        self.robots = [self.make(robot) for robot in range(count)]
        self.said: list[tuple[Raw, ...]] = [()] * count
        self.largest = 0

    def make(self, robot: int) -> FileDistribution:
        source = (MANIFEST, DATA) if robot == 0 else (None, None)
        orders = FileConfig(PACE, self.budget, *source, self.kinds.get(robot, Transfer))
        machine = self.machines[robot]
        return FileDistribution(robot, self.fleet, orders, RATE, self.disks[robot], machine, self.ask)

    def ask(self, command: bytes) -> bool:
        """Commit a command at once on all robots."""
        self.log.append(command)
        for machine in self.machines:
            machine.apply(len(self.log), command)
        return True

    def step(self, ticks: int = 1) -> None:
        for _ in range(ticks):
            self.tick += 1
            before, self.said = self.said, [()] * self.count
            for i, robot in enumerate(self.robots):
                if i in self.off:
                    continue
                for j in range(self.count):
                    if j != i and abs(i - j) <= self.reach and j not in self.off and self.rng.random() >= self.loss:
                        for note in notes(before[j]):
                            robot.take_note(j, note)
                robot.act(self.tick)
                self.said[i] = robot.take(self.room)
                self.largest = max(self.largest, sum(map(len, self.said[i])))

    def run(self, most: int = 2000) -> Convoy:
        while not all(self.index(i) for i in range(self.count) if i not in self.off):
            self.step()
            assert self.tick < most, [self.robots[i].status(NAMES) for i in range(self.count)]
        return self

    def index(self, robot: int) -> int:
        """Return the log index at which a robot activated the bundle, or 0."""
        status = self.robots[robot].status(NAMES)
        return status.index if status and status.digest else 0

    def digests(self) -> set[str]:
        return {status.digest for robot in self.robots if (status := robot.status(NAMES))}

    def named(self) -> dict[str, list[int]]:
        found: dict[str, list[int]] = {}
        for number, robot in enumerate(self.robots):
            status = robot.status(NAMES)
            for name in status.named if status else ():
                found.setdefault(name, []).append(number)
        return found


def notes(said: tuple[Raw, ...]) -> list[Note]:
    frame = AirFrame(1, 1, 1, (0.0, 0.0, 0.0), (0.0, 0.0, 0.0), b"", False, messages=said)
    return [message for message in messages_of(frame) if isinstance(message, Note)]


def offered(manifest: Manifest, upto: int = 24) -> Note:
    return Note(TOPIC, Raw(pack(FileOffer(manifest, upto))))


@pytest.mark.parametrize("seed", range(3))
def test_all_robots_activate_identical_bytes_at_one_index(seed: int) -> None:
    convoy = Convoy(loss=0.1, seed=seed).run()
    assert convoy.digests() == {digest_of(DATA)}
    assert len({convoy.index(robot) for robot in range(4)}) == 1
    assert convoy.named() == {}
    # activation happens at the entry in which the last robot reports completion
    assert convoy.index(0) == 1 + 4


@pytest.mark.parametrize("how", ["leaves", "is removed"])
def test_a_robot_that_is_gone_is_not_awaited(how: str) -> None:
    convoy = Convoy()
    convoy.off = {3}
    convoy.step(300)
    assert convoy.machines[0].coming["map"].missing == (3,)
    if how == "leaves":
        convoy.fleet.change(3, Stage.LEFT, 1)
    else:
        for machine in convoy.machines:
            machine.renumber(Renumbering(NAMES[:4], NAMES[:3]))
    assert convoy.run(500).index(0)


def test_no_robot_activates_while_one_lacks_the_bundle() -> None:
    convoy = Convoy()
    convoy.off = {3}
    convoy.step(400)
    assert [convoy.index(robot) for robot in range(3)] == [0, 0, 0]
    assert [robot.status(NAMES).digest for robot in convoy.robots[:3]] == [digest_of(DATA)] * 3  # type: ignore[union-attr]


@pytest.mark.release
@settings(max_examples=10, deadline=None)
@given(st.integers(600, 20_000), st.integers(300, 1200), st.integers(0, 99))
def test_no_robot_exceeds_its_byte_budget_or_frame_space(budget: int, room: int, seed: int) -> None:
    convoy = Convoy(budget=budget, room=room, loss=0.2, seed=seed)
    convoy.step(300)
    assert convoy.largest <= room
    for robot in convoy.robots:
        assert robot.sent <= budget * convoy.tick / RATE
        assert len(robot._outbox._waiting) <= OUTBOX


def test_a_robot_that_comes_back_goes_on_with_what_is_on_its_disk() -> None:
    convoy = Convoy(loss=0.1)
    while not (status := convoy.robots[2].status(NAMES)) or status.chunks < 12:
        convoy.step()
    kept = status.chunks
    convoy.off = {2}
    convoy.step(50)
    convoy.off = set()
    convoy.robots[2] = convoy.make(2)
    convoy.run()
    status = convoy.robots[2].status(NAMES)
    assert status
    assert status.resumed == kept
    assert status.digest == digest_of(DATA)


def test_what_was_altered_on_the_disk_is_fetched_again() -> None:
    convoy = Convoy().run()
    (shelf,) = convoy.disks[3].shelves.values()
    assert isinstance(shelf, MemoryChunks)
    shelf.chunks[5] = msgspec.structs.replace(shelf.chunks[5], data=bytes(256))
    convoy.robots[3] = convoy.make(3)
    convoy.step(30)
    status = convoy.robots[3].status(NAMES)
    assert status
    assert status.resumed < 24
    convoy.run()
    assert convoy.digests() == {digest_of(DATA)}


# liars


@pytest.mark.parametrize("seed", range(3))
def test_a_corrupting_relay_is_named_and_routed_round(seed: int) -> None:
    convoy = Convoy(6, reach=2, loss=0.1, seed=seed, kinds={1: Corrupter}).run()
    assert convoy.digests() == {digest_of(DATA)}
    assert list(convoy.named()) == ["r1"]


class Believing(Transfer):
    """Mutant: accepts any chunk."""

    def _on_chunk(self, peer: int, chunk: FileChunk) -> None:
        if chunk.index not in self._chunks and chunk.index < self.manifest.chunks:
            self._take(chunk)

    def tick(self, serves: bool = True) -> list:  # type: ignore[type-arg]
        self._nodes.path = lambda index, depth: ()  # type: ignore[method-assign]
        return super().tick(serves)


def test_robots_that_do_not_check_hold_altered_bytes() -> None:
    kinds: dict[int, Callable[..., Transfer]] = dict.fromkeys(range(2, 6), Believing)
    convoy = Convoy(6, reach=2, kinds={**kinds, 1: Corrupter})
    convoy.step(600)
    assert len(convoy.digests()) > 1


REFUSED = [
    (msgspec.structs.replace(MANIFEST, signature=b""), "its root is not signed"),
    (msgspec.structs.replace(MANIFEST, size=5999), "the signature does not fit; something was altered"),
    (msgspec.structs.replace(MANIFEST, size=10**9), "has 1000000000 bytes, must be from 1 to 10000000"),
    (msgspec.structs.replace(MANIFEST, chunk=0), "chunks of 0 bytes, must be from 1 to 768"),
    (msgspec.structs.replace(MANIFEST, root=bytes(32)), "the signature does not fit; something was altered"),
    (sign("map", 2, DATA, OTHER, 256), "signed by a key that is no commander's"),
]


@pytest.mark.parametrize(("manifest", "words"), REFUSED, ids=[words for _, words in REFUSED])
def test_invalid_manifest_is_rejected_with_a_reason(manifest: Manifest, words: str) -> None:
    convoy = Convoy()
    robot = convoy.robots[2]
    robot.take_note(1, offered(manifest))
    assert robot.status(NAMES) is None
    assert words in "; ".join(robot.refusals.values())
    assert words in msgspec.msgpack.decode(
        convoy.machines[0].apply(1, activation.pack(activation.Announce(manifest, (0,))))
    )
    assert convoy.run().digests() == {digest_of(DATA)}  # the true one all the same


def test_what_was_refused_is_reported_to_the_log_once_and_seldom() -> None:
    convoy = Convoy()
    robot = convoy.robots[2]
    for manifest, _ in REFUSED[:3] * 2:
        robot.take_note(1, offered(manifest))
    reported = []
    for tick in range(1, 100 * RATE):
        before = len(convoy.log)
        robot.act(tick)
        reported += [(tick, command) for command in convoy.log[before:]]
    expected = [activation.pack(activation.Announce(REFUSED[n][0], (), 2, 1 + n * 30 * RATE)) for n in range(3)]
    assert [command for _, command in reported] == expected
    assert [tick for tick, _ in reported] == [1, 1 + 30 * RATE, 1 + 60 * RATE]


def test_a_flood_of_false_offers_fills_no_memory_and_does_not_keep_out_the_true_one() -> None:
    convoy = Convoy()
    for number in range(200):
        convoy.robots[2].take_note(1, offered(msgspec.structs.replace(MANIFEST, root=number.to_bytes(32, "big"))))
    assert len(convoy.robots[2].refusals) <= 64
    assert convoy.run().digests() == {digest_of(DATA)}


def test_a_newer_bundle_takes_the_place_of_an_older_one_and_never_the_other_way_round() -> None:
    robot = Convoy().robots[2]
    newer = sign("map", 2, DATA[::-1], KEY, 256)
    for manifest in (MANIFEST, newer, MANIFEST, sign("plan", 9, DATA, KEY, 256)):
        robot.take_note(1, offered(manifest))
    status = robot.status(NAMES)
    assert status
    assert (status.name, status.number) == ("map", 2)


def test_a_bundle_is_taken_up_once_the_log_knows_its_commander() -> None:
    convoy, known = Convoy(), list[PublicKey]()
    for machine in convoy.machines:
        machine.commanders = lambda: known
    convoy.robots = [convoy.make(robot) for robot in range(convoy.count)]
    convoy.step(60)
    assert {robot.status(NAMES) for robot in convoy.robots} == {None}
    known.append(KEY.public)
    assert convoy.run().digests() == {digest_of(DATA)}


@pytest.mark.release
@given(st.binary(max_size=100))
def test_no_bytes_make_a_robot_raise(words: bytes) -> None:
    robot = Convoy().robots[0]
    robot.take_note(1, Note(TOPIC, Raw(words)))
    robot.act(1)
    robot.take(900)


class Full(MemoryDisk):
    """A disk that rejects every write."""

    def shelf(self, name: str) -> MemoryChunks:
        raise StorageError("the disk is full")


def test_a_robot_whose_disk_refuses_takes_nothing_and_says_why() -> None:
    convoy = Convoy()
    convoy.disks[2] = Full()
    convoy.robots[2] = convoy.make(2)
    convoy.step(60)
    assert convoy.robots[2].status(NAMES) is None
    assert set(convoy.robots[2].refusals.values()) == {"the disk is full"}


def test_a_chunk_waits_for_room_and_requests_pass_it() -> None:
    """Small messages are sent even if a chunk does not fit into the frame."""
    convoy = Convoy(2, room=250)
    convoy.step(100)
    assert convoy.robots[0].status(NAMES).chunks == 24  # type: ignore[union-attr]
    said = {type(unpack(bytes(note.words))) for step in range(60) for note in _said(convoy)}
    assert FileChunk not in said
    assert FileOffer in said
    assert packed(offered(MANIFEST))


def _said(convoy: Convoy) -> list[Note]:
    convoy.step()
    return [note for said in convoy.said for note in notes(said)]
