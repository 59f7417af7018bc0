"""One seed of the contact search: a run without faults finds the closest moments, and a second run is hit there."""

from __future__ import annotations

import math
from collections.abc import Sequence
from contextlib import closing
from copy import deepcopy
from functools import lru_cache, partial
from random import Random
from typing import Any

import numpy as np

from campaign.cases import Case
from campaign.contacts import close_quarters, hall_faults, slow_faults
from campaign.contacts.crossings import Crossing, draw_crossing
from campaign.contacts.faults import FAULTS, Encounter, Fault, halt, last_change
from campaign.contacts.halls import PLACED_S, draw_hall
from campaign.contacts.moments import CriticalMoments
from campaign.draft import UnsuitableDrawError
from campaign.findings import JAM, Finding
from campaign.interventions import late_ticks
from campaign.judge import TRAFFIC, with_guarantees
from campaign.script import SILENT_S, WATCH_S, Script
from swarm_consensus.errors import InputError
from swarm_consensus.robot.messages import ExternalInput, Status, VelocityCommand
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario.placement import separation
from swarm_consensus.simulation.engine import Engine

PER_CROSSING = 4  # consecutive seeds that hit the same crossing
_PROBE_S = 10.0
_HALL_PROBE_S = 16.0
_LANDING_S = 45.0  # beyond `WATCH_S`, for a blind landing
_ATTEMPTS = 200
_NEEDS_A_PERSON = {Reason.NO_CLEARANCE, Reason.MISPLACED, Reason.DISARMED}


def is_in_hall(seed: int) -> bool:
    """Half of the seeds are in a building, a quarter at close quarters, and the others in the open."""
    return seed // PER_CROSSING % 4 >= 2


def is_at_close_quarters(seed: int) -> bool:
    return seed // PER_CROSSING % 4 == 1


def _faults_of(seed: int) -> tuple[Fault, ...]:
    """In a building, every second seed makes a rover creep."""
    if is_at_close_quarters(seed):
        return close_quarters.FAULTS
    if not is_in_hall(seed):
        return FAULTS
    return slow_faults.FAULTS if seed % 2 else hall_faults.FAULTS


def aimed_case(seed: int, physics: str = "kinematic") -> Case:
    """Draw a crossing, and add one or two faults at its critical moments."""
    rng, first = Random(f"{seed} faults"), seed - seed % PER_CROSSING
    crossing, closest = _probed_crossing(first, physics)
    faults = _faults_of(seed)
    for _ in range(_ATTEMPTS):
        hit = deepcopy(crossing)
        try:
            for fault in [*rng.sample(faults, rng.choice([1, 1, 2])), *[halt] * (rng.random() < 0.1)]:
                fault(hit, _aimed(closest, rng), rng)
            released = hit.joystick_from + len(hit.sticks) if hit.sticks else -math.inf
            last = max(last_change(hit.world)[0], hit.lasts_until, released)
            duration = last + _settling(hit.world) + WATCH_S + _LANDING_S * ("sortie" in hit.world)
            interventions = frozenset(["late_ticks"] if rng.random() < 0.25 else [])
            world = with_guarantees(hit.world | {"duration_s": round(duration, 1)})
            script = partial(Aftermath, last=last, joystick_from=hit.joystick_from, sticks=hit.sticks)
            case = Case(world, first, interventions, script=script, physics=physics)
            if case.scenario:
                return case
        except (UnsuitableDrawError, InputError):
            continue
    raise AssertionError(f"seed {seed} finds no valid faults")


@lru_cache(maxsize=1)
def _probed_crossing(seed: int, physics: str) -> tuple[Crossing, list[Encounter]]:
    rng = Random(f"{seed} crossing")
    draw, duration = (draw_hall, _HALL_PROBE_S) if is_in_hall(seed) else (draw_crossing, _PROBE_S)
    draw = close_quarters.draw_close_quarters if is_at_close_quarters(seed) else draw
    for _ in range(_ATTEMPTS):
        crossing = draw(rng)
        try:
            probe = Case(
                crossing.world | {"duration_s": crossing.begins + duration}, seed, physics=physics
            ).make_engine()
        except InputError:
            continue
        moments = CriticalMoments(crossing, probe)
        probe.observers.append(moments)
        with closing(probe.world):
            run_in_memory(probe)
        crossing.seed = seed
        crossing.pauses = moments.pauses()
        crossing.approaches = moments.approaches()
        return crossing, moments.encounters()
    raise AssertionError(f"seed {seed} finds no valid crossing")


def _aimed(closest: list[Encounter], rng: Random) -> Encounter:
    """Draw one of the encounters, most often the closest, with its robots in any order and up to 2 s earlier."""
    found = rng.choice([closest[0], *closest])
    time = found.time - rng.choice([0.0, 0.5, 1.0, 2.0]) * rng.random()
    return Encounter(round(time, 2), *rng.sample([found.first, found.second], 2))


def _settling(world: dict[str, Any]) -> float:
    """Return the time from the last fault until robots must move again, s. A robot that rejoins waits for a lease.

    If scanners keep the robots apart, it also waits until no other relies on its earlier position.
    """
    return 2.0 * world["control"]["lost_after_s"] + 1.0 + PLACED_S * (world["control"].get("separation") == "scanner")


class Aftermath(Script):
    """Watches the robots for `WATCH_S` after they should have resumed their work, and until no drone is landing."""

    duties = ("A6", "A9", "A11")
    jammed_s = math.inf

    def __init__(
        self, engine: Engine, case: Case, last: float, joystick_from: float, sticks: list[tuple[float, float]]
    ) -> None:
        """The faults change for the `last` time then, s."""
        super().__init__(engine, case)
        self.calm_s = last if last_change(case.world)[1] else math.inf
        self.settle_s = _settling(case.world)
        if "late_ticks" in case.interventions:
            self.overruns = late_ticks(engine, case.seed, last + 1.0)
        self._ends_s = last + self.settle_s + WATCH_S
        self._statuses: Sequence[Status | None] = ()
        self._joystick_from = joystick_from
        self._sticks = sticks

    def before_tick(self) -> dict[int, ExternalInput]:
        """The joystick changes once per second."""
        held = self.engine.time - self._joystick_from
        if not 0.0 <= held < len(self._sticks):
            return {}
        (forward, turn), (name,) = self._sticks[int(held)], self.engine.scenario.external.takeover
        robot = [each.name for each in self.engine.robots].index(name)
        return {robot: ExternalInput(VelocityCommand(np.array([forward, 0.0, 0.0]), turn))}

    def after_tick(self, statuses: Sequence[Status | None]) -> None:
        self._statuses = statuses
        super().after_tick(statuses)

    def is_busy(self) -> bool:
        """A drone that is in the air and does not follow its mission may yet land on another robot."""
        return any(
            altitude > 0.5 and (status is None or status.reason not in {Reason.NONE, *TRAFFIC})
            for altitude, status in zip(self.engine.truth.position[:, 2], self._statuses, strict=True)
        )

    def is_over(self) -> bool:
        return self.engine.time >= self._ends_s and not self.is_busy()

    def remaining(self, pending: list[Finding]) -> list[Finding]:
        """No work can resume while a robot rightly asks for a person, and a tethered robot is in no jam.

        Any other robot that stands must have given a reason.
        """
        scenario, statuses = self.engine.scenario, dict(enumerate(self._statuses))
        has_cause = scenario.sortie is not None or any(fault.position_m for fault in scenario.faults)
        if has_cause and any(status and status.reason in _NEEDS_A_PERSON for status in self._statuses):
            return []
        if crowded := [status.text for robot, status in statuses.items() if status and self._is_crowded(robot, status)]:
            return [Finding(JAM, f"a robot asks for a person: {crowded[0]}")] if pending else []
        return [found for each in pending for found in self._in_view_of_history(each)]

    def _in_view_of_history(self, finding: Finding) -> list[Finding]:
        """The judge has read only the last status of a robot that stands."""
        for robot, status in enumerate(self._statuses):
            if status is None or not finding.text.startswith(f"{self.engine.robots[robot].name} stands"):
                continue
            if finding.kind == JAM and any(limit.startswith("link") for limit in status.active):
                return []
            if status.reason is Reason.NONE:
                is_silent = self.explained_s[robot] < self.engine.time - SILENT_S
                return [Finding("silent standstill" if is_silent else JAM, finding.text)]
        return [finding]

    def _is_crowded(self, robot: int, status: Status) -> bool:
        """Return whether a robot says that it is too close to another, and is truly within their separation."""
        robots, places = self.engine.robots, self.engine.truth.position
        other = next((index for index, each in enumerate(robots) if each.name == status.detail), None)
        if status.reason is not Reason.NO_CLEARANCE or other is None:
            return False
        return math.dist(places[robot], places[other]) < separation(robots[robot].model, robots[other].model) + 0.1
