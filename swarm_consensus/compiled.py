"""Selects the compiled form of the package if it was built from the current source, and the source otherwise.

`setup.py` compiles the modules of a robot's tick if a C compiler is available, and records digests of their sources.
A stale build therefore never runs after an edit. ``SWARM_COMPILED=0`` forces the source.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from hashlib import blake2b
from importlib.machinery import SOURCE_SUFFIXES, FileFinder, ModuleSpec, SourceFileLoader
from pathlib import Path
from types import ModuleType

NOTE = "compiled.txt"  # one line per compiled module: the digest of its source, and its path in the package
_PACKAGE = Path(__file__).parent


def digest(source: bytes) -> str:
    return blake2b(source, digest_size=16).hexdigest()


def noted(package: Path, modules: Sequence[str]) -> str:
    """Return the contents of `NOTE` for modules given as paths relative to the package."""
    return "".join([f"{digest((package / module).read_bytes())} {module}\n" for module in modules])


def is_current() -> bool:
    """Return whether a compiled build exists and matches the current source."""
    try:
        note = (_PACKAGE / NOTE).read_text(encoding="utf-8")
        return bool(note) and note == noted(_PACKAGE, [line.split()[1] for line in note.splitlines()])
    except (OSError, IndexError):
        return False


class _FromSource:
    """An import finder that loads this package's modules from source and ignores their extensions."""

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if not path or not name.startswith("swarm_consensus."):
            return None
        found = (FileFinder(folder, (SourceFileLoader, SOURCE_SUFFIXES)).find_spec(name) for folder in path)
        return next((spec for spec in found if spec is not None and spec.loader is not None), None)


RUNS = os.environ.get("SWARM_COMPILED") != "0" and is_current()  # whether the compiled form is in use
if not RUNS:
    sys.meta_path.insert(0, _FromSource())
