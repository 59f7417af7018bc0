"""From the world file to each robot's consensus quantities, and their true inputs."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

import numpy as np

from swarm_consensus.consensus.integral import Gains
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import group_of
from swarm_consensus.systems.estimates import rounds
from swarm_consensus.systems.estimates.schema import Field, Quantity
from swarm_consensus.utilities.arrays import Array

EXTREMES = ("maximum", "minimum")  # update rules that do not converge to a mean
SENSED = ("field", "altitude")  # sources that a sensor reads
PROPORTIONAL = 1.0  # 1/s, default k_p
INTEGRAL = 0.5  # 1/s^2, default k_i


def size(quantity: Quantity) -> int:
    """Return the dimension of a quantity: 2 for a position, otherwise 1."""
    return 2 if quantity.source == "position" else 1


def sizes(scenario: Scenario) -> tuple[int, ...]:
    return tuple(size(quantity) for quantity in scenario.quantities)


def gains_of(quantity: Quantity, rate: int) -> Gains:
    """Return the gains of the proportional and integral update rules, for links of weight 1."""
    return Gains(
        proportional=PROPORTIONAL if quantity.proportional_1_s is None else quantity.proportional_1_s,
        integral=0.0 if quantity.law == "proportional" else quantity.integral_1_s2 or INTEGRAL,
        step=1.0 / rate,
        leak=quantity.leak_1_s or 0.0,
    )


def quantities_of(scenario: Scenario, robot: PlacedRobot, count: int) -> tuple[rounds.QuantityConfig, ...]:
    """Return one robot's settings for all quantities, in a swarm of at most `count`."""
    rate = scenario.control.rate_hz
    sensed = [place for place, quantity in enumerate(scenario.quantities) if quantity.source in SENSED]
    return tuple(
        rounds.QuantityConfig(
            name=quantity.name,
            law=quantity.law,
            size=size(quantity),
            reading=sensed.index(place) if place in sensed else None,
            constant=np.array([of(quantity.values, robot)]) if quantity.source == "values" else None,
            liars=quantity.liars or 0,
            gains=gains_of(quantity, rate) if quantity.law in ("proportional", "integral") else None,
            leak=(quantity.leak_1_s or 0.0) / rate,
            robots=count,
        )
        for place, quantity in enumerate(scenario.quantities)
    )


def of(table: Mapping[str, float], robot: PlacedRobot) -> float:
    """Return a robot's entry in a table: its own, its group's, or 0."""
    return table.get(robot.name, table.get(group_of(robot.name), 0.0))


def strength(field: Field, position: Array) -> Array:
    """Return a field's value at positions (n, 3) m, shape (n,)."""
    found = np.full(len(position), field.base)
    for peak in field.peaks:
        offset = position[:, :2] - np.array(peak.at_m)
        found += peak.weight * np.exp(-0.5 * (offset * offset).sum(axis=1) / peak.width_m**2)
    return found


def inputs(quantity: Quantity, robots: Sequence[PlacedRobot], position: Array) -> Array:
    """Return the noise-free inputs of all robots, (n, d), given their positions, (n, 3) m."""
    if quantity.source == "position":
        return position[:, :2].copy()
    if quantity.source == "values":
        return np.array([[of(quantity.values, robot)] for robot in robots])
    return (position[:, 2] if quantity.field is None else strength(quantity.field, position))[:, None]
