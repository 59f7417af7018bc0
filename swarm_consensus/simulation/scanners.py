"""Simulated range scanners.

A scanner is level, at the height of its robot's centre, and sees the solid obstacles and the pedestrians that reach
that height, and the bounding spheres of the other robots. The ranges come from the ground truth; the pose in a `Scan`
comes from the robot's odometry. Without a preset, a scanner takes a sweep in an instant and follows REP 117.
"""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Sequence
from dataclasses import replace
from functools import lru_cache
from types import SimpleNamespace
from typing import Any

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.robot.messages import Odometry, TickInput
from swarm_consensus.robot.presets import SCANNERS
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.safety.rules.scans.scan import MOST_BEAMS, Scan, masked_beams
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.robots import LIKELY
from swarm_consensus.scenario.models import blank_scan, scanners_of
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.simulation.rays import Fan, Indices
from swarm_consensus.simulation.scene import Scene
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.vehicles.scanners.poses import PoseHistory, RigidPose
from swarm_consensus.vehicles.scanners.reader import ScanReader

_ROUNDED = 1e-9  # ticks
_PIECE = 0.02  # m of a scanner's motion during a sweep, within which its beams start at one point
_MOST_PIECES = 16


class _Scanner:
    """The scanner number `index` of the robot number `row`."""

    def __init__(self, scenario: Scenario, robot: PlacedRobot, row: int, index: int, rng: np.random.Generator) -> None:
        self.row = row
        self.latest: Scan | None = None  # the last scan delivered
        self.message: Any = None  # the LaserScan that it was read from, if there is a driver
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
        self._under_way: deque[tuple[int, Any]] = deque()  # each with the tick of its arrival

    def follow(self, tick: int, truth: Truth, odometry: Odometry | None) -> None:
        """Note the robot's motion. Call it first in every tick."""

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
        scan: Scan = self._under_way.popleft()[1]
        self.latest = scan
        return scan

    def switch_off(self) -> None:
        self._under_way.clear()
        self.latest = None

    def _pose(self, position: Array, orientation: Array) -> tuple[complex, float]:
        """Return the scanner's position, m, and heading, rad, on a body with a given pose."""
        heading = heading_of(orientation)
        mount = complex(*self._model.position) * complex(math.cos(heading), math.sin(heading))
        return complex(position[0], position[1]) + mount, heading + self._model.heading


class _DriverScanner(_Scanner):
    """A preset: sweeps while the robot moves, and passes its driver's messages through the node's `ScanReader`."""

    def __init__(self, scenario: Scenario, robot: PlacedRobot, row: int, index: int, rng: np.random.Generator) -> None:
        super().__init__(scenario, robot, row, index, rng)
        model, self._preset, self._poses = self._model, SCANNERS[self._model.like], PoseHistory()
        self._duration = self._preset.sweep / model.rate  # s
        self._track: deque[tuple[float, complex, float]] = deque(maxlen=math.ceil(self._duration * self._rate) + 1)
        mount = RigidPose.level(*model.position, model.heading)
        self._reader = ScanReader(index, robot.model, self._poses, lambda _: mount)

    def follow(self, tick: int, truth: Truth, odometry: Odometry | None) -> None:
        self._track.append((tick / self._rate, *self._pose(truth.position[self.row], truth.orientation[self.row])))
        if odometry is not None:
            half = 0.5 * heading_of(odometry.orientation)
            level = np.array([0.0, 0.0, math.sin(half), math.cos(half)])
            self._poses.add(tick / self._rate, replace(odometry, position=odometry.position.copy(), orientation=level))

    def sweep(self, tick: int, scene: Scene, truth: Truth, odometry: Odometry) -> None:
        model, preset, rng, end = self._model, self._preset, self._rng, tick / self._rate
        if end - self._duration <= max(self._track[0][0] - _ROUNDED, _ROUNDED):  # the first turn is not complete
            return
        (first, last, step), beam_range = preset.angles, max(model.range, preset.model.range)
        count = model.beams + int(rng.integers(-preset.jitter, preset.jitter + 1))
        step = (last - first) / ((last - first) / step + count - preset.model.beams)
        first += step * rng.random() * preset.trims
        ranges = self._cast(scene, first, step, count, beam_range)
        ranges += self._errors.noise_std_m * rng.standard_normal(count).clip(-LIKELY, LIKELY)
        failed = (ranges < model.min_range) | (rng.random(count) < self._errors.dropout)
        ranges = np.where(failed, preset.near, np.where(ranges > beam_range, preset.far, ranges)).astype(np.float32)
        if preset.trims:
            if len(hit := np.flatnonzero(np.isfinite(ranges))) < 3:
                return
            first, last, ranges = first + step * hit[0], first + step * hit[-1], ranges[hit[0] : hit[-1]]
        sec, nanosec = divmod(round(1e9 * (end if preset.stamps_end else end - self._duration)), 10**9)
        message = SimpleNamespace(angle_min=float(first), angle_max=float(last), angle_increment=step, ranges=ranges)
        message.header = SimpleNamespace(stamp=SimpleNamespace(sec=sec, nanosec=nanosec), frame_id="")
        message.range_min, message.range_max = min(preset.limits[0], model.min_range), max(preset.limits[1], beam_range)
        message.time_increment = preset.is_timed * self._duration / (len(ranges) - 1)
        self._under_way.append((tick + self._delay, message))

    def _cast(self, scene: Scene, first: float, step: float, count: int, beam_range: float) -> Array:
        """Return the true ranges of a sweep that ends now, m, each from the scanner's pose at its own time."""
        times, origins, headings = zip(*self._track, strict=True)
        when = times[-1] - self._duration * _shares(count)[:: 1 if self._model.last_beam_first else -1]
        places = np.asarray(np.interp(when, times, origins), complex)
        if max(headings) - min(headings) >= math.pi:
            headings = tuple(np.unwrap(headings))
        angles = np.interp(when, times, headings) + first + step * np.arange(count)
        pieces = max(math.ceil(abs(places[-1] - places[0]) / _PIECE), len(times) - 1, 2)
        starts, counts = _pieces(count, min(pieces, _MOST_PIECES, count // 2))
        steps = np.maximum((angles[starts + counts - 1] - angles[starts]) / (counts - 1), 1e-6)
        middles = np.asarray(np.add.reduceat(places, starts) / counts, np.complex128)
        fan = Fan(middles, angles[starts], steps, counts)
        scene.add_to(fan, self.row, beam_range)
        return fan.ranges

    def arrived(self, tick: int) -> Scan | None:
        if self._under_way and self._under_way[0][0] <= tick:
            self.message = self._under_way.popleft()[1]
            self._reader.receive(self.message, tick / self._rate)
        scan = self._reader.take(tick / self._rate)
        self.latest = scan or self.latest
        return scan

    def switch_off(self) -> None:
        super().switch_off()
        self._track.clear()


@lru_cache(maxsize=64)
def _shares(count: int) -> Array:
    """Return the share of a sweep that has passed at each beam."""
    return np.linspace(0.0, 1.0, count)


@lru_cache(maxsize=256)
def _pieces(count: int, pieces: int) -> tuple[Indices, Indices]:
    """Return the first beam and the number of beams of each piece of a sweep."""
    counts = np.array([len(beams) for beams in np.array_split(np.arange(count), pieces)])
    return counts.cumsum() - counts, counts


class Scanners:
    """The scanners of all robots. Each draws from its own child of `rng`."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], rng: np.random.Generator) -> None:
        self._scene, self._rate = Scene(scenario, robots), scenario.control.rate_hz
        self._by_robot = [
            [
                (_DriverScanner if model.like and model.cloud_heights is None else _Scanner)(
                    scenario, robot, row, index, rng.spawn(1)[0]
                )
                for index, model in enumerate(robot.model.scanners)
            ]
            for row, robot in enumerate(robots)
        ]
        self._scanners = [scanner for scanners in self._by_robot for scanner in scanners]

    def set_scene(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        """Scan the obstacles and pedestrians of a changed scenario from now on."""
        self._scene = Scene(scenario, robots)

    def show(self, polygons: list[Any]) -> None:
        """Scan these parts of devices from now on, such as doors that are shut."""
        self._scene.show(polygons)

    def sense(self, tick: int, truth: Truth, alive: NDArray[np.bool_], inputs: Sequence[TickInput]) -> None:
        """Take the scans that are due, and add those that arrive in this tick to the robots' inputs."""
        is_current = False
        for scanner in self._scanners:
            tick_input = inputs[scanner.row]
            if not alive[scanner.row]:
                scanner.switch_off()
                continue
            scanner.follow(tick, truth, tick_input.odometry)
            if tick_input.odometry is not None and scanner.is_due(tick):
                if not is_current:
                    self._scene.update(tick / self._rate, truth)
                    is_current = True
                scanner.sweep(tick, self._scene, truth, tick_input.odometry)
            if (scan := scanner.arrived(tick)) is not None:
                tick_input.scans += (scan,)

    def message(self, robot: int, index: int) -> Any:
        """Return the fields of the last LaserScan that a scanner's driver has published; None without a preset."""
        return self._by_robot[robot][index].message

    def latest_copies(self) -> tuple[tuple[Scan, ...], ...]:
        """Return `latest` for all robots, with ranges that the caller may change."""
        latest = map(self.latest, range(len(self._by_robot)))
        return tuple([tuple([replace(scan, ranges=scan.ranges.copy()) for scan in scans]) for scans in latest])

    def latest(self, robot: int) -> tuple[Scan, ...]:
        """Return the last scan that a robot received from each of its scanners that has delivered one."""
        return tuple([each.latest for each in self._by_robot[robot] if each.latest is not None])
