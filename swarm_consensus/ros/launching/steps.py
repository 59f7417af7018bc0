"""What the launch files need from a world file: ``python -m ... STEP ARGUMENTS``, with JSON in and out."""

from __future__ import annotations

import json
import sys
from collections.abc import Callable, Sequence
from pathlib import Path

import numpy as np

from swarm_consensus.errors import InputError, SwarmError, nearest
from swarm_consensus.ros.early_parameters import early_parameters
from swarm_consensus.ros.reach import reach_of
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.data_files import copy_data_files
from swarm_consensus.scenario.placement import PlacedRobot, as_placed, place, placed_roster
from swarm_consensus.scenario.reading.find import find_world, load
from swarm_consensus.scenario.reading.loading import dump
from swarm_consensus.scenario.roster import computer_names, connections_of
from swarm_consensus.vehicles.bases import deadman_timeout


def robot_settings(scenario: str, robot: str, params_file: str, given: dict[str, object]) -> dict[str, object]:
    """Return what the other nodes of a robot depend on. `given` has the parameters that override `params_file`.

    The vehicle's ``kind`` selects its parameter file, ``timeout`` is the deadman's in s or None for a computer without
    a vehicle, ``reach`` is the robot node's, and ``connection`` is that of the world file, or ''.
    """
    world = load(Path(scenario))
    roster = {placed.name: placed.model for placed in placed_roster(world)}
    if robot not in roster:
        raise InputError([f"{scenario}: no robot is named '{robot}'{nearest(robot, list(roster))}"])
    model, period = roster[robot], 1.0 / world.control.rate_hz
    from_file = early_parameters(["-r", f"__ns:=/{robot}", "--params-file", params_file], "robot")
    return {
        "kind": model.kind,
        "timeout": None if robot in computer_names(world) else deadman_timeout(model.silence, period),
        "reach": reach_of(from_file | given).value,
        "connection": connections_of(world).get(robot, ""),
    }


def fleet_robots(fleet: str, robots: list[str]) -> list[tuple[dict[str, str], dict[str, str]]]:
    """Return the launch arguments and the environment variables of these robots of a fleet, by default of all."""
    from swarm_consensus.ground_station.fleet.together import launches  # noqa: PLC0415 - a robot starts only itself

    return [(each.arguments, each.variables) for each in launches(Path(fleet), robots)]


def placed_world(
    world: str, count: int | None, seed: int, duration: float | None, folder: str = ""
) -> tuple[str, list[str]]:
    """Return the text of a world file in which every robot has its start pose, and the robots' names.

    The `folder` for that file gets the world's data files.
    """
    from swarm_consensus.run.experiment import resolve  # noqa: PLC0415 - a robot loads no simulator
    from swarm_consensus.run.options import Options  # noqa: PLC0415

    scenario = resolve(Options(world, count, seed, duration=duration))
    robots = _placed(scenario, seed)
    if folder:
        copy_data_files(scenario, Path(folder))
    return dump(as_placed(scenario, robots)), [robot.name for robot in robots]


def gazebo_world(world: str, seed: int, out: str) -> tuple[str, list[str]]:
    """Export a world for Gazebo. Return the run folder and the robots' names."""
    from swarm_consensus.run.gazebo.export import export  # noqa: PLC0415 - a robot loads no simulator

    scenario = load(find_world(world))
    robots = _placed(scenario, seed)
    folder = export(scenario, robots, out or None, seed).resolve()
    return str(folder), [robot.name for robot in robots]


def _placed(scenario: Scenario, seed: int) -> Sequence[PlacedRobot]:
    return place(scenario, np.random.default_rng(seed).spawn(2)[0])  # as `swarm run` does


STEPS: dict[str, Callable[..., object]] = {
    step.__name__: step for step in (robot_settings, fleet_robots, placed_world, gazebo_world)
}


def main(step: str, arguments: str) -> None:
    """Write the result of a step, or the problems of its input, as the last line of the output."""
    try:
        answer = {"result": STEPS[step](**json.loads(arguments))}
    except SwarmError as error:
        answer = {"problems": str(error).splitlines()}
    sys.stdout.write(f"\n{json.dumps(answer)}\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
