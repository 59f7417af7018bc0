"""Edits of a world file's text that keep the user's comments and layout."""

from __future__ import annotations

import re
import sys
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

import yaml

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.reading.loading import examine, parse
from swarm_consensus.scenario.reading.stored import Purpose
from swarm_consensus.scenario.syntax.earlier import in_current_syntax
from swarm_consensus.scenario.syntax.text import read, write

_LINE = re.compile(r" \(line \d+\)$")


def with_robot(text: str, entry: Mapping[str, Any], vehicles: Mapping[str, Any]) -> str:
    """Return a valid world file with `entry` at the end of ``robots``, and with further `vehicles`.

    The user's comments and layout are kept.
    If the layout does not allow an insertion, as with YAML aliases, the file is written anew without its comments.
    """
    text = in_current_syntax(text)
    content = read(text, "")[0]
    wanted = content | {"robots": [*content["robots"], entry]}
    if vehicles:
        wanted["vehicles"] = {**content.get("vehicles", {}), **vehicles}
    with suppress(InputError):
        edited = _appended(text if text.endswith("\n") else text + "\n", "robots", _inline(entry))
        for name, vehicle in vehicles.items():
            edited = _appended(edited, "vehicles", _inline({name: vehicle})[1:-1])
        if read(edited, "")[0] == wanted:
            return edited
    return write(wanted)


def with_keys(text: str, added: Mapping[str, Any]) -> str:
    """Return a world file with further top-level keys; a mapping is merged into the section that the file has.

    Comments and layout are kept as by `with_robot`.
    """
    content = read(text, "")[0]
    wanted = dict(content)
    edited = text if text.endswith("\n") else text + "\n"
    for key, value in added.items():
        has_section = isinstance(value, dict) and isinstance(content.get(key), dict)
        wanted[key] = content[key] | value if has_section else value
        edited = _appended(edited, key, _inline(value)[1:-1]) if has_section else f"{edited}{key}: {_inline(value)}\n"
        if not _says(edited, wanted):
            edited = write(wanted)
    return edited


def _says(text: str, content: Mapping[str, Any]) -> bool:
    with suppress(InputError):
        return bool(read(text, "")[0] == content)
    return False


def extended(before: str, text: str, source: str, version: int | None = None) -> Scenario:
    """Return a fleet's world with further robots, or raise `InputError`. They are new input, and may add no problem."""
    with suppress(InputError):
        return parse(text, source, version=version)
    known = {_LINE.sub("", problem) for problem in examine(before, source, version=version)[1]}
    if added := [each for each in examine(text, source, version=version)[1] if _LINE.sub("", each) not in known]:
        raise InputError(added)
    return parse(text, source, version=version, purpose=Purpose.MOVE)


def _inline(content: Any) -> str:
    return str(yaml.safe_dump(content, default_flow_style=True, sort_keys=False, width=sys.maxsize)).strip()


def _appended(text: str, section: str, item: str) -> str:
    """Insert a one-line item at the end of a top-level list or mapping."""
    root: Any = read(text, "")[1]
    node = next((value for key, value in root.value if key.value == section), None)
    if node is None:
        return f"{text}{section}:\n  {item}\n"
    lines, last = text.splitlines(keepends=True), _last(node)
    if node.flow_style:
        row, column = (last.end_mark.line, last.end_mark.column - (last is node))
        lines[row] = f"{lines[row][:column]}{'' if last is node else ', '}{item}{lines[row][column:]}"
    else:
        while isinstance(last, yaml.CollectionNode) and not last.flow_style:  # a block ends where the next one begins
            last = _last(last)
        first = lines[node.start_mark.line]
        indent = len(first) - len(first.lstrip())
        dash = "- " if isinstance(node, yaml.SequenceNode) else ""
        lines.insert(last.end_mark.line + 1, f"{' ' * indent}{dash}{item}\n")
    return "".join(lines)


def _last(node: Any) -> Any:
    """Return the last value of a list or mapping, or the node itself if it is empty."""
    if not node.value:
        return node
    return node.value[-1][1] if isinstance(node, yaml.MappingNode) else node.value[-1]
