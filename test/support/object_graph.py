"""Compares everything that two objects hold, also in compiled classes and closures."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterator, Mapping
from enum import Enum
from functools import partial
from types import BuiltinMethodType, FunctionType, MethodType, ModuleType
from typing import Any

import numpy as np
import shapely

from swarm_consensus.safety.per_site import PerSite

_PLAIN = (str, bytes, bytearray, int, bool, type(None), Enum, range, type, ModuleType)


def differences(one: object, other: object, is_exempt: Callable[[str], bool]) -> Iterator[str]:
    """Yield the shortest path to each value that differs. A step of a path is ``Class.attribute`` or ``[key]``."""
    due, seen = deque([((), one, other)]), {}
    while due:
        path, left, right = due.popleft()
        if left is right or (id(left), id(right)) in seen:
            continue
        seen[id(left), id(right)] = left, right  # which keeps the identities of temporary values in use
        parts = [_parts(left), _parts(right)]
        if type(left) is not type(right) or parts[0] is None or parts[1] is None:
            if type(left) is not type(right) or not _is_equal(left, right):
                yield " ".join(path)
        elif parts[0].keys() != parts[1].keys():
            yield " ".join(path)
        else:
            due += [((*path, step), part, parts[1][step]) for step, part in parts[0].items() if not is_exempt(step)]


def _is_equal(one: Any, other: Any) -> bool:
    if isinstance(one, np.ndarray | float | complex | np.number):
        return np.shape(one) == np.shape(other) and np.allclose(one, other, equal_nan=True)
    return bool(one == other)


def _parts(value: Any) -> dict[str, Any] | None:
    """Return what a value holds, by step; None if it is compared as a whole."""
    if isinstance(value, np.ndarray) and value.dtype == object:
        value = list(value.flat)
    if isinstance(value, (*_PLAIN, float, complex, np.generic, np.ndarray, shapely.Geometry, set, frozenset)):
        return None
    if isinstance(value, Mapping):
        return _items([(key if isinstance(key, _PLAIN) else place, e) for place, (key, e) in enumerate(value.items())])
    if isinstance(value, FunctionType):
        return _items(enumerate([cell.cell_contents for cell in value.__closure__ or ()]))
    if isinstance(value, MethodType | BuiltinMethodType | partial):
        return _items(enumerate([value.func, *value.args] if isinstance(value, partial) else [value.__self__]))
    if isinstance(value, list | tuple | deque) or type(value).__name__.startswith("vec"):
        return _items(enumerate(value))
    return {"PerSite()": value()} if isinstance(value, PerSite) else _attributes(value)


def _attributes(value: Any) -> dict[str, Any]:
    names = {*getattr(value, "__dict__", ()), *getattr(value, "__struct_fields__", ())}
    for kind in type(value).__mro__:
        for listing in ("__slots__", "__mypyc_attrs__"):
            names.update(getattr(kind, listing, ()))
    names -= {"__dict__", "__weakref__"}
    return {f"{type(value).__name__}.{name}": getattr(value, name) for name in sorted(names) if hasattr(value, name)}


def _items(pairs: Any) -> dict[str, Any]:
    return {f"[{key}]": each for key, each in pairs}
