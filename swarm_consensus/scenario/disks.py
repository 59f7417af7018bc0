"""In-memory storage for robots that run in this process. It survives a robot's crash and is saved with the run."""

from __future__ import annotations

import shutil
from collections import Counter
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from swarm_consensus.agreement.folder_disk import FolderDisk, open_disk
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.messages import Ready
from swarm_consensus.agreement.storage import NUMBERED
from swarm_consensus.network.key_files import EPOCH
from swarm_consensus.network.replay import MemoryMarks
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.robot.identity import Secrets, Trust
from swarm_consensus.scenario.identities import simulated_secrets
from swarm_consensus.scenario.roster import MOST_ROBOTS


def wipe_folder(folder: Path, name: str) -> None:
    """Delete a robot's log, files and replay marks from a storage folder. Its epoch stays."""
    shutil.rmtree(folder / name, ignore_errors=True)
    for path in folder.glob(f"{name}.*"):
        if path.suffix != EPOCH:
            path.unlink()


class Disks:
    """One simulated disk per robot, with its copy of the replicated log, its epoch and its replay marks."""

    def __init__(self) -> None:
        self._disks: dict[int, MemoryStorage] = {}
        self.files: dict[int, MemoryDisk] = {}  # each robot's files other than the log
        self._shelves: dict[int, MemoryMarks] = {}
        self._epochs: Counter[int] = Counter()
        self._wiped: Counter[int] = Counter()

    def making(self, make_agent: Callable[..., Agent]) -> Callable[[AgentConfig], Agent]:
        """Return an agent factory that gives each robot its own disk, and the same one after a crash."""

        def make(config: AgentConfig) -> Agent:
            robot = config.index
            parts: dict[str, Any] = {}
            if (
                make_agent is Agent
                or config.anywhere
                or config.apart
                or any(system.keeps_files for system in config.systems)
            ):
                parts["disk"] = self.files.setdefault(robot, MemoryDisk())
            if config.founders is not None:
                if robot not in self._disks:
                    self._disks[robot] = MemoryStorage(config.founders, self._number(robot))
                parts["storage"] = self._disks[robot]
            if config.trust is not None:
                parts["secrets"] = self._secrets(config.trust, robot, config.roster[robot].name)
            return make_agent(config, **parts)

        return make

    def wipe(self, robot: int) -> None:
        """Give a robot a blank disk. Its key and its epoch stay."""
        for kept in (self._disks, self.files, self._shelves):
            kept.pop(robot, None)
        self._wiped[robot] += 1

    def _number(self, robot: int) -> int:
        return NUMBERED + robot + MOST_ROBOTS * self._wiped[robot]

    def _secrets(self, trust: Trust, robot: int, name: str) -> Secrets:
        self._epochs[robot] += 1
        return simulated_secrets(trust, name, self._epochs[robot], self._shelves.setdefault(robot, MemoryMarks()))

    def keep(self, folder: Path, names: Sequence[str]) -> None:
        """Write the disks to files, in the layout that robots in their own process use."""
        for robot, disk in self._disks.items():
            saved = disk.load()
            file = open_disk(folder, names[robot], saved.snapshot.config, saved.disk)
            snapshot = saved.snapshot if saved.snapshot.index else None
            restore, first = snapshot is not None, saved.snapshot.index + 1
            file.save(Ready(saved.vote, snapshot, restore, first, saved.entries, [], [], []))
            file.label(saved.identity, saved.roster)
            if disk.journal():
                file.append_journal(disk.journal())
            file.close()
        for robot, disk_files in self.files.items():
            kept = FolderDisk(folder / names[robot])
            for name, data in disk_files.files.items():
                kept.save(name, data)
            for name, shelf in disk_files.shelves.items():
                for chunk in shelf.load():
                    kept.shelf(name).keep(chunk)
