"""The file that gives a robot's squad files their version, and says for which world they were written.

The logs of squads name robots, docks and jobs by index, and are replayed from the first squads and owners. They are
meaningless in a world where any of these differs.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import zip_longest

import msgspec

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.robot.disk import Disk
from swarm_consensus.systems.squads.orders import SquadConfig

FILE = "squads"
VERSION = 2  # version 1, of 0.2.0, has the same files but no manifest


class _Versioned(msgspec.Struct):
    version: int


class SquadManifest(_Versioned):
    """The contents of the file, as JSON."""

    robots: list[tuple[str, int]]  # in the order of the roster, each with its first squad
    resources: list[tuple[str, int]]  # docks, locks and jobs, each with its first owner


def check_files(files: Disk, names: Sequence[str], config: SquadConfig) -> None:
    """Write the manifest if there is none.

    Raises
    ------
    StorageError
        If the files are of a later version or of another world. They are then unchanged.
    """
    first, data = config.first_state(), files.load(FILE)
    owners = [(name, title.squad) for name, title in zip(config.things, first.titles, strict=True)]
    wanted = SquadManifest(VERSION, list(zip(names, first.squads, strict=True)), owners)
    if data is None:
        files.save(FILE, msgspec.json.encode(wanted))
        return
    try:
        version = msgspec.json.decode(data, type=_Versioned).version
        if version > VERSION:
            raise StorageError(f"{FILE} has version {version}, must be at most {VERSION}: update this robot's software")
        stored = msgspec.json.decode(data, type=SquadManifest)
    except UNREADABLE as error:
        raise StorageError(f"{FILE} was altered or damaged; delete it and start the robot again") from error
    for old, new in ((stored.robots, wanted.robots), (stored.resources, wanted.resources)):
        for before, after in zip_longest(old, new):
            if before != after:
                raise StorageError(
                    f"the stored squads have {_describe(before)} where the world file has {_describe(after)}; with "
                    "squads, robots, docks, locks and jobs cannot change: restore the world file, or give all robots "
                    "new folders"
                )


def _describe(item: tuple[str, int] | None) -> str:
    return "nothing" if item is None else f"{item[0]} in squad {item[1]}"
