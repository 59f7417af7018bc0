"""The backgrounds of the console's map, as the server delivers them."""

from __future__ import annotations

import asyncio
import io
import json
from pathlib import Path
from typing import Any

import numpy as np
import pytest

pytest.importorskip("aiohttp")

from aiohttp.test_utils import TestClient, TestServer
from ground_station.console.map_files import ORIGIN, floor_plan, site, tile_file
from msgspec import structs
from PIL import Image

from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.console.background import Background, floor_image
from swarm_consensus.ground_station.console.server import ConsoleServer
from swarm_consensus.ground_station.preflight.checks import settings_digest
from swarm_consensus.motion.mapping.grid import grid_of
from swarm_consensus.scenario import Origin
from swarm_consensus.scenario.fingerprint import fingerprint_of
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.loading import dump


def fetched(background: Background, *paths: str, **headers: str) -> list[tuple[int, bytes, Any]]:
    async def whole() -> list[tuple[int, bytes, Any]]:
        async with TestClient(TestServer(ConsoleServer({}, None, background=background).app())) as client:
            answers = [await client.get(path, headers=headers) for path in paths]
            return [(answer.status, await answer.read(), answer.headers) for answer in answers]

    return asyncio.run(whole())


def test_an_imported_floor_plan_moves_with_its_world_and_is_found_from_a_run_folder(tmp_path: Path) -> None:
    (tmp_path / "old").mkdir()
    assert main(["import", str(floor_plan(tmp_path / "old")), "--out", str(tmp_path / "old" / "world.yaml")]) == 0
    (tmp_path / "old").rename(tmp_path / "new")
    (tmp_path / "copy.yaml").write_text(dump(load(tmp_path / "new" / "world.yaml")))
    assert Background(load(tmp_path / "copy.yaml")).describe()["floor"]


def test_robots_and_consoles_do_without_the_floor_plan(tmp_path: Path) -> None:
    plain, with_plan = site(), site(floor_plan=str(tmp_path / "gone.yaml"))
    robots = place(plain, np.random.default_rng(0))
    assert fingerprint_of(plain, robots).digest == fingerprint_of(with_plan, robots).digest
    assert settings_digest(plain) == settings_digest(with_plan)
    (tmp_path / "world.yaml").write_text(dump(with_plan))
    background = Background(load(tmp_path / "world.yaml"))
    assert background.describe()["floor"] is None
    assert "gone.yaml: no such file; name it with --floor-plan" in background.notes[0]
    with pytest.raises(InputError, match="no such file"):
        Background(plain, floor_plan=tmp_path / "gone.yaml")
    with pytest.raises(InputError, match="must be the YAML file of a Nav2 map, with image"):
        Background(plain, floor_plan=tmp_path / "world.yaml")


def test_a_large_floor_plan_is_reduced_in_place(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("swarm_consensus.ground_station.console.background.LONGEST", 50)
    found = floor_image(floor_plan(tmp_path, yaw=0.0))
    assert Image.open(io.BytesIO(found.png)).size == (50, 30)
    assert found.transform == pytest.approx([0.2, 0, 0, -0.2, -3, -2 + 6])  # the upper left corner


def test_tiles_are_served_with_rows_from_the_north_and_the_file_is_only_read(tmp_path: Path) -> None:
    path = tile_file(tmp_path / "a #1?.mbtiles", {(0, 0, 0): b"\x89PNG world", (2, 2, 2): b"\xff\xd8\xff Europe"})
    before = path.read_bytes()
    background = Background(site(), tiles=str(path))
    assert background.describe()["tiles"]["zooms"] == [0, 2]
    assert background.describe()["tiles"]["attribution"] == "© Mappers <i>"
    found, *missing = fetched(background, *(f"/background/tiles/{at}" for at in ("2/2/1", "2/2/2", "99/1/1", "2/x/1")))
    assert (found[1], found[2]["Content-Type"]) == (b"\xff\xd8\xff Europe", "image/jpeg")
    assert [status for status, *_ in missing] == [404] * 3
    assert (path.read_bytes(), list(tmp_path.iterdir())) == (before, [path])
    assert fetched(background, "/background/tiles/2/2/1", Host="other.example")[0][0] in (403, 404)
    path.unlink()
    assert fetched(background, "/background/tiles/2/2/1")[0][0] == 404


@pytest.mark.parametrize(
    ("tiles", "origin", "words"),
    [
        ({(0, 0, 0): b"\x89PNG"}, None, "no origin .* add origin"),
        ({(0, 0, 0): b"\x89PNG"}, Origin(latitude_deg=88, longitude_deg=0), "is 88, and tiles end at ±85"),
        ({(0, 0, 0): b"\x1f\x8b\x08"}, ORIGIN, "vector .* export it with PNG"),
        ({(2, 0, 0): b"\x89PNG"}, ORIGIN, "no tile of the site at latitude 60"),
        (b"no database, but long enough to have a header", ORIGIN, "is not an MBTiles file"),
        (b"", ORIGIN, "is not an MBTiles file"),
        (None, ORIGIN, "no such file"),
    ],
)
def test_an_unusable_tile_file_is_refused_with_a_repair(tmp_path: Path, tiles: Any, origin: Any, words: str) -> None:
    path = tmp_path / "site.mbtiles"
    if tiles is not None:
        path.write_bytes(tiles) if isinstance(tiles, bytes) else tile_file(path, tiles)
    with pytest.raises(InputError, match=words):
        Background(structs.replace(site(), origin=origin), tiles=str(path))


@pytest.mark.parametrize(
    "url",
    [
        "http://localhost/{z}/{x}",
        "ftp://localhost/{z}/{x}/{y}",
        "http://{s}.localhost/{z}/{x}/{y}",
        "http://*;/{z}{x}{y}",
    ],
)
def test_a_malformed_tile_server_is_refused(url: str) -> None:
    with pytest.raises(InputError, match="must have the form"):
        Background(site(), tiles=url)


def test_the_policy_admits_another_host_only_for_the_images_of_a_named_server() -> None:
    named = Background(site(), tiles="http://127.0.0.1:9/{z}/{x}/{y}.png?key=1")
    strict, wider = (fetched(each, "/")[0][2]["Content-Security-Policy"] for each in (Background(site()), named))
    assert "http" not in strict
    assert [rule.split()[0] for rule in wider.split(";") if "http://127.0.0.1:9" in rule.split()] == ["img-src"]


def test_only_the_changed_tiles_of_the_discovered_map_are_sent() -> None:
    def since(version: int) -> list[Any]:
        return list(json.loads(fetched(background, f"/background/discovered/{version}")[0][1])["tiles"])

    background, free = Background(), np.ones((32, 32), np.uint8)
    wall = free.copy()
    wall[1, 31] = 2  # second from the west in the northern row
    assert background.update() is None
    versions = []
    for tiles in ({(0, 0): free, (1, 0): free}, {(0, 0): free, (1, 0): free}, {(0, 0): free, (-2, 3): wall}):
        background.show(grid_of(tiles))
        versions.append((background.update() or {})["version"])
    assert versions == [1, 1, 2]
    assert sorted(since(1)) == [[-2, 3, "12" + "1" * 1022], [1, 0, ""]]
    assert (len(since(0)), since(2)) == (3, [])
    background.show(grid_of({(-2, 3): wall}, most=4))  # a large map arrives with coarser cells
    background.update()
    assert [-2, 3, "2111"] in since(2)
