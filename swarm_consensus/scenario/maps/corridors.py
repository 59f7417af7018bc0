"""Fit the axis of a corridor scan into a survey task."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

import shapely

from swarm_consensus.scenario.maps.outlines import FieldOutline
from swarm_consensus.scenario.maps.surveys import DEFAULTS, MOST_CORNERS

_MOST_LANES = 500  # of a survey task; each straight piece of each line along the axis is one
_CLOSEST = 0.7  # least distance between two lines, in swaths, once the user has set the vehicle's localisation_m
_EXACT = 0.02  # m, tolerance that needs no wider corridor


def corridor(drawn: shapely.LineString, settings: Mapping[str, Any], notes: list[str]) -> FieldOutline:
    """Return the corridor along an axis, m. It is widened by as much as simplification moves the axis."""
    tolerance, width = _EXACT, settings["width_m"]
    axis, spacing = drawn.simplify(tolerance), _CLOSEST * settings.get("swath_m", DEFAULTS["swath_m"])
    while (count := len(axis.coords)) > 2 and tolerance < drawn.length:
        if count <= MOST_CORNERS and (count - 1) * math.ceil(width / spacing) <= _MOST_LANES:
            break
        axis = drawn.simplify(tolerance := 1.5 * tolerance)
        width = round(settings["width_m"] + 2.0 * tolerance, 2)
    if tolerance > _EXACT:
        fewer = f"so that {count} of the {len(drawn.coords):,} points of its axis suffice, which fit a task"
        notes.append(f"a corridor is widened from {settings['width_m']:g} to {width:g} m, {fewer}")
    shape = axis.buffer(0.5 * width, cap_style="flat", join_style="mitre", mitre_limit=2.0)
    return FieldOutline(shape, {**settings, "width_m": width}, axis)
