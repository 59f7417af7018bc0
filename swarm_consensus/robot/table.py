"""A robot's entries of one of the core's tables, in the order of the table's rows."""

from __future__ import annotations

from bisect import bisect_right
from enum import IntEnum
from typing import Generic, TypeVar

_Entry = TypeVar("_Entry")


class RowTable(Generic[_Entry]):
    """The rows are the members of an enumeration, which thus states the order once. A robot fills only some."""

    def __init__(self) -> None:
        self.rows: list[IntEnum] = []
        self.entries: list[_Entry] = []

    def add(self, row: IntEnum, entry: _Entry) -> None:
        place = bisect_right(self.rows, row)
        self.rows.insert(place, row)
        self.entries.insert(place, entry)
