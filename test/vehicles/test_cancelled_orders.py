"""A repair never starts a motor: the robot, the MAVLink driver and a simulated autopilot, judged by the motors."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import pytest
from mavlink_crew import STEP, Crew

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.robot.messages import LifeState, Odometry, TickInput
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.autopilots.ardupilot import SimulatedArduPilot
from swarm_consensus.simulation.autopilots.firmware import FAILED, Firmware
from swarm_consensus.simulation.autopilots.px4 import SimulatedPx4

pytestmark = pytest.mark.parametrize("kind", [SimulatedArduPilot, SimulatedPx4])
Kind = type[Firmware]
WORLD = """
{file_version: 1, name: one, bounds_m: [[-20, -20], [20, 20]], altitude_m: [1, 9], radio: {range_m: 50}, armed: %s,
 robots: [{name: c, vehicle: copter_450, position_m: [0, 0, 3]}], duration_s: 9}
"""
NOTICED_S = 1.5  # a fault that lasts this long reaches the robot: the driver waits 1 s for a silent autopilot
VALID_S = 8.0  # 7 s in the driver, and the period of the status
EVENTS = ("arm", "arm", "arm", "wait", "switch", "refuse", "unplug", "repair", "repair", "reboot", "driver", "node")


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
        self.is_plugged, self.refuses, self.firmware.switch_engaged = True, False, False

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
        self.firmware.switch_engaged |= fault == "switch"
        self.refuses |= fault == "refuse"
        self.is_plugged &= fault != "unplug"
        if fault == "reboot":
            self.crew.vehicle.boot()
        elif fault == "driver":
            self.crew.restart_driver(after=0.0)
        elif fault == "node":
            self.start_node(rejoin=True)

    def assert_needs_a_new_order(self, cause: str) -> None:
        self.repair()
        status = self.run(12.0)
        assert (self.starts, status.state, status.reason) == (0, LifeState.READY, Reason.DISARMED)
        assert "cancelled" in status.mode
        assert cause in status.mode
        self.agent.order("arm")
        self.run(4.0)
        assert self.starts == 1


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


@pytest.mark.parametrize(
    ("fault", "cause"), [("switch", "switch"), ("refuse", "refused"), ("unplug", "waiting for the autopilot")]
)
def test_armed_true_does_not_wait_for_a_repair(kind: Kind, fault: str, cause: str) -> None:
    drone = Drone(kind, armed=True)
    drone.cause(fault)
    drone.run(21.0)
    drone.assert_needs_a_new_order(cause)


def test_armed_true_is_not_revived_by_a_restart_of_the_node(kind: Kind) -> None:
    drone = Drone(kind, armed=True)
    drone.cause("refuse")
    drone.run(10.0)
    drone.repair()
    drone.cause("node")
    drone.run(8.0)
    assert drone.starts == 0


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


@pytest.mark.parametrize("seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 20))])
def test_motors_start_only_soon_after_an_order_that_met_no_fault(kind: Kind, seed: int) -> None:
    rng, drone = np.random.default_rng(seed), Drone(kind)
    drone.run(rng.uniform(0.1, 8.0))
    ordered, faulty = -math.inf, 0.0  # s: the time of the valid order, and for how long a fault has lasted
    for event in rng.choice(EVENTS, 30).tolist():
        drone.cause(event)
        if event == "arm":
            drone.agent.order("arm")
            ordered = drone.crew.vehicle.time
        elif event == "repair":
            drone.repair()
        elif event in ("reboot", "driver", "node"):
            ordered = -math.inf
        for _ in range(round(rng.choice([0.5, 1.0, 2.0, 4.0]) / STEP)):
            refusals = drone.refusals
            drone.run(STEP)
            faulty = faulty + STEP if drone.firmware.switch_engaged or not drone.is_plugged else 0.0
            if faulty >= NOTICED_S or drone.refusals > refusals:
                ordered = -math.inf
            if drone.firmware.armed:
                assert drone.crew.vehicle.time - ordered <= VALID_S, f"the motors start after {event}"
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
