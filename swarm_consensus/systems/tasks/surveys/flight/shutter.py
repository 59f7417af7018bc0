"""When one robot triggers its camera, and which of those pictures exist."""

from __future__ import annotations

import math
from collections import deque
from dataclasses import dataclass

import numpy as np

from swarm_consensus.systems.tasks.model.status import Picture
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.geodesy import GeoPlace, from_origin, to_degrees
from swarm_consensus.vehicles.pictures import CONFIRM_S, PictureTaken, Trigger

_PENDING = 64  # most triggers that await their confirmation; with more, the oldest counts as missed


def picture_counts(lengths: Array, interval: float) -> Array:
    """Return the number of pictures on lanes of these lengths, m. Each stands for half an `interval` to either side."""
    return np.asarray(np.floor(lengths / interval + 0.5).astype(int) + 1)


@dataclass(frozen=True, slots=True)
class _Pending:
    trigger: Trigger
    span: tuple[int, int]  # the progress that it stands for


class Shutter:
    """Call `begin` in each tick. With `needs_confirmation`, a picture exists only once the camera has confirmed it.

    Attributes
    ----------
    triggers, pictures
        Those of this tick.
    misses
        The number of pictures that were missed since the last that was taken.
    """

    def __init__(self, task: str, origin: GeoPlace | None, needs_confirmation: bool) -> None:
        self._task = task
        self._origin = origin
        self._needs_confirmation = needs_confirmation
        self._pending: deque[_Pending] = deque()
        self._confirmed: list[Picture] = []  # since the last tick
        self._time = 0.0
        self.triggers: list[Trigger] = []
        self.pictures: list[Picture] = []
        self.misses = 0

    def begin(self, time: float) -> list[tuple[int, int]]:
        """Begin a tick at a time, s, and return the spans of the pictures that have turned out to be missed."""
        self._time = time
        self.triggers = []
        missed = []
        self.pictures = self._confirmed
        self._confirmed = []
        pending = self._pending
        while pending and (abs(time - pending[0].trigger.time_s) > CONFIRM_S or len(pending) > _PENDING):
            missed.append(pending.popleft().span)
        self.misses += len(missed)
        return missed

    @property
    def unconfirmed(self) -> float:
        """The progress from which pictures await their confirmation; infinite if none does."""
        return self._pending[0].span[0] if self._pending else math.inf

    def fire(self, number: int, span: tuple[int, int], body: Array, heading: float) -> None:
        """Trigger a picture that stands for a span of the progress. `body` is the robot's position, (3,) m."""
        x, y, z = body.tolist()
        origin = self._origin
        place = () if origin is None else (*to_degrees(origin, x, y), origin.altitude + z)
        trigger = Trigger(number, x, y, z, heading, self._task, self._time, *place)
        self.triggers.append(trigger)
        if self._needs_confirmation:
            self._pending.append(_Pending(trigger, span))
        else:
            self.pictures.append(_picture(trigger, x, y, z))

    def confirm(self, taken: PictureTaken) -> None:
        """Take the camera's confirmation. One that is late, or not for a trigger of this robot, is ignored."""
        found = next((each for each in self._pending if each.trigger.number == taken.number), None)
        if found is None:
            return
        self._pending.remove(found)
        x, y, z = found.trigger.x, found.trigger.y, found.trigger.z
        if self._origin is not None and taken.latitude is not None and taken.longitude is not None:
            x, y = from_origin(self._origin, taken.latitude, taken.longitude)
        if self._origin is not None and taken.altitude is not None:
            z = taken.altitude - self._origin.altitude
        self._confirmed.append(_picture(found.trigger, x, y, z))
        self.misses = 0


def _picture(trigger: Trigger, x: float, y: float, z: float) -> Picture:
    numbers = (trigger.time_s, x, y, z, trigger.heading)
    return Picture(trigger.task, trigger.number, *[round(each, 3) for each in numbers])
