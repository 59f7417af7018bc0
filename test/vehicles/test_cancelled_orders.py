"""A repair never starts a motor: the robot, the MAVLink driver and a simulated autopilot, judged by the motors."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import pytest
from mavlink_crew import STEP, Crew

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.robot.life import life_cycle
from swarm_consensus.robot.messages import LifeState, Odometry, TickInput
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.autopilots.ardupilot import SimulatedArduPilot
from swarm_consensus.simulation.autopilots.firmware import FAILED, Firmware
from swarm_consensus.simulation.autopilots.px4 import SimulatedPx4
from swarm_consensus.vehicles.mavlink.interlocks import Interlocks
from swarm_consensus.vehicles.mavlink.telemetry import Telemetry

pytestmark = pytest.mark.parametrize("kind", [SimulatedArduPilot, SimulatedPx4])
Kind = type[Firmware]
WORLD = """
{file_version: 1, name: one, bounds_m: [[-20, -20], [20, 20]], altitude_m: [1, 9], radio: {range_m: 50}, armed: %s,
 robots: [{name: c, vehicle: copter_450, position_m: [0, 0, 3]}], duration_s: 9}
"""
NOTICED_S = 1.5  # a fault that lasts this long reaches the robot: the driver waits 1 s for a silent autopilot
VALID_S = 10.6  # 10 s in the robot, and the period of its status
BY_HAND = {"switch": "switch", "button": "safety switch", "reboot": "rebooted", "battery": "battery was changed"}
FAULTS = (*BY_HAND, "refuse", "unplug", "disk", "driver", "node")


class Drone:
    """The driver receives the robot's status at 2 Hz, as it does over ROS."""

    def __init__(self, kind: Kind, armed: bool = False) -> None:
        self.scenario, self.disk = parse(WORLD % str(armed).lower(), "one"), MemoryDisk()
        self.crew = Crew(kind, order="")
        self.firmware, self.tick = self.crew.firmware, 0
        self.refuses = False  # as for a raised throttle, which no pre-arm check announces
        self.is_plugged, self.refusals, self.starts = True, 0, 0
        self._arm = self.firmware.arm
        self.firmware.arm = self._answer  # type: ignore[method-assign]
        self.crew.vehicle.passes = lambda _: self.is_plugged
        self.start_node(rejoin=False)

    def _answer(self) -> int:
        result = FAILED if self.refuses else self._arm()
        self.refusals += bool(result)
        return result

    def start_node(self, rejoin: bool) -> None:
        robots = place(self.scenario, np.random.default_rng(0))
        self.agent = Agent(agent_configs(self.scenario, robots, rejoin=rejoin)[0], disk=self.disk)

    def repair(self) -> None:
        if not self.is_plugged:
            self.crew.vehicle.boot()
        self.is_plugged, self.refuses, self.agent.unready = True, False, ""
        self.firmware.switch_engaged = self.firmware.awaits_button = False

    @property
    def is_faulty(self) -> bool:
        return self.firmware.switch_engaged or self.firmware.awaits_button or not self.is_plugged

    def handle_in_first_boot(self, fault: str) -> None:
        """Cause a fault and repair it while the drone waits for satellites."""
        self.firmware.estimator.jammed = True
        self.run(7.0)
        self.cause(fault)
        self.run(2.0)
        self.repair()
        self.run(2.0)
        self.firmware.estimator.jammed = False

    def run(self, seconds: float) -> Any:
        crew = self.crew
        for _ in range(round(seconds / STEP)):
            was_armed = self.firmware.armed
            crew.step()
            self.starts += self.firmware.armed and not was_armed
            report, seen, odometry = crew.report, crew.pilot.see(), None
            if seen is not None and self.is_plugged:
                pose = (np.array(seen.position), np.array(seen.orientation))
                odometry = Odometry(self.tick, *pose, np.array(seen.velocity), np.zeros(3))
            self.status = self.agent.tick(
                TickInput(self.tick, odometry, (), away=report.why, vehicle=report.vehicle)
            ).status
            if self.tick % 10 == 0:
                crew.order = self.status.armed
            self.tick += 1
        return self.status

    def cause(self, fault: str) -> None:
        is_px4 = isinstance(self.firmware, SimulatedPx4)
        self.firmware.switch_engaged |= fault == "switch" or (fault == "button" and not is_px4)
        self.firmware.awaits_button |= fault == "button" and is_px4
        self.refuses |= fault == "refuse"
        self.is_plugged &= fault != "unplug"
        if fault == "reboot":
            self.crew.vehicle.boot()
        elif fault == "driver":
            self.crew.restart_driver(after=0.0)
        elif fault == "node":
            self.start_node(rejoin=True)
        elif fault == "disk":  # a fault of the robot, which the driver does not see
            self.agent.unready = "its disk is full"
        elif fault == "battery":  # the autopilot runs on USB power meanwhile
            self.firmware.has_battery = False
            self.run(NOTICED_S)
            self.firmware.has_battery = True
        elif fault == "arm":
            self.agent.order("arm")
        elif fault == "repair":
            self.repair()

    def assert_needs_a_new_order(self, cause: str) -> None:
        self.repair()
        status = self.run(12.0)
        assert (self.starts, status.state, status.reason) == (0, LifeState.READY, Reason.DISARMED)
        assert "cancelled" in status.mode
        assert cause in status.mode
        self.agent.order("arm")
        self.run(4.0)
        assert self.starts == 1


@pytest.mark.release_after(3)
@pytest.mark.slow
@pytest.mark.parametrize(("fault", "cause"), [("switch", "switch"), ("refuse", "refused"), ("unplug", "silent")])
@pytest.mark.parametrize("is_first", [True, False], ids=["before the order", "after it"])
def test_repair_does_not_start_the_motors(kind: Kind, fault: str, cause: str, is_first: bool) -> None:
    drone = Drone(kind)
    assert drone.run(6.0).state is LifeState.READY
    if is_first:
        drone.cause(fault)
        assert (drone.run(2.0).state is LifeState.READY) == (fault == "refuse")
    drone.agent.order("arm")
    drone.run(0.5)
    drone.cause(fault)
    drone.run(4.0)
    drone.assert_needs_a_new_order(cause)


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(
    ("fault", "cause"), [("switch", "switch"), ("refuse", "refused"), ("unplug", "waiting for the autopilot")]
)
def test_armed_true_does_not_wait_for_a_repair(kind: Kind, fault: str, cause: str) -> None:
    drone = Drone(kind, armed=True)
    drone.cause(fault)
    drone.run(21.0)
    drone.assert_needs_a_new_order(cause)


@pytest.mark.slow
def test_armed_true_is_not_revived_by_a_restart_of_the_node(kind: Kind) -> None:
    drone = Drone(kind, armed=True)
    drone.cause("refuse")
    drone.run(10.0)
    drone.repair()
    drone.cause("node")
    drone.run(8.0)
    assert drone.starts == 0


@pytest.mark.slow
def test_armed_true_waits_for_the_first_boot_and_for_satellites(kind: Kind) -> None:
    drone = Drone(kind, armed=True)
    drone.firmware.estimator.jammed = True
    drone.cause("unplug")
    drone.run(10.0)
    drone.repair()
    assert drone.run(30.0).state in (LifeState.BOOTING, LifeState.PREFLIGHT)
    drone.firmware.estimator.jammed = False
    drone.run(10.0)
    assert drone.starts == 1


@pytest.mark.release_after(4)
@pytest.mark.slow
@pytest.mark.parametrize(("fault", "cause"), BY_HAND.items())
def test_armed_true_is_cancelled_by_a_repair_during_the_first_boot(kind: Kind, fault: str, cause: str) -> None:
    drone = Drone(kind, armed=True)
    drone.handle_in_first_boot(fault)
    drone.assert_needs_a_new_order(cause)


@pytest.mark.slow
def test_armed_true_is_cancelled_by_a_switch_that_is_engaged_from_power_on(kind: Kind) -> None:
    drone = Drone(kind, armed=True)
    drone.cause("switch")
    drone.run(2.5)  # the estimator is ready after 3 s
    drone.assert_needs_a_new_order("switch is engaged")


@pytest.mark.slow
def test_safety_switch_counts_although_the_autopilot_would_arm(kind: Kind) -> None:
    """ArduPilot's check of the switch can be turned off. In POSCTL, PX4's heartbeat says nothing about OFFBOARD."""
    drone = Drone(kind)
    drone.run(6.0)
    drone.firmware.take_over((0.0, 0.0, 0.0))
    if kind is SimulatedArduPilot:
        drone.firmware.refusal = lambda: ""  # type: ignore[method-assign]
    drone.cause("button")
    drone.agent.order("arm")
    assert drone.run(4.0).state is LifeState.PREFLIGHT
    drone.assert_needs_a_new_order("the safety switch is engaged")


@pytest.mark.slow
def test_failed_check_is_not_ready_in_the_pilots_mode(kind: Kind) -> None:
    drone = Drone(kind)
    drone.run(6.0)
    drone.firmware.take_over((0.0, 0.0, 0.0))
    drone.firmware.battery_critical = True
    status = drone.run(2.0)
    assert status.state is LifeState.PREFLIGHT
    assert "battery" in drone.crew.report.why.lower()


def late_start(kind: Kind, seed: int) -> str:
    """Run random events, and describe the first start of the motors that no valid order allows, or return ''."""
    rng, drone = np.random.default_rng(seed), Drone(kind, armed=seed % 2 == 1)
    ordered, faulty = -math.inf, 0.0  # s: the time of the valid order, and for how long a fault has lasted
    if drone.scenario.armed:
        drone.handle_in_first_boot(rng.choice(list(BY_HAND)))
    drone.run(rng.uniform(0.1, 8.0))
    if drone.starts:
        return "the motors start after the first boot"
    rounds = [[*rng.permutation(["arm", fault, rng.choice([*FAULTS, *["wait"] * 9])]), "repair"] for fault in FAULTS]
    for event in rng.permutation(rounds).ravel().tolist():
        drone.cause(event)
        if event == "arm":
            ordered = drone.crew.vehicle.time
        elif event in ("reboot", "battery", "driver", "node"):
            ordered = -math.inf
        seconds = rng.choice([1.0, 11.0, 11.0] if drone.agent.unready else [0.5, 1.0, 2.0, 3.0, 4.0])
        for _ in range(round(seconds / STEP)):
            refusals = drone.refusals
            drone.run(STEP)
            faulty = faulty + STEP if drone.is_faulty else 0.0
            if faulty >= NOTICED_S or drone.refusals > refusals:
                ordered = -math.inf
            if drone.firmware.armed:
                if drone.crew.vehicle.time - ordered > VALID_S:
                    return f"the motors start after {event}, at {drone.crew.vehicle.time:.1f} s"
                ordered = -math.inf
                drone.run(0.5)
                drone.agent.order("disarm")
                drone.run(8.0)
                assert not drone.firmware.armed
    drone.agent.order("disarm")
    drone.run(1.0)
    drone.repair()
    drone.run(8.0)
    drone.agent.order("arm")
    drone.run(4.0)
    assert drone.firmware.armed
    return ""


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 5))])
def test_motors_start_only_soon_after_an_order_that_met_no_fault(kind: Kind, seed: int) -> None:
    assert late_start(kind, seed) == ""


MUTANTS: dict[str, tuple[Any, str, Any]] = {
    "the driver ignores switches": (Interlocks, "why", lambda *_: ""),
    "the driver retries after a refusal": (Telemetry, "refused", property(lambda _: -math.inf, lambda *_: None)),
    "the robot keeps a cancelled order": (life_cycle.LifeCycle, "_is_cancelled", lambda _: False),
    "an order lasts for two minutes": (life_cycle, "ARM_VALID_S", 120.0),
}


@pytest.mark.release
@pytest.mark.source
@pytest.mark.parametrize("mutant", MUTANTS)
def test_mutant_starts_the_motors_without_a_valid_order(kind: Kind, mutant: str, monkeypatch: Any) -> None:
    monkeypatch.setattr(*MUTANTS[mutant], raising=False)
    assert any(late_start(kind, seed) for seed in range(6))
