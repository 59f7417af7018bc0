"""Checks of the section ``robots``: names, positions, speed limits and sensor errors."""

from __future__ import annotations

import re
from collections.abc import Iterator

from swarm_consensus.robot.tracking.odometry_checks import DEADMAN_S
from swarm_consensus.safety.vehicle import LEASH, VehicleModel
from swarm_consensus.scenario import Robot, Scenario
from swarm_consensus.scenario.checks.fields import angle_problems
from swarm_consensus.scenario.extensions import CheckRow, row_findings
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.partly import sure
from swarm_consensus.scenario.roster import names_of

LONGEST_NAME = 64  # characters; it starts every topic name, and those are limited to 255
_NAME = re.compile(r"[A-Za-z][A-Za-z0-9_]*")
LIKELY = 3.0  # standard deviations of noise that the tracking bound has to cover
SPARE = 1.0 - LEASH  # share of the tracking bound that is left for lasting odometry errors


def robot_problems(scenario: Scenario) -> Iterator[str]:
    for index, entry in enumerate(scenario.robots):
        yield from sure(_form_problems, scenario, f"robots[{index}]", entry)
        yield from sure(_name_problems, f"robots[{index}]", entry)
        yield from sure(_vehicle_problems, scenario, f"robots[{index}]", entry)
    if not scenario.robots:
        yield "robots is empty, must list at least one robot"


def _form_problems(scenario: Scenario, path: str, entry: Robot) -> Iterator[str]:
    """A robot has a name and a position; a group has a name, a count and an area. `anywhere` needs no places."""
    single = {"name": entry.name, "position_m": entry.position_m}
    group = {"group": entry.group, "count": entry.count, "spawn": entry.spawn}
    named = [key for key, value in single.items() if value is not None]
    grouped = [key for key, value in group.items() if value is not None]
    forms = "a robot has name and position_m; a group has group, count and spawn"
    if named and grouped:
        yield f"{path} has both {named[0]} and {grouped[0]}, must be one of the two: {forms}"
    elif not named and not grouped:
        yield f"{path} has neither name nor group, must be one of the two: {forms}"
    else:
        for key in (single if named else group).keys() - {*named, *grouped}:
            if key not in ("position_m", "spawn") or scenario.control.starts == "file":
                yield f"{path}.{key} is missing"
    if grouped and not named and entry.connection is not None:
        yield f"{path}.connection is given, but the robots of a group cannot share one; list them one by one"


def _name_problems(path: str, entry: Robot) -> Iterator[str]:
    if entry.name is not None:
        yield from namespace_problems(f"{path}.name", entry.name)
    if entry.group is not None:
        yield from namespace_problems(f"{path}.group", entry.group, LONGEST_NAME - len(f"_{entry.count or 1}"))


def namespace_problems(path: str, name: str, longest: int = LONGEST_NAME) -> Iterator[str]:
    """Report a name that cannot be the ROS namespace of a node."""
    if not _NAME.fullmatch(name):
        yield f"{path} is {name!r}, which is not a valid ROS namespace; use letters, digits and _, a letter first"
    elif len(name) > longest:
        yield f"{path} has {len(name)} characters, must have at most {longest}"


def _vehicle_problems(scenario: Scenario, path: str, entry: Robot) -> Iterator[str]:
    model = model_of(scenario, entry.vehicle)
    position = entry.position_m
    if position is None or len(position) == model.dims:
        return
    if model.dims == 3 or len(position) != 3:
        form = "[x, y, z]" if model.dims == 3 else "[x, y]"
        yield f"{path}.position_m has {len(position)} numbers, must be {form} for a {entry.vehicle}"
    elif position[2]:
        yield (
            f"{path}.position_m is {position}, but a {entry.vehicle} is a ground vehicle; remove the altitude, "
            f"{position[2]:g}"
        )


def limit_problems(scenario: Scenario) -> Iterator[str]:
    """Report speeds and sensor errors beyond what a robot's vehicle model allows."""
    for index, entry in enumerate(scenario.robots):
        yield from sure(_limit_problems, scenario, f"robots[{index}]", entry)


def _limit_problems(scenario: Scenario, path: str, entry: Robot) -> Iterator[str]:
    yield from angle_problems(f"{path}.heading_rad", entry.heading_rad)
    yield from angle_problems(f"{path}.sensors.frame_rotation_rad", entry.sensors.frame_rotation_rad)
    model = model_of(scenario, entry.vehicle)
    if entry.speed_m_s is not None and entry.speed_m_s > model.speed:
        yield f"{path}.speed_m_s is {entry.speed_m_s:g}, must be at most {model.speed:g} for a {entry.vehicle}"
    noise = LIKELY * entry.sensors.position_std_m
    if noise >= model.tracking:
        yield (
            f"{path}.sensors.position_std_m is {entry.sensors.position_std_m:g}, must be below "
            f"{model.tracking / LIKELY:.3g}: {LIKELY:g} standard deviations must fit into the tracking_m of a "
            f"{entry.vehicle}, {model.tracking:g} m"
        )
    yield from _sensor_problems(path, entry, model)
    yield from row_findings(CheckRow.FOOTPRINT_ERRORS, scenario, path, entry)


def _sensor_problems(path: str, entry: Robot, model: VehicleModel) -> Iterator[str]:
    """Report odometry errors that exceed the margin in the vehicle's tracking error bound."""
    sensors, speed = entry.sensors, entry.speed_m_s or model.speed
    if sensors.delay_s >= DEADMAN_S:
        yield f"{path}.sensors.delay_s is {sensors.delay_s:g}, must be below {DEADMAN_S:g}: older odometry is not used"
    covered = min(model.localisation) if model.dims == 3 else model.localisation[0]  # the drift is the same in all axes
    error = max(LIKELY * sensors.drift_std_m + 0.5 * sensors.jump_m - covered, 0.0) + speed * sensors.delay_s
    if error > SPARE * model.tracking:
        yield (
            f"{path}.sensors gives a position error of {error:.3g} m ({LIKELY:g} * drift_std_m + jump_m / 2 + "
            f"speed * delay_s), must be at most {SPARE * model.tracking:.3g} m, {SPARE:.0%} of the tracking_m "
            f"of a {entry.vehicle}; reduce these, or define a vehicle with a tracking_m of at least "
            f"{error / SPARE:.3g} (docs/specification/keys.md#vehicles)"
        )


def namesake_problems(scenario: Scenario) -> Iterator[str]:
    """Report duplicate robot names."""
    owner: dict[str, int] = {}  # the entry that defines each name
    for index, entry in enumerate(scenario.robots):
        for name in sure(names_of, entry):
            if name in owner:
                yield f"robots[{index}] repeats the robot name {name!r} of robots[{owner[name]}]; rename one of them"
            owner.setdefault(name, index)
