"""The states of a robot's work on tasks, and the transitions between them.

In each tick the worker takes three steps through `TRANSITIONS`: for what the log says, for what else claims the robot,
and for what its execution does. docs/specification/tasks.md has the same table in words.
"""

from __future__ import annotations

from collections.abc import Iterable
from enum import Enum


class WorkerState(Enum):
    IDLE = "It holds no part, and bids. After a while it parks, charges or lands."
    UNAVAILABLE = "It holds no part, and takes none: it must charge, or is out of service."
    PAUSED = "It holds no part, and takes none: it is halted, stopped, on the ground or under another order."
    WORKING = "It holds a part, and its execution moves it."
    AT_STOP = "It stays or acts at a stop, and finishes that before it charges."
    WAITING = "It holds a part, but stands until the log has recorded its absence, or it has a territory."
    INTERRUPTED = "It holds a part, but is paused. It gives the part back, unless it has a load."
    CALLED_AWAY = "It holds a part, but must charge or cannot go on. It gives the part back, unless it has a load."
    RELEASED = "It has given its part back. Another robot may hold that already, so it waits for the log."


class WorkerEvent(Enum):
    # The log
    AWARDED = "The log has given it a part."
    PART_ENDED = "The log has no part for it: the work is done, cancelled, given back or taken over."
    # What else claims the robot, in the order of precedence
    PAUSE = "It cannot follow its mission, or a stop or a higher source has overruled it for a while."
    LOW_BATTERY = "It must charge, and no action of its task is running."
    CANNOT_SERVE = "It is out of service or shut out from its work, and has neither a load nor a running action."
    GIVEN_BACK = "Its last report has given the part back."
    FREE = "Nothing else claims it."
    # The execution
    HELD = "Its work beyond the radio range must wait."
    STANDS = "It stays or acts at a stop."
    PROCEEDS = "It travels, surveys, or waits for its lease."


WITHOUT_PART = (WorkerState.IDLE, WorkerState.UNAVAILABLE, WorkerState.PAUSED)
AT_WORK = (WorkerState.WORKING, WorkerState.AT_STOP, WorkerState.WAITING)
OFF_WORK = (WorkerState.INTERRUPTED, WorkerState.CALLED_AWAY, WorkerState.RELEASED)
WITH_PART = (*AT_WORK, *OFF_WORK)

# In these states, this event leads to this state. An event without a row for the present state is ignored.
TRANSITIONS = (
    (WITHOUT_PART, WorkerEvent.AWARDED, WorkerState.WORKING),
    (WITH_PART, WorkerEvent.PART_ENDED, WorkerState.IDLE),
    # A robot without a part
    (WITHOUT_PART, WorkerEvent.PAUSE, WorkerState.PAUSED),
    (WITHOUT_PART, WorkerEvent.LOW_BATTERY, WorkerState.UNAVAILABLE),
    (WITHOUT_PART, WorkerEvent.CANNOT_SERVE, WorkerState.UNAVAILABLE),
    (WITHOUT_PART, WorkerEvent.FREE, WorkerState.IDLE),
    # A robot with a part
    (WITH_PART, WorkerEvent.PAUSE, WorkerState.INTERRUPTED),
    ((WorkerState.WORKING, WorkerState.WAITING, *OFF_WORK), WorkerEvent.LOW_BATTERY, WorkerState.CALLED_AWAY),
    (WITH_PART, WorkerEvent.CANNOT_SERVE, WorkerState.CALLED_AWAY),
    (WITH_PART, WorkerEvent.GIVEN_BACK, WorkerState.RELEASED),
    (OFF_WORK, WorkerEvent.FREE, WorkerState.WORKING),
    # A robot at work
    (AT_WORK, WorkerEvent.HELD, WorkerState.WAITING),
    (AT_WORK, WorkerEvent.STANDS, WorkerState.AT_STOP),
    (AT_WORK, WorkerEvent.PROCEEDS, WorkerState.WORKING),
)
_NEXT = {(state, event): target for states, event, target in TRANSITIONS for state in states}


def next_state(state: WorkerState, events: Iterable[WorkerEvent]) -> WorkerState:
    """Follow the first of some events that has a transition from a state. The later ones are not evaluated."""
    for event in events:
        if (target := _NEXT.get((state, event))) is not None:
            return target
    return state
