"""Reads deliveries from a CSV file, as spreadsheets save it: whole and as written, or not at all."""

from __future__ import annotations

import csv
import io
import logging
import re
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from difflib import get_close_matches
from pathlib import Path
from typing import Any

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.limits import PROBLEMS, read_text, shortened
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.systems.tasks.model.task import LOAD, UNLOAD

_LOG = logging.getLogger(__name__)
_REQUIRED = ("name", "from", "to")
# A name that is similar to one of these is refused; `due` or `due_date` only gets a note.
_SPELL_CHECKED = (*_REQUIRED, "priority", "robots")
_COLUMNS = (*_SPELL_CHECKED, "due_s")
_DATA = "data."
_MOST_COLUMNS = 16_384  # as in Excel
_Rows = dict[int, list[str]]  # cells by the number of their row


def read_deliveries(path: Path, *, encoding: str = "") -> dict[str, dict[str, Any]]:
    """Return one task for each row, by the row's place in a message. Logs notes, and raises `InputError`.

    `encoding` is that of the file; the default is UTF-8.
    """
    text = read_text(path, encoding)
    try:
        rows = _rows(re.sub(r'\A"?sep=."?\s*\n', "", text))  # a hint for Excel, which it does not count as a row
        if len(rows) < 2:
            raise InputError([f"it has no tasks, must have a row with {', '.join(_REQUIRED)}, and one per task"])
        titles = rows.pop(min(rows))
        header = [_DATA + each[len(_DATA) :] if each.lower().startswith(_DATA) else each.lower() for each in titles]
        if problems := [*_header_problems(header)] or [*_row_problems(header, rows)]:
            raise InputError(problems)
    except InputError as error:
        raise InputError(shortened(f"{path}: {each}") for each in error.problems[:PROBLEMS]) from None
    for note in _notes(header, rows):
        _LOG.warning("note: %s: %s", path, shortened(note))
    return {f"{path}, row {number}: task": _task(dict(zip(header, row, strict=False))) for number, row in rows.items()}


def _rows(text: str) -> _Rows:
    """Return the rows that are not empty. The delimiter is the one that separates the required columns."""
    first = next((line for line in text.splitlines() if line.strip()), "").lower()
    delimiter = max(",;\t", key=lambda each: sum(cell.strip(' "') in _REQUIRED for cell in first.split(each)))
    _parsed(re.sub(rf'" +(?=[{delimiter}\r\n]|\Z)', '"', text), delimiter, strict=True)  # allows spaces after a quote
    rows = _parsed(text, delimiter, strict=False)
    for number, cells in rows.items():
        for column, cell in enumerate(cells):
            if any(line.count(delimiter) >= max(column, 1) for line in re.split("[\r\n]", cell)[1:]):
                found = f"row {number} has the quoted cell {spell(cell)}, which seems to contain further rows"
                raise InputError([f"{found}; close or remove its quote, or remove its line breaks"])
    return {number: [cell.strip() for cell in cells] for number, cells in rows.items() if "".join(cells).strip()}


def _parsed(text: str, delimiter: str, *, strict: bool) -> _Rows:
    rows: _Rows = {}
    try:
        for cells in csv.reader(
            io.StringIO(text, newline=""), delimiter=delimiter, skipinitialspace=True, strict=strict
        ):
            rows[len(rows) + 1] = cells
    except csv.Error as error:
        found = 'a quote that is not closed at the end of its cell; close it, and write a quote within quotes as ""'
        if "limit" in str(error):
            found = f"a cell of over {csv.field_size_limit():,} characters; shorten it, or close its quote"
        raise InputError([f"row {len(rows) + 1} has {found}"]) from None
    return rows


def _is_used(column: str) -> bool:
    return column in _COLUMNS or column.startswith(_DATA)


def _meant(column: str, header: set[str]) -> str:
    """Return the known column of which an unknown one is probably a misspelling, or ''."""
    if re.match(r"(data|d[at]{2,4}(?=\.)|date(?=\.))([\W_]|$)", column):
        return f"{_DATA}KEY"
    if re.fullmatch(r"due[\W_]*s\W*", column):
        return "due_s"
    absent = [each for each in _SPELL_CHECKED if each not in header]
    near = get_close_matches(column[:40], absent, 1, 0.65) or get_close_matches(column[:40], _SPELL_CHECKED, 1, 0.8)
    return next(iter(near or [each for each in absent if each not in _REQUIRED and each[:5] in column]), "")


def _header_problems(header: list[str]) -> Iterator[str]:
    if len(header) > _MOST_COLUMNS:
        raise InputError([f"it has {len(header):,} columns, must have at most {_MOST_COLUMNS:,}; remove some"])
    counts, present = Counter(header), set(header)
    for column in _REQUIRED:
        if column not in present:
            yield f"the column {column} is missing; the first row must name it, and use commas, semicolons or tabs"
    for column, count in counts.items():
        if _is_used(column) and count > 1:
            yield f"two columns have the same name, {spell(column)}; remove one"
        elif not _is_used(column) and (meant := _meant(column, present)):
            yield f"a column is named {spell(column)}; did you mean '{meant}'? Rename it, or remove it"


def _row_problems(header: list[str], rows: _Rows) -> Iterator[str]:
    needed, shortest = 1 + max(map(header.index, _REQUIRED)), min(map(len, rows.values()))
    for number, cells in rows.items():
        if any(cell for index, cell in enumerate(cells) if not "".join(header[index : index + 1])):
            yield f"row {number} has a value in a column without a name; name it, or quote commas"
        elif len(cells) < needed or len(cells) > len(header) >= shortest:
            yield f"row {number} has {len(cells)} cells, must have {len(header)}; give one per column, and quote commas"
        elif empty := [column for column in _REQUIRED if not cells[header.index(column)]]:
            yield f"row {number} has no value in the column {empty[0]}; give one, or remove the row if it is no order"


def _notes(header: list[str], rows: _Rows) -> Iterator[str]:
    if extra := [each for each in header if each and not _is_used(each)]:
        yield f"not used: the columns {', '.join(map(spell, extra))}; to pass one to the robot, name it {_DATA}KEY"
    used = 1 + max(index for index, column in enumerate(header) if _is_used(column))
    if short := [number for number, cells in rows.items() if len(cells) < used]:
        yield f"rows that end early, such as row {short[0]}, have empty cells in the last columns ({len(short):,})"


def _task(row: dict[str, str]) -> dict[str, Any]:
    stops = [_place(row.get(key, "")) | {"action": action} for key, action in (("from", LOAD), ("to", UNLOAD))]
    data = {key.removeprefix(_DATA): value for key, value in row.items() if key.startswith(_DATA) and value}
    task = {"name": row.get("name", ""), "stops": stops, "priority": _whole(row.get("priority") or "0")}
    task |= {"due_s": _whole(row["due_s"])} if row.get("due_s") else {}
    return task | {"robots": row.get("robots", "").replace(",", " ").split(), "data": data}


def _whole(text: str) -> int | str:
    """Return a cell as a whole number, or else as text, which the task's check then refuses."""
    found = re.fullmatch(r"([+-]?[0-9]{1,9})([.,](?!000$)0*)?", text)  # 1,000 is ambiguous
    return int(found[1]) if found else text


def _place(text: str) -> dict[str, Any]:
    """No name of a place has a comma, so a cell with one is a point. ``3,5, 4`` has a decimal comma, and is none."""
    with suppress(ValueError):
        if "," in text and not (re.search(r"\d,\d", text) and ", " in text):
            return {"at_m": [float(each) for each in text.split(",")]}
    return {"place": text}
