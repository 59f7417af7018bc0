"""The model by which a world's rovers keep apart without a radio."""

from __future__ import annotations

from swarm_consensus.safety.settings.teammates import TeammateModel, ratio_of, shape_of, window_of
from swarm_consensus.scenario import Robot, Scenario
from swarm_consensus.scenario.models import model_of, pace_of
from swarm_consensus.scenario.roster import base_of, names_of

_PROMISE_S = 60.0  # enough to serve a station in a dead spot; a robot that restarts out of contact stands for as long


def movers(scenario: Scenario) -> list[Robot]:
    """Return the entries of all robots but the base."""
    return [entry for entry in scenario.robots if list(names_of(entry)) != [scenario.mission.base]]


def teammates_of(scenario: Scenario, *, with_added: bool = False) -> TeammateModel | None:
    """Return the model of the founders, or None unless ``control.separation`` is ``scanner``."""
    control = scenario.control
    if control.separation != "scanner":
        return None
    entries = [entry for entry in movers(scenario) if with_added or not entry.added] or scenario.robots
    models = [model_of(scenario, entry.vehicle) for entry in entries]
    speeds = [pace_of(scenario, entry) for entry in entries]
    period = 1.0 / control.rate_hz
    window = max(window_of(*each, period) for each in zip(models, speeds, strict=True))
    return TeammateModel(
        shapes=tuple(sorted({shape_of(model, models) for model in models})),
        speed=max(speeds),
        window=window,
        ratio=min(ratio_of(model, window, period) for model in models),
        unheard=control.unheard_s,
        base=base_of(scenario),
        access_points=tuple((point[0], point[1]) for point in scenario.radio.access_points_m),
        promise=_PROMISE_S if _promises_areas(scenario) else 0.0,
    )


def _promises_areas(scenario: Scenario) -> bool:
    """Return whether robots know before a trip that it leads into a dead spot, and may have a teammate to tell."""
    is_team = scenario.control.starts == "anywhere" or sum([len(list(names_of(e))) for e in movers(scenario)]) > 1
    return is_team and bool(scenario.radio.access_points_m) and scenario.mission.behaviour == "tasks"
