"""Validation of fleet folders, on the computer that generated them or on a robot. Each problem names its repair."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from functools import lru_cache
from pathlib import Path

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.ground_station.fleet.additions import load_additions
from swarm_consensus.ground_station.fleet.modules import copy_problems, own_modules, read_manifest
from swarm_consensus.ground_station.fleet.record import DISPATCH, GROUND, KEYS, WORLD, read_record, version_of
from swarm_consensus.ground_station.fleet.starter import robot_of
from swarm_consensus.ground_station.fleet.writing import dispatcher_of, operators_of
from swarm_consensus.network import key_files
from swarm_consensus.network.key_files import EPOCH, PRIVATE, PUBLIC
from swarm_consensus.network.keys import KeyFault, PublicKey
from swarm_consensus.robot.admission.notices import FLEET
from swarm_consensus.robot.identity import Trust
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.data_files import data_files
from swarm_consensus.scenario.identities import devices_of, swarm_of
from swarm_consensus.scenario.limits import read_text
from swarm_consensus.scenario.placement import placed_roster
from swarm_consensus.scenario.reading.find import folder_version
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.scenario.reading.migration import is_migrated
from swarm_consensus.scenario.reading.stored import Purpose, advise
from swarm_consensus.utilities.plugins import file_digest, look_in, use_copies

MAKE = "run 'swarm fleet make' to create it"


def check(where: Path, now: int) -> dict[str, list[str]]:
    """Check one robot's folder, or all folders of a fleet, and return the problems by folder name.

    `now` is the Unix time in s, for key expiry. Raises `InputError` if `where` is neither kind of folder.
    """
    if (where / WORLD).exists():
        return {where.name or str(where): [*_check_folder(where, now), *_outdated(where)]}
    folders = sorted(path.parent for path in where.glob(f"*/{WORLD}")) if where.is_dir() else []
    if not folders:
        raise InputError([f"{where}: no {WORLD} in it or its subfolders; run 'swarm fleet make WORLD'"])
    retired = retired_in(where)
    folders = [folder for folder in folders if folder.name not in retired]
    found = {folder.name: [*_check_folder(folder, now), *_outdated(folder)] for folder in folders}
    for folder, problem in _mismatches(folders):
        found[folder.name].append(problem)
    return found | {name: [f"has no folder: {MAKE}"] for name in _absent(folders) if name not in retired}


def retired_in(fleet: Path) -> tuple[str, ...]:
    """Return the retired robots of a fleet, whose folders are not checked. Raises `InputError` as `read_record`."""
    record = read_record(fleet)
    return () if record is None else record.retired


@lru_cache(maxsize=8)
def _members(text: str, version: int | None) -> tuple[Scenario, list[str], tuple[str, ...], list[str]]:
    """Return a world file with its robots, operators and devices, or raise `InputError`."""
    scenario = parse(text, WORLD, version=version, purpose=Purpose.MOVE)
    if is_migrated(version):
        advise([f"{WORLD}: {risk}; new folders from 'swarm fleet make' are safer" for risk in _risks(scenario)])
    robots = [robot.name for robot in placed_roster(scenario)]
    return scenario, robots, operators_of(scenario), devices_of(scenario)


def _risks(scenario: Scenario) -> Iterator[str]:
    """Yield what the robots of an earlier release's folder allow, and those of a new one do not by default."""
    if scenario.armed:
        yield "the robots move as soon as they are switched on"
    if not scenario.operators:
        yield "nobody can halt the whole fleet"
    yield "other computers can reach the robots' ROS topics without a key"


def _check_folder(folder: Path, now: int) -> Iterator[str]:
    """Yield the problems of one folder, without comparing it to the others."""
    try:
        version_of(folder)
        if damaged := [*copy_problems(folder)]:
            raise InputError(damaged)
        look_in(folder)
        use_copies(folder)
        scenario, robots, operators, devices = _members(read_text(folder / WORLD), folder_version(folder / WORLD))
    except InputError as error:
        yield from error.problems
        return
    start, keys = folder / "start", folder / KEYS
    name = robot_of(start.read_text(encoding="utf-8", errors="replace")) if start.exists() else folder.name
    owners = [name] if name in (*robots, *devices) else [*operators] if folder.name == GROUND else []
    if not owners and folder.name not in (GROUND, DISPATCH):
        yield f"{name} is not a robot of {WORLD}{nearest(name, robots)}; remove the folder, or add the robot"
        return
    if name in robots and not start.exists():
        yield f"start is missing: {MAKE}"
    yield from _not_copied(folder, scenario)
    for owner in owners:
        yield from _private(keys, owner)
    if folder.name == DISPATCH and (signer := dispatcher_of(scenario)) and not (keys / (signer + PRIVATE)).exists():
        yield f"{KEYS}/{signer}{PRIVATE} is missing: {MAKE}"
    fleet = [FLEET] if scenario.control.starts == "anywhere" else []
    if fleet and folder.name == GROUND:
        yield from _private(keys, FLEET)
    unusable = [problem for each in (*robots, *operators, *devices, *fleet) for problem in _public(keys, each, now)]
    yield from unusable
    if not unusable:
        ring = tuple(key_files.identity(keys, each) for each in robots)
        try:
            load_additions(keys, scenario, Trust(swarm_of(scenario), "identity", ring))
        except KeyFault as fault:
            yield str(fault)


def _not_copied(folder: Path, scenario: Scenario) -> Iterator[str]:
    """Yield the world's modules that only the working directory has, and its data files that the folder lacks."""
    here = folder.resolve()
    yield from (f"{path} is missing: {MAKE}" for path in data_files(scenario) if not (here / path).is_file())
    try:
        files = own_modules(scenario, [here, Path.cwd()]).files
    except InputError as error:
        yield from error.problems
        return
    yield from (f"{path} is missing: {MAKE}" for path, file in files.items() if file != here / path)


def _outdated(folder: Path) -> Iterator[str]:
    """Yield the copies that differ from the ground station's, or from their originals if this computer has them."""
    fleet = folder.resolve().parent
    with suppress(InputError):  # the check of the damaged folder reports it
        record, latest = read_record(fleet), read_manifest(fleet / GROUND)
        for path, digest in read_manifest(folder).items():
            source = None if record is None else record.sources.get(path)
            if source is not None and file_digest(fleet / source) not in ("", digest):
                yield f"{path} is outdated, because {(fleet / source).resolve()} has changed: run 'swarm fleet make'"
            elif latest.get(path, digest) != digest:
                yield f"{path} differs from the copy in {GROUND}: run 'swarm fleet make'"


def _private(keys: Path, name: str) -> Iterator[str]:
    """Yield the problems of a private key and its epoch file."""
    file = f"{KEYS}/{name}{PRIVATE}"
    if not (keys / (name + PRIVATE)).exists():
        yield f"{file} is missing, so {name} cannot sign: copy it from where it was generated"
        return
    try:
        own = key_files.private_key(keys, name).public
        if (keys / (name + PUBLIC)).exists() and key_files.identity(keys, name).key != own:
            yield f"{file} does not match {name}{PUBLIC}: copy both from where they were generated"
    except KeyFault as fault:
        yield str(fault)
    if not (keys / (name + EPOCH)).exists():
        yield f"{KEYS}/{name}{EPOCH} is missing: copy it from where the key was generated"


def _public(keys: Path, name: str, now: int) -> Iterator[str]:
    file = f"{KEYS}/{name}{PUBLIC}"
    if not (keys / (name + PUBLIC)).exists():
        owner = GROUND if name == FLEET else name
        yield f"{file} is missing: copy it from the folder of {owner}, or any other that has it"
        return
    try:
        expires = key_files.identity(keys, name).expires
    except KeyFault as fault:
        yield str(fault)
        return
    if expires and expires <= now:
        yield f"{file} has expired: generate a new key"


def _mismatches(folders: Sequence[Path]) -> Iterator[tuple[Path, str]]:
    """Yield the folders whose world file or public keys differ from those of the others."""
    worlds = {folder: (folder / WORLD).read_bytes() for folder in folders}
    usual = _most_common(worlds)
    for folder, text in worlds.items():
        if text != usual:
            yield folder, f"{WORLD} differs from the other folders: copy theirs, or rerun 'swarm fleet make'"
    names = sorted({file.stem for folder in folders for file in (folder / KEYS).glob("*" + PUBLIC)})
    for name in names:
        known = {folder: key for folder in folders if (key := _key(folder, name)) is not None}
        true = next((key for folder, key in known.items() if (folder / KEYS / (name + PRIVATE)).exists()), None)
        for folder, key in known.items():
            if key != (true or _most_common(known)):
                yield folder, f"{KEYS}/{name}{PUBLIC} does not match the key of {name}: copy it from that folder"


def _most_common(values: Mapping[Path, object]) -> object:
    """Return the most common value."""
    each = list(values.values())
    return max(each, key=each.count)


def _key(folder: Path, name: str) -> PublicKey | None:
    try:
        return key_files.identity(folder / KEYS, name).key
    except KeyFault:
        return None


def _absent(folders: Sequence[Path]) -> list[str]:
    """Return the members of the world that have no folder."""
    there = {folder.name for folder in folders}
    for folder in folders:
        with suppress(InputError):
            _, robots, _, devices = _members(read_text(folder / WORLD), folder_version(folder / WORLD))
            return [name for name in (*robots, *devices, GROUND) if name not in there]
    return []
