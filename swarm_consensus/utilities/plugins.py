"""Loads users' behaviours and systems by name, and reports their failures with file and line."""

from __future__ import annotations

import sys
import traceback
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from hashlib import blake2b
from importlib import import_module, invalidate_caches
from pathlib import Path
from types import ModuleType
from typing import Any

from swarm_consensus.errors import SwarmError, nearest

MANIFEST = "modules.json"  # in a fleet's folder that has copies of the world's own modules
USER_FAULTS = (Exception, SystemExit)  # how a user's code fails; its `sys.exit` must not end a robot or a run
_OURS = str(Path(__file__).parents[1])
_added: set[Path] = set()  # the folders that `look_in` has put on the import path
_restriction: ContextVar[tuple[Collection[str], list[str]] | None] = ContextVar("restriction", default=None)


class PluginError(SwarmError):
    """A user's code cannot be found or constructed, or has failed."""


def offered(group: str) -> dict[str, str]:
    """Return the entry points of a group: ``package.module:name`` by short name."""
    from importlib.metadata import entry_points  # noqa: PLC0415 - slow to import, and seldom needed

    return {entry.name: entry.value for entry in entry_points(group=group)}


def load(name: str) -> tuple[ModuleType, str, Any]:
    """Return the module, the name and the object (or None) of ``package.module:name``, or raise `PluginError`."""
    path, _, attribute = name.partition(":")
    if (restriction := _restriction.get()) is not None and path not in restriction[0]:
        restriction[1].append(path)
        raise PluginError(f"the module {path!r} is imported only with consent: if you trust it, add --allow {path}")
    module = _imported(path)
    return module, attribute, getattr(module, attribute, None)


def look_in(folder: Path, first: bool = False) -> None:
    """Let this process import the modules of a folder: before all others if `first`, and otherwise after them."""
    folder = folder.resolve()
    _look_in_working_directory()
    if first and str(folder) in sys.path:
        sys.path.remove(str(folder))
    if str(folder) not in sys.path:
        sys.path.insert(0 if first else len(sys.path), str(folder))
    _added.add(folder)
    invalidate_caches()


def use_copies(folder: Path) -> None:
    """If a folder is one of a fleet and has copies of its world's modules, prefer them to any other of their names."""
    if (folder / MANIFEST).is_file() and (folder / "fleet.json").is_file():
        look_in(folder, first=True)


def local_folders() -> list[Path]:
    """Return the working directory and the folders given to `look_in`, in the order in which they are searched."""
    local = {*_added, Path.cwd()}
    searched = (Path(entry).resolve() for entry in (*sys.path, ""))
    return [folder for folder in dict.fromkeys(searched) if folder in local]


def is_inside(path: str) -> bool:
    """Return whether a path from a stored file stays within the folder to which it is relative."""
    return "\0" not in path and not {"", ".", ".."} & set(path.split("/"))


def file_digest(file: Path) -> str:
    """Return the hash by which copies of a module are compared; '' if the file is unreadable."""
    try:
        return blake2b(file.read_bytes(), digest_size=8).hexdigest()
    except OSError:
        return ""


@contextmanager
def restricted(allowed: Collection[str] | None) -> Iterator[list[str]]:
    """Let `load` import only these modules (None: any), for names from another computer. Yield those refused."""
    refused: list[str] = []
    before = _restriction.set(None if allowed is None else (allowed, refused))
    try:
        yield refused
    finally:
        _restriction.reset(before)


def missing(module: ModuleType, name: str) -> PluginError:
    """Return the error for a name that a module lacks, with the nearest spelling."""
    known = [each for each, value in vars(module).items() if getattr(value, "__module__", "") == module.__name__]
    return PluginError(f"{module.__name__} has no {name!r}{nearest(name, known)}")


def where(error: BaseException) -> str:
    """Describe an exception with the innermost line of the user's code."""
    if isinstance(error, SyntaxError):
        return encodable(f"{error.filename}:{error.lineno}: {error.msg}")
    frames = traceback.extract_tb(error.__traceback__)
    others = (_OURS, "<frozen")
    users = [each for each in frames if not each.filename.startswith(others) and "site-packages" not in each.filename]
    last = (users or frames)[-1]
    return encodable(f"{last.filename}:{last.lineno}: {type(error).__name__}: {error}")


def encodable(text: str) -> str:
    """Return text from a user's code with escapes for lone surrogates, which no message or file can hold.

    Python puts them into file names and arguments for bytes that are not UTF-8.
    """
    return text.encode(errors="backslashreplace").decode()


def _look_in_working_directory() -> None:
    if "" not in sys.path:  # last, so that it shadows nothing that is installed
        sys.path.append("")


def _imported(name: str) -> ModuleType:
    _look_in_working_directory()
    try:
        return import_module(name)
    except ModuleNotFoundError as error:
        if error.name is None or not f"{name}.".startswith(f"{error.name}."):
            raise PluginError(f"{name} can't be imported: {where(error)}") from error
        repair = "run from the folder that contains it, add that folder to PYTHONPATH, or install it"
        raise PluginError(f"there is no module {error.name!r}: {repair}") from None
    except USER_FAULTS as error:
        raise PluginError(f"{name} can't be imported: {where(error)}") from error


def guarded(who: str, method: Callable[..., Any]) -> Callable[..., Any]:
    """Wrap a user's function, so that it raises `PluginError` with file and line."""

    def ask(*arguments: Any) -> Any:
        try:
            found = method(*arguments)
            return [*found] if isinstance(found, Iterator) else found
        except USER_FAULTS as error:
            raise PluginError(f"{who} failed: {where(error)}") from error

    return ask
