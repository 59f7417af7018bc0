"""The file with the values that autopilot parameters had before the driver changed them: lines of ``NAME,VALUE``."""

from __future__ import annotations

import re
from collections.abc import Iterable
from pathlib import Path

import numpy as np

from swarm_consensus.errors import SwarmError
from swarm_consensus.utilities.whole_file import write_durably

_LINE = re.compile(r"(\w{1,16}),(-?\d+(?:\.\d*)?(?:e[-+]\d\d)?)", re.ASCII)


def read_backup(path: Path) -> dict[str, float]:
    """Return the saved values, or raise `SwarmError`."""
    try:
        lines = path.read_text(encoding="ascii", errors="replace").split()
    except OSError as error:
        raise SwarmError(f"backup {path} cannot be read: {error.strerror}; configure:=true makes it") from error
    for line in lines:
        if not _LINE.fullmatch(line):
            raise SwarmError(f"backup {path}: {line[:40]!r} must be a parameter and its value, such as WP_SPD,10")
    return {name: float(np.float32(value)) for name, value in (line.split(",") for line in lines)}


def add_to_backup(path: Path, values: Iterable[tuple[str, float]]) -> None:
    """Save the parameters that the file lacks, so that it keeps the oldest values; or raise `SwarmError`."""
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        saved = read_backup(path) if path.exists() else {}
        new = "".join(f"{name},{value:.9g}\n" for name, value in values if name not in saved)
        write_durably(path, (path.read_bytes() if saved else b"") + new.encode("ascii"))
    except OSError as error:
        raise SwarmError(f"backup {path} cannot be written: {error.strerror}; give another with backup:=") from error
