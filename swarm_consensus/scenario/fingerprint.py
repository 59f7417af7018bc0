"""Selects the settings of a world file that must be the same on all robots.

A key counts unless `uncompared` of its section lists it. Parsed values are compared, to a millionth of their unit, and
a key that has its default is left out, so that a later version with more keys computes the same fingerprint.
"""

from __future__ import annotations

import dataclasses
import math
from collections.abc import Iterator, Sequence
from functools import cache
from typing import Any

import msgspec

from swarm_consensus.robot.fingerprint import ROSTER, Fingerprint
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.scenario import Scenario, Strict
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.world import USUAL_HEIGHT, Obstacle

SCANNER_UNCOMPARED = "no_return last_beam_first cloud_heights like"
# Each key of these sections is compared on its own. A robot whose file lacks such a section must still name the keys
# in which another's differs, without importing the system that declares them. `control` and `radio` are always given.
BY_KEY = {
    "control": "",
    "radio": "",
    "origin": "latitude_deg longitude_deg altitude_m",
    "people": "walking_speed_m_s contact_speed_m_s",
    "agreement": "voters election_s heartbeat_s delay_s clock_drift message_bytes jobs replace_s permits locks "
    "computers",
    "claims": "lease_s renew_s delay_s clock_drift",
    "squads": "size barrier_s wait_s",
}
SITE_SECTIONS = ("bounds_m", "map", "obstacles", "parking_m", "places", "zones", "docks")
_FIELDS = cache(msgspec.structs.fields)


def takes_updates(scenario: Scenario) -> bool:
    """Return whether the site can change while the fleet runs. That needs one log, and no decision about the site."""
    return scenario.agreement is not None and scenario.squads is None and not scenario.decisions


def fingerprint_of(scenario: Scenario, robots: Sequence[PlacedRobot]) -> Fingerprint:
    """Return the fingerprint of a validated scenario with its placed robots. Added robots do not count."""
    founders = [robot for robot in robots if not robot.added]
    settings: dict[str, Any] = {}
    for key, value in _counted(scenario):
        if key in BY_KEY:
            section = getattr(scenario, key)
            settings[key] = None if section is None else True
            parts = dict.fromkeys(BY_KEY[key].split()) if section is None else dict(_counted(section))
            settings |= {f"{key}.{name}": _plain(part) for name, part in parts.items()}
        elif key not in ("robots", "vehicles", "obstacles"):
            settings[key] = _plain(value)
    del settings["control"], settings["radio"]  # always present
    if scenario.control.stacked_flight == "implied":  # the release that stored the world left it out
        settings["control.stacked_flight"] = None
    if scenario.agreement is not None and scenario.agreement.jobs:
        settings["agreement.jobs"] = [_job(each) for each in scenario.agreement.jobs]
    flies = any(robot.model.dims == 3 for robot in founders)
    known = [_obstacle(each, flies, scenario.radio.walls == "block") for each in scenario.obstacles if each.known]
    starts = [[robot.position.tolist(), robot.heading] for robot in founders]
    settings |= {
        "bounds_m": _ring(fence_corners(scenario.bounds_m).tolist()),
        "armed": False if scenario.armed is False else None,  # true is the default of releases up to 0.6.0
        "map": scenario.included_map and scenario.included_map.digest,
        "parking_m": sorted(map(_ring, scenario.parking_m)) or None,
        "obstacles": sorted(known, key=str) or None,
        ROSTER: [robot.name for robot in founders],
        "vehicle": [_vehicle(robot) for robot in founders],
        "start": _plain(starts) if scenario.control.starts == "file" else None,
        # release 0.5.0 assumes that such rectangles keep their bounding circle from walls
        "passages": (scenario.control.separation == "scanner" and any(e.model.footprint for e in founders)) or None,
    }
    return Fingerprint.of(settings, SITE_SECTIONS if takes_updates(scenario) else ())


def _obstacle(obstacle: Obstacle, flies: bool, blocks_radio: bool) -> Any:
    """Return an obstacle's values. The lack of a height counts only in a fleet that `flies`."""
    if obstacle.height_m is None and flies and not obstacle.keep_out:
        obstacle = msgspec.structs.replace(obstacle, fly_over=False, height_m=math.inf if blocks_radio else None)
    elif obstacle.height_m == USUAL_HEIGHT:
        obstacle = msgspec.structs.replace(obstacle, height_m=None)
    return _plain(obstacle) | {"polygon_m": _ring(obstacle.polygon_m)}


def _job(job: Any) -> Any:
    """Return a job's values. ``missed: each`` is left out, as the default of releases up to 0.6.0."""
    return _plain(msgspec.structs.replace(job, missed=None if job.missed == "each" else "latest"))


def _vehicle(robot: PlacedRobot) -> Any:
    """Return a robot's model with the preset filled in, and its speed limit.

    The wheel limit does not count: it only slows the robot's own commands, and no other robot relies on it.
    """
    model = dataclasses.replace(robot.model, creep_tracking=robot.model.creep_reach, wheel_speed=math.inf, track=0.0)
    return _plain([model, robot.speed])


def _counted(section: Any) -> Iterator[tuple[str, Any]]:
    """Yield the keys of a struct or dataclass that count, with their values; None for a default."""
    fields: Sequence[Any]
    if isinstance(section, Strict):
        fields, uncompared = _FIELDS(type(section)), section.uncompared
    else:
        fields, uncompared = dataclasses.fields(section), SCANNER_UNCOMPARED * isinstance(section, ScannerModel)
    for field in fields:
        if field.name not in uncompared.split():
            value = getattr(section, field.name)
            default = field.default_factory() if callable(field.default_factory) else field.default
            yield field.name, None if value == default else value


def _plain(value: Any) -> Any:
    """Return a value as JSON data, with numbers as integers in millionths."""
    if isinstance(value, msgspec.Struct) or dataclasses.is_dataclass(value):
        return {key: _plain(part) for key, part in _counted(value) if part is not None}
    if isinstance(value, dict):
        return {key: _plain(part) for key, part in value.items()}
    if isinstance(value, list | tuple):
        return [_plain(part) for part in value]
    if isinstance(value, int | float) and not isinstance(value, bool):
        return round(1e6 * value) if math.isfinite(value) else str(value)
    return value


def _ring(corners: Sequence[Sequence[float]]) -> list[list[int]]:
    """Return a polygon's corners, whichever of them the file lists first, and in whichever direction."""
    points = _plain([corner[:2] for corner in corners])
    first = points.index(min(points))
    rest = points[first + 1 :] + points[:first]
    return [points[first], *min(rest, rest[::-1])]
