"""Nav2's speed masks become zones that are nowhere faster than the mask's cells."""

from __future__ import annotations

import json
import math
import re
from pathlib import Path

import numpy as np
import pytest
import shapely
from PIL import Image

from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.scenario.limits import MOST_CORNERS, MOST_ZONES
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.inclusion import with_map

ABSOLUTE = {"speed_type": "absolute", "speed_base": 0, "speed_multiplier": 0.02}


def save(folder: Path, name: str, pixels, **keys) -> None:
    Image.fromarray(np.array(pixels, dtype=np.uint8)).save(folder / f"{name}.png")
    (folder / f"{name}.yaml").write_text(
        json.dumps({"image": f"{name}.png", "resolution": 1, "origin": [0, 0, 0]} | keys)
    )


def world(folder: Path, pixels, mask=None, own=None, **keys) -> dict:
    """Return a free hall of 20 by 20 m with a mask."""
    save(folder, "hall", np.full((20, 20), 254))
    save(folder, "speed", pixels, **{"mode": "scale", "free_thresh": 0, "occupied_thresh": 1} | (mask or {}))
    return with_map(own or {}, {"file": "hall.yaml", "speed_mask": "speed.yaml"} | keys, folder)


def limits_at(content: dict, x, y, key: str = "speed_share"):
    shapes = [(shapely.Polygon(zone["polygon_m"]), zone.get(key, math.inf)) for zone in content["zones"]]
    return np.min([np.where(shapely.intersects_xy(shape, x, y), limit, math.inf) for shape, limit in shapes], axis=0)


@pytest.mark.parametrize(
    ("row", "mask", "keys", "expected"),
    [
        ([254, 191, 127, 0], {}, {}, [math.inf, 0.75, 0.5, math.inf]),  # values 0, 25, 50, and 100 for a limit of 0
        ([0, 51], {"negate": 1}, {}, [math.inf, 0.8]),
        ([230, 153], {"free_thresh": 0.2, "occupied_thresh": 0.6}, {}, [math.inf, 0.5]),  # 153 is 0.4 dark
        ([0, 30, 100, 101], {"mode": "raw"}, ABSOLUTE, [math.inf, 0.6, 2.0, math.inf]),
        ([10, 40, 90], {"mode": "raw"}, {"speed_base": 150, "speed_multiplier": -2}, [math.inf, 0.7, math.inf]),
        ([0, 127, 255], {"mode": "trinary"}, {"speed_multiplier": -0.6}, [0.4, math.inf, math.inf]),
        ([(127, 255), (127, 254)], {}, {}, [0.5, math.inf]),
        ([(0, 255, 0), (0, 0, 255)], {}, {}, [0.33, 0.11]),  # the lower of mean (85) and luminance (150 and 29)
    ],
)
def test_a_cell_has_the_limit_that_nav2_gives_it(tmp_path, row, mask, keys, expected) -> None:
    key = "speed_m_s" if keys is ABSOLUTE else "speed_share"
    assert limits_at(world(tmp_path, [row], mask, **keys), np.arange(len(row)) + 0.5, 0.5, key).tolist() == expected


def test_a_mask_has_its_own_origin_and_resolution_but_no_yaw(tmp_path) -> None:
    content = world(tmp_path, [[255, 127], [255, 255]], {"origin": [-1, 3, 0.5], "resolution": 2})
    (zone,) = content["zones"]
    assert shapely.Polygon(zone["polygon_m"]).bounds == pytest.approx((1, 5, 3, 7), abs=0.1)
    assert "yaw of 0.5 rad, which is ignored" in content["included_map"]["notes"][-1]


def test_a_fast_island_in_a_slow_area_stays_fast(tmp_path) -> None:
    content = world(tmp_path, np.pad([[255]], 1, constant_values=127))
    assert limits_at(content, [0.5, 1.5, 2.5], 1.5).tolist() == [0.5, math.inf, 0.5]


@pytest.mark.release_after(1)
@pytest.mark.parametrize(
    "seed", [pytest.param(seed, marks=pytest.mark.slow if seed < 4 else pytest.mark.release) for seed in range(60)]
)
def test_simplification_never_raises_the_limit_of_a_cell(tmp_path, seed) -> None:
    rng = np.random.default_rng(seed)
    rows, columns = np.indices(rng.integers(30, 70, 2))
    noise = rng.integers(0, 100, rows.shape)
    values = [
        np.clip(99 - 3 * np.hypot(rows - 20, columns - 25), 0, 99).astype(int),
        noise,
        noise * (rng.random(rows.shape) < 0.08),
        noise[rows // 7, (rows + columns) // 9],
    ][seed % 4]
    cell, origin = rng.uniform(0.05, 0.4), rng.uniform(-1.0, 5.0, 2)
    taken = [{"name": f"own_{n}", "polygon_m": [[0, 0], [1, 0], [0, 1]]} for n in range((0, 60, 127)[seed % 3])]
    mask = {"mode": "raw", "resolution": cell, "origin": origin.tolist()}
    content = world(tmp_path, values[::-1], mask, {"zones": taken}, tolerance_m=float(rng.choice([0.001, 0.1, 0.3])))
    polygons = [zone["polygon_m"] for zone in content["zones"]]
    assert len({zone["name"] for zone in content["zones"]}) == len(polygons) <= MOST_ZONES
    assert sum(map(len, polygons)) <= MOST_CORNERS
    assert all(shapely.Polygon(polygon).is_valid for polygon in polygons)
    for right, up in ((0.01, 0.01), (0.01, 0.99), (0.5, 0.5), (0.99, 0.01), (0.99, 0.99)):
        x, y = origin[0] + cell * (columns + right), origin[1] + cell * (rows + up)
        judged = (values > 0) & (np.minimum(x, y) > 0.3) & (np.maximum(x, y) < 19.7)  # on the hall's floor
        assert (limits_at(content, x, y) <= (100 - values) / 100)[judged].all()


def test_an_own_zone_of_the_same_name_lifts_no_limit(tmp_path) -> None:
    own = {"zones": [{"name": "speed_50", "polygon_m": [[5, 5], [6, 5], [5, 6]]}]}
    assert [zone["name"] for zone in world(tmp_path, [[127]], own=own)["zones"]] == ["speed_50", "speed_50_2"]


@pytest.mark.parametrize(
    ("mask", "keys", "message"),
    [
        ({"origin": [50, 0, 0]}, {}, "limits the speed nowhere"),
        ({"mode": "trinary"}, {}, "limits the speed nowhere"),
        ({}, {"speed_type": "absolute"}, "map.speed_type is absolute, which needs map.speed_base"),
        ({}, ABSOLUTE | {"speed_multiplier": 0.0004}, "has a limit of 0.02 m/s, must be at least 0.05 m/s"),
        ({}, {"speed_mask": "sped.yaml"}, "map.speed_mask is 'sped.yaml', but there is no file"),
        ({}, {"speed_mask": "speed.png"}, "pass its YAML file"),
        ({}, {"speed_mask": "", "speed_base": 50}, "map.speed_base is given without a mask; set map.speed_mask"),
        ({}, {"level": "L1"}, "map.level is for buildings"),
        ({"origin": [0, 0, 1]}, {"file": "speed.yaml"}, "rotates the walls but not the speed mask"),
    ],
)
def test_a_mask_that_cannot_be_obeyed_is_refused(tmp_path, mask, keys, message) -> None:
    with pytest.raises(InputError, match=re.escape(message)):
        world(tmp_path, [[127]], mask, **keys)


def test_the_command_takes_the_same_keys(tmp_path, monkeypatch, capsys) -> None:
    (zone,) = world(tmp_path, [[127]], **ABSOLUTE)["zones"]
    monkeypatch.chdir(tmp_path)
    words = "import hall.yaml --speed-mask speed.yaml --speed-type absolute --speed-multiplier 0.02 --out site.yaml"
    assert main([*words.split(), "--speed-base", "nan"]) == 2
    assert "--speed-base is nan, must be a finite number" in capsys.readouterr().err
    assert main([*words.split(), "--speed-base", "0"]) == 0
    assert [(each.polygon_m, each.speed_m_s) for each in load(tmp_path / "site.yaml").zones] == [(zone["polygon_m"], 1)]
