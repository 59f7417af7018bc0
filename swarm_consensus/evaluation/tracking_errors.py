"""Checks that each vehicle stays within its tracking error bound of the segment from `tail` to the setpoint.

The localisation error bound is allowed in addition. All distance guarantees rest on this assumption. Failed robots are
exempt, and so are disarmed ones, which may be carried.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.judge import Judge, Tell
from swarm_consensus.robot.messages import LifeState, Status
from swarm_consensus.safety.trail import distance_to_segment
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord

ROUND_OFF = 1e-6  # m


class TrackingErrorJudge(Judge):
    """Compares true positions at the end of each control period with the segments that the robots reported.

    `floor` is the lowest flight altitude, m. A multirotor below it has landed or fallen, and only its horizontal
    position counts. `tell` receives each robot's first violation.
    """

    def __init__(self, robots: Sequence[PlacedRobot], floor: float, tell: Tell) -> None:
        self._robots, self._floor, self._tell = robots, floor, tell
        self._statuses: tuple[Status | None, ...] = ()  # for the coming period
        self._most: dict[str, float] = {}  # m, each robot's largest excess over its bound

    def look(self, record: TickRecord) -> None:
        """Keep the statuses for the coming period; over a real transport only some ticks have them."""
        alive = record.alive.tolist()
        self._statuses = tuple(status if lives else None for status, lives in zip(record.status, alive, strict=True))

    def observe(self, path: Array, time: float) -> None:
        """Check the true positions of a period, (s, n, 3) m."""
        for robot, status, body in zip(self._robots, self._statuses, path[-1], strict=False):
            if status is None or status.tail is None or status.armed == "disarmed":
                continue
            if status.state is LifeState.BOOTING:  # it has no position yet
                continue
            dims = 2 if body[2] < self._floor else robot.model.dims
            off = distance_to_segment(body[:dims], status.tail[:dims], status.reference[:dims])
            beyond = off - robot.model.reach - robot.model.uncertainty
            if beyond > ROUND_OFF:
                if robot.name not in self._most:
                    why = "" if status.mode == "moving" else f" ({status.mode})"
                    self._tell(time, f"{robot.name} exceeds its tracking error bound{why}")
                self._most[robot.name] = max(beyond, self._most.get(robot.name, 0.0))

    def metrics(self) -> dict[str, Any]:
        """Return the number of robots that exceeded their bound, and the largest excess."""
        return {"strayed": {"robots": len(self._most), "most_m": round(max(self._most.values(), default=0.0), 6)}}
