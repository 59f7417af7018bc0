"""The world file in docs/flying.md is valid."""

from __future__ import annotations

import re
from pathlib import Path

from swarm_consensus.scenario.reading.loading import parse

PAGE = (Path(__file__).parents[2] / "docs" / "flying.md").read_text(encoding="utf-8")


def test_its_world_file_can_be_flown() -> None:
    example = re.search(r"```yaml\n(.*?)```", PAGE, re.DOTALL)
    assert example is not None
    world = parse(example.group(1), "site.yaml")
    assert world.origin is not None
    assert not world.armed
