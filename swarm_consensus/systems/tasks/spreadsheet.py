"""Reads deliveries from a CSV file, as spreadsheets save it."""

from __future__ import annotations

import csv
import io
import re
from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from contextlib import suppress
from pathlib import Path
from typing import Any

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.scenario.limits import FILE_BYTES, PROBLEMS, read_text
from swarm_consensus.systems.tasks.task import LOAD, UNLOAD

_REQUIRED = ("name", "from", "to")
_COLUMNS = (*_REQUIRED, "priority", "robots")
_DATA = "data."


def read_deliveries(path: Path) -> dict[str, dict[str, Any]]:
    """Return one task for each row, by the row's place in a message. Raises `InputError`."""
    text = re.sub(r'\A"?sep=."?\s*\n', "", _text_of(path))  # a hint for Excel, which it does not count as a row
    first = next((line for line in text.splitlines() if line.strip()), "")
    reader = csv.reader(io.StringIO(text, newline=""), delimiter=max(",;\t", key=first.count), skipinitialspace=True)
    try:
        rows = [(number, [cell.strip() for cell in row]) for number, row in enumerate(reader, 1)]
    except csv.Error as error:
        raise InputError([f"{path}: line {reader.line_num} is not CSV: {error}; save it again as CSV"]) from None
    rows = [(number, cells) for number, cells in rows if any(cells)]
    if len(rows) < 2:
        raise InputError([f"{path}: it has no tasks, must have a row with {', '.join(_REQUIRED)}, and one per task"])
    header = [_DATA + each[len(_DATA) :] if each.lower().startswith(_DATA) else each.lower() for each in rows[0][1]]
    problems = [f"{path}: {each}" for each in _header_problems(header)]
    for number, cells in rows[1:] if not problems else ():
        if any(cell for index, cell in enumerate(cells) if not "".join(header[index : index + 1])):
            problems.append(f"{path}: row {number} has a value in a column without a name; name it, or quote commas")
    if problems:
        raise InputError(problems[:PROBLEMS])
    return {f"{path}, row {number}: task": _task(dict(zip(header, cells, strict=False))) for number, cells in rows[1:]}


def _text_of(path: Path) -> str:
    """Excel's plain CSV has the code page of Windows."""
    try:
        return read_text(path)
    except InputError:
        with suppress(OSError, UnicodeDecodeError):
            if path.stat().st_size <= FILE_BYTES and (data := path.read_bytes())[:2] not in (
                BOM_UTF16_LE,
                BOM_UTF16_BE,
            ):
                return data.decode("cp1252")
        raise


def _header_problems(header: list[str]) -> list[str]:
    known, named = f"must be one of {', '.join(_COLUMNS)}, or {_DATA}KEY", [each for each in header if each]
    unknown = [each for each in named if each not in _COLUMNS and not each.startswith(_DATA)]
    return [
        *[f"a column is named {each[:40]!r}, {known}{nearest(each[:40], _COLUMNS)}" for each in unknown[:PROBLEMS]],
        *[f"the column {each} is missing; add it to the first row" for each in _REQUIRED if each not in header],
        *["two columns have the same name; remove one"] * (len(set(named)) < len(named)),
    ]


def _task(row: dict[str, str]) -> dict[str, Any]:
    stops = [_place(row.get(key, "")) | {"action": action} for key, action in (("from", LOAD), ("to", UNLOAD))]
    priority = row.get("priority") or "0"
    whole = re.fullmatch(r"([+-]?[0-9]{1,9})([.,]0*)?", priority)
    data = {key.removeprefix(_DATA): value for key, value in row.items() if key.startswith(_DATA) and value}
    task = {"name": row.get("name", ""), "stops": stops, "priority": int(whole[1]) if whole else priority}
    return task | {"robots": row.get("robots", "").replace(",", " ").split(), "data": data}


def _place(text: str) -> dict[str, Any]:
    """No name of a place has a comma, so a cell with one is a point."""
    with suppress(ValueError):
        if "," in text:
            return {"at_m": [float(each) for each in text.split(",")]}
    return {"place": text}
