"""Runs a world in memory while a test plays the user's program on its robots."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

import numpy as np
import yaml

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import ExternalInput, Status, VelocityCommand
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse


def twist(forward=0.0, turn=0.0, left=0.0, up=0.0) -> ExternalInput:
    return ExternalInput(VelocityCommand(np.array([forward, left, up]), turn))


def world(vehicle="turtlebot", places=((0, 0), (0, 8), (0, -8)), duration=10, **keys):
    """Return a field of 24 m by 24 m with the robots r_1, r_2, ..., all in radio range of each other."""
    flies = vehicle in ("multirotor", "crazyflie", "copter_450")
    robots = [
        {"name": f"r_{number}", "vehicle": vehicle, "position_m": [*place, *[3] * flies]}
        for number, place in enumerate(places, 1)
    ]
    usual = {
        "file_version": 1,
        "name": "driven",
        "bounds_m": [[-12, -12], [12, 12]],
        "altitude_m": [0.5, 8],
        "radio": {"range_m": 50},
        "robots": robots,
        "mission": {"behaviour": "external"},
        "duration_s": duration,
        "expect": {"contacts": 0, "links_kept": True, "inside_fence": True},
    }
    return parse(yaml.safe_dump(usual | keys), "driven.yaml")


@dataclass
class Drive:
    """What one robot got and did, by tick. Velocities are forward, left, up and the yaw rate."""

    inputs: list = field(default_factory=list)  # NaN: none
    commands: list = field(default_factory=list)
    poses: list = field(default_factory=list)  # x, y, z and heading, from odometry
    statuses: list[Status] = field(default_factory=list)
    agent: Agent | None = None


def drive(scenario, program: Callable, seed=0, physics="kinematic"):
    """Call ``program(agent, time_s)`` for each robot's input in each tick; return the verdict and the `Drive`s."""
    drives = {}

    class Driven(Agent):
        def tick(self, tick_input, *, report=True):
            log = drives.setdefault(self.config.index, Drive())
            log.agent, odometry = self, tick_input.odometry
            given = tick_input.external = program(self, tick_input.tick / self.config.rate)
            output = super().tick(tick_input)
            log.inputs.append(_numbers(given.command) if given and given.command else [np.nan] * 4)
            log.commands.append(_numbers(output.command))
            log.poses.append([*odometry.position, heading_of(odometry.orientation)] if odometry else [np.nan] * 4)
            log.statuses.append(output.status)
            return output

    verdict = judged_run(scenario, seed, physics, Driven)
    for log in drives.values():
        log.inputs, log.commands, log.poses = np.array(log.inputs), np.array(log.commands), np.array(log.poses)
    return verdict, [drives[index] for index in sorted(drives)]


def first(program: Callable[[float], ExternalInput | None]) -> Callable:
    """Return a program that drives only the first robot."""
    return lambda agent, time: program(time) if agent.config.index == 0 else None


def _numbers(command):
    return [*command.linear, command.yaw_rate]
