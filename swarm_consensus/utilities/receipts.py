"""How the core learns that a write is durable, without waiting for the disk.

A storage method returns a `Receipt`. Whatever promises that the data survives a crash, such as a vote or an
acknowledgement, must stay in the robot until `is_durable` holds for it.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeAlias

Receipt: TypeAlias = Callable[[], bool] | None
"""Returns whether a write has become durable, and never blocks. None: it was durable when the method returned."""


def is_durable(receipt: Receipt) -> bool:
    return receipt is None or receipt()
