"""Recognises the driver that has published a valid sensor_msgs/LaserScan, and compares it with the world file."""

from __future__ import annotations

import math
from typing import Any

from swarm_consensus.robot.presets import SCANNERS
from swarm_consensus.safety.scan import ScanError
from swarm_consensus.safety.vehicle import ScannerModel

SHORTFALL = 0.8  # share of a scanner's stated rate, range, field of view and beam density that it must reach
_SLOWEST = 2.2  # factor by which the motor's speed or a driver's mode may change the spacing of the beams
_NEARLY = 0.1  # rad or m


def recognised(message: Any) -> str:
    """Return the preset whose driver publishes such limits, angles and times, or ""."""
    first, last = sorted((message.angle_min, message.angle_max))
    for name, preset in SCANNERS.items():
        low, high, step = preset.angles
        cut = (first - low, high - last)
        if (
            math.dist((message.range_min, message.range_max), preset.limits) < 1e-3
            and all(-_NEARLY < each < (math.tau if preset.trims else _NEARLY) for each in cut)
            and step / _SLOWEST < abs(message.angle_increment) < step * _SLOWEST
            and bool(message.time_increment) == (preset.is_timed and preset.sweep > 0.0)
        ):
            return name
    return ""


def check_declaration(message: Any, model: ScannerModel, found: str) -> None:
    """Raise `ScanError` if a message, which was `recognised` as `found`, contradicts the preset of its scanner."""
    preset, step = SCANNERS[model.like], abs(message.angle_increment)
    view = math.tau if found and preset.trims else step * len(message.ranges)
    beams, most = (preset.angles[1] - preset.angles[0]) / step, message.range_max
    if not preset.sweep:  # a camera's resolution and range are settings of the node that converts its images
        beams = most = math.inf
    for is_wrong, text, field, value in (
        (found not in ("", model.like), f"it looks like that of a {found}", "like", model.like),
        (view < SHORTFALL * model.field_of_view, f"it covers {view:.2f} rad", "field_of_view_rad", model.field_of_view),
        (beams * _SLOWEST < model.beams, f"it has {beams:.0f} beams per sweep", "beams", model.beams),
        (most < SHORTFALL * model.range, f"range_max is {most:g}", "range_m", model.range),
        (message.range_min > model.min_range + _NEARLY, f"range_min is {message.range_min:g}", "min_range_m",
         model.min_range),
    ):  # fmt: skip
        if is_wrong:
            given = value if isinstance(value, str) else f"{value:.4g}"
            raise ScanError(f"{text}, but scanner.{field} is {given}: correct the world file or the driver")
