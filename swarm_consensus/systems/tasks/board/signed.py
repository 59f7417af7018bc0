"""Tasks where there are operators: submissions and cancellations are signed orders, and events go to the journal."""

from __future__ import annotations

from collections.abc import Callable, Iterable

from swarm_consensus.systems.operators.commands import Commands
from swarm_consensus.systems.operators.orders import AROUND, SPARE
from swarm_consensus.systems.operators.roles import Order
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.board.history import TaskHistory
from swarm_consensus.systems.tasks.model.parts import TaskOutcome
from swarm_consensus.systems.tasks.model.task import NAME, StoredTask, pack_task, pack_tasks, read_tasks
from swarm_consensus.systems.tasks.model.texts import at, printable

OVERHEAD = AROUND + SPARE + 130  # bytes of a log entry besides the task; 130 are key, number, action and signature


def submission(*tasks: StoredTask) -> Order:
    """The log takes all of the tasks, or none."""
    return Order("task", pack_tasks(tasks))


def redirection(moved: StoredTask) -> Order:
    """`moved` has the name of the task, and its new last stop."""
    return Order("redirect", pack_task(moved))


def prioritisation(changed: StoredTask) -> Order:
    """`changed` has the name of the task, and its new priority."""
    return Order("prioritise", pack_task(changed))


def cancellation(name: str) -> Order:
    return Order("cancel", name.encode(errors="replace")[: 4 * NAME])


def name_in(order: Order) -> str:
    """Return the names of the tasks that an order concerns; '' if it is malformed."""
    if order.action == "cancel":
        return order.data.decode(errors="replace")[:NAME]
    return ", ".join([task.name for task in read_tasks(order.data)])


def title_of(order: Order) -> str:
    """Return what the ruling on an order calls it."""
    return f"{order.action} {printable(name_in(order))}"


def _first(reasons: Iterable[str]) -> str:
    return next(filter(None, reasons), "")


class SignedTasks:
    """Makes itself the `OrderDelegate` of `commands`. `objection` returns why a task is impossible, or ''.

    Without a `history`, it only replays a log. `prepare` is as in `OrderDelegate`, for one task.
    """

    def __init__(
        self,
        commands: Commands,
        board: TaskBoard,
        objection: Callable[[StoredTask], str],
        history: TaskHistory | None = None,
        prepare: Callable[[StoredTask], bool] = lambda _: True,
    ) -> None:
        self._history = history
        self._commands = commands
        self._board = board
        self._objection = objection
        self._prepare = prepare
        self._is_ordered = False  # an order is being carried out, and its ruling will be journalled
        commands.delegate = self
        board.on_change = self._journal

    def prepare(self, order: Order) -> bool:
        return order.action != "task" or all(map(self._prepare, read_tasks(order.data)))

    def objection(self, order: Order) -> str:
        tasks, history = [] if order.action in ("cancel", "prioritise") else read_tasks(order.data), self._history
        taken = _first(history.objection(task.name) for task in tasks) if history and order.action == "task" else ""
        return taken or _first(map(self._objection, tasks))

    def checked(self, order: Order) -> int | None:
        return self._history.checked if self._history and order.action == "task" else 0

    def title(self, order: Order) -> str:
        return title_of(order)

    def carry_out(self, index: int, order: Order, tick: int, checked: int | None) -> str:
        self._is_ordered = True
        tasks = read_tasks(order.data)
        self._board.set_time(None if checked is None else tick)
        if order.action == "cancel":
            why = self._board.cancel(index, name_in(order))
        elif not tasks or (order.action == "redirect" and [len(each.stops) for each in tasks] != [1]):
            why = "the task cannot be read"
        elif order.action == "prioritise":
            why = (
                self._board.prioritise(tasks[0].name, tasks[0].priority)
                if len(tasks) == 1
                else "it names several tasks"
            )
        elif order.action == "redirect":
            why = self._board.redirect(tasks[0].name, tasks[0].stops[0])
        else:
            why = _first(self._board.objection(task, tasks[:count]) for count, task in enumerate(tasks))
            why = why or _first(self._board.add(index, task, checked=checked) for task in tasks)
        self._is_ordered = False
        return why

    def _journal(self, index: int, name: str, event: str, outcome: TaskOutcome | None) -> None:
        robot, place, why = "", None, "from the world file"
        if outcome is not None:
            robot, place, why = outcome.robot, outcome.place, outcome.why
            event = "found" if event == "done" and place is not None else event
        elif event == "stranded":
            part = self._board.named[name].parts[0]
            robot, place, why = part.robot, part.place, part.stranded
        if not self._is_ordered or place is not None:
            why = "; ".join(filter(None, [printable(why), place and at(place)]))
            self._commands.record(index, self._board.tick, robot, f"{event} {name}", why)
