"""Connects one robot to the task board: sends its updates and submissions, and does the leader's duties."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Sequence

from msgspec.structs import replace

from swarm_consensus.agreement.host import LogClient
from swarm_consensus.agreement.lease import Grantor, Holder, LeaseSettings
from swarm_consensus.agreement.semaphore import PermitGrant, Place
from swarm_consensus.errors import InputError
from swarm_consensus.systems.tasks.board.board import OPEN, STALE, TaskBoard
from swarm_consensus.systems.tasks.board.history import TaskHistory
from swarm_consensus.systems.tasks.board.keep_alive import KeepAlives
from swarm_consensus.systems.tasks.board.kinds import kind_of
from swarm_consensus.systems.tasks.model.commands import (
    TASKS,
    Cancel,
    Command,
    Expire,
    Fail,
    Prioritise,
    Redirect,
    Submit,
    Update,
    pack,
    shortened,
)
from swarm_consensus.systems.tasks.model.parts import OpenTask, Part
from swarm_consensus.systems.tasks.model.task import StoredTask, pack_task

_UNSURE = "the log has not confirmed this; see `swarm task list` before you repeat it"
_SKIPPED = 64  # tasks of the world file that are looked up in one tick


class TaskClient(LogClient):
    """One command of each kind is in flight at a time, so that the renewal of a lease never waits behind a backlog.

    Parameters
    ----------
    filed
        The tasks of the world file, each with the tick from which it is due, in that order.
    largest
        Bytes of tasks in one command.
    objection
        Returns why no robot can do a task, or ''; None if it needs another tick.
    """

    def __init__(
        self,
        board: TaskBoard,
        history: TaskHistory,
        lease: LeaseSettings,
        filed: Sequence[tuple[int, StoredTask]],
        largest: int,
        objection: Callable[[OpenTask], str | None],
        keep_alives: KeepAlives,
    ) -> None:
        self._board = board
        self._lease = lease
        self._filed = filed
        self._largest = largest
        self._objection = objection
        self._history = history
        self._keep_alives = keep_alives
        self._grantor = Grantor(lease)
        self._holder = Holder(lease)
        self._tick = -1
        self.announced = -1  # tick up to which a simulation's operators are due to submit tasks
        self.queued: deque[Command] = deque()  # of this robot's user; the first may be in flight
        self._replies: dict[Command, Callable[[str], None]] = {}  # for those commands
        self.begin_anew()

    def begin_anew(self) -> None:
        self._in_flight: dict[str, bytes] = {}  # by kind
        self._next_filed = 0  # an index into `filed`
        self._checked = 0  # the number of the last task that the leader has checked
        self.is_current = False  # an update has been applied since the start, so the board is not an old one
        self._updated = -1  # tick of the last update
        self._kept_alive = -1  # tick of the last keep-alive

    def begin(self, tick: int, jump: int = 0) -> None:
        if self._tick < 0:
            self._holder = Holder(self._lease, tick)
        self._tick = tick

    def has_lease(self, part: Part) -> bool:
        return self._holder.may_use(self._tick, part.renewed)

    def is_confirmed(self, part: Part) -> bool:
        """Return whether the last update has taken effect. One whose session has expired may not have."""
        return part.renewed == self._updated

    @property
    def is_updating(self) -> bool:
        return "update" in self._in_flight

    @property
    def is_renewal_due(self) -> bool:
        return not 0 <= self._tick - self._updated < self._lease.renew_ticks

    @property
    def expects_tasks(self) -> bool:
        """Whether a task is scheduled, or waits here to be submitted."""
        return bool(self.queued) or self._next_filed < len(self._filed) or self._tick < self.announced

    def fitted(self, update: Update) -> Update:
        """Return an update with as many of its milestones as a log entry has room for."""
        while update.milestones and len(pack(update)) > self._largest:
            update = replace(update, milestones=update.milestones[:-1])
        return update

    def update(self, update: Update) -> bool:
        """Send the robot's state; return whether that was possible."""
        is_sent = self._send("update", update)
        self._updated = self._tick if is_sent else self._updated
        return is_sent

    def keep_alive(self, token: int) -> bool:
        """Stand in for a renewal that is due; return whether that is possible."""
        if 0 <= self._tick - self._kept_alive < self._lease.renew_ticks:
            return True
        is_sent = self._keep_alives.send(token, self._tick)
        self._kept_alive = self._tick if is_sent else self._kept_alive
        return is_sent

    def queue(self, command: Submit | Cancel | Redirect | Prioritise, reply: Callable[[str], None]) -> None:
        """Propose a command until it is applied or the robot restarts; `reply` then gets why it was refused, or ''.

        Raises `InputError` if it waits already, or too many do.
        """
        if len(self.queued) >= OPEN:
            raise InputError(
                [f"{OPEN} requests wait for the log, which is the limit; is a majority of voters running?"]
            )
        if command in self._replies:
            raise InputError(["the same request waits for the log already"])
        self.queued.append(command)
        self._replies[command] = reply

    def act(self, leads: bool) -> None:
        board = self._board
        if self.queued and "queued" not in self._in_flight:
            self._send_queued(self.queued[0])
        for _, task in self._filed[self._next_filed : self._next_filed + _SKIPPED]:
            if not board.is_filed(task.name):
                break
            self._next_filed += 1
        if not leads:
            self._grantor.overdue({}, self._tick, leads)  # so that it counts anew when it leads again
            return
        self._expire()
        self._strand_overdue()
        if self.is_current:
            self._submit_filed()
            self._check_next()

    def _expire(self) -> None:
        """End the first lease that has had neither a renewal nor a keep-alive."""
        held, tick = self._board.held.values(), self._tick
        parts = {part.token: part for _, part in held if not part.stranded and part.due <= tick}
        leases = Place(len(parts), [PermitGrant(0, token, part.renewed) for token, part in parts.items()])
        for overdue in self._grantor.overdue({TASKS: leases}, tick, leads=True):
            part = parts[overdue.token]
            if not self._keep_alives.is_alive(part, tick - self._lease.lease_ticks, tick):
                self._send("expiry", Expire(part.token, part.renewed, tick, self._keep_alives.place_of(part)))
                return

    def _strand_overdue(self) -> None:
        """Strand a delivery whose holder is overdue by a lease. That revokes nothing, so a new leader need not wait."""
        for entry, part in self._board.held.values():
            is_late = part.due > 0 and self._tick >= max(part.due, part.renewed) + self._lease.lease_ticks
            if is_late and not part.stranded and kind_of(entry.task).outlasts_lease(part):
                self._send("expiry", Expire(part.token, part.renewed, self._tick))

    def _send_queued(self, command: Command) -> None:
        if isinstance(command, Cancel | Redirect | Prioritise):
            self._send("queued", replace(command, tick=self._tick))
        elif not isinstance(command, Submit):
            self._send("queued", command)
        elif why := self._history.objection(command.tasks[0].name):
            self._replies.pop(self.queued.popleft())(why)
        elif (checked := self._history.checked) is not None:
            self._send("queued", replace(command, tick=self._tick, checked=checked))

    def _submit_filed(self) -> None:
        if "filed" in self._in_flight:
            return
        tasks, size = [], 0
        for due, task in self._filed[self._next_filed : self._next_filed + min(_SKIPPED, OPEN - len(self._board.open))]:
            if due > self._tick or (size := size + len(pack_task(task))) > self._largest:
                break
            tasks.append(task)
        if tasks:
            self._send("filed", Submit(tuple(tasks), from_file=True, tick=self._tick))

    def check_again(self) -> None:
        """Check all open tasks once more, because the site has changed."""
        self._checked = 0

    def _check_next(self) -> None:
        """Fail a task that has become impossible, as when the map or the roster was edited between two starts."""
        if self._checked >= self._board.submitted or "failure" in self._in_flight:
            return
        entry = next((each for number, each in self._board.open.items() if number > self._checked), None)
        why = "" if entry is None else self._objection(entry)
        if why is None:
            return
        if entry is None or not why or self._send("failure", Fail(entry.number, shortened(why))):
            self._checked = self._board.submitted if entry is None else entry.number

    def _send(self, kind: str, command: Command) -> bool:
        if kind in self._in_flight or not self.submit(data := pack(command)):
            return False
        self._in_flight[kind] = data
        return True

    def answered(self, command: bytes, result: bytes) -> None:
        for kind in [kind for kind, data in self._in_flight.items() if data == command]:
            del self._in_flight[kind]
            self.is_current = True
            if kind != "queued" or result == STALE.encode():  # the name is then checked again
                continue
            if reply := self._replies.pop(request := self.queued.popleft(), None):
                reply(result.decode(errors="replace") or _UNSURE * self._shows_no_effect(request))

    def _shows_no_effect(self, command: Command) -> bool:
        """An expired session also gives an empty result. A repetition could add a task that is long done again."""
        if isinstance(command, Submit):
            return not self._board.objection(command.tasks[0])
        return isinstance(command, Cancel) and command.name in self._board.named
