"""Generation of fleet folders: all get the same world file with placed robots, and each gets its own private key."""

from __future__ import annotations

import shutil
from dataclasses import dataclass
from pathlib import Path

import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.fleet.starter import Starting, files
from swarm_consensus.network import key_files
from swarm_consensus.network.key_files import PRIVATE, PUBLIC
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.takeoff import takeoff_warnings
from swarm_consensus.scenario.identities import devices_of
from swarm_consensus.scenario.placement import PlacedRobot, as_placed, place
from swarm_consensus.scenario.reading.find import find_world, load
from swarm_consensus.scenario.reading.loading import dump
from swarm_consensus.scenario.text_file import read_text

GROUND = "ground-station"  # the operators' folder; cannot clash with a robot, whose name has no '-'
WORLD, KEYS = "world.yaml", "keys"


@dataclass(frozen=True, slots=True)
class Made:
    """The result of `make`."""

    folder: Path
    robots: tuple[PlacedRobot, ...]
    people: tuple[str, ...]  # operators; their private keys are in the ground station's folder
    devices: tuple[str, ...]
    elsewhere: tuple[str, ...]  # members whose private keys were generated elsewhere and stay there
    strays: tuple[str, ...]  # folders that belong to no member of the world
    warnings: tuple[str, ...] = ()  # about the world file; each starts with the file name


def operators_of(scenario: Scenario) -> tuple[str, ...]:
    """Return the operators that have a role, and therefore a key."""
    return tuple(each.name for each in scenario.operators if each.role is not None)


def make(world: str, out: Path, how: Starting, known: Path | None = None, seed: int = 0) -> Made:
    """Create a folder for each robot of a world, for each device that answers robots, and for the ground station.

    Existing folders are updated, and existing keys are kept.

    Parameters
    ----------
    world
        A world file, or the name of a shipped world.
    out
        Parent directory of the folders.
    how
        How the robot nodes are started.
    known
        Directory of public keys that were generated elsewhere. Their private keys are neither needed nor copied.
    seed
        Seed for the start poses of groups, as in ``swarm run``.

    Raises
    ------
    InputError, KeyFault
        If the world file is invalid, or a key is unusable.
    """
    path = find_world(world)
    scenario = load(path)
    robots = place(scenario, np.random.default_rng(seed).spawn(2)[0])
    whole = all(entry.group is None for entry in scenario.robots)
    text = read_text(path) if whole else dump(as_placed(scenario, robots))
    names, people, devices = [robot.name for robot in robots], operators_of(scenario), tuple(devices_of(scenario))
    _writable(out)
    own = dict.fromkeys(people, GROUND) | {name: name for name in (*names, *devices)}  # key owner -> folder
    public = {name: _public(out / folder / KEYS, name, known) for name, folder in own.items()}
    for folder in (*names, *devices, GROUND):
        _write(out / folder / WORLD, text)
        for name, file in public.items():
            _copy(file, out / folder / KEYS / (name + PUBLIC))
    for name in names:
        for file_name, content in files(name, how).items():
            _write(out / name / file_name, content)
    folders = {each.name for each in out.iterdir() if each.is_dir()}
    return Made(
        folder=out,
        robots=robots,
        people=people,
        devices=devices,
        elsewhere=tuple(name for name, folder in own.items() if not (out / folder / KEYS / (name + PRIVATE)).exists()),
        strays=tuple(sorted(folders - {*names, *devices, GROUND})),
        warnings=tuple(f"{world}: {warning}" for warning in takeoff_warnings(scenario, deployed=True)),
    )


def _writable(out: Path) -> None:
    """Create the output directory, accessible to its owner only because it holds private keys."""
    if out.exists() and not out.is_dir():
        raise InputError([f"--out {out}: a file, must be a folder"])
    foreign = [] if not out.exists() else [each.name for each in out.iterdir() if not (each / WORLD).exists()]
    if foreign:
        raise InputError([f"--out {out}: contains {foreign[0]}, which is not part of a fleet; use another folder"])
    out.mkdir(mode=0o700, parents=True, exist_ok=True)


def _public(keys: Path, name: str, known: Path | None) -> Path:
    """Return the path of a member's public key, generating a key pair if there is none."""
    own = keys / (name + PUBLIC)
    if (keys / (name + PRIVATE)).exists():
        key_files.identity(keys, name)  # raises for a damaged key, so that it is not distributed
        return own
    if known is not None and (known / (name + PUBLIC)).exists():
        key_files.identity(known, name)
        return known / (name + PUBLIC)
    if not own.exists():
        key_files.new_key(keys, name)
    return own


def _copy(source: Path, target: Path) -> None:
    if source != target:
        target.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        shutil.copyfile(source, target)


def _write(path: Path, text: str) -> None:
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")
