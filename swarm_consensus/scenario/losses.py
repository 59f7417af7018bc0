"""Warnings about what a swarm cannot do after the crashes that its world file scripts."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from swarm_consensus.scenario import Fault, Scenario
from swarm_consensus.scenario.roster import roster_names
from swarm_consensus.scenario.world import stop_of


def losses(scenario: Scenario) -> Iterator[str]:
    """Yield one warning per consequence. Robots that restart do not count."""
    names, leader, stops = roster_names(scenario), scenario.mission.leader, _final_stops(scenario)
    if leader is not None and leader in stops:
        yield f"{leader}, the only robot that knows the goal, fails permanently at {stop_of(stops[leader]):g} s"
    deaths, members = deaths_of(scenario), set(range(len(names)))
    if scenario.control.starts == "anywhere":  # those that shut down, or that an operator vouches for, do not count
        gone = {name for name in stops if names.index(name) not in deaths} | {each.robot for each in scenario.notices}
        members -= {names.index(name) for name in gone}
        end = end_of_majority({robot: deaths[robot] for robot in deaths.keys() & members}, members)
        if end is not None:
            yield f"from {end:g} s on the survivors may lack a quorum; add notices that the crashed robots are away"
        return
    end = end_of_majority(deaths, members, first_counts=len(names) > 2)  # the last of two is alone
    if end is not None:
        yield f"from {end:g} s on no majority of the {len(names)} robots is running: the survivors will stop"


def deaths_of(scenario: Scenario) -> dict[int, float]:
    """Return when each robot stops for good, s, by robot index. With `anywhere`, a clean shutdown is no loss."""
    names, is_fixed = roster_names(scenario), scenario.control.starts == "file"
    stops = _final_stops(scenario).values()
    return {names.index(fault.robot): stop_of(fault) for fault in stops if is_fixed or fault.shutdown_s is None}


def _final_stops(scenario: Scenario) -> dict[str, Fault]:
    last = {fault.robot: fault for fault in sorted(scenario.power_faults, key=stop_of)}
    return {name: fault for name, fault in last.items() if fault.restart_s is None}


def end_of_majority(deaths: Mapping[int, float], members: Collection[int], first_counts: bool = False) -> float | None:
    """Return when the majority is lost, s, or None. With `first_counts`, half suffices if it has the first robot."""
    living = set(members)
    for member in sorted(deaths, key=deaths.__getitem__):
        living.discard(member)
        if 2 * len(living) + (first_counts and 0 in living) <= len(members):
            return deaths[member]
    return None
