"""A rover that has nothing but the gate of S16."""

from __future__ import annotations

import cmath
import json
import math
from typing import Any

import numpy as np
import shapely
from experiments.rectangles import BLIND, NarrowSite
from gate_rules import OnlyCommands

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.safety.clearances import turning_clearance
from swarm_consensus.safety.gate import CommandGate
from swarm_consensus.safety.rules.rovers.body.check import SweepCheck
from swarm_consensus.safety.rules.rovers.body.shape import BodyShape
from swarm_consensus.safety.scan import Scan, cleaned
from swarm_consensus.safety.settings.corridor import ApproachCorridor
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.physics.inertia import RoverResponse
from swarm_consensus.simulation.rays import Fan, Outlines

PERIOD, STEP = 0.1, 0.02  # s


class GatedRover:
    """The gate alone, and a true vehicle in a dead-end aisle along the x axis, from 0 to 2.9 m and 0.9 m wide."""

    def __init__(self, vehicle: dict[str, Any] = BLIND, position: complex = 1.5, heading: float = 0.0) -> None:
        self.site = NarrowSite("dead end", known="scanner" not in vehicle)
        self.site.turn = 1.0
        scenario = parse(json.dumps(self.site.world(vehicle)), "aisle")
        self.config: AgentConfig = agent_configs(scenario, place(scenario, np.random.default_rng(0)))[0]
        self.polygons = [each.polygon_m for each in scenario.obstacles]
        self.rule = SweepCheck(self.config, turning_clearance(self.config), uses_passages=True)
        self.gate = CommandGate(self.config, [OnlyCommands(self.rule)])
        self._body = BodyShape(self.config.vehicle, covers_scanners=False)
        self.corridor: ApproachCorridor | None = None
        self.response = RoverResponse(self.config.vehicle, STEP)
        self.position, self.heading, self.tick = complex(position), heading, 0

    def look(self, error: complex = 0.0, turned: float = 0.0, *, scans: bool = True, longer: Any = 0.0) -> None:
        """Begin a tick with errors of the position, m, the heading, rad, and the ranges, m."""
        self.tick += 1
        seen, found = self.position + error, []
        for model in self.config.vehicle.scanners * scans:
            fan = Fan(self.position, self.heading - math.pi, math.tau / 360, 360)
            Outlines(self.polygons).add_to(fan, 12.0, np.ones(len(self.polygons), dtype=bool))
            pose = (seen.real, seen.imag, 0.2), self.heading
            scan = Scan(0, PERIOD * self.tick, fan.ranges + longer, *pose, -math.pi, math.tau / 360)
            found.append(cleaned(scan, model))
        self.rule.momentum.observe(*self.response.velocity, 0.0)
        self.rule.observe((seen, self.heading + turned), found, 0.0)
        self.rule.update(RobotPlace(seen.real, seen.imag, 0.0), turning_clearance(self.config), self.corridor, False)
        self.gate.open(self.tick, self.rule.speed)

    def drive(self, speed: float, yaw_rate: float, duration: float = PERIOD) -> float:
        """Keep what the gate passes of a command, and return the least gap to the walls meanwhile, m."""
        share, bodies = self.gate.let_through((speed, 0.0, 0.0), yaw_rate, self.tick), []
        for _ in range(round(duration / STEP)):
            way, turn = self.response.advance(share * speed, share * yaw_rate)
            self.position += cmath.rect(way, self.heading + 0.5 * turn)
            self.heading += turn
            bodies.append(self._body.at(self.position, self.heading))
        return float(shapely.distance(bodies, shapely.MultiPolygon([(each, []) for each in self.polygons])).min())
