"""The key ``terrain``: GeoTIFFs become grids, and whatever cannot be flown is refused with its cause."""

from __future__ import annotations

import re
import sys
import warnings

import numpy as np
import pytest
import yaml
from hills import ORIGIN, grid, hilly_world

from swarm_consensus import Simulation
from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.flight.checks.terrain import guess_problems
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.ground import band_of, terrain_of
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading import terrain_file
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.loading import dump, parse
from swarm_consensus.scenario.world import roof_of
from swarm_consensus.utilities.geodesy import GeoPlace, from_origin

BOUNDS = [[-40, -30], [80, 40]]
ZERO = GeoPlace(*ORIGIN.values())
SQUARE = [[0, 0], [40, 0], [40, 20], [0, 20]]
CAMERA = {"sensor_mm": [13.2, 8.8], "focal_mm": 8.8, "pixels": [5472, 3648]}
HEDGE = {"polygon_m": [[50, 0], [60, 0], [60, 9]]}
FOOT = 0.3048  # m


def slope(x, y):
    return 0.2 * x + 0.05 * y


def world(**changes):
    return hilly_world(slope, BOUNDS, [0, 0, 12], **changes)


def refusal(**changes):
    with pytest.raises(InputError) as caught:
        parse_values(world(**changes))
    (problem,) = caught.value.problems
    return problem


def survey(**keys):
    area = {"polygon_m": SQUARE} | ({} if "camera" in keys else {"swath_m": 10}) | keys
    return {"mission": {"behaviour": "tasks"}, "agreement": {}, "tasks": [{"name": "field", "survey": area}]}


def test_altitude_band_is_measured_from_the_lowest_and_the_highest_ground():
    scenario = parse_values(world(terrain=grid(slope, BOUNDS) | {"error_m": 0.5}))
    assert band_of(scenario) == pytest.approx((slope(-40, -30) + 2, slope(80, 40) + 0.5 + 40))
    assert terrain_of(scenario).height(13.0, 7.0) == pytest.approx(slope(13, 7))
    assert terrain_of(parse_values(world(terrain=None))) is None


def test_one_other_height_changes_the_fingerprint():
    scenarios = [parse_values(world(terrain=grid(lambda x, y, z=z: z * (x == y == 30), BOUNDS))) for z in (1.0, 1.01)]
    one, other = (agent_configs(each, place(each, np.random.default_rng(0)))[0].fingerprint for each in scenarios)
    assert one.differences(other.sections) == ["terrain"]


@pytest.mark.parametrize(
    ("changes", "said"),
    [
        ({"terrain": grid(slope, BOUNDS) | {"heights_m": []}}, "terrain.heights_m has 0 rows, must have 2 to 128"),
        ({"terrain": grid(slope, BOUNDS) | {"heights_m": [[0] * 129] * 2}}, "heights_m[0] has 129 values"),
        ({"terrain": grid(slope, BOUNDS) | {"heights_m": [[0, 0], [0]]}}, "heights_m[1] has 1 values, must have 2"),
        ({"terrain": grid(slope, BOUNDS) | {"heights_m": [[0, 0], [0, float("nan")]]}}, "terrain.heights_m[1][1] is"),
        ({"terrain": grid(slope, BOUNDS) | {"cell_m": 0}}, "terrain.cell_m is 0"),
        ({"terrain": grid(slope, BOUNDS) | {"cell_m": 9}}, "to [68, 33], must cover the geofence"),
        ({"terrain": "absent.tif"}, "terrain is 'absent.tif', but there is no file"),
        ({"robots": [{"name": "cart", "vehicle": "rover", "position_m": [0, 0]}]}, "a rover, which needs level ground"),
        ({"obstacles": [HEDGE | {"height_m": 36}]}, "obstacles[0] ends at z = 48.5 m, must end"),
        (
            {"obstacles": [HEDGE | {"base_m": 0, "height_m": 3}]},
            "obstacles[0].base_m is 0, but the ground rises to 12.4 m",
        ),
        ({"obstacles": [HEDGE | {"base_m": 0}], "terrain": None}, "base_m is given, but terrain is not"),
        ({"mission": {"behaviour": "go_to", "goal_m": [0, 0, 45]}}, "which is above the ceiling; z must be at most"),
        (
            survey(above_ground_m=20) | {"terrain": grid(lambda x, y: -45.0 * (x > 40 and y > 20), BOUNDS)},
            "has ground within about 21 m of [40, 20] that is too steep for a copter at 6 m/s",
        ),
        ({"altitude_m": [2, 5]}, "altitude_m ends at 5, must be at least 5.4"),
        (
            {"mission": {"behaviour": "go_to", "goal_m": [60, 0]}},
            "[60.0, 0.0] at the start altitude, which is too near",
        ),
        (survey(altitude_m=10), "survey.altitude_m is 10, must be at least"),
        (survey(), "survey is flown at a start altitude of 12 m, must be at least"),
        (survey(above_ground_m=55), "above_ground_m is 55, must be at most 34.01"),
        (
            survey(altitude_m=40, camera=CAMERA, speed_m_s=2),
            "the ground is at 0.0 to 9.0 m, which changes the pictures'",
        ),
        (survey() | {"tasks": [{"name": "a", "stops": [{"at_m": [60, 0, 9]}]}]}, "9 m, which is too near the ground"),
    ],
)
def test_world_is_refused(changes, said):
    assert said in refusal(**changes)


@pytest.mark.parametrize(
    "changes",
    [
        lambda z: {"robots": [{"name": "drone", "vehicle": "copter", "position_m": [50, 0, z]}]},
        lambda z: {"mission": {"behaviour": "go_to", "goals_m": {"drone_1": [50, 0, z]}}},
        lambda z: survey(above_ground_m=z),
    ],
)
def test_height_that_a_refusal_names_is_the_least_that_passes(changes):
    needed = float(refusal(**changes(5)).partition("must be at least ")[2].split()[0])
    parse_values(world(**changes(needed)))
    assert f"must be at least {needed:g}" in refusal(**changes(needed - 0.02))


def test_height_of_an_obstacle_that_drones_may_overfly_counts_from_the_ground():
    scenario = parse_values(world(obstacles=[HEDGE | {"height_m": 14}, HEDGE | {"height_m": 14, "fly_over": False}]))
    assert [roof_of(each) for each in scenario.obstacles] == pytest.approx([slope(60, 9) + 14, 14], abs=0.011)
    assert parse(dump(scenario), "stored") == scenario


def test_rigid_bodies_are_refused():
    with pytest.raises(InputError, match="which pybullet does not simulate; use --physics kinematic"):
        Simulation(world(), physics="pybullet")


def write(folder, heights=slope, crs="EPSG:32632", size=(100, 80), pixel=2.0, edit=None, units=None, **options):
    """Write a GeoTIFF about the point [20, 5], with `heights` above the origin, and return a world file for it."""
    rasterio = pytest.importorskip("rasterio")
    from rasterio.warp import transform

    plane, (columns, rows) = crs or "EPSG:32632", size
    (x,), (y,) = transform("EPSG:4326", plane, [ZERO.longitude + 2.6e-4], [ZERO.latitude + 4.5e-5])
    west, north = x - 0.5 * columns * pixel, y + 0.5 * rows * pixel
    xs, ys = np.meshgrid(west + pixel * (np.arange(columns) + 0.5), north - pixel * (np.arange(rows) + 0.5))
    longitudes, latitudes = transform(plane, "EPSG:4326", xs.ravel(), ys.ravel())
    places = np.array([from_origin(ZERO, *each) for each in zip(latitudes, longitudes, strict=True)])
    values = (ZERO.altitude + heights(*places.T)).reshape(rows, columns)
    values = values if edit is None else edit(values)
    profile = {"count": 1, "dtype": "float32", "transform": rasterio.Affine(pixel, 0, west, 0, -pixel, north)} | options
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        with rasterio.open(folder / "hill.tif", "w", "GTiff", columns, rows, crs=crs, **profile) as file:
            file.write(np.array([values] * profile["count"]).astype(profile["dtype"]))
            file.units = [units] * profile["count"] if units else file.units
    return saved(folder)


def saved(folder, **changes):
    (folder / "hill.yaml").write_text(yaml.safe_dump(world(terrain="hill.tif", **changes)))
    return folder / "hill.yaml"


def with_hole(row, column, value):
    def edit(values):
        values[row, column] = value
        return values

    return edit


@pytest.mark.slow
@pytest.mark.release_after(2)
@pytest.mark.parametrize(
    "options",
    [
        {},
        {"crs": "EPSG:4326", "pixel": 3e-5},
        {"crs": "EPSG:2056+5728"},  # the Swiss grid, with its heights
        {"crs": "EPSG:3857", "pixel": 3.0},
        {"crs": "EPSG:3067"},  # the databases of rasterio and pyproj may give its datum different names
        {"edit": lambda z: z / FOOT, "units": "ft"},
        {"edit": lambda z: z / FOOT, "crs": "EPSG:32632+8228"},
        {"edit": with_hole(0, 0, -9999), "nodata": -9999},  # outside the geofence
        {"size": (9, 7), "pixel": 30.0},
    ],
)
def test_file_becomes_a_grid_that_needs_no_file(tmp_path, options):
    scenario = load(write(tmp_path, **options))
    terrain = terrain_of(scenario)
    for x, y in ((-40, -30), (80, 40), (80, -30), (3.3, 7.7)):
        assert terrain.height(x, y) == pytest.approx(slope(x, y), abs=0.02)
    assert terrain.error <= 0.02
    assert parse(dump(scenario), "copy") == scenario


@pytest.mark.slow
def test_cliff_coast_is_accepted_after_the_repairs_that_its_refusal_names(tmp_path):
    path = write(tmp_path, size=(9, 7), pixel=30.0, edit=with_hole(slice(None), slice(6, None), 0))
    with pytest.raises(InputError) as caught:
        load(path)
    with pytest.importorskip("rasterio").open(tmp_path / "hill.tif", "r+") as file:
        file.update_tags(**dict(re.findall(r"rio edit-info --tag (\w+)=(\w+) FILE", str(caught.value))))
    robots = [{"name": "drone", "vehicle": "copter", "position_m": [0, 0, 30]}]
    assert min(map(min, load(saved(tmp_path, robots=robots)).terrain.heights_m)) == -ZERO.altitude


@pytest.mark.slow
def test_inexact_conversion_gets_a_warning(tmp_path, caplog):
    load(write(tmp_path, size=(9, 7), pixel=30.0, crs="EPSG:31467"))  # DHDN
    assert "is converted to WGS 84 with an error of about" in caplog.text


@pytest.mark.slow
def test_reduction_hides_no_peak(tmp_path):
    write(tmp_path, lambda x, _: 0.0 * x, size=(360, 40), edit=with_hole(20, 200, ZERO.altitude + 25))
    robots = [{"name": "drone", "vehicle": "copter", "position_m": [0, 0, 35]}]
    terrain = terrain_of(load(saved(tmp_path, bounds_m=[[-300, -15], [340, 25]], robots=robots)))
    assert terrain.cell > 5.0  # the peak is 2 m wide, at about [61, 4]
    assert terrain.top(59, 1, 63, 7) >= 25.0


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "said"),
    [
        (
            {"edit": with_hole(40, 50, -9999), "nodata": -9999},
            "no height in 1 pixels within the geofence, as at [21, 4]",
        ),
        ({"edit": with_hole(40, 50, -32768)}, "no height in 1 pixels"),
        ({"edit": with_hole(40, 50, np.nan)}, "no height in 1 pixels"),
        ({"size": (50, 80)}, "does not reach the geofence's corner"),
        ({"crs": None}, "has no coordinate system"),
        ({"crs": "EPSG:4979", "pixel": 3e-5}, "above the ellipsoid; convert it"),
        ({"edit": lambda z: z + 48}, "is 468.0 m, but origin.altitude_m is 420, must be within 5 m"),
        ({"edit": lambda z: z / FOOT}, "if it is in feet"),
        ({"crs": "+proj=utm +zone=32 +datum=WGS84 +units=ft", "pixel": 6.0}, "and whose heights have no unit"),
        ({"crs": "+proj=utm +zone=32 +ellps=intl"}, "no known conversion to WGS 84, and a guessed datum can be off"),
        ({"edit": with_hole(slice(None), slice(70, None), 0)}, "is level at exactly 0 m in"),
        ({"edit": with_hole(40, 50, 350)}, "--tag REAL_DROP_M=75 FILE"),  # its neighbours are at up to 424.9 m
        ({"units": "K"}, "have the unit 'k', must be metres or feet"),
        ({"count": 3, "dtype": "uint8"}, "an image with 3 bands of uint8, must have one band of heights"),
    ],
)
def test_file_is_refused(tmp_path, capsys, options, said):
    assert main(["check", str(write(tmp_path, **options))]) == 2
    assert said in " ".join(capsys.readouterr().err.split())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("changes", "said"),
    [
        ({"origin": None}, "but origin is missing"),
        ({"origin": ORIGIN | {"latitude_deg": 99}}, "origin.latitude_deg is 99"),
        ({"origin": ORIGIN | {"longitude_deg": -81.0, "latitude_deg": 0.0}}, "terrain is 'hill.tif', which"),
        ({"bounds_m": [[0, 0], [9]]}, "bounds_m"),
        ({"bounds_m": "field"}, "bounds_m is 'field'"),
    ],
)
def test_file_needs_an_origin_and_a_geofence(tmp_path, changes, said):
    write(tmp_path, size=(9, 7), pixel=30.0)
    with pytest.raises(InputError) as caught:
        load(saved(tmp_path, **changes))
    assert [said in problem for problem in caught.value.problems] == [True]


@pytest.mark.slow
def test_damaged_and_oversized_files_and_a_missing_library_are_named(tmp_path, monkeypatch):
    path, file = write(tmp_path), tmp_path / "hill.tif"
    with monkeypatch.context() as patch, pytest.raises(InputError, match="must be at most 1,000; make it coarser"):  # noqa: PT012
        patch.setattr("swarm_consensus.scenario.reading.geotiff.TERRAIN_PIXELS", 1000)
        load(path)
    for content in (file.read_bytes()[:9000], b"", b"<VRTDataset rasterXSize='9' rasterYSize='9'/>"):
        file.write_bytes(content)
        with pytest.raises(InputError, match="cannot be read as a GeoTIFF"):
            load(path)
    monkeypatch.setitem(sys.modules, "swarm_consensus.scenario.reading.geotiff", None)
    with pytest.raises(InputError, match="needs rasterio; install the extra `survey`"):
        load(path)
    monkeypatch.setattr(terrain_file, "TERRAIN_BYTES", 10)
    with pytest.raises(InputError, match="cut out the site"):
        load(path)


def test_guessed_ground_may_be_simulated_but_not_deployed():
    measured = grid(slope, BOUNDS)
    assert list(guess_problems(parse_values(world(terrain=measured)))) == []
    guessed = parse_values(world(terrain=measured | {"guessed": True}))
    assert "replace terrain by a GeoTIFF" in next(guess_problems(guessed))


def test_no_fleet_is_made_of_guessed_ground(tmp_path, capsys):
    (path := tmp_path / "site.yaml").write_text(
        dump(parse_values(world(terrain=grid(slope, BOUNDS) | {"guessed": True})))
    )
    assert main(["fleet", "make", str(path), "--out", str(tmp_path / "fleet")]) == 2
    assert "site.yaml: terrain.guessed is true" in capsys.readouterr().err
    assert list(tmp_path.iterdir()) == [path]
