"""Whether a drone with an autopilot may be above a robot or an obstacle, and so land on it after a failure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import product

import numpy as np

from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.ground import band_of
from swarm_consensus.scenario.models import lands, model_of, models_of
from swarm_consensus.scenario.partly import Harmless
from swarm_consensus.scenario.placement import separation
from swarm_consensus.scenario.roster import goal_named, names_of, route_named
from swarm_consensus.scenario.world import top_of

REPAIR = "move them apart, or set it to true if a failed drone may land on the robot below"
_TOLERANCE = 1e-9  # m, rounding tolerance
_LEVEL = 0.05  # m, difference in altitude up to which two places are side by side
_Place = tuple[str, Sequence[float], VehicleModel]  # with the field that gives it


def is_stacked(scenario: Scenario) -> bool:
    return bool(scenario.control.stacked_flight)


def stacking_problems(scenario: Scenario) -> Iterator[str]:
    if is_stacked(scenario):
        return
    if found := stacked_starts(scenario):
        yield f"control.stacked_flight is not true, but {found}; {REPAIR}"
    elif found := stacked_goals(scenario):
        yield Harmless(f"control.stacked_flight is not true, but {found}; {REPAIR}")


def slot_problems(
    scenario: Scenario, subject: str, across: float, pairs: Iterable[tuple[VehicleModel, VehicleModel]]
) -> Iterator[str]:
    """Report two slots, `across` m apart in the plane, that some pair of robots can take only in stacked flight."""
    least = max((separation(one, other) for one, other in pairs if lands(one) or lands(other)), default=0.0)
    if across < least - _TOLERANCE and not is_stacked(scenario):
        yield (
            f"{subject} {across:.2f} m apart in the plane, must be at least {least:.2f} m while "
            f"control.stacked_flight is not true; {REPAIR}"
        )


def implied_stacking(scenario: Scenario) -> Iterator[str]:
    """Yield the starts or goals for which releases up to 0.6.0 switch stacked flight on."""
    if (found := stacked_starts(scenario)) or (
        scenario.mission.goals_m and (found := stacked_goals(scenario, with_loops=True))
    ):
        yield found


def stacking_notes(scenario: Scenario) -> Iterator[str]:
    if not any(map(lands, models_of(scenario))):
        return
    highest = band_of(scenario)[1]
    low = [index for index, each in enumerate(scenario.obstacles) if top_of(each) < highest]
    if low:
        more = f" and {len(low) - 1} more" if len(low) > 1 else ""
        yield (
            f"drones may fly over obstacles[{low[0]}]{more}, and land there if "
            "their radio or node fails; set fly_over to false where that is not safe"
        )
    if is_stacked(scenario):
        yield "control.stacked_flight is true: a drone whose radio or node fails may land on a robot below it"


def stacked_starts(scenario: Scenario) -> str:
    """Return a text on the first two starts that share a column; '' if there are none."""
    starts: list[_Place] = []
    for index, entry in enumerate(scenario.robots):
        if entry.position_m is not None:
            starts.append((f"robots[{index}].position_m", entry.position_m, model_of(scenario, entry.vehicle)))
    return _first_stack(starts)


def stacked_goals(scenario: Scenario, *, with_loops: bool = False) -> str:
    """Return a text on the first two goals or ends of routes that share a column; '' if there are none.

    No robot stays at the end of a route that repeats, so that counts only `with_loops`.
    """
    mission = scenario.mission
    goals: list[_Place] = []
    for entry in scenario.robots:
        model = model_of(scenario, entry.vehicle)
        for name in names_of(entry):
            goal, is_loop = goal_named(mission, name), mission.repeat and len(route_named(mission, name)) > 1
            is_own = goal is not mission.goal_m  # robots gather round a common goal
            if goal is not None and is_own and (with_loops or not is_loop):
                goals.append((f"the goal of {name}", [*goal, *(entry.position_m or [])[len(goal) :]], model))
    return _first_stack(goals)


def _first_stack(places: Sequence[_Place]) -> str:
    if not any(lands(model) for _, _, model in places):
        return ""
    points = np.array([[*point, 0.0][:3] for _, point, _ in places]).reshape(-1, 3)
    offsets = points[:, None] - points[None]
    across, models = np.hypot(offsets[..., 0], offsets[..., 1]), {model for _, _, model in places}
    widest = max([separation(*pair) for pair in product(models, models)], default=0.0)
    for upper, lower in np.argwhere((across < widest) & (offsets[..., 2] > _LEVEL)).tolist():
        (above, _, first), (below, _, second) = places[upper], places[lower]
        if (lands(first) or lands(second)) and across[upper, lower] < (least := separation(first, second)):
            return f"{above} is above {below}, {across[upper, lower]:.2f} m to its side instead of {least:.2f} m"
    return ""
