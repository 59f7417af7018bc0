"""S10, case by case: which order to arm starts the motors."""

from __future__ import annotations

from swarm_consensus.motion.behaviour import Task
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.life.life_cycle import LifeCycle, LifeCycleInputs
from swarm_consensus.robot.messages import LifeState

RATE = 10
READY, PREFLIGHT, FLYING = LifeState.READY, LifeState.PREFLIGHT, LifeState.IN_SWARM


def motors(ordered, reports, located=True):
    """Return what the robot asks of its driver, after an order at one tick and the driver's reports by tick."""
    orders, inputs = ActiveOrders(Task("wait")), LifeCycleInputs()
    cycle, inputs.located = LifeCycle(orders, RATE, flies=True, flown=True), located
    for tick, inputs.vehicle in reports.items():
        orders.arming_at = ordered if tick >= ordered else None
        cycle.step(tick, inputs)
    return cycle.motors


def test_an_order_is_valid_for_ten_seconds():
    assert motors(5, {0: READY, 5 + 10 * RATE: READY}) == "armed"
    assert motors(5, {0: READY, 6 + 10 * RATE: READY}) == "disarmed"


def test_a_failed_check_cancels_an_earlier_order_but_no_later_one():
    assert motors(5, {0: READY, 6: PREFLIGHT, 9: READY}) == "disarmed"
    assert motors(8, {0: READY, 6: PREFLIGHT, 9: READY}) == "armed"


def test_an_order_counts_only_if_it_is_newer_than_the_last_landing():
    assert motors(5, {0: READY, 5: FLYING, 20: READY, 22: READY}) == "disarmed"
    assert motors(21, {0: READY, 5: FLYING, 20: READY, 22: READY}) == "armed"


def test_a_drone_without_a_position_stays_disarmed():
    assert motors(5, {0: READY, 6: READY}, located=False) == "disarmed"


def test_a_robot_does_not_cruise_before_its_life_cycle_says_so():
    orders, inputs = ActiveOrders(Task("wait")), LifeCycleInputs()
    assert not orders.cruises
    inputs.located, inputs.vehicle = True, FLYING
    LifeCycle(orders, RATE, flies=True).step(0, inputs)
    assert orders.cruises
