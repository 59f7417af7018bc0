"""Checked access to the values of another program's file, whose unknown keys are no errors."""

from __future__ import annotations

import math
from pathlib import Path
from typing import Any, NoReturn

import yaml

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.basics import LARGEST
from swarm_consensus.scenario.limits import shortened
from swarm_consensus.scenario.syntax.form import spell

_FLAGS = {"true": True, "yes": True, "on": True, "false": False, "no": False, "off": False}


class MapEntry:
    """A `value` at a `key` of the file at `path`; None if it is missing. A wrong form raises `InputError`."""

    def __init__(self, value: Any, path: Path, key: str = "") -> None:
        self.value = value
        self.path = path
        self.key = key

    def refuse(self, rule: str) -> NoReturn:
        found = "missing" if self.value is None else spell(self.value)
        raise InputError([shortened(f"{self.path}: {self.key or 'the file'} is {found}, {rule}")])

    def __getitem__(self, key: str | int) -> MapEntry:
        if isinstance(key, str):
            return MapEntry(self._as(dict).get(key), self.path, f"{self.key}.{key}" if self.key else key)
        values = self._as(list)
        return MapEntry(values[key] if key < len(values) else None, self.path, f"{self.key}[{key}]")

    def _as(self, kind: type) -> Any:
        if self.value in (None, [], {}):
            return kind()
        if not isinstance(self.value, kind):
            self.refuse(f"must be a {'list' if kind is list else 'mapping'}")
        return self.value

    def members(self) -> list[MapEntry]:
        return [self[index] for index in range(len(self._as(list)))]

    def by_name(self) -> dict[str, MapEntry]:
        return {key: self[key] for key in self._as(dict)}

    def text(self) -> str:
        if isinstance(self.value, list | dict):
            self.refuse("must be text")
        return "" if self.value is None else str(self.value)

    def choice(self, *known: str) -> str:
        """Return one of the `known` words, by default the first."""
        if self.text() not in ("", *known):
            self.refuse(f"must be {' or '.join(known)}")
        return self.text() or known[0]

    def flag(self) -> bool:
        if (flag := _FLAGS.get(self.text().lower() or "false")) is None:
            self.refuse("must be true or false")
        return flag

    def number(self, low: float = -LARGEST, high: float = LARGEST, default: float | None = None) -> float:
        if self.value is None and default is not None:
            return default
        try:
            number = math.nan if isinstance(self.value, bool) else float(self.value)
        except (TypeError, ValueError, OverflowError):
            number = math.nan
        if not low <= number <= high:
            self.refuse(f"must be a number from {low:,.10g} to {high:,.10g}")
        return number

    def limit(self, low: float, high: float) -> float | None:
        """Return a speed limit. Zero means that there is none."""
        return self.number(low, high) if self.number(0.0, high, default=0.0) else None


def as_written(node: yaml.Node) -> Any:
    """Return a YAML document with its scalars as text, so that a room named 010 or `no` keeps its name."""
    if isinstance(node, yaml.MappingNode):
        return {key.value: as_written(value) for key, value in node.value}
    if isinstance(node, yaml.SequenceNode):
        return [as_written(value) for value in node.value]
    return None if node.tag.endswith(":null") else node.value
