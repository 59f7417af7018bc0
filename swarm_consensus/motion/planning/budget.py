"""The limit on the work that one robot's path searches do in a tick.

Work is counted, never timed, so runs and replays are identical on every machine. A unit takes about 1 us of compiled
code at 2 GHz. A search calls `Budget.charge` before each step. If that raises `BudgetSpent`, the search keeps its
state, and the same call continues it in the next tick. A result that the robots of a process share is charged to each
of them, as if it had been alone.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, TypeVar

from swarm_consensus.utilities.work import Work

PER_TICK: Final = 5000  # units, for all searches together
_Result = TypeVar("_Result")


class BudgetSpent(Exception):  # noqa: N818 - not an error
    """The search has to wait for the next tick."""


class Budget:
    """The units `spent` in this tick. They exceed the `limit` by at most one step; the default is no limit."""

    def __init__(self, limit: int = 2**58) -> None:
        self.limit = limit
        self.spent = 0

    @property
    def has_share(self) -> bool:
        """Whether a search for the robot's own path may go on. The rest is for right of way, which comes later."""
        return 5 * self.spent < 3 * self.limit

    @property
    def is_spent(self) -> bool:
        return self.spent >= self.limit

    def charge(self, units: int) -> None:
        """Pay for the next step, or raise `BudgetSpent`."""
        if self.is_spent:
            raise BudgetSpent
        self.spent += units


def resume(work: Work[None], budget: Budget) -> bool:
    """Do this tick's steps, and return whether the work has ended. One is always done, so that it cannot starve."""
    for cost in work:
        budget.spent += cost
        if not budget.has_share:
            return False
    return True


def finish(search: Callable[[], _Result]) -> Work[_Result]:
    """Call `search` until it returns, and pause whenever the budget is spent. The search has paid for its own steps."""
    while True:
        try:
            return search()
        except BudgetSpent:
            pass
        yield 0
