"""The JPEG files of a camera's memory card, and the times in their EXIF data."""

from __future__ import annotations

import filecmp
import re
import struct
from datetime import UTC, datetime
from itertools import islice
from pathlib import Path

import numpy as np
from PIL import Image

from swarm_consensus.errors import InputError
from swarm_consensus.systems.tasks.surveys.geotagging.image_times import Stamp

MOST = 5000  # image files in one call
_SUFFIXES = (".jpg", ".jpeg")
_EXIF, _TAKEN, _FRACTION = 0x8769, 0x9003, 0x9291  # the tags ExifOffset, DateTimeOriginal and SubSecTimeOriginal
_LAST = 9999  # file number, after which cameras count from 1 again
_BURST = 20  # most images in one second


def read_card(folder: Path) -> tuple[list[Path], list[Stamp | None]]:
    """Return the files below a folder in the order of their names, and their times; else raise `InputError`.

    A second copy of a file is skipped. If the camera's clock does not advance, no file has a time.
    """
    found = (path for path in folder.rglob("*") if path.suffix.lower() in _SUFFIXES and not path.name.startswith("."))
    paths = list(islice(filter(Path.is_file, found), MOST + 1))
    if not 0 < len(paths) <= MOST:
        what = f"more than {MOST:,}" if paths else "no"
        raise InputError([f"{folder}: has {what} JPEG files; name the folder with one drone's images of this run"])
    files, stamps, originals = list[Path](), list[Stamp | None](), dict[tuple[str, Stamp | None], Path]()
    for path in _in_order(paths):
        stamp = _taken_at(path)
        original = originals.setdefault((path.name, stamp), path)
        if original is path or stamp is None or not filecmp.cmp(original, path, shallow=False):
            files.append(path)
            stamps.append(stamp)
    return files, [None] * len(files) if len(files) > _BURST and len(set(stamps)) == 1 else stamps


def _in_order(paths: list[Path]) -> list[Path]:
    """Sort by name with numbers by their value, and undo a wrap of the file number within one folder."""
    paths = sorted(paths, key=lambda path: re.sub(r"\d+", lambda digits: digits[0].zfill(20), str(path)))
    numbers = [int(f"0{re.sub(r'[^0-9]', '', path.stem)}"[-4:]) for path in paths]
    if numbers[-1] != _LAST or numbers[0] > 1:
        return paths
    first = int(np.diff(numbers).argmax()) + 1
    return paths[first:] + paths[:first]


def _taken_at(path: Path) -> Stamp | None:
    try:
        with Image.open(path) as image:
            tags = image.getexif().get_ifd(_EXIF)
        time = datetime.strptime(tags[_TAKEN].strip("\0 "), "%Y:%m:%d %H:%M:%S").replace(tzinfo=UTC)
    except (OSError, KeyError, ValueError, TypeError, AttributeError, struct.error, Image.DecompressionBombError):
        return None
    fraction = str(tags.get(_FRACTION, "")).strip("\0 ")
    return round(time.timestamp()), fraction if fraction.isdecimal() else ""
