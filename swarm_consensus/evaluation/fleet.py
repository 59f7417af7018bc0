"""Evaluates a fleet whose robots start anywhere, leave, are carried and return."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.judge import Expectation, Judge, Tell, holds_territory
from swarm_consensus.evaluation.running import Extreme
from swarm_consensus.evaluation.stretch import Ends
from swarm_consensus.graph import components
from swarm_consensus.network.walls import cut_by_walls
from swarm_consensus.robot.admission.notices import NoticeOutcome
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot, blocking, distances
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.simulation.script import SentNotice
from swarm_consensus.utilities.arrays import Array, length

_NEVER = -(2**40)  # tick


class HandlingJudge(Judge):
    """Records what people do to the robots: shutting down, carrying, and notices."""

    def __init__(self, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        self._names, self._tell = [robot.name for robot in robots], tell
        self._carried: list[tuple[int, int, bool]] = []
        self._refused: list[str] = []
        self._leaving: frozenset[int] = frozenset()

    def look(self, record: TickRecord) -> None:
        if record.leaving is not self._leaving:
            for robot in sorted(record.leaving - self._leaving):
                if record.alive[robot]:
                    self._tell(record.time, f"{self._names[robot]} shuts down")
            self._leaving = record.leaving
        for robot in sorted(record.carried):
            self._carried.append((record.tick, robot, robot in record.off_site))
            x, y, _ = record.truth.position[robot].tolist()
            where = "is off the site" if robot in record.off_site else f"is put down at [{x:.1f}, {y:.1f}]"
            self._tell(record.time, f"{self._names[robot]} {where}")
        for sent in record.observed(SentNotice):
            what = f"the notice '{sent.notice.word}' about {sent.notice.robot}"
            if sent.outcome is NoticeOutcome.DONE or sent.outcome is None:
                self._tell(record.time, f"{what} is accepted")
            else:
                self._refused.append(f"{what} was refused at {record.time:.2f} s: {sent.outcome.name}")
                self._tell(record.time, f"{what} is refused: {sent.outcome.name}")

    def series(self) -> Mapping[str, NDArray[Any]]:
        """Return ``carried``: the tick, the robot, and 1 if it is off the site from then on."""
        return {"carried": np.array(self._carried, dtype=np.int64)} if self._carried else {}

    def notes(self) -> list[str]:
        return self._refused


def site_paths(series: Mapping[str, Any]) -> Array:
    """Return a run's paths, (t, n, 3) m, with NaN while a robot is off the site and at each tick it is put down."""
    path: Array = series["path"]
    if "carried" not in series:
        return path
    shown, stride = path.copy(), int(series.get("stride", 1))
    for at, robot, off_site in series["carried"].tolist():
        row = math.ceil(at / stride)
        shown[row:, robot] = np.nan if off_site else path[row:, robot]
        if 0 < row < len(path) - 1:
            shown[row, robot] = np.nan
    return shown


class LinkedGroups:
    """Connectivity where links form after the start: robots that were linked must stay in one radio network.

    Two robots are in one group once maintained links have joined them, until one of the two loses power. So a departure
    that cuts the network counts as a split, as a failure does, and a robot that starts out of range does not.
    """

    def __init__(self, scenario: Scenario, names: Sequence[str]) -> None:
        self._names, self._range, self._attenuation = names, scenario.radio.range_m, scenario.radio.attenuation
        self._walls = [(wall.polygon, wall.height) for wall in blocking(scenario)]
        self._group = np.arange(len(names))
        self._start_together = scenario.control.starts != "anywhere"
        self._seen: tuple[object, bytes] = (None, b"")  # the links and the power at the last update

    def split(self, record: TickRecord, links: Ends, parts: int) -> Extreme | None:
        """Take a tick's maintained links and the radio graph's number of components; return the split, if any."""
        alive = record.alive
        self.update(alive, links)
        cut_off = self.cut_off(self.parts(record.truth.position, alive), alive) if parts > 1 else ()
        return Extreme(float(parts), record.time, cut_off) if cut_off else None

    def begin(self, links: Ends) -> None:
        """Begin in the middle of a run, with these links."""
        self._group[:] = 0 if self._start_together else self._group
        self.update(np.ones(len(self._group), dtype=bool), links)

    def update(self, alive: NDArray[np.bool_], links: Ends) -> None:
        if links is not self._seen[0] or alive.tobytes() != self._seen[1]:
            self._seen = links, alive.tobytes()
            joined = self._group[:, None] == self._group
            joined[links[0], links[1]] = joined[links[1], links[0]] = True
            self._group = _components(joined & alive & alive[:, None])

    def part(self, robot: int, links: Ends) -> None:
        """Take a robot out of its group, of which only the given links then keep the others together."""
        others = self._group != self._group[robot]
        self._group = np.where(others, self._group, -1 - np.arange(len(others)))
        self._seen = None, b""
        self.update(np.arange(len(others)) != robot, links)

    def parts(self, position: Array, alive: NDArray[np.bool_]) -> NDArray[np.intp]:
        """Return each robot's component of the radio graph for positions (n, 3), m."""
        linked = np.triu((distances(position) <= self._range) & alive & alive[:, None], 1)
        first, second = np.nonzero(linked)
        linked[first, second] = ~cut_by_walls(position[first], position[second], self._walls, self._attenuation)
        return _components(linked | linked.T)

    def cut_off(self, part: NDArray[np.intp], among: NDArray[np.bool_]) -> tuple[str, ...]:
        """Return those of some robots that are in another component than the first of them in their group."""
        robots = np.flatnonzero(among)
        _, eldest, group = np.unique(self._group[robots], return_index=True, return_inverse=True)
        return tuple(self._names[i] for i in robots[part[robots] != part[robots[eldest[group]]]].tolist())

    def joined_to(self, some: NDArray[np.bool_]) -> NDArray[np.bool_]:
        """Return which robots are in one group with any of some robots."""
        return np.asarray((self._group[:, None] == self._group[some]).any(axis=1))


class SidesJudge(Judge):
    """Checks that at most one side of a partition moves.

    A side is a set of running robots that delivered packets have joined, in either direction, within ``lost_after_s``
    plus ``max_age_s``. It moves if one of its robots travels farther, since the sides last changed, than stopping,
    tracking error and localisation error explain.

    Attributes
    ----------
    first : str
        The time and the robots of the first violation; '' if there is none.
    """

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        control, count = scenario.control, len(robots)
        self.first = ""
        self._wanted, self._names = scenario.expect.one_side_moves, [robot.name for robot in robots]
        self._window = round((control.lost_after_s + control.max_age_s) * control.rate_hz)
        self._slack = np.array(
            [2.0 * (each.model.reach + each.model.uncertainty) + each.model.stopping(each.speed) for each in robots]
        )
        self._heard = np.full((count + 1, count + 1), _NEVER)  # tick of the last packet; the last index: devices
        self._links = np.zeros((0, 0), dtype=bool)
        self._side = np.zeros(count, dtype=np.intp)  # -1 without power
        self._anchor: Array | None = None  # (n, 2) m, positions when the sides last changed; None with one side

    def look(self, record: TickRecord) -> None:
        alive, position = record.alive, record.truth.position[:, :2]
        if record.passed is not None:
            sender, receiver = np.minimum(record.passed, len(alive))
            self._heard[sender, receiver] = self._heard[receiver, sender] = record.tick
        links = (self._heard[:-1, :-1] >= record.tick - self._window) & alive & alive[:, None]
        np.fill_diagonal(links, alive)
        if not np.array_equal(links, self._links):
            self._links, side = links, np.where(alive, _components(links), -1)
            if not np.array_equal(side, self._side):
                self._side, self._anchor = side, position if len(set(side[alive].tolist())) > 1 else None
        if self._anchor is not None and not self.first:
            apart = [[holds_territory(status, robot)] for robot, status in enumerate(record.status)]
            self._anchor = np.where(apart, position, self._anchor)  # a holder needs no majority
            moved = np.flatnonzero(alive & (length(position - self._anchor) > self._slack)).tolist()
            movers = {int(self._side[robot]): self._names[robot] for robot in moved}
            if len(movers) > 1:
                self.first = f"first at {record.time:.2f} s, {' and '.join(movers.values())}"

    def findings(self) -> Iterator[Expectation]:
        if self._wanted is not None:
            bound, value = "yes" if self._wanted else "no", "no" if self.first else "yes"
            yield Expectation("one_side_moves", bound, value, bound == value, self.first)


def _components(links: NDArray[np.bool_]) -> NDArray[np.intp]:
    return components(links & ~np.eye(len(links), dtype=bool))
