"""Evaluators for batteries, docks and patrols: true charge and occupancy, fencing tokens, and recovery of leases.

The time at which a permit is reclaimed comes from the running robots' copies of the log. All other dock results,
including reclaimed claims, come from the docks themselves.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.drawing import Plot, time_axes
from swarm_consensus.evaluation.judge import Expectation, Judge, SiteRulesJudge, Tell, at_most
from swarm_consensus.evaluation.plots import BLUE, Series, per_robot, threshold
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.charging.device import DockView
from swarm_consensus.systems.charging.status import GrantedLeases, Permit

if TYPE_CHECKING:
    from matplotlib.axes import Axes

VISIT = 0.6  # m; a robot whose true centre is this close to a patrol point visits it


def pictures(scenario: Scenario, series: Series) -> Iterator[tuple[str, Plot]]:
    """Yield each caption and plot whose series the run folder has."""
    if "charge" in series:
        yield "Battery charge", partial(_charge, series)
    if "dock_on" in series:
        for index, dock in enumerate(scenario.docks):
            yield f"Dock {dock.name}", partial(_occupancy, series, index, dock.places)


def _charge(series: Series, axes: Axes) -> None:
    per_robot(axes, series, 100.0 * series["charge"])
    time_axes(axes, "charge, %")


def _occupancy(series: Series, index: int, capacity: int, axes: Axes) -> None:
    axes.step(series["time"], series["dock_on"][:, index], where="post", color=BLUE)
    threshold(axes, capacity, f"capacity, {capacity}")
    time_axes(axes, "robots on the dock", integer=True)


class BatteryJudge(Judge):
    """Tracks the state of charge, and reports empty batteries through `tell`."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        self._expect, self._tell = scenario.expect, tell
        self._names = tuple(robot.name for robot in robots)
        self.charge = Column(len(robots))  # per tick: state of charge, (n,), 0 to 1
        self.dry: dict[str, float] = {}  # by robot: when its battery ran empty, s
        self.lowest = np.ones(len(robots))  # (n,), 0 to 1

    def look(self, record: TickRecord) -> None:
        if record.charge is None:
            return
        self.charge.append(record.charge)
        self.lowest = np.minimum(self.lowest, record.charge)
        found = [name for name, left in zip(self._names, record.charge, strict=True) if left <= 0.0]
        new = [name for name in found if name not in self.dry]
        self.dry |= dict.fromkeys(new, record.time)
        for name in new:
            self._tell(record.time, f"the battery of {name} is empty")

    def findings(self) -> Iterator[Expectation]:
        low = int(self.lowest.argmin())
        first = "; ".join(f"{name} at {time:.2f} s" for name, time in self.dry.items())
        where = first or f"lowest charge {self.lowest[low]:.1%}, {self._names[low]}"
        yield from at_most("run_dry", self._expect.run_dry, len(self.dry), where)

    def metrics(self) -> dict[str, Any]:
        return {
            "lowest_charge": dict(zip(self._names, np.round(self.lowest, 4).tolist(), strict=True)),
            "run_dry": len(self.dry),
        }

    def series(self) -> dict[str, Column]:
        """Return ``charge`` for ``series.npz``: the state of charge, (t, n), 0 to 1."""
        return {"charge": self.charge}


@dataclass(slots=True)
class _OrphanedLease:
    """A permit or claim whose holder has crashed."""

    robot: int
    queue: str
    token: int
    since: float  # s


class DockJudge(SiteRulesJudge):
    """Tracks docks and patrol points, and reports events through `tell`."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        self._scenario, self._tell = scenario, tell
        self._names = tuple(robot.name for robot in robots)
        self.on = Column(len(scenario.docks))  # per tick: number of robots on each dock
        self._docks = scenario.docks  # of the site in force; `on` keeps the columns of the first
        self.most_over = 0  # largest excess over a dock's capacity
        self.over: str = ""  # when it occurred, and which robots
        self.stale = 0
        self.refused = 0
        self.charged = np.zeros(len(robots))  # s of charging per robot
        self._first: dict[tuple[str, str], float] = {}  # by robot and dock: first charging time, s
        self._permits: dict[int, tuple[Any, ...]] = {}  # as each robot last reported
        self._alive: NDArray[np.bool_] = np.ones(len(robots), dtype=bool)
        self._kind = "permit" if scenario.claims is None else "claim"
        self._held: dict[tuple[str, int], int] = {}  # by dock and version: the holder, according to the dock
        self._orphaned: list[_OrphanedLease] = []
        self._out: dict[int, set[int]] = {}  # outstanding tokens, as each robot last reported
        self.slowest_back = 0.0  # s, longest time to reclaim a crashed holder's permit
        self.backs = 0  # permits reclaimed
        self._where_back = ""
        self._points = np.array([point[:2] for point in scenario.mission.points_m], dtype=float).reshape(-1, 2)
        self._visited = np.zeros(len(self._points))  # s, of the last visit
        self.longest = 0.0  # s, longest time without a visit to a point
        self._least_visited = ""
        self._time = 0.0

    def look(self, record: TickRecord) -> None:
        self._time = record.time
        self._see_patrol(record)
        views = record.observed(DockView)
        if not views:
            return
        self._see_docks(record, views)
        for robot in np.flatnonzero(self._alive & ~record.alive).tolist():
            self._out.pop(robot, None)  # after a restart its log is empty at first, which proves nothing about permits
            for queue, token in self._owned(robot):
                self._orphaned.append(_OrphanedLease(robot, queue, token, record.time))
                self._tell(record.time, f"{self._names[robot]} crashes while it holds {self._kind} {token} of {queue}")
        self._alive = record.alive
        for robot, status in enumerate(record.status):
            if status is not None and record.alive[robot]:
                self._permits[robot] = tuple(status.reports_of(Permit))
        self._held = {
            (dock.name, token): robot
            for dock, sight in zip(self._docks, views, strict=True)
            for robot, token in sight.held
        }
        self._see_reclaims(record)

    def follow_site(self, world: Scenario, version: int) -> None:
        self._docks = world.docks

    def _owned(self, robot: int) -> list[tuple[str, int]]:
        """Return a robot's claims according to the docks, or else the permits that it last reported."""
        if self._scenario.claims is not None:
            return [right for right, holder in self._held.items() if holder == robot]
        return [(permit.queue, permit.token) for permit in self._permits.get(robot, ())]

    def _see_docks(self, record: TickRecord, views: list[DockView]) -> None:
        rate = self._scenario.control.rate_hz
        counts = {dock.name: len(sight.on) for dock, sight in zip(self._docks, views, strict=True)}
        self.on.append([counts.get(dock.name, 0) for dock in self._scenario.docks])
        for dock, sight in zip(self._docks, views, strict=True):
            self.stale += sight.stale
            self.refused += len(sight.refused)
            for robot in sight.who:
                self.charged[robot] += 1.0 / rate
                self._first.setdefault((self._names[robot], dock.name), record.time)
            over = len(sight.on) - dock.places
            if over > self.most_over:
                self.most_over = over
                names = ", ".join(self._names[robot] for robot in sorted(sight.on))
                self.over = f"{dock.name} at {record.time:.2f} s: {names}"
                self._tell(record.time, f"too many on dock {dock.name}: {names}")

    def _see_reclaims(self, record: TickRecord) -> None:
        """Detect when a running robot, or the dock, stops listing a crashed holder's lease."""
        reported = {
            robot: {token for granted in status.reports_of(GrantedLeases) for token in granted.tokens}
            for robot, status in enumerate(record.status)
            if status is not None and record.alive[robot]
        }
        left = []
        for lost in self._orphaned:
            if record.alive[lost.robot]:
                who = [self._names[lost.robot]]  # restarted: it resumes or releases its own lease
            elif self._scenario.claims is not None:
                who = [] if (lost.queue, lost.token) in self._held else [lost.queue]
            else:
                witnesses = [
                    robot for robot, out in reported.items() if lost.token in self._out.get(robot, set()) - out
                ]
                who = [self._names[robot] for robot in witnesses]
            if not who:
                left.append(lost)
                continue
            late = record.time - lost.since
            self.backs += 1
            if late > self.slowest_back:
                self.slowest_back = late
                self._where_back = f"{lost.queue} {lost.token}, of {self._names[lost.robot]}"
            self._tell(record.time, f"{self._kind} {lost.token} of {lost.queue} is free again, according to {who[0]}")
        self._orphaned = left
        self._out |= reported

    def _see_patrol(self, record: TickRecord) -> None:
        if not len(self._points):
            return
        here = record.truth.position[record.alive, :2]
        waited = record.time - self._visited
        worst = int(waited.argmax())
        if waited[worst] > self.longest:
            self.longest, self._least_visited = (
                float(waited[worst]),
                f"{self._points[worst].tolist()} at {record.time:.2f} s",
            )
        if len(here):
            near = np.sqrt(((self._points[:, None] - here[None]) ** 2).sum(axis=2)).min(axis=1) <= VISIT
            self._visited[near] = record.time

    def findings(self) -> Iterator[Expectation]:
        expect = self._scenario.expect
        yield from at_most("over_places", expect.over_places, self.most_over, self.over)
        yield from at_most("stale_charges", expect.stale_charges, self.stale, f"{self.refused} refused")
        name = f"{self._kind}_back_s"
        within = expect.claim_back_s if self._kind == "claim" else expect.permit_back_s
        if within is not None:
            late = [lost for lost in self._orphaned if self._time - lost.since > within]
            slowest = math.inf if late else self.slowest_back
            where = f"{late[0].queue} {late[0].token}, of {self._names[late[0].robot]}" if late else ""
            held = slowest <= within and self.backs + len(self._orphaned) > 0
            value = "never" if late else f"{slowest:.2f} s" if self.backs else "no holder crashed"
            yield Expectation(name, f"at most {within:g} s", value, held, where or self._where_back)
        if expect.tours_done is not None:
            yield self._tours(expect.tours_done)
        within = expect.patrol_within_s
        if within is not None:
            bound, value = f"at most {within:g} s", f"{self.longest:.2f} s"
            yield Expectation("patrol_within_s", bound, value, self.longest <= within, self._least_visited)

    def _tours(self, wanted: bool) -> Expectation:
        agreement = self._scenario.agreement
        tours = agreement.permits.tours if agreement is not None and agreement.permits is not None else {}
        stops = [(robot, dock) for robot, tour in tours.items() for dock in tour]
        missing = [f"{robot} was never charged at {dock}" for robot, dock in stops if (robot, dock) not in self._first]
        last = f"the last at {max(self._first[stop] for stop in stops):.2f} s" if stops and not missing else ""
        value = f"{len(stops) - len(missing)} of {len(stops)} stops"
        bound = "each stop of each tour" if wanted else "not each stop"
        return Expectation("tours_done", bound, value, bool(missing) != wanted, "; ".join(missing) or last)

    def metrics(self) -> dict[str, Any]:
        found: dict[str, Any] = {}
        if self._scenario.docks:
            found["charged_s"] = dict(zip(self._names, np.round(self.charged, 2).tolist(), strict=True))
            found["dock_refused"] = self.refused
            found[f"{self._kind}_slowest_back_s"] = round(self.slowest_back, 3)
        if len(self._points):
            found["patrol_longest_s"] = round(self.longest, 3)
        return found

    def series(self) -> dict[str, Column]:
        """Return ``dock_on`` for ``series.npz``: the number of robots on each dock, (t, docks)."""
        if not self._scenario.docks:
            return {}
        return {"dock_on": self.on}
