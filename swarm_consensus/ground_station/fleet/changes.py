"""Changes of an existing fleet at the desk: adding a robot, and recording that one is retired."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

from msgspec import structs

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.ground_station.fleet.record import GROUND, KEYS, RECORD, WORLD, Record, read_record, write_record
from swarm_consensus.ground_station.fleet.world_text import extended, with_robot
from swarm_consensus.ground_station.fleet.writing import Made, write_fleet
from swarm_consensus.network.key_files import PUBLIC
from swarm_consensus.robot.presets import presets
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.assumed_brakes import LIMITED_SINCE, limit_warnings
from swarm_consensus.scenario.checks.fleet import deployment_warnings
from swarm_consensus.scenario.limits import read_text
from swarm_consensus.scenario.roster import roster_names
from swarm_consensus.scenario.syntax.earlier import read_stored
from swarm_consensus.scenario.syntax.text import read
from swarm_consensus.utilities.plugins import use_copies

_AGAIN = "run 'swarm fleet make' and copy the folders to the robots"


def read_fleet(fleet: Path) -> tuple[Record, Scenario]:
    """Return the record and the world of a fleet, or raise `InputError`."""
    path, record = fleet / GROUND / WORLD, read_record(fleet)
    if not path.exists():
        raise InputError([f"--fleet {fleet}: has no {GROUND}/{WORLD}, must be a folder made by 'swarm fleet make'"])
    if record is None:
        raise InputError([f"{fleet}: has no {GROUND}/{RECORD}, so an earlier version made it; {_AGAIN}"])
    if read_text(path) != record.world:
        raise InputError([f"{path}: differs from what 'swarm fleet' last wrote; {_AGAIN}"])
    use_copies(fleet / GROUND)
    return record, record.scenario(str(path))


def open_fleet(fleet: Path) -> tuple[Record, Scenario]:
    """Return the same as `read_fleet`. Raises `InputError` unless the roster can change while the fleet runs."""
    path, (record, scenario) = fleet / GROUND / WORLD, read_fleet(fleet)
    if scenario.control.starts != "anywhere":
        problem = "control.starts is file, must be anywhere for the fleet to change"
        raise InputError([f"{path}: {problem}; set it, {_AGAIN}"])
    return record, scenario


def add(fleet: Path, name: str, vehicle: str, known: Path | None = None) -> Made:
    """Append a robot to a fleet: create its folder, and update all other folders.

    `vehicle` is a preset, a vehicle of the world, or a YAML file with a section ``vehicles``. `known` is a folder with
    the robot's public key, if that was generated elsewhere. Raises `InputError` or `KeyFault` before anything changes.
    """
    record, scenario = open_fleet(fleet)
    if name in record.retired:
        raise InputError([f"{name} is retired, and its name cannot be used again; choose another"])
    if name in roster_names(scenario):
        raise InputError([f"{name} is in the fleet already; choose another name"])
    if known is not None and not (known / (name + PUBLIC)).exists():
        raise InputError([f"--keys {known}: has no {name}{PUBLIC}; 'swarm keys new {name}' on the robot creates it"])
    for robot in roster_names(scenario):  # a robot without a folder would get a new key, which the others refuse
        if robot not in record.retired and not (fleet / robot / KEYS / (robot + PUBLIC)).exists():
            raise InputError([f"{fleet}: has no {robot}/{KEYS}/{robot}{PUBLIC}; restore the folders of all robots"])
    vehicle, defined = _vehicle(vehicle, name, scenario, record.world)
    text = with_robot(record.world, {"name": name, "vehicle": vehicle, "added": True}, defined)
    larger = extended(record.world, text, f"with {name} added", record.version)
    record = structs.replace(record, world=text)
    warnings = {*deployment_warnings(larger)} - {*deployment_warnings(scenario)}
    if record.version >= LIMITED_SINCE:
        warnings |= {*limit_warnings(larger)} - {*limit_warnings(scenario)}
    if (fleet / name / WORLD).exists():
        raise InputError([f"{fleet / name}: exists; move it away, or choose another name"])
    return replace(write_fleet(fleet, record, known), warnings=tuple(sorted(warnings)))


def note_retired(fleet: Path, name: str) -> None:
    """Record that the robots have accepted a retirement, so that `make` never brings the robot back."""
    record = open_fleet(fleet)[0]
    write_record(fleet, structs.replace(record, retired=tuple(sorted({*record.retired, name}))))


def _vehicle(given: str, robot: str, scenario: Scenario, world: str) -> tuple[str, dict[str, Any]]:
    """Return a vehicle's name, and its definition by name if the world file lacks it."""
    known = [*scenario.vehicles, *presets()]
    if given in known:
        return given, {}
    if not Path(given).is_file():
        hint = nearest(given, known) or f"; known are {', '.join(known)}"
        raise InputError([f"--vehicle is '{given}', must be a preset, a vehicle of the world or a file{hint}"])
    content = read(read_text(Path(given)), given)[0]
    vehicles = content.get("vehicles") if isinstance(content, dict) else None
    if not isinstance(vehicles, dict) or not (len(vehicles) == 1 or robot in vehicles):
        raise InputError([f"{given}: must have a section vehicles with one entry, or with an entry '{robot}'"])
    name = robot if robot in vehicles else next(iter(vehicles))
    if name not in known:
        return name, {name: vehicles[name]}
    if read_stored(world, WORLD)[0].get("vehicles", {}).get(name) != vehicles[name]:
        raise InputError([f"{given}: vehicles.{name} differs from the fleet's vehicle of that name; rename it"])
    return name, {}
