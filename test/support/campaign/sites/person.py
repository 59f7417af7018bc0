"""The person on duty, who does what the gateway's alarms and the manual say, and nothing else."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from typing import Any

from campaign.executors import Executors
from campaign.sites.faults import Faults
from campaign.sites.gateway import WiredGateway
from campaign.sites.plan import Plan
from campaign.sites.warehouse import Warehouse
from swarm_consensus.ground_station.client.alarms import Alarm
from swarm_consensus.ground_station.client.errors import ConflictError, UnconfirmedError
from swarm_consensus.robot.admission.notices import NoticeOutcome, WordKind
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.script import SentNotice
from swarm_consensus.systems.tasks.public import TaskStatus

_AGAIN_S = 20.0  # before the person answers the same alarm again
_LONGER_S = 90.0  # for which the aisle may stay closed beyond the plan, so that a robot finds the door jammed


class Person:
    """Call `step` about once a second.

    | Alarm | Action | Source |
    |---|---|---|
    | A door does not open | Repair it | how-to/building.md |
    | Any about a robot that is off | Restart it, or take it off the floor and order `free` | The same |
    | The same, with ``starts: anywhere`` | Also declare it away, and perhaps retire it | fleet.md |
    | Others wait for that robot | Order `free` again | The alarm |
    | A load is stranded on that robot | Cancel its task | specification/tasks.md |
    | A robot has a load without a task, or has left service | `empty` or `reinstate` | specification/stations.md |
    """

    def __init__(
        self,
        engine: Engine,
        plan: Plan,
        gateway: WiredGateway,
        faults: Faults,
        warehouse: Warehouse,
        executors: Executors,
    ) -> None:
        self._engine = engine
        self._plan = plan
        self._gateway = gateway
        self._faults = faults
        self._warehouse = warehouse
        self._executors = executors
        self._names = [robot.name for robot in engine.robots]
        self._due: dict[tuple[str, str, str], float] = {}  # by alarm: when the person is there, s
        self._orders: dict[str, tuple[Callable[[], Future[Any]], Future[Any]]] = {}  # that the log has not allowed
        self._words: list[tuple[WordKind, int]] = []  # to be given, in this order
        self._notice: SentNotice | None = None
        self._closed_s = plan.closed_s
        self._has_closed = False
        self.is_aisle_closed = False

    @property
    def is_busy(self) -> bool:
        """Whether a fault lasts because of the person: the aisle is closed, or an order is still on its way."""
        return bool(self.is_aisle_closed or self._orders or self._words)

    @property
    def is_done(self) -> bool:
        return self._has_closed and not self.is_busy

    def step(self) -> None:
        now, alarms = self._engine.time, self._gateway.client.watch.alarms
        self._keep_aisle_clear(now)
        self._due = {key: self._due.get(key, now + self._plan.reaction_s) for key in alarms}
        for key in [key for key, due in self._due.items() if due <= now and self._faults.has_power]:
            self._due[key] = now + _AGAIN_S
            self._answer(alarms[key])
        self._repeat_orders()
        self._give_words()

    def _keep_aisle_clear(self, now: float) -> None:
        """If no robot finds the door jammed because the aisle is the shorter way, the aisle is closed once more."""
        client, faults = self._gateway.client, self._faults
        is_found = any(alarm.cause == "door_shut" for alarm in self._gateway.alarms)
        is_avoided = faults.door.is_jammed and not is_found and now > self._plan.jam_s + _LONGER_S
        if is_avoided and self.is_done and self._plan.shift_s is None:  # in a shift, an order needs the door in time
            self._closed_s, self._has_closed = (now, now), False
        begin, end = self._closed_s
        if not self._has_closed and now >= begin:
            self._has_closed = self.is_aisle_closed = True
            self._order("aisle", partial(client.close_zone, self._plan.aisle))
        end += _LONGER_S * (faults.is_jam_due and not is_found)
        if self.is_aisle_closed and now >= end and "aisle" not in self._orders:
            self.is_aisle_closed = False
            self._order("aisle", partial(client.reopen_zone, self._plan.aisle))

    def _answer(self, alarm: Alarm) -> None:
        engine = self._engine
        if alarm.cause == "door_shut" and alarm.zone == self._faults.door_name:
            self._faults.door.is_jammed = False
        for robot in [self._names.index(name) for name in alarm.robots if name in self._names]:
            if robot in self._faults.broken:
                self._take_out(robot, alarm)
            elif not engine.alive[robot]:
                engine.switch_on(robot)
            elif alarm.cause == "work":
                self._return_to_service(self._names[robot])

    def _take_out(self, robot: int, alarm: Alarm) -> None:
        engine, client, name = self._engine, self._gateway.client, self._names[robot]
        if robot not in engine.off_site:
            engine.carry(robot, None)
            self._warehouse.excused.add(self._executors.decks.pop(name, ""))
            if engine.scenario.control.starts == "anywhere":
                self._words += [("retire", robot)] * self._plan.retires + [("away", robot)]
            self._free(robot)
        elif alarm.cause in ("silent", "lost_holder", "awaited"):
            self._free(robot)
        for task in [each for each in self._warehouse.open if alarm.cause == "stranded" and f"{each} " in alarm.text]:
            self._warehouse.excused.add(task)
            self._order(task, partial(client.cancel, task))

    def _free(self, robot: int) -> None:
        self._order("free", partial(self._gateway.client.free_robot, self._names[robot]))

    def _return_to_service(self, robot: str) -> None:
        client = self._gateway.client
        report = client.last_status(robot)[0].report_of(TaskStatus)
        if report.out_of_service:
            self._order(robot, partial(client.command, "reinstate", robot))
        elif report.load and report.task is None:
            self._executors.decks.pop(robot, None)
            self._warehouse.excused.add(report.load)
            self._order(robot, partial(client.command, "empty", robot, report.load))

    def _order(self, subject: str, send: Callable[[], Future[Any]]) -> None:
        if subject not in self._orders:
            self._orders[subject] = send, send()

    def _repeat_orders(self) -> None:
        """A task that has ended needs no cancellation. The log denies `free` while it still receives the robot."""
        for subject, (send, request) in list(self._orders.items()):
            if request.done():
                del self._orders[subject]
                try:
                    request.result()
                except UnconfirmedError:
                    self._order(subject, send)
                except ConflictError:
                    if subject in ("free", "aisle"):
                        self._order(subject, send)

    def _give_words(self) -> None:
        """As `swarm fleet` does, through the robots in range."""
        if self._notice is not None and self._notice.outcome is not None:
            self._words = self._words[self._notice.outcome is NoticeOutcome.DONE :]
            self._notice = None
        hearers = [robot for robot in self._gateway.reached if robot < len(self._names)]
        if self._notice is not None:
            self._notice.hearers = hearers
        elif self._words and hearers:
            self._notice = self._engine.notify(*self._words[0], hearers)
