"""The quantities of a scenario: what each robot is told of them, what its sensors read, and what is true."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.consensus.integral import Gains
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.scenario import Field, Quantity, Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import group_of
from swarm_consensus.systems.estimates import rounds
from swarm_consensus.systems.estimates.component import EstimatesComponent

EXTREMES = ("maximum", "minimum")  # laws that come to no mean
SENSED = ("field", "altitude")  # sources that a sensor reads
PROPORTIONAL = 1.0  # 1/s, k_p where the scenario names none
INTEGRAL = 0.5  # 1/s^2, k_i likewise


def size(quantity: Quantity) -> int:
    """Return how many numbers a value has: two for a place in the plane, otherwise one."""
    return 2 if quantity.source == "position" else 1


def sizes(scenario: Scenario) -> tuple[int, ...]:
    """Return how many numbers a value of each quantity has."""
    return tuple(size(quantity) for quantity in scenario.quantities)


def gains_of(quantity: Quantity, rate: int) -> Gains:
    """Return the gains of the laws proportional and integral, for links of weight 1."""
    return Gains(
        proportional=PROPORTIONAL if quantity.proportional_1_s is None else quantity.proportional_1_s,
        integral=0.0 if quantity.law == "proportional" else quantity.integral_1_s2 or INTEGRAL,
        step=1.0 / rate,
        leak=quantity.leak_1_s or 0.0,
    )


def quantities_of(scenario: Scenario, robot: PlacedRobot, count: int) -> tuple[rounds.QuantityConfig, ...]:
    """Return what one robot, of so many, is told of the quantities."""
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
    """Return a robot's number: its own, or its group's, or 0."""
    return table.get(robot.name, table.get(group_of(robot.name), 0.0))


def strength(field: Field, position: Array) -> Array:
    """Return a field at places (n, 3) m, shape (n,), in the quantity's unit."""
    found = np.full(len(position), field.base)
    for peak in field.peaks:
        offset = position[:, :2] - np.array(peak.at_m)
        found += peak.weight * np.exp(-0.5 * (offset * offset).sum(axis=1) / peak.width_m**2)
    return found


def inputs(quantity: Quantity, robots: Sequence[PlacedRobot], position: Array) -> Array:
    """Return what all robots would put in if their sensors were perfect, shape (n, d).

    Parameters
    ----------
    quantity
        Which.
    robots
        The roster.
    position
        Where they are, shape (n, 3), m.
    """
    if quantity.source == "position":
        return position[:, :2].copy()
    if quantity.source == "values":
        return np.array([[of(quantity.values, robot)] for robot in robots])
    return (position[:, 2] if quantity.field is None else strength(quantity.field, position))[:, None]


def equipment(scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Iterator[Equipment]:
    """Return what a robot is told of quantities."""
    quantities = quantities_of(scenario, robot, len(robots))
    if quantities:
        readings = sum(each.reading is not None for each in quantities)
        yield Equipment(EstimatesComponent, quantities, readings, keeps_files=False)
