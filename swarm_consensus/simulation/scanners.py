"""Simulated range scanners.

A scanner is level, at the height of its robot's centre, and takes a sweep in an instant. It sees the solid obstacles
and the pedestrians that reach that height, and the bounding spheres of the other robots. The ranges come from the
ground truth; the pose in a `Scan` comes from the robot's odometry.
"""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Sequence
from dataclasses import replace

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array
from swarm_consensus.robot.messages import Odometry, TickInput
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.safety.sensing.scan import MOST_BEAMS, Scan, masked_beams
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.robots import LIKELY
from swarm_consensus.scenario.models import blank_scan, scanners_of
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.world import is_present, is_temporary
from swarm_consensus.simulation.pedestrians import Crowd
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.simulation.rays import Fan, Outlines

_ROUNDED = 1e-9  # ticks


class Scene:
    """Everything that reflects a beam."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        solid = [each for each in scenario.obstacles if not each.keep_out]
        self._outlines = Outlines([each.polygon_m for each in solid]) if solid else None
        self._tops = np.array([each.height_m for each in solid])
        self._temporary = [(index, each) for index, each in enumerate(solid) if is_temporary(each)]
        self._crowd = Crowd(scenario.pedestrians) if scenario.pedestrians else None
        self._radii = np.array([robot.model.radius for robot in robots])
        self._centres, self._altitudes = np.zeros(0, dtype=complex), np.zeros(0)

    def update(self, time: float, position: Array) -> None:
        """Move to a time, s, at which the robots are at `position`, (n, 3) m."""
        for index, each in self._temporary:
            self._tops[index] = each.height_m if is_present(each, time) else -math.inf
        self._centres, self._altitudes = position[:, 0] + 1j * position[:, 1], position[:, 2]
        if self._crowd is not None:
            self._centres = np.concatenate((self._centres, self._crowd.places(time)))

    def add_to(self, fan: Fan, robot: int, reach: float) -> None:
        """Add what a robot's scanner can see within `reach` m to its fan."""
        altitude = self._altitudes[robot]
        if self._outlines is not None:
            self._outlines.add_to(fan, reach, self._tops >= altitude)
        radii = np.sqrt(np.maximum(self._radii**2 - (self._altitudes - altitude) ** 2, 0.0))
        radii[robot] = 0.0
        if self._crowd is not None:
            radii = np.concatenate((radii, self._crowd.radius * (self._crowd.height >= altitude)))
        near = (radii > 0.0) & (np.abs(self._centres - fan.origin) <= reach + radii)
        if near.any():
            fan.add_discs(self._centres[near], radii[near])


class _Scanner:
    """The scanner number `index` of the robot number `row`."""

    def __init__(self, scenario: Scenario, robot: PlacedRobot, row: int, index: int, rng: np.random.Generator) -> None:
        self.row = row
        self.latest: Scan | None = None  # the last scan delivered
        self._index, self._rng, self._rate = index, rng, scenario.control.rate_hz
        self._model = model = robot.model.scanners[index]
        self._errors = scanners_of(scenario.vehicles[robot.vehicle])[index]
        self._outages = [each for each in robot.sensors.scan_outages if each.scanner in (None, index)]
        blank = blank_scan(model)
        self._first, self._step = blank.angle_min, blank.angle_increment
        # a wide beam is the nearest of enough rays that the thinnest obstacle cannot pass between two
        rays = min(math.ceil(self._step * model.range / model.thinnest), MOST_BEAMS // model.beams)
        self._rays = rays if model.wide_beams else 1
        self._masked = np.flatnonzero(masked_beams(blank, model))
        self._delay = math.ceil(self._errors.delay_s * self._rate - _ROUNDED)  # ticks
        self._swept = -1  # number of the last sweep
        self._under_way: deque[tuple[int, Scan]] = deque()  # each with the tick of its arrival

    def is_due(self, tick: int) -> bool:
        """Return whether to sweep in this tick. Call it only in ticks in which the odometry can place a scan."""
        before, self._swept = self._swept, math.floor(tick * self._model.rate / self._rate + _ROUNDED)
        if self._swept == before or (self._errors.loss and self._rng.random() < self._errors.loss):
            return False
        return not any(each.from_s <= tick / self._rate < each.until_s for each in self._outages)

    def sweep(self, tick: int, scene: Scene, truth: Truth, odometry: Odometry) -> None:
        """Take a scan, which arrives after the scanner's delay."""
        model, errors, rng, step = self._model, self._errors, self._rng, self._step / self._rays
        origin, heading = self._pose(truth.position[self.row], truth.orientation[self.row])
        fan = Fan(origin, heading + self._first - 0.5 * (self._step - step), step, model.beams * self._rays)
        scene.add_to(fan, self.row, model.range)
        ranges = fan.ranges.reshape(-1, self._rays).min(axis=1) if self._rays > 1 else fan.ranges
        blinded = ranges <= model.min_range
        ranges[ranges > model.range] = math.inf
        if errors.noise_std_m:
            ranges += errors.noise_std_m * rng.standard_normal(model.beams).clip(-LIKELY, LIKELY)
        ranges[ranges > model.range] = math.nan if model.no_return == "never" else math.inf
        ranges[blinded | (ranges <= model.min_range)] = ranges[self._masked] = -math.inf
        if errors.dropout:
            ranges[rng.random(model.beams) < errors.dropout] = math.nan
        origin, heading = self._pose(odometry.position, odometry.orientation)
        place = (origin.real, origin.imag, float(odometry.position[2]))
        limits = (model.min_range, model.range)
        scan = Scan(self._index, tick / self._rate, ranges, place, heading, self._first, self._step, *limits)
        self._under_way.append((tick + self._delay, scan))

    def arrived(self, tick: int) -> Scan | None:
        """Return the scan that arrives in this tick, if any. Call it in every tick."""
        if not self._under_way or self._under_way[0][0] > tick:
            return None
        self.latest = self._under_way.popleft()[1]
        return self.latest

    def switch_off(self) -> None:
        self._under_way.clear()
        self.latest = None

    def _pose(self, position: Array, orientation: Array) -> tuple[complex, float]:
        """Return the scanner's position, m, and heading, rad, on a body with a given pose."""
        heading = heading_of(orientation)
        mount = complex(*self._model.position) * complex(math.cos(heading), math.sin(heading))
        return complex(position[0], position[1]) + mount, heading + self._model.heading


class Scanners:
    """The scanners of all robots. Each draws from its own child of `rng`."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], rng: np.random.Generator) -> None:
        self._scene, self._rate = Scene(scenario, robots), scenario.control.rate_hz
        self._by_robot = [
            [_Scanner(scenario, robot, row, index, rng.spawn(1)[0]) for index in range(len(robot.model.scanners))]
            for row, robot in enumerate(robots)
        ]
        self._scanners = [scanner for scanners in self._by_robot for scanner in scanners]

    def set_scene(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        """Scan the obstacles and pedestrians of a changed scenario from now on."""
        self._scene = Scene(scenario, robots)

    def sense(self, tick: int, truth: Truth, alive: NDArray[np.bool_], inputs: Sequence[TickInput]) -> None:
        """Take the scans that are due, and add those that arrive in this tick to the robots' inputs."""
        is_current = False
        for scanner in self._scanners:
            tick_input = inputs[scanner.row]
            if not alive[scanner.row]:
                scanner.switch_off()
                continue
            if tick_input.odometry is not None and scanner.is_due(tick):
                if not is_current:
                    self._scene.update(tick / self._rate, truth.position)
                    is_current = True
                scanner.sweep(tick, self._scene, truth, tick_input.odometry)
            if (scan := scanner.arrived(tick)) is not None:
                tick_input.scans += (scan,)

    def latest_copies(self) -> tuple[tuple[Scan, ...], ...]:
        """Return `latest` for all robots, with ranges that the caller may change."""
        latest = map(self.latest, range(len(self._by_robot)))
        return tuple([tuple([replace(scan, ranges=scan.ranges.copy()) for scan in scans]) for scans in latest])

    def latest(self, robot: int) -> tuple[Scan, ...]:
        """Return the last scan that a robot received from each of its scanners that has delivered one."""
        return tuple([each.latest for each in self._by_robot[robot] if each.latest is not None])
