"""docs/vehicles.md matches the presets and the output of `swarm check`."""

from __future__ import annotations

import math
import re
from pathlib import Path

import pytest

from swarm_consensus.cli import main
from swarm_consensus.robot.presets import presets
from swarm_consensus.scenario.models import FIELDS

PAGE = (Path(__file__).parents[2] / "docs" / "vehicles.md").read_text(encoding="utf-8")


def rows(part: str) -> list[list[str]]:
    """Return the cells of the first table after the given text."""
    lines = PAGE.split(part, 1)[1].splitlines()
    start = next(index for index, line in enumerate(lines) if line.startswith("|"))
    end = next(index for index in range(start, len(lines)) if not lines[index].startswith("|"))
    return [[cell.strip(" `") for cell in line.strip("|").split("|")] for line in lines[start:end] if "---" not in line]


def written(value: str | float | tuple[float, ...] | None) -> str:
    if isinstance(value, tuple):
        return f"[{', '.join(map(written, value))}]"
    return value if isinstance(value, str) else "none" if value is None or math.isinf(value) else f"{value:g}"


def test_the_table_has_the_numbers_of_all_presets() -> None:
    (_, *names), *fields = rows("## Known vehicles")
    assert set(names) == set(presets())
    assert {field for field, *_ in fields} == {"kind", *FIELDS}
    for field, *cells in fields:
        for name, cell in zip(names, cells, strict=True):
            value = getattr(presets()[name], FIELDS.get(field, field))
            assert cell == written(value), (name, field)


def test_every_field_is_explained() -> None:
    told = " ".join(first for first, *_ in rows("## What each number means"))
    assert all(field in told for field in FIELDS)


def test_stopping_distances_follow_from_the_data_and_cover_what_was_measured() -> None:
    (_, *speeds), (_, *measured), (_, *stated) = rows("choices |\n")
    model = presets()["copter_450"]
    for speed, rested, way in zip(speeds, measured, stated, strict=True):
        told = float(speed.removesuffix(" m/s"))
        assert f"{model.stopping(told):.2f}" == way
        assert told > model.speed or float(way) >= float(rested)


def test_the_output_shown_is_the_real_output(capsys: pytest.CaptureFixture[str]) -> None:
    shown = re.search(r"\$ swarm check swap --vehicle copter_450\n(.*?)```", PAGE, re.DOTALL)
    assert shown is not None
    assert main(["check", "swap", "--vehicle", "copter_450"]) == 0
    assert capsys.readouterr().out == shown[1]
