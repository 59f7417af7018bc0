"""`Member` with its thread, a disk and UDP on loopback. About 10 s, mostly waiting for elections."""

from __future__ import annotations

import gzip
import socket
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any

import pytest

from swarm_consensus.agreement.errors import AgreementError, StorageError
from swarm_consensus.agreement.lines import KEPT, ROLLED
from swarm_consensus.agreement.member import member as module
from swarm_consensus.agreement.member.member import Checkpoint, Member, RolledOverError
from swarm_consensus.agreement.member.udp import Udp
from swarm_consensus.agreement.raft.messages import Ready
from swarm_consensus.agreement.storage import Storage
from swarm_consensus.errors import InputError
from swarm_consensus.network.key_files import new_key

NAMES = ("digger", "hauler", "scout")
PATIENCE_S = 60.0  # for what takes a second or two
OLD = Path(__file__).parents[2] / "data" / "member_0_2_0"
Start = Callable[..., list[Member]]


@pytest.fixture
def start(tmp_path: Path) -> Iterator[Start]:
    """Return a function that starts the named members, or all `peers`, with keys."""
    addresses = {}
    with ExitStack() as reserved:
        for name in ("alpha", "mapper", *NAMES):
            free = reserved.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
            free.bind(("127.0.0.1", 0))
            addresses[name] = free.getsockname()
            new_key(tmp_path / "keys", name)
    with ExitStack() as stack:

        def started(*names: str, peers: tuple[str, ...] = NAMES, **options: Any) -> list[Member]:
            options = {"keys": tmp_path / "keys", "folder": tmp_path, **options}
            return [
                stack.enter_context(Member(each, peers, Udp(each, addresses), **options)) for each in names or peers
            ]

        yield started


def close(*members: Member) -> None:
    for member in members:
        member.close()


def turn_of(member: Member) -> int:
    with member.lock("dock", PATIENCE_S) as turn:
        return turn.token


@pytest.mark.parametrize(
    ("call", "sentence"),
    [
        (lambda me: me.lock("x" * 700).__enter__(), "has 700 bytes, must have at most 600"),
        (lambda me: me.take("é" * 301), "has 602 bytes, must have at most 600"),
        (lambda me: me.give_back(7), "name of type int, must be str"),
        (lambda me: me.take("\ud800"), "invalid character at position 0"),
        (lambda me: me.log.append("x" * 837), "837 bytes, must be at most 836"),
        (lambda me: me.log.append(None), "type NoneType, must be str or bytes"),
        (lambda me: me.log.read(-1), "after is -1, must be at least 0"),
    ],
)
def test_bad_argument_is_refused(start: Start, call: Callable[[Member], object], sentence: str) -> None:
    with pytest.raises(AgreementError, match=sentence):
        call(*start("scout"))


def test_overlong_name_of_a_peer_is_refused(start: Start) -> None:
    with pytest.raises(InputError, match="must be at most 64 bytes"):
        start("scout", peers=("scout", "x" * 65))


def test_timeouts_name_the_silent_members_and_the_fate_of_the_line(start: Start) -> None:
    (scout,) = start("scout")
    why = r"no quorum is responding \(no message from 'digger', 'hauler'\)"
    with pytest.raises(TimeoutError, match=f"the line was not appended: {why}"):
        scout.log.append("lost", 0)
    with pytest.raises(TimeoutError, match=why), scout.lock("dock", 0):
        pass
    scout.close()
    with pytest.raises(AgreementError, match="this member was closed"):
        scout.log.append("late")


def test_failing_transport_is_reported_to_callers(tmp_path: Path) -> None:
    class Unplugged:
        send = close = staticmethod(lambda *_: None)

        def receive(self) -> list[bytes]:
            raise OSError("unplugged")

    with (
        Member("scout", NAMES, Unplugged(), tmp_path, unauthenticated=True) as scout,
        pytest.raises(AgreementError, match="unplugged"),
    ):
        scout.log.append("x", PATIENCE_S)


@pytest.mark.slow
def test_locks_and_lines_need_no_tick(start: Start, monkeypatch: pytest.MonkeyPatch) -> None:
    members = start()
    for member in members:
        turn_of(member)
        member.log.append("x" * 836, PATIENCE_S)
    for member in members:
        monkeypatch.setattr(member, "_now", lambda now=member._now() + 1: now)  # noqa: B008
    monkeypatch.setattr(module, "RATE", 1e-6)  # only an event can wake a member
    tokens = [turn_of(member) for member in members * 10]
    assert tokens == sorted(set(tokens))
    assert [member.log.append("y", PATIENCE_S) for member in members * 10] == list(range(4, 34))
    with members[0].lock("x" * 600, PATIENCE_S), members[0].lock("dock", PATIENCE_S):
        members[1].log.append("applied after the grant", PATIENCE_S)
        with pytest.raises(TimeoutError, match="it is held by 'digger'"), members[1].lock("dock", 0):
            pass
        with pytest.raises(TimeoutError, match="another thread of this member"), members[0].lock("dock", 0):
            pass


@pytest.mark.release
def test_threads_share_syncs_and_the_log_rolls_over(
    start: Start, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    members, syncs, save = start(), [], Storage.save
    monkeypatch.setattr(Storage, "save", lambda disk, ready: (syncs.append(1), save(disk, ready)))
    threads, each = 50, (KEPT + ROLLED) // 50

    def write(thread: int) -> list[int]:
        return [members[thread % 2].log.append(f"{thread} {count}", PATIENCE_S) for count in range(each)]

    with ThreadPoolExecutor(threads) as pool:
        numbers = list(pool.map(write, range(threads)))
    assert all(mine == sorted(mine) for mine in numbers)
    assert len(syncs) < 3 * threads * each / 2  # without batching, each of the 3 members syncs each line
    by_number = {n: (NAMES[t % 2], f"{t} {c}".encode()) for t, mine in enumerate(numbers) for c, n in enumerate(mine)}
    archive = [by_number[number] for number in range(1, KEPT + ROLLED + 1)]
    members[2].close()
    (scout,) = start("scout", folder=tmp_path / "new disk")
    assert scout.log.append("one more", PATIENCE_S) == len(archive) + 1
    assert scout.log.tail() == (Checkpoint().after(archive[:ROLLED]), [*archive[ROLLED:], ("scout", b"one more")])
    with pytest.raises(RolledOverError, match=f"lines 1 to {ROLLED} have rolled over"):
        list(scout.log)


@pytest.mark.slow
@pytest.mark.release
def test_member_with_a_full_disk_says_so_and_the_others_go_on(start: Start, monkeypatch: pytest.MonkeyPatch) -> None:
    members = start()
    members[0].log.append("before", PATIENCE_S)
    members.insert(0, members.pop(NAMES.index(members[0].leader or "digger")))

    def fail(_: Ready) -> None:
        raise StorageError("the disk is full")

    monkeypatch.setattr(members[0]._core._storage, "save", fail)
    with pytest.raises(StorageError, match="the disk is full"):
        members[0].log.append("perhaps", PATIENCE_S)
    members[1].log.append("after", PATIENCE_S)
    assert [line for _, line in members[1].log if line != b"perhaps"] == [b"before", b"after"]


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("peers", [NAMES, ("alpha", *NAMES), NAMES[1:]], ids=["same", "added", "removed"])
def test_folders_of_version_0_2_keep_their_lines_and_tokens(
    start: Start, tmp_path: Path, peers: tuple[str, ...]
) -> None:
    """The folders hold 90 lines of each member, which name their author, and tokens up to 9."""
    for name in NAMES:
        (tmp_path / f"{name}.sqlite").write_bytes(gzip.decompress((OLD / f"{name}.sqlite.gz").read_bytes()))
    members = start()
    assert members[0].log.append("digger 90", PATIENCE_S) == 271
    assert (token := turn_of(members[0])) > 9
    if peers != NAMES:
        close(*members)
        members = start(peers=peers)
    for number, (name, member) in enumerate(zip(peers, members, strict=True), 272):
        assert member.log.append(f"{name} last", PATIENCE_S) == number
        assert [author for author, line in member.log if line.startswith(author.encode())][number - 1 :] == [name]
    assert turn_of(members[0]) > token


def test_member_that_others_can_reach_needs_keys(tmp_path: Path) -> None:
    class Radio:
        send = close = staticmethod(lambda *_: None)
        receive = list

    with pytest.raises(InputError, match=r"has no keys.* 'swarm keys new scout'.* unauthenticated=True"):
        Member("scout", NAMES, Radio(), tmp_path)
    assert not any(tmp_path.iterdir())


@pytest.mark.parametrize(("host", "is_loopback"), [("127.0.0.1", True), ("localhost", True), ("", False)])
def test_only_a_loopback_address_counts_as_unreachable(host: str, is_loopback: bool) -> None:
    with closing(Udp("scout", {"scout": (host, 0)})) as transport:
        assert transport.is_loopback == is_loopback
