"""The types of the world-file section ``tasks``. They are defined in `model`, where all folders can import them."""

from swarm_consensus.systems.tasks.model.schema import CameraSpec, SearchSpec, StopSpec, SurveySpec, TaskSpec

__all__ = ["CameraSpec", "SearchSpec", "StopSpec", "SurveySpec", "TaskSpec"]
