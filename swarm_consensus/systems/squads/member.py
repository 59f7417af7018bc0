"""One robot among squads: the log of the squad that it belongs to, and what it does so that squads agree.

**No robot votes in two squads**, since it has one squad's log at a time. Who changes squads writes that down first,
then leaves its old log for good, and then begins with the other one as a new member. A squad that goes on lets it go
before, by a change of members. To one that does not it is as if the robot had died, which a log allows for.

Each tick: `begin`, `take_in` for each message that came over the mesh, then `act`.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from types import MappingProxyType

import msgspec

from swarm_consensus.agreement.machines import pack, unpack
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Config
from swarm_consensus.agreement.replica import LogStorage
from swarm_consensus.agreement.semaphore import Ask, GiveBack, Renew
from swarm_consensus.agreement.semaphore import read as read_permit
from swarm_consensus.agreement.storage import NUMBERED
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.frame import pack_ids, unpack_ids
from swarm_consensus.network.mesh_parts import UNKNOWN
from swarm_consensus.robot.devices import Devices
from swarm_consensus.robot.disk import Disk
from swarm_consensus.systems.charging.permits import PERMITS
from swarm_consensus.systems.jobs.worker import Values, nothing
from swarm_consensus.systems.shared_log.log_node import ROUND_TRIPS, LogConfig
from swarm_consensus.systems.squads import barriers, ledger, logs
from swarm_consensus.systems.squads.ledger import CommonMachine
from swarm_consensus.systems.squads.logs import RootLog, SquadLog, log_config, root_config, small
from swarm_consensus.systems.squads.messages import (
    MARK,
    ROOT,
    WORDS,
    Hurried,
    LogChannel,
    Lost,
    PermitRequest,
    Placed,
    QueueView,
    SquadMesh,
    read_word,
)
from swarm_consensus.systems.squads.orders import TERM, GlobalChange, GlobalState, SquadConfig
from swarm_consensus.systems.squads.permits import SquadPermits
from swarm_consensus.systems.squads.small_log import SmallLog

FILE, ROOT_FILE = "squad", "root"  # on the robot's disk: to which squad it changed, and the root log
PATIENCE = TERM + 2  # barriers without news after which a robot asks for another squad
APART = 2  # barriers without a neighbour of its squad after which it does so, too
SPREAD = 3  # times that others are told of what hurries
SILENT = 60  # ticks without a word of a robot of its squad after which a leader has others help
TRIED = 80  # ticks for which everybody passes on then what it says
HELPED = 400  # the same, after one was heard by that
_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(Placed)


class Reach:
    """Whether a squad's leader and its robots hear each other without others, so that these need pass nothing on.

    It is taken for so until the leader hears one of them no more. Then everybody helps for a moment. Who is heard by
    that needs help, and has it for long; who stays silent is dead, and needs none.
    """

    def __init__(self) -> None:
        self._heard: dict[int, int] = {}  # by robot: when last, or since when this one leads
        self._silent: set[int] = set()
        self._helped = 0  # tick until which everybody helps

    def suffices(self, mesh: SquadMesh, squad: Iterable[int], tick: int) -> bool:
        """Tell whether it is so in a tick; the leader asks once a tick."""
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
    """One robot.

    Parameters
    ----------
    own
        Place in the roster.
    config
        The same for all.
    rate
        Ticks a second.
    mesh
        Brings messages to other robots; somebody else drives it.
    storage
        The disk for the log of its first squad.
    files
        The disk for everything else.
    devices, alone_after
        As for `LogNode`.
    machines
        Those that all squads have alike, by name, each in its first state.

    Raises
    ------
    StorageError
        If what a disk holds can't be read.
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
        self._storage = storage  # open until the end: others keep more on it than the log of the first squad
        self._machines = machines
        self._first = {name: machine.snapshot() for name, machine in machines.items()}
        self._own, self._rate, self._mesh, self._files, self._devices = own, rate, mesh, files, devices
        self._again = ROUND_TRIPS * 2 * max(config.log.settings.delay_ticks, 1)
        docks = config.log.permits
        self.permits = None if docks is None else SquadPermits(own, docks, config, self._again)
        self._words = LogChannel(mesh, WORDS)
        self._files_of_logs: list[SmallLog] = []  # that are to be numbered if they are new
        self._placed = self._read_place()
        if self._placed.number:
            self.log = self._change_to(self._placed)
        else:
            self.log = self._join(self._placed.squad, log_config(config, self._placed.squad), storage, alone_after)
        self.root: RootLog | None = None
        if own in config.delegates:
            disk = self._small_log(ROOT_FILE, root_config(config).config(0))
            self.root = RootLog(own, config, rate, LogChannel(mesh, ROOT), disk, alone_after)
        self._tick = self._since = -1  # `_since`: tick of the newest news of its squad at a barrier
        self._apart = 0  # ticks for which it has had neighbours, and none of its squad
        self._known = 0  # barrier of the newest global state that its squad went by
        self._kin: tuple[bytes, dict[int, frozenset[int]]] = (b"", {})  # by squad: its robots
        mesh.kin = self._kin_of
        self._heard: dict[bytes, tuple[GlobalChange, int]] = {}  # by key: what other squads told that hurries, and when
        self._spread: dict[bytes, tuple[int, int]] = {}  # by key: how often others were told, and when last
        self._shown: dict[tuple[int, int], tuple[bytes, int]] = {}  # by dock and guest: what it was told, and when

    def _read_place(self) -> Placed:
        data = self._files.load(FILE)
        try:
            found = None if data is None else _decoder.decode(data)
        except UNREADABLE:
            found = None
        return found or Placed(0, self.config.first_state().squads[self._own])

    def _change_to(self, placed: Placed) -> SquadLog:
        """Return the log of a squad to which the robot changed, on a disk that is new each time."""
        for name, machine in self._machines.items():
            machine.restore(self._first[name])  # the new log tells all of it anew
        orders = small(log_config(self.config, placed.squad))
        others = [voter for voter in orders.voters if voter != self._own]  # it votes once it has been taken in
        storage = self._small_log(f"log_{placed.number}", members(others, [self._own]))
        return self._join(placed.squad, orders, storage, 0)

    def _small_log(self, name: str, config: Config) -> SmallLog:
        self._files_of_logs.append(SmallLog(self._files, name, config))
        return self._files_of_logs[-1]

    def _begin_log(self) -> None:
        """Let the squad's log go on to this tick; files that are new are numbered before."""
        for file in self._files_of_logs:
            file.begin(NUMBERED + 256 * self._tick + self._own)
        self._files_of_logs = []
        self.log.begin(self._tick)

    def _join(self, squad: int, orders: LogConfig, storage: LogStorage, alone_after: int) -> SquadLog:
        self._post, self._reach = LogChannel(self._mesh, squad), Reach()
        own, config, rate = self._own, self.config, self._rate
        more = self.permits, self._machines, self._devices, alone_after
        return SquadLog(own, squad, config, orders, rate, self._post, storage, *more)

    @property
    def state(self) -> GlobalState:
        """The global state by which its squad goes, as far as this robot knows."""
        return self.log.ledger.state

    def _kin_of(self, robot: int) -> frozenset[int]:
        """Return the robots of another one's squad."""
        squads = self.state.squads
        if self._kin[0] is not squads:
            self._kin = squads, {squad: frozenset(self.state.members(squad)) for squad in set(squads)}
        return self._kin[1][squads[robot]]

    # each tick

    def begin(self, tick: int) -> None:
        """Go on to a tick."""
        self._since = tick if self._tick < 0 else self._since
        self._tick = tick
        self._begin_log()
        if self.root is not None:
            self.root.begin(tick)

    def take_in(self, origin: int, payload: bytes) -> bool:
        """Take in a message that came over the mesh; False if it is no squads' business."""
        if payload[:1] != MARK:
            return False
        head, rest = payload[1:2], payload[2:]
        if head == bytes([self.log.squad]):
            self.log.take_in(origin, rest)
        elif head == bytes([ROOT]) and self.root is not None:
            self.root.take_in(origin, rest)
        elif head == bytes([WORDS]):
            self._take_word(origin, rest)
        return True

    def act(self, values: Values = nothing) -> None:
        """Do what is due."""
        if not self.log.leads:
            self._reach = Reach()
        squad = self._kin_of(self._own) - {self._own}
        self._post.among = self.log.leads and self._reach.suffices(self._mesh, squad, self._tick)
        self.log.act(values)
        self.log.serve()
        if self.root is not None:
            self.root.act()
            self._attend_barrier(self.root)
            self._pass_wishes(self.root)
        self._hurry()
        self._ask_abroad()
        self._tell_guests()
        self._mind_squad()

    def close(self) -> None:
        """Let go of the disks."""
        self._storage.close()
        if self.root is not None:
            self.root.close()

    # barriers

    def _attend_barrier(self, root: RootLog) -> None:
        """Do a delegate's part: have a mark set, report what it settled, close the barrier, bring back the outcome."""
        settled, number = self.log.ledger, self._tick // self.config.barrier
        after = self._tick - number * self.config.barrier
        if after < self._turn():
            return  # another delegate of the squad does so, unless it is dead
        if settled.summary.number < number:
            self.log.ask(pack(ledger.SQUAD, ledger.pack(ledger.Mark(number))))
        known, summary = root.barriers, settled.summary
        is_new = summary.number > known.state.number and summary.number >= known.open
        if is_new and not (summary.number == known.open and settled.squad in known.reports):
            root.ask(pack(barriers.BARRIERS, barriers.pack(barriers.SquadReport(settled.squad, summary))))
        late = self._tick >= known.open * self.config.barrier + self.config.wait
        if root.leads and known.may_close and (known.is_complete or late):
            root.ask(pack(barriers.BARRIERS, barriers.pack(barriers.Close(known.open))))
        if known.state.number > settled.state.number and settled.squad in known.state.present:
            self.log.ask(pack(ledger.SQUAD, ledger.pack(ledger.Adopt(known.state))))
        self._bring_changes(known)

    def _bring_changes(self, known: barriers.Barriers) -> None:
        """Bring what squads agreed on into the log of this one, as much as fits into an entry."""
        settled = self.log.ledger
        have, room = settled.changes + len(settled.coming), self.config.log.settings.message_bytes - logs.AROUND
        found: list[GlobalChange] = []
        for change in known.after(have, settled.state.changes):
            room -= len(_encoder.encode(change))
            if found and room < 0:
                break
            found.append(change)
        if found:
            self.log.ask(pack(ledger.SQUAD, ledger.pack(ledger.Changes(have + 1, tuple(found)))))

    # what concerns all squads

    def _pass_wishes(self, root: RootLog) -> None:
        """Ask the other delegates for the changes that the squad wishes."""
        for change in self.log.ledger.wishes.values():
            if not root.barriers.knows(change):
                root.ask(pack(barriers.BARRIERS, barriers.pack(barriers.Propose(change))))

    def _hurry(self) -> None:
        """Tell all other squads at once of what hurries, and this one of what others told; who leads does."""
        settled, oldest, told = self.log.ledger, self._tick - PATIENCE * self.config.barrier, {}
        self._heard = {key: (each, at) for key, (each, at) in self._heard.items() if at > oldest and key in self._hot}
        for key, change in self._hot.items() if self.log.leads else ():
            times, when = self._spread.get(key, (0, -self._again))
            if times < SPREAD and self._tick - when >= self._again:
                times, when = times + 1, self._tick
                if key in settled.wishes:
                    squads = enumerate(self.state.squads)
                    self._words.say([robot for robot, squad in squads if squad != self.log.squad], Hurried(change))
                else:
                    self.log.wish(change)
            told[key] = times, when
        self._spread = told

    @property
    def _hot(self) -> dict[bytes, GlobalChange]:
        """Changes that hurry and are not in force, by their keys."""
        settled = self.log.ledger
        wishes = {key: change for key, change in settled.wishes.items() if change.hurries}
        return wishes | {key: change for key, (change, _) in self._heard.items() if not settled.knows(key)}

    def hurried(self) -> list[GlobalChange]:
        """Return the changes that hurry and are not settled, as far as this robot knows of them."""
        return [*self._hot.values()]

    def _turn(self) -> int:
        """Return for how many ticks after a barrier this delegate leaves it to those before it."""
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

    def _tell_guests(self) -> None:
        """Tell robots of other squads how the queues stand in which they are; the leader does."""
        orders = self.config.log.permits
        if not self.log.leads or orders is None or self.permits is None:
            self._shown = {}
            return
        mine, shown = set(self.state.members(self.log.squad)), {}
        for number, dock in enumerate(self.config.docks):
            place = self.permits.semaphores.places[dock] if self.log.ledger.owns(dock) else None
            robots = () if place is None else (*(grant.robot for grant in place.grants), *place.waiting)
            # who has left hears so once: until then it can't get into line again
            left = () if place is None else (robot for which, robot in self._shown if which == number)
            for robot in {*robots, *left} - mine:
                assert place is not None
                queue = _encoder.encode((place.grants, place.waiting))
                told, when = self._shown.get((number, robot), (b"", 0))
                if queue != told or self._tick - when >= orders.lease.renew_ticks:
                    when = self._tick
                    grants, waiting, index = tuple(place.grants), tuple(place.waiting), self.log.state.log.applied
                    title = self.state.titles[number]
                    self._words.say([robot], QueueView(number, title, index, grants, waiting))
                if robot in robots:
                    shown[number, robot] = (queue, when)
        self._shown = shown

    # other squads

    def _mind_squad(self) -> None:
        """Go where the robot belongs by now; ask for another squad if this one was lost, or is elsewhere."""
        state, own = self.state, self._own
        if state.number > self._known:
            self._known, self._since = state.number, self._tick
        config = self.log.state.members.current
        if state.squads[own] != self.log.squad and own not in (*config.voters, *config.learners):
            self._change(Placed(state.number, state.squads[own]))  # its squad has let it go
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
            word = Lost(self.log.squad, pack_ids(near), self._placed.number, apart=not lost)
            self._words.say(self.config.delegates, word)
            if self.root is not None:
                self._take_lost(own, word, self.root)

    def _take_word(self, origin: int, payload: bytes) -> None:
        word = read_word(payload)
        if isinstance(word, PermitRequest):
            self._take_request(origin, word)
        elif isinstance(word, QueueView) and self.permits is not None:
            self.permits.take_view(word)
        elif isinstance(word, Hurried) and word.change.machine in self._machines and len(self._heard) < ledger.WISHES:
            self._heard[word.change.key] = word.change, self._tick
        elif isinstance(word, Lost) and self.root is not None:
            self._take_lost(origin, word, self.root)
        elif isinstance(word, Placed) and origin in self.config.delegates and word.squad < len(self.config.squads):
            self._change(word)

    def _take_request(self, origin: int, asked: PermitRequest) -> None:
        """Take a request of another squad's robot, in its own name, if this robot leads."""
        found = unpack(asked.command)
        request = read_permit(found[1]) if found is not None and found[0] == PERMITS else None
        named = isinstance(request, Ask | GiveBack) and request.robot == origin
        if self.log.leads and (named or isinstance(request, Renew)):
            self.log.bring(asked.command)

    def _take_lost(self, origin: int, lost: Lost, root: RootLog) -> None:
        """Tell a robot where it belongs by now, or ask for a change at the next barrier; who leads does."""
        if not root.leads:
            return
        state = root.barriers.state
        if state.number > lost.number and state.squads[origin] != lost.squad:
            if lost.apart:
                return  # its squad lets it go first
            placed = Placed(state.number, state.squads[origin])
            if origin == self._own:
                self._change(placed)
            else:
                self._words.say([origin], placed)
            return
        here = Counter(state.squads[robot] for robot in unpack_ids(lost.near) if robot < len(state.squads))
        others = [squad for squad in state.present if squad != lost.squad]
        wish = max(others, key=lambda squad: (here[squad], -len(state.members(squad))), default=lost.squad)
        plea = barriers.Plea(origin, wish, lost.apart)
        if wish != lost.squad and root.barriers.pleas.get(origin) != plea:
            root.ask(pack(barriers.BARRIERS, barriers.pack(plea)))

    def _change(self, placed: Placed) -> None:
        """Leave the squad for good and begin with another one; what is written down first holds after a crash."""
        if placed.number <= self._placed.number or placed.squad == self.log.squad:
            return
        self._files.save(FILE, _encoder.encode(placed))
        self._placed = placed
        self.log = self._change_to(placed)
        self._begin_log()
        self._since, self._known, self._apart = self._tick, 0, 0

    # for whoever asks

    def told(self) -> Mapping[str, float | str]:
        """Return what a person, and the judge, should know."""
        state = self.state
        changes = self.log.ledger.changes
        return {"squad": self.log.squad, "barrier": state.number, "root": state.root.hex()[:16], "changes": changes}
