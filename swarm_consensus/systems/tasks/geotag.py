"""``swarm geotag``: matches a drone's image files to its rows of ``pictures.csv``.

A camera's clock is rarely right, so the match is by the intervals between pictures: the clock offset is the one at
which most images coincide with a picture. Images without a time are matched in the order of their names.
"""

from __future__ import annotations

import csv
import filecmp
import math
import shutil
from collections.abc import Sequence
from datetime import datetime, timezone
from pathlib import Path

import numpy as np
from PIL import Image

from swarm_consensus.arrays import Array
from swarm_consensus.errors import InputError, nearest
from swarm_consensus.systems.tasks.picture_files import TABLE, image_name
from swarm_consensus.whole_file import replacing

IMAGES = "images"  # the folder in which OpenDroneMap looks for them
MOST = 5000  # image files in one call
_SUFFIXES = (".jpg", ".jpeg")
_EXIF, _TAKEN, _FRACTION = 0x8769, 0x9003, 0x9291  # the tags ExifOffset, DateTimeOriginal and SubSecTimeOriginal
_JITTER_S = 0.2  # by which the delay from a trigger to its exposure varies
_ANCHORS = 8  # pictures, spread over the flight, of which one must have an image
_MATCHED = 0.8  # least share of the images or of the pictures, whichever are fewer


def geotag(run: Path, robot: str, folder: Path) -> str:
    """Copy the matching images into the run folder under the names in ``geo.txt``; else raise `InputError`.

    Returns a sentence that says how many have matched.
    """
    times, files = _picture_times(run, robot), _image_files(folder)
    stamps = [_taken_at(path) for path in files]
    pairs = _by_time(times, stamps)
    if pairs is None and len(files) != len(times):
        why = "their times fit no flight, or several" if all(stamps) else "not all have a time in their EXIF data"
        found = f"has {len(files)} images for the {len(times)} pictures of {robot}, and {why}"
        raise InputError([f"{folder}: {found}; keep only this robot's images of this run in the folder"])
    pairs = list(enumerate(range(len(files)))) if pairs is None else pairs
    targets = [(files[image], run / IMAGES / image_name(robot, picture)) for picture, image in pairs]
    for source, target in targets:
        if target.exists() and not filecmp.cmp(source, target, shallow=False):
            raise InputError([f"{target}: exists, and is not {source}; move the images of {robot} out of that folder"])
    try:
        (run / IMAGES).mkdir(exist_ok=True)
        for source, target in targets:
            with replacing(target) as partial:
                shutil.copyfile(source, partial)
    except OSError as error:
        raise InputError([f"{run / IMAGES}: {error.strerror or error}; the originals are unchanged"]) from None
    spare, missing = len(files) - len(pairs), len(times) - len(pairs)
    return f"{len(pairs)} images are in {run / IMAGES}; {spare} match no picture, and {missing} pictures have no image"


def _picture_times(run: Path, robot: str) -> Array:
    path = run / TABLE
    try:
        with path.open(encoding="utf-8-sig", newline="") as stream:
            rows = [(row["robot"], float(row["time_s"])) for row in csv.DictReader(stream)]
    except (OSError, ValueError, KeyError, TypeError, csv.Error):
        raise InputError([f"{path}: is missing or was changed; `swarm report {run}` writes it for a survey"]) from None
    times = np.array([time for name, time in rows if name == robot])
    if not len(times):
        raise InputError([f"{path}: has no pictures of {robot!r}{nearest(robot, sorted({name for name, _ in rows}))}"])
    return times


def _image_files(folder: Path) -> list[Path]:
    found = (path for path in folder.rglob("*") if path.suffix.lower() in _SUFFIXES and not path.name.startswith("."))
    files = sorted(path for path, _ in zip(found, range(MOST + 1), strict=False))
    if not 0 < len(files) <= MOST:
        what = f"more than {MOST:,}" if files else "no"
        raise InputError([f"{folder}: has {what} JPEG files; name the folder with one drone's images of this run"])
    return files


def _taken_at(path: Path) -> tuple[float, float] | None:
    """Return when an image was taken by its camera's clock, and the uncertainty to either side; s."""
    try:
        with Image.open(path) as image:
            tags = image.getexif().get_ifd(_EXIF)
        time = datetime.strptime(tags[_TAKEN], "%Y:%m:%d %H:%M:%S").replace(tzinfo=timezone.utc).timestamp()
    except (OSError, KeyError, ValueError, TypeError, Image.DecompressionBombError):
        return None
    fraction = str(tags.get(_FRACTION, "")).strip()
    return (time + float(f"0.{fraction}"), 0.0) if fraction.isdecimal() else (time + 0.5, 0.5)


def _by_time(times: Array, stamps: Sequence[tuple[float, float] | None]) -> list[tuple[int, int]] | None:
    """Return pairs of a picture's and an image's index; None unless one clock offset fits better than all others."""
    known = [each for each in stamps if each is not None]
    if len(known) < len(stamps):
        return None
    order = np.argsort([time for time, _ in known], kind="stable")
    taken, spread = np.array([time for time, _ in known])[order], max([each for _, each in known])
    within = spread + _JITTER_S
    anchors = times[:: math.ceil(len(times) / _ANCHORS)]
    offsets = np.unique((taken[:, None, None] - anchors[:, None] + np.linspace(-spread, spread, 5)).round(1))
    scores = np.array([_coincidences(times + offset, taken, within) for offset in offsets])
    found = {tuple(_paired(times + offset, taken, within)) for offset in offsets[scores == scores.max()][:100]}
    most = max(map(len, found))
    best = [pairs for pairs in found if len(pairs) == most]
    if len(best) > 1 or most < _MATCHED * min(len(times), len(taken)):
        return None
    return [(picture, int(order[image])) for picture, image in best[0]]


def _coincidences(times: Array, taken: Array, within: float) -> int:
    return int((taken.searchsorted(times + within, "right") > taken.searchsorted(times - within)).sum())


def _paired(times: Array, taken: Array, within: float) -> list[tuple[int, int]]:
    """Pair each time with the first unused image that is near it. Both are in ascending order, s."""
    pairs, image = [], 0
    for picture, time in enumerate(times.tolist()):
        image = max(image, int(taken.searchsorted(time - within)))
        if image < len(taken) and taken[image] <= time + within:
            pairs.append((picture, image))
            image += 1
    return pairs
