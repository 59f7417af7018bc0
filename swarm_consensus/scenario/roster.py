"""Resolves the names of robots and groups in a scenario."""

from __future__ import annotations

from collections.abc import Sequence

from swarm_consensus.scenario import Mission, Point, Robot, Scenario

MOST_ROBOTS = 256  # a frame has one byte for the robot index


def names_of(entry: Robot) -> list[str]:
    """Return the robot names of one entry of ``robots``: its name, or group_1, group_2, ..."""
    if entry.group is not None:
        return [f"{entry.group}_{number}" for number in range(1, (entry.count or 0) + 1)]
    return [] if entry.name is None else [entry.name]


def is_located(entry: Robot) -> bool:
    """Return whether the file says where an entry's robots start. With `anywhere`, only a simulation needs that."""
    return entry.position_m is not None or entry.spawn is not None


def robot_names(scenario: Scenario) -> list[str]:
    """Return the names of all robots, in the order of the file."""
    return [name for entry in scenario.robots for name in names_of(entry)]


def computer_names(scenario: Scenario) -> list[str]:
    """Return the names of the voters that have no body."""
    return [] if scenario.agreement is None else list(scenario.agreement.computers)


def roster_names(scenario: Scenario) -> list[str]:
    """Return the names of all that send frames, by robot index: the founders, the computers, then the added robots."""
    names, computers = robot_names(scenario), computer_names(scenario)
    founders = sum(len(names_of(entry)) for entry in scenario.robots if not entry.added) if computers else 0
    return [*names[:founders], *computers, *names[founders:]]


def group_of(name: str) -> str:
    """Return a robot's group: 'rover' for 'rover_3', '' for a name without a number.

    Only the name counts, so that groups still work in a placed scenario, which lists every robot individually.
    """
    group, _, number = name.rpartition("_")
    return group if number.isdecimal() else ""


def members(label: str, names: Sequence[str]) -> list[str]:
    """Return the robots that a label matches, by their name or their group's; empty if there are none."""
    return [name for name in names if label in (name, group_of(name))]


def is_listed(name: str, labels: Sequence[str]) -> bool:
    """Return whether a list names a robot or its group."""
    return name in labels or group_of(name) in labels


def is_worker(mission: Mission, name: str) -> bool:
    """Return whether a robot does the mission's work: it is neither the base nor a relay."""
    return name != mission.base and not is_listed(name, mission.relays)


def is_external(scenario: Scenario, name: str) -> bool:
    """Return whether a robot runs the behaviour ``external``."""
    takes_input = scenario.mission.behaviour == "external" or is_listed(name, scenario.external.robots)
    return takes_input and not is_listed(name, scenario.mission.relays)


def route_named(mission: Mission, name: str) -> list[Point]:
    """Return a robot's waypoints: its own or its group's. The base and relays have none."""
    if not is_worker(mission, name):
        return []
    return mission.routes_m.get(name, mission.routes_m.get(group_of(name), []))


def goal_named(mission: Mission, name: str) -> Point | None:
    """Return a robot's goal as the file has it: its route's end, its own, its group's or the common one, or None.

    The base and relays have none.
    """
    if not is_worker(mission, name):
        return None
    route = route_named(mission, name)
    if route:
        return route[-1]
    return mission.goals_m.get(name, mission.goals_m.get(group_of(name), mission.goal_m))


def base_of(scenario: Scenario) -> int | None:
    """Return the index of the base robot; None without one."""
    base, names = scenario.mission.base, robot_names(scenario)
    return names.index(base) if base in names else None


def led_by(mission: Mission) -> str | None:
    """Return the leader at the centre of a formation; None for any other mission."""
    return mission.leader if mission.behaviour == "formation" else None


def shapes_of(mission: Mission) -> list[tuple[str, list[Point]]]:
    """Return all shapes of a formation in order, each with its path in the file."""
    later = [(f"mission.shapes[{index}].slots_m", shape.slots_m) for index, shape in enumerate(mission.shapes)]
    return [("mission.slots_m", mission.slots_m), *later]


def connections_of(scenario: Scenario) -> dict[str, str]:
    """Return the `connection` of each robot that has one, by the robot's name."""
    return {entry.name: entry.connection for entry in scenario.robots if entry.name and entry.connection}
