"""Checks of scanners, and notes on what they cannot see."""

from __future__ import annotations

import math
from collections.abc import Iterator

import numpy as np
import shapely

from swarm_consensus.motion.behaviours.common.partition import free_samples
from swarm_consensus.robot.presets import SCANNERS
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.scan import masked_beams
from swarm_consensus.safety.vehicle import ScannerModel, VehicleModel
from swarm_consensus.scenario import Robot, Scanner, Scenario
from swarm_consensus.scenario.checks.fields import angle_problems
from swarm_consensus.scenario.checks.robots import LIKELY
from swarm_consensus.scenario.checks.vehicles import rounded_down, rounded_up
from swarm_consensus.scenario.limits import MOST_SCANNERS
from swarm_consensus.scenario.models import blank_scan, model_of, pace_of, scanners_of
from swarm_consensus.scenario.partly import sure
from swarm_consensus.scenario.placement import prisms, solids, start_gap
from swarm_consensus.utilities.arrays import Array

_SAMPLES = 4000  # of the free space
_STRIDE = 0.1  # m of free space beyond its clearance, without which a vehicle hardly moves


def scanner_problems(scenario: Scenario) -> Iterator[str]:
    for name, vehicle in scenario.vehicles.items():
        if vehicle.scanner is not None and not scanners_of(vehicle):
            yield f"vehicles.{name}.scanner lists 0 scanners, must list 1 to {MOST_SCANNERS}"
        else:
            yield from sure(_vehicle_problems, scenario, name)


def _scanners(scenario: Scenario, name: str) -> Iterator[tuple[str, Scanner, ScannerModel]]:
    """Yield each scanner of a vehicle: its path in the file, its section and its model."""
    for index, model in enumerate(model_of(scenario, name).scanners):
        vehicle = scenario.vehicles[name]  # no preset has a scanner
        number = "" if isinstance(vehicle.scanner, Scanner) else f"[{index}]"
        yield f"vehicles.{name}.scanner{number}", scanners_of(vehicle)[index], model


def _vehicle_problems(scenario: Scenario, name: str) -> Iterator[str]:
    vehicle = model_of(scenario, name)
    for path, _, scanner in _scanners(scenario, name):
        yield from angle_problems(f"{path}.heading_rad", scanner.heading)
        yield from _mask_problems(f"{path}.mask_rad", scanner)
        if scanner.min_range >= scanner.range:
            yield f"{path}.min_range_m is {scanner.min_range:g}, must be below range_m, which is {scanner.range:g}"
        if scanner.like and scanner.field_of_view > (view := SCANNERS[scanner.like].model.field_of_view) + 0.01:
            given = f"{path}.field_of_view_rad is {scanner.field_of_view:g}"
            yield f"{given}, must be at most {view:.2f} for a {scanner.like}; or remove like"
        low, high = scanner.cloud_heights or (0.0, 1.0)
        if not low < high:
            yield f"{path}.cloud_heights_m is [{low:g}, {high:g}], the first must be below the second"
        if scanner.timeout <= 1.0 / scanner.rate:
            yield (
                f"{path}.timeout_s is {scanner.timeout:g}, must be above 1 / rate_hz, which is "
                f"{1.0 / scanner.rate:.3g}: the robot would stop between two scans"
            )
        if (off := math.hypot(*scanner.position)) > vehicle.radius:
            yield (
                f"{path}.position_m is {list(scanner.position)}, {off:.3g} m from the body's centre, must be within "
                f"radius_m, which is {vehicle.radius:g}; measure from the centre, or increase radius_m"
            )
        else:
            yield from _reach_problems(path, scanner, start_gap(vehicle) + off + _STRIDE)


def _mask_problems(path: str, scanner: ScannerModel) -> Iterator[str]:
    for index, (first, last) in enumerate(scanner.mask):
        wrong = [*angle_problems(f"{path}[{index}][0]", first), *angle_problems(f"{path}[{index}][1]", last)]
        if not wrong and not 0.0 < abs(last - first) < math.tau:
            wrong = [f"{path}[{index}] is [{first:g}, {last:g}], must span more than 0 and less than a full turn"]
        if wrong:
            yield from wrong
            return
    left = np.count_nonzero(~masked_beams(blank_scan(scanner), scanner))
    if left < 2:
        yield f"{path} leaves {left} beams, must leave at least 2; a sector runs counter-clockwise from its first angle"


def _reach_problems(path: str, scanner: ScannerModel, needed: float) -> Iterator[str]:
    """Report a scanner that cannot show `needed` m to be free, by the formula of `safety.rules.scans.view`."""
    step = blank_scan(scanner).angle_increment
    slit = 1e-9 if scanner.wide_beams else step
    why = f"so the vehicle cannot move: it needs {needed:.2f} m"
    if (resolved := max(scanner.thinnest / slit * (1.0 - slit), 0.0)) < needed:
        least = math.ceil(scanner.field_of_view * (needed + scanner.thinnest) / scanner.thinnest) + 1
        yield (
            f"{path}.beams is {scanner.beams}, must be at least {least}: an obstacle of thinnest_m, "
            f"{scanner.thinnest:g} m, can hide between two beams beyond {resolved:.2f} m, {why}; or increase "
            "thinnest_m, or set wide_beams if each range covers its whole sector"
        )
    elif (free := max(scanner.range - scanner.error, 0.0) * (1.0 - slit)) < needed:
        yield (
            f"{path}.range_m is {scanner.range:g}, must be at least "
            f"{rounded_up(needed / (1.0 - slit) + scanner.error):g}: less error_m, only {free:.2f} m count as free, "
            f"{why}"
        )


def open_space_warnings(scenario: Scenario) -> Iterator[str]:
    """Warn of places where a scanner gets no return, if its driver then publishes what a dead one does."""
    for name in dict.fromkeys(entry.vehicle for entry in scenario.robots):
        lowest = scenario.altitude_m[0] if model_of(scenario, name).dims == 3 else 0.0  # m, of its scan plane
        for path, _, scanner in _scanners(scenario, name):
            is_ambiguous = scanner.like != "hokuyo_ust" and (scanner.like or scanner.no_return != "inf")
            for x, y in _open_places(scenario, scanner.range, lowest)[:1] if is_ambiguous else ():
                yield (
                    f"{path} reaches {scanner.range:g} m, and no obstacle is that near [{x:.1f}, {y:.1f}]: a robot "
                    "there cannot tell open space from a covered scanner, so it stops until something comes into "
                    "range; use a scanner with more range, or put a keep_out obstacle there"
                )


def _open_places(scenario: Scenario, reach: float, height: float) -> Array:
    """Return sampled free points that are farther than `reach` from every solid obstacle of a `height`; (k, 2) m."""
    points = free_samples(fence_corners(scenario.bounds_m), prisms(scenario), 0.0, _SAMPLES)
    walls = shapely.STRtree([shapely.Polygon(wall.polygon) for wall in solids(scenario) if wall.height >= height])
    return np.delete(points, walls.query_nearest(shapely.points(points), max_distance=reach)[0], axis=0)


def scanner_notes(scenario: Scenario) -> Iterator[str]:
    """Yield where a simulated world breaks what its scanners assume. A sentence may repeat."""
    for index, entry in enumerate(scenario.robots):
        vehicle = model_of(scenario, entry.vehicle)
        for path, given, scanner in _scanners(scenario, entry.vehicle):
            yield from _timing_notes(path, given, scanner, scenario.control.rate_hz)
            error = _likely_error(scenario, entry, given, scanner)
            if error > scanner.error:
                yield (
                    f"{path}.error_m is {scanner.error:g}, but noise_std_m and the odometry errors of robots[{index}] "
                    f"misplace a return by up to {rounded_up(error):g} m, so the clearance is not guaranteed"
                )
            spare = start_gap(vehicle) + scanner.error - math.hypot(*scanner.position)
            if spare < scanner.min_range and not scanner.like:  # no preset's driver publishes -inf
                yield (
                    f"{path}.min_range_m is above {rounded_down(spare):g}: the robot may come so near to an obstacle "
                    "that the scanner cannot measure it, and then stays there"
                )
    for name in dict.fromkeys(entry.vehicle for entry in scenario.robots):
        yield from _hidden_notes(scenario, name, model_of(scenario, name))


def _timing_notes(path: str, given: Scanner, scanner: ScannerModel, rate: int) -> Iterator[str]:
    if scanner.rate > rate and not scanner.like:
        yield f"{path}.rate_hz is above control.rate_hz: the simulator takes one scan per tick, {rate} per second"
    oldest = (math.ceil(given.delay_s * rate - 1e-9) + math.ceil(rate / scanner.rate - 1e-9) - 1) / rate
    oldest += SCANNERS[scanner.like].sweep / scanner.rate if scanner.like else 0.0
    if oldest > scanner.timeout:
        yield (
            f"{path}.delay_s is {given.delay_s:g}, so the newest scan is up to {oldest:.3g} s old: the robot stops "
            f"whenever that is above timeout_s, {scanner.timeout:.3g}"
        )


def _likely_error(scenario: Scenario, entry: Robot, given: Scanner, scanner: ScannerModel) -> float:
    """Return the error, m, of the farthest return for which a robot must stop without another scan.

    Slow drift displaces the scan and the robot alike, and does not count.
    """
    vehicle, sensors, speed = model_of(scenario, entry.vehicle), entry.sensors, pace_of(scenario, entry)
    distance = vehicle.radius + speed * scanner.timeout + vehicle.stopping(speed)
    noise = math.hypot(given.noise_std_m, sensors.position_std_m, distance * sensors.heading_std_rad)
    return LIKELY * noise + sensors.jump_m + sensors.delay_s * (speed + distance * vehicle.yaw_rate)


def _hidden_notes(scenario: Scenario, name: str, vehicle: VehicleModel) -> Iterator[str]:
    """Yield the first unknown obstacle that is too low for a vehicle's scanners, and the first that is too thin."""
    first = {size: index for index, size, _, _ in reversed([*hidden_obstacles(scenario, vehicle)])}
    if "height" in first:
        plane = f"the scan plane of a {name}, at {vehicle.height:g} m"
        yield f"obstacles[{first['height']}] is unknown and lower than {plane}: it may be hit"
    if "width" in first:
        yield f"obstacles[{first['width']}] is unknown and thinner than thinnest_m of a {name}: it may be hit"


def hidden_obstacles(scenario: Scenario, vehicle: VehicleModel) -> Iterator[tuple[int, str, float, float]]:
    """Yield the unknown obstacles that scanners may miss: the index, "height" or "width", its value and bound, m."""
    thinnest = min((0.0 if scanner.wide_beams else scanner.thinnest for scanner in vehicle.scanners), default=0.0)
    for index, obstacle in enumerate(scenario.obstacles):
        if obstacle.known or not vehicle.scanners:
            continue
        if vehicle.dims == 2 and obstacle.height_m is not None and obstacle.height_m < vehicle.height:
            yield index, "height", obstacle.height_m, vehicle.height
        if (polygon := shapely.Polygon(obstacle.polygon_m)).buffer(-0.49 * thinnest).is_empty:
            yield index, "width", shapely.minimum_clearance(polygon).item(), thinnest
