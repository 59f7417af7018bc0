"""Record files of long campaigns: one line per finished part, so that a campaign can resume.

The types are defined here because types of a main module are pickled by value, which msgspec's types do not support.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from hashlib import blake2b
from pathlib import Path
from typing import TypeVar

import msgspec


class Tally(msgspec.Struct):
    """What happened in a batch of simulated clusters."""

    code: str  # what it ran on
    first: int  # seed
    last: int  # seed after the last
    seconds: float
    counts: dict[str, int]
    violations: list[str]


class Ran(msgspec.Struct, frozen=True):
    """What became of one run of a world."""

    code: str  # what it ran on
    world: str
    physics: str
    seed: int
    seconds: float
    failed: tuple[str, ...]  # expectations, with what was measured
    source: str = ""  # of the first seed: what names all our code and the world's file


class Judged(msgspec.Struct, frozen=True):
    """What became of a few random runs."""

    code: str  # what names how the robots moved
    set: str  # what they were drawn from
    robots: str  # ours, or a baseline
    first: int  # seed
    last: int  # seed after the last
    seconds: float
    failed: dict[int, tuple[str, ...]]  # expectations, by seed


class Crossed(msgspec.Struct, frozen=True):
    """How robots got to their goals with one seed, with links and without."""

    code: str  # what names how the robots moved
    world: str
    seed: int
    still: float  # s, the longest standstill
    kept: float | None  # s, until all were there; None: never
    free: float | None  # s, the same without links

    @property
    def ratio(self) -> float:
        """What keeping the links cost; without end if not all arrived with them, whatever came of it without."""
        if self.kept is None:
            return math.inf
        return 1.0 if self.free is None else self.kept / max(self.free, 1e-9)


Line = TypeVar("Line", Tally, Ran, Judged, Crossed)


def named(what: bytes) -> str:
    """Return a short name of some bytes."""
    return blake2b(what, digest_size=6).hexdigest()


def fingerprint(files: Iterable[Path]) -> str:
    """Return what names the state of some files."""
    return named(b"".join(path.read_bytes() for path in files))


def read(path: Path | None, kind: type[Line]) -> list[Line]:
    """Return all lines of a record; one that was cut short is none."""
    found = []
    for line in path.read_bytes().splitlines() if path is not None and path.exists() else ():
        try:
            found.append(msgspec.json.decode(line, type=kind))
        except msgspec.MsgspecError:
            continue
    return found


def add(path: Path | None, line: Tally | Ran | Judged | Crossed) -> None:
    """Write a line."""
    if path is not None:
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open("ab") as file:
            file.write(msgspec.json.encode(line) + b"\n")
