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


class SurveySpec(Strict, frozen=True):
    """An area that robots cover in parallel lanes."""

    polygon_m: list[Point]  # the area, of which robots must be able to reach 90 %; up to 200 corners with the holes
    swath_m: Annotated[float, Meta(ge=0.05, le=1000.0)]  # width that one pass covers
    holes_m: list[list[Point]] = []  # up to 49 polygons that need no coverage; robots may cross them
    altitude_m: Positive | None = None  # flight altitude, which excludes rovers; default: each drone's start altitude
    angle_rad: Number | None = None  # direction of the lanes; default: chosen for few turns
    trigger_m: Annotated[float, Meta(ge=0.05, le=1000.0)] | None = None  # distance between camera triggers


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
