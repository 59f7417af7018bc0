"""A task as the log stores it: in whole centimetres, so that it is short and equal on every robot."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import lru_cache
from hashlib import blake2b
from typing import Annotated, Any, TypeAlias

import msgspec
import numpy as np
import shapely
from msgspec import Meta
from msgspec.structs import astuple, replace

from swarm_consensus.arrays import Array
from swarm_consensus.errors import try_decode
from swarm_consensus.systems.tasks.schema import SearchSpec, StopSpec, SurveySpec, TaskSpec

NAME = 64  # most characters of a task's, an action's or a robot's name
STOPS = 32  # most stops of a task
EXTENT = 60_000  # the progress of a survey runs from 0 to this, in proportion to the length of its lanes
DATA = 200  # most bytes of a task's data, as JSON
CONTENT = 4  # bytes of the digest of a task
LOAD, UNLOAD = "load", "unload"
_HANDLING = {LOAD: LOAD, "pick": LOAD, UNLOAD: UNLOAD, "drop": UNLOAD}  # VDA 5050 says pick and drop
Name: TypeAlias = Annotated[str, Meta(max_length=NAME)]
Centimetres: TypeAlias = Annotated[int, Meta(ge=-(10**9), le=10**9)]
Size: TypeAlias = Annotated[int, Meta(ge=0, le=10**9)]
# x and y of the first corner, then the step to each further one
Ring: TypeAlias = Annotated[tuple[Centimetres, ...], Meta(min_length=6, max_length=1000)]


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

    @property
    def corners(self) -> list[Array]:
        """The corners of the outline and of each hole, (k, 2) m."""
        return [np.reshape(ring[: len(ring) // 2 * 2], (-1, 2)).cumsum(axis=0) / 100.0 for ring in self.rings]

    @property
    def shape(self) -> shapely.Geometry:
        """The outline without the holes, m. Every ring must be a simple polygon."""
        outline, *holes = map(shapely.Polygon, self.corners)
        return outline.difference(shapely.union_all(holes)) if holes else outline


class StoredTask(msgspec.Struct, array_like=True, frozen=True, omit_defaults=True):
    name: Name
    stops: Annotated[tuple[TaskStop, ...], Meta(max_length=STOPS)] = ()
    priority: Annotated[int, Meta(ge=-100, le=100)] = 0
    robots: Annotated[tuple[Name, ...], Meta(max_length=64)] = ()
    area: SurveyArea | None = None
    data: Annotated[str, Meta(max_length=DATA)] = ""  # a JSON object

    @property
    def kind(self) -> str:
        """``stops``, ``survey`` or ``search``."""
        return "stops" if self.area is None else "search" if self.area.is_search else "survey"

    @property
    def extent(self) -> int:
        """The progress at which the task is done."""
        return len(self.stops) if self.area is None else EXTENT

    def carries(self, served: int) -> bool:
        """Return whether a robot has a load on board once it has served this many stops."""
        return self.handling(0, served)[-1:] == [LOAD]

    def handling(self, start: int, end: int = STOPS) -> list[str]:
        """Return `LOAD` or `UNLOAD` for each stop in a range that moves a load."""
        return [each for stop in self.stops[start:end] if (each := handling_of(stop.action))]


_decoder = msgspec.msgpack.Decoder(StoredTask)
_batch_decoder = msgspec.msgpack.Decoder(list[StoredTask])
_data_decoder: Any = msgspec.json.Decoder(dict[str, Any])


def pack_task(task: StoredTask) -> bytes:
    """Leave out unused place names and data, so that every task that fitted a log entry of version 0.4.0 still does."""
    stops = [stop if stop.name else astuple(stop)[:-1] for stop in task.stops]
    return msgspec.msgpack.encode([task.name, stops, task.priority, task.robots, task.area, *filter(None, [task.data])])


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


def task_of(spec: TaskSpec, angle: float = 0.0) -> StoredTask:
    """Convert a valid submission. `angle`, rad, is that of the lanes if it has none."""
    survey = spec.survey or spec.search
    area = None if survey is None else _area_of(survey, angle)
    stops = tuple(map(stop_of, spec.stops))
    return StoredTask(spec.name, stops, spec.priority, tuple(spec.robots), area, pack_data(spec.data))


def stop_of(stop: StopSpec) -> TaskStop:
    x, y, *z = map(centimetres, stop.at_m)
    return TaskStop(x, y, stop.action, round(1000.0 * stop.stay_s), z[0] if z else None, stop.place)


def content_of(task: StoredTask) -> bytes:
    """Return a digest that is the same for each repetition of a submission, also after a place has been moved."""
    stops = tuple([replace(stop, x=0, y=0, z=None) if stop.name else stop for stop in task.stops])
    data = msgspec.json.encode(read_data(task.data), order="sorted").decode()
    plain = replace(task, stops=stops, robots=tuple(sorted(task.robots)), data=data)
    return blake2b(msgspec.msgpack.encode(plain), digest_size=CONTENT).digest()


def pack_data(data: Mapping[str, Any]) -> str:
    return msgspec.json.encode(data).decode() if data else ""


def read_data(text: str) -> dict[str, Any]:
    return try_decode(_data_decoder, text.encode()) or {}


def _area_of(survey: SurveySpec, angle: float) -> SurveyArea:
    rings = [np.rint(100.0 * np.array(ring)[:, :2]).astype(int) for ring in (survey.polygon_m, *survey.holes_m)]
    return SurveyArea(
        rings=tuple([tuple(np.diff(ring, axis=0, prepend=0).ravel().tolist()) for ring in rings]),
        swath_cm=centimetres(survey.swath_m),
        angle_urad=round(1e6 * ((angle if survey.angle_rad is None else survey.angle_rad) % np.pi)),
        altitude_cm=centimetres(survey.altitude_m or 0.0),
        trigger_cm=centimetres(survey.trigger_m or 0.0),
        is_search=isinstance(survey, SearchSpec),
    )
