"""Lazy exports for a system's module ``public``, which is all that code outside ``systems`` may import.

A robot must load no simulator, and a halt must not wait for unrelated imports. So each name is imported on first use.
"""

from __future__ import annotations

import ast
from collections.abc import Callable
from importlib import import_module
from pathlib import Path


def lazy_exports(file: str) -> Callable[[str], object]:
    """Return the ``__getattr__`` of the module in a file, for the names that it imports under ``TYPE_CHECKING``."""
    block = next(each for each in ast.parse(Path(file).read_bytes()).body if isinstance(each, ast.If))
    imports = [each for each in block.body if isinstance(each, ast.ImportFrom)]
    modules = {alias.name: each.module or "" for each in imports for alias in each.names}

    def find(name: str) -> object:
        if name not in modules:
            raise AttributeError(f"{file} exports no {name!r}")
        return getattr(import_module(modules[name]), name)

    return find
