"""Finds the parameters of Nav2's servers with which they would fight the shield."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from typing import Any, Final, TypeAlias

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.destination import Destination
from swarm_consensus.rovers.delegation import COMMAND_S, HANDOVER
from swarm_consensus.rovers.docking import docked_within
from swarm_consensus.safety.rules.rovers.corridor import SPEED
from swarm_consensus.safety.rules.rovers.speed_limits import COMMAND, CRUISE
from swarm_consensus.safety.settings.corridor import MOUTH

Nav2Parameters: TypeAlias = Mapping[str, Any]
CONTROLLER, DOCKING = "controller_server", "docking_server"
# The fields of a FollowPath goal, and the parameter that lists the plugins for each. The last is not in Jazzy.
PLUGINS: Final = {
    "controller_id": "controller_plugins",
    "goal_checker_id": "goal_checker_plugins",
    "progress_checker_id": "progress_checker_plugins",
    "path_handler_id": "path_handler_plugins",
}
# The names that the shipped controllers give to their limits: Regulated Pure Pursuit, MPPI, DWB and Graceful.
_SPEEDS: Final = ("desired_linear_vel", "max_linear_vel", "vx_max", "max_vel_x", "v_linear_max")
_YAW_RATES: Final = ("rotate_to_heading_angular_vel", "wz_max", "max_vel_theta", "v_angular_max")
_STAMPED: Final = "enable_stamped_cmd_vel"
_OTHERS: Final = (
    *("controller_frequency", "motion_model", "max_vel_y", "xy_goal_tolerance", "speed_limit_topic"),
    *("required_movement_radius", "movement_time_allowance"),
    *("docking_threshold", "staging_x_offset", "dock_backwards", "dock_direction"),
)
_READ: Final = frozenset((*PLUGINS.values(), *_SPEEDS, *_YAW_RATES, _STAMPED, *_OTHERS))


def is_read(name: str) -> bool:
    """Return whether the client needs a parameter."""
    return name.rpartition(".")[2] in _READ


def first_plugin(controller: Nav2Parameters, field: str) -> str:
    """Return the plugin for a field of `PLUGINS`. The server accepts '' only if it has no choice."""
    names = controller.get(PLUGINS[field])
    return str(names[0]) if isinstance(names, list) and names else ""


def parameter_problems(config: AgentConfig, controller: Nav2Parameters, docking: Nav2Parameters) -> list[str]:
    """Return one sentence for each conflict between the servers' parameters and a robot's settings."""
    places = [each for each in config.places.values() if each.is_controlled]
    found = [f"Nav2's {CONTROLLER}: {text}" for text in _controller_problems(config, controller)]
    found += [f"Nav2's {DOCKING}: {text}" for text in _docking_problems(config, docking, places)]
    if len({each[_STAMPED] for each in (controller, docking) if _STAMPED in each}) > 1:
        found.append(f"Nav2's {_STAMPED} differs between {CONTROLLER} and {DOCKING}: set the same on all its nodes")
    return found


def _numbers(parameters: Nav2Parameters, prefix: str, *keys: str) -> Iterator[tuple[str, float]]:
    """Yield the numeric parameters whose names begin with a prefix and end with one of some keys."""
    for name, value in parameters.items():
        if name.startswith(prefix) and name.rpartition(".")[2] in keys and isinstance(value, int | float):
            yield name, value


def _above(parameters: Nav2Parameters, prefix: str, keys: tuple[str, ...], most: float, why: str) -> Iterator[str]:
    for name, value in _numbers(parameters, prefix, *keys):
        if abs(value) > most + 1e-6:
            yield f"{name} is {value:g}, must be at most {most:.3g} in magnitude, {why}"


def _controller_problems(config: AgentConfig, parameters: Nav2Parameters) -> Iterator[str]:
    plugin, goal, progress, _ = (f"{first_plugin(parameters, field)}." for field in PLUGINS)
    speed, slowed = config.roster[config.index].speed, "or the shield slows its commands down"
    yield from _above(parameters, plugin, _SPEEDS, speed, f"the vehicle's speed_m_s, {slowed}")
    yield from _above(parameters, plugin, _YAW_RATES, config.vehicle.yaw_rate, f"the vehicle's yaw rate, {slowed}")
    yield from _above(parameters, plugin, ("max_vel_y",), 0.0, "since the shield passes no sideways motion")
    yield from _above(parameters, goal, ("xy_goal_tolerance",), HANDOVER, "or Nav2 ends each path early")
    if parameters.get(f"{plugin}motion_model") in ("Omni", "omni"):
        yield f"{plugin}motion_model is Omni, must be DiffDrive, since the shield passes no sideways motion"
    for name, rate in _numbers(parameters, "", "controller_frequency"):
        if rate < 2.0 / COMMAND_S:
            yield f"{name} is {rate:g}, must be at least {2.0 / COMMAND_S:g}, since a command lasts {COMMAND_S:g} s"
    slowest = CRUISE * min([speed, *(zone.speed for zone in config.zones)])
    for _, radius in _numbers(parameters, progress, "required_movement_radius"):
        least = math.ceil(radius / slowest + math.pi / config.vehicle.yaw_rate)
        for name, allowance in _numbers(parameters, progress, "movement_time_allowance"):
            if allowance < least:
                yield f"{name} is {allowance:g}, must be at least {least}, or Nav2 aborts after a turn at low speed"
    if (topic := parameters.get("speed_limit_topic", "speed_limit")) != "speed_limit" and slowest < CRUISE * speed:
        yield f"speed_limit_topic is {topic!r}, must be 'speed_limit' to get the limits of zones"


def _docking_problems(config: AgentConfig, parameters: Nav2Parameters, places: list[Destination]) -> Iterator[str]:
    corridors = {each.name: each.corridor for each in places if each.corridor is not None}
    if not corridors:
        return
    yield from _above(
        parameters, "controller.", ("v_linear_max",), COMMAND * SPEED, "the limit in an approach corridor"
    )
    within = min(docked_within(config, each) for each in places)
    yield from _above(parameters, "", ("docking_threshold",), within, "or the robot does not count as docked")
    shortest = min(corridors, key=lambda name: corridors[name].length)
    why = f"so that Nav2 stays in the approach corridor of {shortest}; or lengthen its approach_m"
    yield from _above(parameters, "", ("staging_x_offset",), corridors[shortest].length + 0.5 * MOUTH, why)
    backwards = parameters.get("dock_backwards")
    has_directions = any(name.endswith(".dock_direction") for name in parameters)  # after Jazzy, one per dock type
    for name, corridor in corridors.items():
        if isinstance(backwards, bool) and not has_directions and corridor.backwards != backwards:
            given, needed = (str(each).lower() for each in (backwards, corridor.backwards))
            yield f"dock_backwards is {given}, but the place {name} has backwards: {needed}; correct one of them"
            return
