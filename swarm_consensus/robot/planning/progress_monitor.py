"""Tells whether a robot that follows its mission has arrived, waits or is blocked."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.motion.behaviour import PreferredVelocity
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.intents import Intent
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.utilities.arrays import Vector, norm, spatial

BLOCKED_S: Final = 4.0  # s for which a robot wants to move without progress before it reports that
_STEP: Final = 0.3  # m of progress; for a slow robot, one second of travel
_IDLE: Final = 0.05  # share of the speed limit below which a robot does not want to move


class ProgressMonitor:
    def __init__(self, config: AgentConfig, planner: PathPlanner) -> None:
        speed: float = config.roster[config.index].speed
        self._config = config
        self._planner = planner
        self._period: float = config.period
        self._step = min(_STEP, speed)
        self._idle_speed = _IDLE * speed
        turning: float = math.pi / config.vehicle.yaw_rate if config.vehicle.dims == 2 else 0.0  # s, on the spot
        self._patience: float = BLOCKED_S + 2.0 * config.vehicle.lag + turning
        self._watch = ProgressWatch(self._step)
        self._wanted: Vector = (0.0, 0.0, 0.0)  # m, integral of the preferred velocity since the last progress
        self._limit: Limit | None = None  # the constraint that was last active since then
        self._obstruction: Limit | None = None
        self._arrived = False
        self._unreachable = ""
        self._waits_for: int | None = None
        self._queues_behind: int | None = None  # the robot behind which this one stands in a queue

    def update(
        self,
        preferred: PreferredVelocity,
        here: Vector,
        active: tuple[Limit, ...],
        winner: Intent,
        obstruction: Limit | None = None,
    ) -> None:
        """Update with this tick's preferred velocity, setpoint, active constraints and winning intent.

        An `obstruction` keeps a rover's body from a commanded motion. A refused turn leaves no trace in the rest.
        """
        self._obstruction = obstruction
        self._arrived = bool(preferred.arrived) if winner.has_arrived is None else winner.has_arrived
        self._waits_for = preferred.waits_for
        self._queues_behind = winner.queues_behind if self._arrived else None
        self._unreachable = preferred.unreachable
        u, v, w = spatial(preferred.velocity)
        if self._arrived or (self._waits_for is None and obstruction is None and norm(u, v, w) < self._idle_speed):
            self._watch.restart()
        if self._watch.move(here):
            self._wanted = (0.0, 0.0, 0.0)
            self._limit = None
        elif self._waits_for is None:
            x, y, z = self._wanted
            period = self._period
            self._wanted = (x + period * u, y + period * v, z + period * w)
            self._watch.elapse(period)
            if active:
                self._limit = _foremost(active)

    @property
    def waits(self) -> bool:
        """Whether the robot gives right of way."""
        return self._waits_for is not None

    @property
    def awaited_zone(self) -> str:
        """The zone for whose lease, door or reopening the robot waits, or ''."""
        zones = self._planner.zones
        return "" if zones is None else zones.awaited

    def report(self) -> tuple[Reason, str]:
        """Return the status keys ``reason`` and ``detail``."""
        if self.awaited_zone:
            return Reason.WAITING, f"zone {self.awaited_zone}"
        if self._waits_for is not None and 0 <= self._waits_for < len(self._config.roster):
            return Reason.WAITING, self._config.roster[self._waits_for].name
        if self._queues_behind is not None:
            return Reason.WAITING, self._config.roster[self._queues_behind].name
        if self._arrived:
            return Reason.UNREACHABLE if self._unreachable else Reason.ARRIVED, self._unreachable
        x, y, z = self._wanted
        limit = self._limit or self._obstruction
        is_trying = self._obstruction is not None or norm(x, y, z) > 2.0 * self._step
        if is_trying and self._watch.idle >= self._patience:
            return Reason.BLOCKED, "" if limit is None else blocker((limit,), self._config.names)
        return Reason.NONE, ""


def blocker(active: tuple[Limit, ...], names: tuple[str, ...]) -> str:
    """Name what blocks a robot: "rover_2", "link rover_2" or "obstacle 1"; '' without active constraints."""
    if not active:
        return ""
    limit = _foremost(active)
    return names[limit.robot] if limit.kind == "near" and limit.robot is not None else limit.text(names)


def _foremost(active: tuple[Limit, ...]) -> Limit:
    """Prefer a constraint of another robot, since the path planner leads along walls. A speed limit blocks nobody."""
    for limit in active:
        if limit.robot is not None:
            return limit
    return next((limit for limit in active if limit.kind != "speed"), active[0])
