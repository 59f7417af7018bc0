"""A rover's way into and out of the approach corridor of a station."""

from __future__ import annotations

import math
from typing import Final

import numpy as np
from msgspec.structs import replace

from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.controller import ControllerState
from swarm_consensus.robot.destination import Destination
from swarm_consensus.robot.messages import STOP, VelocityCommand
from swarm_consensus.robot.plugins.component import Override
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.rovers.positioning import Positioning, UnicycleSteering, commanded
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.rules.rovers.corridor import SPEED
from swarm_consensus.safety.settings.corridor import HALF_WIDTH, MOUTH, ApproachCorridor
from swarm_consensus.utilities.arrays import Array

_LINED_UP: Final = 0.05  # m from the entrance, at which a rover turns into the corridor
_FACING: Final = 0.25  # rad from its direction, at which it asks to enter
_ROLLING: Final = 0.9  # rad from its course, up to which it turns without a stop
_BEYOND: Final = (0.015, 0.04)  # m by which it aims beyond the pose, so that it gets there soon; by its tolerance
_STUCK_S: Final = 2.0  # without progress, after which it is as far in as it can get
_SMOOTHING_S: Final = 0.3  # time constant of the position along the corridor
_HANDOVER: Final = 0.08  # m beyond the entrance, at which a user's docking controller takes over
_LOOKAHEAD: Final = 0.15  # m, least distance over which a lateral error is corrected
_TIME_CONSTANTS: Final = 3.0  # look-ahead distances in a corridor, after which 5 % of that error remain


class Docking:
    """From near the entrance to rest at the pose. A rover that misses its tolerance tries again."""

    def __init__(
        self, config: AgentConfig, destination: Destination, corridor: ApproachCorridor, controller: ControllerState
    ) -> None:
        self._config = config
        self._controller = controller
        self._is_controlled = destination.is_controlled and (controller.is_used or config.takeover > 0)
        self._destination = destination
        self._corridor = corridor
        self._within = min(destination.within, HALF_WIDTH)
        self._steering = UnicycleSteering(config)
        self._watch = ProgressWatch(0.005)
        self._stopping: Positioning | None = None  # at the end
        self._is_lined_up = False
        self._backs_out = False
        self._turned = math.pi if corridor.backwards else 0.0  # rad, from the way in to its heading
        self._must_look = corridor.backwards and not _sees_behind(config)  # at the floor over which it will reverse
        self._ahead = -math.inf  # m beyond the pose, smoothed
        self.remaining = math.inf  # m
        self.awaits_controller = False

    @property
    def is_done(self) -> bool:
        return self._stopping is not None and self._stopping.is_done

    def note_correction(self) -> None:
        if self._stopping is not None:
            self._stopping.note_correction()

    def step(self, pose: VehiclePose, setpoint: Array, is_inside: bool, is_tied: bool) -> Override:
        """Advance by one tick, and return how to move. `is_inside`: the shield has admitted it to the corridor.

        A rover that `is_tied` by a link or an old state keeps pulling: another attempt would end at the same place.
        """
        corridor = self._corridor
        stopping = self._stopping
        # An external controller may back out for another attempt.
        handover = -MOUTH if self.awaits_controller and self._controller.is_used else _HANDOVER
        self.awaits_controller = False
        ahead, left = corridor.coordinates(pose.position[0], pose.position[1])
        self.remaining = math.hypot(ahead, left)
        if not is_inside:
            self._stopping = None
            self._backs_out = False
            return self._line_up(pose, ahead + corridor.length, left)
        if is_tied:
            self._watch.restart()
        if self._backs_out:
            return leaving(self._config, corridor, pose)
        if self._is_controlled and stopping is None and ahead > handover - corridor.length:
            return replace(self._await_controller(pose, ahead), corridor=corridor)
        if stopping is None:
            return replace(self._drive_in(pose, ahead), corridor=corridor)
        was_done = stopping.is_done
        override = stopping.step(pose, setpoint, np.array((corridor.x, corridor.y)))
        if stopping.is_done and not was_done and not self._is_controlled:
            self._check(*corridor.coordinates(*stopping.rest.position[:2].tolist()))
        return replace(override, corridor=corridor)

    def _check(self, ahead: float, left: float) -> None:
        """Try again if the rover has come to rest outside its tolerance, `ahead` and `left` of the pose, m."""
        if math.hypot(ahead, left) > self._within:
            self._stopping = None
            self._backs_out = abs(left) > 0.7 * self._within or ahead > 0.0 or self._watch.idle > _STUCK_S
            self._is_lined_up = False

    def _line_up(self, pose: VehiclePose, ahead: float, left: float) -> Override:
        """Drive to the entrance and face the corridor. The rover is `ahead` and `left` of the entrance, m."""
        corridor = self._corridor
        tolerance = _LINED_UP * (2.0 if self._is_lined_up else 1.0)
        self._is_lined_up = abs(left) < tolerance and -tolerance - MOUTH < ahead < tolerance + _LINED_UP
        self._watch.restart()
        if not self._is_lined_up:
            return commanded(self._to_entrance(pose, ahead, left), pose.heading)
        turned = 0.0 if self._must_look else self._turned
        angle = _course_error(self._config, corridor, pose, 1.0, turned)
        distance = MOUTH - ahead if ahead < 0.0 and not self._must_look else 0.0
        override = commanded(self._steering.command(-distance if turned else distance, angle, SPEED), pose.heading)
        off = math.remainder(corridor.heading + turned - pose.heading, math.tau)
        is_facing = min(abs(off), abs(angle)) < _FACING
        if self._must_look:
            self._must_look = not is_facing
            return override
        return replace(override, corridor=corridor) if is_facing else override

    def _to_entrance(self, pose: VehiclePose, ahead: float, left: float) -> VelocityCommand:
        """A rover that runs in beside the axis steers onto it while there is room, instead of stopping to turn."""
        corridor = self._corridor
        angle = math.remainder(corridor.heading - math.atan2(left, _LOOKAHEAD) - pose.heading, math.tau)
        if corridor.backwards or abs(angle) > _ROLLING or abs(left) > _LINED_UP + 0.5 * (_LINED_UP - ahead):
            return self._steering.towards(pose, corridor.point(-corridor.length))
        forward = SPEED * (1.0 - abs(angle) / _ROLLING)
        return VelocityCommand(np.array((forward, 0.0, 0.0)), self._steering.command(0.0, angle, 0.0).yaw_rate)

    def _await_controller(self, pose: VehiclePose, ahead: float) -> Override:
        """Stand until the docking controller has finished.

        An external controller says so, and its commands replace this one. Those of a user's program take precedence,
        so that program is silent whenever this runs.
        """
        controller = self._controller
        is_near = ahead > -docked_within(self._config, self._destination)
        is_docked = controller.docked is self._destination if controller.is_used else is_near
        if is_docked:
            self._stopping = Positioning(self._config, math.inf, None, math.inf, is_close=True)
        self.awaits_controller = self._stopping is None
        name = self._destination.name
        cause = Hold(Reason.NO_INPUT, f"waiting for the docking controller at {name}", name)
        return replace(commanded(STOP, pose.heading), cause=cause if self.awaits_controller else None)

    def _drive_in(self, pose: VehiclePose, ahead: float) -> Override:
        vehicle = self._config.vehicle
        angle = _course_error(self._config, self._corridor, pose, 1.0, self._turned)
        self._watch.elapse(self._config.period)
        self._watch.approach(abs(angle) - ahead)
        ahead = self._smoothed(pose, ahead)
        coasting = math.hypot(*pose.velocity) * (vehicle.lag + self._config.period)
        if ahead + coasting > 0.0 or self._watch.idle > _STUCK_S:
            heading = self._corridor.docked_heading
            self._stopping = Positioning(self._config, math.inf, heading, self._destination.within_angle, is_close=True)
        beyond = min(max(0.8 * self._within, _BEYOND[0]), _BEYOND[1])
        distance = beyond - ahead - coasting
        return commanded(self._steering.command(-distance if self._turned else distance, angle, SPEED), pose.heading)

    def _smoothed(self, pose: VehiclePose, ahead: float) -> float:
        """Filter the position along the corridor, m. One noisy sample beyond the pose would end the drive."""
        heading = self._corridor.heading
        period = self._config.period
        predicted = self._ahead + period * (pose.velocity[0] * math.cos(heading) + pose.velocity[1] * math.sin(heading))
        if abs(ahead - predicted) < _LINED_UP:
            self._ahead = predicted + min(period / _SMOOTHING_S, 1.0) * (ahead - predicted)
        else:  # the first sample, or a jump of the localisation
            self._ahead = ahead
        return self._ahead


def docked_within(config: AgentConfig, place: Destination) -> float:
    """Return the distance from a place's pose within which a docking controller may leave a rover, m."""
    assert place.corridor is not None
    return min(HALF_WIDTH + config.vehicle.localisation[0], 0.5 * place.corridor.length)


def leaving(config: AgentConfig, corridor: ApproachCorridor, pose: VehiclePose) -> Override:
    """Return how a rover leaves a corridor: as it came, but a disc that cannot see behind itself turns round."""
    steering = UnicycleSteering(config)
    must_turn = config.vehicle.footprint is None and not _sees_behind(config)
    reverses = not (corridor.backwards or must_turn)
    angle = _course_error(config, corridor, pose, -1.0, 0.0 if reverses else math.pi)
    distance = corridor.coordinates(pose.position[0], pose.position[1])[0] + corridor.length + 2.0 * MOUTH
    command: VelocityCommand = steering.command(-distance if reverses else distance, angle, SPEED)
    return commanded(command, pose.heading)


def _sees_behind(config: AgentConfig) -> bool:
    """Return whether a rover may reverse over floor that it has not looked at. One without scanners trusts its map."""
    return not config.vehicle.scanners or config.vehicle.sees_around


def _course_error(
    config: AgentConfig, corridor: ApproachCorridor, pose: VehiclePose, way: float, turned: float
) -> float:
    """Return the turn that leads to the centre line, rad, on the `way` in (1) or out (-1), `turned` by an angle."""
    _, left = corridor.coordinates(pose.position[0], pose.position[1])
    damped = 2.0 * SPEED / UnicycleSteering(config).gain  # for a damping ratio of 0.7
    # With less than half its length, a rectangle swings its leading end across the line, into a station beside it.
    length, _ = config.vehicle.footprint or (0.0, 0.0)
    lookahead = max(damped, min(0.5 * length, corridor.length / _TIME_CONSTANTS), _LOOKAHEAD)
    return math.remainder(corridor.heading + turned - way * math.atan2(left, lookahead) - pose.heading, math.tau)
