"""The pages on autopilots name every parameter that the driver checks."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from swarm_consensus.vehicles.mavlink.ardupilot import ARDUPILOT
from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.parameters import names_of
from swarm_consensus.vehicles.mavlink.px4 import PX4

DOCS = Path(__file__).parents[2] / "docs"
PAGE = "".join((folder / "autopilots.md").read_text(encoding="utf-8") for folder in (DOCS, DOCS / "specification"))


@pytest.mark.parametrize("autopilot", [ARDUPILOT, PX4], ids=lambda each: each.name)
def test_page_has_every_parameter_and_the_supported_versions(autopilot: Autopilot) -> None:
    assert set(names_of(autopilot.rules)) <= set(re.findall(r"`([A-Z][A-Z0-9_]+)`", PAGE))
    assert "{}.{} to {}.{}".format(*autopilot.versions[0], *autopilot.versions[1]) in PAGE
