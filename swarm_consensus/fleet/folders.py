"""Making the folders of a fleet: the placed world, the same for all, and for each its own key."""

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
from swarm_consensus.scenario.find import find_world, load
from swarm_consensus.scenario.identities import devices_of
from swarm_consensus.scenario.placement import PlacedRobot, as_placed, place
from swarm_consensus.scenario.reading.loading import dump
from swarm_consensus.scenario.text_file import read_text

GROUND = "ground-station"  # the folder of those who command and look; no robot can have a name with '-'
WORLD, KEYS = "world.yaml", "keys"


@dataclass(frozen=True, slots=True)
class Made:
    """A fleet's folders."""

    folder: Path
    robots: tuple[PlacedRobot, ...]
    people: tuple[str, ...]  # operators, whose private keys are in the folder of the ground station
    devices: tuple[str, ...]
    elsewhere: tuple[str, ...]  # whose private keys were made elsewhere and stay there
    strays: tuple[str, ...]  # folders of who is no part of the world
    warnings: tuple[str, ...] = ()  # about the world file, each beginning with its name


def people_of(scenario: Scenario) -> tuple[str, ...]:
    """Return who may give orders, and so has a key."""
    return tuple(each.name for each in scenario.operators if each.role is not None)


def make(world: str, out: Path, how: Starting, known: Path | None = None, seed: int = 0) -> Made:
    """Make a folder for each robot of a world, for each device that answers robots, and for the ground station.

    What is there already is brought up to date; keys stay as they are.

    Parameters
    ----------
    world
        A scenario file, or the name of a world.
    out
        In which the folders are made.
    how
        How robots' nodes start.
    known
        Folder of public keys that were made elsewhere; their private halves are neither needed nor copied.
    seed
        Of the starts of groups, as in ``swarm run``.

    Raises
    ------
    InputError, KeyFault
        If the world is bad, or a key can't be used.
    """
    path = find_world(world)
    scenario = load(path)
    robots = place(scenario, np.random.default_rng(seed).spawn(2)[0])
    whole = all(entry.group is None for entry in scenario.robots)
    text = read_text(path) if whole else dump(as_placed(scenario, robots))
    names, people, devices = [robot.name for robot in robots], people_of(scenario), tuple(devices_of(scenario))
    _writable(out)
    own = dict.fromkeys(people, GROUND) | {name: name for name in (*names, *devices)}  # in whose folder each key is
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
        warnings=tuple(f"{world}: {words}" for words in takeoff_warnings(scenario, deployed=True)),
    )


def _writable(out: Path) -> None:
    """Make the folder in which private keys will be, for its owner only."""
    if out.exists() and not out.is_dir():
        raise InputError([f"--out {out}: a file, must be a folder"])
    strangers = [] if not out.exists() else [each.name for each in out.iterdir() if not (each / WORLD).exists()]
    if strangers:
        raise InputError([f"--out {out}: has {strangers[0]}, which is no part of a fleet; name a folder of its own"])
    out.mkdir(mode=0o700, parents=True, exist_ok=True)


def _public(keys: Path, name: str, known: Path | None) -> Path:
    """Return the file with the public half of somebody's key, which is made if there is none."""
    own = keys / (name + PUBLIC)
    if (keys / (name + PRIVATE)).exists():
        key_files.identity(keys, name)  # a damaged one is said, not spread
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
