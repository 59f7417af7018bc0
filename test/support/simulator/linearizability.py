"""Linearizability checker: the Wing and Gong search with Lowe's memoisation.

A history of concurrent operations is linearizable if each operation can be assigned an instant between its call and its
return, such that sequential execution in that order gives the recorded replies. The search visits calls and returns in
time order. It tentatively applies any operation that has been called, and backtracks when it reaches the return of an
operation that it has not applied. Each pair (applied operations, state) is explored once.

References
----------
J. Wing, C. Gong, "Testing and verifying concurrent objects", J. Parallel Distrib. Comput. 17, 1993.
G. Lowe, "Testing for linearizability", Concurrency Comput. Pract. Exp. 29, 2017.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

FOR_EVER = 2**62  # return time of an operation without a reply, which may take effect at any time or never


@dataclass(slots=True)
class Operation:
    """One client operation, with its call and return times."""

    client: int
    key: int
    amount: int | None  # increment; None for a read
    called: int
    returned: int = FOR_EVER
    answer: int | None = None


class _Event:
    """A call or return in a doubly linked list that supports removal and reinsertion."""

    __slots__ = ("bit", "next", "operation", "previous", "returning")

    def __init__(self, operation: Operation | None, bit: int = 0) -> None:
        self.operation = operation
        self.bit = bit
        self.previous: _Event = self
        self.next: _Event | None = None
        self.returning: _Event | None = None  # for a call, the matching return

    def take_out(self) -> None:
        self.previous.next = self.next
        if self.next:
            self.next.previous = self.previous

    def put_back(self) -> None:
        self.previous.next = self
        if self.next:
            self.next.previous = self


def counter(state: int, operation: Operation) -> int | None:
    """Return a counter's state after an operation, or None if the recorded reply is inconsistent."""
    after = state + (operation.amount or 0)
    return after if operation.answer is None or operation.answer == after else None


def is_linearizable(
    history: Sequence[Operation], step: Callable[[int, Operation], int | None] = counter, start: int = 0
) -> bool:
    """Return whether the history of one object is linearizable.

    An operation without a reply may take effect at any time after its call, including after all other operations.
    """
    head = _listed(history)
    state, done = start, 0
    tried: set[tuple[int, int]] = set()
    chosen: list[tuple[_Event, int]] = []
    event = head.next
    while head.next:
        if event is not None and event.returning is not None and event.operation is not None:
            after = step(state, event.operation)
            if after is not None and (done | event.bit, after) not in tried:
                tried.add((done | event.bit, after))
                chosen.append((event, state))
                state, done = after, done | event.bit
                event.take_out()
                event.returning.take_out()
                event = head.next
            else:
                event = event.next
            continue
        if not chosen:
            return False
        event, state = chosen.pop()
        done &= ~event.bit
        if event.returning is not None:
            event.returning.put_back()
        event.put_back()
        event = event.next
    return True


def _listed(history: Sequence[Operation]) -> _Event:
    """Return the head of the event list, sorted by time, with calls before simultaneous returns."""
    dated = []
    for number, operation in enumerate(history):
        call, back = _Event(operation, 1 << number), _Event(None)
        call.returning = back
        dated += [(operation.called, 0, number, call), (operation.returned, 1, number, back)]
    head = last = _Event(None)
    for *_, event in sorted(dated, key=lambda each: each[:3]):
        last.next, event.previous = event, last
        last = event
    return head


def faulty_keys(history: Iterable[Operation]) -> list[int]:
    """Return the keys whose operations are not linearizable; keys are independent (Herlihy and Wing's locality)."""
    by_key: dict[int, list[Operation]] = defaultdict(list)
    for operation in history:
        by_key[operation.key].append(operation)
    return [key for key, operations in sorted(by_key.items()) if not is_linearizable(operations)]
