"""The verdict knows that a landing ends a drone's orders to move."""

from __future__ import annotations

import pytest
from small_world import small_world

from swarm_consensus import Simulation


@pytest.mark.slow
def test_orders_agree_although_one_drone_has_ended_an_order_by_landing() -> None:
    order = {"at_s": 4, "operator": "ada", "heard_by": ["a", "b"], "order": "behaviour", "behaviour": "wait"}
    world = small_world(
        robots=[{"name": name, "vehicle": "crazyflie", "position_m": [x, 0, 0.8]} for name, x in (("a", 0), ("b", 3))],
        control={"rate_hz": 10},
        mission={"behaviour": "wait"},
        agreement={},
        security={"seal": "group"},
        operators=[{"name": "ada", "role": "administrator"}],
        commands=[order],
        sortie={"boot_s": 0, "faults": [{"robot": "a", "kind": "low_battery", "at_s": 11}]},
        expect={"orders_agree": True},
        duration_s=22,
    )
    simulation = Simulation(world, physics="kinematic")
    while not simulation.done:
        state = simulation.step()
    assert [len(status.orders.obeyed) for status in state.status] == [0, 1]
    assert simulation.verdict()
