"""The true velocities and headings of the robots, and the commands that their vehicles got."""

from __future__ import annotations

import numpy as np

from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.judge import Judge
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

_AT_ONCE = 256  # ticks whose headings are computed together


class BodyJudge(Judge):
    """Records `count` robots."""

    def __init__(self, count: int) -> None:
        self._velocity = Column(count, 3, dtype=np.float32)
        self._command = Column(count, 4, dtype=np.float32)
        self._heading = Column(count, dtype=np.float32)
        self._orientations: list[Array] = []  # of the ticks that `_heading` lacks

    def look(self, record: TickRecord) -> None:
        self._velocity.append(record.truth.velocity.astype(np.float32))
        self._command.append(record.command.astype(np.float32))
        self._orientations.append(record.truth.orientation)
        if len(self._orientations) >= _AT_ONCE:
            self._add_headings()

    def _add_headings(self) -> None:
        if self._orientations:
            x, y, z, w = np.moveaxis(np.array(self._orientations), -1, 0)
            self._heading.extend(np.arctan2(2.0 * (w * z + x * y), 1.0 - 2.0 * (y * y + z * z)))
            self._orientations = []

    def series(self) -> dict[str, Column]:
        self._add_headings()
        return {"velocity": self._velocity, "command": self._command, "heading": self._heading}
