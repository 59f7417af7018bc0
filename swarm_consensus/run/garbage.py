"""Makes Python's garbage collector run less often during a simulation, which allocates many objects but few cycles.

With the default thresholds, it pauses some steps of a large fleet for several control periods.
"""

from __future__ import annotations

import gc
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Final

# The older generations are due sooner, so that abandoned simulations are freed about as soon as by default.
_THRESHOLDS: Final = (20_000, 3, 3)
_holders: Final[dict[object, tuple[int, int, int]]] = {}  # each with the thresholds from before the first of them


def hold_collection() -> Callable[[], None]:
    """Raise the thresholds until all callers have called the result. A user's higher ones, or zero, stay."""
    holder, present = object(), gc.get_threshold()
    _holders[holder] = next(iter([*_holders.values()]), present)
    if 0 < present[0] < _THRESHOLDS[0]:
        gc.set_threshold(*_THRESHOLDS)
    return partial(_release, holder)


def _release(holder: object) -> None:
    before = _holders.pop(holder, None)
    if before is not None and not _holders and gc.get_threshold() == _THRESHOLDS:
        gc.set_threshold(*before)


@contextmanager
def infrequent_collection() -> Iterator[None]:
    release = hold_collection()
    try:
        yield
    finally:
        release()
