"""Finds and loads world files."""

from __future__ import annotations

import os
import sys
from pathlib import Path
from typing import Annotated

import msgspec
from msgspec import structs

from swarm_consensus.errors import UNREADABLE, InputError, nearest
from swarm_consensus.network.key_files import PUBLIC
from swarm_consensus.robot.admission.notices import FLEET
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.limits import read_text
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.scenario.reading.migration import SAFE_DEFAULTS_SINCE
from swarm_consensus.scenario.reading.stored import STAMP, is_stored, purpose_of


class _Version(msgspec.Struct):
    version: Annotated[int, msgspec.Meta(ge=2)]


def folders() -> list[Path]:
    """Return the folders that hold worlds: here, the source checkout, and where the package was installed."""
    share = Path("share") / "swarm_consensus" / "worlds"
    checkout = Path(__file__).resolve().parents[3]
    prefixes = [Path(prefix) for prefix in os.environ.get("AMENT_PREFIX_PATH", "").split(os.pathsep) if prefix]
    candidates = [Path("worlds"), *([checkout / "worlds"] if (checkout / "setup.py").exists() else [])]
    candidates += [prefix / share for prefix in [*prefixes, Path(sys.prefix)]]
    return [folder for folder in candidates if folder.is_dir()]


def worlds() -> list[Path]:
    """Return all worlds that can be named without a path, the first of each name, sorted by name."""
    found: dict[str, Path] = {}
    for folder in folders():
        for path in sorted(folder.glob("*.yaml")):
            found.setdefault(path.stem, path)
    return [found[name] for name in sorted(found)]


def find_world(name: str | Path) -> Path:
    """Return the file of a world, given its path or its name, or raise `InputError` with the nearest spelling.

    A file takes precedence over a name. A folder with a world's name does not hide that world.
    """
    path = Path(name)
    if _is_file(path):
        return path
    known = {world.stem: world for world in worlds()}
    if str(name) in known:
        return known[str(name)]
    if path.suffix or path.parent != Path() or os.path.isdir(path):
        raise InputError([_unreadable(path)])
    raise InputError([f"there is no world {str(name)!r}{nearest(str(name), known)}"])


def load(path: str | Path, judged: bool = True, moves: bool | None = None) -> Scenario:
    """Read a world file as `swarm_consensus.scenario.reading.loading.parse` does, or raise `InputError`.

    A relative ``floor_plan`` is made absolute, so that a run folder's copy of the world still finds it.

    The world of a run folder or a fleet folder opens with warnings where new input would be refused. A caller that
    `moves` robots in it gets an error if a problem may concern a guarantee. That is the default on board, where
    the world is not `judged`.
    """
    path = Path(path)
    if not _is_file(path):
        raise InputError([_unreadable(path)])
    folder = folder_of(path)
    purpose = purpose_of(path, not judged if moves is None else moves)
    scenario = parse(read_text(path), str(path), judged, folder, version_of_world(path), purpose)
    if _is_earlier_run(path) and scenario.armed:  # it started by itself as a simulation, which arms no real robot
        scenario = structs.replace(scenario, armed=None)
    if not scenario.floor_plan:
        return scenario
    return structs.replace(scenario, floor_plan=os.path.normpath(os.path.join(folder, scenario.floor_plan)))


def folder_of(path: Path) -> Path:
    """Return the folder at which the paths in a world file start; for a pipe, the working directory."""
    return path.resolve().parent if path.is_file() else Path.cwd()


def folder_version(path: Path) -> int | None:
    """Return the format version of the fleet folder that holds a world file; None if it is in no fleet folder.

    An older version permits more, so none is guessed: a damaged ``fleet.json`` raises `InputError`, and a folder that
    has lost the file counts as no fleet folder.
    """
    keys, record = path.parent / "keys", path.parent / "fleet.json"
    if path.name != "world.yaml" or not keys.is_dir():
        return None
    if not record.exists():  # the first format has neither this file nor a fleet key
        return 1 if is_stored(path.parent) and not (keys / (FLEET + PUBLIC)).exists() else None
    try:
        return msgspec.json.decode(record.read_bytes(), type=_Version).version
    except UNREADABLE as error:
        repair = f"restore it, or delete it and run 'swarm fleet make' on the {path.name} next to it"
        raise InputError([f"{record}: is damaged ({error}); {repair}"]) from None


def version_of_world(path: Path) -> int | None:
    """Return the `version` with which to parse a world file, in a fleet folder, a run folder or elsewhere."""
    return SAFE_DEFAULTS_SINCE - 1 if _is_earlier_run(path) else folder_version(path)


def _is_earlier_run(path: Path) -> bool:
    """Return whether a world file is in a run folder of a release up to 0.6.0."""
    if path.name not in ("world.yaml", "site.yaml") or not path.is_file() or not is_stored(path.parent):
        return False
    return not path.with_name("keys").is_dir() and not read_text(path).startswith(STAMP)


def _is_file(path: Path) -> bool:
    """Return whether the path is a file or a pipe; False for an invalid name."""
    return os.path.exists(path) and not os.path.isdir(path)


def _unreadable(path: Path) -> str:
    """Explain why a path is not a file, with the nearest name in its folder."""
    if os.path.isdir(path):
        files = sorted(file.name for file in path.glob("*.yaml"))
        return f"{path}: a folder, must be a file{': one of ' + ', '.join(files) if files else ''}"
    if not os.path.isdir(path.parent):
        return f"{path}: there is no folder {path.parent}"
    shipped = next((f"; the world of that name is {world}" for world in worlds() if world.stem == path.name), "")
    return f"{path}: no such file{shipped or nearest(path.name, sorted(_names(path.parent)))}"


def _names(folder: Path) -> list[str]:
    """Return the entries of a folder; none if it is unreadable."""
    try:
        return [entry.name for entry in folder.iterdir()]
    except OSError:
        return []


def load_run_world(folder: Path) -> Scenario:
    """Return the world that a run has stored in its folder; raise `InputError` if that is no run folder."""
    if not (folder / "world.yaml").is_file():
        raise InputError([f"{folder}: no run folder, world.yaml is missing"])
    return load(folder / "world.yaml")
