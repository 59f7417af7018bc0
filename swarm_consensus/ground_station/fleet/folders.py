"""Generation of fleet folders: all get the same world file with placed robots, and each gets its own private key."""

from __future__ import annotations

import os
import re
import stat
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import numpy as np
import yaml

from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.fleet.additions import added_names, additions_of
from swarm_consensus.ground_station.fleet.modules import (
    OwnModules,
    own_modules,
    read_files,
    read_manifest,
    remove_outdated,
)
from swarm_consensus.ground_station.fleet.record import (
    GROUND,
    KEYS,
    RECORD,
    VERSION,
    WORLD,
    Record,
    Version,
    encoded,
    read_record,
    write_record,
)
from swarm_consensus.ground_station.fleet.starter import GATEWAY, Starting, files, gateway_script, is_unicast, startings
from swarm_consensus.network import key_files
from swarm_consensus.network.key_files import ADDED, PRIVATE, PUBLIC
from swarm_consensus.robot.admission.notices import FLEET, pack_notice
from swarm_consensus.robot.presets import CAUTIOUS
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.emulation import emulation_warnings
from swarm_consensus.scenario.checks.fleet import deployment_warnings
from swarm_consensus.scenario.checks.sortie import takeoff_warnings
from swarm_consensus.scenario.fingerprint import takes_updates
from swarm_consensus.scenario.identities import devices_of, swarm_of
from swarm_consensus.scenario.limits import read_text
from swarm_consensus.scenario.placement import PlacedRobot, as_placed, place
from swarm_consensus.scenario.reading.find import find_world, folder_of, folder_version, load
from swarm_consensus.scenario.reading.inclusion import with_floor_plan
from swarm_consensus.scenario.reading.loading import dump, examine, parse
from swarm_consensus.scenario.reading.migration import DERIVED_SINCE, is_migrated
from swarm_consensus.scenario.reading.stored import Purpose
from swarm_consensus.scenario.roster import computer_names, robot_names, roster_names
from swarm_consensus.scenario.syntax.text import read, write
from swarm_consensus.systems.operators.public import ACTIONS, ROLES, includes
from swarm_consensus.utilities.plugins import MANIFEST, look_in
from swarm_consensus.utilities.whole_file import write_durably
from swarm_consensus.vehicles.nav2.option import NAV2, check_navigation

__all__ = ["GROUND", "KEYS", "WORLD", "Made", "make", "operators_of", "write_fleet"]
_LINE = re.compile(r" \(line \d+\)$")
_ONE_RECEIVER = (
    "peers lists addresses, so only one program on each computer gets the frames: run the gateway and the console on "
    "another one than those of agreement.computers, or use multicast or broadcast"
)
_REDERIVED = (
    "vehicles.{} may get other margins than the deployed robots have: stop all robots, copy their folders, and only "
    "then start them; 'like: {}' keeps the earlier margins"
)


def with_robot(text: str, entry: Mapping[str, Any], vehicles: Mapping[str, Any]) -> str:
    """Return a valid world file with `entry` at the end of ``robots``, and with further `vehicles`.

    The user's comments and layout are kept.
    If the layout does not allow an insertion, as with YAML aliases, the file is written anew without its comments.
    """
    content = read(text, "")[0]
    wanted = content | {"robots": [*content["robots"], entry]}
    if vehicles:
        wanted["vehicles"] = {**content.get("vehicles", {}), **vehicles}
    with suppress(InputError):
        edited = _appended(text if text.endswith("\n") else text + "\n", "robots", _inline(entry))
        for name, vehicle in vehicles.items():
            edited = _appended(edited, "vehicles", _inline({name: vehicle})[1:-1])
        if read(edited, "")[0] == wanted:
            return edited
    return write(wanted)


def extended(before: str, text: str, source: str, version: int | None = None) -> Scenario:
    """Return a fleet's world with further robots, or raise `InputError`. They are new input, and may add no problem."""
    with suppress(InputError):
        return parse(text, source, version=version)
    known = {_LINE.sub("", problem) for problem in examine(before, source, version=version)[1]}
    if added := [each for each in examine(text, source, version=version)[1] if _LINE.sub("", each) not in known]:
        raise InputError(added)
    return parse(text, source, version=version, purpose=Purpose.MOVE)


def _inline(content: Any) -> str:
    return str(yaml.safe_dump(content, default_flow_style=True, sort_keys=False, width=sys.maxsize)).strip()


def _appended(text: str, section: str, item: str) -> str:
    """Insert a one-line item at the end of a top-level list or mapping."""
    root: Any = read(text, "")[1]
    node = next((value for key, value in root.value if key.value == section), None)
    if node is None:
        return f"{text}{section}:\n  {item}\n"
    lines, last = text.splitlines(keepends=True), _last(node)
    if node.flow_style:
        row, column = (last.end_mark.line, last.end_mark.column - (last is node))
        lines[row] = f"{lines[row][:column]}{'' if last is node else ', '}{item}{lines[row][column:]}"
    else:
        while isinstance(last, yaml.CollectionNode) and not last.flow_style:  # a block ends where the next one begins
            last = _last(last)
        first = lines[node.start_mark.line]
        indent, dash = len(first) - len(first.lstrip()), "- " * isinstance(node, yaml.SequenceNode)
        lines.insert(last.end_mark.line + 1, f"{' ' * indent}{dash}{item}\n")
    return "".join(lines)


def _last(node: Any) -> Any:
    """Return the last value of a list or mapping, or the node itself if it is empty."""
    if not node.value:
        return node
    return node.value[-1][1] if isinstance(node, yaml.MappingNode) else node.value[-1]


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


def operators_of(scenario: Scenario) -> tuple[str, ...]:
    """Return the operators that have a role, and therefore a key."""
    return tuple(each.name for each in scenario.operators if each.role is not None)


def make(world: str, out: Path, how: Starting, known: Path | None = None, seed: int = 0) -> Made:
    """Create a folder for each robot of a world, for each device that answers robots, and for the ground station.

    Existing folders are updated, and existing keys are kept. Added robots stay in the fleet, and retired robots stay
    retired. The folders get copies of the world's own modules from the working directory and the world file's folder.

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
    beside = folder_of(path)
    look_in(beside)
    scenario, floor_plan = with_floor_plan(load(path, moves=True))
    modules = own_modules(scenario, [beside] if (beside / MANIFEST).exists() else [Path.cwd(), beside])
    copies = read_files(modules.files)
    robots = place(scenario, np.random.default_rng(seed).spawn(2)[0])
    whole = all(entry.group is None for entry in scenario.robots)
    is_complete = whole and not (scenario.included_map or scenario.terrain) and not is_migrated(folder_version(path))
    text = read_text(path) if is_complete else dump(scenario if whole else as_placed(scenario, robots))
    navigation_notes = _checked_navigation(scenario, robots, how)
    _writable(out)
    before, notes = read_record(out), [*deployment_warnings(scenario), *takeoff_warnings(scenario, deployed=True)]
    notes += [*emulation_warnings(scenario), *navigation_notes, *_driver_notes(robots, how)]
    if computer_names(scenario) and is_unicast(how):
        notes.append(_ONE_RECEIVER)
    if (folder_version(out / GROUND / WORLD) or DERIVED_SINCE) < DERIVED_SINCE:
        kept = {name: CAUTIOUS[each.kind] for name, each in scenario.vehicles.items() if each.like is None}
        notes += [_REDERIVED.format(name, preset) for name, preset in kept.items()]
    if before is not None:
        text = _continued(text, world, before, notes)
    sources = {name: os.path.relpath(file, out.resolve()) for name, file in modules.files.items()}
    record = Record(VERSION, text, how, () if before is None else before.retired, sources)
    made = write_fleet(out, record, known, copies)
    for name, data in floor_plan.items():
        write_file(out / GROUND / name, data)
    return replace(made, modules=modules, warnings=tuple(f"{world}: {note}" for note in notes))


def _checked_navigation(scenario: Scenario, robots: Sequence[PlacedRobot], how: Starting) -> list[str]:
    """Refuse a wrong option ``navigation``, and return a note if no robot would use a place's ``controller``."""
    navigation = dict(each.partition(":=")[::2] for each in how.arguments).get("navigation") or "own"
    check_navigation(navigation, [robot.name for robot in robots if robot.model.dims != 2])
    place = next((each.name for each in scenario.places if each.controller), None)
    if place is None or navigation == NAV2 or scenario.external.takeover:
        return []
    repair = f"give navigation:={NAV2}, or list them in external.takeover for your own docking controller"
    return [f"place {place} has controller: true, but the robots will dock by themselves: {repair}"]


def _driver_notes(robots: Sequence[PlacedRobot], how: Starting) -> list[str]:
    """Ask for the driver of drones, unless the arguments name one, say that there is none, or use simulated time."""
    given = {each.partition(":=")[0] for each in how.arguments}
    drones = [robot.name for robot in robots if robot.model.dims == 3]
    if not drones or given & {"driver", "use_sim_time", "base"}:
        return []
    repair = "add driver:=mavlink connection:=/dev/ttyACM0,115200, or driver:=none if you start your own"
    return [f"the start scripts start no driver for {', '.join(drones)}, which cannot fly without one: {repair}"]


def _continued(text: str, source: str, before: Record, notes: list[str]) -> str:
    """Return a world file with the added robots that it lacks, and describe the changes of the roster in `notes`."""
    old, given = read(before.world, WORLD)[0], text
    was, names = [entry["name"] for entry in old["robots"]], robot_names(parse(text, source, purpose=Purpose.READ))
    back = [name for name in names if name in before.retired and name not in was]
    if back:
        raise InputError(f"{source}: {name} is retired and cannot return; remove it, or rename it" for name in back)
    notes += [f"{name} is retired; remove it once it is off the site" for name in names if name in before.retired]
    for index, entry in enumerate(old["robots"]):
        name, vehicle = entry["name"], entry["vehicle"]
        # The robots have stored its addition, which applies for as long as the roster before it is the same.
        if name in names or not entry.get("added") or (name in before.retired and names[:index] != was[:index]):
            continue
        lacking = vehicle in old.get("vehicles", {}) and vehicle not in read(text, source)[0].get("vehicles", {})
        text = with_robot(text, entry, {vehicle: old["vehicles"][vehicle]} if lacking else {})
        names.append(name)
        if name not in before.retired:
            notes.append(f"lacks {name}, which was added and is kept; 'swarm fleet retire {name}' removes it")
    scenario = extended(given, text, f"{source} with the fleet's added robots")
    included, computers = scenario.included_map, (old.get("agreement") or {}).get("computers", [])
    if included is not None and included.digest != old.get("included_map", {}).get("digest"):
        live = f"give it to the running robots with 'swarm fleet update {source}'"
        repair = live if takes_updates(scenario) else "stop all robots, copy their folders, and then start them"
        notes.append(f"the map {included.file} has changed: {repair}")
    if names != was or computer_names(scenario) != computers:
        notes.append("the roster has changed: stop all robots, copy their folders, and only then start them")
    return text


def write_fleet(
    out: Path, record: Record, known: Path | None = None, copies: Mapping[str, bytes] | None = None
) -> Made:
    """Write all folders of a fleet from its record, with the keys that are missing. `known` is as for `make`.

    `copies` holds the world's own modules, as `read_files` returns them; by default those of the ground station.
    """
    if copies is None:
        copies = read_files({path: out / GROUND / path for path in read_manifest(out / GROUND)})
    scenario = record.scenario()
    names, people, devices = roster_names(scenario), operators_of(scenario), tuple(devices_of(scenario))
    anywhere = scenario.control.starts == "anywhere"
    scripts = {
        name: files(name, *how)
        for name, how in startings(scenario, record.starting).items()
        if name not in record.retired
    }
    own = dict.fromkeys(people, GROUND) | {name: name for name in (*names, *devices)}  # key owner -> folder
    if FLEET in own and anywhere:
        raise InputError([f"'{FLEET}' is the name of the fleet key; give the robot or operator another name"])
    own.setdefault(FLEET, GROUND)
    if added_names(scenario) and not (_public(out / GROUND / KEYS, FLEET, known).with_suffix(PRIVATE)).exists():
        raise InputError([f"{out / GROUND / KEYS / FLEET}{PRIVATE} is missing; restore it, as it signs added robots"])
    public = {name: _public(out / folder / KEYS, name, known) for name, folder in own.items()}
    shared = {**copies, **{f"{KEYS}/{name}{PUBLIC}": file.read_bytes() for name, file in public.items()}}
    if added_names(scenario):
        signer = key_files.private_key(public[FLEET].parent, FLEET)
        for addition in additions_of(scenario, [key_files.identity(public[name].parent, name) for name in names]):
            name, packet = addition.peer.name, pack_notice(addition, signer, swarm_of(scenario))
            shared[f"{KEYS}/{name}{ADDED}"] = key_files.addition_file(name, packet)
    shared[WORLD] = record.world.encode()
    (out / GROUND).mkdir(mode=0o700, exist_ok=True)
    write_record(out, record)  # first, so that `make` completes whatever is interrupted from here on
    for folder in (*names, *devices, GROUND):
        contents = shared | {file: text.encode() for file, text in scripts.get(folder, {}).items()}
        if folder != GROUND:
            contents[RECORD] = encoded(Version(record.version))
        elif scenario.mission.behaviour == "tasks" and scenario.operators:
            contents[GATEWAY] = gateway_script(_dispatcher(scenario), record.starting).encode()
        remove_outdated(out / folder, copies)
        (out / folder).mkdir(mode=0o700, exist_ok=True)
        for file, data in contents.items():
            write_file(out / folder / file, data)
    folders = {each.name for each in out.iterdir() if each.is_dir()}
    absent = [name for name, folder in own.items() if not (out / folder / KEYS / (name + PRIVATE)).exists()]
    return Made(
        folder=out,
        robots=tuple(robot for robot in place(scenario, np.random.default_rng(0)) if robot.name in scripts),
        people=people,
        devices=devices,
        elsewhere=tuple(name for name in absent if name not in record.retired),
        strays=tuple(sorted(folders - {*names, *devices, GROUND})),
        anywhere=anywhere,
        computers=tuple(name for name in computer_names(scenario) if name in scripts),
    )


def _writable(out: Path) -> None:
    """Create the output directory, accessible to its owner only because it holds private keys."""
    if out.exists() and not out.is_dir():
        raise InputError([f"--out {out}: a file, must be a folder"])
    entries = list(out.iterdir()) if out.exists() else []
    foreign = [each.name for each in entries if not ((each / WORLD).exists() or (each / KEYS).is_dir())]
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


def _dispatcher(scenario: Scenario) -> str:
    """Return the operator with the lowest role that may submit tasks."""
    sufficient = [role for role in ROLES if includes(role, ACTIONS["task"])]
    return next(each.name for role in sufficient for each in scenario.operators if each.role == role)


def write_file(path: Path, data: bytes) -> None:
    """Replace a file atomically, with its permissions, unless it has this content already."""
    if path.exists() and path.read_bytes() == data:
        return
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    write_durably(path, data, stat.S_IMODE(path.stat().st_mode) if path.exists() else None)
