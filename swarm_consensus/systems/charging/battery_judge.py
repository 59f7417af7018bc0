"""Evaluator for batteries: the lowest true charge of each robot, and which batteries ran empty."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

import numpy as np

from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.judge import Expectation, Judge, Tell
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord


class BatteryJudge(Judge):
    """Tracks the state of charge, and reports empty batteries through `tell`."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        self._expect, self._tell = scenario.expect, tell
        self._names = tuple(robot.name for robot in robots)
        self.charge = Column(len(robots))  # per tick: state of charge, (n,), 0 to 1
        self.dry: dict[str, float] = {}  # by robot: when its battery ran empty, s
        self.lowest = np.ones(len(robots))  # (n,), 0 to 1

    def look(self, record: TickRecord) -> None:
        if record.charge is None:
            return
        self.charge.append(record.charge)
        self.lowest = np.minimum(self.lowest, record.charge)
        found = [name for name, left in zip(self._names, record.charge, strict=True) if left <= 0.0]
        new = [name for name in found if name not in self.dry]
        self.dry |= dict.fromkeys(new, record.time)
        for name in new:
            self._tell(record.time, f"the battery of {name} is empty")

    def findings(self) -> Iterator[Expectation]:
        most = self._expect.run_dry
        if most is not None:
            low = int(self.lowest.argmin())
            first = "; ".join(f"{name} at {time:.2f} s" for name, time in self.dry.items())
            where = first or f"lowest charge {self.lowest[low]:.1%}, {self._names[low]}"
            yield Expectation("run_dry", f"at most {most}", str(len(self.dry)), len(self.dry) <= most, where)

    def metrics(self) -> dict[str, Any]:
        return {
            "lowest_charge": dict(zip(self._names, np.round(self.lowest, 4).tolist(), strict=True)),
            "run_dry": len(self.dry),
        }

    def series(self) -> dict[str, Column]:
        """Return ``charge`` for ``series.npz``: the state of charge, (t, n), 0 to 1."""
        return {"charge": self.charge}
