"""The pages about vehicles match the presets and the defaults."""

from __future__ import annotations

import math
from pathlib import Path

import yaml
from experiments.default_vehicles import model

from swarm_consensus.robot.presets import presets
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.scenario.models import FIELDS
from swarm_consensus.scenario.placement import separation

DOCS = Path(__file__).parents[2] / "docs"
PAGE = "\n".join((DOCS / name).read_text(encoding="utf-8") for name in ("vehicles.md", "specification/vehicles.md"))
IN_THE_TEXT = {"creep_tracking_m", "localisation_m", "wheel_speed_m_s", "track_m"}  # not in the table of presets


def rows(part: str) -> list[list[str]]:
    """Return the cells of the first table after the given text."""
    lines = PAGE.split(part, 1)[1].splitlines()
    start = next(index for index, line in enumerate(lines) if " | " in line)
    end = next(index for index in range(start, len(lines)) if "|" not in lines[index])
    return [[cell.strip(" `") for cell in line.strip("|").split("|")] for line in lines[start:end] if "---" not in line]


def written(value: str | float | tuple[float, ...] | None) -> str:
    if isinstance(value, tuple):
        return f"[{', '.join(map(written, value))}]"
    return value if isinstance(value, str) else "none" if value is None or math.isinf(value) else f"{value:g}"


def test_the_table_has_the_numbers_of_all_presets() -> None:
    (_, *names), *fields = rows("## Presets")
    assert set(names) == set(presets())
    assert {field for field, *_ in fields} == FIELDS.keys() - IN_THE_TEXT
    assert {name for name, *_ in rows("## Known vehicles")[1:]} == {*presets(), "rover`, `multirotor"} - {*VEHICLES}
    [(name, bound)] = [(name, each.localisation) for name, each in presets().items() if any(each.localisation)]
    assert f"Only `{name}` has a `localisation_m`, of {written(bound)}" in PAGE
    for name, preset in presets().items():
        limit = f"`{name}` has a wheel limit of {preset.wheel_speed:g} m/s at a track of {preset.track:g} m"
        assert (limit in PAGE) == bool(preset.track)
    for field, *cells in fields:
        for name, cell in zip(names, cells, strict=True):
            value = getattr(presets()[name], FIELDS.get(field, field))
            assert cell == written(value), (name, field)


def test_every_field_is_explained() -> None:
    told = " ".join(first for first, *_ in rows("## What each number means"))
    assert all(field in told for field in FIELDS)


def test_stopping_distances_follow_from_the_data_and_cover_what_was_measured() -> None:
    (_, *speeds), (_, *measured), (_, *stated) = rows("- `jackal`:")
    copter = presets()["copter_450"]
    for speed, rested, way in zip(speeds, measured, stated, strict=True):
        told = float(speed.removesuffix(" m/s"))
        assert f"{copter.stopping(told):.2f}" == way
        assert told > copter.speed or float(way) >= float(rested)


def test_the_defaults_shown_are_the_real_ones() -> None:
    models = [model({"kind": kind}) for kind in ("rover", "multirotor")]
    shown = {key: cell for key, _, cell in rows("## What each number means")}
    for key in ("lag_s", "braking_m_s2", "silence_s", "yaw_rate_rad_s", "height_m"):
        assert shown[key].endswith(", ".join(written(getattr(each, FIELDS[key])) for each in models))
    cart = model(yaml.safe_load(PAGE.split("```yaml")[1].split("```")[0])["vehicles"]["cart"])
    assert f"keep their centres {separation(cart, cart):.2f} m apart" in PAGE
