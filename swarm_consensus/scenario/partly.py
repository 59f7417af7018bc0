"""Partial reading of an invalid world file, so that all its problems are reported at once and none is spurious.

A section with an invalid field becomes a `Partly`, which has only the valid fields. Reading another one raises
`Unread`, and `sure` ends the check at that point. A check thus reports only what holds whatever the invalid field
should be.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, TypeVar

import msgspec

_Found = TypeVar("_Found")
_Path = Sequence[str | int]
_PATH = re.compile(r"[^\s.\[\]]+(?:\.[^\s.\[\]]+|\[\d+\])*")
_STEP = re.compile(r"\[(\d+)\]|([^.\[\]]+)")


class Unread(Exception):  # noqa: N818 - control flow, not an error
    """A check has read a field that is invalid in the file."""


class Harmless(str):
    """A problem that concerns no guarantee, although its key does. Robots start in a stored world that has it."""

    __slots__ = ()


class Partly:
    """A stand-in for a section of which some fields are invalid."""

    def __init__(self, fields: dict[str, Any]) -> None:
        self.__dict__.update(fields)

    def __getattr__(self, name: str) -> Any:
        raise Unread(name)


def sure(find: Callable[..., Iterable[_Found]], *arguments: Any) -> Iterator[_Found]:
    """Yield what a check finds, until it reads an invalid field."""
    try:
        yield from find(*arguments)
    except Unread:
        return


def each_sure(finds: Iterable[Callable[..., Iterable[_Found]]], *arguments: Any) -> Iterator[_Found]:
    """Yield what several checks find. An invalid field ends only those that read it."""
    return (found for find in finds for found in sure(find, *arguments))


def path_of(sentence: str) -> list[str | int]:
    """Return the path of the field that begins a sentence.

    Examples
    --------
    >>> path_of("robots[2].speed_m_s is 9, must be at most 0.6")
    ['robots', 2, 'speed_m_s']
    """
    path = _PATH.match(sentence)
    steps = _STEP.finditer(path.group() if path else "")
    return [step[2].rstrip(":") if step[1] is None else int(step[1]) for step in steps]


def without(part: Any, path: _Path) -> Any:
    """Return a section (a struct, a `Partly` or a list of them) as if the field at a path were invalid.

    A path such as ``["robots", 2, "position_m"]`` that leads into a plain value removes the whole value. One that leads
    nowhere changes nothing.
    """
    step, *rest = path
    if isinstance(part, list):
        if not isinstance(step, int) or step >= len(part):
            return part
        return [*part[:step], without(part[step], rest) if rest else Partly({}), *part[step + 1 :]]
    fields = _fields(part)
    if step not in fields:
        return part
    inner = fields.pop(step)
    if rest and _has_parts(inner):
        fields[step] = without(inner, rest)
    return Partly(fields)


def _fields(part: Any) -> dict[Any, Any]:
    if isinstance(part, msgspec.Struct):
        return {name: getattr(part, name) for name in part.__struct_fields__}
    return dict(vars(part))


def _has_parts(value: Any) -> bool:
    first = value[0] if isinstance(value, list) and value else value
    return isinstance(first, (msgspec.Struct, Partly))
