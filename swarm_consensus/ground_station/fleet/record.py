"""The file ``fleet.json``: a folder's format version and, in the ground station's folder, the state of the fleet."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any, cast, get_args

import msgspec

from swarm_consensus.errors import UNREADABLE, InputError
from swarm_consensus.ground_station.fleet.starter import Starting
from swarm_consensus.network.key_files import replace_file
from swarm_consensus.network.link_settings import DESCRIPTIONS, LinkSettings, launch_values, read_link
from swarm_consensus.robot.identity import Sealing
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.reading.key_sources import hardware_seal
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.scenario.reading.stored import Purpose

GROUND = "ground-station"  # the operators' folder; cannot clash with a robot, whose name has no '-'
DISPATCH = "task-gateway"  # the folder of the computer that runs the gateway
WORLD, KEYS, RECORD = "world.yaml", "keys", "fleet.json"
VERSION = 4  # folders of version 1 have no record and no fleet key; for versions 2 and 3, see `Record.scenario`


class Version(msgspec.Struct, frozen=True):
    """The record in the folder of a robot or a device."""

    version: int


class Record(Version, frozen=True):
    """The ground station's record, from which all folders can be written again."""

    world: str  # text of the world file, with the robots that were added
    starting: Starting
    retired: tuple[str, ...] = ()
    sources: dict[str, str] = {}  # the original of each copied module, relative to the fleet's folder
    seed: int = 0  # of the start poses of groups

    def scenario(self, source: str = WORLD) -> Scenario:
        """Return the world with the defaults that the fleet was made with, or raise `InputError`."""
        return parse(self.world, source, version=self.version, purpose=Purpose.READ)


def seal_of(record: Record, scenario: Scenario) -> Sealing:
    """Return how the robots of a fleet authenticate their frames; `scenario` is that of the record."""
    given = record.starting.argument("seal")
    return cast("Sealing", given) if given in get_args(Sealing) else hardware_seal(scenario, record.version)


def version_of(folder: Path) -> int:
    """Return the format version of one folder. Raises `InputError` if it is unreadable or newer than `VERSION`."""
    path = folder / RECORD
    if not path.exists():
        return 1
    try:
        version = msgspec.json.decode(path.read_bytes(), type=Version).version
    except UNREADABLE as error:
        raise _damaged(path, error) from None
    if version > VERSION:
        raise InputError([f"{path}: version is {version}, this program reads up to {VERSION}; update swarm_consensus"])
    return version


def read_record(fleet: Path) -> Record | None:
    """Return the record of a fleet, or None if it has none. Raises `InputError` if it is unreadable."""
    if version_of(fleet / GROUND) <= 1:
        return None
    path = fleet / GROUND / RECORD
    try:
        return msgspec.json.decode(path.read_bytes(), type=Record)
    except UNREADABLE as error:
        raise _damaged(path, error) from None


def starting_of(world: Path) -> Starting | None:
    """Return the start settings of the fleet whose ground station's folder holds `world`; None if there is none."""
    folder = world.resolve().parent
    record = read_record(folder.parent) if folder.name == GROUND else None
    return None if record is None else record.starting


def _launch_arguments(world: Path) -> tuple[str, ...] | None:
    starting = starting_of(world)
    return None if starting is None else starting.arguments


def on_board_argument(world: Path) -> str | None:
    """Return the launch argument that keeps the topics of a fleet's robots on board, or ''. None: there is no fleet."""
    arguments = _launch_arguments(world)
    if arguments is None:
        return None
    keeping = () if "on_board:=false" in arguments else ("on_board:=true", "link:=udp")
    return next((each for each in keeping if each in arguments), "")


def station_link(world: Path, given: Mapping[str, Any]) -> LinkSettings:
    """Return the link of a ground station: as `given`, or else that of the fleet whose folder holds `world`.

    Raises `InputError` if it is invalid.
    """
    values = {} if given.get("link") == "dds" else launch_values(_launch_arguments(world) or ())
    values.pop("interface", None)  # that of the robots' computers
    return read_link(values | {name: given[name] for name in DESCRIPTIONS if given.get(name)} | {"on_board": False})


def write_record(fleet: Path, record: Record) -> None:
    """Store the record of a fleet durably."""
    replace_file(fleet / GROUND / RECORD, encoded(record))


def encoded(record: Version) -> bytes:
    return msgspec.json.format(msgspec.json.encode(record)) + b"\n"


def _damaged(path: Path, error: Exception) -> InputError:
    repair = f"restore it, or delete it and run 'swarm fleet make' on the {WORLD} next to it"
    return InputError([f"{path}: is damaged ({error}); {repair}"])
