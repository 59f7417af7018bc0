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
    """The result of a batch of simulated clusters."""

    code: str  # fingerprint of the code
    first: int  # seed
    last: int  # seed, exclusive
    seconds: float
    counts: dict[str, int]
    violations: list[str]
    counted: list[str] = []  # findings that fail no run, each with its seed


class Ran(msgspec.Struct, frozen=True):
    """The result of one run of a world."""

    code: str  # fingerprint of the world file and the first seed's outcome
    world: str
    physics: str
    seed: int
    seconds: float
    failed: tuple[str, ...]  # failed expectations, with the measured values
    source: str = ""  # first seed only: fingerprint of the package and the world file


class Judged(msgspec.Struct, frozen=True):
    """The result of a batch of random runs."""

    code: str  # fingerprint of the robots' motion
    set: str  # scenario family
    robots: str  # ours, or a baseline
    first: int  # seed
    last: int  # seed, exclusive
    seconds: float
    failed: dict[int, tuple[str, ...]]  # failed expectations, by seed


class Crossed(msgspec.Struct, frozen=True):
    """Arrival times for one seed, with and without maintained links."""

    code: str  # fingerprint of the robots' motion
    world: str
    seed: int
    still: float  # s, the longest standstill
    kept: float | None  # s, until all arrived; None: never
    free: float | None  # s, the same without links

    @property
    def ratio(self) -> float:
        """The arrival time with links relative to that without; infinite if not all robots arrived with links."""
        if self.kept is None:
            return math.inf
        return 1.0 if self.free is None else self.kept / max(self.free, 1e-9)


Line = TypeVar("Line", Tally, Ran, Judged, Crossed)


def named(what: bytes) -> str:
    """Return a short hash."""
    return blake2b(what, digest_size=6).hexdigest()


def fingerprint(files: Iterable[Path]) -> str:
    """Return a short hash of the files' contents."""
    return named(b"".join(path.read_bytes() for path in files))


def read(path: Path | None, kind: type[Line]) -> list[Line]:
    """Return all lines of a record file, skipping truncated ones."""
    found = []
    for line in path.read_bytes().splitlines() if path is not None and path.exists() else ():
        try:
            found.append(msgspec.json.decode(line, type=kind))
        except msgspec.MsgspecError:
            continue
    return found


def add(path: Path | None, line: Tally | Ran | Judged | Crossed) -> None:
    """Append a line to the record file, if there is one."""
    if path is not None:
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open("ab") as file:
            file.write(msgspec.json.encode(line) + b"\n")
