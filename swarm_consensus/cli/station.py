"""The defaults that a ground station's command takes from the folder of its fleet."""

# ruff: noqa: PLC0415 - lazy imports keep --help fast

from __future__ import annotations

import argparse
import os
from pathlib import Path

from swarm_consensus.errors import InputError

FLEET_FOLDER = "fleet"  # where ``swarm fleet make`` writes by default
WORLD_HELP = "world file that the robots run, or a world's name (default: that of the fleet in this folder)"


def station_world(given: str | None) -> Path:
    """Return the world file that the user names; by default that of the fleet in the working directory."""
    from swarm_consensus.ground_station.fleet.record import GROUND, RECORD, WORLD
    from swarm_consensus.scenario.reading.find import find_world

    if given is not None:
        return find_world(given)
    for folder in (Path(), Path(GROUND), Path(FLEET_FOLDER, GROUND)):
        if (folder / RECORD).is_file() and (folder / WORLD).is_file():
            return folder / WORLD
    repair = "name the world file that the robots run, or run this where you ran 'swarm fleet make'"
    raise InputError([f"there is no {FLEET_FOLDER}/{GROUND}/{WORLD} in this folder: {repair}"])


def take_fleet_defaults(args: argparse.Namespace, world: Path, *, signs: bool = False) -> None:
    """Fill in ``--keys``, ``--seal``, ``--swarm`` and ``ROS_DOMAIN_ID`` where the user has left them out.

    For a command that `signs`, ``--operator`` is by default the first administrator whose private key is at hand.
    """
    from swarm_consensus.ground_station.fleet.record import KEYS, starting_of
    from swarm_consensus.network.key_files import PRIVATE
    from swarm_consensus.scenario.reading.find import folder_version
    from swarm_consensus.scenario.reading.key_sources import default_seal

    if (starting := starting_of(world)) is not None:
        args.seal = args.seal or starting.argument("seal")
        args.swarm = args.swarm or starting.argument("swarm")
        if starting.domain is not None and not os.environ.get("ROS_DOMAIN_ID"):
            os.environ["ROS_DOMAIN_ID"] = str(starting.domain)
    args.seal = args.seal or default_seal(world)
    beside, operator = world.with_name(KEYS), getattr(args, "operator", "")
    has_keys = folder_version(world) is not None and (not operator or (beside / (operator + PRIVATE)).exists())
    if args.keys is None and has_keys and not os.environ.get("SWARM_KEYS"):
        args.keys = str(beside)
    if signs and not operator:
        args.operator = _administrator(world, args.keys, args.seal == "simulated")


def _administrator(world: Path, keys: str | None, is_simulated: bool) -> str:
    """Return the default signer; '' if the world has no operators."""
    from swarm_consensus.network import key_files
    from swarm_consensus.scenario.reading.find import load

    operators, folder = load(world).operators, key_files.folder(keys)
    for each in operators:
        if each.role == "administrator" and (is_simulated or (folder / (each.name + key_files.PRIVATE)).exists()):
            return each.name
    if not operators:
        return ""
    names = ", ".join(each.name for each in operators)
    raise InputError([f"{folder} has no private key of an administrator: add --operator NAME, one of {names}"])
