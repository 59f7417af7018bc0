"""Wind gusts, and the displacement that they cause in a flying body."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from swarm_consensus.safety.vehicle import VehicleModel
    from swarm_consensus.scenario import Gust
    from swarm_consensus.utilities.arrays import Vector

HOLD: Final = 1.0  # 1/s, maximum position-hold gain: ArduCopter's default
QUICKEST: Final = 0.15  # s, minimum time constant of the velocity loop


class Wind:
    """The gusts of a scenario."""

    def __init__(self, gusts: Sequence[Gust]) -> None:
        self._gusts = [(gust.from_s, gust.until_s, [*gust.push_m_s2, 0.0]) for gust in gusts]
        self.blows = bool(gusts)  # whether the scenario has any gust

    def push(self, time: float) -> Vector:
        """Return the total acceleration from all gusts at a time, m/s^2."""
        x = y = z = 0.0
        for begin, end, push in self._gusts:
            if begin <= time < end:
                x, y, z = x + push[0], y + push[1], z + push[2]
        return x, y, z


class GustDisplacement:
    """Displacement s of a body from its commanded path: s'' = push - k (s' + h s).

    The velocity loop is of first order, and 1 / k is the vehicle's lag. An outer loop with gain h holds the position,
    so the body drifts during a gust and then returns. `step` is the physics step, s.
    """

    def __init__(self, model: VehicleModel, step: float) -> None:
        self.velocity: Vector = (0.0, 0.0, 0.0)
        self._offset: Vector = (0.0, 0.0, 0.0)
        self._gain = velocity_gain(model)
        self._hold = position_gain(self._gain)
        self._step = step

    def advance(self, push: Vector) -> Vector:
        """Advance one step under a wind acceleration, m/s^2, and return the displacement in that step, m."""
        step, gain, hold = self._step, self._gain, self._hold
        px, py, pz = push
        vx, vy, vz = self.velocity
        sx, sy, sz = self._offset
        vx += step * (px - gain * (vx + hold * sx))
        vy += step * (py - gain * (vy + hold * sy))
        vz += step * (pz - gain * (vz + hold * sz))
        self.velocity = (vx, vy, vz)
        x, y, z = step * vx, step * vy, step * vz
        self._offset = (sx + x, sy + y, sz + z)
        return x, y, z


def velocity_gain(model: VehicleModel) -> float:
    """Return the gain of the autopilot's velocity loop, 1/s."""
    return 1.0 / max(model.lag, QUICKEST)


def position_gain(velocity: float) -> float:
    """Return the position-hold gain, 1/s, that does not overshoot with the given velocity gain."""
    return min(HOLD, velocity / 4.0)
