"""Tasks on one robot: registers the board with the log, runs the worker, and exchanges messages with the executor."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import msgspec
from msgspec import Raw

from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.errors import InputError
from swarm_consensus.network.decoded_frame import note
from swarm_consensus.network.kinds import TASK, PacketHandler
from swarm_consensus.robot.active_orders import Confirmation
from swarm_consensus.robot.devices import EXECUTOR
from swarm_consensus.robot.failures import described
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.plugins.component import Subscriber, SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.plugins.site_follower import SiteFollower
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.rovers.site_extension import site_switch_of
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.scenario import LARGEST, Scenario
from swarm_consensus.systems.operators.component import OperatorsComponent
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.tasks.board.backfill import Backfill
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.board.client import TaskClient
from swarm_consensus.systems.tasks.board.history import TaskHistory
from swarm_consensus.systems.tasks.board.keep_alive import KeepAlives
from swarm_consensus.systems.tasks.board.kinds import kind_of
from swarm_consensus.systems.tasks.board.preparation import Preparations
from swarm_consensus.systems.tasks.board.signed import SignedTasks
from swarm_consensus.systems.tasks.board.validation import TaskValidator
from swarm_consensus.systems.tasks.interface.milestones import HELD_S
from swarm_consensus.systems.tasks.model.actions import (
    TOPIC,
    TRIGGER_NOTE,
    ActionResult,
    Exposure,
    TaskAction,
    read_reply,
)
from swarm_consensus.systems.tasks.model.commands import TASKS, Cancel, Find, Prioritise, Redirect, Submit, Update
from swarm_consensus.systems.tasks.model.deck import Deck
from swarm_consensus.systems.tasks.model.parts import LEASE, RENEWAL, OpenTask, TaskOutcome
from swarm_consensus.systems.tasks.model.status import Picture, TaskStatus
from swarm_consensus.systems.tasks.model.task import NAME, StoredTask, centimetres
from swarm_consensus.systems.tasks.model.texts import at
from swarm_consensus.systems.tasks.topics import TaskTopics
from swarm_consensus.systems.tasks.worker.worker import TaskWorker
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.vehicles.pictures import CONFIRM_S, PictureTaken, Trigger

AGAIN_S = 0.2  # between two requests for one action
SUSPENDED = "suspended"
SHOWN = 3  # outcomes, and stranded loads, in the status
PICTURES = 32  # most pictures in the status
PICTURES_S = CONFIRM_S + 1.5  # their greatest age; nodes send it twice a second
_COUNTS = 90  # bytes of a page of events, besides those


@dataclass(frozen=True)
class TasksConfig:
    """The same on all robots. The robots of one process share it."""

    scenario: Scenario

    @cached_property
    def validator(self) -> TaskValidator:
        return TaskValidator(self.scenario)

    @cached_property
    def filed(self) -> list[tuple[int, StoredTask]]:
        """The tasks of the world file, each with the tick from which it is due, in that order."""
        specs, rate = sorted(self.scenario.tasks, key=lambda spec: spec.at_s), self.scenario.control.rate_hz
        signed = {command.task for command in self.scenario.commands if command.order == "task"}
        return [(round(spec.at_s * rate), self.validator.parse(spec)) for spec in specs if spec.name not in signed]


class TasksComponent(SystemComponent, SiteFollower):
    """The public methods may be called between two ticks. Those that can refuse raise `InputError`."""

    source = Source.TASK

    def __init__(self, settings: TasksConfig, robot: RobotContext) -> None:
        log, config = robot.components.find(LogComponent), robot.config
        assert log is not None
        self._robot = robot
        self._log = log
        self._name = config.names[config.index]
        self.board = TaskBoard()
        self.validator = settings.validator
        self.needs_signature = bool(settings.scenario.operators)
        raft = log.config.settings
        lease = LeaseSettings(LEASE * raft.election_ticks, RENEWAL * raft.election_ticks, 0, raft.clock_drift)
        self.history = history = TaskHistory(self.board, robot.disk)
        self._backfill = Backfill(robot, (history.endings, history.events))
        self._keep_alives = KeepAlives(robot, log)
        self._client = TaskClient(
            self.board, history, lease, settings.filed, self.validator.largest, self._recheck, self._keep_alives
        )
        scripted = [each.at_s for each in settings.scenario.commands if each.order == "task"]
        self._client.announced = round(max(scripted) * config.rate) + lease.lease_ticks if scripted else -1
        self._deck = Deck(robot.disk, config.rate)
        self._worker = TaskWorker(robot, self.board, self._client, self.validator, self._deck)
        log.machines[TASKS], log.clients[TASKS] = self.board, self._client
        log.sections["events"] = lambda question, room: history.page(question.place, room - _COUNTS)
        log.sections["task"] = lambda question, room: history.look_up(question.name).fitted(room)
        log.anew += [self._worker.bidder.begin_anew, self._deck.forget_tasks]
        self._context: TickContext | None = None
        self._tick = 0
        self._asked: tuple[TaskAction | None, int] = None, 0  # the last request in a frame, and its tick
        self.triggers: Sequence[Trigger] = ()  # of the camera, in this tick
        self._pictures: deque[Picture] = deque(maxlen=PICTURES)  # the latest
        self._unsaid: Trigger | None = None  # for a simulated camera
        self._trigger_count = 0
        self._shown: tuple[list[TaskOutcome], tuple[TaskOutcome, ...]] = [], ()  # cache of `_outcomes`
        self._topics = TaskTopics(self, config.rate)
        if (operators := robot.components.find(OperatorsComponent)) is not None:
            prepare = Preparations(robot.planner.budget).advance
            machine = operators.desk.machine
            SignedTasks(machine, self.board, self._objection, history, lambda task: prepare(self.validator, task))

    def complete(self) -> None:
        self.validator.site.workers  # noqa: B018 - a tick has no time to compute the free space

    def follow_site(self, settings: TasksConfig, robot: RobotContext, is_new_map: bool) -> None:
        if settings.validator is not self.validator:
            self.validator = settings.validator
            self._worker.follow_site(self.validator)
            self._client.check_again()

    def _objection(self, task: StoredTask) -> str:
        """The validator does not know an added robot, which may be able to do the task."""
        config = self._robot.config
        knows_all = len(config.roster) - len(config.computers) <= len(self.validator.site.names)
        return "".join(self.validator.problems(task)[:1]) if knows_all else ""

    def _recheck(self, entry: OpenTask) -> str | None:
        """A task whose check raises fails, so that it does not stop the robots again after each restart."""
        site, served = site_switch_of(self._robot), entry.parts[0].start if entry.task.stops else 0
        if site is not None and site.is_outdated():
            return None
        try:
            is_quick = self.validator.checks_for(entry.task).preparation(entry.task) is None
            rest = msgspec.structs.replace(entry.task, stops=entry.task.stops[served:])
            return self._objection(rest) if is_quick or self._worker.bidder.is_checked(entry) else None
        except Exception as error:
            self._robot.components.errors.drop(f"task no. {entry.number}", error)
            return described(error)

    # Requests of the user

    def submit(self, task: StoredTask, reply: Callable[[str], None] = lambda _: None) -> None:
        """Submit a task from `validator.parse`. `reply` gets why the log has refused it, or ''."""
        waiting = [each.tasks[0] for each in self._client.queued if isinstance(each, Submit)]
        if task not in waiting and (why := self.board.objection(task, waiting)):
            raise InputError([why])
        self._client.queue(Submit((task,)), reply)

    def cancel(self, name: str, reply: Callable[[str], None] = lambda _: None) -> None:
        if len(name) > NAME:
            raise InputError([f"no open task has a name of more than {NAME} characters"])
        self._client.queue(Cancel(name), reply)

    def redirect(self, moved: StoredTask, reply: Callable[[str], None] = lambda _: None) -> None:
        """Move the last stop of a task to that of `moved`, which is from `validator.redirection`."""
        self._client.queue(Redirect(moved.name, moved.stops[0]), reply)

    def prioritise(self, changed: StoredTask, reply: Callable[[str], None] = lambda _: None) -> None:
        """Give a task the priority of `changed`, which is from `validator.prioritisation`."""
        self._client.queue(Prioritise(changed.name, changed.priority), reply)

    def obey(self, order: str) -> None:
        """Carry out `suspend`, `reinstate` or `empty`, in a swarm without operators."""
        orders = self._robot.active_orders
        if order == "suspend":
            orders.service.reinstated = Confirmation()
            self._deck.withdraw(SUSPENDED)
        elif order == "reinstate":
            orders.service.reinstated = Confirmation(self._tick + 1)
        elif self._deck.state.action is not None:
            raise InputError([f"an action is running on {self._name}; cancel its task, or wait until it has ended"])
        else:
            orders.service.emptied = Confirmation(self._tick + 1)

    def report_find(self, place: Sequence[float] | None = None) -> None:
        """End the search that this robot works on, or else the oldest. `place` is [x, y], m; None: where it is."""
        execution, context = self._worker.execution, self._context
        searches = [each.number for each in self.board.open.values() if kind_of(each.task).ends_with_find(each.task)]
        if not searches or context is None:
            raise InputError([f"{self._name} knows of no open search, so there is nothing to find"])
        x, y = context.here.numbers[:2] if place is None else place[:2]
        if not (abs(x) <= LARGEST and abs(y) <= LARGEST):
            raise InputError([f"the place of the find is [{x:g}, {y:g}], must be within {LARGEST:g} m of the origin"])
        number = execution.number if execution is not None and execution.number in searches else searches[0]
        self._find(Find(number, self._name, (centimetres(x), centimetres(y))))

    def _find(self, find: Find) -> None:
        if not any(isinstance(each, Find) and each.task == find.task for each in self._client.queued):
            self._client.queued.append(find)
            self._worker.absence.end()

    @property
    def action(self) -> TaskAction | None:
        """The request for the executor. That of a halted robot is not repeated, unless it is to be aborted."""
        request, execution = self._deck.request, self._worker.execution
        return request if request is not None and (request.abort or (execution and execution.wants_action)) else None

    def finish_action(self, result: ActionResult) -> None:
        """Take the result of the running action; that of any other is ignored."""
        if self._deck.request is not None:
            self._deck.finish(result)

    def confirm_picture(self, taken: PictureTaken) -> None:
        if self._worker.execution is not None:
            self._worker.execution.confirm_picture(taken)

    def subscriptions(self) -> Mapping[str, Subscriber]:
        return self._topics.subscriptions()

    def publications(self) -> Mapping[str, Sequence[str]]:
        return self._topics.publications()

    # The tick

    def packet_handlers(self) -> Mapping[bytes, PacketHandler]:
        return {TASK: self._hear_executor}

    def _hear_executor(self, packet: bytes) -> None:
        signed = self._log.devices.heard(EXECUTOR, packet, self._tick // self._robot.config.rate)
        reply = None if signed is None else read_reply(signed)
        if isinstance(reply, ActionResult):
            if (action := self._deck.request) is not None and action.token == reply.token:
                self.finish_action(reply)
        elif isinstance(reply, Exposure):
            self.confirm_picture(PictureTaken(reply.number, reply.latitude, reply.longitude, reply.altitude))
        elif reply is not None and reply.robot == self._name and reply.task in self.board.named:
            self._find(Find(self.board.named[reply.task].number, self._name, reply.place))

    def begin(self, tick: int) -> None:
        self._tick = tick
        self.triggers = ()
        self._topics.begin(tick)

    def act(self, position: Array | None) -> None:
        self._keep_alives.receive(self._tick)
        self._deck.begin(self._tick, self._robot.active_orders)
        self._hold()
        self._backfill.update(self._tick, self._log.log_node.state.leader is not None)
        self.history.flush()

    def _hold(self) -> None:
        action, hold = self._deck.state.action, None
        if action is not None:
            what = "waits for the executor to abort" if action.abort else "runs"
            hold = Hold(Reason.ACTING, f"{what} {action.action!r} of {action.task}")
        self._robot.active_orders.acting = hold

    def intent(self) -> Intent | None:
        return self._worker.intent()

    def observe(self, context: TickContext) -> None:
        worker = self._worker
        self._context = context
        self._keep_alives.observe(context)
        worker.observe(context)
        self._hold()
        if worker.execution is not None:
            self.triggers = worker.execution.triggers
            self._trigger_count += len(self.triggers)
            self._pictures += worker.execution.pictures
            self._unsaid = self.triggers[-1] if self.triggers else self._unsaid
        while self._pictures and abs(self._tick * self._robot.config.period - self._pictures[0].time_s) > PICTURES_S:
            self._pictures.popleft()

    def observe_fleet(self, context: TickContext) -> None:
        """A leader submits and checks tasks only once an update of its own has shown that its board is current."""
        self._keep_alives.observe(context)
        if not self._client.is_current:
            self._client.update(Update(self._name, max(context.tick, 1), (0, 0), milestones=()))

    def say(self, room: int) -> tuple[Raw, ...]:
        if (trigger := self._unsaid) is not None:
            self._unsaid = None
            return note(TRIGGER_NOTE, msgspec.msgpack.encode(trigger.number))
        request, (last, tick) = self.action, self._asked
        if request is None or (request == last and 0 <= self._tick - tick < AGAIN_S * self._robot.config.rate):
            return ()
        self._asked = request, self._tick
        return note(TOPIC, msgspec.msgpack.encode(request))

    def status(self) -> Mapping[str, Any]:
        board, execution, deck = self.board, self._worker.execution, self._deck.state
        report = TaskStatus(
            self._worker.activity,
            triggers=self._trigger_count,
            open=len(board.open),
            done=board.counts["done"],
            failed=board.counts["failed"],
            cancelled=board.counts["cancelled"],
            outcomes=self._outcomes(),
            action_error=self._deck.recent_error,
            load=deck.load,
            out_of_service=self._worker.out_of_service,
            alarm=self._alarm(),
            pictures=tuple(self._pictures),
        )
        for entry, part in (*board.held.values(), *board.booked.values()):
            if part.stranded and len(report.stranded) < SHOWN:
                where = f"on {part.robot} {at(part.place)}"
                report.stranded += (f"task {entry.task.name} is stranded {where}: {part.stranded}",)
                report.stranded_on += (part.robot,)
        if execution is not None:
            report.task = execution.task
            report.number = execution.number
            report.token = execution.token
            report.progress = execution.progress
            report.end = execution.end
            report.is_loaded = execution.is_loaded
        return {"reports": (report,)}

    def _outcomes(self) -> tuple[TaskOutcome, ...]:
        """Return the latest outcomes, and this robot's last: in a large fleet, many end between two statuses."""
        outcomes = self.board.outcomes  # a new list after each ending
        if outcomes is not self._shown[0]:
            own = [each for each in outcomes if each.robot == self._name and each.ending == "done"][-1:]
            latest = outcomes[-SHOWN:]
            self._shown = outcomes, (*[each for each in own if each not in latest], *latest)
        return self._shown[1]

    def _alarm(self) -> str:
        """Return what an operator must do for this robot, or ''."""
        deck, execution = self._deck.state, self._worker.execution
        if deck.action is not None and self._deck.is_overdue:
            return f"the executor has not ended {deck.action.action!r}; make the robot safe, and order reinstate"
        if deck.withdrawn not in ("", SUSPENDED):
            return f"out of service: {deck.withdrawn}; repair it, and order reinstate"
        is_idle = execution is None and deck.action is None and self._client.is_current
        if deck.load and is_idle and deck.load not in self.board.named:
            return f"it has the load of {deck.load}; give it a task that unloads, or unload it and order empty"
        if self._backfill.forgot_at > self._robot.active_orders.service.reinstated.tick:
            return "it has lost the names of some ended tasks, which could run again; repeat none, and order reinstate"
        if self._is_held_by_links:
            return "its radio links hold its task back; set control.separation: scanner, or control.redundancy: 0"
        return ""

    @property
    def _is_held_by_links(self) -> bool:
        execution, context = self._worker.execution, self._context
        if context is None or execution is None or execution.trip is None or execution.trip.watch.idle <= HELD_S:
            return False
        return self._worker.steering is not None and any(limit.kind in ("link", "sight") for limit in context.active)

    def leave(self) -> bool:
        """Hand the task back, so that another robot need not wait for the lease to end. A load stays on board."""
        self._worker.is_leaving = True
        execution = self._worker.execution
        return not self._client.queued and (execution is None or execution.is_loaded)
