"""Writes the folders of a fleet from its record: all get the same world file, and each its own private keys."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.fleet.additions import added_names, additions_of
from swarm_consensus.ground_station.fleet.modules import (
    OwnModules,
    outdated_copies,
    read_files,
    read_manifest,
)
from swarm_consensus.ground_station.fleet.record import (
    DISPATCH,
    GROUND,
    KEYS,
    RECORD,
    WORLD,
    Record,
    Version,
    encoded,
    seal_of,
)
from swarm_consensus.ground_station.fleet.starter import GATEWAY, files, gateway_script, startings
from swarm_consensus.network import key_files
from swarm_consensus.network.key_files import ADDED, GROUP, PRIVATE, PUBLIC
from swarm_consensus.robot.admission.notices import FLEET, pack_notice
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.identities import devices_of, swarm_of
from swarm_consensus.scenario.placement import PlacedRobot, place
from swarm_consensus.scenario.roster import computer_names, roster_names
from swarm_consensus.systems.operators.public import ACTIONS, ROLES, includes
from swarm_consensus.utilities.whole_file import WholeFile, write_together

_SECRET = 0o600  # permissions


@dataclass(frozen=True, slots=True)
class Made:
    """The result of `make`."""

    folder: Path
    robots: tuple[PlacedRobot, ...]  # without those that are retired
    people: tuple[str, ...]  # operators; their private keys are in the ground station's folder
    devices: tuple[str, ...]
    elsewhere: tuple[str, ...]  # members whose private keys were generated elsewhere and stay there
    strays: tuple[str, ...]  # folders that belong to no member of the world
    warnings: tuple[str, ...] = ()  # about the world file; each starts with the file name
    anywhere: bool = False  # the robots have no start positions
    modules: OwnModules = field(default_factory=OwnModules)
    computers: tuple[str, ...] = ()  # without those that are retired
    dispatcher: str = ""  # the operator whose key is in the gateway's folder; '' if there is no such folder
    starts_armed: bool = False  # the robots move without an order


def operators_of(scenario: Scenario) -> tuple[str, ...]:
    """Return the operators that have a role, and therefore a key."""
    return tuple(each.name for each in scenario.operators if each.role is not None)


def dispatcher_of(scenario: Scenario) -> str:
    """Return the operator who signs the gateway's tasks: one with the lowest sufficient role, or '' without tasks."""
    sufficient = [role for role in ROLES if includes(role, ACTIONS["task"])]
    names = [each.name for role in sufficient for each in scenario.operators if each.role == role]
    return names[0] if names and scenario.mission.behaviour == "tasks" else ""


def write_fleet(
    out: Path,
    record: Record,
    known: Path | None = None,
    copies: Mapping[str, bytes] | None = None,
    station_files: Mapping[str, bytes] | None = None,
) -> Made:
    """Write all folders of a fleet from its record, with the keys that are missing.

    No file is replaced before all are on the disk, and a repetition completes whatever was interrupted.

    Parameters
    ----------
    known
        Directory of public keys that were generated elsewhere.
    copies
        The world's own modules, as `read_files` returns them; by default those of the ground station.
    station_files
        Further files for the ground station, by name.
    """
    if copies is None:
        copies = read_files({path: out / GROUND / path for path in read_manifest(out / GROUND)})
    scenario = record.scenario()
    names, people, devices = roster_names(scenario), operators_of(scenario), tuple(devices_of(scenario))
    scripts = {
        name: files(name, *how)
        for name, how in startings(scenario, record.starting).items()
        if name not in record.retired
    }
    owners = _key_owners(scenario)
    shared = {**copies, **_public_files(out, scenario, owners, known), WORLD: record.world.encode()}
    secrets = _group_key(out, record, scenario)
    contents = {name: _plain(shared) | secrets for name in (GROUND, *names)}
    contents |= {name: _plain(shared) for name in devices}
    for name, texts in scripts.items():
        contents[name] |= _plain({file: text.encode() for file, text in texts.items()})
    contents[GROUND] |= _plain(station_files or {})
    if dispatcher := dispatcher_of(scenario):
        contents[GROUND] |= _plain({GATEWAY: gateway_script(dispatcher, record.starting).encode()})
        if key := _dispatcher_key(out, scenario, dispatcher):
            contents[DISPATCH] = contents[GROUND] | key
    _write_folders(out, record, contents, copies)
    folders = {each.name for each in out.iterdir() if each.is_dir()}
    absent = [name for name, folder in owners.items() if not (out / folder / KEYS / (name + PRIVATE)).exists()]
    return Made(
        folder=out,
        robots=tuple(robot for robot in place(scenario, np.random.default_rng(0)) if robot.name in scripts),
        people=people,
        devices=devices,
        elsewhere=tuple(name for name in absent if name not in record.retired),
        strays=tuple(sorted(folders - contents.keys())),
        anywhere=scenario.control.starts == "anywhere",
        computers=tuple(name for name in computer_names(scenario) if name in scripts),
        dispatcher=dispatcher if DISPATCH in contents else "",
        starts_armed=bool(scenario.armed),
    )


def _plain(contents: Mapping[str, bytes]) -> dict[str, WholeFile]:
    return {name: WholeFile(data) for name, data in contents.items()}


def _write_folders(
    out: Path, record: Record, contents: Mapping[str, Mapping[str, WholeFile]], copies: Mapping[str, bytes]
) -> None:
    """A folder's version goes first, since a world file without one has the defaults of the first release."""
    wanted: dict[Path, WholeFile] = {}
    for folder, named in contents.items():
        wanted[out / folder / RECORD] = WholeFile(encoded(Version(record.version)))
        wanted |= {out / folder / name: file for name, file in named.items()}
    wanted[out / GROUND / RECORD] = WholeFile(encoded(record), _SECRET)
    outdated = [path for folder in contents for path in outdated_copies(out / folder, copies)]
    try:
        for parent in dict.fromkeys(path.parent for path in wanted):
            parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        write_together(wanted)
    except OSError as error:
        raise InputError([f"{error.filename}: cannot be written: {error.strerror}; repeat the command"]) from None
    for path in outdated:
        path.unlink(missing_ok=True)


def _key_owners(scenario: Scenario) -> dict[str, str]:
    """Return the folder of each private key, by the key's name."""
    owners = dict.fromkeys(operators_of(scenario), GROUND)
    owners |= {name: name for name in (*roster_names(scenario), *devices_of(scenario))}
    if FLEET in owners and scenario.control.starts == "anywhere":
        raise InputError([f"'{FLEET}' is the name of the fleet key; give the robot or operator another name"])
    owners.setdefault(FLEET, GROUND)
    return owners


def _public_files(out: Path, scenario: Scenario, owners: Mapping[str, str], known: Path | None) -> dict[str, bytes]:
    """Return the public keys and the signed additions by their path in a folder. Missing keys are generated."""
    if added_names(scenario) and not (_public(out / GROUND / KEYS, FLEET, known).with_suffix(PRIVATE)).exists():
        raise InputError([f"{out / GROUND / KEYS / FLEET}{PRIVATE} is missing; restore it, as it signs added robots"])
    public = {name: _public(out / folder / KEYS, name, known) for name, folder in owners.items()}
    found = {f"{KEYS}/{name}{PUBLIC}": file.read_bytes() for name, file in public.items()}
    if added_names(scenario):
        signer = key_files.private_key(public[FLEET].parent, FLEET)
        ring = [key_files.identity(public[name].parent, name) for name in roster_names(scenario)]
        for addition in additions_of(scenario, ring):
            name, packet = addition.peer.name, pack_notice(addition, signer, swarm_of(scenario))
            found[f"{KEYS}/{name}{ADDED}"] = key_files.addition_file(name, packet)
    return found


def _public(keys: Path, name: str, known: Path | None) -> Path:
    """Return the path of a member's public key, generating a key pair if there is none."""
    own = keys / (name + PUBLIC)
    if known is not None and (known / (name + PUBLIC)).exists() and not (keys / (name + PRIVATE)).exists():
        own = known / (name + PUBLIC)
    elif not own.exists():
        key_files.new_key(keys, name)
    key_files.identity(own.parent, name)  # raises for a damaged key, so that it is not distributed
    return own


def _group_key(out: Path, record: Record, scenario: Scenario) -> dict[str, WholeFile]:
    """Return the shared key of a fleet that authenticates its frames with one, by its path in a folder."""
    if seal_of(record, scenario) != "group":
        return {}
    keys, swarm = out / GROUND / KEYS, record.starting.argument("swarm") or scenario.name
    if not (keys / (swarm + GROUP)).exists():
        key_files.new_group(keys, swarm)
    key_files.group_secret(keys, swarm)  # raises for a damaged key
    return {f"{KEYS}/{swarm}{GROUP}": WholeFile((keys / (swarm + GROUP)).read_bytes(), _SECRET)}


def _dispatcher_key(out: Path, scenario: Scenario, name: str) -> dict[str, WholeFile]:
    """Return the private key for the gateway's folder; nothing if it is elsewhere, or is that of an administrator."""
    path = out / GROUND / KEYS / (name + PRIVATE)
    if not path.exists() or any(each.name == name and each.role == "administrator" for each in scenario.operators):
        return {}
    return {f"{KEYS}/{path.name}": WholeFile(path.read_bytes(), _SECRET)}
