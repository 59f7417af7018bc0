"""Read the camera of a QGroundControl survey, and choose the keys that give a task the plan's spacing."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.syntax.form import spell

INTERVAL = 1.0  # s between two pictures, if the plan does not say; the default of a task's camera
_BOUNDS = {  # those of a task's ``camera`` and ``overlap``, in the plan's units: mm, pixels, percent and s
    "SensorWidth": (0.5, 1000.0),
    "SensorHeight": (0.5, 1000.0),
    "FocalLength": (0.5, 1000.0),
    "ImageWidth": (16.0, 100_000.0),
    "ImageHeight": (16.0, 100_000.0),
    "FrontalOverlap": (0.0, 95.0),
    "SideOverlap": (0.0, 95.0),
    "MinTriggerInterval": (0.0, 60.0),
}
_SHORTEST_INTERVAL = 0.1  # s
_ALIKE = 0.01  # relative difference of two lengths that count as the same


def camera_settings(given: Mapping[str, Any], notes: list[str]) -> dict[str, Any]:
    """Return ``camera`` and ``overlap`` for a ``CameraCalc``, or nothing if its camera is manual.

    Raises `InputError` with the end of a sentence.
    """
    if "FocalLength" not in given or str(given.get("CameraName")).startswith("Manual"):
        return {}
    values: dict[str, Any] = {"MinTriggerInterval": 0.0, **given}
    for key, (least, most) in _BOUNDS.items():
        if not (isinstance(value := values.get(key), (int, float)) and least <= value <= most):
            found = f"whose CameraCalc.{key} is {spell(value)}, must be from {least:g} to {most:g}"
            raise InputError([f"{found}; in QGroundControl, correct it or choose the manual camera"])
    sensor = [values["SensorWidth"], values["SensorHeight"]]
    pixels = [round(values["ImageWidth"]), round(values["ImageHeight"])]
    used = round(sensor[0] * pixels[1] / pixels[0], 3)  # QGroundControl assumes square pixels
    if not math.isclose(used, sensor[1], rel_tol=_ALIKE):
        notes.append(f"the sensor's height is {used:g} mm instead of {sensor[1]:g}, so that it has the pictures' shape")
        sensor[1] = used
    order = 1 if given.get("Landscape", True) else -1  # the first side lies across the lanes
    camera = {"sensor_mm": sensor[::order], "focal_mm": values["FocalLength"], "pixels": pixels[::order]}
    if interval := values["MinTriggerInterval"]:
        camera["interval_s"] = max(interval, _SHORTEST_INTERVAL)
    else:
        notes.append(f"the plan gives no MinTriggerInterval, so camera.interval_s is {INTERVAL:g}; enter your own")
    return {"camera": camera, "overlap": [round(values[key] / 100.0, 4) for key in ("FrontalOverlap", "SideOverlap")]}


def spacing_of(settings: Mapping[str, Any]) -> dict[str, float]:
    """Return the ``trigger_m`` and ``swath_m`` that follow from a survey's ``camera``, ``overlap`` and height."""
    scale = settings.get("above_ground_m", settings.get("altitude_m")) / settings["camera"]["focal_mm"]
    (across, along), (forward, side) = settings["camera"]["sensor_mm"], settings["overlap"]
    return {"trigger_m": scale * along * (1.0 - forward), "swath_m": scale * across * (1.0 - side)}


def without_repetition(settings: Mapping[str, Any], name: str, notes: list[str]) -> dict[str, Any]:
    """Return a survey's keys with either ``overlap`` or the two distances. The distances apply if they disagree."""
    if "camera" not in settings:
        return dict(settings)
    derived = spacing_of(settings)
    if all(math.isclose(settings[key], value, rel_tol=_ALIKE) for key, value in derived.items()):
        return {key: value for key, value in settings.items() if key not in derived}
    notes.append(f"{name} has swath_m and trigger_m instead of the plan's overlap, which gives other distances")
    return {key: value for key, value in settings.items() if key != "overlap"}
