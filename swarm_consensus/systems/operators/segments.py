"""Reads the chain of a journal's segments: the open one in ``NAME.sqlite``, the closed ones in the folder ``NAME``."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from swarm_consensus.network.merkle import MerkleTree
from swarm_consensus.systems.operators.audit_log import checkpoint_after, read_opening, read_segment, segment_name
from swarm_consensus.systems.operators.commands import read_line
from swarm_consensus.systems.operators.merkle_journal import Head


@dataclass(slots=True)
class Chain:
    """The segments of one robot's journal that the open segment vouches for."""

    segments: list[Sequence[bytes]]  # oldest first
    fault: str = ""
    notes: list[str] = field(default_factory=list)  # on rulings that are absent for a reason which the robot signed

    @property
    def lines(self) -> list[bytes]:
        return [line for segment in self.segments for line in segment]

    def numbered(self) -> dict[int, bytes]:
        """Return the rulings by their number since the log began, without those that a recovered log has lost."""
        found: dict[int, bytes] = {}
        for segment in self.segments:
            opening = read_opening(segment)
            first = 0 if opening is None else opening.before.count
            while found and next(reversed(found)) >= first:
                found.popitem()
            found.update(enumerate([line for line in segment if read_line(line) is not None], first))
        return found


def chain_of(lines: Sequence[bytes], folder: Path) -> Chain:
    """Follow the links from the open segment back through the files in `folder`. Signatures are not verified.

    A segment that the robot has deleted may be absent, unless an older one is there.
    """
    chain, opening = Chain([lines]), read_opening(lines)
    oldest = 0 if opening is None else opening.oldest
    while opening is not None and opening.number:
        file = folder / segment_name(opening.chain, opening.number - 1)
        if not file.is_file():
            older = [each for each in folder.glob(f"journal-{opening.chain.hex()}-??????") if each.name < file.name]
            if opening.number > oldest or older:
                chain.fault = f"segment {file} is missing"
            else:
                chain.notes.insert(0, f"rulings 1 to {opening.before.count} are in segments that the robot has deleted")
            return chain
        segment = _read(file)
        if segment is None or Head(len(segment), MerkleTree(segment).root()) != opening.previous:
            chain.fault = f"segment {file} is unreadable or was altered: it is not the one that the next segment signs"
            return chain
        chain.segments.insert(0, segment)
        end, before = checkpoint_after(segment), opening.before
        if before.count > end.count:
            chain.notes.insert(0, _missed(end.count, before.count))
        elif before != end:
            chain.notes.insert(0, f"after {file.name} the log was recovered from a copy that lacked some rulings")
        opening = read_opening(segment)
    if opening is not None:
        chain.notes.insert(0, _missed(0, opening.before.count))
    return chain


def _missed(stored: int, until: int) -> str:
    return f"the robot was absent for rulings {stored + 1} to {until}; other robots' journals have them"


def _read(file: Path) -> list[bytes] | None:
    try:
        return read_segment(file.read_bytes())
    except OSError:
        return None
