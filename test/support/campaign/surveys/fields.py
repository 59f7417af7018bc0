"""The world of one seed: two to four drones with simulated autopilots, and a small field."""

from __future__ import annotations

import cmath
import math
from random import Random
from typing import Any

FAULTS_S = (25.0, 60.0)  # in which faults begin; the drones reach their lanes after about 25 s
OUTAGES_S = (30.0, 120.0)  # in which a radio fails, so also during battery changes
_AROUND = 45.0  # m from the field to the geofence
_CELL = 10.0  # m, of the terrain


def draw_field(seed: int, distance: float = 28.0) -> dict[str, Any]:
    """The pads are a `distance` south of the field, m."""
    rng = Random(f"{seed} field")
    count, speed, error = rng.choice([2, 3, 3, 3, 4]), rng.choice([4, 6, 8, 12]), rng.choice([0.0, 0.0, 1.5])
    width, depth = rng.uniform(70, 110), rng.uniform(50, 70)
    names, ground = [f"drone_{i + 1}" for i in range(count)], _ground(Random(f"{seed} terrain"))
    outline = [[0, 0], [width, rng.uniform(0, 12)], [width - rng.uniform(0, 20), depth], [rng.uniform(0, 20), depth]]
    camera = {"sensor_mm": [13.2, 8.8], "focal_mm": 8.8, "pixels": [5472, 3648], "interval_s": 0.5}
    survey = {"above_ground_m": 35, "camera": camera, "overlap": [0.75, rng.choice([0.6, 0.7])]}
    if rng.random() < 0.2:
        survey |= {"axis_m": [[0, 20], [0.5 * width, rng.uniform(20, 45)], [width, 20]], "width_m": 30}
    else:
        survey["polygon_m"] = outline
    pads = [(18.0 * i, -distance) for i in range(count)]
    bounds = [[-_AROUND, -distance - 27.0], [width + _AROUND, depth + _AROUND]]
    world = {
        "file_version": 1,
        "name": f"field_{seed}",
        "bounds_m": bounds,
        "altitude_m": [2, 50],
        "origin": {"latitude_deg": 47.0, "longitude_deg": 8.0, "altitude_m": 400.0},
        "radio": {"range_m": 500, "loss": rng.choice([0.0, 0.1])},
        "control": {"rate_hz": 10, "margin_m": max(0.5, 0.05 * speed)},
        "vehicles": {
            "mapper": {"kind": "multirotor", "radius_m": 0.36, "speed_m_s": speed, "localisation_m": [error, 0.5]}
        },
        "robots": [
            {"name": name, "vehicle": "mapper", "position_m": [x, y, (ground(x, y) if ground else 0.0) + 20.0]}
            for name, (x, y) in zip(names, pads, strict=True)
        ],
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "tasks": [{"name": "field", "survey": survey}],
        "sortie": {"gnss_error_m": [0.0, 0.5 * error], "faults": _faults(rng, names)},
        "duration_s": 600,
    }
    if rng.random() < 0.5:
        world["sortie"]["autopilot"] = "px4"
        world["vehicles"]["mapper"] |= {"silence_s": 0.6, "lag_s": 0.6}
    if count > 2 and rng.random() < 0.4:  # of two drones, the second alone has no quorum
        world["faults"] = [{"robot": rng.choice(names), "crash_s": round(rng.uniform(*FAULTS_S), 1)}]
    world["radio"]["partitions"] = _outages(Random(f"{seed} radio"), names)
    return world | ({"terrain": _grid(ground, bounds)} if ground else {})


def draw_windy_field(seed: int) -> dict[str, Any]:
    """Return a field up to 300 m from the pads, in wind, with aged batteries that are partly used at the start."""
    world, rng = draw_field(seed, Random(f"{seed} distance").uniform(28.0, 300.0)), Random(f"{seed} weather")
    wind = cmath.rect(rng.uniform(2.0, 7.0), rng.uniform(0.0, math.tau))
    faults = [each for each in world["sortie"]["faults"] if each["kind"] != "low_battery"]
    for robot in world["robots"]:
        faults.append({"robot": robot["name"], "kind": "low_battery", "at_s": 0, "charge": rng.uniform(0.4, 0.7)})
    for crash in world.get("faults", ()):  # its pilot lands it; the autopilot's battery failsafe might come too late
        faults.append({"robot": crash["robot"], "kind": "pilot_takeover", "at_s": crash["crash_s"] + 60, "lands": True})
    world["sortie"] |= {
        "wind_m_s": [round(wind.real, 2), round(wind.imag, 2)],
        "airspeed_m_s": rng.choice([10, 12, 16]),
        "flight_time_s": rng.choice([600, 900]),
        "drain_ratio": rng.choice([1.0, 2.0, 3.0]),
        "faults": faults,
    }
    return world | {"duration_s": 1200}


def _outages(rng: Random, names: list[str]) -> list[dict[str, Any]]:
    """Return a period in which one drone is cut off, shorter than land_after_s; or none."""
    start = round(rng.uniform(*OUTAGES_S), 1)
    outage = {"from_s": start, "until_s": start + rng.choice([3, 10, 30]), "groups": [[rng.choice(names)]]}
    return [outage] if rng.random() < 0.25 else []


def _faults(rng: Random, names: list[str]) -> list[dict[str, Any]]:
    """Return short failures of cameras, and batteries that run low."""
    faults = []
    for name in names:
        if rng.random() < 0.4:
            start = round(rng.uniform(*FAULTS_S), 1)
            faults.append({"robot": name, "kind": "camera", "at_s": start, "until_s": start + rng.choice([1, 2, 15])})
        if rng.random() < 0.4:
            faults.append({"robot": name, "kind": "low_battery", "at_s": rng.uniform(*FAULTS_S), "charge": 0.3})
    return faults


def _ground(rng: Random) -> Any:
    """Return the height of the ground as a function, m: a slope with waves, of up to 20 %. None is level ground."""
    if rng.random() < 0.5:
        return None
    slope, towards, waves = rng.uniform(0.0, 0.14), rng.uniform(0.0, math.tau), rng.uniform(0.0, 0.06)
    east, north = slope * math.cos(towards), slope * math.sin(towards)
    return lambda x, y: east * x + north * y + 25.0 * waves * math.sin((x + 0.3 * y) / 25.0)


def _grid(ground: Any, bounds: list[list[float]]) -> dict[str, Any]:
    (west, south), (east, north) = bounds
    columns, rows = (range(math.ceil(extent / _CELL) + 1) for extent in (east - west, north - south))
    heights = [[round(ground(west + _CELL * i, south + _CELL * j), 2) for i in columns] for j in rows]
    return {"south_west_m": [west, south], "cell_m": _CELL, "heights_m": heights}
