"""``swarm geotag``: matches a drone's image files to its rows of ``pictures.csv``, copies them, and says how.

Images are matched by their times (`image_matching`). Only on request is an image without a time placed by the
order of the file names.
"""

from __future__ import annotations

import csv
import filecmp
import math
import shutil
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby
from pathlib import Path
from typing import NamedTuple

import numpy as np

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.systems.tasks.model.texts import printable
from swarm_consensus.systems.tasks.surveys.geotagging.image_files import read_card
from swarm_consensus.systems.tasks.surveys.geotagging.image_matching import (
    LeftOut,
    MatchedFlight,
    Matching,
    match_images,
)
from swarm_consensus.systems.tasks.surveys.geotagging.picture_files import TABLE, image_name
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.whole_file import replacing

IMAGES = "images"  # the folder in which OpenDroneMap looks for them
_LATEST_S = 1e11
_REASONS = {
    LeftOut.NO_TIME: "no time in the EXIF data",
    LeftOut.AMBIGUOUS_CLOCK: "the flight's clock offset is uncertain",
    LeftOut.AMBIGUOUS_PAIR: "the time fits several pictures, or none well",
    LeftOut.NO_PICTURE: "no picture at that time",
}
_REWRITE = "`swarm report {}` writes it for a survey"
_SETTLE = "if you know the picture of one of its images, add --known FILE=N"
_GUESS = "--guess places the images without a time by the order of their names, which a test shot would shift"


class Tagged(NamedTuple):
    """What a call has done."""

    report: str
    doubtful: int  # images that are left out, although they may belong to a picture


def geotag(run: Path, robot: str, folder: Path, known: Sequence[str] = (), *, guess: bool = False) -> Tagged:
    """Copy the matching images into the run folder under the names in ``geo.txt``; raise `InputError` if none matches.

    Each of `known` is ``FILE=N``: that image is the robot's N-th picture. With `guess`, images without a time may
    be placed by their order. The report's first line has the counts. The other lines have the method, each flight's
    fit, and the files that are left out.
    """
    times, (files, stamps) = _picture_times(run, robot), read_card(folder)
    names = [path.relative_to(folder).as_posix() for path in files]
    stated = dict(_stated(text, names, len(times)) for text in known)
    matching = match_images(times, stamps, stated)
    for image, picture in stated.items():
        flight = next(each for each in matching.flights if picture in each.pictures)
        if matching.pictures.get(image, picture) != picture or not stamps[image] or flight.clock is None:
            why = "then the times of the other images do not fit" if stamps[image] else "that file has no time"
            raise InputError([f"--known {names[image]}={picture + 1}: {why}; correct it, or leave it out"])
    guessable = _guessable(matching, len(times))
    guessed = guessable if guess else []
    pictures = matching.pictures | {image: image for image in guessed}
    details = [printable(line) for line in _details(matching, guessed, names)]
    if guessable and not guess:
        details.append(_GUESS)
    if not pictures:
        found = f"has {len(files)} images for the {len(times)} pictures of {robot}, and none can be matched safely"
        raise InputError([f"{folder}: {found}; keep only this robot's images of this run in the folder", *details])
    _copy({files[image]: run / IMAGES / image_name(robot, picture) for image, picture in pictures.items()}, run, robot)
    missing = sorted(set(range(len(times))) - set(pictures.values()))
    if earlier := [each for each in missing if (run / IMAGES / image_name(robot, each)).exists()]:
        kept = _listed(earlier, [image_name(robot, each) for each in range(len(times))])
        details.append(f"kept from an earlier call, and not checked: {kept}")
    how = f", {len(guessed)} of them by a guess" if guessed else ""
    rest = f"{len(files) - len(pictures)} match no picture, and {len(missing)} pictures have no image"
    doubtful = sum(image not in pictures and why is not LeftOut.NO_PICTURE for image, why in matching.left_out.items())
    return Tagged("\n".join([f"{len(pictures)} images are in {run / IMAGES}{how}; {rest}", *details]), doubtful)


def geotag_all(run: Path, folder: Path, known: Sequence[str] = (), *, guess: bool = False) -> tuple[Tagged, list[str]]:
    """Call `geotag` for each drone of a run, whose images are in the subfolder with its name.

    Each of `known` is ``ROBOT/FILE=N``. Returns the report, and the problems of the drones that are left out.
    """
    robots = robots_of(run)
    if not any((folder / robot).is_dir() for robot in robots):
        expected = printable(", ".join(robots)) or "it has no pictures"
        repair = "copy each drone's cards into a folder with its name there, or name one drone in place of all"
        raise InputError([f"{folder}: has no folder of a drone of {run} ({expected}); {repair}"])
    for text in known:
        if text.partition("/")[0] not in robots:
            raise InputError([f"--known is {text!r}, must begin with a drone's folder, as in {robots[0]}/FILE=N"])
    report, doubtful, problems = "", 0, list[str]()
    for robot in robots:
        stated = [text.removeprefix(f"{robot}/") for text in known if text.startswith(f"{robot}/")]
        try:
            tagged = geotag(run, robot, folder / robot, stated, guess=guess)
        except InputError as error:
            problems += error.problems
        else:
            report += f"{printable(robot)}: {tagged.report}\n"
            doubtful += tagged.doubtful
    return Tagged(report, doubtful), problems


def robots_of(run: Path) -> list[str]:
    """Return the robots that have pictures in a run, or raise `InputError`."""
    return sorted({robot for robot, _ in _rows(run)})


def _rows(run: Path) -> list[tuple[str, float]]:
    """Return the robot and the time, s, of each picture of a run."""
    try:
        with (run / TABLE).open(encoding="utf-8-sig", newline="") as stream:
            return [(row["robot"], float(row["time_s"])) for row in csv.DictReader(stream)]
    except (OSError, ValueError, KeyError, TypeError, csv.Error):
        raise InputError([f"{run / TABLE}: is missing or was changed; {_REWRITE.format(run)}"]) from None


def _picture_times(run: Path, robot: str) -> Array:
    path, rows, repair = run / TABLE, _rows(run), _REWRITE.format(run)
    times = [time for name, time in rows if name == robot]
    if not times:
        raise InputError([f"{path}: has no pictures of {robot!r}{nearest(robot, sorted({name for name, _ in rows}))}"])
    for time in times:
        if not abs(time) <= _LATEST_S:
            raise InputError([f"{path}: a time_s is {time:g}, must be a number up to {_LATEST_S:g}; {repair}"])
    return np.array(times)


def _stated(text: str, names: Sequence[str], pictures: int) -> tuple[int, int]:
    """Return the indices of the image and of the picture in ``FILE=N``."""
    name, _, number = text.rpartition("=")
    if not (name and number.isdecimal() and 1 <= float(number) <= pictures):
        raise InputError([f"--known is {text!r}, must be a file, '=' and a picture from 1 to {pictures}"])
    images = [image for image, each in enumerate(names) if f"/{each}".endswith(f"/{name}")]
    if len(images) != 1:
        found = f"{len(images)} images have that name; give its path below IMAGES{nearest(name, names)}"
        raise InputError([f"--known is {text!r}, but {found}"])
    return images[0], round(float(number)) - 1


def _guessable(matching: Matching, pictures: int) -> list[int]:
    """Return the images without a time, if the counts are equal and all other images have matched in name order."""
    timeless = [image for image, why in matching.left_out.items() if why is LeftOut.NO_TIME]
    is_in_order = all(image == picture for image, picture in matching.pictures.items())
    is_complete = len(timeless) == len(matching.left_out) == pictures - len(matching.pictures)
    return timeless if is_in_order and is_complete else []


def _copy(targets: Mapping[Path, Path], run: Path, robot: str) -> None:
    try:
        for source, target in targets.items():
            if target.exists() and not filecmp.cmp(source, target, shallow=False):
                repair = f"move the images of {robot} out of that folder"
                raise InputError([f"{target}: exists, and is not {source}; {repair}"])
        (run / IMAGES).mkdir(exist_ok=True)
        for source, target in targets.items():
            with replacing(target) as partial:
                shutil.copyfile(source, partial)
    except OSError as error:
        path = error.filename or run / IMAGES
        raise InputError([f"{path}: {error.strerror or error}; the originals are unchanged"]) from None


def _details(matching: Matching, guessed: Sequence[int], names: Sequence[str]) -> Iterator[str]:
    if matching.pictures or set(matching.left_out.values()) != {LeftOut.NO_TIME}:
        yield "method: EXIF times, with one clock offset for each flight"
        for number, flight in enumerate(matching.flights, 1):
            first, last = flight.pictures.min() + 1, flight.pictures.max() + 1
            yield f"flight {number}, pictures {first} to {last}: {_fit(flight)}"
    if guessed:
        yield (
            "guessed from the order of the file names, for lack of EXIF times; a test shot together with a missing "
            f"file would go unnoticed, so check these: {_listed(guessed, names)}"
        )
    for why, reason in _REASONS.items():
        if images := sorted({image for image, each in matching.left_out.items() if each is why} - set(guessed)):
            yield f"left out ({len(images)}), {reason}: {_listed(images, names)}"


def _fit(flight: MatchedFlight) -> str:
    if flight.clock is not None:
        typical, largest = math.sqrt(np.mean(flight.residuals**2)), np.abs(flight.residuals).max()
        clock = f"clock offset {flight.clock.offset:+.2f} s, drift {round(1e6 * flight.clock.drift):+d} ppm"
        return f"{len(flight.residuals)} matched; {clock}; residuals {typical:.2f} s RMS, at most {largest:.2f} s"
    if not flight.rivals:
        return "no images fit its times"
    best, *others = flight.rivals
    other = next((each for each in others if abs(each - best) > 0.4), None)
    if other is None:
        return f"not matched, since the clock offset {best:+.2f} s may fit by chance; {_SETTLE}"
    return f"not matched, since the clock offsets {best:+.2f} s and {other:+.2f} s both fit; {_SETTLE}"


def _listed(indices: Iterable[int], names: Sequence[str]) -> str:
    """Return the names at ascending indices, with consecutive ones as a range."""
    runs = [[names[index] for _, index in run] for _, run in groupby(enumerate(indices), lambda k: k[1] - k[0])]
    return ", ".join(f"{run[0]} to {run[-1]}" if len(run) > 2 else ", ".join(run) for run in runs)
