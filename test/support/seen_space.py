"""An exact scanner among discs, independent of the simulator's, and a setpoint that its scans constrain."""

import math

import msgspec
import numpy as np

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.rules.scans.perception import Perception
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place

CLEARANCE, GAIN, PERIOD, SPEED = 0.3, 3.0, 0.05, 1.0


def sighted_config(scanner, vehicle=None, **sections):
    """Return the configuration of one robot at the origin, with the world file's `scanner`."""
    vehicle = {"kind": "rover", "like": "jackal", "scanner": scanner} | (vehicle or {})
    position = [0, 0] if vehicle["kind"] == "rover" else [0, 0, 1.5]
    world = {
        "file_version": 1,
        "name": "scanned",
        "bounds_m": [[-30, -30], [30, 30]],
        "radio": {"range_m": 20},
        "vehicles": {"mine": vehicle},
        "robots": [{"name": "a", "vehicle": "mine", "position_m": position}],
        "mission": {"behaviour": "go_to", "goal_m": [10, 0]},
        "duration_s": 10,
    } | sections
    scenario = msgspec.convert(world, Scenario)  # unchecked: a scanner may be too poor for this vehicle
    return agent_configs(scenario, place(scenario, np.random.default_rng(0)))[0]


def scan_of(discs, model, time=0.0, at=(0.0, 0.0), heading=0.0, scanner=0, altitude=0.0):
    """Return the scan of a body at a pose, among discs (x, y, radius)."""
    (forward, left), cosine, sine = model.position, math.cos(heading), math.sin(heading)
    origin = np.array([at[0] + forward * cosine - left * sine, at[1] + forward * sine + left * cosine])
    step = model.field_of_view / (model.beams - (model.field_of_view < 6.28))
    scan = Scan(scanner, time, np.zeros(model.beams), (*origin, altitude), heading + model.heading)
    scan.angle_min, scan.angle_increment, scan.range_max = -0.5 * model.field_of_view, step, model.range
    angles, discs = scan.angles()[:, None], np.reshape(discs, (-1, 3))
    x, y = (discs[:, :2] - origin).T
    along = x * np.cos(angles) + y * np.sin(angles)
    inside = discs[:, 2] ** 2 - (x * x + y * y - along**2)
    hits = np.where((inside >= 0.0) & (along > 0.0), along - np.sqrt(np.abs(inside)), np.inf)
    scan.ranges = hits.min(axis=1, initial=np.inf)
    scan.ranges[scan.ranges > model.range] = np.inf
    return scan


class ScannedSetpoint:
    """A segment from a tail to a setpoint, which only the constraints from scans hold back."""

    def __init__(self, scanner, lag=0.0, **sections):
        config = sighted_config(scanner, **sections)
        self.models, self.perception = config.vehicle.scanners, Perception(config, SPEED / GAIN)
        self.own, self.tick, self._lag = RobotPlace(0.0, 0.0, 0.0), 0, lag
        self.own.trail(0.0, 0.0, 0.0)

    def scans(self, discs, heading=0.0):
        at, now = (self.own.u, self.own.v), self.tick * PERIOD
        return [scan_of(discs, model, now, at, heading, number) for number, model in enumerate(self.models)]

    def step(self, wanted, scans=()):
        """Move for one tick, and return the filter's result."""
        own, perception, into = self.own, self.perception, Constraints(2, SPEED)
        perception.update(perception.receive(self.tick, scans), own, CLEARANCE, 0.0)
        perception.outline.measure(own, CLEARANCE + SPEED / GAIN)
        perception.outline.keep_clear(into, CLEARANCE, GAIN)
        result = into.nearest(float(wanted[0]), float(wanted[1]), 0.0)
        own.move(own.x + PERIOD * result.x, own.y + PERIOD * result.y, 0.0)
        share = PERIOD / (PERIOD + self._lag)
        own.trail(own.u + share * (own.x - own.u), own.v + share * (own.y - own.v), 0.0)
        self.tick += 1
        return result

    def drive(self, wanted, discs, ticks, heading=0.0):
        """Move for some ticks, with a scan in every second one."""
        for _ in range(ticks):
            self.step(wanted, () if self.tick % 2 else self.scans(discs, heading))

    def distance(self, discs):
        """Return the distance from the segment to the nearest disc, m."""
        discs, tail = np.reshape(discs, (-1, 3)), np.array([self.own.u, self.own.v])
        along = np.array([self.own.x, self.own.y]) - tail
        shares = np.clip((discs[:, :2] - tail) @ along / max(along @ along, 1e-30), 0.0, 1.0)
        return float((np.hypot(*(discs[:, :2] - tail - shares[:, None] * along).T) - discs[:, 2]).min())
