"""A system with a world-file key, a log command, a constraint, a status value and a metric.

A robot that comes near a spill reports it to the replicated log. From then on all robots keep away from the spill, also
those that never saw it. Run it from this folder::

    swarm run spills.yaml
"""

import math

import msgspec
import numpy as np

from swarm_consensus import System
from swarm_consensus.evaluation.judge import Expectation, Judge
from swarm_consensus.robot.part import SystemComponent, VelocityConstraint
from swarm_consensus.systems.shared_log.component import LogComponent

SENSOR_RANGE = 1.5  # m, from the edge of a spill
MARGIN = 0.5  # m, between the setpoint and the edge: the robot's radius and tracking error
GAIN = 1.0  # 1/s


class Spill(msgspec.Struct, forbid_unknown_fields=True):
    at_m: tuple[float, float]
    radius_m: float

    def distance(self, position):
        return math.dist(position[:2], self.at_m) - self.radius_m


class Spills(System):
    world_keys = {"spills": list[Spill]}

    def __init__(self, spills=()):
        self.spills = spills

    def check(self, scenario):
        if scenario.agreement is None or scenario.squads is not None:
            yield "spills are reported to one replicated log: add `agreement: {}` and remove `squads`"

    def component(self, robot):
        return SpillAvoidance(self.spills, robot.parts.find(LogComponent))

    def judge(self, scenario, names):
        return Clearance(self.spills)


class Reported:
    """The replicated state machine: the numbers of the spills that any robot has reported."""

    def __init__(self):
        self.numbers = set()

    def apply(self, index, command):
        self.numbers.update(command)
        return b""

    def snapshot(self):
        return bytes(sorted(self.numbers))

    def restore(self, state):
        self.numbers = set(state)


class SpillAvoidance(SystemComponent):
    def __init__(self, spills, log):
        self.spills, self.log = spills, log
        self.seen, self.submitted, self.reported = set(), set(), Reported()
        self.position = None
        log.register("spills", self.reported)

    def attend(self, context):
        self.position = context.reference
        for number, spill in enumerate(self.spills):
            if spill.distance(self.position) < SENSOR_RANGE:  # stands in for a sensor
                self.seen.add(number)
        for number in sorted(self.seen - self.submitted - self.reported.numbers):
            if self.log.submit("spills", bytes([number])):
                self.submitted.add(number)

    def constraints(self):
        """Avoid a spill as soon as it is seen: safety must not wait for the log."""
        for number in sorted(self.seen | self.reported.numbers):
            spill = self.spills[number]
            slack = max(spill.distance(self.position) - MARGIN, 0.0)
            yield VelocityConstraint(np.subtract(spill.at_m, self.position[:2]), GAIN * slack)

    def status(self):
        return {"seen": len(self.seen), "reported": len(self.reported.numbers)}


class Clearance(Judge):
    """Evaluates the run by the ground truth."""

    def __init__(self, spills):
        self.spills, self.nearest, self.statuses = spills, math.inf, {}

    def look(self, record):
        distances = [spill.distance(position) for spill in self.spills for position in record.truth.position]
        self.nearest = min([self.nearest, *distances])
        self.statuses |= {robot: status.systems["spills"] for robot, status in enumerate(record.status) if status}

    def findings(self):
        yield Expectation("spills", "no robot's centre inside", f"{self.nearest:.2f} m away", self.nearest > 0.0)

    def metrics(self):
        return {"spill_clearance_m": self.nearest, "spills_known": list(self.statuses.values())}
