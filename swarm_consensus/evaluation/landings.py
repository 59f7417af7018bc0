"""Evaluates the take-offs, landings and life cycle of multirotors, which any of them may have, on the ground truth."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from swarm_consensus.evaluation.judge import Expectation, Judge, Tell
from swarm_consensus.robot.messages import LifeState, Status
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.ground import levelled, terrain_of
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.ground import TOUCHING, resting_height
from swarm_consensus.simulation.record import TickRecord

ALOFT = 0.2  # m above its resting height at which a drone counts as airborne
_ROUTINE = (LifeState.BOOTING, LifeState.PREFLIGHT, LifeState.READY, LifeState.IN_SWARM)  # states of a start in the air


@dataclass(slots=True)
class _FlightLog:
    name: str
    ground: float  # m, height below which it is on the ground
    aloft: bool
    flights: int = 0  # that ended with an intended touchdown
    state: LifeState = LifeState.BOOTING


class SortieJudge(Judge):
    """Counts flights, records life-cycle changes as events, and evaluates where the multirotors end up."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        self._scenario, self._tell = scenario, tell
        self._logs = {
            row: _FlightLog(robot.name, resting_height(robot.model) + TOUCHING, aloft=scenario.sortie is None)
            for row, robot in enumerate(robots)
            if robot.model.dims == 3
        }
        self._terrain = terrain_of(scenario)
        self._relevant = scenario.sortie is not None  # or a drone has begun to land
        self._homes: dict[int, list[float]] = {}  # [x, y], m, of each drone's start
        self._last: TickRecord | None = None

    def look(self, record: TickRecord) -> None:
        before, self._last = self._last, record
        starts = frozenset(self._logs) if before is None else record.carried
        if before is not None and self._scenario.control.starts == "anywhere":
            starts |= before.leaving - record.leaving
        for row in starts & self._logs.keys():
            self._homes[row] = record.truth.position[row, :2].tolist()
            if row in record.carried:
                self._logs[row].aloft = False
        for row, log in self._logs.items():
            status = record.status[row]
            if status is not None and status.state is not log.state:
                if self._scenario.sortie is not None or status.state not in _ROUTINE or log.state not in _ROUTINE:
                    self._tell(record.time, f"{log.name} enters {status.state.value}{_cause(status)}")
                log.state = status.state
        self._relevant = self._relevant or bool(record.may_land)
        if self._relevant:
            altitudes = levelled(self._terrain, record.truth.position)[:, 2].tolist()
            for row, log in self._logs.items():
                if log.aloft and altitudes[row] <= log.ground:
                    log.aloft = False
                    log.flights += row in record.may_land
                elif altitudes[row] > log.ground + ALOFT:
                    log.aloft = True

    def findings(self) -> Iterator[Expectation]:
        """Evaluate `landed`, `home_within_m` and `flights_at_least`."""
        expect = self._scenario.expect
        if expect.landed is not None:
            up = self._not_landed()
            bound, value = "yes" if expect.landed else "no", "no" if up else "yes"
            yield Expectation("landed", bound, value, bound == value, f"not landed: {', '.join(up)}" if up else "")
        if expect.home_within_m is not None:
            name, distance = max(self._from_home().items(), key=lambda item: item[1])
            bound, held = f"at most {expect.home_within_m:g} m", distance <= expect.home_within_m
            yield Expectation("home_within_m", bound, f"{distance:.3f} m", held, f"farthest: {name}")
        if expect.flights_at_least is not None:
            log = min(self._logs.values(), key=lambda log: log.flights)
            bound, held = f"at least {expect.flights_at_least}", log.flights >= expect.flights_at_least
            yield Expectation("flights_at_least", bound, str(log.flights), held, f"fewest: {log.name}")

    def metrics(self) -> dict[str, Any]:
        """Return for each multirotor its flights, whether it has landed, and its distance from its start."""
        if not self._relevant:
            return {}
        up, away = self._not_landed(), self._from_home()
        drones = {
            log.name: {"flights": log.flights, "landed": log.name not in up, "from_home_m": round(away[log.name], 3)}
            for log in self._logs.values()
        }
        return {"drones": drones}

    def notes(self) -> Iterator[str]:
        """Explain each drone of a sortie that never took off."""
        for row, log in self._logs.items():
            status = None if self._last is None else self._last.status[row]
            if self._scenario.sortie is not None and status is not None and not (log.aloft or log.flights):
                yield f"{log.name} completed no flight: {status.mode}"

    def _not_landed(self) -> list[str]:
        last = self._last
        if last is None:
            return [log.name for log in self._logs.values() if log.aloft]
        running = {row for row, autopilot in enumerate(last.autopilots) if autopilot is not None and autopilot.armed}
        altitudes = levelled(self._terrain, last.truth.position)[:, 2]
        return [log.name for row, log in self._logs.items() if row in running or altitudes[row] > log.ground]

    def _from_home(self) -> dict[str, float]:
        if self._last is None:
            return {log.name: 0.0 for log in self._logs.values()}
        end = self._last.truth.position
        return {log.name: math.dist(self._homes[row], end[row, :2]) for row, log in self._logs.items()}


def _cause(status: Status) -> str:
    """Return why a robot has entered its state, as the end of a sentence; '' for a routine change."""
    if status.state in (LifeState.PREFLIGHT, LifeState.PILOT, LifeState.FAILSAFE):
        return f": {status.mode}"
    descends = status.state in (LifeState.RETURNING, LifeState.LANDING)
    return f": {status.reason.value}" if descends and status.reason is not Reason.NONE else ""
