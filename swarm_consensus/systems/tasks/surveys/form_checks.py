"""The checks of a survey that need no map."""

from __future__ import annotations

import math
from collections.abc import Iterator

import shapely

from swarm_consensus.scenario.checks.fields import angle_problems, point_problems
from swarm_consensus.systems.tasks.model.schema import SurveySpec
from swarm_consensus.systems.tasks.model.task import SurveyArea
from swarm_consensus.systems.tasks.surveys.planning.camera import height_of, spacing

CORNERS = 200  # most corners of a survey, with its holes
_SPACINGS = (0.05, 1000.0)  # m, as in the schema


def _ring_path(path: str, index: int) -> str:
    return f"{path}.holes_m[{index - 1}]" if index else f"{path}.polygon_m"


def survey_problems(survey: SurveySpec, path: str) -> Iterator[str]:
    yield from _key_problems(survey, path)
    if survey.axis_m:
        yield from _axis_problems(survey, path)
    elif survey.polygon_m:
        yield from _ring_problems(survey, path)
    if survey.angle_rad is not None:
        yield from angle_problems(f"{path}.angle_rad", survey.angle_rad)


def _key_problems(survey: SurveySpec, path: str) -> Iterator[str]:
    if not (survey.polygon_m or survey.axis_m):
        yield f"{path}.polygon_m is missing; give the corners of the area, or axis_m and width_m for a corridor"
    if (survey.width_m is None) == bool(survey.axis_m):
        given, missing = ("axis_m", "width_m") if survey.axis_m else ("width_m", "axis_m")
        yield f"{path}.{given} is given, but a corridor needs {missing} too; add it"
    if survey.altitude_m is not None and survey.above_ground_m is not None:
        yield f"{path}.above_ground_m is given, and so is altitude_m; remove one of them"
    if survey.camera is None:
        if survey.swath_m is None:
            yield f"{path}.swath_m is missing; give the width of a lane, or a camera"
        if survey.overlap is not None:
            yield f"{path}.overlap is given, but there is no camera; add one, or remove it"
    elif not height_of(survey):
        yield f"{path}.camera is given, but the height of the pictures is not; add above_ground_m"
    elif survey.overlap is not None and (survey.swath_m or survey.trigger_m):
        key = "swath_m" if survey.swath_m else "trigger_m"
        yield f"{path}.overlap is given, and so is {key}, which follows from it; remove one of them"
    elif not all(_SPACINGS[0] <= each <= _SPACINGS[1] for each in spacing(survey)):
        found = "{:.3g} m between pictures and {:.3g} m between lanes".format(*spacing(survey))
        yield f"{path}.camera gives {found}, must be {_SPACINGS[0]:g} to {_SPACINGS[1]:g} m; check its millimetres"


def speed_problems(survey: SurveySpec, limit: float, path: str) -> Iterator[str]:
    """Report a speed that the camera cannot follow. `limit` is that of the fastest robot, m/s."""
    speed, distance = min(survey.speed_m_s or limit, limit), spacing(survey)[0]
    if survey.camera is not None and speed * survey.camera.interval_s > distance + 0.005:
        most = math.floor(100.0 * distance / survey.camera.interval_s) / 100.0
        yield (
            f"{path}.camera.interval_s is {survey.camera.interval_s:g}, but at {speed:g} m/s a picture is due every "
            f"{distance / speed:.2f} s; set the survey's speed_m_s to at most {most:g}, or fly higher"
        )


def _axis_problems(survey: SurveySpec, path: str) -> Iterator[str]:
    for key in ("polygon_m", "holes_m", "angle_rad"):
        if getattr(survey, key) not in (None, []):
            yield f"{path}.{key} is given, but the survey is a corridor along axis_m; remove one of them"
    if not 2 <= len(survey.axis_m) <= CORNERS:
        yield f"{path}.axis_m has {len(survey.axis_m)} points, must have 2 to {CORNERS}"
        return
    for number, corner in enumerate(survey.axis_m):
        yield from point_problems(f"{path}.axis_m[{number}]", corner)


def _ring_problems(survey: SurveySpec, path: str) -> Iterator[str]:
    rings = [survey.polygon_m, *survey.holes_m]
    if (corners := sum(map(len, rings))) > CORNERS or len(rings) > CORNERS // 4:
        yield f"{path} has {corners} corners in {len(rings)} polygons, at most {CORNERS} in {CORNERS // 4}; simplify it"
        return
    for index, ring in enumerate(rings):
        if len(ring) < 3:
            yield f"{_ring_path(path, index)} has {len(ring)} corners, must have at least 3"
        for number, corner in enumerate(ring):
            yield from point_problems(f"{_ring_path(path, index)}[{number}]", corner)


def outline_problems(area: SurveyArea, path: str) -> Iterator[str]:
    if area.width_cm:
        axis = shapely.LineString(area.corners[0])
        if not (axis.length and axis.is_simple and not axis.is_closed) or area.angle_urad:
            yield f"{path}.axis_m crosses itself or has no length; list its points in order along it"
        return
    for index, corners in enumerate(area.corners):
        if len(corners) < 3 or not (polygon := shapely.Polygon(corners)).is_valid or not polygon.area:
            yield f"{_ring_path(path, index)} crosses itself or has no area; list its corners in order around it"
            return
    if not area.shape.area:
        yield f"{path}.holes_m cover the whole polygon; remove one"
