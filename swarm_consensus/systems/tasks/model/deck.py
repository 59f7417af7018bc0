"""What a robot remembers of its work, whatever becomes of the task: its load, its running action and its faults.

An action is on disk before it is requested. From then on the robot stands until the executor has answered, or an
operator has overridden it. A restart aborts the action, so that an executor that has lost its keys does not repeat it.
"""

from __future__ import annotations

import msgspec
from msgspec.structs import replace

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import try_decode
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.disk import Disk
from swarm_consensus.systems.tasks.model.actions import ActionResult, TaskAction
from swarm_consensus.systems.tasks.model.commands import shortened
from swarm_consensus.systems.tasks.model.task import LOAD, UNLOAD, handling_of
from swarm_consensus.utilities.receipts import Receipt, is_durable

FILE = "deck"
VERSION = 2  # of that file; version 1 lacks `is_load_assumed` and `finished`
STRIKES = 3  # tasks in a row whose action fails first on one robot, after which it leaves service
MISSES = 3  # pictures in a row that are not confirmed, after which the camera counts as broken
NO_PICTURES = f"its camera has missed {MISSES} pictures in a row"  # why such a robot has left service
_LOADED_AFTER = {LOAD: True, UNLOAD: False}
ABORT_S = 10.0  # without an answer to an abort, after which an operator may override it
ERROR_S = 2.0  # for which the status has the error of an action; nodes send it twice a second
UNKNOWN = "(unknown)"  # the load of a robot whose file cannot be read


class DeckState(msgspec.Struct, frozen=True):
    version: int = VERSION
    is_blank: bool = True  # the disk is new, so the log must tell whether the robot is loaded
    load: str = ""  # the task whose load is, or may be, on board
    loaded_at: int = -1  # tick
    action: TaskAction | None = None  # requested, and not answered
    served: tuple[int, int, int] = (0, 0, 0)  # task number, token and progress after the last action
    strikes: int = 0
    withdrawn: str = ""  # why it is out of service
    withdrawn_at: int = -1  # tick
    home: tuple[float, float, float] | None = None  # m, where it stood before it left for work
    is_load_assumed: bool = (
        False  # only the name of a successful action implies the load; the executor has not stated it
    )
    finished: tuple[int, int] = (0, 0)  # number and token of the last task that it has left for a booked one


_decoder = msgspec.msgpack.Decoder(DeckState)


class Deck:
    """Call `begin` in each tick.

    Attributes
    ----------
    failure
        The last action and its result, if that was an error that the execution has yet to take.
    """

    def __init__(self, disk: Disk, rate: int) -> None:
        self._disk = disk
        self._patience = round(ABORT_S * rate)  # ticks
        stored = disk.load(FILE)
        state = DeckState() if stored is None else try_decode(_decoder, stored)
        self._is_damaged = state is None or not 1 <= state.version <= VERSION
        self.state = DeckState() if state is None or self._is_damaged else replace(state, version=VERSION)
        self.failure: tuple[TaskAction, ActionResult] | None = None
        self._error = "", 0  # of the last action that has failed, and the tick up to which it is shown
        self._error_ticks = round(ERROR_S * rate)
        self._receipt: Receipt = None
        self._is_saved = True
        self._tick = -1
        self._aborted_at = -1  # tick
        self._interrupted = ""  # the key of an action that was running before the restart

    def begin(self, tick: int, orders: ActiveOrders) -> None:
        """Start a tick, and obey the operators' last `empty` and `reinstate`."""
        is_first = self._tick < 0
        self._tick = tick
        if is_first and self._is_damaged:
            self._change(is_blank=False, load=UNKNOWN, loaded_at=tick)
        if is_first and self.state.action is not None:
            self.inquire(self.state.action)
        state, action = self.state, self.state.action
        # An earlier `reinstate` was meant for something else, such as a suspension.
        overdue_at = self._aborted_at + self._patience
        if action is not None and action.abort and orders.service.reinstated.covers(action.task, overdue_at):
            self._end_unknown(action, "an operator has overridden it")
        if state.load and action is None and orders.service.emptied.covers(state.load, state.loaded_at):
            self._change(load="")
        if state.withdrawn and orders.service.reinstated.tick > state.withdrawn_at:
            self._change(withdrawn="", strikes=0)
        if not self._is_saved:
            self._change()

    def adopt(self, load: str) -> None:
        """Take the log's word for what is on board."""
        self.state = replace(self.state, is_blank=False)
        if load:
            self._change(load=load, loaded_at=self._tick, is_load_assumed=False)

    @property
    def request(self) -> TaskAction | None:
        """The running action, once it is on disk."""
        action = self.state.action
        return action if action is not None and (action.abort or self._is_durable) else None

    @property
    def _is_durable(self) -> bool:
        return self._is_saved and is_durable(self._receipt)

    @property
    def is_overdue(self) -> bool:
        """Whether the executor has long failed to answer an abort."""
        action = self.state.action
        return action is not None and action.abort and self._tick > self._aborted_at + self._patience

    @property
    def recent_error(self) -> str:
        text, until = self._error
        return text if self._tick <= until else ""

    def start(self, action: TaskAction) -> None:
        self._change(action=action)

    def inquire(self, action: TaskAction) -> None:
        """Abort an action that may have been running before the restart, and learn its effect from the answer."""
        self._interrupted = action.key
        self._change(action=action)
        self.abort()

    def abort(self) -> None:
        """Ask the executor to end the running action, if there is one."""
        action = self.state.action
        if action is not None and not action.abort:
            self.state = replace(self.state, action=replace(action, abort=True))
            self._aborted_at = self._tick

    def finish(self, result: ActionResult) -> None:
        """Take the result of the running action; that of any other is ignored."""
        action = self.state.action
        if action is None or action.key != result.key:
            return
        wanted = _LOADED_AFTER.get(handling_of(action.action))
        if wanted is None:
            self._end(action, result, not result.error, bool(self.state.load))
        elif result.loaded is None and result.error and action.key == self._interrupted:
            self._end_unknown(action, "the robot has restarted, and the executor does not say whether it is loaded")
        elif result.loaded is None:
            self._end(action, result, not result.error, bool(self.state.load) if result.error else wanted)
        else:  # an executor that has lost its keys answers an abort with an error, although the load has moved
            has_moved = action.abort and result.loaded != bool(self.state.load)
            is_done = result.loaded == wanted and (has_moved or not result.error)
            self._end(action, replace(result, error=result.error or "the load has not moved"), is_done, result.loaded)

    def _end_unknown(self, action: TaskAction, why: str) -> None:
        """End an action without knowing its effect. The robot then counts as loaded if it can be."""
        may_be_loaded = bool(self.state.load) or handling_of(action.action) == LOAD
        self._end(action, ActionResult(action.key, action.token, why, "task"), False, may_be_loaded)

    def _end(self, action: TaskAction, result: ActionResult, is_done: bool, is_loaded: bool) -> None:
        state = self.state
        self.failure = None if is_done else (action, result)
        if not is_done:
            text = f"{action.action!r} of {action.task} has failed: {shortened(result.error)}"
            self._error = text, self._tick + self._error_ticks
        was_assumed = state.is_load_assumed if state.load else is_done
        is_assumed = was_assumed if result.loaded is None else not result.loaded
        self._change(
            action=None,
            load=(state.load or action.task) if is_loaded else "",
            loaded_at=self._tick if is_loaded and not state.load else state.loaded_at,
            is_load_assumed=is_loaded and is_assumed,
            served=(action.number, action.token, action.stop + 1) if is_done else state.served,
        )

    def drop_assumed_load(self, task: str) -> None:
        """Note that a task has ended as written, and implies no load."""
        if self.state.load == task and self.state.is_load_assumed:
            self._change(load="", is_load_assumed=False)

    def strike(self, why: str) -> None:
        """Count a failure that may be this robot's."""
        self._change(strikes=self.state.strikes + 1)
        if self.state.strikes >= STRIKES:
            self.withdraw(f"{STRIKES} tasks in a row have failed, the last because {why}")

    def acquit(self) -> None:
        """Note that the robot has completed a task."""
        if self.state.strikes:
            self._change(strikes=0)

    def note_finished(self, number: int, token: int) -> None:
        """Remember that a task is done, before an action of the next one replaces `served`."""
        self._change(finished=(number, token))

    def withdraw(self, why: str) -> None:
        """Leave service until an operator reinstates the robot."""
        self._change(withdrawn=why, withdrawn_at=self._tick)

    def keep_home(self, home: tuple[float, float, float] | None) -> None:
        if home != self.state.home:
            self._change(home=home)

    def forget_tasks(self) -> None:
        """Switch to another log, whose numbers and tokens begin again."""
        self.abort()
        self._change(served=(0, 0, 0), finished=(0, 0))

    def _change(self, **fields: object) -> None:
        self.state = replace(self.state, **fields)
        try:
            self._receipt = self._disk.save(FILE, msgspec.msgpack.encode(self.state))
            self._is_saved = True
        except StorageError:  # no action begins until a later attempt succeeds
            self._is_saved = False
