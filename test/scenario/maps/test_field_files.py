"""Import of fields from Mission Planner's polygons, KMZ and shapefiles."""

from __future__ import annotations

import json
import sys
import zipfile
from pathlib import Path
from typing import Any

import pytest
import shapely

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.maps import archives
from swarm_consensus.scenario.maps.worlds import imported, origin_at
from swarm_consensus.scenario.reading.loading import parse

pyproj, shapefile = pytest.importorskip("pyproj"), pytest.importorskip("shapefile")

# longitude and latitude, clockwise; 0.001 degrees are 68.7 m east and 111.3 m north here
FIELD = [(4.0, 52.0), (4.0, 52.001), (4.001, 52.001), (4.001, 52.0), (4.0, 52.0)]
POND = [(4.0004, 52.0004), (4.0004, 52.0006), (4.0006, 52.0006), (4.0006, 52.0004), (4.0004, 52.0004)]
UTM = 32631


def layer(path: Path, *shapes: tuple[Any, str], system: int = UTM, kind: str = "poly") -> Path:
    """Write a shapefile whose shapes are given by their rings and their value in the column `building`."""
    convert = pyproj.Transformer.from_crs(4326, system, always_xy=True).transform
    with shapefile.Writer(str(path)) as writer:
        writer.field("building", "C")
        for rings, building in shapes:
            getattr(writer, kind)([[convert(*corner) for corner in ring] for ring in rings])
            writer.record(building)
    path.with_suffix(".prj").write_text(pyproj.CRS(system).to_wkt("WKT1_ESRI"))
    return path.with_suffix(".shp")


def zipped(folder: Path) -> Path:
    files = sorted(folder.iterdir())
    with zipfile.ZipFile(folder / "all.zip", "w", zipfile.ZIP_DEFLATED) as archive:
        for path in files:
            archive.write(path, f"export/{path.name}")
            archive.writestr(f"__MACOSX/export/._{path.name}", "attributes")
    return folder / "all.zip"


def world(path: Path, swath: float | None = 10.0) -> tuple[Scenario, str]:
    text, notes = imported(path, 0.1, origin_at(52, 4), swath=swath)
    return parse(text, "site"), "\n".join(notes)


def assert_surveys_the_field(scenario: Scenario) -> None:
    (task,) = scenario.tasks
    assert shapely.Polygon(task.survey.polygon_m).bounds == pytest.approx((0, 0, 68.7, 111.3), abs=0.1)


def test_a_polygon_of_mission_planner_is_a_field_only_with_a_swath(tmp_path: Path) -> None:
    text = "#saved by Mission Planner\n" + "".join(f"{latitude} {longitude}\n" for longitude, latitude in FIELD)
    for name in ("field.poly", "fence.fen"):
        (tmp_path / name).write_text(text)
    assert_surveys_the_field(world(tmp_path / "field.poly")[0])
    assert world(tmp_path / "field.poly", None)[0].tasks == []
    with pytest.raises(InputError, match="has no survey"):
        world(tmp_path / "fence.fen")


def test_a_kmz_has_fields(tmp_path: Path) -> None:
    ring = f"<LinearRing><coordinates>{' '.join(f'{x},{y},0' for x, y in FIELD)}</coordinates></LinearRing>"
    (tmp_path / "doc.kml").write_text(f"<kml><Polygon><outerBoundaryIs>{ring}</outerBoundaryIs></Polygon></kml>")
    assert_surveys_the_field(world(zipped(tmp_path))[0])


@pytest.mark.parametrize("system", [4326, UTM, 3857, pytest.param(28992, marks=pytest.mark.slow)])
def test_a_shapefile_is_converted_with_its_holes(tmp_path: Path, system: int) -> None:
    scenario, _ = world(layer(tmp_path / "field", ([FIELD, POND[::-1]], ""), system=system))
    assert_surveys_the_field(scenario)
    assert (len(scenario.tasks[0].survey.holes_m), len(scenario.obstacles)) == (1, 1)


@pytest.mark.slow
def test_an_inexact_conversion_gets_a_note(tmp_path: Path) -> None:
    kansas = [(x - 104, y - 12) for x, y in FIELD]
    notes = imported(layer(tmp_path / "nad27", ([kansas], ""), system=4267), 0.1)[1]
    assert "'NAD27' is converted to WGS 84 with an error of about" in notes[0]


def drawing(path: Path, system: str, corners: list[Any]) -> Path:
    """Write a polygon as GML or as GeoJSON, by the file's suffix."""
    ring = f"<LinearRing><posList>{' '.join(f'{u} {v}' for u, v in corners)}</posList></LinearRing>"
    gml = f'<Polygon xmlns="http://www.opengis.net/gml" srsName="{system}"><exterior>{ring}</exterior></Polygon>'
    geojson = {"type": "Polygon", "coordinates": [corners], "crs": {"type": "name", "properties": {"name": system}}}
    path.write_text(gml if path.suffix == ".gml" else json.dumps(geojson))
    return path


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "system", "code", "is_x_first"),
    [
        ("field.json", "urn:ogc:def:crs:EPSG:6.6:4230", 4230, True),  # ED50, which is 130 m off here
        ("field.json", "EPSG:32631", UTM, True),
        ("field.gml", "http://www.opengis.net/def/crs/EPSG/0/4230", 4230, False),
        ("field.gml", "urn:ogc:def:crs:EPSG::25831", 25831, False),  # east first
        ("field.gml", "urn:ogc:def:crs:EPSG::3035", 3035, False),  # north first
        ("field.gml", "EPSG:3035", 3035, True),
    ],
)
def test_geojson_and_gml_are_converted(tmp_path: Path, name: str, system: str, code: int, is_x_first: bool) -> None:
    convert = pyproj.Transformer.from_crs(4326, code, always_xy=is_x_first).transform
    corners = [convert(*(corner if is_x_first else corner[::-1])) for corner in FIELD]
    assert_surveys_the_field(world(drawing(tmp_path / name, system, corners))[0])


@pytest.mark.parametrize("name", ["field.json", "field.gml"])
@pytest.mark.parametrize(
    ("system", "problem"),
    [
        ("EPSG:4004", "no known conversion to WGS 84"),
        ("EPSG:99999", "which is no known coordinate system"),
        ("EPSG:32631", r"a projection, but the corner \[4.0, 52.0\] seems to be in degrees"),
    ],
)
def test_a_drawing_in_an_unknown_or_wrong_system_is_refused(
    tmp_path: Path, name: str, system: str, problem: str
) -> None:
    with pytest.raises(InputError, match=problem):
        world(drawing(tmp_path / name, system, FIELD))


def test_any_part_in_upper_case_names_a_shapefile_and_the_index_is_optional(tmp_path: Path) -> None:
    layer(tmp_path / "field", ([FIELD], "")).with_suffix(".shx").unlink()
    for path in list(tmp_path.iterdir()):
        path.rename(tmp_path / path.name.upper())
    assert_surveys_the_field(world(tmp_path / "FIELD.DBF")[0])


@pytest.mark.slow
def test_all_layers_of_an_archive_are_read_with_their_roles(tmp_path: Path) -> None:
    layer(tmp_path / "parcels", ([FIELD], ""), ([[(x + 0.002, y) for x, y in FIELD]], "barn"))
    layer(tmp_path / "no_fly_zones", ([POND], ""), system=4326)
    layer(tmp_path / "fences", ([[(4.0015, 52.0), (4.0015, 52.0005)]], ""), kind="line")
    scenario, notes = world(zipped(tmp_path))
    assert_surveys_the_field(scenario)
    assert sorted(each.keep_out for each in scenario.obstacles) == [False, False, True]
    assert "lines are walls" in notes


def test_a_deleted_shape_is_left_out(tmp_path: Path) -> None:
    path = layer(tmp_path / "field", ([POND], "barn"), ([FIELD], ""))
    path.with_suffix(".dbf").write_bytes(path.with_suffix(".dbf").read_bytes().replace(b" barn", b"*barn"))
    scenario, _ = world(path)
    assert (len(scenario.tasks), scenario.obstacles) == (1, [])


UNKNOWN_DATUM = 'GEOGCS["Mine",DATUM["Mine",SPHEROID["Mine",6378000,299]],PRIMEM["Greenwich",0],UNIT["Degree",0.01745]]'


@pytest.mark.parametrize(
    ("suffix", "content", "problem"),
    [
        (".prj", None, "field.prj is missing, which names its coordinate system; put it beside field.shp"),
        (".dbf", None, "field.dbf is missing"),
        (".prj", "PROJCS[", "field.prj is .*, which is no known coordinate system; export"),
        (".prj", 'LOCAL_CS["Site",UNIT["metre",1]]', "names 'Site', which has no known conversion to WGS 84"),
        (".prj", UNKNOWN_DATUM, "names 'Mine', which has no known conversion"),
        (".prj", "EPSG:4326", "field.prj does not fit the corner"),
        (".shp", "", "is damaged"),
        (".dbf", "name\nwheat\n", "is damaged"),
    ],
)
def test_a_bad_shapefile_is_refused_with_the_repair(tmp_path: Path, suffix: str, content: Any, problem: str) -> None:
    path = layer(tmp_path / "field", ([FIELD], ""))
    path.with_suffix(suffix).unlink()
    if content is not None:
        path.with_suffix(suffix).write_text(content)
    with pytest.raises(InputError, match=problem):
        world(path)


@pytest.mark.parametrize("library", ["shapefile", "pyproj"])
def test_a_missing_library_is_named(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, library: str) -> None:
    path = layer(tmp_path / "field", ([FIELD], ""))
    monkeypatch.setitem(sys.modules, library, None)
    with pytest.raises(InputError, match="pip install pyshp pyproj"):
        world(path)


def test_the_limit_of_an_archive_applies_to_all_its_files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(archives, "FILE_BYTES", 1000)
    for suffix in (".shp", ".dbf"):
        (tmp_path / f"field{suffix}").write_bytes(bytes(600))
    with pytest.raises(InputError, match="more than 1,000 bytes when unpacked"):
        world(zipped(tmp_path))
