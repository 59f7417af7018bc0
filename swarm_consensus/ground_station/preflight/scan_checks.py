"""Compares what a robot has measured of its scanners with the world file."""

from __future__ import annotations

import math
from collections.abc import Iterator

from swarm_consensus.ground_station.preflight.readiness import Readiness, ScanStats
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.presets import SCANNERS
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.vehicles.scanners import scan_topic
from swarm_consensus.vehicles.scanners.drivers import SHORTFALL

MOST_INVALID = 0.3  # share of a scanner's beams


def scanner_faults(measured: Readiness, config: AgentConfig) -> Iterator[tuple[str, bool]]:
    """Yield each problem of a robot's scanners, and whether it is an error."""
    # not strict: a robot with another world file has its own error
    for index, (model, stats) in enumerate(zip(config.vehicle.scanners, measured.scanners, strict=False)):
        topic = scan_topic(index)
        if stats is None:
            kind = "LaserScan" if model.cloud_heights is None else "PointCloud2"
            yield f"no {kind} on {topic}: start the scanner's driver, or set the topic ({topic}:=...)", True
        elif stats.fault:
            yield f"{topic} is unusable: {stats.fault}", True
        else:
            yield from ((f"{topic} {text}", red) for text, red in _scan_problems(stats, model))
        if stats is not None and stats.like in SCANNERS and not model.like:
            preset = SCANNERS[stats.like]
            least = preset.model.min_range
            vehicle = config.vehicle
            body = 0.5 * min(vehicle.footprint) if vehicle.footprint else vehicle.radius
            hidden = max(model.min_range, preset.limits[0]) <= body < least
            why = f", which is blind within {least:g} m, but min_range_m is {model.min_range:g}" if hidden else ""
            yield f"{topic} looks like a {stats.like}{why}: set like: {stats.like}", hidden


def _scan_problems(stats: ScanStats, model: ScannerModel) -> Iterator[tuple[str, bool]]:
    """Yield each difference from the world file, and whether it is an error."""
    oldest, view = max(stats.age, 0.0) + 1.0 / max(stats.rate, 1e-3), model.field_of_view
    if oldest > model.timeout:
        text = f"arrives at {stats.rate:.1f} Hz with a latency of {stats.age:.2f} s, so its age reaches {oldest:.2f} s"
        yield f"{text}, must stay below timeout_s, {model.timeout:g}: raise the rate, or correct rate_hz", True
    elif stats.rate < SHORTFALL * model.rate:
        yield f"arrives at {stats.rate:.1f} Hz, but rate_hz is {model.rate:g}: correct one of them", False
    if stats.field_of_view < view - 2.0 * stats.spacing - 0.1:
        text = f"covers {stats.field_of_view:.2f} rad of field_of_view_rad, {view:.2f}"
        yield f"{text}: correct that and heading_rad, or the driver's angles", stats.field_of_view < SHORTFALL * view
    if SHORTFALL * stats.spacing > view / model.beams:
        count = view / stats.spacing
        yield f"has {count:.0f} beams in its field of view, but beams is {model.beams}: correct one of them", False
    if math.dist(stats.position, model.position) > model.error:
        text = "is at [{:.2f}, {:.2f}], but position_m is [{:g}, {:g}]".format(*stats.position, *model.position)
        yield f"{text}: correct that, or the scan's frame", False
    if stats.invalid > MOST_INVALID:
        text = f"has {stats.invalid:.0%} invalid beams, in whose directions the robot will not move"
        yield f"{text}: if they mean that nothing is in range, set no_return", False
    if stats.body:
        mask = [list(sector) for sector in (*model.mask, *stats.body)]
        yield f"has returns on the robot itself: if nothing else is that close, set mask_rad: {mask}", True
