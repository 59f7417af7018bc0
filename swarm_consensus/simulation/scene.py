"""What simulated range scanners see."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any

import numpy as np

from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.safety.rules.rovers.body.shape import corners_at
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.world import is_present, is_temporary, roof_of
from swarm_consensus.simulation.pedestrians import Crowd
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.simulation.rays import Fan, Outlines, Points


class Scene:
    """Everything that reflects a beam."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        solid = [each for each in scenario.obstacles if not each.keep_out]
        self._outlines = Outlines([each.polygon_m for each in solid]) if solid else None
        self._tops = np.array([roof_of(each) for each in solid])
        self._temporary = [(index, each) for index, each in enumerate(solid) if is_temporary(each)]
        self._crowd = Crowd(scenario.pedestrians) if scenario.pedestrians else None
        self._radii: list[float] = [robot.model.radius for robot in robots]
        self._footprints = {row: robot.model.footprint for row, robot in enumerate(robots) if robot.model.footprint}
        self._sides: dict[int, tuple[Points, Points]] = {}  # of these robots: the starts and the ends
        self._positions: list[list[float]] = []  # m, of the robots
        self._people: Points = np.zeros(0, dtype=complex)
        self._parts: list[Any] = []  # polygons of devices
        self._part_outlines: Outlines | None = None

    def show(self, polygons: list[Any]) -> None:
        if polygons != self._parts:
            self._parts = polygons
            self._part_outlines = Outlines(polygons) if polygons else None

    def update(self, time: float, truth: Truth) -> None:
        """Move to a time, s, and to the robots' poses at that time."""
        self._positions = truth.position.tolist()
        for row, footprint in self._footprints.items():
            x, y, _ = self._positions[row]
            corners = corners_at(footprint, complex(x, y), heading_of(truth.orientation[row]))
            self._sides[row] = corners, np.concatenate((corners[1:], corners[:1]))
        for index, each in self._temporary:
            self._tops[index] = roof_of(each) if is_present(each, time) else -math.inf
        if self._crowd is not None:
            self._people = self._crowd.places(time)

    def add_to(self, fan: Fan, robot: int, beam_range: float) -> None:
        """Add what a robot's scanner can see within `beam_range` m to its fan."""
        altitude, reach, crowd = self._positions[robot][2], beam_range + fan.spread, self._crowd
        if self._outlines is not None:
            self._outlines.add_to(fan, beam_range, self._tops >= altitude)
        if self._part_outlines is not None:
            self._part_outlines.add_to(fan, beam_range)
        for row, (x, y, z) in enumerate(self._positions):
            radius = math.sqrt(max(self._radii[row] ** 2 - (z - altitude) ** 2, 0.0))  # m, in the scan plane
            if row == robot or not radius or abs(complex(x, y) - fan.origin) > reach + radius:
                continue
            if row in self._sides:
                fan.add_edges(*self._sides[row])
            else:
                fan.add_disc(x, y, radius)
        if crowd is not None:
            radii = crowd.radius * (crowd.height >= altitude)
            near = (radii > 0.0) & (np.abs(self._people - fan.origin) <= reach + radii)
            fan.add_discs(self._people[near], radii[near])
