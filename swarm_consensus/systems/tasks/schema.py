"""The world-file section ``tasks``. A task that is submitted later has the same keys."""

from typing import Annotated

from msgspec import Meta

from swarm_consensus.scenario import NotNegative, Number, Point, Positive, Strict


class StopSpec(Strict, frozen=True):
    """A place that the robot goes to. It waits there, and then runs the action."""

    at_m: Point  # [x, y], or [x, y, z] for a drone; without z a drone uses its start altitude
    stay_s: NotNegative = 0.0
    action: str = ""  # for the executor; the robot carries a load from ``load`` until ``unload`` or the task's end


class SurveySpec(Strict, frozen=True):
    """An area that robots cover in parallel lanes."""

    polygon_m: list[Point]
    swath_m: Annotated[float, Meta(ge=0.05, le=1000.0)]  # width that one pass covers
    holes_m: list[list[Point]] = []  # polygons that need no coverage; robots may cross them
    altitude_m: Positive | None = None  # of drones; None: each one's start altitude
    angle_rad: Number | None = None  # of the lanes, counter-clockwise from east; None: chosen for few turns
    trigger_m: Annotated[float, Meta(ge=0.05, le=1000.0)] | None = None  # between camera triggers; None: no triggers


class SearchSpec(SurveySpec, frozen=True):
    """A survey that ends when a robot reports a find."""

    target_m: Point | None = None  # simulation only: found by the first robot whose swath reaches it


class TaskSpec(Strict, frozen=True):
    """A task. It has exactly one of `stops`, `survey` and `search`."""

    name: str
    stops: list[StopSpec] = []
    survey: SurveySpec | None = None
    search: SearchSpec | None = None
    priority: Annotated[int, Meta(ge=-100, le=100)] = 0  # higher goes first
    robots: list[str] = []  # robots or groups that may do it; empty: all
    at_s: NotNegative = 0.0  # simulation only: when it is submitted
