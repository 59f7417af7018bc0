"""Decides which tests must run on the source instead of the compiled package.

Compiled code calls compiled functions and methods directly, so a patch on one has no effect and a mutant test would
pass without testing anything. Most compiled classes also refuse subclasses. Tests that need either carry the marker
``source``. `patches_compiled_code` finds the plain cases at collection; `install_guard` fails any other test that
patches compiled code.
"""

from __future__ import annotations

import ast
import functools
import inspect
import re
from collections.abc import Callable, Iterable
from pathlib import Path
from types import CodeType, FunctionType, ModuleType
from typing import Any
from unittest import mock

import pytest

_SUBCLASSABLE = {"Agent", "Shield", "SetpointFollower"}  # compiled with allow_interpreted_subclasses
_PATCH = re.compile(r'monkeypatch\.(?:set|del)attr\(\s*("?)([\w.]+)\1\s*[,)]')


def _compiled_modules() -> frozenset[str]:
    """Read ``COMPILED`` from setup.py, so that both forms of the package select the same tests."""
    setup = ast.parse((Path(__file__).parents[2] / "setup.py").read_text(encoding="utf-8"))
    assigned = {ast.unparse(node.targets[0]): node.value for node in setup.body if isinstance(node, ast.Assign)}
    paths = ast.literal_eval(assigned["COMPILED"])
    return frozenset(f"swarm_consensus.{path.removesuffix('.py').replace('/', '.')}" for path in paths)


COMPILED = _compiled_modules()


def is_compiled(target: object) -> bool:
    """Return whether a patch target (dotted path, module, class or instance) belongs to a compiled module."""
    if isinstance(target, str):
        return any(target.startswith(f"{module}.") for module in COMPILED)
    if isinstance(target, ModuleType):
        return target.__name__ in COMPILED
    return any(base.__module__ in COMPILED for base in (target if isinstance(target, type) else type(target)).__mro__)


@functools.cache
def may_need_source(path: Path) -> bool:
    """Return False for a test file that neither patches, subclasses nor marks anything."""
    return re.search(r"monkeypatch\.|mark\.source|class \w+\(", path.read_text(encoding="utf-8")) is not None


def patches_compiled_code(roots: Iterable[object], module: str) -> bool:
    """Return whether a test module's functions or classes, or those they name, patch or subclass compiled code."""
    pending, seen = list(roots), set()
    while pending:
        each = pending.pop()
        if isinstance(each, type | FunctionType) and each.__module__ == module and each not in seen:
            seen.add(each)
            if isinstance(each, type):
                if any(base.__module__ in COMPILED and base.__name__ not in _SUBCLASSABLE for base in each.__mro__):
                    return True
                pending += vars(each).values()
            elif _patches(each):
                return True
            else:
                pending += map(each.__globals__.get, _names(each.__code__))
    return False


def _names(code: CodeType) -> list[str]:
    nested = [name for inner in code.co_consts if isinstance(inner, CodeType) for name in _names(inner)]
    return [*code.co_names, *nested]


@functools.cache
def _patches(function: FunctionType) -> bool:
    """Return whether a function's text has a ``monkeypatch.setattr`` on a compiled module or class."""
    if "monkeypatch" not in function.__code__.co_varnames:
        return False
    for quoted, path in _PATCH.findall(inspect.getsource(function)):
        first, *rest = path.split(".")
        target = path if quoted else function.__globals__.get(first)
        for name in () if quoted else rest:
            target = getattr(target, name, None)
        if is_compiled(target):
            return True
    return False


def _refuse_compiled(target: object) -> None:
    if is_compiled(target):
        pytest.fail(f"{target!r} is compiled and may ignore the patch: mark the test with @pytest.mark.source")


def install_guard() -> None:
    """Make ``monkeypatch`` and `unittest.mock.patch` fail the test if their target is compiled."""

    def guard(owner: type, name: str, target_of: Callable[..., object]) -> None:
        original = getattr(owner, name)

        def checked(*args: Any, **kwargs: Any) -> Any:
            _refuse_compiled(target_of(*args, **kwargs))
            return original(*args, **kwargs)

        setattr(owner, name, checked)

    for name in ("setattr", "delattr"):
        guard(pytest.MonkeyPatch, name, lambda _, target, *args, **kwargs: target)
    guard(mock._patch, "__enter__", lambda patcher: patcher.getter())
