"""One seed of the contact search: a run without faults finds the closest moments, and a second run is hit there."""

from __future__ import annotations

from collections.abc import Iterator
from copy import deepcopy
from functools import lru_cache
from random import Random
from typing import Any

import numpy as np
from scipy.sparse.csgraph import connected_components

from campaign.cases import Case
from campaign.contacts.crossings import Crossing, draw_crossing
from campaign.contacts.faults import FAULTS, Encounter, halt, last_change
from campaign.draft import UnsuitableDrawError
from campaign.interventions import late_ticks
from campaign.judge import JAM, Finding
from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.verdict import judge
from swarm_consensus.robot.messages import Status, TickOutput
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop, infrequent_collection
from swarm_consensus.run.options import Options
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.utilities.arrays import Array

OUTSIDE = "contact outside the assumptions"  # counted, and fails no run
_DUTIES = ("A6", "A11")  # the assumptions that a drawn world can break by itself
PER_CROSSING = 4  # consecutive seeds that hit the same crossing
_PROBE_S = 10.0
_WATCH_S = 15.0  # in which robots must move again
_LANDING_S = 45.0  # in addition, for a blind landing
_MOVED_M = 0.3
_ATTEMPTS = 200
_NEEDS_A_PERSON = {Reason.NO_CLEARANCE, Reason.MISPLACED, Reason.DISARMED}
_TRAFFIC = {Reason.NONE, Reason.BLOCKED, Reason.WAITING, Reason.GIVING_WAY}


def aimed_case(seed: int) -> Case:
    """Draw a crossing, and add one or two faults at its closest moments."""
    rng, first = Random(f"{seed} faults"), seed - seed % PER_CROSSING
    crossing, closest = _probed_crossing(first)
    for _ in range(_ATTEMPTS):
        hit = deepcopy(crossing)
        try:
            for fault in [*rng.sample(FAULTS, rng.choice([1, 1, 2])), *[halt] * (rng.random() < 0.1)]:
                fault(hit, _aimed(closest, rng), rng)
            duration = (
                last_change(hit.world)[0] + _settling(hit.world) + _WATCH_S + _LANDING_S * ("sortie" in hit.world)
            )
            is_late = rng.random() < 0.25
            case = Case(hit.world | {"duration_s": round(duration, 1)}, first, frozenset(["late_ticks"] * is_late))
            if case.scenario:
                return case
        except (UnsuitableDrawError, InputError):
            continue
    raise AssertionError(f"seed {seed} finds no valid faults")


@lru_cache(maxsize=1)
def _probed_crossing(seed: int) -> tuple[Crossing, list[Encounter]]:
    rng = Random(f"{seed} crossing")
    for _ in range(_ATTEMPTS):
        crossing = draw_crossing(rng)
        try:
            probe = _engine(Case(crossing.world | {"duration_s": crossing.begins + _PROBE_S}, seed))
        except InputError:
            continue
        return crossing, _encounters(crossing, probe)
    raise AssertionError(f"seed {seed} finds no valid crossing")


def _engine(case: Case) -> Engine:
    return make_engine(Options(case.scenario, seed=case.seed), case.scenario)


def _encounters(crossing: Crossing, probe: Engine) -> list[Encounter]:
    """Run the crossing, and return the moments of the three pairs that come closest in the plane, or are farthest."""
    loop, closest = TickLoop(probe), {}
    while not probe.done:
        # A vehicle stops at its setpoint, so that is where a fault leaves it.
        places = np.array([output.status.reference[:2] for output in loop.step()])
        distances = np.linalg.norm(places[:, None] - places, axis=-1) * (-1.0 if crossing.is_tethered else 1.0)
        for pair in zip(*np.triu_indices(len(places), 1), strict=True) if probe.time >= crossing.begins else ():
            closest[pair] = min(closest.get(pair, (np.inf, 0.0)), (float(distances[pair]), probe.time))
    pairs = sorted(closest, key=closest.__getitem__)[:3]
    return [Encounter(closest[pair][1], *[crossing.names[each] for each in pair]) for pair in pairs]


def _aimed(closest: list[Encounter], rng: Random) -> Encounter:
    """Draw one of the encounters, most often the closest, with its robots in any order and up to 2 s earlier."""
    found = rng.choice([closest[0], *closest])
    time = found.time - rng.choice([0.0, 0.5, 1.0, 2.0]) * rng.random()
    return Encounter(round(time, 2), *rng.sample([found.first, found.second], 2))


def run(case: Case) -> list[Finding]:
    """Return the first contact, or else the robots that stand although all faults have ended."""
    engine = _engine(case)
    statuses, travel = _simulate(case, engine)
    if engine.world.contacts:
        return [_contact(case)]
    if not last_change(case.world)[1] or not _is_connected(engine):  # work resumes only if the network allows it
        return []
    return list(_standing(engine, travel, statuses))


def _simulate(case: Case, engine: Engine) -> tuple[list[Status | None], Array]:
    """Return the last statuses, and how far each robot has got since it should have resumed its work, m."""
    calm, all_end = last_change(case.world)
    shuttles = [len(route) > 1 for route in case.world["mission"]["routes_m"].values()]
    settled = calm + _settling(case.world)
    overruns = late_ticks(engine, case.seed, calm + 1.0) if case.interventions else None
    loop, track, outputs = TickLoop(engine, overruns=overruns), [], []
    with infrequent_collection():
        while not (engine.done or engine.world.contacts):
            outputs = loop.step()
            if engine.time <= settled:
                track.clear()
            track.append(engine.truth.position.copy())
            has_resumed = all_end and (_extent(track)[shuttles] >= _MOVED_M).all()
            if (has_resumed or engine.time >= settled + _WATCH_S) and not _may_land(engine, outputs):
                break
    return [each and each.status for each in outputs], _extent(track)


def _extent(track: list[Array]) -> Array:
    return np.ptp(track, axis=0).max(axis=1)


def _settling(world: dict[str, Any]) -> float:
    """Return the time from the last fault until robots must move again, s. A robot that rejoins waits for a lease."""
    return 2.0 * world["control"]["lost_after_s"] + 1.0


def _contact(case: Case) -> Finding:
    """Repeat a run with the monitor of the verdict, which is too slow for every run."""
    engine = _engine(case)
    monitor = Monitor(engine.scenario, engine.robots, engine.world.substeps)
    engine.observers.append(monitor)
    _simulate(case, engine)
    breaches = judge(monitor, engine.world.contacts, 0, {}).breaches
    kind = OUTSIDE if any(each.assumption in _DUTIES for each in breaches) else "contact"
    return Finding(kind, "; ".join(map(str, [engine.world.contacts[0], *breaches])))


def _is_connected(engine: Engine) -> bool:
    places = engine.truth.position
    in_range = np.linalg.norm(places[:, None] - places, axis=-1) < engine.scenario.radio.range_m
    return connected_components(in_range)[0] == 1


def _may_land(engine: Engine, outputs: list[TickOutput | None]) -> bool:
    """Return whether a drone is in the air and does not follow its mission."""
    return any(
        altitude > 0.5 and (output is None or output.status.reason not in _TRAFFIC)
        for altitude, output in zip(engine.truth.position[:, 2], outputs, strict=True)
    )


def _standing(engine: Engine, travel: Array, statuses: list[Status | None]) -> Iterator[Finding]:
    """Each shuttling robot must move, unless some robot's status asks for a person and the world gives it cause."""
    scenario = engine.scenario
    has_cause = scenario.sortie is not None or any(fault.position_m for fault in scenario.faults)
    if has_cause and any(status and status.reason in _NEEDS_A_PERSON for status in statuses):
        return
    for robot, moved, status in zip(engine.robots, travel, statuses, strict=True):
        if status is not None and moved < _MOVED_M and len(scenario.mission.routes_m[robot.name]) > 1:
            is_in_traffic = status.reason in _TRAFFIC and (status.active or status.reason is not Reason.NONE)
            if is_in_traffic and any(limit.startswith("link") for limit in status.active):
                continue  # it is tethered
            text = f"{robot.name} stands ({status.reason.value}): {status.text}, {status.active}"
            yield Finding(JAM if is_in_traffic else "standstill", text)


def failures(findings: list[Finding]) -> list[Finding]:
    return [each for each in findings if each.kind not in (JAM, OUTSIDE)]
