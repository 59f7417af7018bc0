"""Checks the arguments of `Simulation.step`, and converts them to the robots' inputs."""

from __future__ import annotations

import reprlib
from collections.abc import Mapping, Sequence
from numbers import Integral
from typing import Any

import numpy as np

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.robot.messages import ExternalInput, Goal, VelocityCommand
from swarm_consensus.run.api.external import control_of
from swarm_consensus.run.memory import TickLoop

_VELOCITY = "x, y and optionally z in m/s"
_COMMAND = "forward, left and up in m/s and the yaw rate in rad/s"


def rows(value: Any, name: str, shapes: Sequence[tuple[int, ...]], meaning: str) -> list[Any]:
    """Return an array as nested lists of floats, or raise `InputError`. -1 in a shape is any length; NaN passes."""
    try:
        array = np.asarray(value)
    except ValueError:  # rows of different lengths
        array = np.asarray(None)
    expected = " or ".join(str(shape).replace("-1", "k") for shape in shapes)
    if array.dtype.kind not in "iuf":
        shown = " ".join(reprlib.repr(value).split())
        raise InputError([f"{name} is {shown}, must be real numbers of shape {expected}: {meaning}"])
    if array.shape not in shapes and (-1, *array.shape[1:]) not in shapes:
        raise InputError([f"{name} has shape {array.shape}, must have shape {expected}: {meaning}"])
    if np.isinf(array).any():
        raise InputError([f"{name} has an infinite value, must be finite: {meaning}"])
    return list(array.astype(float).tolist())


def velocities_by_robot(velocities: Any, names: Sequence[str]) -> dict[int, Sequence[float]]:
    """Return the preferred velocities by robot index."""
    return _table(velocities, "velocities", names, (3, 2), _VELOCITY)


def external_inputs(commands: Any, plans: Any, goals: Any, loop: TickLoop) -> dict[int, ExternalInput]:
    """Return the external inputs by robot index; raise `InputError` if one is malformed or not enabled."""
    names = [robot.name for robot in loop.engine.robots]
    moves = _table(commands, "commands", names, (4,), _COMMAND)
    paths = {i: _path(each, f"plans[{names[i]!r}]") for i, each in _by_robot(plans, "plans", names).items()}
    places = {i: _goal(each, f"goals[{names[i]!r}]") for i, each in _by_robot(goals, "goals", names).items()}
    inputs = {}
    for robot in sorted({*moves, *paths, *places}):
        move, goal = moves.get(robot), places.get(robot)
        command = None if move is None else VelocityCommand(np.array(move[:3]), move[3])
        cancel = robot in places and goal is None
        inputs[robot] = ExternalInput(command=command, path=paths.get(robot), goal=goal, cancel=cancel)
    if off := [names[robot] for robot in inputs if control_of(loop, robot) is None]:
        repair = "set mission.behaviour to external, or list the robots in external.robots or external.takeover"
        raise InputError([f"commands, plans and goals are off for {', '.join(off)}: {repair}"])
    return inputs


def refused_goals(external: Mapping[int, ExternalInput], loop: TickLoop) -> list[str]:
    """Return a sentence for each goal that its robot rejects, by what the robot knew in the last tick."""
    problems = []
    for robot, given in external.items():
        agent = loop.agents[robot]
        control = control_of(loop, robot)
        if given.goal is not None and control is not None:
            reason = control.refusal(given.goal) if loop.engine.alive[robot] else "the robot has no power"
            problems += [f"goals[{agent.names[robot]!r}] is refused: {reason}"] if reason else []
    return problems


def _table(value: Any, name: str, names: Sequence[str], widths: Sequence[int], meaning: str) -> dict[int, Any]:
    """Return rows by robot index, from an array with a row for every robot or from a dictionary with some."""
    if value is None or isinstance(value, Mapping):
        shapes, given = [(width,) for width in widths], _by_robot(value, name, names)
        return {robot: rows(row, f"{name}[{names[robot]!r}]", shapes, meaning) for robot, row in given.items()}
    return dict(enumerate(rows(value, name, [(len(names), width) for width in widths], f"{meaning}, per robot")))


def _by_robot(value: Any, name: str, names: Sequence[str]) -> dict[int, Any]:
    if value is None:
        return {}
    if not isinstance(value, Mapping):
        example = f"{{{names[0]!r}: ...}}"
        raise InputError([f"{name} is of type {type(value).__name__}, must be a dictionary by robot: {example}"])
    return {robot_index(key, f"{name} has the key", names): each for key, each in value.items()}


def robot_index(key: Any, lead: str, names: Sequence[str]) -> int:
    """Return the index for a robot's name or index, or raise an `InputError` that begins with `lead`."""
    if isinstance(key, str) and key in names:
        return names.index(key)
    if isinstance(key, Integral) and 0 <= int(key) < len(names):
        return int(key)
    expected = f"a robot's name or an index from 0 to {len(names) - 1}{nearest(str(key), names)}"
    raise InputError([f"{lead} {key!r}, must be {expected}"])


def _path(value: Any, name: str) -> Any:
    if value is None or (isinstance(value, list | tuple) and not value):
        return np.zeros((0, 2))
    points = _finite(value, name, [(-1, 2), (-1, 3)], "points in m")
    return np.array([point[:2] for point in points]).reshape(-1, 2)


def _goal(value: Any, name: str) -> Goal | None:
    if value is None:
        return None
    if not isinstance(value, Goal):
        return Goal(*_finite(value, name, [(2,), (3,)], "x, y and optionally the altitude in m, or a Goal"))
    fields = (value.x, value.y, value.altitude, value.heading)
    given = [each for index, each in enumerate(fields) if each is not None or index < 2]
    _finite(given, name, [(len(given),)], "x, y and altitude in m, and heading in rad")
    x, y, altitude, heading = fields
    return Goal(float(x), float(y), *(None if each is None else float(each) for each in (altitude, heading)))


def _finite(value: Any, name: str, shapes: Sequence[tuple[int, ...]], meaning: str) -> list[Any]:
    numbers = rows(value, name, shapes, meaning)
    if np.isnan(numbers).any():
        raise InputError([f"{name} has a NaN, must be finite: {meaning}"])
    return numbers
