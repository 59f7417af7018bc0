"""One seed of the contact search: a run without faults finds the closest moments, and a second run is hit there."""

from __future__ import annotations

import math
from collections.abc import Sequence
from copy import deepcopy
from functools import lru_cache
from random import Random
from typing import Any

import numpy as np

from campaign.cases import Case
from campaign.contacts.crossings import Crossing, draw_crossing
from campaign.contacts.faults import FAULTS, Encounter, halt, last_change
from campaign.draft import UnsuitableDrawError
from campaign.findings import JAM, Finding
from campaign.interventions import late_ticks
from campaign.judge import TRAFFIC, with_guarantees
from campaign.script import WATCH_S, Script
from swarm_consensus.errors import InputError
from swarm_consensus.robot.messages import Status
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

PER_CROSSING = 4  # consecutive seeds that hit the same crossing
_PROBE_S = 10.0
_LANDING_S = 45.0  # beyond `WATCH_S`, for a blind landing
_ATTEMPTS = 200
_NEEDS_A_PERSON = {Reason.NO_CLEARANCE, Reason.MISPLACED, Reason.DISARMED}


def aimed_case(seed: int) -> Case:
    """Draw a crossing, and add one or two faults at its closest moments."""
    rng, first = Random(f"{seed} faults"), seed - seed % PER_CROSSING
    crossing, closest = _probed_crossing(first)
    for _ in range(_ATTEMPTS):
        hit = deepcopy(crossing)
        try:
            for fault in [*rng.sample(FAULTS, rng.choice([1, 1, 2])), *[halt] * (rng.random() < 0.1)]:
                fault(hit, _aimed(closest, rng), rng)
            duration = last_change(hit.world)[0] + _settling(hit.world) + WATCH_S + _LANDING_S * ("sortie" in hit.world)
            interventions = frozenset(["late_ticks"] if rng.random() < 0.25 else [])
            world = with_guarantees(hit.world | {"duration_s": round(duration, 1)})
            case = Case(world, first, interventions, script=Aftermath)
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
            probe = Case(crossing.world | {"duration_s": crossing.begins + _PROBE_S}, seed).make_engine()
        except InputError:
            continue
        approaches = ClosestApproaches(crossing)
        probe.observers.append(approaches)
        run_in_memory(probe)
        return crossing, approaches.encounters()
    raise AssertionError(f"seed {seed} finds no valid crossing")


class ClosestApproaches:
    """Observes when each pair of robots is closest in the plane, or farthest apart if the crossing is tethered."""

    def __init__(self, crossing: Crossing) -> None:
        self._crossing = crossing
        self._closest: dict[tuple[int, int], tuple[float, float]] = {}  # by pair: the distance, m, and the time, s

    def record(self, record: TickRecord) -> None:
        time = (record.tick + 1) / self._crossing.world["control"]["rate_hz"]  # the end of the tick
        if time < self._crossing.begins:
            return
        # A vehicle stops at its setpoint, so that is where a fault leaves it.
        places = np.array([status.reference[:2] for status in record.status])
        distances = np.linalg.norm(places[:, None] - places, axis=-1) * (-1.0 if self._crossing.is_tethered else 1.0)
        for pair in zip(*np.triu_indices(len(places), 1), strict=True):
            self._closest[pair] = min(self._closest.get(pair, (np.inf, 0.0)), (float(distances[pair]), time))

    def observe(self, path: Array) -> None:
        pass

    def encounters(self) -> list[Encounter]:
        """Return those of the three most critical pairs."""
        pairs = sorted(self._closest, key=self._closest.__getitem__)[:3]
        return [Encounter(self._closest[pair][1], *[self._crossing.names[each] for each in pair]) for pair in pairs]


def _aimed(closest: list[Encounter], rng: Random) -> Encounter:
    """Draw one of the encounters, most often the closest, with its robots in any order and up to 2 s earlier."""
    found = rng.choice([closest[0], *closest])
    time = found.time - rng.choice([0.0, 0.5, 1.0, 2.0]) * rng.random()
    return Encounter(round(time, 2), *rng.sample([found.first, found.second], 2))


def _settling(world: dict[str, Any]) -> float:
    """Return the time from the last fault until robots must move again, s. A robot that rejoins waits for a lease."""
    return 2.0 * world["control"]["lost_after_s"] + 1.0


class Aftermath(Script):
    """Watches the robots for `WATCH_S` after they should have resumed their work, and until no drone is landing."""

    duties = ("A6", "A11")
    jammed_s = math.inf

    def __init__(self, engine: Engine, case: Case) -> None:
        super().__init__(engine, case)
        last, all_end = last_change(case.world)
        self.calm_s = last if all_end else math.inf
        self.settle_s = _settling(case.world)
        if "late_ticks" in case.interventions:
            self.overruns = late_ticks(engine, case.seed, last + 1.0)
        self._ends_s = last + self.settle_s + WATCH_S
        self._statuses: Sequence[Status | None] = ()

    def after_tick(self, statuses: Sequence[Status | None]) -> None:
        self._statuses = statuses

    def is_busy(self) -> bool:
        """A drone that is in the air and does not follow its mission may yet land on another robot."""
        return any(
            altitude > 0.5 and (status is None or status.reason not in {Reason.NONE, *TRAFFIC})
            for altitude, status in zip(self.engine.truth.position[:, 2], self._statuses, strict=True)
        )

    def is_over(self) -> bool:
        return self.engine.time >= self._ends_s and not self.is_busy()

    def remaining(self, pending: list[Finding]) -> list[Finding]:
        """No work can resume while a robot rightly asks for a person, and a tethered robot is in no jam."""
        scenario = self.engine.scenario
        has_cause = scenario.sortie is not None or any(fault.position_m for fault in scenario.faults)
        if has_cause and any(status and status.reason in _NEEDS_A_PERSON for status in self._statuses):
            return []
        tethered = tuple(
            f"{robot.name} stands"
            for robot, status in zip(self.engine.robots, self._statuses, strict=True)
            if status and any(limit.startswith("link") for limit in status.active)
        )
        return [each for each in pending if not (each.kind == JAM and each.text.startswith(tethered))]
