"""The DDS runner: the world node in this process, and the robot nodes here or in one process each."""

from __future__ import annotations

import importlib.util
import logging
from pathlib import Path
from typing import TYPE_CHECKING, Literal

from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.environment import local_domain, middleware
from swarm_consensus.run.options import Pace, Processes
from swarm_consensus.utilities.installed import outdated_rclpy

if TYPE_CHECKING:
    from swarm_consensus.scenario.disks import Disks
    from swarm_consensus.simulation.engine import Engine

_LOG = logging.getLogger(__name__)
_MESSAGES = (
    "diagnostic_msgs",
    "geometry_msgs",
    "nav_msgs",
    "rosgraph_msgs",
    "sensor_msgs",
    "std_msgs",
    "visualization_msgs",
)
OVER_DDS = "--transport dds"
_ROS = ("rclpy", *_MESSAGES, "std_srvs")


def check_ros(what: str = OVER_DDS) -> None:
    """Raise `SwarmError` if ROS is missing or too old, without importing it. `what` names the feature that needs it."""
    missing = [name for name in _ROS if importlib.util.find_spec(name) is None]
    if missing:
        raise SwarmError(_advice(f"{', '.join(missing)} not found", what))
    if outdated := outdated_rclpy():
        raise SwarmError(outdated)


def run_dds(
    simulation: Engine,
    world_file: Path,
    *,
    processes: Processes = "each",
    pace: Pace = "fast",
    disks: Disks | None = None,
) -> tuple[str, ...]:
    """Run a simulation to its end over DDS.

    Parameters
    ----------
    simulation
        A simulation at its first tick.
    world_file
        The same scenario with placed robots, which every robot process reads.
    processes
        ``each``: one process per robot; ``one``: all nodes in this process.
    pace
        ``fast``: lockstep, bit-identical to the in-memory runner; ``realtime``: wall clock.
    disks
        Storage for robots in this process. Robots in their own process use files next to the world file.

    Returns
    -------
    tuple of str
        One message per robot whose node exited unexpectedly or hung.

    Raises
    ------
    KeyboardInterrupt
        On SIGINT or SIGTERM, after all children have exited.
    SwarmError
        If ROS is not installed, the simulation could reach a real vehicle, or it makes no progress.
    """
    # Imported late, so that a caller of `check_ros` alone, such as a halt command, starts quickly.
    from swarm_consensus.robot.agent import Agent  # noqa: PLC0415
    from swarm_consensus.ros.sim.children import Children  # noqa: PLC0415
    from swarm_consensus.scenario.disks import Disks  # noqa: PLC0415
    from swarm_consensus.scenario.systems import brings_code  # noqa: PLC0415

    scenario = simulation.scenario
    takes_inputs = (
        bool(scenario.external.robots or scenario.external.takeover) or scenario.mission.behaviour == "external"
    )
    with local_domain(inputs=takes_inputs) as domain:
        _LOG.info("the middleware is %s", middleware())
        _LOG.info("ROS_DOMAIN_ID is %d: set the same value for commands such as 'swarm log ROBOT --live'", domain)
        try:
            from swarm_consensus.ros.confinement import checked_session  # noqa: PLC0415
            from swarm_consensus.ros.sim.composed import Composed  # noqa: PLC0415 (ROS is optional)
            from swarm_consensus.ros.sim.hosting import host  # noqa: PLC0415
        except ImportError as error:
            raise SwarmError(_advice(str(error))) from error
        robots_pace: Literal["lockstep", "clock"] = "lockstep" if pace == "fast" else "clock"
        names = [robot.name for robot in simulation.robots]
        disks = disks or Disks()
        make, wipe = disks.making(Agent), disks.wipe
        used = {"world": str(world_file), "out": str(world_file.parent)}
        with checked_session():
            if processes == "one":
                return host(
                    simulation, lambda loop: Composed(simulation, loop, robots_pace, make, wipe), pace, parameters=used
                )
            ours = not brings_code(scenario)
            return host(simulation, lambda _: Children(world_file, names, robots_pace, ours), pace, parameters=used)


def _advice(reason: str, what: str = OVER_DDS) -> str:
    advice = f"{what} needs ROS 2 ({reason}): pip install '.[ros]' in the source checkout, or source a ROS distribution"
    return f"{advice}; --transport memory needs neither" if what == OVER_DDS else advice
