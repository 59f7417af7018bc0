"""A squad member: runs its squad's log, takes part in barriers, and changes squads when necessary.

**No robot votes in two squads**, since it has only one squad log at a time. To change squads it first stores the
decision, then leaves its old log permanently, and then joins the other as a new member. A working squad removes it
beforehand with a membership change. To any other squad the departure looks like a crash, which Raft tolerates.

In each tick call `begin`, `take_in` for every message from the mesh, then `act`.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from types import MappingProxyType

import msgspec

from swarm_consensus.agreement.host import retry_ticks
from swarm_consensus.agreement.machines import PERMITS, pack, unpack
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Config
from swarm_consensus.agreement.replica import LogStorage
from swarm_consensus.agreement.semaphore import Ask, GiveBack, Renew
from swarm_consensus.agreement.semaphore import read as read_permit
from swarm_consensus.agreement.storage import NUMBERED
from swarm_consensus.errors import try_decode
from swarm_consensus.network.frame import pack_ids, unpack_ids
from swarm_consensus.network.mesh_parts import UNKNOWN
from swarm_consensus.robot.devices import Devices
from swarm_consensus.robot.disk import Disk
from swarm_consensus.systems.jobs.worker import Values, nothing
from swarm_consensus.systems.shared_log.log_node import LogConfig
from swarm_consensus.systems.squads import barriers, ledger, logs
from swarm_consensus.systems.squads.global_state import TERM, GlobalChange, GlobalState, SquadConfig
from swarm_consensus.systems.squads.ledger import CommonMachine
from swarm_consensus.systems.squads.logs import RootLog, SmallLog, SquadLog, log_config, root_config, small
from swarm_consensus.systems.squads.messages import (
    MARK,
    ROOT,
    WORDS,
    LogChannel,
    Lost,
    PermitRequest,
    Placed,
    QueueView,
    SquadMesh,
    read_word,
)
from swarm_consensus.systems.squads.permits import SquadPermits

FILE, ROOT_FILE = "squad", "root"  # file names: the robot's current squad, and the root log
PATIENCE = TERM + 2  # barriers without a new global state after which a robot requests another squad
APART = 2  # barriers without a neighbour from its squad after which it does the same
SILENT = 60  # ticks without a message from a squad member after which the leader asks all robots to relay
TRIED = 80  # ticks for which all robots then relay its messages
HELPED = 400  # the same, if that reached a silent member
_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(Placed)


class Reach:
    """Detects whether a squad's leader reaches all members without robots of other squads as relays.

    It assumes so until a member falls silent, and then briefly lets all robots relay. If the member responds, relaying
    continues for much longer. If it stays silent, it is presumed failed and needs no relays.
    """

    def __init__(self) -> None:
        self._heard: dict[int, int] = {}  # by robot: tick of its last message, or of this robot's election
        self._silent: set[int] = set()
        self._helped = 0  # tick until which all robots relay

    def suffices(self, mesh: SquadMesh, squad: Iterable[int], tick: int) -> bool:
        """Return whether relaying within the squad suffices. The leader calls this once per tick."""
        for robot in squad:
            if mesh.distance(robot) != UNKNOWN:
                self._helped = tick + HELPED if robot in self._silent and tick < self._helped else self._helped
                self._silent.discard(robot)
                self._heard[robot] = tick
            elif robot not in self._silent and tick - self._heard.setdefault(robot, tick) >= SILENT:
                self._silent.add(robot)
                self._helped = max(self._helped, tick + TRIED)
        return tick >= self._helped


class SquadMember:
    """The squad protocol of robot `own`.

    Parameters
    ----------
    mesh
        Transport; the caller steps it.
    storage
        Storage for the log of the robot's initial squad.
    files
        Storage for everything else.
    devices
        Authenticates the replies of job executors; if it is None, all are accepted.
    alone_after
        As for `LogHost`.
    machines
        State machines that all squads replicate, by name, each in its initial state.

    Raises
    ------
    StorageError
        If stored data is unreadable.
    """

    def __init__(
        self,
        own: int,
        config: SquadConfig,
        rate: int,
        mesh: SquadMesh,
        storage: LogStorage,
        files: Disk,
        devices: Devices | None = None,
        alone_after: int = 0,
        machines: Mapping[str, CommonMachine] = MappingProxyType({}),
    ) -> None:
        self.config = config
        self._storage = storage  # stays open after a change of squads, since other components use it too
        self._machines = machines
        self._first = {name: machine.snapshot() for name, machine in machines.items()}
        self._own, self._rate, self._mesh, self._files, self._devices = own, rate, mesh, files, devices
        self._again = retry_ticks(config.log.settings)
        docks = config.log.permits
        self.permits = None if docks is None else SquadPermits(own, docks, config, self._again)
        self._words = LogChannel(mesh, WORDS)
        self._files_of_logs: list[SmallLog] = []  # files that still need a number if they are new
        self._placed = self._read_place()
        if self._placed.number:
            self.log = self._change_to(self._placed)
        else:
            self.log = self._join(self._placed.squad, log_config(config, self._placed.squad), storage, alone_after)
        self.root: RootLog | None = None
        if own in config.delegates:
            disk = self._small_log(ROOT_FILE, root_config(config).config(0))
            self.root = RootLog(own, config, rate, LogChannel(mesh, ROOT), disk, alone_after)
        self._tick = self._since = -1  # `_since`: tick at which the squad last adopted a global state
        self._apart = 0  # ticks with neighbours, but none from its own squad
        self._known = 0  # barrier of the squad's newest global state
        self._kin: tuple[bytes, dict[int, frozenset[int]]] = (b"", {})  # cache of each squad's members
        mesh.kin = self._kin_of
        self._shown: dict[tuple[int, int], tuple[bytes, int]] = {}  # by dock and guest: last queue sent, and when

    def _read_place(self) -> Placed:
        data = self._files.load(FILE)
        found = None if data is None else try_decode(_decoder, data)
        return found or Placed(0, self.config.first_state().squads[self._own])

    def _change_to(self, placed: Placed) -> SquadLog:
        """Return the log of the robot's new squad, in a new file."""
        for name, machine in self._machines.items():
            machine.restore(self._first[name])  # the new log replays the whole state
        config = small(log_config(self.config, placed.squad))
        others = [voter for voter in config.voters if voter != self._own]  # it votes only after admission
        storage = self._small_log(f"log_{placed.number}", members(others, [self._own]))
        return self._join(placed.squad, config, storage, 0)

    def _small_log(self, name: str, config: Config) -> SmallLog:
        self._files_of_logs.append(SmallLog(self._files, name, config))
        return self._files_of_logs[-1]

    def _begin_log(self) -> None:
        """Number any new files, then advance the squad's log to this tick."""
        for file in self._files_of_logs:
            file.begin(NUMBERED + 256 * self._tick + self._own)
        self._files_of_logs = []
        self.log.begin(self._tick)

    def _join(self, squad: int, settings: LogConfig, storage: LogStorage, alone_after: int) -> SquadLog:
        self._post, self._reach = LogChannel(self._mesh, squad), Reach()
        own, config, rate = self._own, self.config, self._rate
        more = self.permits, self._machines, self._devices, alone_after
        return SquadLog(own, squad, config, settings, rate, self._post, storage, *more)

    @property
    def state(self) -> GlobalState:
        """The squad's current global state, as far as this robot knows."""
        return self.log.ledger.state

    def _kin_of(self, robot: int) -> frozenset[int]:
        """Return the members of a robot's squad."""
        squads = self.state.squads
        if self._kin[0] is not squads:
            self._kin = squads, {squad: frozenset(self.state.members(squad)) for squad in set(squads)}
        return self._kin[1][squads[robot]]

    # each tick

    def begin(self, tick: int) -> None:
        """Advance to a tick."""
        self._since = tick if self._tick < 0 else self._since
        self._tick = tick
        self._begin_log()
        if self.root is not None:
            self.root.begin(tick)

    def take_in(self, origin: int, payload: bytes) -> bool:
        """Handle a message from the mesh; return False if it is not a squad message."""
        if payload[:1] != MARK:
            return False
        head, rest = payload[1:2], payload[2:]
        if head == bytes([self.log.squad]):
            self.log.take_in(origin, rest)
        elif head == bytes([ROOT]) and self.root is not None:
            self.root.take_in(origin, rest)
        elif head == bytes([WORDS]):
            self._take_message(origin, rest)
        return True

    def act(self, values: Values = nothing) -> None:
        """Step the logs and the protocols between squads."""
        if not self.log.leads:
            self._reach = Reach()
        squad = self._kin_of(self._own) - {self._own}
        self._post.among = self.log.leads and self._reach.suffices(self._mesh, squad, self._tick)
        self.log.jobs.values = values
        self.log.act()
        self.log.serve()
        if self.root is not None:
            self.root.act()
            self._attend_barrier(self.root)
            self._propose_changes(self.root)
        self._ask_abroad()
        self._update_guests()
        self._check_membership()

    def close(self) -> None:
        """Close the storage."""
        self._storage.close()
        if self.root is not None:
            self.root.close()

    # barriers

    def _attend_barrier(self, root: RootLog) -> None:
        """As delegate: propose the mark, report the summary, close the barrier, and have the squad adopt the result."""
        squad_ledger, number = self.log.ledger, self._tick // self.config.barrier
        after = self._tick - number * self.config.barrier
        if after < self._turn():
            return  # an earlier delegate does this, unless it has failed
        if squad_ledger.summary.number < number:
            self.log.ask(pack(ledger.SQUAD, ledger.pack(ledger.Mark(number))))
        known, summary = root.barriers, squad_ledger.summary
        is_new = summary.number > known.state.number and summary.number >= known.open
        if is_new and not (summary.number == known.open and squad_ledger.squad in known.reports):
            root.ask(pack(barriers.BARRIERS, barriers.pack(barriers.SquadReport(squad_ledger.squad, summary))))
        late = self._tick >= known.open * self.config.barrier + self.config.wait
        if root.leads and known.may_close and (known.is_complete or late):
            root.ask(pack(barriers.BARRIERS, barriers.pack(barriers.Close(known.open))))
        if known.state.number > squad_ledger.state.number and squad_ledger.squad in known.state.present:
            self.log.ask(pack(ledger.SQUAD, ledger.pack(ledger.Adopt(known.state))))
        self._bring_changes(known)

    def _bring_changes(self, known: barriers.Barriers) -> None:
        """Propose as many agreed changes to the squad's log as fit into one entry."""
        squad_ledger = self.log.ledger
        have, budget = (
            squad_ledger.changes + len(squad_ledger.coming),
            self.config.log.settings.message_bytes - logs.AROUND,
        )
        found: list[GlobalChange] = []
        for change in known.after(have, squad_ledger.state.changes):
            budget -= len(_encoder.encode(change))
            if found and budget < 0:
                break
            found.append(change)
        if found:
            self.log.ask(pack(ledger.SQUAD, ledger.pack(ledger.Changes(have + 1, tuple(found)))))

    # global changes

    def _propose_changes(self, root: RootLog) -> None:
        """Propose the squad's change requests to the root log."""
        for change in self.log.ledger.wishes.values():
            if not root.barriers.knows(change):
                root.ask(pack(barriers.BARRIERS, barriers.pack(barriers.Propose(change))))

    def _turn(self) -> int:
        """Return how many ticks after a barrier this delegate waits for the delegates ahead of it."""
        squad = [robot for robot in self.state.members(self.log.squad) if robot in self.config.delegates]
        return self.config.wait // 2 * squad.index(self._own) if self._own in squad else 0

    # docks of other squads

    def _ask_abroad(self) -> None:
        if self.permits is None:
            return
        abroad, self.permits.abroad = self.permits.abroad, []
        for dock, command in abroad:
            owner = self.state.titles[self.config.things.index(dock)].squad
            self._words.say(self.state.members(owner), PermitRequest(command))

    def _update_guests(self) -> None:
        """As leader, send each dock's queue to the robots of other squads that are in it."""
        config = self.config.log.permits
        if not self.log.leads or config is None or self.permits is None:
            self._shown = {}
            return
        mine, shown = set(self.state.members(self.log.squad)), {}
        for number, dock in enumerate(self.config.docks):
            place = self.permits.semaphores.places[dock] if self.log.ledger.owns(dock) else None
            robots = () if place is None else (*(grant.robot for grant in place.grants), *place.waiting)
            # a robot that has left gets one last update, without which it cannot queue again
            left = () if place is None else (robot for which, robot in self._shown if which == number)
            for robot in {*robots, *left} - mine:
                assert place is not None
                queue = _encoder.encode((place.grants, place.waiting))
                told, when = self._shown.get((number, robot), (b"", 0))
                if queue != told or self._tick - when >= config.lease.renew_ticks:
                    when = self._tick
                    grants, waiting, index = tuple(place.grants), tuple(place.waiting), self.log.state.log.applied
                    title = self.state.titles[number]
                    self._words.say([robot], QueueView(number, title, index, grants, waiting))
                if robot in robots:
                    shown[number, robot] = (queue, when)
        self._shown = shown

    # changing squads

    def _check_membership(self) -> None:
        """Follow a reassignment, or request one if the robot has lost contact with its squad or is separated."""
        state, own = self.state, self._own
        if state.number > self._known:
            self._known, self._since = state.number, self._tick
        config = self.log.state.members.current
        if state.squads[own] != self.log.squad and own not in (*config.voters, *config.learners):
            self._change(Placed(state.number, state.squads[own]))  # the old squad has removed it
            return
        often = max(self.config.barrier // 4, self._again)
        if self._tick % often != own % often:
            return
        near = [robot for robot in range(len(state.squads)) if robot != own and self._mesh.distance(robot) == 1]
        stays = own in self.config.delegates or self.log.leads or bool(self.permits and self.permits.wanted)
        alone = near and not stays and all(state.squads[robot] != self.log.squad for robot in near)
        self._apart = self._apart + often if alone else 0
        lost = self._tick - self._since >= PATIENCE * self.config.barrier
        if lost or self._apart >= APART * self.config.barrier:
            message = Lost(self.log.squad, pack_ids(near), self._placed.number, apart=not lost)
            self._words.say(self.config.delegates, message)
            if self.root is not None:
                self._take_lost(own, message, self.root)

    def _take_message(self, origin: int, payload: bytes) -> None:
        message = read_word(payload)
        if isinstance(message, PermitRequest):
            self._take_request(origin, message)
        elif isinstance(message, QueueView) and self.permits is not None:
            self.permits.take_view(message)
        elif isinstance(message, Lost) and self.root is not None:
            self._take_lost(origin, message, self.root)
        elif (
            isinstance(message, Placed) and origin in self.config.delegates and message.squad < len(self.config.squads)
        ):
            self._change(message)

    def _take_request(self, origin: int, asked: PermitRequest) -> None:
        """As leader, accept a permit request that a robot of another squad makes in its own name."""
        found = unpack(asked.command)
        request = read_permit(found[1]) if found is not None and found[0] == PERMITS else None
        named = isinstance(request, Ask | GiveBack) and request.robot == origin
        if self.log.leads and (named or isinstance(request, Renew)):
            self.log.bring(asked.command)

    def _take_lost(self, origin: int, lost: Lost, root: RootLog) -> None:
        """As root leader, send a robot its new squad, or propose a move for the next barrier."""
        if not root.leads:
            return
        state = root.barriers.state
        if state.number > lost.number and state.squads[origin] != lost.squad:
            if lost.apart:
                return  # its squad must remove it first
            placed = Placed(state.number, state.squads[origin])
            if origin == self._own:
                self._change(placed)
            else:
                self._words.say([origin], placed)
            return
        here = Counter(state.squads[robot] for robot in unpack_ids(lost.near) if robot < len(state.squads))
        others = [squad for squad in state.present if squad != lost.squad]
        best = max(others, key=lambda squad: (here[squad], -len(state.members(squad))), default=lost.squad)
        plea = barriers.Plea(origin, best, lost.apart)
        if best != lost.squad and root.barriers.pleas.get(origin) != plea:
            root.ask(pack(barriers.BARRIERS, barriers.pack(plea)))

    def _change(self, placed: Placed) -> None:
        """Leave the squad permanently and join another. The decision is stored first, so it survives a crash."""
        if placed.number <= self._placed.number or placed.squad == self.log.squad:
            return
        self._files.save(FILE, _encoder.encode(placed))
        self._placed = placed
        self.log = self._change_to(placed)
        self._begin_log()
        self._since, self._known, self._apart = self._tick, 0, 0

    # status

    def told(self) -> Mapping[str, float | str]:
        """Return the status for operators and the evaluator."""
        state = self.state
        changes = self.log.ledger.changes
        return {"squad": self.log.squad, "barrier": state.number, "root": state.root.hex()[:16], "changes": changes}
