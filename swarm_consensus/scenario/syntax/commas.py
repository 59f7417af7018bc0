"""Finds decimal commas in lists. YAML reads ``[2,5, 1]`` as three numbers, which are a valid point too."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import pairwise

import yaml

_MIXED = re.compile(r"\d,\d+, |, -?\d+,\d")  # in the text of any such list


def decimal_commas(text: str, root: yaml.Node | None) -> Iterator[str]:
    """Report each list that has a space after some commas, but none after a comma between two whole numbers."""
    waiting = [root] if _MIXED.search(text) else []
    seen = set()  # an alias repeats a node
    while waiting:
        node = waiting.pop()
        if id(node) in seen:
            continue
        seen.add(id(node))
        if isinstance(node, yaml.MappingNode):
            waiting += [value for _, value in reversed(node.value)]
        elif isinstance(node, yaml.SequenceNode):
            waiting += reversed(node.value)
            yield from _problems(node.value)


def _problems(items: list[yaml.Node]) -> Iterator[str]:
    tight = [(first, second) for first, second in pairwise(items) if _is_tight(first, second)]
    if len(tight) == len(items) - 1:
        return
    for first, second in tight:
        if re.fullmatch(r"-?\d+,\d+", written := f"{first.value},{second.value}"):
            repair = f"write {first.value}.{second.value} for one number, or {first.value}, {second.value} for two"
            yield f"{written} in a list may have a decimal comma; {repair} (line {_line(first) + 1})"
            return


def _is_tight(first: yaml.Node, second: yaml.Node) -> bool:
    """Return whether nothing but a comma stands between two scalars."""
    end, start = first.end_mark, second.start_mark
    if not (isinstance(first, yaml.ScalarNode) and isinstance(second, yaml.ScalarNode) and end and start):
        return False
    return (end.line, end.column + 1) == (start.line, start.column)


def _line(node: yaml.Node) -> int:
    return node.start_mark.line if node.start_mark else 0
