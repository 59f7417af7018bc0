"""Finds robots that cannot start, because a robot moves only while it is in radio contact with a majority."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

import msgspec
import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.arrays import Array
from swarm_consensus.graph import components
from swarm_consensus.network.walls import cut_by_walls
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.paths import start_of
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.placement import blocking, distances, place
from swarm_consensus.scenario.roster import is_located, members, names_of, robot_names
from swarm_consensus.scenario.world import stop_of

_Links = NDArray[np.bool_]  # (n, n), which robots receive each other
_NAMED = 5  # robots that a sentence lists
_STEPS = 1.0  # s, bounds the travel of a robot that has a neighbour, before it misses the majority
_RULE = "a robot moves only in radio contact with a majority"


class Standstill(NamedTuple):
    """Why robots cannot start."""

    sentence: str
    certain: bool = False  # no robot gets beyond its first steps, whatever the seed
    injected: bool = False  # by a fault that the file asks for


def standstills(scenario: Scenario) -> Iterator[Standstill]:
    """Yield at most one reason why robots of a valid scenario lack a majority from the start."""
    anywhere = scenario.control.starts == "anywhere"
    if anywhere:  # only the founders that are on the site form the first quorum
        away = {notice.robot for notice in scenario.notices if notice.word == "away"}
        founders = [entry for entry in scenario.robots if not entry.added and entry.name not in away]
        scenario = msgspec.structs.replace(scenario, robots=founders, faults=[])
    names = robot_names(scenario)
    if len(names) <= 1 or not all(map(is_located, scenario.robots)):
        return
    likely = possible = np.ones((len(names), len(names)), dtype=bool)
    if anywhere or not scenario.control.redundancy:  # otherwise the start is connected
        likely, possible = _in_contact(scenario)
    wider = f"start them closer together or increase radio.range_m, which is {scenario.radio.range_m:g}"
    wider += ", and leave no wall between them" if blocking(scenario) else ""
    if not _majority(likely).any():
        certain, largest = not (anywhere or _majority(possible).any()), np.bincount(_groups(likely)).max()
        yield Standstill(
            f"robots: {'no robot can ever move' if certain else 'probably no robot can move'}: {_RULE}, and the "
            f"largest group in contact at the start has {largest} of the {len(names)} robots; {wider}",
            certain,
        )
        return
    for cause, repair, kept in _faults(scenario, names):
        possible = possible & kept
        if not anywhere and not _majority(possible).any():
            yield Standstill(f"{cause}, so no robot can ever move: {_RULE}; {repair}", certain=True, injected=True)
            return
    apart = [f"'{name}'" for name, joined in zip(names, _majority(likely), strict=True) if not joined]
    if apart:
        listed = ", ".join(apart[:_NAMED]) + (f" and {len(apart) - _NAMED} more" if len(apart) > _NAMED else "")
        yield Standstill(f"robots: {listed} cannot move until the others come into range: {_RULE}; {wider}")


def _groups(links: _Links) -> NDArray[np.intp]:
    return components((links & ~np.eye(len(links), dtype=bool)).astype(float))


def _majority(links: _Links) -> NDArray[np.bool_]:
    """Return the robots that are connected to more than half of all, or to half including the first robot."""
    part = _groups(links)
    return np.asarray(2 * np.bincount(part)[part] + (part == part[0]) > len(part))


def _in_contact(scenario: Scenario) -> tuple[_Links, _Links]:
    """Return the radio contacts of one drawn start, and those that are possible with any seed while nobody travels."""
    position = np.array([robot.position for robot in place(scenario, np.random.default_rng(0))])
    likely = distances(position) <= scenario.radio.range_m
    first, second = np.nonzero(np.triu(likely, 1))
    cut = cut_by_walls(position[first], position[second], [(wall.polygon, wall.height) for wall in blocking(scenario)])
    likely[first[cut], second[cut]] = likely[second[cut], first[cut]] = False
    entries = [entry for entry in scenario.robots for _ in names_of(entry)]
    models = [model_of(scenario, entry.vehicle) for entry in entries]
    # a rover that stops stays exactly where it is; a multirotor hovers, lands, and may be blown away
    blown = np.inf if scenario.gusts or scenario.sortie is not None else 0.0
    drift = np.array([0.0 if model.dims == 2 else model.reach + model.uncertainty + blown for model in models])
    starts = np.array([start_of(entry) for entry in entries])
    gaps = shapely.distance(starts[:, None], starts) - scenario.radio.range_m

    def possible(off: Array) -> _Links:
        exact = (off == 0.0) & [entry.spawn is None for entry in entries]
        return np.where(exact[:, None] & exact, likely, gaps <= off[:, None] + off)

    steps = np.array([_STEPS * model.speed + model.stopping(model.speed) for model in models])
    return likely, possible(drift + steps * (possible(drift).sum(axis=1) > 1))


def _faults(scenario: Scenario, names: list[str]) -> Iterator[tuple[str, str, _Links]]:
    """Yield the faults that last for the whole run: the cause, its repair, and the contacts that it leaves."""
    if scenario.radio.loss == 1.0:
        yield "radio.loss is 1", "reduce it", np.zeros((len(names), len(names)), dtype=bool)
    for index, partition in enumerate(scenario.radio.partitions):
        if partition.from_s == 0.0 and partition.until_s >= scenario.duration_s:
            sides = {
                name: side
                for side, group in enumerate(partition.groups)
                for label in group
                for name in members(label, names)
            }
            side = np.array([sides.get(name, -1) for name in names])
            yield f"radio.partitions[{index}] lasts for the whole run", "end it earlier", side[:, None] == side
    dead = {fault.robot for fault in scenario.power_faults if stop_of(fault) == 0.0 and fault.restart_s is None}
    if dead:
        alive = np.array([name not in dead for name in names])
        yield f"faults switch off {len(dead)} of {len(names)} robots at 0 s", "restart some", alive[:, None] & alive
