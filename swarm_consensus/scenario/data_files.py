"""The data files of a user's behaviour, which ``mission.files`` names relative to the world file."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterable, Iterator
from fnmatch import fnmatch
from pathlib import Path, PurePosixPath

from msgspec.structs import replace

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.network.key_files import GROUP, PRIVATE
from swarm_consensus.scenario import Scenario
from swarm_consensus.utilities.plugins import MANIFEST, is_inside
from swarm_consensus.utilities.whole_file import replacing

MOST_BYTES = 100_000_000  # of all files together
_TAKEN = (  # patterns of the names that run folders and fleet folders use themselves
    f"{MANIFEST} fleet.json keys facts start local gateway *.service *.partial world.yaml world.png world.sdf "
    "site.yaml bridge.yaml log.txt verdict.json series.npz recording.mcap metadata.yaml metadata.tmp report.html "
    "video.mp4 map.yaml map.pgm floor_plan.* pictures.csv geo.txt checkpoints.bin figures"
).split()


class _LocatedNames(list[str]):
    """``mission.files`` with the folder in which they lie, which is no part of the world's text or identity."""

    def __init__(self, names: Iterable[str] = (), folder: Path = Path()) -> None:
        super().__init__(names)
        self.folder = folder


def with_data_folder(scenario: Scenario, folder: Path) -> Scenario:
    """Return a scenario whose `data_folder` is this one."""
    if not scenario.mission.files:
        return scenario
    names = _LocatedNames(scenario.mission.files, folder.resolve())
    return replace(scenario, mission=replace(scenario.mission, files=names))


def data_folder(scenario: Scenario, default: Path = Path()) -> Path:
    """Return the folder at which ``mission.files`` start; `default` for a scenario that was not read from one."""
    names = scenario.mission.files
    return names.folder if isinstance(names, _LocatedNames) else default


def data_files(scenario: Scenario) -> dict[str, Path]:
    """Return the files by their path in a run folder or a fleet folder."""
    return {_normal(name): data_folder(scenario) / name for name in scenario.mission.files}


def copy_data_files(scenario: Scenario, folder: Path) -> None:
    """Copy the `data_files` to the folder of another copy of the world. Raises `InputError` if one is missing."""
    if problems := [*name_problems(scenario)] or [*file_problems(scenario, data_folder(scenario))]:
        raise InputError(f"{scenario.name}: {each}" for each in problems)
    for name, file in data_files(scenario).items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        with replacing(folder / name) as partial:
            shutil.copyfile(file, partial)


def name_problems(scenario: Scenario) -> Iterator[str]:
    """Report the names that no copy can have. This reads no file."""
    for index, name in enumerate(scenario.mission.files):
        if reason := _refusal(name):
            yield f"mission.files[{index}] is {name!r}, {reason}"


def file_problems(scenario: Scenario, folder: Path) -> Iterator[str]:
    """Report the files that are missing in a folder, unreadable or too large."""
    size = 0
    for index, name in enumerate(scenario.mission.files):
        if _refusal(name):
            continue
        file = folder.resolve() / name
        given = f"mission.files[{index}] is {name!r}"
        if os.path.isdir(file):
            yield f"{given}, which is a folder, must be a file; list the files in it one by one"
        elif not os.path.isfile(file):
            beside = os.listdir(file.parent) if os.path.isdir(file.parent) and os.access(file.parent, os.R_OK) else []
            repair = "put it there, or give its path relative to the world file"
            yield f"{given}, but there is no file {file}; {repair}{nearest(file.name, sorted(beside))}"
        elif not os.access(file, os.R_OK):
            yield f"{given}, but there is no permission to read {file}; grant it"
        else:
            size += file.stat().st_size
    if size > MOST_BYTES:
        sizes = f"{size / 1e6:.1f} MB, must be at most {MOST_BYTES / 1e6:.0f}"
        yield f"mission.files have {sizes}; install the larger files on each robot instead"


def _normal(name: str) -> str:
    return PurePosixPath(name).as_posix()


def _refusal(name: str) -> str:
    """Return why a name is refused, with the repair; '' if it is not."""
    path = _normal(name)
    if not is_inside(path):
        return "must be a relative path within the world file's folder; move the file there, and name it from there"
    first = path.partition("/")[0]
    if any(fnmatch(first, pattern) for pattern in _TAKEN):
        return f"but a run folder or a fleet folder uses the name {first!r} itself; rename it, or move it to data/"
    if path.endswith((PRIVATE, GROUP)):
        return "which is named like a secret key, and every folder would get a copy; remove it, or rename the file"
    return ""
