"""Whether bodies with inertia are where their robots say: within reach of the segment between tail and reference.

The bound on the localisation error is allowed in addition.

All distances rest on that. Who is told to be elsewhere is not asked: the dead, and who is disarmed and may be carried.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.judge import Judge, Tell
from swarm_consensus.motion.safety.trail import beside_segment
from swarm_consensus.robot.state import Status
from swarm_consensus.robot.states import LifeState
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord

ROUND_OFF = 1e-6  # m


class TrackingErrorJudge(Judge):
    """Compares bodies at the end of each period with what their robots said of it.

    Parameters
    ----------
    robots
        The roster.
    floor
        Lowest altitude of multirotors, m: one below it was set down, or fell, and only its place in the plane counts.
    tell
        Takes what happened, and when, s.
    """

    def __init__(self, robots: Sequence[PlacedRobot], floor: float, tell: Tell) -> None:
        self._robots, self._floor, self._tell = robots, floor, tell
        self._told: tuple[Status | None, ...] = ()  # of the coming period
        self._most: dict[str, float] = {}  # m, by which each robot was at most farther off than its data say

    def look(self, record: TickRecord) -> None:
        """Take what robots say of the coming period; over the air only some ticks tell."""
        alive = record.alive.tolist()
        self._told = tuple(status if lives else None for status, lives in zip(record.status, alive, strict=True))

    def observe(self, path: Array, time: float) -> None:
        """Take the true positions of a period, (s, n, 3) m; tell who strays for the first time."""
        for robot, status, body in zip(self._robots, self._told, path[-1], strict=False):
            if status is None or status.tail is None or status.armed == "disarmed":
                continue
            if status.state is LifeState.BOOTING:  # it has no position yet
                continue
            dims = 2 if body[2] < self._floor else robot.model.dims
            off = beside_segment(body[:dims], status.tail[:dims], status.reference[:dims])
            beyond = off - robot.model.reach - robot.model.uncertainty
            if beyond > ROUND_OFF:
                if robot.name not in self._most:
                    why = "" if status.mode == "moving" else f" ({status.mode})"
                    self._tell(time, f"{robot.name} strays farther than its data say{why}")
                self._most[robot.name] = max(beyond, self._most.get(robot.name, 0.0))

    def metrics(self) -> dict[str, Any]:
        """Return how many strayed, and by how much at most."""
        return {"strayed": {"robots": len(self._most), "most_m": round(max(self._most.values(), default=0.0), 6)}}
