"""A robot that does not start armed needs an `arm` after each power-on, and a `disarm` outlasts a power cycle."""

from __future__ import annotations

import pytest
from lone_fleet import LoneFleet

from swarm_consensus.agreement.errors import StorageError

WITH_AND_WITHOUT_LOG = pytest.mark.parametrize(
    "log", [{}, pytest.param({"agreement": {}}, marks=pytest.mark.slow)], ids=["direct", "log"]
)


@WITH_AND_WITHOUT_LOG
def test_an_arm_from_before_the_power_on_starts_no_robot(log: dict) -> None:
    fleet = LoneFleet(armed=False, **log)
    assert fleet.reason() == "disarmed"
    arm = fleet.give("arm")
    assert fleet.is_moving()
    fleet.power_cycle()
    fleet.send(arm)
    assert fleet.reason() == "disarmed"
    fleet.restart()  # a crash does not arm it either
    assert fleet.reason() == "disarmed"
    fleet.give("arm")
    assert fleet.is_moving()


@WITH_AND_WITHOUT_LOG
def test_an_armed_robot_goes_on_after_a_crash_of_its_node(log: dict) -> None:
    fleet = LoneFleet(armed=False, **log)
    fleet.give("arm")
    fleet.restart()
    assert fleet.is_moving()


def test_a_recorded_arm_does_not_start_a_robot_that_has_never_heard_it() -> None:
    fleet = LoneFleet(armed=False)
    recorded = fleet.signed("arm")
    fleet.power_cycle()
    fleet.send(recorded)
    assert fleet.reason() == "disarmed"


@WITH_AND_WITHOUT_LOG
def test_a_signed_disarm_outlasts_a_power_cycle_of_a_robot_that_starts_armed(log: dict) -> None:
    fleet = LoneFleet(armed=True, **log)
    fleet.give("disarm")
    fleet.power_cycle()
    assert fleet.reason() == "disarmed"


@WITH_AND_WITHOUT_LOG
def test_a_local_disarm_holds_until_a_later_signed_arm(log: dict) -> None:
    fleet = LoneFleet(armed=True, **log)
    fleet.give("arm")
    fleet.wait(6)  # longer than a station's clock may be behind
    fleet.agent.order("disarm")
    assert fleet.reason() == "disarmed"
    fleet.power_cycle()
    assert fleet.reason() == "disarmed"
    fleet.give("arm")
    assert fleet.is_moving()


def test_without_operators_a_local_disarm_outlasts_a_power_cycle() -> None:
    fleet = LoneFleet(armed=True, operators=[])
    fleet.agent.order("disarm")
    fleet.power_cycle()
    assert fleet.reason() == "disarmed"
    fleet.agent.order("arm")
    assert fleet.is_moving()


@pytest.mark.parametrize("is_local", [False, True])
@WITH_AND_WITHOUT_LOG
def test_a_halt_whose_first_writes_fail_outlasts_a_power_cycle(log: dict, is_local: bool, monkeypatch) -> None:
    def refuse(*_: object) -> None:
        raise StorageError("no space left on device")

    fleet = LoneFleet(**log)
    assert fleet.is_moving()
    with monkeypatch.context() as patch:
        patch.setattr(fleet.disk, "save", refuse)
        if is_local:
            fleet.agent.order("halt")
        else:
            fleet.give("halt")
    fleet.power_cycle()
    assert fleet.reason() == "halted"
