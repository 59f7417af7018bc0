"""Warnings about what a swarm cannot do after the crashes that its world file scripts."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.roster import robot_names
from swarm_consensus.scenario.world import stop_of


def losses(scenario: Scenario) -> Iterator[str]:
    """Yield one warning per consequence. Robots that restart do not count."""
    names, leader, deaths = robot_names(scenario), scenario.mission.leader, deaths_of(scenario)
    if leader is not None and names.index(leader) in deaths:
        yield f"{leader}, the only robot that knows the goal, fails permanently at {deaths[names.index(leader)]:g} s"
    if scenario.control.starts == "anywhere":
        return  # the quorum follows the robots that leave and join
    end = end_of_majority(deaths, range(len(names)), first_counts=len(names) > 2)  # the last of two is alone
    if end is not None:
        yield f"from {end:g} s on no majority of the {len(names)} robots is running: the survivors will stop"


def deaths_of(scenario: Scenario) -> dict[int, float]:
    """Return the time of each robot's final crash or shutdown, s, by robot index."""
    last = {fault.robot: fault for fault in sorted(scenario.faults, key=stop_of)}
    names = robot_names(scenario)
    return {names.index(name): stop_of(fault) for name, fault in last.items() if fault.restart_s is None}


def end_of_majority(deaths: Mapping[int, float], members: Collection[int], first_counts: bool = False) -> float | None:
    """Return when the majority is lost, s, or None. With `first_counts`, half suffices if it has the first robot."""
    living = set(members)
    for member in sorted(deaths, key=deaths.__getitem__):
        living.discard(member)
        if 2 * len(living) + (first_counts and 0 in living) <= len(members):
            return deaths[member]
    return None
