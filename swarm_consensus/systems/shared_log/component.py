"""The replicated log on one robot: its replica, the state machines that systems register, and the query server."""

from __future__ import annotations

import zlib
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from operator import itemgetter
from typing import Any, Protocol

import msgspec

from swarm_consensus.agreement.host import LogClient
from swarm_consensus.agreement.lease_client import RELEASED, lock_reply
from swarm_consensus.agreement.machines import LOCKS, REPORTS, pack
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.premises import Premises
from swarm_consensus.agreement.renumbering import Renumbered, Renumbering
from swarm_consensus.agreement.replica import LogStorage
from swarm_consensus.agreement.sessions import Machine
from swarm_consensus.robot.devices import Devices
from swarm_consensus.robot.identity import Trust
from swarm_consensus.robot.plugins.component import Switch, SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.systems.shared_log.fleet_log import FleetLog
from swarm_consensus.systems.shared_log.log_node import LogConfig, LogNode
from swarm_consensus.systems.shared_log.query_server import QueryServer, SectionReader
from swarm_consensus.systems.shared_log.relay import relay_of
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.plugins import USER_FAULTS, PluginError, where


def premises_of(trust: Trust | None) -> Premises:
    """Return the checksums of the keys that the log's entries are verified with. Signatures cover the swarm's name."""
    if trust is None:
        return {}
    found: dict[str, object] = {}
    if trust.people:
        found["initial operators"] = sorted(trust.people, key=itemgetter(0))
    if trust.fleet is not None:
        found["fleet key"] = trust.fleet.key.raw
    if found:
        found["swarm name"] = trust.swarm
    return {name: zlib.crc32(msgspec.msgpack.encode(value)) for name, value in found.items()}


class GuardedMachine:
    """After its first exception the machine is not called again, since its state may differ from other replicas.

    This keeps a failure of a user's state machine out of the replicated log.

    The log goes on, so that operators' orders are still committed. The snapshot of a failed machine is empty, and a
    replica that restores it fails too instead of continuing from a wrong state.
    """

    def __init__(self, name: str, machine: Machine) -> None:
        self._name = name
        self._machine = machine
        self.fault = ""

    def apply(self, index: int, command: bytes) -> bytes:
        return self._try(lambda: bytes(self._machine.apply(index, command) or b""))

    def snapshot(self) -> bytes:
        return self._try(lambda: b"+" + self._machine.snapshot())

    def restore(self, state: bytes) -> None:
        if not state:
            self.fault = f"state machine {self._name} failed before this snapshot of the log was taken"
        self._try(lambda: self._machine.restore(state[1:]) or b"")  # type: ignore[func-returns-value]

    def renumber(self, change: Renumbering) -> None:
        machine = self._machine
        if isinstance(machine, Renumbered):
            self._try(lambda: machine.renumber(change) or b"")  # type: ignore[func-returns-value]

    def _try(self, call: Callable[[], bytes]) -> bytes:
        if not self.fault:
            try:
                return call()
            except USER_FAULTS as error:
                self.fault = f"state machine {self._name} failed: {where(error)}"
        return b""


class Reader(Protocol):
    """A system that needs linearisable reads of the log."""

    def wanted(self, tick: int) -> tuple[Iterable[bytes], int | None]:
        """Return commands to propose, and the token of a read to request, if any."""
        ...

    def served(self, tokens: Iterable[int]) -> None:
        """Receive the tokens of the reads that were confirmed."""
        ...

    def begin_anew(self) -> None:
        """Note that the robot has switched to another log, of which it knows nothing yet."""
        ...


class LogComponent(SystemComponent):
    """Raises `StorageError` if the stored log cannot be read."""

    is_fleet_wide = True  # False: each squad has a log
    _reserved: tuple[str, ...] = (REPORTS, LOCKS)  # state machines that the node adds itself

    def __init__(self, orders: LogConfig, robot: RobotContext) -> None:
        config = robot.config
        self.config = orders
        self.storage: LogStorage = robot.storage or MemoryStorage(orders.config(len(config.roster)))
        self.machines: dict[str, Machine] = {}  # state machines that other systems add, in their initial state
        self.clients: dict[str, LogClient] = {}  # by state machine: what submits its commands in each tick
        self.sections: dict[str, SectionReader] = {}  # what other systems answer to queries
        self._guarded: list[GuardedMachine] = []
        self.reader: Reader | None = None
        self.journal: Callable[[], Sequence[bytes]] = tuple
        self.anew: list[Callable[[], None]] = []  # called when the log and the journal have been set aside
        self._names = config.names
        self._revision = -1  # of the membership ledger
        self._relay = relay_of(robot, orders.mesh)
        self._robot = robot
        self.devices = Devices(config.trust)  # authenticates the devices that act on entries of the log
        self._reported: Exception | None = None  # the last error of an entry
        self._tick = 0

    def register(self, name: str, machine: Machine) -> None:
        """Add a user's state machine to the log. Call this in the component's constructor, on every robot.

        If the machine raises an exception, it gets no further commands and the robot stays stopped.
        """
        if name in self.machines or name in self._reserved:
            raise ValueError(f"the log already has a state machine named {name!r}: choose another name")
        self.machines[name] = guarded = GuardedMachine(name, machine)
        self._guarded.append(guarded)

    def attach(self, machine: str, client: LogClient) -> None:
        """Add the client of a shipped state machine, also to a running log."""
        self.clients[machine] = client
        if hasattr(self, "log_node"):
            self.log_node.attach(machine, client)

    def submit(self, name: str, command: bytes) -> bool:
        """Propose a command for a registered machine; it is retried until it is committed or the robot restarts.

        Returns False if the command is longer than a log message, or if too many commands are pending.
        """
        return self.log_node.ask(pack(name, bytes(command)))

    def reason_to_hold(self) -> str | None:
        for machine in self._guarded:
            if machine.fault:
                raise PluginError(machine.fault)
        if self.log_node.failed:
            raise PluginError(
                f"cannot apply entry {self.log_node.failed} of the log: waiting for the voters to skip it"
            )
        return self.log_node.stopped if self.log_node.has_other_premises else None

    def complete(self) -> None:
        """Start the replica, now that all state machines are registered."""
        robot, config = self._robot, self._robot.config
        # Wait for absent robots as the start-up protocol does. A restarted robot never founds a log.
        self._join(0 if config.restarted else config.absent_after)
        own, trust = config.index, config.trust
        key = robot.secrets.key if robot.secrets is not None and trust is not None and trust.seal != "none" else None
        swarm = b"" if trust is None else trust.swarm
        self.sections["read"] = lambda question, _: self.log_node.confirm(question.place)
        served = self.machines, self.sections
        self.query_server = QueryServer(own, lambda: self.log_node.state, self.journal, key, swarm, *served)

    def _join(self, alone: int) -> None:
        """Start the replica. After `alone` ticks, a majority founds the log without the other voters."""
        config, settings, mesh = self._robot.config, self.config, self._relay.mesh
        own, count = config.index, len(config.roster)
        premises = premises_of(config.trust)
        node = partial(FleetLog, self._robot.fleet) if config.anywhere else LogNode
        self.log_node: LogNode = node(
            own, count, settings, config.rate, mesh, self.storage, self.machines, alone, config.names, premises
        )
        for machine, client in self.clients.items():
            self.log_node.attach(machine, client)
        self._relay.readers.append(self.log_node.take_in)

    def begin(self, tick: int) -> None:
        self._tick = tick
        self.query_server.tick = tick
        fleet, roster = self._robot.fleet, self.log_node.roster
        if roster is not None and fleet.revision != self._revision:
            self._revision = fleet.revision
            robots = range(len(fleet.seats))
            roster.retired = set(filter(fleet.is_retired, robots))
            roster.gone = set(filter(fleet.is_gone, robots))
        self.log_node.begin(tick)

    def grow(self) -> None:
        self._names = self._robot.config.names
        if self.log_node.roster is not None:
            self.log_node.roster.names = tuple(self._robot.config.names)

    def act(self, position: Array | None) -> None:
        if self.reader is not None:
            self.log_node.want(*self.reader.wanted(self._tick))
        self.log_node.act()
        if (error := self.log_node.entry_error) is not None and error is not self._reported:
            self._reported = error
            self._robot.components.errors.drop("an entry of the log", error)
        if self.log_node.anew:
            for restart in self.anew:
                restart()
        if self.reader is not None:
            if self.log_node.anew:
                self.reader.begin_anew()
            self.reader.served(self.log_node.reads)

    def leave(self) -> bool:
        return not isinstance(self.log_node, FleetLog) or self.log_node.is_handed_over

    def answer(self, question: bytes, now: float) -> bytes | None:
        """Return a page of the log or of the journal."""
        return self.query_server.answer(question, now)

    def switches(self) -> Mapping[str, Switch]:
        """Offer each named lock as a service."""
        return {f"lock/{name}": partial(self._switch_lock, name) for name in self.config.locks}

    def _switch_lock(self, name: str, on: bool) -> tuple[bool, str]:
        if on:
            return lock_reply(self.log_node.take_lock(name))
        self.log_node.locks.give_back(name)
        return True, RELEASED

    def status(self) -> Mapping[str, Any]:
        report = self.log_node.standing(self._names)
        return {} if report is None else {"reports": (report,)}

    def refused(self) -> Mapping[str, int]:
        unidentified = self.log_node.unidentified
        if not (self.query_server.refused or self.devices.refused or unidentified):  # this runs in every tick
            return {}
        questions = Counter({f"question {cause}": count for cause, count in self.query_server.refused.items()})
        return questions + self.devices.refused + Counter({"log unidentified": unidentified})

    def close(self) -> None:
        self.log_node.close()
