"""The files of a run's pictures, and matching a drone's images to them."""

import csv

import numpy as np
import pytest
from PIL import Image
from small_world import small_world

from swarm_consensus.cli import main
from swarm_consensus.geodesy import GeoPlace, from_origin
from swarm_consensus.run.experiment import resolve
from swarm_consensus.run.options import Options
from swarm_consensus.systems.tasks.picture_files import picture_files

ORIGIN = {"latitude_deg": 47.0, "longitude_deg": 8.0, "altitude_m": 400.0}
TIMES = [100.0 + 1.25 * k + 9.3 * (k // 7) for k in range(18)]  # three lanes, and the turns between them


@pytest.fixture
def run(tmp_path):
    rows = [(0, 1, k, time, 300.0 * k, -200.0, 40.0, 0.0) for k, time in enumerate(TIMES)]
    series = {"picture_rows": np.array(rows), "picture_tasks": np.array(["=1+1"]), "names": np.array(["a", "b"])}
    for name, text in picture_files(resolve(Options(small_world(origin=ORIGIN))), series).items():
        (tmp_path / name).write_text(text)
    (tmp_path / "card").mkdir()
    return tmp_path


def shoot(run, index, time=None):
    """Write an image whose width is 1 more than its index. The camera's clock is hours off, and has whole seconds."""
    exif = Image.Exif()
    if time is not None:
        minute, second = divmod(int(time + 0.4), 60)
        exif.get_ifd(0x8769)[0x9003] = f"2020:01:01 05:{minute:02d}:{second:02d}"
    Image.new("RGB", (index + 1, 1)).save(run / "card" / f"DSC{index:04d}.JPG", exif=exif)


def matched(run):
    return {path.name: Image.open(path).width - 1 for path in (run / "images").iterdir()}


def test_both_files_give_each_picture_its_place_and_keep_a_task_name_as_text(run):
    system, *lines = (run / "geo.txt").read_text().splitlines()
    name, longitude, latitude, altitude = lines[-1].split()
    assert (system, name, altitude) == ("EPSG:4326", "b_00018.jpg", "440.000")
    assert from_origin(GeoPlace(47.0, 8.0, 400.0), float(latitude), float(longitude)) == pytest.approx(
        (5100, -200), abs=0.01
    )
    *_, row = csv.DictReader((run / "pictures.csv").read_text().splitlines())
    assert (row["task"], row["robot"], row["number"], row["latitude"]) == ("'=1+1", "b", "17", latitude)


def test_images_are_matched_by_their_intervals_despite_a_test_shot_and_a_missing_one(run):
    shoot(run, 0, 20.0)
    for k, time in enumerate(TIMES):
        if k != 9:
            shoot(run, k + 1, time)
    assert main(["geotag", str(run), "b", str(run / "card")]) == 0
    assert matched(run) == {f"b_{k + 1:05d}.jpg": k + 1 for k in range(18) if k != 9}


def test_images_without_a_time_are_matched_only_if_their_number_is_right(run, capsys):
    for k in range(17):
        shoot(run, k)
    assert main(["geotag", str(run), "b", str(run / "card")]) == 2
    assert "has 17 images for the 18 pictures of b" in capsys.readouterr().err
    shoot(run, 17)
    assert main(["geotag", str(run), "b", str(run / "card")]) == 0
    assert matched(run) == {f"b_{k + 1:05d}.jpg": k for k in range(18)}
