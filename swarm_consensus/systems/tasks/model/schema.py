"""The world-file section ``tasks``. A task that is submitted later has the same keys."""

from typing import Annotated, Any

from msgspec import Meta

from swarm_consensus.scenario import NotNegative, Number, Point, Positive, Strict


class StopSpec(Strict, frozen=True):
    """A place that the robot goes to. It waits there, and then runs the action."""

    at_m: Point = []  # unless `place` is given: a point within 0.25 m of where a robot can be
    stay_s: NotNegative = 0.0  # time to wait there before the action
    action: str = ""  # up to 64 characters for your executor; `load` or `pick`, and `unload` or `drop`, move a load
    place: str = ""  # the name of an entry of `places`, instead of `at_m`


Span = Annotated[float, Meta(ge=0.05, le=1000.0)]  # m
Millimetres = Annotated[float, Meta(ge=0.5, le=1000.0)]
Pixels = Annotated[int, Meta(ge=16, le=100_000)]
Overlap = Annotated[float, Meta(ge=0.0, le=0.95)]


class CameraSpec(Strict, frozen=True):
    """A camera that looks straight down. The first side of its sensor lies across the lanes."""

    sensor_mm: tuple[Millimetres, Millimetres]  # width and height of the sensor
    focal_mm: Millimetres  # true focal length, not the 35 mm equivalent
    pixels: tuple[Pixels, Pixels]  # width and height of a picture
    interval_s: Annotated[float, Meta(ge=0.1, le=60.0)] = 1.0  # least time between two pictures
    feedback: bool = True  # false: nothing confirms its pictures, so each trigger counts as one


class SurveySpec(Strict, frozen=True):
    """An area that robots cover in parallel lanes. It has `polygon_m` or `axis_m`, and `swath_m` or `camera`."""

    polygon_m: list[Point] = []  # the area, of which robots must reach 90 %; up to 200 corners with the holes
    swath_m: Span | None = None  # width that one pass covers; default: from `camera` and `overlap`
    holes_m: list[list[Point]] = []  # up to 49 polygons that need no coverage; robots may cross them
    altitude_m: Positive | None = None  # flight altitude, which excludes rovers; default: each drone's start altitude
    angle_rad: Number | None = None  # direction of the lanes; default: chosen for the least time
    trigger_m: Span | None = None  # distance between camera triggers; default: from `camera` and `overlap`, or none
    above_ground_m: Span | None = None  # instead of `altitude_m`: height above the world's `terrain`, or level ground
    camera: CameraSpec | None = None  # needs `above_ground_m` or `altitude_m`
    overlap: tuple[Overlap, Overlap] | None = None  # of pictures, along and across the lanes; default: [0.75, 0.65]
    speed_m_s: Annotated[float, Meta(ge=0.05, le=100.0)] | None = None  # highest speed on the lanes
    axis_m: list[Point] = []  # instead of `polygon_m`: the centre line of a corridor, along which the lanes run
    width_m: Span | None = None  # of that corridor


class SearchSpec(SurveySpec, frozen=True):
    """A survey that ends when a robot reports a find."""

    target_m: Point | None = None  # simulation only: found by the first robot whose swath reaches it


class TaskSpec(Strict, frozen=True):
    """A task. It has exactly one of `stops`, `survey` and `search`."""

    name: str  # unique name of 1 to 64 printable characters
    stops: list[StopSpec] = []  # up to 32 places that one robot visits in order
    survey: SurveySpec | None = None  # an area to cover
    search: SearchSpec | None = None  # an area to search
    priority: Annotated[int, Meta(ge=-100, le=100)] = 0  # a free robot takes a task with a higher one first
    robots: list[str] = []  # robots or groups that may do it; default: all but the base, relays and external robots
    at_s: NotNegative = 0.0  # when a simulation submits it; real robots submit every task at their first start
    data: dict[str, Any] = {}  # for your executor, such as a pallet's number; up to 200 bytes as JSON
    # time from its submission by which it should be done; robots take it in time if they can, and also when it is late
    due_s: Annotated[float, Meta(ge=1.0, le=10_000_000.0)] | None = None
