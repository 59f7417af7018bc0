"""The user's code of a sweep, as the calling process has it: behaviours, systems and metrics, with their data files."""

from __future__ import annotations

import inspect
import os
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cached_property
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from importlib.util import find_spec
from pathlib import Path
from types import FunctionType
from typing import Any

import cloudpickle
import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.motion.behaviour import MAKERS
from swarm_consensus.run.object_digest import ObjectDigest, nested_code
from swarm_consensus.run.sweep_metrics import Metric
from swarm_consensus.run.sweep_worker import ModuleSource, SentCode, Variable
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.data_files import data_files
from swarm_consensus.scenario.systems import named_code
from swarm_consensus.utilities.imports import imported_names
from swarm_consensus.utilities.plugins import file_digest, offered

_LIBRARIES = {"site-packages", "dist-packages"}  # the folders of installed packages, which each worker has itself
_NUMBERS = (type(None), bool, int, float, complex)


class SweepCode:
    """Collects the code that `worlds` and `metrics` need. Nothing is collected until `digest` or `sent` is used.

    Modules count by their source and the present values of their plain variables. The functions and classes of a
    notebook or a script, which no worker can import, count by their content.
    """

    def __init__(self, worlds: Sequence[Scenario], metrics: Mapping[str, Metric]) -> None:
        named = dict.fromkeys(each for world in worlds for each in named_code(world))
        self._makers = {name: MAKERS[name] for name, _ in named if name in MAKERS}
        self._functions = [each for each in metrics.values() if not isinstance(each, str)]
        paths = [offered(group).get(name, name) for name, group in named if name not in self._makers]
        paths += [each for each in metrics.values() if isinstance(each, str)]
        self._paths = [path.partition(":")[::2] for path in paths if ":" in path]
        self._script_names = [name for module, name in self._paths if module == "__main__"]
        files = dict.fromkeys(file for world in worlds for file in data_files(world).values())
        self.data = {file: file_digest(file) for file in files}

    @cached_property
    def digest(self) -> str:
        """What differs if the code or its data differ. Raises `InputError` if a module differs from its file."""
        texts = {name: source.text for name, source in self._sources.items()}
        return ObjectDigest((texts, self._objects, self._functions, [*self.data.values()])).hex

    def sent(self) -> SentCode:
        """Return the code for another process. Raises `InputError` as `digest` and `pickled` do."""
        return SentCode(self.digest, self._sources, pickled(self._objects))

    @cached_property
    def _objects(self) -> tuple[dict[str, Any], dict[Variable, Any]]:
        variables = {key: value for name in self._sources for key, value in _variables(name)}
        return self._makers | self._script_makers, variables | self._script_objects

    @property
    def _script_objects(self) -> dict[Variable, Any]:
        """The objects that are named as ``__main__:name``."""
        script = vars(sys.modules["__main__"])
        return {("__main__", "", name): script[name] for name in self._script_names if name in script}

    @property
    def _script_makers(self) -> dict[str, Any]:
        """The behaviours that a script has registered, and that a world names as ``__main__:name``."""
        return {name: MAKERS[name] for name in self._script_names if name in MAKERS}

    @cached_property
    def _sources(self) -> dict[str, ModuleSource]:
        referred = ObjectDigest((self._makers, self._script_makers, self._script_objects, self._functions)).modules
        sources = _reached({*referred, *[module for module, _ in self._paths]})
        for name in sources:
            _require_current(name, sources)
        return sources


def pickled(value: object) -> bytes:
    """Return an object as bytes for a worker, or raise `InputError`."""
    try:
        return bytes(cloudpickle.dumps(value))
    except Exception as error:
        repair = "create that object inside the function or class, move the code into a module, or pass jobs=1"
        raise InputError([f"a behaviour, system or metric cannot be sent to the workers: {error}; {repair}"]) from None


def _reached(names: Iterable[str]) -> dict[str, ModuleSource]:
    """Return the user's modules among these, and all that their import statements reach. This runs none of them."""
    found = {}
    seen = set()
    waiting = [*names]
    while waiting:
        name = waiting.pop()
        if not name or name in seen:
            continue
        seen.add(name)
        waiting.append(name.rpartition(".")[0])
        if (source := _source(name)) is not None:
            found[name] = source
            waiting += imported_names(source.file, name)
    return dict(sorted(found.items()))


def _source(name: str) -> ModuleSource | None:
    """Return the source of a module; None if it is installed, compiled or no module."""
    if name.partition(".")[0] in {"__main__", "swarm_consensus", *sys.stdlib_module_names}:
        return None
    spec = _spec(name)
    if spec is None:
        return None
    if spec.origin is None and spec.submodule_search_locations:  # a package without __init__.py
        file = Path(next(iter(spec.submodule_search_locations)), "__init__.py")
    elif spec.origin is not None and isinstance(spec.loader, SourceFileLoader):
        file = Path(spec.origin)
    else:
        return None
    if _LIBRARIES & set(file.parts):
        return None
    try:
        return ModuleSource(file, b"" if spec.origin is None else file.read_bytes())
    except OSError as error:
        raise InputError([f"{file}: {error.strerror}, but the sweep needs the module {name}; restore it"]) from None


def _spec(name: str) -> ModuleSpec | None:
    """Find a module without importing its package."""
    if name in sys.modules:
        return getattr(sys.modules[name], "__spec__", None)
    package, _, last = name.rpartition(".")
    if not package:
        return find_spec(name)
    parent = _spec(package)
    folders = None if parent is None else parent.submodule_search_locations
    return PathFinder.find_spec(last, [*folders]) if folders else None


def _members(module: str) -> Iterator[tuple[Variable, Any]]:
    """Yield the attributes of a module and of its classes, if it is imported."""
    for name, value in [*vars(sys.modules[module]).items()] if module in sys.modules else ():
        yield (module, "", name), value
        if isinstance(value, type) and value.__module__ == module:
            yield from (((module, name, key), each) for key, each in vars(value).items())


def _variables(module: str) -> Iterator[tuple[Variable, Any]]:
    """Yield the plain variables of a module, which the caller may have changed since the import."""
    for key, value in _members(module):
        _, owner, name = key
        is_pythons = name.startswith("_" if owner else "__")  # enumerations and named tuples add such attributes
        with suppress(RecursionError):  # a list that contains itself
            if not is_pythons and _is_plain(value):
                yield key, value


def _is_plain(value: Any) -> bool:
    """Return whether a value is data that means the same on every machine, unlike a path."""
    if type(value) is str:
        return os.sep not in value
    if type(value) in (list, tuple, set, frozenset):
        return all(map(_is_plain, value))
    if type(value) is dict:
        return all(map(_is_plain, value.items()))
    if type(value) is np.ndarray or isinstance(value, np.generic):
        return not value.dtype.hasobject
    return type(value) in _NUMBERS


def _require_current(module: str, sources: Mapping[str, ModuleSource]) -> None:
    """Raise `InputError` if a function of an imported module is not the one that its file defines."""
    members = (each.__func__ if isinstance(each, staticmethod | classmethod) else each for _, each in _members(module))
    loaded = [inspect.unwrap(each) for each in members if isinstance(each, FunctionType)]
    codes = [each.__code__ for each in loaded if isinstance(each, FunctionType)]
    for name, source in sources.items():
        own = [code for code in codes if code.co_filename == str(source.file)]
        if not own:
            continue
        reload = " and then ".join(f"importlib.reload({each})" for each in dict.fromkeys((name, module)))
        refusal = InputError([f"{source.file} has changed since this process imported it; call {reload}"])
        try:
            written = [*nested_code(compile(source.text, source.file, "exec", dont_inherit=True))]
        except (SyntaxError, ValueError):
            raise refusal from None
        for code in own:  # a reload keeps the functions that the file has lost, so those do not count
            versions = [ObjectDigest(each).hex for each in written if each.co_qualname == code.co_qualname]
            if versions and ObjectDigest(code).hex not in versions:
                raise refusal
