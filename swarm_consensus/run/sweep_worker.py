"""What a worker of a sweep does around a run: it takes the caller's code, and ends with the caller."""

from __future__ import annotations

import os
import pickle
import sys
import threading
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from importlib.util import spec_from_file_location
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any, TypeAlias

from swarm_consensus.errors import InputError
from swarm_consensus.motion.behaviour import MAKERS
from swarm_consensus.run.object_digest import ObjectDigest
from swarm_consensus.utilities.plugins import USER_FAULTS, where

Variable: TypeAlias = tuple[str, str, str]  # a module, one of its classes or '', and the name of an attribute
_WATCH_S = 0.2  # s, between two looks at the caller


@dataclass(frozen=True, slots=True)
class ModuleSource:
    """One of the user's modules."""

    file: Path  # on the caller's machine
    text: bytes


@dataclass(frozen=True, slots=True)
class SentCode:
    """The user's code as the caller of a sweep has it."""

    digest: str
    sources: Mapping[str, ModuleSource]  # by the name of the module
    objects: bytes  # a pickle of the registered behaviours by name, and of the values by `Variable`


class _SentLoader(SourceFileLoader):
    """Loads a module from the text that was sent, whatever its file and its cached bytecode contain."""

    text = b""

    def get_code(self, fullname: str) -> CodeType:
        return compile(self.text, self.path, "exec", dont_inherit=True)


class _Worker:
    """The code of this process. While it has any, it is the first finder of the import system."""

    def __init__(self) -> None:
        self.lock = threading.Lock()  # the threads of a Dask worker share its modules, and may serve two sweeps
        self.given: SentCode | None = None  # to a local worker, at its start
        self._digest = ""
        self._sources: Mapping[str, ModuleSource] = {}
        self._registered: list[str] = []

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        source = self._sources.get(name)
        if source is None:
            return None
        own = None if source.file.exists() else PathFinder.find_spec(name, path)  # data files may lie beside it
        loader = _SentLoader(name, (own and own.origin) or str(source.file))
        loader.text = source.text
        return spec_from_file_location(name, loader.path, loader=loader)

    def take(self, code: SentCode) -> None:
        """Replace the code of an earlier sweep, or raise `InputError`."""
        if code.digest == self._digest:
            return
        self._forget({name.partition(".")[0] for name in (*self._sources, *code.sources)})
        self._sources = code.sources
        if self not in sys.meta_path:
            sys.meta_path.insert(0, self)
        try:
            makers, variables = pickle.loads(code.objects)
            for (module, owner, name), value in variables.items():
                _assign(import_module(module), owner, name, value)
        except USER_FAULTS as error:
            repair = "install what it needs on each worker, or pass jobs=1"
            raise InputError([f"a worker cannot load your code: {where(error)}; {repair}"]) from None
        MAKERS.update(makers)
        self._registered = [*makers]
        self._digest = code.digest

    def _forget(self, packages: set[str]) -> None:
        self._digest = ""
        for name in [name for name in sys.modules if name.partition(".")[0] in packages]:
            del sys.modules[name]
        for name, maker in [*MAKERS.items()]:
            if name in self._registered or str(maker.__module__).partition(".")[0] in packages:
                del MAKERS[name]


_WORKER = _Worker()


def _assign(module: ModuleType, owner: str, name: str, value: Any) -> None:
    """Set a variable unless it has this value, since other objects may refer to the one that is there."""
    holder = getattr(module, owner, None) if owner else module
    if holder is None:  # a class that a reload has left behind
        return
    if module.__name__ == "__main__" or name not in vars(holder) or _differs(vars(holder)[name], value):
        setattr(holder, name, value)


def _differs(first: object, second: object) -> bool:
    return ObjectDigest(first).hex != ObjectDigest(second).hex


def start_local_worker(caller: int, folder: Path, code: SentCode) -> None:
    """Prepare a process that joblib has started. It ends once `caller` has ended, even by SIGKILL."""
    os.chdir(folder)
    _WORKER.given = code
    threading.Thread(target=_end_with, args=(caller,), daemon=True).start()


def _end_with(caller: int) -> None:
    while os.getppid() == caller:
        time.sleep(_WATCH_S)
    os._exit(1)


def run_with(code: SentCode | None, run: bytes) -> Any:
    """Call a pickled function with this code, by default that of `start_local_worker`.

    The function is unpickled afterwards, because that imports the modules of its metrics.
    """
    with _WORKER.lock:
        if (wanted := code or _WORKER.given) is not None:
            _WORKER.take(wanted)
        return pickle.loads(run)()
