"""From the world file to the initial squads, and the docks, locks and jobs that each owns."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import fields, replace

import numpy as np
from scipy.optimize import linear_sum_assignment

from swarm_consensus.agreement.raft.settings import LARGEST_MESSAGE
from swarm_consensus.arrays import Array
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot, start_links
from swarm_consensus.systems.charging.configuration import permits_of
from swarm_consensus.systems.charging.docks import DockConfig
from swarm_consensus.systems.jobs.configuration import job_config_of
from swarm_consensus.systems.shared_log.configuration import log_config_of
from swarm_consensus.systems.shared_log.replacement import SILENCE
from swarm_consensus.systems.squads.formation import farther, form_squads
from swarm_consensus.systems.squads.logs import AROUND, log_config
from swarm_consensus.systems.squads.orders import SquadConfig, SquadLogConfig
from swarm_consensus.systems.squads.permits import LOCK

SMALL = 5  # robots; a smaller squad has one delegate, a larger one also a deputy
FARTHEST = 4  # largest ratio of the root log's timeouts to a squad log's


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
    most = -(-len(docks) // len(squads))
    _, chosen = linear_sum_assignment(np.tile(away, most))
    return [int(place) % len(squads) for place in chosen]


def equipment(scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Iterator[Equipment]:
    config = squads_of(scenario, robots)
    if config is not None:
        from swarm_consensus.systems.squads.component import SquadsComponent  # noqa: PLC0415 - checks do not need it

        squad = config.first_state().squads[[each.name for each in robots].index(robot.name)]
        yield Equipment(SquadsComponent, config, founders=log_config(config, squad).config(len(robots)))
