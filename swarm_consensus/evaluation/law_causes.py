"""Why a motion law's commands were changed."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.judge import Judge
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.models import lands
from swarm_consensus.scenario.placement import PlacedRobot, separation
from swarm_consensus.simulation.record import TickRecord

CAUSE = "law_cause/"  # the names of the series begin with this
_CLEAR = 1.5  # separations in altitude, beyond which only their columns can have kept two robots apart


class CauseJudge(Judge):
    """Records the causes that each `LawStep` names."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self._robots = robots
        self._index = {f"near {robot.name}": row for row, robot in enumerate(robots)}  # by the label of its constraint
        self._has_columns = not scenario.control.stacked_flight and any(lands(robot.model) for robot in robots)
        self._ticks = 0
        self._nobody = np.zeros(len(robots), dtype=bool)
        self._columns: dict[str, Column] = {}
        self._commands = 0  # of all robots
        self._changed: Counter[str] = Counter()  # commands, by cause
        self._notes: dict[str, str] = {}  # the first of each kind

    def look(self, record: TickRecord) -> None:
        count = len(self._robots)
        rows: dict[str, NDArray[np.bool_]] = {}
        for robot, status in enumerate(record.status):
            if status is None or status.law is None:
                continue
            self._commands += 1
            for cause in status.law.causes:
                if cause not in rows:
                    rows[cause] = np.zeros(count, dtype=bool)
                rows[cause][robot] = True
                self._changed[cause] += 1
                if cause not in self._notes and (cause == "yaw_rate_limit" or self._has_columns):
                    self._explain(cause, robot, record)
        for cause in rows.keys() - self._columns.keys():
            self._columns[cause] = Column(count, dtype=bool)
            self._columns[cause].extend([self._nobody] * self._ticks)
        for cause, column in self._columns.items():
            column.append(rows.get(cause, self._nobody))
        self._ticks += 1

    def _explain(self, cause: str, robot: int, record: TickRecord) -> None:
        """Keep a note on a cause whose repair a user would not guess."""
        status, own = record.status[robot], self._robots[robot]
        if status is None or status.law is None:
            return
        if cause == "yaw_rate_limit":
            self._notes[cause] = (
                f"your law's yaw rate was limited, first that of {own.name} at {record.time:.2f} s: a {own.vehicle} "
                f"cannot follow {status.law.yaw_rate:.3g} rad/s; lower the gain of the heading"
            )
        elif cause == "near":
            altitudes = record.truth.position[:, 2]
            for row in [self._index[label] for label in status.active if label in self._index]:
                other, apart = self._robots[row], abs(altitudes[robot] - altitudes[row])
                if (lands(own.model) or lands(other.model)) and apart > _CLEAR * separation(own.model, other.model):
                    self._notes[cause] = (
                        f"{own.name} was kept out of the column of {other.name} at {record.time:.2f} s, although their "
                        f"altitudes differed by {apart:.1f} m; to let drones fly above other robots, and land on them "
                        "after a failure, set control.stacked_flight to true"
                    )

    def series(self) -> dict[str, Column]:
        return {f"{CAUSE}{cause}": self._columns[cause] for cause in sorted(self._columns)}

    def metrics(self) -> dict[str, Any]:
        shares = {cause: round(count / self._commands, 6) for cause, count in sorted(self._changed.items())}
        return {"law_changed_share": shares} if self._commands else {}

    def notes(self) -> Iterator[str]:
        return iter(self._notes.values())
