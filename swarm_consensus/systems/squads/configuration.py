"""From the world file to the initial squads, and the docks, locks and jobs that each owns."""

from __future__ import annotations

import math
from collections.abc import Collection, Sequence
from dataclasses import fields, replace
from functools import lru_cache

import numpy as np
from numpy.typing import NDArray
from scipy.optimize import linear_sum_assignment
from scipy.sparse.csgraph import shortest_path

from swarm_consensus.agreement.raft.settings import LARGEST_MESSAGE
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot, start_links
from swarm_consensus.systems.charging.configuration import permits_of
from swarm_consensus.systems.charging.docks import DockConfig
from swarm_consensus.systems.jobs.configuration import job_config_of
from swarm_consensus.systems.shared_log.configuration import log_config_of
from swarm_consensus.systems.shared_log.replacement import SILENCE
from swarm_consensus.systems.squads.global_state import LEAST, SquadConfig, SquadLogConfig
from swarm_consensus.systems.squads.logs import AROUND
from swarm_consensus.systems.squads.permits import LOCK
from swarm_consensus.utilities.arrays import Array

Links = NDArray[np.bool_]  # (n, n), symmetric
ROUNDS = 20  # maximum k-means iterations
SMALL = 5  # robots; a smaller squad has one delegate, a larger one also a deputy
FARTHEST = 4  # largest ratio of the root log's timeouts to a squad log's


def form_squads(places: Array, links: Links, size: int) -> tuple[tuple[int, ...], ...]:
    """Return the squads, each sorted, ordered by their first robot.

    Squads consist of nearby robots, are equal in size, and are each connected by their own links. The method is
    balanced k-means: an assignment problem minimises the sum of squared distances to the k centroids, and the centroids
    are then updated. Robots that are not connected to the bulk of their group join a group that they are linked to.

    `places` are the positions, (n, 2) m, and `links` is the adjacency matrix. `size` is the minimum squad size as far
    as the links allow; no squad is smaller than `LEAST` if there are that many robots.
    """
    return _form(np.asarray(places, dtype=float).tobytes(), links.tobytes(), len(links), size)


@lru_cache(maxsize=4)  # all robots of a world make the same call
def _form(places: bytes, links: bytes, count: int, size: int) -> tuple[tuple[int, ...], ...]:
    joined = np.frombuffer(links, dtype=bool).reshape(count, count)
    squads = _group(np.frombuffer(places).reshape(count, 2), max(count // size, 1))
    squads = [part for squad in squads for part in _parts(joined, squad)]
    wanted = max(count // size, 1)
    while len(squads) > 1 and (len(squads) > wanted or len(min(squads, key=len)) < LEAST):
        small = min(squads, key=len)
        squads.remove(small)
        near = [squad for squad in squads if joined[np.ix_(sorted(small), sorted(squad))].any()]
        min(near or squads, key=len).update(small)
    return tuple(sorted(tuple(sorted(squad)) for squad in squads))


def _group(places: Array, wanted: int) -> list[set[int]]:
    """Return k-means groups whose sizes differ by at most one."""
    middles = [places[np.square(places - places.mean(axis=0)).sum(axis=1).argmax()]]
    while len(middles) < wanted:  # farthest-point initialisation
        away = np.square(places[:, None] - np.array(middles)).sum(axis=2).min(axis=1)
        middles.append(places[away.argmax()])
    middle = np.array(middles)
    most = math.ceil(len(places) / wanted)
    chosen = np.zeros(len(places), dtype=int)
    for _ in range(ROUNDS):
        away = np.square(places[:, None] - middle).sum(axis=2)
        _, columns = linear_sum_assignment(np.tile(away, most))
        before, chosen = chosen, columns % wanted
        if (chosen == before).all():
            break
        middle = np.array([places[chosen == group].mean(axis=0) for group in range(wanted)])
    return [set(np.flatnonzero(chosen == group).tolist()) for group in range(wanted)]


def _parts(links: Links, robots: Collection[int]) -> list[set[int]]:
    """Return the connected components of the subgraph of `robots`."""
    left, found = set(robots), []
    while left:
        edge = [min(left)]
        part = {*edge}
        left -= part
        while edge:
            near = {other for other in left if links[edge[-1], other]}
            edge.pop()
            left -= near
            part |= near
            edge += near
        found.append(part)
    return found


def farther(links: Links, squads: tuple[tuple[int, ...], ...]) -> int:
    """Return the rounded ratio of the network's diameter to the largest diameter of a squad, at least 1."""
    return _farther(links.tobytes(), len(links), squads)


@lru_cache(maxsize=4)
def _farther(links: bytes, count: int, squads: tuple[tuple[int, ...], ...]) -> int:
    joined = np.frombuffer(links, dtype=bool).reshape(count, count)
    inside = max([_hops(joined[np.ix_(squad, squad)]) for squad in squads])
    return max(round(_hops(joined) / inside), 1)


def _hops(links: Links) -> int:
    """Return the diameter in hops, ignoring disconnected pairs; at least 1."""
    away = shortest_path(links, unweighted=True)
    return max(int(away[np.isfinite(away)].max()), 1)


def squads_of(scenario: Scenario, robots: Sequence[PlacedRobot]) -> SquadConfig | None:
    """Return the settings of all robots; None if the world has no squads."""
    given, single = scenario.squads, log_config_of(scenario)
    if given is None or single is None:
        return None
    shared = {field.name: getattr(single, field.name) for field in fields(single)}
    log = SquadLogConfig(**shared, permits=permits_of(scenario), jobs=job_config_of(scenario))
    rate = scenario.control.rate_hz
    places = np.array([robot.position[:2] for robot in robots])
    links = start_links(scenario, robots)
    squads = form_squads(places, links, given.size)
    delegates = frozenset([robot for squad in squads for robot in squad[: 2 if len(squad) >= SMALL else 1]])
    longest = min(log.settings.message_bytes + AROUND, LARGEST_MESSAGE)
    settings = replace(log.settings, message_bytes=longest)
    docks = () if log.permits is None else log.permits.queues
    locks = tuple([(LOCK + name, ((-1, number),)) for number, name in enumerate(log.locks)])
    if locks:
        permits = replace(log.permits or DockConfig((), (), log.lock_lease), queues=(*docks, *locks))
        log = replace(log, permits=permits, locks=())
    log = replace(log, settings=settings, replace=log.replace or SILENCE * settings.election_ticks)
    barrier, wait = round(given.barrier_s * rate), round((given.wait_s or given.barrier_s / 3) * rate)
    times = min(farther(links, squads), FARTHEST, max(barrier // (2 * settings.election_ticks), 1))
    config = SquadConfig(squads, delegates, log, barrier, wait, farther=times)
    near = _near(scenario, places, squads) if docks else []
    jobs = [number % len(squads) for number in range(len(config.things) - len(config.docks))]
    return replace(config, owners=(*near, *(number % len(squads) for number in range(len(locks))), *jobs))


def _near(scenario: Scenario, places: Array, squads: Sequence[Sequence[int]]) -> list[int]:
    """Assign each dock to a near squad, as evenly as possible."""
    middle = np.array([places[list(squad)].mean(axis=0) for squad in squads])
    docks = np.array([dock.position_m[:2] for dock in scenario.docks], dtype=float)
    away = np.sqrt(((docks[:, None] - middle) ** 2).sum(axis=2))
    most = math.ceil(len(docks) / len(squads))
    _, chosen = linear_sum_assignment(np.tile(away, most))
    return [int(place) % len(squads) for place in chosen]
