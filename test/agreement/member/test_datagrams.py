"""Versions, authentication and replay protection of the datagrams between members."""

from __future__ import annotations

import shutil
from pathlib import Path

import msgspec
import pytest

from swarm_consensus.agreement.member.datagrams import WINDOW, MemberWire
from swarm_consensus.agreement.raft.messages import Chunk, VoteRequest
from swarm_consensus.agreement.raft.settings import LARGEST_MESSAGE
from swarm_consensus.network.key_files import new_key
from swarm_consensus.network.keys import KeyFault

PEERS = ("ada", "bea", "cid")
ADA, BEA, CID = range(3)


@pytest.fixture(scope="module")
def keys(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("keys")
    for name in PEERS:
        new_key(folder, name)
    return folder


class End:
    """One member's wire, and what it has sent."""

    def __init__(self, own: int, keys: Path | None, group: str = "", peers: tuple[str, ...] = PEERS) -> None:
        self.own = own
        self.sent: list[tuple[str, bytes]] = []
        self.wire = MemberWire(peers[own], peers, group, keys, lambda to, data: self.sent.append((to, data)))

    def wrap(self, to: int, payload: bytes = b"hello") -> bytes:
        self.wire.send(to, payload)
        return self.sent.pop()[1]

    def read(self, data: bytes) -> bytes | None:
        datagram = self.wire.read(data)
        return datagram and datagram.payload

    def meet(self, other: End) -> list[bytes]:
        """Start beside a running member, and return the datagrams that it sent."""
        self.wire.greet()
        recorded = []
        while self.sent or other.sent:
            for sender, receiver in ((self, other), (other, self)):
                sent, sender.sent = sender.sent, []
                for data in (data for to, data in sent if to == PEERS[receiver.own]):
                    assert receiver.read(data) is None
                    recorded += [data] * (sender is other)
        return recorded


@pytest.fixture(autouse=True)
def _clock(monkeypatch: pytest.MonkeyPatch) -> None:
    """Advance a second at each reading, so that the rate limit of notices never applies."""
    seconds = iter(range(10**9, 2 * 10**9))
    monkeypatch.setattr(
        "swarm_consensus.agreement.member.datagrams.time", type("Clock", (), {"time": seconds.__next__})
    )


def pair(keys: Path) -> tuple[End, End]:
    ada, bea = End(ADA, keys), End(BEA, keys)
    ada.meet(bea)
    return ada, bea


@pytest.mark.parametrize(
    ("data", "why"),
    [
        (b"", "not from a member"),
        (b"\xc1", "not from a member"),
        (msgspec.msgpack.encode(VoteRequest(1, ADA, BEA, 0, 0, True, False)), "version 0.2.0; update it"),
        (b"\xc1\x03" + bytes(30), "of format 3, must be 2"),
        (End(ADA, None, "other").wrap(BEA), "other peers or another group"),
        (End(ADA, None, peers=("ada", "bea")).wrap(BEA), "other peers or another group"),
        (End(BEA, None).wrap(ADA), "its own name"),
    ],
    ids=["empty", "short", "old", "newer", "group", "peers", "own"],
)
def test_foreign_datagram_is_counted_and_explained_once(
    data: bytes, why: str, caplog: pytest.LogCaptureFixture
) -> None:
    bea = End(BEA, None)
    assert bea.read(data) is bea.read(data) is None
    ((text, count),) = bea.wire.refused.items()
    assert why in text
    assert count == 2
    assert caplog.messages == [f"member 'bea' refuses {text}"]


def test_members_with_and_without_keys_refuse_each_other(keys: Path) -> None:
    sealed, plain = End(ADA, keys), End(BEA, None)
    assert End(CID, None).read(plain.wrap(CID)) == b"hello"
    assert sealed.read(plain.wrap(ADA)) is plain.read(sealed.wrap(BEA)) is None
    assert "'bea', which has no keys" in next(iter(sealed.wire.refused))
    assert "'ada', which has keys" in next(iter(plain.wire.refused))


def test_any_altered_or_truncated_datagram_is_refused(keys: Path) -> None:
    ada, bea = pair(keys)
    data = ada.wrap(BEA)
    for position in range(len(data)):
        assert bea.read(data[:position]) is None
        for bit in range(8):
            assert bea.read(data[:position] + bytes([data[position] ^ 1 << bit]) + data[position + 1 :]) is None
    assert bea.sent == []
    assert bea.read(data) == b"hello"


def test_datagram_is_bound_to_its_receiver_and_its_group(keys: Path) -> None:
    ada, bea = pair(keys)
    other = End(ADA, keys, "other").wrap(BEA)
    assert bea.read(ada.wrap(CID)) is bea.read(other[:4] + ada.wrap(BEA)[4:8] + other[8:]) is None
    assert [count for text, count in bea.wire.refused.items() if "wrong MAC" in text] == [2]


def test_each_datagram_is_accepted_once_in_any_order_within_the_window(keys: Path) -> None:
    ada, bea = pair(keys)
    late, *sent = (ada.wrap(BEA) for _ in range(WINDOW + 1))
    assert all(bea.read(data) for data in reversed(sent))
    assert not any(bea.read(data) for data in (late, *sent))


def test_recordings_are_worthless_after_either_side_restarts(keys: Path) -> None:
    ada, bea = End(ADA, keys), End(BEA, keys)
    to_ada, to_bea = ada.meet(bea), []
    for restarted in (BEA, ADA, BEA, ADA):
        to_bea.append(ada.wrap(BEA))
        to_ada.append(bea.wrap(ADA))
        assert bea.read(to_bea[-1]) == ada.read(to_ada[-1]) == b"hello"
        if restarted == ADA:
            to_ada += (ada := End(ADA, keys)).meet(bea)
        else:
            to_bea += (bea := End(BEA, keys)).meet(ada)
        assert not any([*map(ada.read, to_ada), *map(bea.read, to_bea)])
    assert bea.read(ada.wrap(BEA)) == ada.read(bea.wrap(ADA)) == b"hello"


def test_expired_missing_and_mismatched_keys_are_explained(keys: Path, tmp_path: Path) -> None:
    new_key(tmp_path, "ada", expires=5)
    new_key(tmp_path, "bea")
    with pytest.raises(KeyFault, match=r"cid\.pub: does not exist; copy it from cid"):
        End(ADA, tmp_path)
    shutil.copy(keys / "cid.pub", tmp_path)
    _, bea = pair(tmp_path)
    assert "'ada', whose key has expired" in next(iter(bea.wire.refused))
    shutil.copy(keys / "ada.pub", tmp_path)
    with pytest.raises(KeyFault, match=r"ada\.pub does not belong to ada\.key"):
        End(ADA, tmp_path)


def test_largest_message_fits_the_transports_limit(keys: Path) -> None:
    large = 2**32 - 1
    chunk = Chunk(2**16 - 1, 255, 255, large, large, bytes(16), large, bytes(LARGEST_MESSAGE), large)
    identity = 0 if "log" not in chunk.__struct_fields__ else 4  # a log's identity is longer than its default
    assert len(End(ADA, keys).wrap(BEA, msgspec.msgpack.encode(chunk))) + identity <= 1100
