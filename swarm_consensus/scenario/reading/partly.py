"""Partial reading of an invalid world file, so that all its problems are reported at once and none is spurious.

A section with an invalid field becomes a `Partly`, which has only the valid fields. Reading another one raises
`Unread`, and `sure` ends the check at that point. A check thus reports only what holds whatever the invalid field
should be.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, TypeVar, cast

import msgspec
from msgspec import inspect

from swarm_consensus.errors import closest
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.reading.form import problems

_Found = TypeVar("_Found")
_Path = Sequence[str | int]


class Unread(Exception):  # noqa: N818 - control flow, not an error
    """A check has read a field that is invalid in the file."""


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


def legible(content: Any) -> Scenario:
    """Return the valid part of a file's content, with a `Partly` for each invalid section."""
    return cast("Scenario", next(_typed(content, Scenario), Partly({})))


def _typed(value: Any, meant: Any) -> Iterator[Any]:
    """Yield a value converted to a type, or its valid part, or nothing."""
    kind = inspect.type_info(meant)
    if next(problems(value, kind, ""), None) is None:
        yield msgspec.convert(value, meant)
        return
    if isinstance(kind, inspect.UnionType):
        kind = next(member for member in kind.types if not isinstance(member, inspect.NoneType))
    if isinstance(kind, inspect.StructType) and isinstance(value, dict):
        yield Partly(dict(_sound_fields(value, kind.cls)))
    elif isinstance(kind, inspect.ListType) and isinstance(kind.item_type, inspect.StructType):
        struct = kind.item_type.cls
        if isinstance(value, list):
            yield [next(_typed(member, struct), Partly({})) for member in value]


def _sound_fields(value: dict[Any, Any], struct: type[msgspec.Struct]) -> Iterator[tuple[str, Any]]:
    fields = {field.name: field for field in msgspec.structs.fields(struct)}
    # probably given under a misspelt key, so the default does not apply
    misspelt = {closest(str(key), fields) for key in value if key not in fields}
    for name, field in fields.items():
        if name in value:
            yield from ((name, each) for each in _typed(value[name], field.type))
        elif not field.required and name not in misspelt:
            yield name, field.default if field.default_factory is msgspec.NODEFAULT else field.default_factory()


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
