"""The log that a swarm shares, as a part of one robot: its node, the machines behind it, and who asks about it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from typing import Any, Protocol

from msgspec import Raw

from swarm_consensus.agreement.machines import pack
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.replica import LogStorage
from swarm_consensus.agreement.sessions import Machine
from swarm_consensus.agreement.turns import GIVEN, LOCKS, told
from swarm_consensus.arrays import Array
from swarm_consensus.network.kinds import RULING, PacketHandler
from swarm_consensus.plugins import PluginError
from swarm_consensus.robot.devices import Devices
from swarm_consensus.robot.part import Priority, Switch, SystemComponent
from swarm_consensus.robot.robot_context import RobotContext
from swarm_consensus.systems.charging.permits import PERMITS
from swarm_consensus.systems.jobs.worker import JOBS
from swarm_consensus.systems.shared_log.guarded_machine import GuardedMachine
from swarm_consensus.systems.shared_log.log_node import LogConfig, LogNode
from swarm_consensus.systems.shared_log.query_server import QueryServer
from swarm_consensus.systems.shared_log.relay import relay_of

_BUILT_IN = ("reports", JOBS, LOCKS, PERMITS)  # state machines of `LogNode` itself


class Reader(Protocol):
    """Who must know how fresh the log is."""

    def wanted(self, tick: int) -> tuple[Iterable[bytes], int | None]:
        """Return commands for the log, and the token of a read that is to be asked for, if any."""
        ...

    def served(self, tokens: Iterable[int]) -> None:
        """Take in which reads were allowed."""
        ...

    def overhear(self, command: bytes, tick: int) -> None:
        """Take in what is asked of the log, and hurries, where it takes long until that is settled."""
        ...

    def begin_anew(self) -> None:
        """Take note that the robot goes by another log, which has told it nothing so far."""
        ...


class LogComponent(SystemComponent):
    """One robot's part in it.

    Parameters
    ----------
    orders
        The same for all.
    robot
        Which.

    Raises
    ------
    StorageError
        If what the disk holds can't be read, or is of other docks.
    """

    priority = Priority.TASK

    def __init__(self, orders: LogConfig, robot: RobotContext) -> None:
        config = robot.config
        self.orders = orders
        self.storage: LogStorage = robot.storage or MemoryStorage(orders.config(len(config.roster)))
        self.machines: dict[str, Machine] = {}  # behind the log, in their first state: other systems add theirs
        self._guarded: list[GuardedMachine] = []
        self.reader: Reader | None = None
        self.journal: Callable[[], Sequence[bytes]] = tuple
        self._relay, self._robot = relay_of(robot, orders.mesh), robot
        self._devices = Devices(config.trust)
        self._tick = 0

    def register(self, name: str, machine: Machine) -> None:
        """Add a user's state machine to the log. Call this in the component's constructor, on every robot.

        If the machine raises an exception, it gets no further commands and the robot stops until it is restarted.
        """
        if name in self.machines or name in _BUILT_IN:
            raise ValueError(f"the log already has a state machine named {name!r}: choose another name")
        self.machines[name] = guarded = GuardedMachine(name, machine)
        self._guarded.append(guarded)

    def submit(self, name: str, command: bytes) -> bool:
        """Propose a command for a registered machine; it is retried until it is committed or the robot restarts.

        Returns False if the command is longer than a log message, or if too many commands are pending.
        """
        return self.facts.ask(pack(name, bytes(command)))

    def reason_to_hold(self) -> str | None:
        for machine in self._guarded:
            if machine.fault:
                raise PluginError(machine.fault)
        return None

    def complete(self) -> None:
        """Start the node with all machines."""
        robot, config = self._robot, self._robot.config
        # as for setting out without who was never heard of; who comes back while others go on begins no log
        self._join(0 if config.start is None else config.absent_after)
        own, trust = config.index, config.trust
        key = robot.secrets.key if robot.secrets is not None and trust is not None and trust.seal != "none" else None
        swarm = b"" if trust is None else trust.swarm
        self.teller = QueryServer(own, lambda: self.facts.state, self.journal, key, swarm)

    def _join(self, alone: int) -> None:
        """Start the node; after so many ticks a majority begins the log without the others."""
        config, orders, mesh = self._robot.config, self.orders, self._relay.mesh
        own, count = config.index, len(config.roster)
        self.facts = LogNode(own, count, orders, config.rate, mesh, self.storage, self.machines, self._devices, alone)
        self._relay.readers.append(self.facts.take_in)

    def takers(self) -> Mapping[bytes, PacketHandler]:
        """Hear executors of jobs."""
        return {RULING: self._hear_executor} if self.facts.has_jobs else {}

    def _hear_executor(self, packet: bytes) -> None:
        self.facts.hear_executor(packet)  # of the log that the robot is in by then

    def begin(self, tick: int) -> None:
        """Go on to a tick."""
        self._tick = tick
        self.facts.begin(tick)

    def act(self, position: Array | None) -> None:
        """Let the log do what is due."""
        if self.reader is not None:
            self.facts.want(*self.reader.wanted(self._tick))
        self.facts.act(self._robot.parts.value)
        if self.reader is not None:
            self.reader.served(self.facts.reads)

    def say(self, room: int) -> tuple[Raw, ...]:
        """Tell executors of jobs what to do."""
        return self.facts.efforts(room)

    def answer(self, question: bytes, now: float) -> bytes | None:
        """Tell a page of the log or of the journal."""
        return self.teller.answer(question, now)

    def switches(self) -> Mapping[str, Switch]:
        """Let programs take locks."""
        return {f"lock/{name}": partial(self._switch_lock, name) for name in self.orders.locks}

    def _switch_lock(self, name: str, on: bool) -> tuple[bool, str]:
        if on:
            return told(self.facts.take_lock(name))
        assert self.facts.locks is not None
        self.facts.locks.give_back(name)
        return True, GIVEN

    def status(self) -> Mapping[str, Any]:
        """Tell how the log stands."""
        return {"facts": self.facts.standing(self._robot.config.names)}

    def refused(self) -> Mapping[str, int]:
        """Count what executors said, and questions."""
        questions = Counter({f"question {cause}": count for cause, count in self.teller.refused.items()})
        return questions + self._devices.refused

    def close(self) -> None:
        """Let go of the disk."""
        self.facts.close()
