"""Ground-truth check that robots stay inside ordered geofences and do not move while disarmed."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence

import numpy as np
import shapely
from msgspec.structs import replace
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, length
from swarm_consensus.evaluation.judge import Expectation
from swarm_consensus.scenario import CommandSpec, Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import members
from swarm_consensus.simulation.record import TickRecord

STILL = 0.1  # m; a robot farther than this from its final position counts as moving
Entry = tuple[int, CommandSpec]  # log index and command


class RestraintJudge:
    """Records the robots' true positions and evaluates `fenced_within_s` and `disarmed_within_s`."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self._scenario = scenario
        self._names = [robot.name for robot in robots]
        self._radius = np.array([robot.model.radius for robot in robots])
        self._flies = np.array([robot.model.dims == 3 for robot in robots])
        self._judges = scenario.expect.fenced_within_s is not None or scenario.expect.disarmed_within_s is not None
        self._time: list[float] = []
        self._place: list[Array] = []  # (n, 3) m
        self._alive: list[NDArray[np.bool_]] = []

    def look(self, record: TickRecord) -> None:
        """Record one tick."""
        if self._judges:
            self._time.append(record.time)
            self._place.append(record.truth.position.copy())
            self._alive.append(record.alive)

    def findings(
        self, allowed: Mapping[int, int], settled_at: Callable[[int], float], denied: Mapping[str, str]
    ) -> Iterator[Expectation]:
        """Evaluate the scenario's expectations.

        `allowed` maps the index of each allowed command in the scenario to its log index. `settled_at` gives the commit
        time of a log index, s. `denied` maps an order's name to the reason for its denial.
        """
        expect, commands = self._scenario.expect, self._scenario.commands
        orders = sorted(((index, commands[place]) for place, index in allowed.items()), key=lambda each: each[0])
        for name, most, starts, stops, misses in (
            ("fenced_within_s", expect.fenced_within_s, ("fence",), ("fence",), self._out),
            ("disarmed_within_s", expect.disarmed_within_s, ("disarm",), ("arm", "disarm"), self._moves),
        ):
            if most is not None:
                windows = _windows(orders, starts, stops, settled_at)
                found = self._finding(name, most, starts[0], windows, misses)
                yield found if windows else replace(found, detail=denied.get(starts[0], ""))

    def _finding(
        self,
        name: str,
        most: float,
        action: str,
        windows: Sequence[tuple[float, float, CommandSpec]],
        misses: Callable[[NDArray[np.intp], CommandSpec], NDArray[np.bool_]],
    ) -> Expectation:
        """Evaluate the longest time from the commit of an order to the last violation of it."""
        bound = f"at most {most:g} s after each {action}, and from then on"
        if not windows:
            return Expectation(name, bound, f"no {action} was allowed", False, "")
        worst, where = 0.0, ""
        times = np.array(self._time)
        for start, end, command in windows:
            ticks = np.flatnonzero((times >= start) & (times < end))
            if not len(ticks):
                continue
            alive = np.array([self._alive[tick] for tick in ticks.tolist()])
            missed = misses(ticks, command) & alive & self._addressed(command)
            rows, columns = np.nonzero(missed)
            if len(rows):
                last = int(rows.argmax())
                late = float(times[ticks[rows[last]]]) - start
                if late > worst:
                    worst, where = late, f"{self._names[columns[last]]} after the {action} committed at {start:.2f} s"
        return Expectation(name, bound, f"{worst:.2f} s", worst <= most, where)

    def _addressed(self, command: CommandSpec) -> NDArray[np.bool_]:
        """Return a mask of the robots that a command addresses, (n,)."""
        names = [name for label in command.to for name in members(label, self._names)] or self._names
        return np.isin(self._names, names)

    def _out(self, ticks: NDArray[np.intp], fence: CommandSpec) -> NDArray[np.bool_]:
        """Return a mask, (t, n), of when each robot's body is outside the geofence or its altitude band."""
        place = np.array([self._place[tick] for tick in ticks.tolist()])
        polygon = shapely.Polygon(fence.polygon_m)
        shapely.prepare(polygon)
        points = shapely.points(place[..., :2])
        out = ~shapely.contains(polygon, points) | (shapely.distance(polygon.exterior, points) < self._radius)
        if fence.altitude_m is not None:
            low, high = fence.altitude_m
            out |= self._flies & ((place[..., 2] < low) | (place[..., 2] > high))
        return np.asarray(out)

    def _moves(self, ticks: NDArray[np.intp], _: CommandSpec) -> NDArray[np.bool_]:
        """Return a mask, (t, n), of the ticks at which each robot is away from its final position."""
        place = np.array([self._place[tick] for tick in ticks.tolist()])
        alive = np.array([self._alive[tick] for tick in ticks.tolist()])
        last = len(alive) - 1 - alive[::-1].argmax(axis=0)  # last powered tick: a fall after it is ignored
        return np.asarray(length(place - place[last, np.arange(len(last))]) > STILL)


def _windows(
    orders: Sequence[Entry], starts: Sequence[str], stops: Sequence[str], settled_at: Callable[[int], float]
) -> list[tuple[float, float, CommandSpec]]:
    """Return the interval, s, in which each order applied: from its commit until the next of its kind was issued.

    The next order's commit would be too late: over DDS it is observed up to 0.5 s after robots begin to obey it.
    """
    found = []
    for place, (index, command) in enumerate(orders):
        if command.order in starts:
            later = [other.at_s for _, other in orders[place + 1 :] if other.order in stops]
            found.append((settled_at(index), later[0] if later else float("inf"), command))
    return found
