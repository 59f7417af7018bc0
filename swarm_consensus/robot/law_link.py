"""What a motion law learns from the same law on other robots. The extension in `swarm_consensus.laws` implements it."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

import numpy as np
from mypy_extensions import mypyc_attr

from swarm_consensus.motion.control import CheckedControl
from swarm_consensus.utilities.arrays import Array


@mypyc_attr(allow_interpreted_subclasses=True)
class LawLink:
    """The link of a robot without the extension: no mission has begun, and nothing is heard."""

    def time(self) -> float | None:
        """Return the mission time, s; None before the mission begins."""
        return None

    def headings(self, robots: Sequence[int]) -> Array:
        """Return the latest heading of each robot, (k,) rad; NaN if none was heard."""
        return np.full(len(robots), np.nan)

    def shared(self) -> dict[str, Array]:
        """Return `Situation.shared`."""
        return {}

    def accept(self, control: CheckedControl) -> None:
        """Take the values that the law shares and logs, or raise `PluginError`."""


NO_LINK: Final = LawLink()
