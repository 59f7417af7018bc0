"""A stand-in for Nav2's controller server and docking server, without ROS.

It copies what Nav2 1.3.13 (Jazzy) does with Regulated Pure Pursuit, a simple progress checker and a simple dock.
``test/dds/test_nav2_servers.py`` makes the same requests of the real servers and of this stand-in.
"""

from __future__ import annotations

import math
from collections import deque

import numpy as np
from follower import PurePursuit, Twist, path_through

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.controller import ControllerAction
from swarm_consensus.robot.messages import ControllerReport, ExternalInput, VelocityCommand
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.rovers.nav2.results import result_of

SUCCEEDED = None  # otherwise an outcome is an error code
_PROGRESS_M, _PROGRESS_S = 0.5, 10.0
_GOAL_M = 0.25
_DOCKING_SPEED, _DOCKED_M, _STAGING_M, _DOCKING_S = 0.15, 0.05, 0.7, 30.0


class Run:
    """One goal. `step` takes the pose and the time, and returns the command. At its end it sets `outcome`."""

    has_ended = False
    outcome = SUCCEEDED

    def end(self, outcome):
        self.has_ended, self.outcome = True, outcome
        return Twist()


class Following(Run):
    """A new path does not restart the progress checker. A speed limit replaces the speed, even if it is higher."""

    def __init__(self, speed, yaw_rate):
        self.speed, self.yaw_rate, self.limit = speed, yaw_rate, 0.0
        self.path = np.zeros((0, 2))
        self._mark = None

    def step(self, x, y, heading, time):
        if not len(self.path):
            return self.end(103)
        if math.dist((x, y), self.path[-1]) < _GOAL_M:
            return self.end(SUCCEEDED)
        if self._mark is None or math.dist((x, y), self._mark[:2]) > _PROGRESS_M:
            self._mark = x, y, time
        if time - self._mark[2] > _PROGRESS_S:
            return self.end(105)
        pursuit = PurePursuit(self.path, self.limit or self.speed, self.yaw_rate, lookahead=0.6, tolerance=0.0)
        command, self.path = pursuit.command(x, y, heading), pursuit.path
        return command


class Straight(Run):
    """Drives onto a pose along its axis. `way` is 1 for the direction of that `axis`, and `gear` is -1 to reverse."""

    def __init__(self, x, y, axis, way, gear):
        self._goal, self._course, self._gear = complex(x, y), axis + math.pi * (way < 0), gear
        self._began = None

    def step(self, x, y, heading, time):
        self._began = time if self._began is None else self._began
        offset = (self._goal - complex(x, y)) * complex(math.cos(self._course), -math.sin(self._course))
        if abs(offset) < _DOCKED_M:
            return self.end(SUCCEEDED)
        if time - self._began > _DOCKING_S:
            return self.end(905)
        facing = self._course + math.atan2(offset.imag, 0.25) + math.pi * (self._gear < 0)
        return Twist(
            self._gear * _DOCKING_SPEED, 0.0, min(max(1.5 * math.remainder(facing - heading, math.tau), -0.75), 0.75)
        )


def docking(x, y, axis, backwards=False):
    return Straight(x, y, axis, 1, -1 if backwards else 1)


def undocking(x, y, heading, backwards=False):
    """The staging pose lies behind wherever the robot is."""
    axis = heading + math.pi * backwards
    staging = x - _STAGING_M * math.cos(axis), y - _STAGING_M * math.sin(axis)
    return Straight(*staging, axis, -1, 1 if backwards else -1)


class Failing(Run):
    def __init__(self, code):
        self._code = code

    def step(self, *_):
        return self.end(self._code)


class ControlledAgent(Agent):
    """A rover that the stand-in drives, at three quarters of its limits. Goals and commands take one tick each."""

    unavailable = ""

    def __init__(self, *arguments, **named):
        super().__init__(*arguments, **named)
        self.goal = self.run = None
        self.time = 0.0
        self._reports = deque([ControllerReport()])

    def tick(self, tick_input, *, report=True):
        if self.config.dims == 3 or self.config.is_computer:
            return super().tick(tick_input, report=report)
        self.time = tick_input.tick / self.config.rate
        tick_input.external = tick_input.external or ExternalInput()
        tick_input.external.controller = self._reports.popleft()
        odometry = tick_input.odometry
        pose = None if odometry is None else (*odometry.position[:2].tolist(), heading_of(odometry.orientation))
        self._reports.append(self._step(pose))
        output = super().tick(tick_input, report=report)
        goal = self.parts.intents.controller.goal
        if goal is not self.goal:
            self.goal, self.run = goal, goal and pose and self.begin(goal, pose)
        return output

    def begin(self, goal, pose):
        if goal.action is ControllerAction.FOLLOW:
            speed, yaw_rate = self.config.roster[self.config.index].speed, self.config.vehicle.yaw_rate
            goes_on = isinstance(self.run, Following)
            run = self.run if goes_on else Following(0.75 * speed, 0.75 * yaw_rate)
            run.path = path_through(goal.path)
            return run
        corridor = goal.place.corridor
        if goal.action is ControllerAction.DOCK:
            return docking(corridor.x, corridor.y, corridor.heading, corridor.backwards)
        return undocking(*pose, corridor.backwards)

    def command(self, pose):
        return self.run.step(*pose, self.time)

    def _step(self, pose):
        run = self.run
        if run is None or pose is None or self.unavailable:
            return ControllerReport(unavailable=self.unavailable)
        run.limit = self.parts.intents.controller.speed_limit
        forward, _, turn = self.command(pose)
        self.run = None if run.has_ended else run
        result = result_of(self.goal, run.outcome) if run.has_ended else None
        return ControllerReport(VelocityCommand(np.array((forward, 0.0, 0.0)), turn), result)
