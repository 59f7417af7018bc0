"""Long computations that can pause between ticks.

`Work` is a generator that yields the cost of each step and returns its result. Whoever runs it decides how many steps a
tick can afford, and in which unit they are counted.
"""

from __future__ import annotations

from collections.abc import Callable, Generator
from itertools import accumulate
from typing import Generic, TypeAlias, TypeVar

_Result = TypeVar("_Result")
Work: TypeAlias = Generator[int, None, _Result]


def at_once(work: Work[_Result]) -> _Result:
    """Do all steps, without a budget."""
    while True:
        try:
            next(work)
        except StopIteration as ended:
            result: _Result = ended.value
            return result


def advance(work: Work[None], allowance: float) -> bool:
    """Do steps until their costs reach `allowance`, and return whether the work has ended."""
    return all(spent < allowance for spent in accumulate(work))


class SharedWork(Generic[_Result]):
    """Work that the robots of one process do once. Each pays for all steps, as if it had been alone."""

    def __init__(self, begin: Callable[[], Work[_Result]]) -> None:
        self._begin = begin
        self._work = begin()
        self._costs: list[int] = []
        self._results: list[_Result] = []

    def steps(self) -> Work[_Result]:
        paid = 0
        while paid < len(self._costs) or self._step():
            if paid < len(self._costs):  # else the work has begun again, and is catching up
                yield self._costs[paid]
                paid += 1
        return self._results[0]

    def _step(self) -> bool:
        if not self._results:
            try:
                self._costs.append(next(self._work))
            except StopIteration as ended:
                self._results.append(ended.value)
            except BaseException:  # such as Ctrl-C, after which a cache still has this object
                self._work, self._costs = self._begin(), []
                raise
        return not self._results
