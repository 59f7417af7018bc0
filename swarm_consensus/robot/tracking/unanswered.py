"""The displacement that a vehicle was commanded, and that its pose has not shown."""

from __future__ import annotations

from typing import Final

from swarm_consensus.safety.shield import STILL
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Vector, dot, norm

FOLLOWS: Final = 0.25  # least share of the commanded motion that a vehicle must make
_CERTAIN: Final = 2.0  # weight of a command while the pose repeats exactly, or moves against it; noise does neither
_GRIP: Final = 5.0  # m/s^2, at which tyres slide: a rover that reverses rolls on at first, whatever its model says
_FROZEN_IN_FLIGHT: Final = 4.0  # unlike wheel odometry, the pose of a flying body never repeats


def lagged(velocity: Vector, command: Vector, lag: float, braking: float, period: float) -> Vector:
    """Return a vehicle's velocity after one period of a command, m/s, by its lag, s, and its braking, m/s^2."""
    (u, v, w), (x, y, z) = velocity, command
    share = period / (period + lag + norm(x - u, y - v, z - w) / braking)
    return u + share * (x - u), v + share * (y - v), w + share * (z - w)


class UnansweredDistance:
    """Adds up the commands of a multirotor, or those of one axis of a rover, and subtracts the response.

    Only the part of a command counts that the vehicle model has had time to execute. The pose passes a dead zone as
    wide as the tracking error bound, so noise is no response. A rover must move the way that it was commanded. Any
    motion of a multirotor counts, because wind may carry it against its commands.

    A position error of up to `uncertainty`, m, may drift against the motion. Commands therefore count in relation to
    the sum of both bounds, unless the pose is frozen.

    Attributes
    ----------
    response
        The last step of the pose beyond the dead zone, m; negative if a rover has moved against its commands.
    """

    def __init__(self, vehicle: VehicleModel, period: float, uncertainty: float = 0.0) -> None:
        self._period = period
        self._lag: float = vehicle.lag
        self._braking: float = vehicle.braking if vehicle.dims == 3 else min(vehicle.braking, _GRIP)
        self._flies: bool = vehicle.dims == 3
        self._zone: float = 0.5 * vehicle.tracking  # m, radius of the dead zone
        self._trust: float = vehicle.tracking / (vehicle.tracking + uncertainty)
        self._frozen: float = _FROZEN_IN_FLIGHT if self._flies else _CERTAIN
        self._model = STILL  # m/s, the predicted velocity
        self._slack = STILL  # m, from the middle of the dead zone to the pose
        self._owed = STILL  # m
        self.response = 0.0

    @property
    def distance(self) -> float:
        """The length of the unanswered displacement, m, with the weights of its parts."""
        return norm(self._owed[0], self._owed[1], self._owed[2])

    def forgive(self) -> None:
        """Begin again from zero, with the pose in the middle of the dead zone."""
        self._owed = STILL
        self._slack = STILL

    def catch_up(self, command: float, step: float, periods: int) -> None:
        """Take one axis of a rover after a late tick: the last command, m/s, and the step in so many periods, m.

        The vehicle has kept the command before that one meanwhile. If it went the other way, it must first stop.
        """
        if command * step < 0.0:
            self._model = (step / (periods * self._period), 0.0, 0.0)

    def add(self, command: Vector, step: Vector, is_frozen: bool, counts: bool = True) -> None:
        """Add one period's command, m/s, if it `counts`, and the step that the pose has made in that period, m."""
        self._model = lagged(self._model, command, self._lag, self._braking, self._period)
        due = command if dot(command, command) < dot(self._model, self._model) else self._model
        moved = self._beyond_noise(step)
        weight = self._frozen if is_frozen else self._trust
        if not self._flies and dot(moved, due) < 0.0:
            weight *= _CERTAIN
        time = weight * self._period if counts and dot(command, self._model) > 0.0 else 0.0
        x = self._owed[0] + time * due[0]
        y = self._owed[1] + time * due[1]
        z = self._owed[2] + time * due[2]
        owed = norm(x, y, z)
        if owed == 0.0:
            self._owed = STILL
            self.response = 0.0
            return
        self.response = norm(moved[0], moved[1], moved[2]) if self._flies else dot(moved, (x, y, z)) / owed
        left = max(1.0 - max(self.response, 0.0) / (FOLLOWS * owed), 0.0)
        self._owed = (left * x, left * y, left * z)

    def _beyond_noise(self, step: Vector) -> Vector:
        """Return how far a step of the pose drags the dead zone along, m."""
        x = self._slack[0] + step[0]
        y = self._slack[1] + step[1]
        z = self._slack[2] + step[2]
        kept = self._zone / max(norm(x, y, z), self._zone)
        self._slack = (kept * x, kept * y, kept * z)
        return (1.0 - kept) * x, (1.0 - kept) * y, (1.0 - kept) * z
