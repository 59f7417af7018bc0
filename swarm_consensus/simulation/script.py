"""What people do to the robots during a run, as the world file scripts it."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Literal

from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Fault, Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.world import stop_of

_CLEAR = 10.0  # m, between the depot and anything that could touch or scan it


@dataclass(frozen=True, slots=True)
class ScriptedAction:
    """One step of the script. The engine has a method for each."""

    robot: int  # robot index
    what: Literal["crash", "shut_down", "carry", "join", "restart"]
    place: Sequence[float] | None = None  # carry: [x, y], m; None: off the site
    heading: float = 0.0  # carry: rad
    new_computer: bool = False  # restart


def script_of(scenario: Scenario, robots: Sequence[PlacedRobot]) -> dict[int, list[ScriptedAction]]:
    """Return the actions by tick, for robots that join late and for the faults."""
    index, rate = {robot.name: row for row, robot in enumerate(robots)}, scenario.control.rate_hz
    timed = [each for row, robot in enumerate(robots) if round(robot.joins * rate) for each in _joining(row, robot)]
    for fault in sorted(scenario.power_faults, key=stop_of):  # so a restart precedes the next stop in the same tick
        timed += _fault(fault, index[fault.robot], robots[index[fault.robot]])
    script: dict[int, list[ScriptedAction]] = defaultdict(list)
    for time, action in timed:
        script[round(time * rate)].append(action)
    return dict(script)


def _joining(row: int, robot: PlacedRobot) -> Iterator[tuple[float, ScriptedAction]]:
    yield 0.0, ScriptedAction(row, "crash")
    if robot.added:
        yield 0.0, ScriptedAction(row, "carry")
        yield robot.joins, ScriptedAction(row, "carry", robot.position.tolist(), robot.heading)
    yield robot.joins, ScriptedAction(row, "join")


def _fault(fault: Fault, row: int, robot: PlacedRobot) -> Iterator[tuple[float, ScriptedAction]]:
    yield stop_of(fault), ScriptedAction(row, "crash" if fault.shutdown_s is None else "shut_down")
    place = fault.position_m
    if fault.removed_s is not None:
        yield fault.removed_s, ScriptedAction(row, "carry")
        place = place or robot.position.tolist()
    placed = fault.restart_s if fault.placed_s is None else fault.placed_s
    if place is not None and placed is not None:
        yield (
            placed,
            ScriptedAction(row, "carry", place, robot.heading if fault.heading_rad is None else fault.heading_rad),
        )
    if fault.restart_s is not None:
        yield fault.restart_s, ScriptedAction(row, "restart", new_computer=fault.new_computer)


def depot_of(scenario: Scenario, robots: Sequence[PlacedRobot], robot: int) -> tuple[float, float]:
    """Return where the physics keeps a robot that is off the site: east of everything, beyond all scanners, m."""
    corners = [*fence_corners(scenario.bounds_m).tolist()]
    corners += [corner for each in scenario.obstacles for corner in each.polygon_m]
    corners += [point for each in scenario.pedestrians for point in each.path_m]
    sight = max((scanner.range for each in robots for scanner in each.model.scanners), default=0.0)
    pitch = _CLEAR + 2.0 * max(each.model.radius for each in robots)
    return max(corner[0] for corner in corners) + sight + pitch, corners[0][1] + pitch * robot
