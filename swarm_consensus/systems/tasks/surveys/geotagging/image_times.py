"""The times that a camera has written into its images, in the order in which it has taken them."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TypeAlias

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.utilities.arrays import Array

Indices: TypeAlias = NDArray[np.intp]
Stamp: TypeAlias = tuple[int, str]  # whole seconds by the camera's clock, and the digits of their fraction or ''

PAUSE_S = 60.0  # a longer time without a picture or an image may separate two flights
RESOLUTIONS = np.array([1.0, 0.1, 0.01])  # s
_WRAPPED_S = 30.0  # least duration of a flight in which the file numbers are taken to wrap
_ERRATIC_S = 0.35  # median change from one interval to the next


@dataclass(frozen=True, slots=True)
class ImageTimes:
    """The images that have a time, in ascending order of it. All arrays have shape (n,)."""

    files: Indices  # the position of each in the order of the file names
    times: Array  # s, the middle of the interval that its stamp stands for
    resolution: Indices  # the length of that interval, as an index of `RESOLUTIONS`
    is_ordered: NDArray[np.bool_]  # false if another has the same stamp, and their names do not show which came first

    def between(self, start: Array | float, end: Array | float) -> tuple[Indices, Indices]:
        """Return the first index and the index after the last of the images in each interval of time, s."""
        return np.asarray(self.times.searchsorted(start)), np.asarray(self.times.searchsorted(end, "right"))

    def during(self, times: Array, margin: float) -> Indices:
        """Return the images from the first of some ascending times to the last, with a margin at both ends, s."""
        first, end = self.between(times[0] - margin, times[-1] + margin)
        return np.arange(int(first), int(end))

    def as_taken(self, images: Indices) -> Indices:
        """Return the ascending images of one flight in the order in which they were taken.

        That is the order of their files, unless the file numbers wrap. A wrap resembles a step back of the clock by the
        whole flight, so it needs a flight of some length, and any other files between its two parts.
        """
        files = self.files[images]
        is_rotated = np.count_nonzero(np.roll(files, 1) > files) == 1
        is_one_block = np.ptp(files) + 1 == len(files) < len(self.files)
        if is_rotated and not is_one_block and np.ptp(self.times[images]) > _WRAPPED_S:
            return images
        return images[files.argsort()]


def image_times(stamps: Sequence[Stamp | None]) -> ImageTimes:
    """Sort the stamps of a card, which are in the order of the file names. None stands for an image without one."""
    known = sorted((stamp[0], file, stamp[1]) for file, stamp in enumerate(stamps) if stamp is not None)
    files = np.array([file for _, file, _ in known], dtype=np.intp)
    times = np.array([second for second, _, _ in known], dtype=float)
    resolution = np.zeros(len(known), dtype=np.intp)
    for series in np.split(np.arange(len(known)), np.flatnonzero(np.diff(times) > PAUSE_S) + 1):
        digits = [known[index][2] for index in series]
        fractions = np.array([float(f"0.{each}0") for each in digits])
        # A constant fraction is a placeholder, and an erratic one is not from the same clock as the seconds. If the
        # number of digits varies, leading zeros may be missing.
        is_erratic = len(series) > 8 and np.median(np.abs(np.diff(times[series] + fractions, 2))) > _ERRATIC_S
        if len(set(map(len, digits))) == 1 and np.ptp(fractions) > 0.0 and not is_erratic:
            resolution[series] = 2 if any(each[1:].strip("0") for each in digits) else 1
            times[series] += fractions
    times += 0.5 * RESOLUTIONS[resolution]
    order = np.lexsort((files, times))
    files, is_ordered = _untied(files[order], times[order], len(stamps))
    return ImageTimes(files, times[order], resolution[order], is_ordered)


def _untied(files: Indices, times: Array, count: int) -> tuple[Indices, NDArray[np.bool_]]:
    """Order images that have the same time by their names, which wrap from the last of `count` to the first."""
    are_names_in_order = 2 * np.count_nonzero(np.diff(files) < 0) < 0.5 * len(files) + 2
    is_ordered = np.ones(len(files), dtype=bool)
    _, starts, sizes = np.unique(times, return_index=True, return_counts=True)
    for start, size in zip(starts[sizes > 1].tolist(), sizes[sizes > 1].tolist(), strict=True):
        tied = files[start : start + size]
        breaks = np.flatnonzero((np.roll(tied, -1) - tied) % count != 1)
        is_ordered[start : start + size] = are_names_in_order and len(breaks) <= 1
        if len(breaks) == 1:
            tied[:] = np.roll(tied, -1 - breaks[0])
    return files, is_ordered
