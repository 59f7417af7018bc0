"""Turns a vehicle to face a direction while its tracking controller holds the position."""

from __future__ import annotations

from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.robot.tracking.pose_jumps import wrapped
from swarm_consensus.safety.vehicle import VehicleModel


class YawControl:
    """Call `turn`, `face` or `spin` after the shield's step, and `applied` on the command, in the same tick."""

    def __init__(self, model: VehicleModel, period: float) -> None:
        self._gain: float = min(model.gain, 1.0 / (period + model.silence))
        self.fastest: float = 0.5 * model.yaw_rate  # rad/s, of a multirotor that may move meanwhile
        self._yaw_rate: float | None = None  # rad/s, in this tick

    def turn(self, angle: float, fastest: float) -> None:
        """Turn by an angle, rad, at no more than a yaw rate, rad/s."""
        self._yaw_rate = min(max(self._gain * angle, -fastest), fastest)

    def face(self, direction: float, heading: float) -> None:
        """Turn a multirotor towards a direction, rad, unless it has been told to `turn` in this tick."""
        if self._yaw_rate is None:
            self.turn(wrapped(direction - heading), self.fastest)

    def spin(self, yaw_rate: float) -> None:
        """Turn a multirotor at up to `fastest`, rad/s, unless it has been told to `turn` in this tick."""
        if self._yaw_rate is None:
            self._yaw_rate = min(max(yaw_rate, -self.fastest), self.fastest)

    def applied(self, command: VelocityCommand) -> VelocityCommand:
        """Return the command with the yaw rate of this tick, if one was chosen."""
        yaw_rate = self._yaw_rate
        self._yaw_rate = None
        return command if yaw_rate is None else VelocityCommand(command.linear, yaw_rate)
