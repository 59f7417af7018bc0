"""Steps of the pose that the vehicle cannot have made, and that no localiser's correction explains."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.robot.tracking.odometry_checks import DEADMAN_S
from swarm_consensus.robot.tracking.witness import PoseWitness
from swarm_consensus.safety.shield import Shield
from swarm_consensus.safety.trail import off_by
from swarm_consensus.safety.vehicle import RESERVE
from swarm_consensus.utilities.arrays import Vector, norm

_TURN: Final = 0.25 * math.pi  # rad; the tracking controller steers a smaller error of the heading out


def wrapped(angle: float) -> float:
    """Return the same direction as an angle from -pi to pi, rad."""
    return (angle + math.pi) % math.tau - math.pi


class PoseJumps:
    """Doubts a pose after a jump, until it returns, its `witness` confirms it, or `believe_pose` is called.

    A jump of the position is doubted if it could lead to another robot's pose, if it ends inside another robot, or if
    it ends exactly at the origin, which a restarted base and a motion-capture system that has lost the body report.

    Attributes
    ----------
    has_jumped
        The position has made such a jump, and the vehicle has not been near its setpoint since.
    """

    def __init__(self, config: AgentConfig, shield: Shield) -> None:
        vehicle = config.vehicle
        self._config = config
        self._shield = shield
        self.witness = PoseWitness()
        self._period: float = config.period
        self._reach: float = vehicle.reach
        self._yaw_rate: float = vehicle.yaw_rate
        self._farthest: float = max(2.0 * (vehicle.radius + vehicle.reach), 2.0 * vehicle.uncertainty)  # m
        self._decay: float = math.exp(-config.period / (vehicle.lag + vehicle.silence + DEADMAN_S))  # per tick
        self._last: VehiclePose | None = None
        self._tick = 0
        self._turning = 0.0  # rad/s, bound on the yaw rate by the recent commands
        self._could_turn = 0.0  # rad, since the last change of the heading
        self._turned = 0.0  # rad, sum of the jumps of the heading that are in doubt
        self._doubts_position = False
        self._position_text = ""  # describes the last jump of the position
        self.since = 0  # tick of the last jump
        self.has_jumped = False

    @property
    def is_in_doubt(self) -> bool:
        return self._doubts_position or self._turned != 0.0

    @property
    def description(self) -> str:
        """The jump for which the pose `is_in_doubt`."""
        return self._position_text if self._doubts_position else f"its heading jumped by {abs(self._turned):.1f} rad"

    def believe_pose(self) -> None:
        """End the doubt about the present position and heading."""
        self._doubts_position = False
        self._turned = 0.0

    def note_placement(self) -> None:
        """Forget a jump of the position, because the setpoint was put at the vehicle."""
        self._doubts_position = False
        self.has_jumped = False

    def note_turn(self, yaw_rate: float) -> None:
        """Note this tick's command, rad/s."""
        self._turning = max(abs(yaw_rate), self._decay * self._turning)

    def update(self, tick: int, pose: VehiclePose | None, away: float, follows: bool) -> None:
        """Check a pose that is `away` m from where the vehicle should be. If it `follows` commands, so is its size."""
        turning = self._turning if follows else self._yaw_rate
        self._could_turn += RESERVE * turning * max(tick - self._tick, 1) * self._period
        self._tick = tick
        last = self._last
        if pose is None:
            return
        self._last = pose
        if last is not None:
            self._check_heading(wrapped(pose.heading - last.heading), follows)
            self._check_position(pose.position, last.position, away, follows)
        if self.is_in_doubt and self.witness.confirms(self.since):
            self.believe_pose()

    def _check_heading(self, turned: float, follows: bool) -> None:
        if abs(turned) > _TURN + self._could_turn:
            total = wrapped(self._turned + turned)
            self._turned = total if abs(total) > _TURN else 0.0
            self.since = self._tick
        if turned or not follows:  # a frozen heading catches up with all turns at once
            self._could_turn = 0.0

    def _check_position(self, position: Vector, last: Vector, away: float, follows: bool) -> None:
        step = norm(position[0] - last[0], position[1] - last[1], position[2] - last[2])
        if away > self._reach and step > self._reach:
            place = self._impossible(position)
            if place or (follows and min(step, away + self._reach) > self._farthest):
                self._doubts_position = True
                self._position_text = f"odometry jumped by {step:.1f} m{place}"
                self.since = self._tick
                self.has_jumped = True
                return
        has_returned = self.has_jumped and away <= 0.5 * self._farthest
        if has_returned and not (self._doubts_position and self._impossible(position)):
            self._doubts_position = False
            self.has_jumped = False

    def _impossible(self, position: Vector) -> str:
        """Return where a position is, if the vehicle cannot have jumped there; else ''."""
        x, y, z = position
        if x == 0.0 and y == 0.0:
            return " to the origin"
        config, peers = self._config, self._shield.peers
        for robot in peers.placed:
            other, peer = peers.places.span(robot).other, config.roster[robot]
            level = z if config.vehicle.dims == 3 or peer.flies else other.z  # a rover's altitude is not used
            apart = off_by((x, y, level), (other.u, other.v, other.w), (other.x, other.y, other.z))
            if apart < config.vehicle.inner_radius + peer.radius and robot not in peers.lost:
                return f" to where {peer.name} is"
        return ""
