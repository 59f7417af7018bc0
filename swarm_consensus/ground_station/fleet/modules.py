"""A world's own Python modules: which files a robot needs for them, and the copies in a fleet's folders.

The copies lie beside the folder's world file, as do those of ``mission.files``. ``modules.json`` lists them all with
their digests.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from importlib.machinery import PathFinder
from importlib.util import cache_from_source
from pathlib import Path, PurePosixPath

import msgspec

from swarm_consensus.errors import UNREADABLE, InputError
from swarm_consensus.network.key_files import GROUP, PRIVATE
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.data_files import data_files
from swarm_consensus.scenario.systems import named_code
from swarm_consensus.utilities.imports import imported_names
from swarm_consensus.utilities.plugins import MANIFEST, file_digest, is_inside, local_folders, offered

MOST_FILES = 2000
MOST_BYTES = 100_000_000  # of all files together
ON_BOARD = frozenset(  # every robot has these packages
    "swarm_consensus numpy scipy shapely daqp librt msgspec mypy_extensions nacl yaml rich rclpy".split()  # noqa: SIM905
)
_TAKEN = ("keys", "facts", "start", "local", "gateway")  # in a robot's folder; a package cannot have such a name
_FOREIGN = ("fleet.json", "verdict.json")  # mark a fleet's folder and a run folder, which are no part of a package


class ModuleList(msgspec.Struct, frozen=True):
    """The content of ``modules.json``."""

    files: dict[str, str]  # digest by path, which is relative to the folder


@dataclass(frozen=True, slots=True)
class OwnModules:
    """The code that a world needs beyond this package."""

    files: dict[str, Path] = field(default_factory=dict)  # by path in a robot's folder
    installed: set[str] = field(default_factory=set)  # top-level packages that the user must install on each robot


def own_modules(scenario: Scenario, folders: Sequence[Path]) -> OwnModules:
    """Return the modules that a world names, and all that their import statements reach. This runs none of them.

    A module is local if it lies in one of the `folders`, and no installed one has its name. A local package with an
    ``__init__.py`` counts as a whole, with its data files.

    Raises `InputError` if a package has a name that a robot's folder uses, or if the files exceed the limits.
    """
    found = OwnModules()
    named = [*named_code(scenario)]
    waiting = [name.partition(":")[0] for name, _ in named if ":" in name]
    for name, group in named:
        if ":" not in name and (target := offered(group).get(name)):
            found.installed.add(target.partition(":")[0].partition(".")[0])
    if not waiting:
        return found
    local = {*folders, *local_folders()}
    elsewhere = [entry for entry in sys.path if Path(entry).resolve() not in local]
    seen: set[str] = set()
    while waiting:
        name = waiting.pop()
        top = name.partition(".")[0]
        if name in seen or top in ON_BOARD or top in sys.stdlib_module_names:
            continue
        seen.add(name)
        if parent := name.rpartition(".")[0]:
            waiting.append(parent)
        root = _root_of(top, folders, elsewhere)
        if root is None:
            found.installed.add(top)
        elif (file := _file_of(name, root)) is not None:
            _add(found.files, file, root)
            waiting += imported_names(file, name)
    return found


def with_data_files(modules: OwnModules, scenario: Scenario) -> OwnModules:
    """Add the files of ``mission.files``. Raises `InputError` if one would replace another file of a package."""
    data = data_files(scenario)
    for path, file in data.items():
        if not file.samefile(other := modules.files.get(path, file)):
            raise InputError([f"mission.files has {path!r}, but the folders get {other} under that name; rename one"])
    return OwnModules(modules.files | data, modules.installed)


def uncarried_notes(modules: OwnModules, scenario: Scenario, folder: Path) -> Iterator[str]:
    """Yield a note for each of ``mission.options`` that names a file in the world's `folder` without a copy."""
    carried = {file.resolve() for file in modules.files.values()}
    for key, value in scenario.mission.options.items():
        if isinstance(value, str) and os.path.isfile(folder / value) and (folder / value).resolve() not in carried:
            yield f"mission.options.{key} names the file {value}, which the robots will lack; list it in mission.files"


def module_digests(scenario: Scenario) -> dict[str, str]:
    """Return the digests of a world's local files by path, as this process finds them; none if they are too many.

    In a fleet's folder only the listed copies count, because copying it to a robot deletes no earlier ones.
    """
    try:
        folders = local_folders()
        listed = {folder: read_manifest(folder) for folder in folders}
        files = own_modules(scenario, folders).files
    except InputError:
        return {}
    digests = {path: file_digest(file) for path, file in data_files(scenario).items()}
    for path, file in files.items():
        copies = listed[file.parents[path.count("/")]]
        if path in copies or not copies:
            digests[path] = file_digest(file)
    return digests


def _root_of(top: str, folders: Sequence[Path], elsewhere: Sequence[str]) -> Path | None:
    """Return the folder that has a top-level module, unless one that is installed `elsewhere` hides it."""
    installed = PathFinder.find_spec(top, elsewhere)
    if installed is not None and installed.has_location:
        return None
    regular = (folder for folder in folders if _file_of(top, folder) is not None)
    without_init = (folder for folder in folders if any((folder / top).glob("**/*.py")))
    return next(regular, None) or next(without_init, None)


def _file_of(name: str, root: Path) -> Path | None:
    """Return a module's file; None for a package without ``__init__.py``, or for a name that is not a module."""
    spec = PathFinder.find_spec(name.rpartition(".")[2], [str(root.joinpath(*name.split(".")[:-1]))])
    return None if spec is None or spec.origin is None else Path(spec.origin)


def _add(files: dict[str, Path], file: Path, root: Path) -> None:
    """Add a module's file; for an ``__init__.py``, all files of its package."""
    first, *rest = file.relative_to(root).parts
    if rest and first in _TAKEN:
        raise InputError([f"{root / first}: a robot's folder uses the name '{first}' itself; rename this package"])
    repair = "move what the robots do not need out of the package, or install it on them"
    for each in _package_files(file.parent) if file.stem == "__init__" else [file]:
        files[each.relative_to(root).as_posix()] = each
        if len(files) > MOST_FILES:
            raise InputError([f"{root / first}: the world's modules have more than {MOST_FILES} files; {repair}"])
    size = sum(each.stat().st_size for each in files.values())
    if size > MOST_BYTES:
        sizes = f"{size / 1e6:.0f} MB, must be at most {MOST_BYTES / 1e6:.0f}"
        raise InputError([f"{root / first}: the world's modules have {sizes}; {repair}"])


def _package_files(package: Path) -> Iterator[Path]:
    """Yield the files of a package, without hidden files, caches, secret keys, fleet folders and run folders."""
    for folder, inner, names in os.walk(package, followlinks=True):
        if any(name in _FOREIGN for name in names):
            inner.clear()
            continue
        inner[:] = sorted(name for name in inner if not name.startswith(".") and name != "__pycache__")
        wanted = (name for name in sorted(names) if not name.startswith(".") and not name.endswith((PRIVATE, GROUP)))
        yield from (file for name in wanted if (file := Path(folder, name)).is_file())


def read_manifest(folder: Path) -> dict[str, str]:
    """Return the digests of the copies that a folder must have, by path. Raises `InputError` if the list is damaged."""
    path = folder / MANIFEST
    if not path.exists():
        return {}
    repair = "delete it, and run 'swarm fleet make' again"
    try:
        files = msgspec.json.decode(path.read_bytes(), type=ModuleList).files
    except UNREADABLE as error:
        raise InputError([f"{path}: is damaged ({error}); {repair}"]) from None
    for name in files:
        if not is_inside(name):
            raise InputError([f"{path}: lists {name!r}, which is outside its folder; {repair}"])
    return files


def read_files(files: Mapping[str, Path]) -> dict[str, bytes]:
    """Return the content of the files by path, with their manifest if there are any. Raises `InputError`."""
    try:
        contents = {path: file.read_bytes() for path, file in files.items()}
    except OSError as error:
        raise InputError([f"{error.filename}: {error.strerror}; the robots need this file"]) from None
    manifest = ModuleList({path: file_digest(file) for path, file in sorted(files.items())})
    return contents | {MANIFEST: msgspec.json.format(msgspec.json.encode(manifest)) + b"\n"} if files else {}


def outdated_copies(folder: Path, contents: Mapping[str, bytes]) -> Iterator[Path]:
    """Yield the copies in a folder that are not among the `contents`, and the bytecode of all copies."""
    for path in read_manifest(folder):
        file = folder / path
        if file.suffix == ".py":  # Python overlooks an edit that keeps the size and the second
            yield Path(cache_from_source(str(file)))
        if path not in contents:
            yield file
    if MANIFEST not in contents:
        yield folder / MANIFEST


def copy_problems(folder: Path) -> Iterator[str]:
    """Yield the copies that are missing, changed or hidden. Raises `InputError` as `read_manifest`."""
    repair = "run 'swarm fleet make', and copy the folder again"
    listed = read_manifest(folder)
    for path, digest in listed.items():
        package = PurePosixPath(path.removesuffix(".py"), "__init__.py").as_posix()
        if not (folder / path).is_file():
            yield f"{path} is missing: {repair}"
        elif file_digest(folder / path) != digest:
            yield f"{path} was changed in this folder: change the original instead, {repair}"
        elif package not in listed and (folder / package).is_file():
            yield f"{package} is left from an earlier copy, and hides {path}: delete it"
