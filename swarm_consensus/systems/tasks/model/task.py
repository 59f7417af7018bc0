"""A task as the log stores it: in whole centimetres, so that it is short and equal on every robot."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from hashlib import blake2b
from typing import Annotated, TypeAlias

import msgspec
import numpy as np
import shapely
from msgspec import Meta
from msgspec.structs import astuple, replace

from swarm_consensus.errors import try_decode
from swarm_consensus.systems.tasks.model.schema import StopSpec
from swarm_consensus.systems.tasks.model.task_data import read_data
from swarm_consensus.utilities.arrays import Array

NAME = 64  # most characters of a task's, an action's or a robot's name
STOPS = 32  # most stops of a task
EXTENT = 60_000  # the progress of a survey runs from 0 to this, in proportion to the length of its lanes
DATA = 200  # most bytes of a task's data, as JSON
CONTENT = 4  # bytes of the digest of a task
LEVEL = 0.6  # m from the altitude, within which a drone surveys
_HEIGHT_SHARE = 0.08  # of its height, if that is more and the survey has a camera or follows the ground
MITRE = 2.0  # longest corner of a corridor, in half widths
_RELEASED_AREA = 6  # fields of a `SurveyArea` in version 0.4.0
LOAD, UNLOAD = "load", "unload"
_HANDLING = {LOAD: LOAD, "pick": LOAD, UNLOAD: UNLOAD, "drop": UNLOAD}  # VDA 5050 says pick and drop
Name: TypeAlias = Annotated[str, Meta(max_length=NAME)]
Centimetres: TypeAlias = Annotated[int, Meta(ge=-(10**9), le=10**9)]
Size: TypeAlias = Annotated[int, Meta(ge=0, le=10**9)]
# x and y of the first corner, then the step to each further one
Ring: TypeAlias = Annotated[tuple[Centimetres, ...], Meta(min_length=4, max_length=1000)]


def centimetres(metres: float) -> int:
    return round(100.0 * metres)


@lru_cache(maxsize=256)
def handling_of(action: str) -> str:
    """Return `LOAD` or `UNLOAD` if an action moves a load, however it is capitalised, and else ''."""
    return _HANDLING.get(action.strip().lower(), "")


class TaskStop(msgspec.Struct, array_like=True, frozen=True, omit_defaults=True):
    x: Centimetres
    y: Centimetres
    action: Name = ""
    stay_ms: Size = 0
    z: Centimetres | None = None
    name: Name = ""  # of a place, which was at these coordinates when the task was submitted

    def place(self, altitude: float = 0.0) -> Array:
        """Return the position, (3,) m; at `altitude` if the stop has none."""
        return np.array([self.x / 100.0, self.y / 100.0, altitude if self.z is None else self.z / 100.0])


class SurveyArea(msgspec.Struct, array_like=True, frozen=True, omit_defaults=True):
    """The area of a survey or a search. The submitter fixes the angle, so that all robots derive the same lanes."""

    rings: Annotated[tuple[Ring, ...], Meta(min_length=1, max_length=64)]  # the outline, then the holes
    swath_cm: Annotated[int, Meta(ge=5, le=100_000)]
    angle_urad: Annotated[int, Meta(ge=0, le=3_141_593)]
    altitude_cm: Size = 0  # 0: each drone's start altitude
    trigger_cm: Size = 0  # 0: no camera triggers
    is_search: bool = False
    follows_terrain: bool = False  # `altitude_cm` is above the ground
    footprint_cm: tuple[Size, Size] = (0, 0)  # of a picture, along and across the lanes; 0: the camera is not known
    is_confirmed: bool = False  # a trigger counts only once the camera has confirmed it
    speed_cm_s: Size = 0  # on the lanes; 0: each robot's limit
    width_cm: Annotated[int, Meta(ge=0, le=100_000)] = 0  # of a corridor, whose only ring is its axis
    first_end: Annotated[int, Meta(ge=0, le=3)] = 0  # of the two outer lanes, at which the tour begins
    has_margin: bool = True  # lanes are nearer than the swath, against errors. The overlap of pictures covers those.

    @property
    def height_tolerance(self) -> float:
        """The distance from the lanes' height within which a drone surveys, m."""
        return max(LEVEL, _HEIGHT_SHARE * self.altitude_cm / 100.0 * (self.follows_terrain or any(self.footprint_cm)))

    @property
    def corners(self) -> list[Array]:
        """The corners of the outline and of each hole, (k, 2) m."""
        return [np.reshape(ring[: len(ring) // 2 * 2], (-1, 2)).cumsum(axis=0) / 100.0 for ring in self.rings]

    @property
    def shape(self) -> shapely.Geometry:
        """The outline without the holes, m. Every ring must be a simple polygon."""
        if self.width_cm:
            axis = shapely.LineString(self.corners[0])
            return axis.buffer(self.width_cm / 200.0, cap_style="flat", join_style="mitre", mitre_limit=MITRE)
        outline, *holes = map(shapely.Polygon, self.corners)
        return outline.difference(shapely.union_all(holes)) if holes else outline


class StoredTask(msgspec.Struct, array_like=True, frozen=True, omit_defaults=True):
    name: Name
    stops: Annotated[tuple[TaskStop, ...], Meta(max_length=STOPS)] = ()
    priority: Annotated[int, Meta(ge=-100, le=100)] = 0
    robots: Annotated[tuple[Name, ...], Meta(max_length=64)] = ()
    area: SurveyArea | None = None
    data: Annotated[str, Meta(max_length=DATA)] = ""  # a JSON object
    due_s: Size = 0  # after its submission; 0: it has no deadline

    def carries(self, served: int) -> bool:
        """Return whether the actions imply a load on board once a robot has served this many stops.

        A task without an unloading stop may mean something else by ``pick`` or ``load``, so it implies none at its end.
        """
        handling = self.handling(0, served)
        return handling[-1:] == [LOAD] and (served < len(self.stops) or UNLOAD in handling)

    def handling(self, start: int, end: int = STOPS) -> list[str]:
        """Return `LOAD` or `UNLOAD` for each stop in a range that moves a load."""
        return [each for stop in self.stops[start:end] if (each := handling_of(stop.action))]


_decoder = msgspec.msgpack.Decoder(StoredTask)
_batch_decoder = msgspec.msgpack.Decoder(list[StoredTask])


def pack_task(task: StoredTask) -> bytes:
    """Leave out the newer fields if they are unused, so that every task that fitted an entry of 0.4.0 still does."""
    area = task.area and astuple(task.area)[: -1 if task.area.has_margin else None]
    area = area[:_RELEASED_AREA] if area and task.area == SurveyArea(*area[:_RELEASED_AREA]) else area
    stops = [stop if stop.name else astuple(stop)[:-1] for stop in task.stops]
    newer = [task.data, task.due_s] if task.due_s else filter(None, [task.data])
    return msgspec.msgpack.encode([task.name, stops, task.priority, task.robots, area, *newer])


def read_task(data: bytes) -> StoredTask | None:
    """Decode a task; return None if it is malformed."""
    return try_decode(_decoder, data)


def pack_tasks(tasks: Sequence[StoredTask]) -> bytes:
    """Encode one task, or an array of several."""
    packed = [msgspec.Raw(pack_task(each)) for each in tasks]
    return msgspec.msgpack.encode(packed[0] if len(packed) == 1 else packed)


def read_tasks(data: bytes) -> list[StoredTask]:
    """Decode the result of `pack_tasks`; return nothing if it is malformed."""
    return [task] if (task := read_task(data)) is not None else try_decode(_batch_decoder, data) or []


def stop_of(stop: StopSpec) -> TaskStop:
    x, y, *z = map(centimetres, stop.at_m)
    return TaskStop(x, y, stop.action, round(1000.0 * stop.stay_s), z[0] if z else None, stop.place)


def content_of(task: StoredTask) -> bytes:
    """Return a digest that is the same for each repetition of a submission, also after a place has been moved."""
    stops = tuple([replace(stop, x=0, y=0, z=None) if stop.name else stop for stop in task.stops])
    data = msgspec.json.encode(read_data(task.data), order="sorted").decode()
    area = task.area and astuple(task.area)[:-1]  # without `has_margin`, which the submitter derives
    plain = astuple(replace(task, area=area, stops=stops, robots=tuple(sorted(task.robots)), data=data))
    fields = plain if task.due_s else plain[:-1]  # as in the digests that version 0.5.0 has stored
    return blake2b(msgspec.msgpack.encode(fields), digest_size=CONTENT).digest()
