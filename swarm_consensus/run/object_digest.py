"""A digest of Python objects that is equal in every process, unlike their pickle."""

from __future__ import annotations

import dis
import hashlib
import sys
from collections.abc import Iterator
from contextlib import suppress
from types import CodeType, FunctionType, ModuleType
from typing import Any

import numpy as np

_ATOMS = (type(None), bool, int, float, complex, str, bytes)
_DERIVED = ("_abc_", "__")  # prefixes of the attributes that Python computes for a class


class ObjectDigest:
    """Hashes code and data. What can be imported counts by its name, and the rest by its content, as in cloudpickle.

    File names and line numbers do not count, since they change whenever a notebook runs a cell.

    Attributes
    ----------
    modules
        The names of the modules to which the objects refer.
    """

    def __init__(self, value: object) -> None:
        self.modules: set[str] = set()
        self._hash = hashlib.sha256()
        self._seen: dict[int, object] = {}  # holds each object, so that no other one gets its id
        waiting = [value]
        while waiting:
            waiting += self._parts(waiting.pop())
        self.hex = self._hash.hexdigest()

    def _parts(self, value: Any) -> list[Any]:  # noqa: PLR0911 - one for each type
        """Hash what an object holds itself, and return the objects of which it consists."""
        self._hash.update(type(value).__name__.encode())
        if isinstance(value, _ATOMS):
            self._hash.update(value if isinstance(value, bytes) else ascii(value).encode())
            return []
        if isinstance(value, tuple):
            return [len(value), *value]
        if isinstance(value, set | frozenset):
            return [len(value), *sorted(value, key=repr)]
        if isinstance(value, CodeType):
            self.modules.update(_operands(value, "IMPORT_NAME"))
            return [value.co_code, value.co_names, value.co_varnames, value.co_consts]
        if isinstance(value, ModuleType):
            self.modules.add(value.__name__)
            return [value.__name__]
        if _is_importable(value):
            self.modules.add(value.__module__)
            return [value.__module__, value.__qualname__]
        if id(value) in self._seen:
            return []
        self._seen[id(value)] = value
        return _content(value)


def nested_code(code: CodeType) -> Iterator[CodeType]:
    """Yield a code object and all that it contains."""
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from nested_code(constant)


def _content(value: Any) -> list[Any]:  # noqa: PLR0911 - one for each type
    """Return the parts of an object that has no importable name."""
    if isinstance(value, list):
        return [tuple(value)]
    if isinstance(value, dict):
        return [tuple(value.items())]
    if isinstance(value, np.ndarray) and not value.dtype.hasobject:
        return [str(value.dtype), value.shape, value.tobytes()]
    if isinstance(value, FunctionType):
        return [value.__code__, value.__defaults__, value.__kwdefaults__, *_free_values(value)]
    if isinstance(value, type):
        members = vars(value).items()
        return [value.__bases__, *[each for each in members if callable(each[1]) or not each[0].startswith(_DERIVED)]]
    if isinstance(value, staticmethod | classmethod):
        return [value.__func__]
    if isinstance(value, property):
        return [value.fget]
    if hasattr(type(value), "cache_info"):  # of `functools.cache`, which pickles only its name
        return [value.__wrapped__]
    with suppress(Exception):  # an object that cannot be pickled, such as an open file, counts by its type
        return [tuple(each) if isinstance(each, Iterator) else each for each in value.__reduce_ex__(4)]
    return []


def _free_values(function: FunctionType) -> Iterator[Any]:
    """Yield the variables of a function's closure, and the global ones that it reads."""
    for cell in function.__closure__ or ():
        with suppress(ValueError):  # not assigned yet
            yield cell.cell_contents
    names = {name for code in nested_code(function.__code__) for name in _operands(code, "LOAD_GLOBAL")}
    yield from ((name, function.__globals__[name]) for name in sorted(names & function.__globals__.keys()))


def _operands(code: CodeType, operation: str) -> Iterator[str]:
    return (each.argval for each in dis.get_instructions(code) if each.opname == operation)


def _is_importable(value: Any) -> bool:
    """Return whether another process finds a function or a class under its name."""
    if not callable(value):
        return False
    module = getattr(value, "__module__", None)
    name = getattr(value, "__qualname__", None)
    if not (isinstance(module, str) and isinstance(name, str)) or module == "__main__":
        return False
    found: Any = sys.modules.get(module)
    for part in name.split("."):
        found = getattr(found, part, None)
    return found is value or (isinstance(value, type) and module == "builtins")
