"""The tasks, robots and zones of a running swarm, for a program at a ground station. It stores nothing of its own."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any, NamedTuple, TypeVar

import msgspec

from swarm_consensus.errors import UNREADABLE, InputError, nearest
from swarm_consensus.ground_station.client.alarms import REVIEW_S, AlarmWatch
from swarm_consensus.ground_station.client.batches import Batches
from swarm_consensus.ground_station.client.errors import BusyError, ConflictError, NotFoundError, UnconfirmedError
from swarm_consensus.ground_station.client.event_feed import Cursor, EventFeed
from swarm_consensus.ground_station.client.order_sender import OrderSender
from swarm_consensus.ground_station.client.questions import Questions, StationPacket, Steps
from swarm_consensus.ground_station.client.site import FleetSite, SiteVersions
from swarm_consensus.ground_station.client.zones import ZoneState, zone_states
from swarm_consensus.network.frame import Frame
from swarm_consensus.network.kinds import TOLD
from swarm_consensus.robot.messages import Status
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.roster import roster_names
from swarm_consensus.systems.operators.public import (
    CLOSE,
    FREE,
    REOPEN,
    OnlyTask,
    OperatorStation,
    Order,
    Ruling,
    ZoneArgs,
    order,
    unknown_zone,
)
from swarm_consensus.systems.shared_log.public import LAST, Known, layout_of
from swarm_consensus.systems.tasks.public import (
    NAME,
    OPEN,
    Lookup,
    OpenTask,
    StoredTask,
    TaskBoard,
    TaskDetails,
    TaskEvent,
    TaskOutcome,
    TaskState,
    TaskSummary,
    TaskValidator,
    board_from,
    cancellation,
    content_of,
    name_is_taken,
    prioritisation,
    redirection,
    state_of,
    summary_of,
    title_of,
)

PENDING = 1000  # requests that wait for the swarm
SILENT_S = 5.0  # after which a status is too old
_Result = TypeVar("_Result")
_lookup_decoder = msgspec.msgpack.Decoder(Lookup)


def _can_be_a_name(text: str) -> bool:
    """A lone surrogate stands for a byte that is not UTF-8."""
    return len(text) <= NAME and not any("\ud800" <= each <= "\udfff" for each in text)


def _summaries(board: TaskBoard) -> list[TaskSummary]:
    tasks: list[OpenTask | TaskOutcome] = [*board.open.values(), *reversed(board.outcomes)]
    return [summary_of(board, each) for each in tasks]


class Submitted(NamedTuple):
    task: TaskState
    is_new: bool  # False: the swarm had the same task already


class SwarmClient:
    """A transport feeds it, and transmits what `poll` returns. Any thread may call any method.

    Each request returns a future, whose errors are those of `errors` and `InputError`.
    `side` has the operator's key, and `clock` returns the time, s.
    """

    def __init__(self, scenario: Scenario, side: OperatorStation, clock: Callable[[], float] = time.monotonic) -> None:
        self._lock = threading.RLock()
        self.clock = clock
        self._outbox: list[StationPacket] = []
        self._questions = Questions(side.ears, self._outbox.append, clock)
        self.orders = OrderSender(side, self._questions, clock)
        self.orders.patience += layout_of(scenario).order_delay
        self.feed = EventFeed(self._questions, scenario.control.rate_hz, clock)
        self._running: dict[Future[Any], Steps[Any]] = {}
        self._statuses: dict[str, tuple[Status, float]] = {}  # by robot, with the time, s
        self._board: Future[list[TaskState]] | None = None  # the reading that has not begun yet
        self.tick = 0  # of the frame that arrived last
        self._rate = scenario.control.rate_hz
        self.watch = AlarmWatch(scenario)
        self.site = FleetSite(scenario, self._questions, self.statuses, clock, self._take_world)
        self._tracking: Future[None] | None = None  # of the site
        self._side = side
        self._take_world(scenario)
        self._batches = Batches(self.orders, self.validator.largest)
        self._following: Future[None] | None = None
        self._watching: Future[None] | None = None

    @property
    def time_s(self) -> float:
        """The robots' clock, as in events. It runs on while none is heard."""
        with self._lock:
            heard = max(self._questions.heard.values(), default=self.clock())
            return round(self.tick / self._rate + self.clock() - heard, 3)

    def wait_for(self, seconds: float) -> None:
        """Set for how long a request waits for a robot's answer, or for the log."""
        self.orders.patience = self._questions.patience = seconds

    # The transport calls these.

    def grow(self, scenario: Scenario, side: OperatorStation) -> None:
        """Adopt a roster that extends the present one, with the keys of its robots."""
        with self._lock:
            self._questions.ears = side.ears
            self._side = side
            self.site.rebase(scenario)

    def _take_world(self, world: Scenario) -> None:
        self.names, self.validator = tuple(roster_names(world)), TaskValidator(world)
        self._zones = world.zones
        self.places = world.places
        self.parse = self._side.asked if self._side.parser_for is None else self._side.parser_for(world)
        self.watch.follow_site(world)

    def take_packet(self, packet: bytes) -> None:
        """Handle an untrusted frame or page."""
        with self._lock:
            if packet[:2] == TOLD:
                self._questions.take_page(packet)
            elif frame := self._questions.ears.frame(packet, int(time.time())):
                self.take_frame(frame)

    def take_frame(self, frame: Frame) -> None:
        """Handle a frame that the caller has verified."""
        with self._lock:
            if frame.sender < len(self.names):
                self._questions.heard[frame.sender] = self.clock()
                self.tick = frame.tick
                self.orders.take_frame(frame)
                self.site.take_frame(frame)

    def take_status(self, robot: str, status: Status, age: float = 0.0) -> None:
        with self._lock:
            self._statuses[robot] = status, self.clock() - age

    def poll(self) -> list[StationPacket]:
        """Advance all requests, and return the packets to transmit."""
        with self._lock:
            for future, steps in list(self._running.items()):
                try:
                    next(steps)
                except StopIteration as end:
                    del self._running[future]
                    future.set_result(end.value)
                except Exception as error:  # the other requests go on, whatever this one contains
                    del self._running[future]
                    future.set_exception(error)
            outgoing, self._outbox[:] = list(self._outbox), []
            return [StationPacket(packet), *outgoing] if (packet := self.orders.due()) else outgoing

    def send(self, packet: StationPacket) -> None:
        """Transmit a packet with the next `poll`."""
        with self._lock:
            self._outbox.append(packet)

    def start(self, steps: Steps[_Result]) -> Future[_Result]:
        """Run an operation, one step in each `poll`."""
        future = Future[_Result]()
        future.set_running_or_notify_cancel()
        with self._lock:
            if len(self._running) > PENDING:
                future.set_exception(BusyError(f"{PENDING} requests wait for the swarm, which is the limit; wait"))
            else:
                self._running[future] = steps
        return future

    # Tasks

    def submit(self, task: StoredTask) -> Future[Submitted]:
        """Add a task from `validator`, unless the swarm has or had the same. The result means that the log has it."""
        return self.start(self._submit(task))

    def _submit(self, task: StoredTask) -> Steps[Submitted]:
        found, ruling = (yield from self._look_up(task.name, is_final=False)), None
        if found.task is None or not found.is_certain:
            ruling = yield from self._batches.submit(task)
            if ruling.allowed:
                details = TaskDetails(task.priority, task.stops, 0, task.data, task.due_s)
                return Submitted(self._state(TaskSummary(task.name, "waiting", details=details)), True)
            found = yield from self._look_up(task.name, ruling.index)
        if found.task is None:
            assert ruling is not None
            is_busy = ruling.why.startswith(f"{OPEN} tasks are open") or name_is_taken(task.name).startswith(ruling.why)
            raise BusyError(ruling.why) if is_busy else InputError([ruling.why])
        if found.content != content_of(task):
            raise ConflictError(f"task {task.name!r} exists with other content; repeat that, or choose another name")
        return Submitted((yield from self._whole_state(found)), False)

    def _state(self, task: TaskSummary) -> TaskState:
        return state_of(task, self._rate, self.time_s)

    def _whole_state(self, found: Lookup, index: int = 0) -> Steps[TaskState]:
        """Return the state in an answer. Stops that it lacks come from a board that has the log entry `index`."""
        assert found.task is not None
        if not found.lacks_stops:
            return self._state(found.task)
        listed = _summaries((yield from self._read_board(index or (yield from self._questions.commit_index()))))
        return self._state(next((each for each in listed if each.name == found.task.name), found.task))

    def find(self, name: str, index: int = 0) -> Future[TaskState]:
        """Read a task's state, which then includes the log entry `index`, such as that of a `Ruling`."""
        return self.start(self._find(name, index))

    def _find(self, name: str, index: int = 0) -> Steps[TaskState]:
        """Any robot may report a task. That there is none needs a replica that a leader has confirmed as current."""
        found = Lookup(None)
        if _can_be_a_name(name):
            found = yield from self._look_up(name, index, is_final=False)
            if found.task is None:
                found = yield from self._look_up(name, (yield from self._questions.commit_index()))
        if found.task is None:
            raise NotFoundError(f"the swarm knows no task named {name[: 2 * NAME]!r}")
        return (yield from self._whole_state(found, index))

    def _look_up(self, name: str, index: int = 0, is_final: bool = True) -> Steps[Lookup]:
        """Ask a robot that has applied the log entry `index`. If the answer `is_final`, the robot must be certain."""

        def suits(found: Lookup, known: Known) -> bool:
            is_sure = found.is_certain and (found.task is not None or known.leader is not None)
            return known.applied >= index and (is_sure or not is_final)

        return self._questions.ask("task", _lookup_decoder, suits, name=name)

    def cancel(self, name: str) -> Future[TaskState]:
        """Cancel a task, unless it was cancelled already."""
        return self.start(self._cancel(name))

    def _cancel(self, name: str) -> Steps[TaskState]:
        task = yield from self._find(name)
        if task.state in ("waiting", "active", "stranded"):
            ruling = yield from self.orders.order(cancellation(name), title_of(cancellation(name)))
            task = yield from self._find(name, ruling.index)
        if task.state != "cancelled":
            raise ConflictError(f"task {name!r} is {task.state}, so it cannot be cancelled")
        return task

    def redirect(self, moved: StoredTask) -> Future[Ruling]:
        """Move the last stop of a task to that of `moved`, which is from `validator.redirection`."""
        return self.start(self._allowed(redirection(moved), title_of(redirection(moved))))

    def prioritise(self, changed: StoredTask) -> Future[Ruling]:
        """Give an open task the priority of `changed`, which is from `validator.prioritisation`."""
        return self.start(self._allowed(prioritisation(changed), title_of(prioritisation(changed))))

    def _allowed(self, given: Order, title: str) -> Steps[Ruling]:
        ruling = yield from self.orders.order(given, title)
        if not ruling.allowed:
            raise ConflictError(ruling.why)
        return ruling

    def tasks(self) -> Future[list[TaskState]]:
        """Read the open tasks, oldest first, and then the last 100 that have ended, newest first."""
        with self._lock:
            if self._board is None or self._board.done():
                self._board = self.start(self._read_tasks())
            return self._board

    def _read_tasks(self) -> Steps[list[TaskState]]:
        self._board = None  # a later caller must see what has happened since
        board = yield from self._read_board((yield from self._questions.commit_index()))
        return list(map(self._state, _summaries(board)))

    def board(self) -> Future[TaskBoard]:
        """Read a robot's task board, also without a quorum."""
        return self.start(self._read_board(0))

    def _read_board(self, index: int) -> Steps[TaskBoard]:
        state = yield from self._questions.read_board(index)
        try:
            return board_from(state)
        except UNREADABLE:
            raise UnconfirmedError("a robot's tasks cannot be read; run the same version everywhere") from None

    def follow_events(self) -> None:
        """Keep `feed` current from now on."""
        with self._lock:
            self._following = self._following or self.start(self.feed.follow())

    def listen(self, after: int | None) -> Future[Cursor]:
        """Begin behind an event's number, or else behind the newest."""
        self.follow_events()
        return self.start(self.feed.open(after))

    def events(self, cursor: Cursor) -> list[TaskEvent]:
        """Return the next events that have arrived, without waiting."""
        with self._lock:
            return self.feed.read(cursor)

    # Robots

    def statuses(self) -> dict[str, Status | None]:
        """Return each robot's status; None if it is silent."""
        with self._lock:
            recent = {name: status for name, (status, at) in self._statuses.items() if self.clock() - at <= SILENT_S}
            return {name: recent.get(name) for name in self.names}

    def last_status(self, robot: str) -> tuple[Status, float] | None:
        """Return a robot's last status however old, and its age, s; None if it has never been heard."""
        with self._lock:
            found = self._statuses.get(robot)
            return found and (found[0], self.clock() - found[1])

    def follow_alarms(self) -> None:
        """Keep `watch` current from now on."""
        with self._lock:
            self._watching = self._watching or self.start(self._watch())

    def _watch(self) -> Steps[None]:
        while True:
            began = self.clock()
            self.watch.update(self.statuses(), began, self.time_s)
            while self.clock() < began + REVIEW_S:
                yield

    def command(self, action: str, robot: str, task: str | None = None) -> Future[Ruling]:
        """Give a robot one of the `ROBOT_ORDERS`. The result means that the log has it.

        With a `task`, `empty` concerns only its load, and `reinstate` overrides only its action.
        """
        return self.start(self._command(action, robot, task))

    def _command(self, action: str, robot: str, task: str | None) -> Steps[Ruling]:
        self._require_robot(robot)
        if task is not None and not _can_be_a_name(task):
            raise InputError([f"task has {len(task)} characters, must be a task's name of at most {NAME}, in UTF-8"])
        given = order(action, None if task is None else OnlyTask(task), [self.names.index(robot)])
        return (yield from self._allowed(given, action))

    def _require_robot(self, robot: str) -> None:
        if robot not in self.names:
            raise NotFoundError(f"there is no robot {robot[:NAME]!r}{nearest(robot[:NAME], self.names)}")

    # The site

    def follow_site(self) -> None:
        """Keep `site`, `places`, `validator` and the zones at the version in force from now on."""
        with self._lock:
            self._tracking = self._tracking or self.start(self.site.follow())

    def site_versions(self) -> SiteVersions:
        with self._lock:
            return self.site.versions()

    # Zones

    def zones(self) -> list[ZoneState]:
        with self._lock:
            return zone_states(self._zones, self.statuses(), self.tick)

    def close_zone(self, zone: str) -> Future[Ruling]:
        """Keep robots out of a zone. The result means that the log has the order; `zones` tells who knows it."""
        return self.start(self._order_zone(CLOSE, zone, (), None))

    def reopen_zone(self, zone: str, tick: int | None = None) -> Future[Ruling]:
        """Reopen a zone, unless it was closed after the `tick` of a `ZoneState`, or else after this call."""
        return self.start(self._order_zone(REOPEN, zone, (), tick))

    def free_zone(self, zone: str, robot: str, tick: int | None = None) -> Future[Ruling]:
        """Declare that a failed robot is out of a zone. That covers no failure after `tick`, or else this call."""
        return self.start(self._order_zone(FREE, zone, (robot,), tick))

    def free_robot(self, robot: str, tick: int | None = None) -> Future[Ruling]:
        """Declare that a failed robot is off the floor. That covers no failure after `tick`, or else this call."""
        return self.start(self._order_zone(FREE, None, (robot,), tick))

    def _order_zone(self, action: str, zone: str | None, robots: tuple[str, ...], tick: int | None) -> Steps[Ruling]:
        if zone is not None and zone not in (known := [each.name for each in self._zones]):
            raise NotFoundError(unknown_zone(zone, known))
        for robot in robots:
            self._require_robot(robot)
        self.parse([action] if zone is None else [action, zone], robots)  # refuses what no robot would allow
        if tick is not None and not 0 <= tick <= LAST:
            raise InputError([f"tick is {tick}, must be the tick of a zone's or a robot's state"])
        if tick is None and action != CLOSE:
            yield from self._questions.wait_for_contact()
            tick = self.tick
        args = ZoneArgs(zone or "", robots, tick, is_off_floor=bool(robots))
        return (yield from self._allowed(order(action, args), args.title(action)))
