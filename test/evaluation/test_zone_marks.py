"""Zones in plots and in RViz."""

from __future__ import annotations

import json
import math
from xml.etree import ElementTree as ET

import pytest
from msgspec.structs import replace
from support.zoned_world import HOSTILE, zoned_world

from swarm_consensus.evaluation import plots
from swarm_consensus.evaluation.drawing import svg
from swarm_consensus.evaluation.ground_map import ground_of
from swarm_consensus.rovers.judges.zone_marks import zone_marks
from swarm_consensus.scenario import ZoneSpec
from swarm_consensus.scenario.reading.loading import parse

WORLD = parse(json.dumps(zoned_world()), "zoned")


def test_invalid_outlines_are_drawn_if_they_have_three_corners() -> None:
    outlines = {"none": [], "short": [[0], [1], [2]], "dot": [[1, 1]] * 3, "bow": [[0, 0], [1, 1], [1, 0], [0, 1]]}
    zones = [ZoneSpec(name, corners, direction_rad=0.0) for name, corners in outlines.items()]
    assert [mark.name for mark in zone_marks(replace(WORLD, zones=zones))] == ["dot", "bow"]


def test_markers_have_the_rules_and_the_direction() -> None:
    texts = [shape.text for shape in ground_of(WORLD) if shape.text]
    assert texts[:3] == ["room: capacity 1", "aisle_4: one-way, 0.3 m/s", "gate: door"]
    north = ZoneSpec("lane", [[0, 0], [3, 0], [3, 3], [0, 3]], direction_rad=math.pi / 2)
    (arrow,) = [shape for shape in ground_of(replace(WORLD, zones=[north])) if "direction" in shape.space]
    assert [point[:2] for point in arrow.points[:2]] == [(1.5, 0.5), (1.5, 2.5)]


@pytest.mark.slow
def test_a_plot_has_a_legend_and_names_stay_text() -> None:
    texts = set(ET.fromstring(svg(lambda axes: plots.zones(axes, WORLD, 30))).itertext())
    assert {"door", "capacity", "one-way", "speed limit", f"{HOSTILE}: 50% speed"} <= texts
