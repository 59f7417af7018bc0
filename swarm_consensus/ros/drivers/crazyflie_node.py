"""The Crazyflie driver node. It has the topics of `driver_node`, and uses the topics and services in `crazyswarm`.

Its parameters are in `PARAMETERS`. The state machine is `swarm_consensus.vehicles.crazyflie.pilot`.
"""

from __future__ import annotations

import math
import signal
import sys
import time
from collections.abc import Callable, Mapping
from typing import Any

from diagnostic_msgs.msg import DiagnosticStatus
from sensor_msgs.msg import BatteryState

from swarm_consensus.errors import SwarmError
from swarm_consensus.robot.messages import LifeState
from swarm_consensus.robot.vehicle import takeoff_altitude
from swarm_consensus.ros.confinement import node_session
from swarm_consensus.ros.conversions import vehicle_state_to_ros
from swarm_consensus.ros.drivers.crazyswarm import Crazyswarm, interfaces
from swarm_consensus.ros.drivers.driver_node import DriverNode, load_multirotor, vehicle_to_ros
from swarm_consensus.ros.executor import STOP_SIGNALS, EventLoop, run_main
from swarm_consensus.ros.parameter_services import offer_parameters
from swarm_consensus.ros.processes import die_with_parent, single_instance
from swarm_consensus.ros.reach import ON_BOARD
from swarm_consensus.utilities.cdr import ODOMETRY, pack_stamp, pack_texts, write_numbers
from swarm_consensus.vehicles.crazyflie.messages import CrazyflieMotion, CrazyflieRequest, CrazyflieState
from swarm_consensus.vehicles.crazyflie.pilot import FIRMWARE_TIMEOUT_S, CrazyfliePilot, CrazyflieReport, CrazyflieTask

SHUTDOWN_PAUSE_S = 0.1  # between the requests sent at shutdown
STAGES = {  # values of the key `stage` on the topic `vehicle`
    LifeState.READY: "ground",
    LifeState.TAKING_OFF: "rising",
    LifeState.IN_SWARM: "flying",
    LifeState.LANDING: "landing",
    LifeState.PILOT: "away",
}
PARAMETERS = {
    "scenario": (str, "World file with placed robots, the same as for the robot node"),
    "robot": (str, "The robot's name in the world file; default: the last part of the namespace"),
    "connection": (str, "The Crazyflie's name in crazyflies.yaml"),
    "on_board": ON_BOARD,
}


class CrazyflieNode(DriverNode):
    """Passes messages between a Crazyflie, its pilot state machine and the robot node.

    `crazyflie` is the name in crazyflies.yaml, `robot` the prefix of frame IDs, `kinds` the result of `interfaces`, and
    `steady` a monotonic clock in s.
    """

    def __init__(
        self,
        pilot: CrazyfliePilot,
        crazyflie: str,
        robot: str,
        kinds: tuple[Any, Any],
        steady: Callable[[], float] = time.monotonic,
        **node: Any,
    ) -> None:
        super().__init__("crazyflie", pilot, steady, **node)
        self._flight, self._crazyflie, self._robot = pilot, crazyflie, robot
        self._link = Crazyswarm(self, crazyflie, kinds, self._take_state, self._take_motion, pilot.take_controller)

    def send(self, request: CrazyflieRequest) -> None:
        """Send a request to the Crazyflie."""
        self._link.send(request)

    def leave(self) -> None:
        """Start an autonomous landing. Call this last, before the node is destroyed."""
        for requests in self._flight.leave():
            for request in requests:
                self.send(request)
            time.sleep(SHUTDOWN_PAUSE_S)

    def state(self, report: CrazyflieReport) -> DiagnosticStatus:
        """Return the message for the topic ``vehicle``."""
        values = {"armed": str(report.armed).lower(), "stage": STAGES[report.stage]}
        values |= vehicle_state_to_ros(report.vehicle)
        return vehicle_to_ros(self._robot, report.why, f"Crazyflie {self._crazyflie}", values)

    def _take_state(self, state: CrazyflieState) -> None:
        self._flight.take_state(state, self._steady())
        # Crazyswarm2 reports only the voltage, which depends on the load too much to give a state of charge.
        message = BatteryState(voltage=state.voltage, present=True)
        message.percentage = message.charge = message.capacity = math.nan
        message.header.stamp = self.get_clock().now().to_msg()
        self._battery.publish(message)

    def _take_motion(self, motion: CrazyflieMotion, stamp: int, frame: str) -> None:
        self._flight.take_motion(motion, self._steady())
        head = pack_stamp(stamp) + pack_texts(frame, f"{self._robot}/base_link")
        numbers = (*motion.position.tolist(), *motion.orientation.tolist(), *motion.velocity.tolist(), 0.0, 0.0, 0.0)
        self._odometry.publish(write_numbers(head, numbers, ODOMETRY))


def load_flight(given: Mapping[str, Any], namespace: str) -> tuple[str, CrazyflieTask]:
    """Return the robot's name and its pilot's configuration.

    Raises `SwarmError` if a parameter is missing, or the world file is invalid or does not fit a Crazyflie.
    """
    scenario, own = load_multirotor(given, namespace, "the Crazyflie's name in crazyflies.yaml, such as cf231")
    crazyflie = given["connection"].strip("/")
    if crazyflie == own.name:
        raise SwarmError(
            f"the robot and its Crazyflie are both named '{crazyflie}', so that both would have the topics"
            f" /{crazyflie}/odom and /{crazyflie}/status: rename the robot in the world file"
        )
    if own.model.silence < FIRMWARE_TIMEOUT_S:
        raise SwarmError(
            f"{given['scenario']}: silence_s of {own.name}'s vehicle '{own.vehicle}' is {own.model.silence:g}, must be"
            f" {FIRMWARE_TIMEOUT_S:g} or more: that is a Crazyflie's command timeout. Use the vehicle 'crazyflie'"
        )
    if scenario.terrain is not None:
        raise SwarmError(f"{given['scenario']}: terrain is given, but a Crazyflie needs a level floor; remove it")
    altitude = takeoff_altitude(own.model, scenario.altitude_m[0], float(own.position[2]))
    return own.name, CrazyflieTask(own.model, own.speed, altitude)


def run(arguments: list[str]) -> None:
    """Drive one Crazyflie until a signal arrives, then let it land."""
    with node_session(arguments, PARAMETERS, "crazyflie", "crazyflie_node") as (given, namespace):
        robot, task = load_flight(given, namespace)
        kinds = interfaces()
        with single_instance(f"the driver of {robot}"):
            node = CrazyflieNode(CrazyfliePilot(task), given["connection"].strip("/"), robot, kinds, namespace=robot)
            offer_parameters(node, PARAMETERS, given | {"robot": robot})
            loop = EventLoop(node)
            try:
                loop.run()
            finally:
                for number in STOP_SIGNALS:  # a second signal would abort the landing, and the Crazyflie would fall
                    signal.signal(number, signal.SIG_IGN)
                node.leave()
                loop.close()


def main() -> int:
    """Console script ``crazyflie_node``."""
    die_with_parent()
    return run_main(run, sys.argv)


if __name__ == "__main__":
    sys.exit(main())
