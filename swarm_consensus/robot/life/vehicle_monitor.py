"""What a vehicle's driver reports, as the life cycle and the shield need it."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.life.life_cycle import ON_GROUND, LifeCycle
from swarm_consensus.robot.messages import Fix, LifeState, TickInput
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.safety.ground import ground_at
from swarm_consensus.safety.reasons import Hold, Reason

_GROUND: Final = 0.3  # m above its resting height, below which a vehicle that does not follow commands is on the ground
_BLIND_S: Final = 2.0  # time without odometry after which the driver's last report is distrusted
_GRAIN: Final = 0.1  # m, to which a growing bound is rounded up


class VehicleMonitor:
    """Derives from the driver's reports whether the vehicle follows commands, and the bound on its position error."""

    def __init__(self, config: AgentConfig, life: LifeCycle) -> None:
        self._config = config
        self._life = life
        self._flies: bool = config.vehicle.dims == 3
        self.state: LifeState | None = None  # None: no driver has reported, or the robot is not a drone
        self.hold: Hold | None = None  # why the vehicle does not follow commands
        self.is_lost = False  # the vehicle has no position fix
        self.horizontal = 0.0  # m, position error beyond its localisation_m
        self.vertical = 0.0
        self._drift = 0.0  # m, bound on the drift since the fix was lost
        self._located = 0  # tick of the last odometry
        self._has_obeyed = False

    def observe(self, tick_input: TickInput, pose: VehiclePose | None) -> None:
        """Update from one tick's input."""
        report, away = tick_input.vehicle, tick_input.away
        if pose is not None:
            self._located = tick_input.tick
        if report is None and not away and self.state is None:
            self.hold = None
            self._has_obeyed = True
            return
        state = self._guess(away, pose) if report is None else report.state
        self._has_obeyed = self._has_obeyed or state is LifeState.IN_SWARM
        if state is LifeState.IN_SWARM and tick_input.tick - self._located > _BLIND_S * self._config.rate:
            state = LifeState.FAILSAFE  # the driver may have died, and the autopilot may land at any time
        fix = Fix.GOOD if report is None else report.fix
        reason = Reason.VEHICLE if fix is Fix.GOOD else Reason.GNSS
        self.hold = Hold(reason, away) if away else None
        if report is not None and report.state is not LifeState.IN_SWARM and not away:
            self.hold = Hold(reason, f"the vehicle's state is {report.state.value}")
        self._life.note_driver(away or state.value, report is not None and report.cancels)
        self.state = state if self._flies else None
        self.is_lost = fix is Fix.LOST
        if fix is Fix.GOOD and state is not LifeState.BOOTING and pose is not None:
            self._drift = 0.0
        elif self.is_lost and self._flies and state not in ON_GROUND:
            self._drift += max(self._config.drift, self._config.vehicle.speed) * self._config.period
        if report is not None:
            horizontal, vertical = self._config.vehicle.localisation
            self.horizontal = max(report.horizontal - horizontal, 0.0) + math.ceil(self._drift / _GRAIN) * _GRAIN
            self.vertical = max(report.vertical - vertical, 0.0)

    def _guess(self, away: str, pose: VehiclePose | None) -> LifeState:
        """Return the state of a vehicle whose driver reports only whether it follows commands."""
        life = self._life
        if not away:
            return LifeState.IN_SWARM
        if pose is None:
            return LifeState.BOOTING
        x, y, z = pose.position
        if z - ground_at(self._config.terrain, x, y) < self._config.vehicle.height + _GROUND:
            return LifeState.READY
        if life.released:
            return LifeState.LANDING
        rises = self.state in (LifeState.READY, LifeState.TAKING_OFF) and life.motors == "armed"
        return LifeState.TAKING_OFF if rises or not self._has_obeyed else LifeState.FAILSAFE
