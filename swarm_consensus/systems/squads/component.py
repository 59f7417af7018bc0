"""Squads on one robot. This component replaces the single replicated log."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from itertools import zip_longest
from typing import Any, cast

import msgspec

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.lease_client import RELEASED, lock_reply
from swarm_consensus.agreement.machines import JOBS, LOCKS, PERMITS, REPORTS
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.robot.disk import Disk
from swarm_consensus.robot.plugins.component import Switch
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.squads.global_state import SquadConfig
from swarm_consensus.systems.squads.ledger import SQUAD, CommonMachine
from swarm_consensus.systems.squads.logs import log_config
from swarm_consensus.systems.squads.member import SquadMember
from swarm_consensus.systems.squads.permits import LOCK
from swarm_consensus.utilities.arrays import Array

FILE = "squads"
VERSION = 2  # version 1, of 0.2.0, has the same files but no manifest


class _Versioned(msgspec.Struct):
    version: int


class SquadManifest(_Versioned):
    """The contents of the file, as JSON.

    The logs of squads name robots, docks and jobs by index, and are replayed from the first squads and owners. They are
    meaningless in a world where any of these differs.
    """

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


class SquadsComponent(LogComponent):
    """Raises `StorageError` if a stored log cannot be read, or belongs to another world."""

    is_fleet_wide = False
    _reserved = (REPORTS, LOCKS, PERMITS, SQUAD)

    def __init__(self, config: SquadConfig, robot: RobotContext) -> None:
        self.squads = config
        check_files(robot.disk, robot.config.names, config)
        super().__init__(log_config(config, config.first_state().squads[robot.config.index]), robot)

    def _join(self, alone: int) -> None:
        robot, config, mesh = self._robot, self._robot.config, self._relay.mesh
        # Each squad's log has permits and jobs of its own, with clients that know which of them the squad owns.
        common = {name: machine for name, machine in self.machines.items() if name not in (PERMITS, JOBS)}
        more = self.devices, alone, cast("dict[str, CommonMachine]", common)
        self._member = SquadMember(config.index, self.squads, config.rate, mesh, self.storage, robot.disk, *more)
        self._changes = 0  # global changes in force at the last confirmed read
        self.log_node = self._member.log
        self._relay.readers.append(self._member.take_in)

    def begin(self, tick: int) -> None:
        self._tick = tick
        self._member.begin(tick)

    def act(self, position: Array | None) -> None:
        reader, value = self.reader, self._robot.components.value
        if reader is None:
            self._member.act(value)
            self.log_node = self._member.log  # it may have changed squads
            return
        self.log_node.want(*reader.wanted(self._tick))
        self._member.act(value)
        if self._member.log is not self.log_node:
            self.log_node = self._member.log
            reader.begin_anew()
        ledger = self._member.log.ledger
        if ledger.changes == ledger.state.changes >= self._changes:  # otherwise another squad knew more than this one
            self._changes = ledger.changes
            reader.served(self.log_node.reads)

    def switches(self) -> Mapping[str, Switch]:
        locks = [name.removeprefix(LOCK) for name in self.squads.docks if name.startswith(LOCK)]
        return {f"lock/{name}": partial(self._switch_lock, name) for name in locks}

    def _switch_lock(self, name: str, on: bool) -> tuple[bool, str]:
        permits = self._member.permits
        assert permits is not None
        if on:
            return lock_reply(permits.take_lock(name))
        permits.give_lock_back(name)
        return True, RELEASED

    def status(self) -> Mapping[str, Any]:
        """Report the squad's log, and the global state that it follows."""
        return {**super().status(), "systems": {"squads": self._member.told()}}

    def close(self) -> None:
        self._member.close()
