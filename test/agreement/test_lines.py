"""The log of lines rolls over into checkpoints."""

from __future__ import annotations

import msgspec
import pytest

from swarm_consensus.agreement.lines import AddedLine, Checkpoint, LineLedger, RolledOverError
from swarm_consensus.agreement.renumbering import Renumbering


def add(ledger: LineLedger, author: str | int, line: bytes) -> int:
    return int(msgspec.msgpack.decode(ledger.apply(1, msgspec.msgpack.encode(AddedLine(author, 0, line)))))


def test_malformed_command_appends_nothing() -> None:
    ledger = LineLedger()
    assert ledger.apply(1, b"no line") == b"\x00"
    assert ledger.read(0) == []


def test_appends_never_fail_and_the_state_stays_bounded() -> None:
    ledger, archive = LineLedger(kept=10, rolled=3), []
    for number in range(1, 200):
        assert add(ledger, "ada", b"%d" % number) == number
        archive += ledger.read(len(archive))
        assert min(number, 10) <= len(ledger.lines) < 13
        assert Checkpoint().after(archive[: ledger.checkpoint.number]) == ledger.checkpoint
    other = LineLedger()
    other.restore(ledger.snapshot())
    assert (other.checkpoint, other.lines) == (ledger.checkpoint, ledger.lines)


def test_reader_behind_the_checkpoint_is_told() -> None:
    ledger = LineLedger(kept=2, rolled=2)
    for line in (b"a", b"b", b"c", b"d"):
        add(ledger, "ada", line)
    with pytest.raises(RolledOverError, match="lines 2 to 2 have rolled over") as caught:
        ledger.read(1)
    assert ledger.read(caught.value.checkpoint.number) == [("ada", b"c"), ("ada", b"d")]


def test_checkpoint_depends_on_order_authors_and_boundaries() -> None:
    logs = [
        [("a", b"b"), ("c", b"d")],
        [("c", b"d"), ("a", b"b")],
        [("ab", b""), ("c", b"d")],
        [("x", b"b"), ("c", b"d")],
    ]
    assert len({Checkpoint().after(lines).digest for lines in logs}) == len(logs)


def test_line_that_version_0_2_rejected_stays_rejected_when_its_log_is_replayed() -> None:
    ledger = LineLedger(["ada"], kept=2)
    assert [add(ledger, 0, line) for line in (b"a", b"b", b"c")] == [1, 2, 0]
    assert add(ledger, "ada", b"d") == 3


def test_author_of_an_old_line_keeps_its_name_after_it_is_removed() -> None:
    ledger = LineLedger(["bea"])
    add(ledger, 0, b"a")
    ledger.renumber(Renumbering(["ada", "bea"], ["bea"]))
    assert ledger.read(0) == [("ada", b"a")]
