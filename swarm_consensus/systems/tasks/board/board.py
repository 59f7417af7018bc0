"""The task board: a deterministic state machine of the open tasks, their holders and the latest outcomes.

The work that remains of a task is a list of *parts*, each an interval of its progress. The task's `TaskKind` decides
whether a bid divides a part, as in a survey, or takes all of it. A robot holds at most one part, under a lease
(`agreement.lease`) and with a fencing token. Progress counts only with the current token, so a robot that has lost a
part cannot advance or finish it. A part whose holder may have a load on board is never given to another robot, and
neither are stops that it may be serving out of radio range.

Such a robot may also *book* its next task, which it begins without the log. That part has its own token and shares the
reservation of the held one. It becomes the held part when that one ends.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import lru_cache
from hashlib import blake2b

import msgspec
from msgspec.structs import replace

from swarm_consensus.systems.tasks.board.kinds import kind_of
from swarm_consensus.systems.tasks.model.commands import (
    Bid,
    Cancel,
    Expire,
    Fail,
    Find,
    Place,
    Prioritise,
    Redirect,
    Submit,
    Update,
    read,
)
from swarm_consensus.systems.tasks.model.events import KINDS, EventKind, StoredEvent
from swarm_consensus.systems.tasks.model.parts import ATTEMPTS, Ending, OpenTask, Part, TaskDetails, TaskOutcome
from swarm_consensus.systems.tasks.model.task import LOAD, StoredTask, TaskStop, content_of

OPEN = 1000  # most open tasks
KEPT = 100  # outcomes that are retained; older ones remain as counts
FILED = 4096  # tasks of world files that are remembered, so that a restart does not submit them again
STALE = "repeat it: many tasks have ended since its name was checked"
_OVERTAKEN = 1000  # ticks by which a command may be older than the last; beyond that, a clock was set back
_RETURNED = {"blocked": "it is blocked", "releasing": "it has other duties", "failed": "its action has failed"}


class _BoardState(msgspec.Struct, array_like=True):
    submitted: int
    token: int
    counts: dict[str, int]
    open: list[OpenTask]
    outcomes: list[TaskOutcome]
    filed: list[bytes]
    tick: int = 0
    loads: dict[str, str] = {}
    history: tuple[int, int, int, int] = (0, 0, 0, 0)  # epoch, first_recorded, events, and the time of the last command
    details: dict[int, TaskDetails] = {}


_state_decoder = msgspec.msgpack.Decoder(_BoardState)


@lru_cache(maxsize=64)  # each robot asks for the next task of the world file in every tick
def _digest(name: str) -> bytes:
    return blake2b(name.encode(), digest_size=6).digest()


def name_is_taken(name: str) -> str:
    return f"the name {name!r} is that of an open or recent task; choose another"


def _not_open(name: str) -> str:
    return f"no open task is named {name!r}; `swarm task list` shows them"


class TaskBoard:
    """The result of a command is the reason why it was refused, in UTF-8; empty if it was not.

    Attributes
    ----------
    open, named
        The open tasks in the order of submission, by number and by name.
    loss_sensitive
        Those of them whose results are lost with a drone, by number.
    held, booked
        Each robot's task and part, and its next ones, by its name.
    loads
        By robot, the name of the task whose load it may have on board. The task may have ended.
    outcomes
        The latest, oldest first.
    details
        Of those tasks, by number, unless a version up to 0.5.0 has stored their outcomes in a snapshot.
    now
        The tick of the latest command.
    counts
        The number of tasks with each ending since the log began.
    tick
        Of the robot that proposed the latest update, as the time of events in the journal.
    on_change
        Called with the log index, a task's name, what has happened to it, and the `TaskOutcome` if it has ended.
    epoch
        Identifies the history, which begins with the first command that states its time; 0 before that. Replicas that
        an earlier version has left with different snapshots thus count the same events.
    first_recorded, events
        The number of tasks that had ended by then, and of the events since.
    on_event, on_ending
        Called for the history, once `events` or `ended` has counted them.
    """

    def __init__(self) -> None:
        self.on_change: Callable[[int, str, str, TaskOutcome | None], None] = lambda *_: None
        self.on_event: Callable[[StoredEvent], None] = lambda _: None
        self.on_ending: Callable[[OpenTask, Ending], None] = lambda *_: None
        self._index = 0
        self._take(_BoardState(0, 0, {"done": 0, "failed": 0, "cancelled": 0}, [], [], []))

    def _take(self, state: _BoardState) -> None:
        self.submitted = state.submitted
        self._token = state.token
        self.counts = state.counts
        self.outcomes = state.outcomes
        self.details = state.details
        self.open: dict[int, OpenTask] = {}
        self.named: dict[str, OpenTask] = {}
        self.loss_sensitive: dict[int, OpenTask] = {}
        for entry in state.open:
            self._list(entry)
        self.held: dict[str, tuple[OpenTask, Part]] = {}
        self.booked: dict[str, tuple[OpenTask, Part]] = {}
        taken = [(each, part) for each in state.open for part in each.parts if part.robot]
        for entry, part in sorted(taken, key=lambda each: each[1].is_booked and each[1].token):
            self._hand_out(entry, part)
        self._filed = dict.fromkeys(state.filed)
        self.tick = state.tick
        self.loads = state.loads
        epoch, first_recorded, events, now = state.history
        self.epoch = epoch
        self.first_recorded = first_recorded
        self.events = events
        self.now = now

    def _list(self, entry: OpenTask) -> None:
        self.open[entry.number] = entry
        self.named[entry.task.name] = entry
        if kind_of(entry.task).is_loss_sensitive:
            self.loss_sensitive[entry.number] = entry

    def _hand_out(self, entry: OpenTask, part: Part) -> None:
        (self.booked if part.robot in self.held else self.held)[part.robot] = entry, part

    def _take_back(self, part: Part) -> None:
        """End a robot's hold on a part. It may have begun the one that it has booked, so it keeps that."""
        booked = self.booked.pop(part.robot, None)
        if booked is None:
            self.held.pop(part.robot, None)
        elif booked[1] is not part:
            self.held[part.robot] = booked

    @property
    def ended(self) -> int:
        return sum(self.counts.values())

    def set_time(self, tick: int | None) -> None:
        """Take the time of the command that is being applied, if it states one."""
        if tick is not None:
            self.now = self.now if 0 < self.now - tick < _OVERTAKEN else tick
            if not self.epoch:
                self.epoch = tick + 1
                self.first_recorded = self.ended

    def _emit(self, kind: EventKind, entry: OpenTask, robot: str = "", detail: str = "") -> None:
        data = entry.task.data if kind == "submitted" or kind in self.counts else ""
        self._record(StoredEvent(self.now, KINDS.index(kind), entry.task.name, robot, None, detail, data))

    def _record(self, event: StoredEvent) -> None:
        if self.epoch:
            self.events += 1
            self.on_event(event)

    def apply(self, index: int, command: bytes) -> bytes:
        self._index = index
        why = ""
        found = read(command)
        self.set_time(getattr(found, "tick", None))
        match found:
            case Submit():
                refusals = [self.add(index, task, found.from_file, found.checked) for task in found.tasks]
                why = "; ".join(filter(None, refusals))
            case Cancel():
                why = self.cancel(index, found.name)
            case Redirect():
                why = self.redirect(found.name, found.stop)
            case Prioritise():
                why = self.prioritise(found.name, found.priority)
            case Update():
                self._update(found)
            case Expire():
                self._expire(found)
            case Fail() if found.task in self.open:
                entry = self.open[found.task]
                if not found.token or any(part.token == found.token for part in entry.parts):
                    self._abandon(entry, "failed", found.why, found.is_empty)
            case Find() if found.task in self.open:
                entry = self.open[found.task]
                if kind_of(entry.task).ends_with_find(entry.task):
                    self._end(entry, "done", found.robot, found.place)
        return why.encode()

    # Submissions. An operator's signed order calls these too.

    def objection(self, task: StoredTask, waiting: Sequence[StoredTask] = ()) -> str:
        """Return why the board would refuse a task after the `waiting` ones, or ''."""
        if why := kind_of(task).objection(task):
            return why
        taken = [each.name for each in self.outcomes] + [each.name for each in waiting]
        if task.name in self.named or task.name in taken:
            return name_is_taken(task.name)
        if len(self.open) + len(waiting) >= OPEN:
            return f"{OPEN} tasks are open, which is the limit; cancel some, or wait until they are done"
        return ""

    def is_filed(self, name: str) -> bool:
        """Return whether a task of the world file has been submitted."""
        return _digest(name) in self._filed

    def add(self, index: int, task: StoredTask, from_file: bool = False, checked: int | None = None) -> str:
        """Add a task in the log entry `index`; return why it is refused, or ''. `checked` is as in `Submit`."""
        if from_file and len(self.open) < OPEN:
            if self.is_filed(task.name):
                return ""
            self._filed[_digest(task.name)] = None
            if len(self._filed) > FILED:
                del self._filed[next(iter(self._filed))]
        if why := self.objection(task):
            return why
        if checked is not None and self.ended - checked > KEPT:
            return STALE
        self.submitted += 1
        whole = Part(0, kind_of(task).extent(task))
        tick = max(self.now, 1) if self.epoch else self.now  # 0 stands for an unknown time, which has no deadline
        entry = OpenTask(self.submitted, task, [whole], self.ended, content=content_of(task), submitted=tick)
        self._list(entry)
        self.on_change(index, task.name, "submitted", None)
        self._emit("submitted", entry)
        return ""

    def cancel(self, index: int, name: str) -> str:
        """Cancel a task in the log entry `index`; return why that is refused, or ''."""
        if name not in self.named:
            return _not_open(name)
        self._index = index
        self._abandon(self.named[name], "cancelled", "")
        return ""

    def redirect(self, name: str, to: TaskStop) -> str:
        """Move the last stop of a task; return why that is refused, or ''."""
        entry, carrier = self.named.get(name), next((robot for robot, load in self.loads.items() if load == name), "")
        if entry is None and carrier:
            return f"task {name!r} has ended, and {carrier} has its load; give that robot a task that unloads"
        if entry is None or not entry.task.stops:
            return f"no open task with stops is named {name!r}; `swarm task list` shows them"
        *others, last = entry.task.stops
        entry.task = replace(entry.task, stops=(*others, replace(to, action=last.action, stay_ms=last.stay_ms)))
        entry.parts[0].attempts = 0
        self._emit("redirected", entry, entry.parts[0].robot, to.name)
        return ""

    def prioritise(self, name: str, priority: int) -> str:
        """Change the priority of a task; return why that is refused, or ''."""
        if (entry := self.named.get(name)) is None:
            return _not_open(name)
        if priority != entry.task.priority:
            entry.content = entry.content or content_of(entry.task)
            entry.task = replace(entry.task, priority=priority)
            self._emit("prioritised", entry, detail=str(priority))
        return ""

    # Leases

    def _update(self, update: Update) -> None:
        self.tick = update.proposed
        self.set_time(None if update.milestones is None else update.proposed)
        if update.load:
            self.loads[update.robot] = update.load
        elif update.load is not None:
            self.loads.pop(update.robot, None)
        self._note_losses(update)
        if update.robot in self.held:
            entry, part = self.held[update.robot]
            if update.token == part.token and update.proposed >= part.renewed:  # not one from before a restart
                self._renew_booking(part, update)
                self._advance(entry, part, update)
                if update.books and part.start < part.end and part.due and update.robot not in self.booked:
                    any(self._award(bid, update) for bid in update.bids)
        if update.robot and update.robot not in self.held:
            any(self._award(bid, update) for bid in update.bids)

    def _renew_booking(self, held: Part, update: Update) -> None:
        """Only a robot that has not finished its held part can give its next one back."""
        if update.robot not in self.booked:
            return
        entry, part = self.booked[update.robot]
        if not update.books and update.progress < held.end:
            self._free(entry, part, False, "it has given up its booking")
            return
        part.renewed = update.proposed
        part.place = update.place
        part.due = max(part.due, update.due)
        part.stranded = ""

    def _note_losses(self, update: Update) -> None:
        for entry in list(self.loss_sensitive.values()):
            kind_of(entry.task).note_losses(entry, update)
            if not entry.parts:
                self._finish(entry, update.robot)

    def _advance(self, entry: OpenTask, part: Part, update: Update) -> None:
        for each in update.milestones or ():
            tick = update.proposed - each.age
            self._record(StoredEvent(tick, each.kind, entry.task.name, update.robot, each.stop, each.detail))
        kind_of(entry.task).note_update(entry, part, update)
        if update.progress > part.start:
            part.start = update.progress
            part.attempts = 0
            part.failed_on = ()
        part.is_booked = False
        part.retries = update.retries
        if update.phase == "failed":
            part.failed_on += (update.robot,)
        part.renewed = update.proposed
        part.place = update.place
        part.due = update.due
        part.stranded = part.stranded if update.phase == "stranded" else ""
        part.cost = min(part.cost, update.cost) if update.phase == "approaching" else 0
        if part.start >= part.end:
            self._remove(entry, part)
        elif update.phase == "stranded":
            self._strand(entry, part, update.why or "it is blocked")
        elif update.phase == "blocked" and part.attempts + 1 >= ATTEMPTS:
            entry.why = f"{ATTEMPTS} attempts made no progress; {update.robot}: {update.why}"
            self._remove(entry, part)
        elif update.phase in ("blocked", "releasing", "failed"):
            self._free(entry, part, update.phase == "blocked", update.why or _RETURNED[update.phase])

    def _award(self, bid: Bid, update: Update) -> bool:
        """Give a robot the part that it bids for, if that is free, the end of another's, or worth a change of hands."""
        entry = self.open.get(bid.task)
        parts = [] if entry is None else entry.parts
        part = next((each for each in parts if each.start <= bid.start < each.end), None)
        if entry is None or part is None or part.due:
            return False
        if part.robot and update.robot in self.held:  # only a free part can be booked
            return False
        won = kind_of(entry.task).won_by(bid, entry, part)
        if won is None:
            return False
        start, end = won
        if start == part.start and part.robot:
            self._take_back(part)
            self._emit("handed_over", entry, part.robot, f"{update.robot} is nearer")
        self._token += 1
        taken = Part(start, end, update.robot, self._token, update.proposed, update.place, bid.cost)
        if update.robot in self.held:
            taken = replace(taken, cost=0, due=update.due, is_loaded=LOAD in entry.task.handling(start), is_booked=True)
        taken.attempts = part.attempts
        taken.retries = part.retries
        taken.failed_on = part.failed_on
        rest = Part(end, part.end, retries=part.retries, taken_by=part.taken_by)
        at = entry.parts.index(part)
        part.end = start
        entry.parts[at : at + 1] = [each for each in (part, taken, rest) if each.start < each.end]
        self._hand_out(entry, taken)
        entry.assigned = entry.assigned or self.now
        self._emit("assigned", entry, update.robot)
        return True

    def _expire(self, expiry: Expire) -> None:
        for entry, part in list(self.held.values()):
            if (part.token, part.renewed) != (expiry.token, expiry.renewed):
                continue
            part.place = expiry.place or part.place
            if kind_of(entry.task).outlasts_lease(part):
                self._strand(entry, part, "it is overdue" if part.due else "it does not answer")
                if part.robot in self.booked:
                    self._strand(*self.booked[part.robot], part.stranded)
            else:
                self._free(entry, part, False, "it does not answer")

    def _strand(self, entry: OpenTask, part: Part, why: str) -> None:
        is_new = not part.stranded
        part.stranded = why
        if is_new:
            self.on_change(self._index, entry.task.name, "stranded", None)
            self._emit("stranded", entry, part.robot, why)

    def _free(self, entry: OpenTask, part: Part, was_blocked: bool, why: str) -> None:
        self._emit("handed_over", entry, part.robot, why)
        self._take_back(part)
        free = Part(part.start, part.end, attempts=part.attempts + was_blocked)
        entry.parts[entry.parts.index(part)] = replace(free, retries=part.retries, failed_on=part.failed_on)

    # Endings

    def _remove(self, entry: OpenTask, part: Part) -> None:
        self._take_back(part)
        entry.parts.remove(part)
        if not entry.parts:
            self._finish(entry, part.robot)
            details = self.details[entry.number]
            self.details[entry.number] = replace(details, served=min(details.served, part.start))

    def _finish(self, entry: OpenTask, robot: str) -> None:
        """End a task of which no work is left."""
        ending, why = kind_of(entry.task).conclusion(entry)
        self._end(entry, ending, robot, None, why)

    def _abandon(self, entry: OpenTask, ending: Ending, why: str, is_empty: bool = False) -> None:
        """End a task early, and record where its load is."""
        carrier = next((part for part in entry.parts if part.is_loaded), None)
        if carrier is None or is_empty:
            self._end(entry, ending, "", None, why)
        else:
            warning = f"{carrier.robot} may still have the load"
            why = f"{why}; {warning}" if why else warning
            self._end(entry, ending, carrier.robot, carrier.place, why)

    def _end(self, entry: OpenTask, ending: Ending, robot: str, place: Place | None, why: str = "") -> None:
        for part in entry.parts:
            self._take_back(part)
        del self.open[entry.number], self.named[entry.task.name]
        self.loss_sensitive.pop(entry.number, None)
        outcome = TaskOutcome(
            entry.number,
            entry.task.name,
            ending,
            robot,
            place,
            why,
            ending == "done" and place is None and bool(entry.gaps),
        )
        self.outcomes = [*self.outcomes, outcome][-KEPT:]
        self.details[entry.number] = entry.details(self.now)
        if len(self.details) > KEPT:
            del self.details[next(iter(self.details))]
        self.counts[ending] += 1
        self.on_change(self._index, outcome.name, ending, outcome)
        self._emit(ending, entry, robot, why)
        if self.epoch:
            self.on_ending(entry, ending)

    def snapshot(self) -> bytes:
        entries, filed = list(self.open.values()), list(self._filed)
        state = _BoardState(self.submitted, self._token, self.counts, entries, self.outcomes, filed, self.tick)
        history = self.epoch, self.first_recorded, self.events, self.now
        return msgspec.msgpack.encode(replace(state, loads=self.loads, history=history, details=self.details))

    def restore(self, state: bytes) -> None:
        self._take(_state_decoder.decode(state))
