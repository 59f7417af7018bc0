"""The geometry of a camera that looks straight down."""

from __future__ import annotations

from swarm_consensus.systems.tasks.model.schema import CameraSpec, SurveySpec

OVERLAP = (0.75, 0.65)  # along and across the lanes, unless a survey states it


def height_of(survey: SurveySpec) -> float:
    """Return the height of the lanes, m; 0 if each drone has its own."""
    return survey.above_ground_m or survey.altitude_m or 0.0


def footprint(camera: CameraSpec, height: float) -> tuple[float, float]:
    """Return the size of a picture on level ground from a height, along and across the lanes; m."""
    across, along = camera.sensor_mm
    return along * height / camera.focal_mm, across * height / camera.focal_mm


def sample_distance(camera: CameraSpec, height: float) -> float:
    """Return the ground sample distance from a height: the longer side of a pixel on the ground; m."""
    along, across = footprint(camera, height)
    return max(across / camera.pixels[0], along / camera.pixels[1])


def spacing(survey: SurveySpec) -> tuple[float, float]:
    """Return the distance between two triggers, 0 if there are none, and the swath; m."""
    if survey.camera is None:
        return survey.trigger_m or 0.0, survey.swath_m or 0.0
    (along, across), (forward, side) = footprint(survey.camera, height_of(survey)), survey.overlap or OVERLAP
    return survey.trigger_m or along * (1.0 - forward), survey.swath_m or across * (1.0 - side)
