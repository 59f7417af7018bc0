"""From the world file to each robot's optimisation problems."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import lru_cache

import numpy as np

from swarm_consensus.optimization.cruise import Cruise
from swarm_consensus.optimization.field import Basis, blended, grid
from swarm_consensus.optimization.negotiation import Regret
from swarm_consensus.optimization.negotiator import NegotiatorSettings
from swarm_consensus.optimization.terms import Scaled, Term
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import group_of
from swarm_consensus.systems.choices import choices
from swarm_consensus.systems.choices.power import Power
from swarm_consensus.systems.choices.schema import Choice, Interest

EXACT = 1e-6  # m/s, convergence tolerance of a policy
_LEAST = 1e-3  # m, lower bound on a basis function's width, which keeps their number finite
_FINE = 5  # sample points per width of a basis function
MAPPING = NegotiatorSettings(
    penalty=2.0, absolute=1e-5, relative=1e-5, windows=0, single=True
)  # for maps; the number of robots is filled in


def interest_of(choice: Choice, name: str) -> Interest:
    """Return a robot's cost parameters: its own, its group's, or the default."""
    return choice.interests.get(name, choice.interests.get(group_of(name), Interest()))


def cruise_of(choice: Choice, name: str, speed: float) -> Cruise:
    """Return a robot's cost per metre as a function of speed.

    Raises `OptimizationError` if the cost is not convex, or no speed is within the limits.
    """
    interest = interest_of(choice, name)
    low, high = choice.limits_m_s
    return Cruise(interest.hurry, interest.range * (1.0 + interest.payload), low, min(high, speed))


def basis_of(choice: Choice, bounds: Sequence[Sequence[float]]) -> Basis:
    """Return a map's basis: Gaussians on a grid over the fence's bounding box, orthonormalised over that box."""
    corners = fence_corners(bounds)
    return _basis(tuple(corners.min(axis=0).tolist()), tuple(corners.max(axis=0).tolist()), choice.bump_m or 1.0)


def bumps_in(choice: Choice, bounds: Sequence[Sequence[float]]) -> int:
    """Return the number of Gaussians on the grid."""
    sides = np.ptp(fence_corners(bounds), axis=0) / max(choice.bump_m or 1.0, _LEAST)
    return int(np.prod(np.maximum(np.round(sides), 1.0) + 1.0))


@lru_cache(maxsize=8)
def _basis(low: tuple[float, ...], high: tuple[float, ...], width: float) -> Basis:
    lines = [np.linspace(a, b, max(round(_FINE * (b - a) / width), 2)) for a, b in zip(low, high, strict=True)]
    places = np.stack(np.meshgrid(*lines, indexing="ij"), axis=-1).reshape(-1, 2)
    return blended(grid([low, high], width), places)


def choices_of(scenario: Scenario, robot: PlacedRobot, count: int) -> tuple[choices.Choice, ...]:
    """Return one robot's settings for all choices, in a swarm of `count`."""
    first = sum(quantity.source in ("field", "altitude") for quantity in scenario.quantities)
    mapped = [choice.name for choice in scenario.choices if choice.kind == "map"]
    found: list[choices.Choice] = []
    for choice in scenario.choices:
        match choice.kind:
            case "policy":
                found.append(_policy(choice, robot, count))
            case "map":
                found.append(_chart(choice, scenario, first + mapped.index(choice.name), count))
            case "power":
                found.append(_power(choice, scenario, robot, count))
    return tuple(found)


def _policy(choice: Choice, robot: PlacedRobot, count: int) -> choices.Policy:
    cruise, weight = cruise_of(choice, robot.name, robot.speed), interest_of(choice, robot.name).weight
    start = np.array([cruise.best])
    fair = choice.fairness == "max-min"
    term: Term = Regret(cruise, weight, start) if fair else Scaled(cruise, weight)
    penalty, windows = (8.0, 4) if fair else (1.0, 8)  # max-min needs a high one, and under latency it hardly adapts
    return choices.Policy(
        name=choice.name,
        term=term,
        start=np.append(start, 0.0) if fair else start,
        size=1,
        settings=NegotiatorSettings(penalty, robots=count, absolute=EXACT, relative=EXACT, windows=windows),
    )


def _chart(choice: Choice, scenario: Scenario, reading: int, count: int) -> choices.Chart:
    return choices.Chart(
        name=choice.name,
        basis=basis_of(choice, scenario.bounds_m),
        ridge=choice.ridge,
        every=choice.every_m,
        reading=reading,
        settings=replace(MAPPING, robots=count),
    )


def _power(choice: Choice, scenario: Scenario, robot: PlacedRobot, count: int) -> Power:
    rate = scenario.control.rate_hz
    # matches the slope of a robot's demand: see `swarm_consensus.optimization.price.settings_for`
    penalty = 0.3 * 0.5 / choice.saturation_1_w
    return Power(
        name=choice.name,
        share=(choice.limit_w or 0.0) / count,
        urgency=choice.urgency.get(robot.name, choice.urgency.get(group_of(robot.name), 1.0)),
        saturation=choice.saturation_1_w,
        most=0.0 if scenario.battery is None else scenario.battery.charge_w,
        ramp=np.inf if choice.ramp_w_s is None else choice.ramp_w_s / rate,
        span=round(choice.loan_s * rate),
        charger=np.array(choice.charger_m),
        reach=choice.reach_m,
        settings=NegotiatorSettings(penalty=penalty, robots=count, absolute=1e-6, relative=1e-6, windows=0),
    )
