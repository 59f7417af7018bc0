"""Generated memory cards of a survey drone, with the true picture of each image.

A card comes from a model of the flights, the camera and its operator. It knows nothing of how images are matched.
"""

from __future__ import annotations

import contextlib
import io
import math
import tempfile
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from pathlib import Path

import numpy as np
from PIL import Image

from swarm_consensus.cli import main
from swarm_consensus.systems.tasks.surveys.geotagging.image_matching import match_images

DAY_S = 86_400.0
EPOCH = datetime(1970, 1, 1)
FRACTIONS = ("none", "00", "tenths", "hundredths", "thousandths")


@dataclass(frozen=True)
class Shot:
    """An image file."""

    name: str
    stamp: tuple[int, str] | None  # whole seconds and the digits of their fraction; None: it has no EXIF data
    picture: int | None  # its row of the table; None for a test shot, or an image of another run


@dataclass(frozen=True)
class Card:
    """The times of a run's pictures, s, and the files in the order of their names."""

    kind: str  # "field" or "corridor"
    times: list[float]
    shots: list[Shot]


@dataclass(frozen=True)
class Outcome:
    """The kind of a card, and counts of its images."""

    kind: str
    own: int  # that belong to a picture
    wrong: int  # with another picture's position, or with a position although they have no picture
    unplaced: int  # of `own`


@dataclass(frozen=True)
class Plan:
    """A survey pattern. A corridor has one lane."""

    interval: float  # s between two triggers in still air
    lanes: list[int]  # pictures of each
    turn: float  # s
    is_exact: bool  # flown without wind or acceleration, so that only the turns break the rhythm


def _plan(random: np.random.Generator, kind: str, interval: float, is_exact: bool) -> Plan:
    if random.random() < 0.15:  # a short flight, such as for missed pictures
        lanes = random.integers(1, 7, random.integers(1, 4)).tolist()
    elif kind == "corridor":
        lanes = [int(random.integers(20, 250))]
    else:
        length, taper = random.integers(8, 45), random.choice([0.0, random.uniform(-1.0, 2.0)])
        lanes = [max(round(length + taper * k), 2) for k in range(random.integers(2, 11))]
    return Plan(interval, lanes, interval + random.uniform(3.0, 15.0), is_exact)


def _flown(random: np.random.Generator, plan: Plan, start: float) -> list[float]:
    """Return the trigger times of a flight, s. A robot triggers in its ticks, at 10 Hz."""
    times, time, gust = [], start, 0.0
    wind, run_up = (0.0, 0.0) if plan.is_exact else (random.uniform(0.0, 0.03), random.uniform(0.0, 0.4))
    for lane, pictures in enumerate(plan.lanes):
        for k in range(pictures):
            times.append(round(time, 3 if plan.is_exact else 1))
            gust = 0.8 * gust + random.normal(0.0, 0.3 * wind)
            time += plan.interval * (1.0 + wind * (-1) ** lane + gust + run_up * math.exp(-k * plan.interval / 4.0))
        time += plan.turn - plan.interval + random.uniform(-0.7, 0.7)
    return times


def _test_shots(random: np.random.Generator, time: float, direction: int) -> list[float]:
    """Return the times of shots on the ground, before (-1) or after (1) a flight's first or last picture."""
    count = random.choice([0, 0, 0, 1, 1, 2, 3, 6])
    waits = [random.uniform(8.0, 240.0), *(1.0 + random.exponential(6.0, 5))]
    return [time + direction * float(wait) for wait in np.cumsum(waits)[:count]]


def _files_lost(random: np.random.Generator, count: int, rate: float) -> np.ndarray:
    """Return which of a flight's pictures have no file, although the table has them."""
    is_lost, fault = random.random(count) < rate, random.random()
    if fault < 0.08:  # the camera was asleep
        is_lost[: random.integers(1, 4)] = True
    elif fault < 0.16:  # it was switched off before it had written the last files
        is_lost[-random.integers(1, 4) :] = True
    elif fault < 0.19:  # the card was full
        is_lost[random.integers(count) :] = True
    elif fault < 0.24:  # its buffer was full
        is_lost[(first := random.integers(count)) : first + random.integers(2, 12)] = True
    elif fault < 0.27:  # the flight is on another card
        is_lost[:] = True
    return is_lost


def generated(seed: int) -> Card:
    """Return a card of one to five flights, on one day or on several."""
    random = np.random.default_rng(seed)
    kind, is_exact = "corridor" if random.random() < 0.25 else "field", random.random() < 0.25
    interval = float(np.exp(random.uniform(math.log(0.6), math.log(5.0))))
    interval = max(round(2.0 * interval) / 2.0, 0.5) if random.random() < 0.3 else interval
    misfires, lost, unconfirmed = (random.choice([0.0, random.uniform(0.0, most)]) for most in (0.05, 0.05, 0.02))
    has_feedback = random.random() < 0.5  # then a misfire has no row
    times: list[float] = []
    exposures: list[tuple[float, int | None, int]] = []  # the true time, the picture and the flight of each
    plans: list[Plan] = []
    start = first_start = 1.78e9 + random.uniform(0.0, 1e7)
    for flight in range(random.choice([1, 1, 2, 2, 3, 4, 5])):
        plans.append(plans[-1] if plans and random.random() < 0.3 else _plan(random, kind, interval, is_exact))
        triggers = _flown(random, plans[-1], start)
        for time, is_lost in zip(triggers, _files_lost(random, len(triggers), lost), strict=True):
            has_fired = random.random() >= misfires
            has_row = not has_feedback or (has_fired and random.random() >= unconfirmed) or not times
            exposures += [(time, len(times) if has_row else None, flight)] * bool(has_fired and not is_lost)
            times += [time] * bool(has_row)
        shots = _test_shots(random, triggers[0], -1) + _test_shots(random, triggers[-1], 1)
        exposures += [(time, None, flight) for time in shots]
        start = triggers[-1] + (
            random.uniform(0.7, 3.0) * DAY_S if random.random() < 0.2 else random.uniform(300, 2400)
        )
    for _ in range(random.choice([0, 0, 0, 0, 1, 2])):  # flights of other runs: of this survey, or of another
        other = _plan(random, kind, random.choice([interval, random.uniform(0.8, 4.0)]), is_exact)
        away = random.uniform(0.1, 20.0) * DAY_S
        begin, flight = (first_start - away, 0) if random.random() < 0.7 else (start + away, len(plans) - 1)
        exposures += [(time, None, flight) for time in _flown(random, random.choice([other, other, plans[0]]), begin)]
    return Card(kind, times, _written(random, sorted(exposures, key=lambda each: each[0]), first_start))


def _written(random: np.random.Generator, exposures: list[tuple[float, int | None, int]], start: float) -> list[Shot]:
    """Return the files of a camera with a wrong and drifting clock, a shutter lag, and a counter that wraps."""
    offset = random.choice([random.uniform(-300.0, 300.0), 3600.0 * random.integers(-11, 12) + random.random(), -8e8])
    drift = random.choice([random.normal(0.0, 25e-6), random.uniform(-2e-4, 2e-4)], p=[0.85, 0.15])
    settings = random.choice([0.0, 1.0, 3600.0], 5, p=[0.85, 0.12, 0.03])  # the clock is set before a flight
    steps = np.cumsum(np.where(settings == 1.0, random.uniform(-4.0, 4.0, 5), settings))
    lag, jitter = random.uniform(0.03, 0.5), random.choice([0.005, 0.02, 0.05, 0.1])
    slow, damaged = random.choice([0.0, 0.0, 0.02]), random.choice([0.0, 0.005], p=[0.9, 0.1])
    fraction = random.choice(FRACTIONS, p=[0.4, 0.2, 0.05, 0.2, 0.15])
    number, has_folders = random.choice([random.integers(9999), random.integers(9600, 9999)]), random.random() < 0.5
    shots, latest = [], -math.inf
    for time, picture, flight in exposures:
        delay = lag + random.normal(0.0, jitter) + (random.random() < slow) * random.uniform(0.1, 0.4)  # autofocus
        latest = max(time + delay, latest + 0.05)
        second, part = divmod(round(1000.0 * (latest + offset + steps[flight] + drift * (time - start))), 1000)
        digits = {"none": "", "00": "00"}.get(fraction, f"{part:03d}"[: FRACTIONS.index(fraction) - 1])
        folder = f"{100 + number // 9999}MSDCF/" if has_folders else ""
        stamp = None if random.random() < damaged else (second, digits)
        shots.append(Shot(f"{folder}DSC{number % 9999 + 1:05d}.JPG", stamp, picture))
        number += 1
    return sorted(shots, key=lambda shot: shot.name)


def stepped(seed: int) -> tuple[Card, bool]:
    """Return a card of one flight during which the clock steps once, and whether a missing file may hide the step.

    Three in ten flights have at most 12 pictures, and as many lack the file at the step. A step by as many intervals
    as files are missing at it, or at an end of the flight, gives the times of a card without a step that lacks others.
    """
    random = np.random.default_rng(seed)
    kind = "corridor" if random.random() < 0.25 else "field"
    interval = float(np.exp(random.uniform(math.log(0.6), math.log(5.0))))
    plan = _plan(random, kind, interval, random.random() < 0.25)
    plan = replace(plan, lanes=[max(plan.lanes[0], 3), *plan.lanes[1:]])
    times = _flown(random, plan, 1.78e9)[: random.integers(3, 13) if random.random() < 0.3 else 120]
    first = random.integers(len(times))
    intervals = random.choice([-1, 1]) * random.choice([1, 2, 3, random.integers(4, 13)])
    step = random.choice(
        [interval * intervals, random.uniform(-8.0, 8.0), random.uniform(-60.0, 60.0)], p=[0.5, 0.4, 0.1]
    )
    is_lost = random.random(len(times)) < random.choice([0.0, 0.02])
    is_lost[first] = random.random() < 0.3
    exposures: list[tuple[float, int | None]] = [(time, k) for k, time in enumerate(times) if not is_lost[k]]
    exposures += [(time, None) for time in _test_shots(random, times[0], -1) + _test_shots(random, times[-1], 1)]
    offset = random.uniform(-300.0, 300.0)
    jitter = random.choice([0.005, 0.02, 0.05, 0.1])
    digits = random.choice([0, 2])
    shots = []
    for number, (time, picture) in enumerate(sorted(exposures, key=lambda each: each[0])):
        reading = time + offset + step * (time >= times[first]) + random.normal(0.0, jitter)
        second, part = divmod(round(1000.0 * reading), 1000)
        shots.append(Shot(f"DSC{number + 1:05d}.JPG", (second, f"{part:03d}"[:digits]), picture))
    sides = (is_lost, is_lost[::-1], is_lost[first:], is_lost[:first][::-1])
    missing = sum(int(side.cumprod().sum()) for side in sides)
    is_hidden = any(abs(abs(step) - k * interval) < (0.5 if digits else 1.0) for k in range(1, missing + 1))
    return Card(kind, times, shots), is_hidden


def sized(images: int, per_flight: int, seed: int = 0) -> Card:
    """Return a card of a field with this many pictures, whole seconds, and 1 % of its files missing."""
    random, times = np.random.default_rng(seed), [0.0]
    while len(times) <= images:
        times += _flown(random, Plan(2.3, [30] * (per_flight // 30), 9.0, False), times[-1] + random.uniform(400, 900))
    times = times[1 : images + 1]
    stamps = [(int(1e9 + time * (1.0 + 2e-5) + random.normal(0.0, 0.03)), "") for time in times]
    return Card("field", times, [Shot(f"{k:05d}.JPG", stamps[k], k) for k in range(images) if random.random() > 0.01])


def matched(card: Card) -> dict[int, int]:
    """Return the picture of each image that gets one, without files."""
    return match_images(np.array(card.times), [shot.stamp for shot in card.shots]).pictures


def write(card: Card, folder: Path) -> None:
    """Write ``pictures.csv`` for the robot ``drone``, and JPEG files with their index as a comment into ``card``."""
    rows = [f"field,drone,{k},{time:.3f},{k},0,40,47,8,440,0\n" for k, time in enumerate(card.times)]
    header = "task,robot,number,time_s,x,y,z,latitude,longitude,altitude,heading\n"
    (folder / "pictures.csv").write_text(header + "".join(rows))
    (folder / "card").mkdir()
    for index, shot in enumerate(card.shots):
        exif, path = Image.Exif(), folder / "card" / shot.name
        if shot.stamp is not None:
            tags = exif.get_ifd(0x8769)
            tags[0x9003] = (EPOCH + timedelta(seconds=shot.stamp[0])).strftime("%Y:%m:%d %H:%M:%S")
            tags.update({0x9291: shot.stamp[1]} if shot.stamp[1] else {})
        path.parent.mkdir(exist_ok=True)
        Image.new("L", (8, 8)).save(path, exif=exif, comment=str(index))


def run_command(folder: Path, *options: str) -> tuple[int, str]:
    """Return the exit status and the output of ``swarm geotag`` for a folder that `write` has filled."""
    with contextlib.redirect_stdout(said := io.StringIO()), contextlib.redirect_stderr(said):
        return main(["geotag", str(folder), "drone", str(folder / "card"), *options]), said.getvalue()


def copied(folder: Path) -> dict[int, int]:
    """Return the picture of each image that the command has copied."""
    found = {}
    for path in folder.glob("images/*.jpg"):
        with Image.open(path) as image:
            found[int(image.info["comment"])] = int(path.stem[-5:]) - 1
    return found


def judged(card: Card, pictures: dict[int, int]) -> Outcome:
    """Compare the pictures that the images have got with the truth."""
    own = [image for image, shot in enumerate(card.shots) if shot.picture is not None]
    wrong = sum(card.shots[image].picture != picture for image, picture in pictures.items())
    return Outcome(card.kind, len(own), wrong, sum(image not in pictures for image in own))


def outcome(seed: int) -> Outcome:
    """Match a generated card. Every 20th goes through JPEG files and the command."""
    card = generated(seed)
    if seed % 20:
        return judged(card, matched(card))
    with tempfile.TemporaryDirectory() as scratch:
        write(card, folder := Path(scratch))
        run_command(folder)
        return judged(card, copied(folder))
