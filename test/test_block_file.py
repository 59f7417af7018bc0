"""Block files give back every complete block, whatever happened to the rest."""

from __future__ import annotations

import resource
from pathlib import Path

import numpy as np
import pytest

from swarm_consensus.utilities import block_file
from swarm_consensus.utilities.block_file import BlockFileError, BlockReader, BlockWriter, first_line

BLOCKS = [b"first", b"", b"third" * 40]


def written(path: Path) -> list[int]:
    """Write `BLOCKS`, and return the size of the file after each."""
    writer, ends = BlockWriter(path, "test", 1), []
    for block in BLOCKS:
        writer.append(block)
        ends.append(writer.size)
    writer.close()
    return ends


def test_a_file_cut_at_any_byte_gives_its_complete_blocks(tmp_path: Path) -> None:
    path, start = tmp_path / "file", len(first_line("test", 1))
    ends, whole = written(path), path.read_bytes()
    for size in range(start, len(whole) + 1):
        path.write_bytes(whole[:size])
        reader = BlockReader(path, "test", 1)
        assert list(reader) == BLOCKS[: sum(end <= size for end in ends)]
        assert bool(reader.damage) == (size not in (start, *ends))


def test_reading_stops_at_any_changed_byte_and_at_the_zeros_of_a_power_cut(tmp_path: Path) -> None:
    path = tmp_path / "file"
    ends, whole = written(path), path.read_bytes()
    for at in range(len(first_line("test", 1)), len(whole) + 1):
        path.write_bytes(whole[:at] + (bytes([whole[at] ^ 0x80]) if at < len(whole) else bytes(99)) + whole[at + 1 :])
        reader = BlockReader(path, "test", 1)
        assert list(reader) == BLOCKS[: sum(end <= at for end in ends)]
        assert reader.damage


def test_a_block_above_the_limit_is_neither_written_nor_read(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    written(tmp_path / "file")
    monkeypatch.setattr(block_file, "LARGEST_BLOCK", 199)
    assert list(BlockReader(tmp_path / "file", "test", 1)) == BLOCKS[:2]
    with pytest.raises(BlockFileError, match="200 bytes"):
        block_file.packed(BLOCKS[2])


def test_writing_continues_after_a_partial_write(tmp_path: Path) -> None:
    writer, limits = BlockWriter(tmp_path / "file", "test", 1), resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (100, limits[1]))
    try:
        with pytest.raises(OSError, match="too large"):
            writer.append(np.random.default_rng(0).bytes(200))
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    writer.append(b"after")
    writer.close()
    assert list(BlockReader(tmp_path / "file", "test", 1)) == [b"after"]


@pytest.mark.parametrize(
    ("content", "words"),
    [(b"", "not a test"), (first_line("other", 1), "not a test"), (first_line("test", 2), "format version 2")],
)
def test_another_kind_or_a_later_version_is_refused(tmp_path: Path, content: bytes, words: str) -> None:
    (tmp_path / "file").write_bytes(content)
    with pytest.raises(BlockFileError, match=words):
        BlockReader(tmp_path / "file", "test", 1)
