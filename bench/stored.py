"""Stored results: one file in ``bench/results/`` for each table of docs/benchmarks.md.

A benchmark passes its table to `store`. ``bench/measure.py`` runs it, and adds where the figures come from.
"""

from __future__ import annotations

import json
import os
from collections.abc import Mapping
from pathlib import Path

import msgspec

BENCH = Path(__file__).resolve().parent
RESULTS = BENCH / "results"
TABLE_FILE = "SWARM_BENCH_TABLE"  # the environment variable in which measure.py asks for a table


class Result(msgspec.Struct, kw_only=True, forbid_unknown_fields=True):
    """A table and its provenance."""

    command: str  # a program below bench/ and its arguments; DATA stands for the folder of public data sets
    commit: str  # the last one that has changed the measured source
    program_blob: str  # git's hash of the program, which may be newer than that commit
    changed: bool  # whether the source or the program had uncommitted changes
    build: str  # "default", "full" or "source"
    processor: str
    seconds: int  # of wall time that the measurement took
    rows: list[dict[str, str]]  # cells by column heading

    @property
    def program(self) -> Path:
        return BENCH / self.command.split()[0]


def store(*rows: Mapping[str, object]) -> None:
    """Hand a benchmark's table to measure.py, as cells by column heading. In any other run, this does nothing."""
    if path := os.environ.get(TABLE_FILE):
        cells = [{heading: _text(value) for heading, value in row.items()} for row in rows]
        Path(path).write_text(json.dumps(cells), encoding="utf-8")


def read_results() -> dict[str, Result]:
    """Return all results by name."""
    results = {}
    for path in sorted(RESULTS.glob("*.json")):
        try:
            results[path.stem] = msgspec.json.decode(path.read_bytes(), type=Result)
        except msgspec.MsgspecError as error:
            raise SystemExit(f"{path} is not a valid result ({error}); restore it with git") from None
    return results


def write_result(name: str, result: Result) -> None:
    """Write a result with one line per row of its table, which keeps differences readable."""
    fields = msgspec.structs.asdict(result)
    rows = ",\n".join(f"    {json.dumps(row, ensure_ascii=False)}" for row in fields.pop("rows"))
    provenance = "".join(f'  "{key}": {json.dumps(value)},\n' for key, value in fields.items())
    RESULTS.mkdir(exist_ok=True)
    partial = RESULTS / f"{name}.partial"
    partial.write_text(f'{{\n{provenance}  "rows": [\n{rows}\n  ]\n}}\n', encoding="utf-8")
    partial.replace(RESULTS / f"{name}.json")


def _text(value: object) -> str:
    return f"{value:,}" if isinstance(value, int) else str(value)
