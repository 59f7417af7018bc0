"""The CSV file of a sweep. It has the row of each run as soon as that has ended."""

from __future__ import annotations

import csv
import re
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.run.settings import as_text
from swarm_consensus.utilities.whole_file import naming, replacing

_FORMULA = re.compile(r"\s*[-+=@]|[\t\r]")  # a spreadsheet evaluates text that begins like this


class SweepTable:
    """Creates the file at `path`, which may exist only if the table `replaces` it. Raises `InputError`."""

    def __init__(self, path: Path, *, replaces: bool = False) -> None:
        self._path = path
        self._rows: list[tuple[int, int, dict[str, Any]]] = []  # each with the index of its setting and its seed
        self._columns: dict[str, None] = {}
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.open("a" if replaces else "x").close()
        except OSError as error:
            raise InputError([f"--out {path}: {(error.strerror or str(error)).lower()}; name a new file"]) from None

    def add(self, number: int, verdict: Verdict) -> None:
        """Write the row of a run with the setting of this index."""
        row = _row(verdict)
        self._rows.append((number, verdict.seed, row))
        if row.keys() <= self._columns.keys():
            _write(self._path, "a", [map(row.get, self._columns)])
        else:
            self._rewrite()

    def close(self) -> None:
        """Sort the rows by setting and seed. An empty file is deleted."""
        if self._rows:
            self._rewrite()
        elif not self._path.stat().st_size:
            self._path.unlink()

    def _rewrite(self) -> None:
        self._rows.sort(key=lambda each: each[:2])
        self._columns = dict.fromkeys(key for *_, row in self._rows for key in row)
        with replacing(self._path) as partial:
            _write(partial, "w", [self._columns, *[map(row.get, self._columns) for *_, row in self._rows]])


def _write(path: Path, mode: str, lines: Iterable[Iterable[Any]]) -> None:
    with naming(path), path.open(mode, newline="", encoding="utf-8", errors="backslashreplace") as file:
        csv.writer(file, quoting=csv.QUOTE_NONNUMERIC).writerows(map(_cell, line) for line in lines)


def _row(verdict: Verdict) -> dict[str, Any]:
    metrics, failed = dict(verdict.metrics), " ".join(each.name for each in verdict.expectations if not each.held)
    row: dict[str, Any] = metrics.pop("settings", {}) | {"seed": verdict.seed, "held": verdict.held, "failed": failed}
    for name, value in metrics.items():
        parts = {f"{name}.{key}": each for key, each in value.items()} if isinstance(value, dict) else {name: value}
        row |= {f"metrics.{key}" if key in row else key: each for key, each in parts.items()}
    return row


def _cell(value: Any) -> Any:
    if value is None or isinstance(value, int | float):
        return value
    text = as_text(value)
    return f"'{text}" if _FORMULA.match(text) else text
