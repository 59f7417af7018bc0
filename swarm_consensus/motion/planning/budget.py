"""The limit on the work that one robot's path searches do in a tick.

Work is counted, never timed, so runs and replays are identical on every machine. A unit takes about 1 us of compiled
code at 2 GHz. A long computation is `Work`, which yields the cost of each step; a short query within a step adds its
own cost to `Budget.spent`. A result that the robots of a process share is charged to each, as if it had been alone.
"""

from __future__ import annotations

from typing import Final, TypeVar

from swarm_consensus.utilities.work import Work

PER_TICK: Final = 5000  # units, for all searches together
_Result = TypeVar("_Result")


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

    def pay(self, work: Work[None]) -> None:
        """Do all steps in this tick, whatever they cost."""
        for cost in work:
            self.spent += cost

    def waiting(self) -> Work[None]:
        """Pause until a tick has budget left."""
        while self.is_spent:
            yield 0

    def paced(self, work: Work[_Result]) -> Work[_Result]:
        """Do and pay for the steps of some work, and yield only when the budget is spent: once per tick."""
        while True:
            if self.is_spent:
                yield from self.waiting()
            try:
                cost = next(work)
            except StopIteration as ended:
                result: _Result = ended.value
                return result
            self.spent += cost


def resume(work: Work[None], budget: Budget) -> bool:
    """Do this tick's steps, and return whether the work has ended. One is always done, so that it cannot starve."""
    for cost in work:
        budget.spent += cost
        if not budget.has_share:
            return False
    return True
