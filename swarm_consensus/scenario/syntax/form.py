"""Checks the keys, types and bounds of a world file against the structs of `scenario`, and reports all problems.

msgspec validates too, but stops at the first problem.
"""

from __future__ import annotations

import math
import operator
import re
import reprlib
from collections.abc import Iterator
from difflib import get_close_matches
from functools import lru_cache
from itertools import islice
from typing import Any, cast

import msgspec
from msgspec import inspect

from swarm_consensus.errors import closest, nearest
from swarm_consensus.scenario import DECLARED, Scenario, declared_types
from swarm_consensus.scenario.basics import LARGEST
from swarm_consensus.scenario.limits import PROBLEMS
from swarm_consensus.scenario.partly import Partly

_type_info = lru_cache(maxsize=None)(inspect.type_info)
_AMOUNT = re.compile(r"\s*([-+]?(?:\d+[.,]?\d*|[.,]\d+))\s*([^\d\s.,:_][^\d]*\d?)?\s*")
THOUSANDS = re.compile(r"[-+]?[1-9][0-9]{0,2}[.,][0-9]{3}")  # a whole number in one country, a fraction in another
_LONGEST = 100  # characters of a number with its unit; `_AMOUNT` takes quadratic time
_ALIKE = 0.8  # similarity from which an unknown key is a misspelling, and no other word
_GRID = "; is it a UTM coordinate? Measure in metres from a point on the site, and give that point as origin"
_UNITS = {
    "_m_s2": "m/s²",
    "_rad_s": "rad/s",
    "_m_s": "m/s",
    "_j_m": "J/m",
    "_rad": "rad",
    "_deg": "degrees",
    "_m": "m",
    "_s": "s",
    "_j": "J (1 Wh is 3,600 J)",
}


def form_of(content: Any) -> type[Scenario]:
    """Return `Scenario` with the types that shipped systems declare for the sections of a file's content."""
    return _with_types(tuple(declared_types(content if isinstance(content, dict) else {}).items()))


@lru_cache
def _with_types(types: tuple[tuple[str, Any], ...]) -> type[Scenario]:
    fields = [(key, kind, DECLARED[key]) for key, kind in types]
    made = msgspec.defstruct("Scenario", fields, bases=(Scenario,), namespace={"__doc__": Scenario.__doc__})
    return cast("type[Scenario]", made)


def form_problems(content: Any) -> list[str]:
    """Return why plain values are not a `Scenario`, with the fields' paths: at most one reason more than `PROBLEMS`."""
    return list(islice(problems(content, _type_info(form_of(content)), ""), PROBLEMS + 1))


def spell(value: Any) -> str:
    """Format a value as it would appear in the file, shortened."""
    if value is None:
        return "empty"
    if isinstance(value, bool):
        return str(value).lower()
    return _Shortener().repr(value)


class _Shortener(reprlib.Repr):
    def repr_int(self, x: int, level: int) -> str:
        try:
            str(x)
        except ValueError:  # Python refuses to format integers of more than 4300 digits
            return "a number too long to show"
        return super().repr_int(x, level)


def problems(value: Any, kind: inspect.Type, path: str) -> Iterator[str]:  # noqa: PLR0912 - one case for each type
    """Yield the problems of a value of a type, each with the path of its field ('' for the file)."""
    name = path or "the file"
    match kind:
        case inspect.StructType():
            yield from _struct_problems(value, kind, path)
        case inspect.UnionType(types=types):
            if not (value is None and any(isinstance(member, inspect.NoneType) for member in types)):
                yield from problems(value, member_for(value, kind), path)
        case inspect.LiteralType(values=values):
            if not any(value == known and type(value) is type(known) for known in values):
                yield _literal_problem(name, value, values)
        case inspect.ListType(item_type=item) | inspect.VarTupleType(item_type=item):
            yield from _list_problems(value, item, path, None)
        case inspect.TupleType(item_types=items):
            yield from _list_problems(value, items[0], path, len(items))
        case inspect.DictType(value_type=member):
            yield from _dict_problems(value, member, path)
        case inspect.StrType():
            if not isinstance(value, str):
                yield f"{name} is {spell(value)}, must be text"
        case inspect.BoolType():
            if not isinstance(value, bool):
                yield f"{name} is {spell(value)}, must be true or false"
        case inspect.IntType() | inspect.FloatType():
            yield from _number_problems(value, kind, name)
        case inspect.AnyType():
            return  # a user's code validates its own options
        case _:
            raise TypeError(f"no rule for {kind}")  # a new kind of field in scenario.py needs its rule here


def member_for(value: Any, union: inspect.UnionType) -> inspect.Type:
    """Return the member of a union that a value is meant as: one for its list, mapping or word, else the first."""
    members = [member for member in union.types if not isinstance(member, inspect.NoneType)]
    lists = [member for member in members if isinstance(member, inspect.CollectionType) and isinstance(value, list)]
    is_nested = isinstance(value, dict | list)
    structs = [member for member in members if isinstance(member, inspect.StructType) and is_nested]
    words = [member for member in members if isinstance(member, inspect.LiteralType) and value in member.values]
    return (lists or structs or words or members)[0]


def _struct_problems(value: Any, kind: inspect.StructType, path: str) -> Iterator[str]:
    fields = {field.name: field for field in kind.fields}
    name = path or "the file"
    if not isinstance(value, dict):
        yield f"{name} is {spell(value)}, must be a mapping with the keys {', '.join(fields)}"
        return
    prefix = f"{path}." if path else ""
    for key in value:
        if key not in fields:
            comma = "; was a comma meant for a decimal point?" if isinstance(key, int) and value[key] is None else ""
            yield f"{prefix}{_key(key)} is not a known key{comma or nearest(str(key), fields)}"
    for key, field in fields.items():
        if key in value:
            yield from problems(value[key], field.type, f"{prefix}{key}")
        elif field.required:
            yield f"{prefix}{key} is missing"


def _list_problems(value: Any, item: inspect.Type, path: str, length: int | None) -> Iterator[str]:
    if not isinstance(value, list):
        yield f"{path} is {spell(value)}, must be a list"
    elif length is not None and len(value) != length:
        yield f"{path} has {len(value)} values, must have {length}"
    else:
        for index, member in enumerate(value):
            yield from problems(member, item, f"{path}[{index}]")


def _dict_problems(value: Any, member: inspect.Type, path: str) -> Iterator[str]:
    if not isinstance(value, dict):
        by_name = isinstance(member, inspect.StructType) and isinstance(value, list)
        how = f" by name without dashes, as {path}: {{{_named(value)}: {{...}}}}" if by_name else ""
        yield f"{path} is {spell(value)}, must be a mapping{how}"
        return
    for key, each in value.items():
        if not isinstance(key, str):
            yield f"{path} has the key {spell(key)}, must be text"
        yield from problems(each, member, f"{path}.{_key(key)}")


def _number_problems(value: Any, kind: inspect.IntType | inspect.FloatType, name: str) -> Iterator[str]:
    whole = isinstance(kind, inspect.IntType)
    if isinstance(value, bool) or not isinstance(value, int if whole else (int, float)):
        advice = _typed_otherwise(value, name, whole)
        yield f"{name} is {spell(value)}, must be a {'whole ' if whole else ''}number{advice}"
        return
    if isinstance(value, float) and not math.isfinite(value):
        yield f"{name} is {value}, must be a finite number"
        return
    for bound, broken, relation in (
        (kind.gt, operator.le, "greater than"),
        (kind.ge, operator.lt, "at least"),
        (kind.le, operator.gt, "at most"),
        (kind.lt, operator.ge, "less than"),
    ):
        if bound is not None and broken(value, bound):
            hint = _GRID if "_m[" in name and abs(value) > LARGEST else ""
            if name.endswith("_rad") and math.tau < value <= 360:
                hint = f"; if you meant degrees, write {math.radians(value):.5g}"
            yield f"{name} is {spell(value)}, must be {relation} {bound:.12g}{hint}"


def _typed_otherwise(value: Any, name: str, whole: bool) -> str:
    """Suggest how to write a number that was given with a unit, a separator or quotes."""
    amount = _AMOUNT.fullmatch(value) if isinstance(value, str) and len(value) <= _LONGEST else None
    if amount is None:
        return ""
    number, unit = amount[1].replace(",", "."), (amount[2] or "").strip()
    if unit:
        meant = next((text for end, text in _UNITS.items() if name.endswith(end)), "")
        return f" without its unit{', in ' + meant if meant else ''}"
    if THOUSANDS.fullmatch(amount[1]):
        thousands = number.replace(".", "")
        fraction = "" if whole else f", or {float(number):g} if you mean a fraction"
        return f": {thousands}, without a separator or quotes{fraction}"
    if whole and "." in number:
        return ""
    return f": {number}, with a point" if "," in value else f": {number}, without quotes"


def _named(entries: list[Any]) -> str:
    """Return the name that the first entry of a list has, which should have been a key."""
    first = entries[0] if entries and isinstance(entries[0], dict) else {}
    name = first.get("name", next(iter(first)) if len(first) == 1 else "name")
    return name if isinstance(name, str) and name.isidentifier() else "name"


def _literal_problem(name: str, value: Any, known: tuple[Any, ...]) -> str:
    spellings = [str(each) for each in known]
    quoted = isinstance(value, str) and value in spellings  # a valid number, but in quotes
    hint = ", without quotes" if quoted else nearest(str(value).lower(), spellings)
    return f"{name} is {spell(value)}, must be {' or '.join(map(str, sorted(known)))}{hint}"


def _key(key: Any) -> str:
    """Format a key so that a terminal can show it."""
    return key if isinstance(key, str) and key.isprintable() else spell(key)


def respelt(value: Any, kind: inspect.Type) -> Any:
    """Return a value whose misspelt keys have the spelling that their problems suggest, so that it can be checked."""
    kind = member_for(value, kind) if isinstance(kind, inspect.UnionType) else kind
    if isinstance(kind, inspect.StructType) and isinstance(value, dict):
        fields = {field.name: field.type for field in kind.fields}
        meant = {
            key: key if key in fields else next(iter(get_close_matches(str(key), fields, 1, _ALIKE)), key)
            for key in value
        }
        renamed = {key if meant[key] in value else meant[key]: each for key, each in value.items()}
        return {key: respelt(each, fields[key]) if key in fields else each for key, each in renamed.items()}
    if isinstance(kind, inspect.DictType) and isinstance(value, dict):
        return {key: respelt(each, kind.value_type) for key, each in value.items()}
    if isinstance(kind, inspect.ListType | inspect.VarTupleType) and isinstance(value, list):
        return [respelt(each, kind.item_type) for each in value]
    return value


def valid_part(content: Any) -> Scenario:
    """Return the valid part of a file's content, with a `Partly` for each invalid section."""
    for _ in range(2):  # the form has the keys of a system's section only once its name is right
        content = respelt(content, _type_info(form_of(content)))
    return cast("Scenario", next(_converted(content, form_of(content)), Partly({})))


def _converted(value: Any, target: Any) -> Iterator[Any]:
    """Yield a value converted to a type, or its valid part, or nothing."""
    kind = _type_info(target)
    if next(problems(value, kind, ""), None) is None:
        yield msgspec.convert(value, target)
        return
    if isinstance(kind, inspect.UnionType):
        kind = member_for(value, kind)
    if isinstance(kind, inspect.StructType) and isinstance(value, dict):
        yield Partly(dict(_valid_fields(value, kind.cls)))
    elif isinstance(kind, inspect.ListType) and isinstance(kind.item_type, inspect.StructType):
        struct = kind.item_type.cls
        if isinstance(value, list):
            yield [next(_converted(member, struct), Partly({})) for member in value]


def _valid_fields(value: dict[Any, Any], struct: type[msgspec.Struct]) -> Iterator[tuple[str, Any]]:
    fields = {field.name: field for field in msgspec.structs.fields(struct)}
    # probably given under a misspelt key, so the default does not apply
    misspelt = {closest(str(key), fields) for key in value if key not in fields}
    for name, field in fields.items():
        if name in value:
            yield from ((name, each) for each in _converted(value[name], field.type))
        elif not field.required and name not in misspelt:
            yield name, field.default if field.default_factory is msgspec.NODEFAULT else field.default_factory()
