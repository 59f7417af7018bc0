"""``swarm fleet make``: from a world file to the record of a fleet, and so to its folders."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path

import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.flight.checks.terrain import guess_problems
from swarm_consensus.ground_station.fleet.administrator import text_with_administrator, with_administrator
from swarm_consensus.ground_station.fleet.modules import (
    own_modules,
    read_files,
    uncarried_notes,
    with_data_files,
)
from swarm_consensus.ground_station.fleet.record import (
    GROUND,
    KEYS,
    VERSION,
    WORLD,
    Record,
    read_record,
)
from swarm_consensus.ground_station.fleet.starter import Starting, is_unicast
from swarm_consensus.ground_station.fleet.world_text import extended, with_robot
from swarm_consensus.ground_station.fleet.writing import Made, dispatcher_of, write_fleet
from swarm_consensus.robot.presets import CAUTIOUS
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.assumed_brakes import limit_warnings
from swarm_consensus.scenario.checks.emulation import emulation_warnings
from swarm_consensus.scenario.checks.fleet import deployment_warnings
from swarm_consensus.scenario.fingerprint import takes_updates
from swarm_consensus.scenario.limits import read_text
from swarm_consensus.scenario.placement import PlacedRobot, as_placed, place
from swarm_consensus.scenario.reading.find import find_world, folder_of, folder_version, load, version_of_world
from swarm_consensus.scenario.reading.inclusion import with_floor_plan
from swarm_consensus.scenario.reading.loading import dump, parse
from swarm_consensus.scenario.reading.migration import DERIVED_SINCE, is_migrated
from swarm_consensus.scenario.reading.stored import Purpose, purpose_of
from swarm_consensus.scenario.roster import computer_names, robot_names
from swarm_consensus.scenario.surfaces import without_surfaces
from swarm_consensus.scenario.syntax.earlier import read_stored
from swarm_consensus.scenario.syntax.text import read
from swarm_consensus.utilities.plugins import MANIFEST, look_in
from swarm_consensus.vehicles.navigation import NAV2, check_navigation

__all__ = ["GROUND", "KEYS", "WORLD", "make"]
_NO_DISPATCHER = (
    "only administrators may submit tasks, and their keys belong on no gateway: add an operator with role: operator, "
    "and the gateway gets a folder with that key alone"
)
_OTHER_ROLES = (
    "the initial role of {} has changed, so robots that have a log will not start: if the fleet has run, restore the "
    "roles, and change them with 'swarm command grant' and 'revoke'"
)
_ONE_RECEIVER = (
    "peers lists addresses, so only one program on each computer gets the frames: run the gateway and the console on "
    "another one than those of agreement.computers, or use multicast or broadcast"
)
_UPGRADED = (
    "the folders get the defaults of this release: robots need signed orders, and keep their ROS topics on board; stop "
    "all robots, copy their folders, and only then start them. CHANGELOG.md has the upgrade steps"
)
_REDERIVED = (
    "vehicles.{} may get other margins than the deployed robots have: stop all robots, copy their folders, and only "
    "then start them; 'like: {}' keeps the earlier margins"
)


def make(world: str, out: Path, how: Starting, known: Path | None = None, seed: int = 0) -> Made:
    """Create a folder for each robot of a world, for each device that answers robots, and for the ground station.

    Existing folders are updated, and existing keys are kept. Added robots stay in the fleet, and retired robots stay
    retired. A world without operators gets an administrator. The folders get copies of the world's own modules from
    the working directory and the world file's folder, and of ``mission.files``.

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
    scenario, floor_plan = with_floor_plan(without_surfaces(load(path, moves=True)))
    if guesses := [*guess_problems(scenario)]:
        raise InputError(f"{world}: {each}" for each in guesses)
    modules = own_modules(scenario, [beside] if (beside / MANIFEST).exists() else [Path.cwd(), beside])
    modules = with_data_files(modules, scenario)
    copies = read_files(modules.files)
    robots = place(scenario, np.random.default_rng(seed).spawn(2)[0])
    whole = all(entry.group is None for entry in scenario.robots)
    is_complete = whole and not scenario.includes_files and not is_migrated(version_of_world(path))
    text = read_text(path) if is_complete else dump(scenario if whole else as_placed(scenario, robots))
    if not scenario.operators:
        text = text_with_administrator(text, scenario)
        scenario = with_administrator(scenario)
        # signed orders take room in frames and in the log, so the checks apply again
        parse(text, f"{world} with the fleet's administrator", folder=beside, purpose=purpose_of(path, moves=True))
    navigation_notes = _checked_navigation(scenario, robots, how)
    _writable(out)
    before, notes = read_record(out), [*deployment_warnings(scenario), *limit_warnings(scenario)]
    notes += [*emulation_warnings(scenario), *navigation_notes, *_driver_notes(robots, how)]
    notes += uncarried_notes(modules, scenario, beside)
    if computer_names(scenario) and is_unicast(how):
        notes.append(_ONE_RECEIVER)
    if (out / GROUND / WORLD).exists():
        notes += _upgrade_notes(scenario, folder_version(out / GROUND / WORLD))
    if before is not None:
        text = _continued(text, world, before, notes)
        notes += _role_notes(before, scenario)
    sources = {name: os.path.relpath(file, out.resolve()) for name, file in modules.files.items()}
    record = Record(VERSION, text, how, () if before is None else before.retired, sources, seed)
    made = write_fleet(out, record, known, copies, floor_plan)
    if dispatcher_of(scenario) and not made.dispatcher and dispatcher_of(scenario) not in made.elsewhere:
        notes.append(_NO_DISPATCHER)
    return replace(made, modules=modules, warnings=tuple(f"{world}: {note}" for note in notes))


def _upgrade_notes(scenario: Scenario, version: int | None) -> Iterator[str]:
    """Yield what changes for the robots of a fleet whose folders had this version."""
    if is_migrated(version):
        yield _UPGRADED
    if version is not None and version < DERIVED_SINCE:
        for name, vehicle in scenario.vehicles.items():
            if vehicle.like is None:
                yield _REDERIVED.format(name, CAUTIOUS[vehicle.kind])


def _role_notes(before: Record, scenario: Scenario) -> Iterator[str]:
    """Yield a note if robots that have begun a log with the earlier folders would refuse the new ones."""
    earlier = read_stored(before.world, WORLD)[0].get("operators") or ()
    old = {(each["name"], each["role"]) for each in earlier if each.get("role")}
    new = {(each.name, each.role) for each in scenario.operators if each.role}
    if scenario.agreement is not None and old and old != new:
        yield _OTHER_ROLES.format(", ".join(sorted({name for name, _ in old ^ new})))


def _checked_navigation(scenario: Scenario, robots: Sequence[PlacedRobot], how: Starting) -> list[str]:
    """Refuse a wrong option ``navigation``, and return a note if no robot would use a place's ``controller``."""
    navigation = how.argument("navigation") or "own"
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
    old, given = read_stored(before.world, WORLD)[0], text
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


def _is_fleet_folder(path: Path) -> bool:
    """An interrupted command may have left an empty one."""
    return path.is_dir() and ((path / WORLD).exists() or (path / KEYS).is_dir() or not any(path.iterdir()))


def _writable(out: Path) -> None:
    """Create the output directory, accessible to its owner only because it holds private keys."""
    if out.exists() and not out.is_dir():
        raise InputError([f"--out {out}: a file, must be a folder"])
    entries = list(out.iterdir()) if out.exists() else []
    foreign = [each.name for each in entries if not _is_fleet_folder(each)]
    if foreign:
        raise InputError([f"--out {out}: contains {foreign[0]}, which is not part of a fleet; use another folder"])
    out.mkdir(mode=0o700, parents=True, exist_ok=True)
