"""The version of squad files: those of 0.2.0 open, and those of another world or a later version are refused."""

from __future__ import annotations

import zipfile
from dataclasses import replace
from pathlib import Path

import msgspec
import pytest
from simulator.squads import SquadCluster, squad_config

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.messages import Ready, Saved
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.systems.squads.component import FILE, check_files

CONFIG = squad_config(3, 5, barrier=60)
NAMES = [f"r{robot}" for robot in range(15)]
# Written by 0.2.0 at tick 1620, after robots 3 and 4 had crashed and the rest of their squad had joined another.
STORED = Path(__file__).parents[2] / "data" / "squads_format_1.zip"


@pytest.mark.release
def test_squads_continue_from_the_files_of_the_released_version() -> None:
    made = SquadCluster(CONFIG, 0)
    with zipfile.ZipFile(STORED) as archive:
        for path in archive.namelist():
            robot, name = int(path.split("/")[0]), path.split("/")[1]
            if name != "log":
                made.files[robot].save(name, archive.read(path))
                continue
            saved = msgspec.msgpack.decode(archive.read(path), type=Saved)
            made.disks[robot] = disk = MemoryStorage(saved.snapshot.config, saved.disk)
            disk.save(Ready(saved.vote, saved.snapshot, True, saved.snapshot.index + 1, saved.entries, [], [], []))
    made.tick = 1700
    for robot in range(15):
        check_files(made.files[robot], NAMES, CONFIG)
        made.restart(robot)
    made.dead = {3, 4}
    assert made.robots[2].log.squad != 0
    made.step(180)
    assert made.robots[2].state.number > 1700 // CONFIG.barrier
    assert made.robots[2].state.squads[2] == made.robots[2].log.squad
    assert not made.found.broken


def test_files_of_another_world_are_refused_and_kept() -> None:
    disk = MemoryDisk()
    check_files(disk, NAMES, CONFIG)
    before = disk.load(FILE)
    with pytest.raises(StorageError, match="have r0 in squad 0 where the world file has new in squad 0; with squads"):
        check_files(disk, ["new", *NAMES[1:]], CONFIG)
    with pytest.raises(StorageError, match="have dock_0 in squad 0 where the world file has dock_0 in squad 2"):
        check_files(disk, NAMES, replace(CONFIG, owners=(2, *CONFIG.owners[1:])))
    assert disk.load(FILE) == before
    check_files(disk, NAMES, CONFIG)


@pytest.mark.parametrize(("data", "error"), [(b'{"version": 3}', "version 3, must be at most 2"), (b"{", "damaged")])
def test_unreadable_manifest_is_refused(data: bytes, error: str) -> None:
    disk = MemoryDisk()
    disk.save(FILE, data)
    with pytest.raises(StorageError, match=error):
        check_files(disk, NAMES, CONFIG)
