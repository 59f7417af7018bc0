"""Maps beyond a limit are refused with a sentence that names the limit."""

from __future__ import annotations

import json
import zipfile
from pathlib import Path

import numpy as np
import pytest
from PIL import Image

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import map_limits as limits
from swarm_consensus.scenario.maps.worlds import imported

PLAN = "image: plan.pgm\nresolution: 0.05\norigin: [0, 0, 0]\n"


def _refusal(path: Path) -> str:
    with pytest.raises(InputError, match="which is the limit") as caught:
        imported(path, 0.1)
    return str(caught.value)


def test_a_large_file_is_refused(tmp_path: Path) -> None:
    with (tmp_path / "a.geojson").open("wb") as stream:
        stream.truncate(limits.FILE_BYTES + 1)
    assert "32,000,000 bytes" in _refusal(tmp_path / "a.geojson")


@pytest.mark.slow
def test_an_archive_is_not_unpacked_beyond_the_limit(tmp_path: Path) -> None:
    with zipfile.ZipFile(tmp_path / "a.kmz", "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
        archive.writestr("doc.kml", b" " * (limits.FILE_BYTES + 1))
    assert "32,000,000 bytes when unpacked" in _refusal(tmp_path / "a.kmz")


@pytest.mark.parametrize("side", [12_500, 100_000])  # below and above Pillow's own limit
def test_a_large_image_is_refused_from_its_header(tmp_path: Path, side: int) -> None:
    (tmp_path / "plan.pgm").write_text(f"P5 {side} {side} 255 ")
    (tmp_path / "plan.yaml").write_text(PLAN)
    assert "150,000,000 pixels" in _refusal(tmp_path / "plan.yaml")


def test_an_image_of_noise_is_refused(tmp_path: Path) -> None:
    Image.fromarray(np.random.default_rng(0).random((1000, 1000)) < 0.5).convert("L").save(tmp_path / "plan.pgm")
    (tmp_path / "plan.yaml").write_text(PLAN)
    assert "500,000 corners" in _refusal(tmp_path / "plan.yaml")


def test_an_image_of_speckles_is_refused_before_it_is_traced(tmp_path: Path) -> None:
    pixels = np.full((2 * 142 + 1, 2 * 142 + 1), 254, dtype=np.uint8)
    pixels[1::2, 1::2] = 0  # 142² = 20,164
    Image.fromarray(pixels).save(tmp_path / "plan.pgm")
    (tmp_path / "plan.yaml").write_text(PLAN)
    assert "20,000 separate obstacles, which is the limit; remove speckles, crop" in _refusal(tmp_path / "plan.yaml")


@pytest.mark.parametrize(
    ("text", "words"),
    [
        (json.dumps({"type": "MultiLineString", "coordinates": [[[8, 47], [8, 48]]] * 20_001}), "20,000 shapes"),
        (json.dumps({"type": "LineString", "coordinates": [0] * 500_001}), "500,000 corners"),
        ('{"a": [' + "[]," * 700_000, "700,000 JSON arrays"),
        ("<kml>" + "<Folder>" * 100, "100 levels"),
        ('{"type": "Feature", "geometry": ' * 102 + "null" + "}" * 102, "100 levels"),
    ],
    ids=["shapes", "corners", "arrays", "folders", "features"],
)
def test_a_complex_vector_map_is_refused(tmp_path: Path, text: str, words: str) -> None:
    (tmp_path / "map").write_text(text)
    assert words in _refusal(tmp_path / "map")


def test_the_manual_states_the_limits() -> None:
    page = (Path(__file__).parents[3] / "docs" / "specification" / "maps.md").read_text()
    for limit in (limits.FILE_BYTES, limits.PIXELS, limits.SHAPES, limits.CORNERS, limits.CONTAINERS, limits.DEPTH):
        assert f"| {limit:,} |" in page
