"""Hosts a simulation on ROS: the world node, the robot processes and the event loop."""

from __future__ import annotations

import gc
import signal
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from types import FrameType
from typing import Literal

from rclpy.clock import Clock, ClockType
from rclpy.node import Node

from swarm_consensus.errors import SwarmError
from swarm_consensus.ros.executor import EventLoop
from swarm_consensus.ros.parameter_services import Values, offer_parameters
from swarm_consensus.ros.robot.foreign_subscribers import refuse_foreign_subscribers
from swarm_consensus.ros.scenery import WorldView
from swarm_consensus.ros.sim.lockstep import Lockstep
from swarm_consensus.ros.sim.process_manager import ProcessManager
from swarm_consensus.ros.sim.realtime import RealTime
from swarm_consensus.run.interrupts import deferred_interrupts, discard_output_to_closed_terminal
from swarm_consensus.simulation.engine import Engine

STALL_S = 120.0  # s, maximum time without a new tick; longer than every other timeout
PARAMETERS = {
    "world": (str, "A world file, or the name of a shipped world"),
    "seed": (int, "Seed of start poses, radio and noise; the same that placed the robots"),
    "physics": (str, "pybullet, mujoco or kinematic; default: the first one installed"),
    "pace": (str, "realtime (default; robots use pace clock) or fast (robots use lockstep)"),
    "duration": (float, "Duration of the run, s; default: that of the world file"),
    "out": (str, "Run folder; default: runs/WORLD-seedSEED"),
}


def host(
    simulation: Engine,
    make_processes: Callable[[EventLoop], ProcessManager],
    pace: Literal["fast", "realtime"],
    stall: float = STALL_S,
    parameters: Values | None = None,
) -> tuple[str, ...]:
    """Run a simulation to its end, with the robots connected by ROS topics. Call this inside `session`.

    `pace` is ``fast`` for lockstep or ``realtime`` for the wall clock. `parameters` are further values for
    ``ros2 param`` to show. Returns one message per robot that was dropped.

    Raises
    ------
    KeyboardInterrupt
        On SIGINT or SIGTERM, after all robot nodes have exited.
    SwarmError
        If a vehicle could receive the robots' commands, or the simulation makes no progress for `stall` s.
    """
    node = Node("world", start_parameter_services=False, enable_rosout=False)
    try:
        refuse_foreign_subscribers(node, [f"/{robot.name}/cmd_vel" for robot in simulation.robots])
    except SwarmError:
        node.destroy_node()
        raise
    loop = EventLoop()
    offer_parameters(node, PARAMETERS, {"pace": pace, "duration": simulation.scenario.duration_s, **(parameters or {})})
    loop.add(node)
    simulation.observers.append(WorldView(node, simulation))
    processes = make_processes(loop)
    driver = (Lockstep if pace == "fast" else RealTime)(node, simulation, processes, loop)
    with deferred_interrupts() as interrupts:  # outside `loop.run`, so that no signal interrupts the clean-up
        try:
            with _progress(simulation, node, stall):
                driver.start()
                gc.freeze()  # objects created so far are permanent: exclude them from garbage collection
                if not interrupts:
                    loop.run()
        finally:
            if loop.signal is not None:
                interrupts.append(loop.signal)
                discard_output_to_closed_terminal()
                with suppress(OSError):
                    sys.stderr.write("Stopping the robots…\n")  # the nodes take a moment to exit
            gc.unfreeze()
            processes.close()
            loop.close()
            node.destroy_node()
    if interrupts:
        raise KeyboardInterrupt
    return tuple(driver.fleet.notes)


@contextmanager
def _progress(simulation: Engine, node: Node, stall: float) -> Iterator[None]:
    """Abort a hung simulation. A timer re-arms SIGALRM every `stall` / 4 s for as long as ticks advance."""
    seen = -1

    def rearm() -> None:
        nonlocal seen
        if simulation.tick != seen:
            seen = simulation.tick
            signal.setitimer(signal.ITIMER_REAL, stall, stall)  # repeats: a destructor can swallow the exception

    def give_up(_: int, __: FrameType | None) -> None:
        raise SwarmError(f"the world made no progress for {stall:g} s after tick {seen}, and was ended")

    before = signal.signal(signal.SIGALRM, give_up)
    rearm()
    timer = node.create_timer(stall / 4, rearm, clock=Clock(clock_type=ClockType.STEADY_TIME))
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0.0)
        signal.signal(signal.SIGALRM, before)
        node.destroy_timer(timer)
