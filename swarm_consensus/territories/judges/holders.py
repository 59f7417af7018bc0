"""Evaluates robots that leave radio range by agreement (S14 in docs/specification/membership.md).

The robots' statuses say which territories are held. Everything else is measured on the ground truth.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import msgspec
import numpy as np
import shapely

from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.fleet import LinkedGroups
from swarm_consensus.evaluation.judge import Expectation, Tell
from swarm_consensus.evaluation.maintained_links import MaintainedLinks
from swarm_consensus.evaluation.partings import Partings
from swarm_consensus.evaluation.running import Extreme
from swarm_consensus.motion.excursion import ExcursionPhase
from swarm_consensus.network.frame import unpack_ids
from swarm_consensus.robot.messages import LifeState, Status
from swarm_consensus.safety.territory import ClaimStage, Territory
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

_LISTED = 20  # corridors in the notes and the metrics
_GOING_DOWN = (LifeState.RETURNING, LifeState.LANDING)


@dataclass(slots=True)
class _Holding:
    entry: Territory
    returns: bool = True  # False for a corridor
    has_failed: bool = False  # the holder has been without power since it left
    is_carried: bool = False
    is_overdue: bool = False


class TerritoryJudge(Partings):
    """Checks that territories are exclusive, and takes over the check of connectivity from the first one on."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], links: MaintainedLinks, tell: Tell) -> None:
        super().__init__()
        count = len(robots)
        self._names = [each.name for each in robots]
        self._radii = np.array([each.model.radius for each in robots])
        self._near = [each.model.radius + each.model.reach + each.model.uncertainty for each in robots]  # m, to a place
        self._links = links
        self._tell = tell
        self._rate = scenario.control.rate_hz
        self._longest = scenario.control.apart_s
        self._groups = LinkedGroups(scenario, self._names)
        self._statuses: list[Status | None] = [None] * count
        self._reported = [0] * count  # tick of each robot's last new status
        self._held: dict[int, _Holding] = {}
        self._ended = [-1] * count  # number of each robot's last territory that has ended
        self._suspected: dict[str, tuple[TickRecord, list[Territory]]] = {}  # breaches, and the territories in them
        self._breach = ""
        self._in_contact = np.full(count, np.nan)  # s, when each robot was last in the main part
        self._excused = np.zeros(count, dtype=bool)  # from `apart_s`, until it is in the main part again
        self._most = Extreme(0.0)  # s out of contact
        self._excursions = self._corridor_count = 0
        self._corridors: list[dict[str, Any]] = []
        self._changes = Column(dtype=np.uint8)
        self._record: TickRecord | None = None

    def look(self, record: TickRecord) -> None:
        self._record = record
        if self.since == math.inf and not any(status and status.territories for status in record.status):
            return
        for robot, status in enumerate(record.status):
            self._read(record, robot, status)
        for robot, holding in self._held.items():
            status = record.status[robot]
            holding.has_failed |= not record.alive[robot]
            holding.is_carried |= robot in record.carried
            goes_down = status is not None and status.excursion is ExcursionPhase.APART and status.state in _GOING_DOWN
            if holding.returns and (goes_down or not holding.entry.due):
                self._open_corridor(record, holding)
        self._confirm()
        if self.since <= record.time and record.alive.any():
            self._check_contact(record)

    def _read(self, record: TickRecord, robot: int, status: Status | None) -> None:
        """Anybody's table begins a territory. Its holder's ends it, or another robot's while the holder has none."""
        before, self._statuses[robot] = self._statuses[robot], status
        if status is None or status is not before:
            self._reported[robot] = record.tick
        old = () if before is None else before.territories
        if status is None or status.territories == old:
            return
        listed = {(entry.robot, entry.number) for entry in status.territories}
        for entry in old:
            is_witness = entry.robot == robot or (entry.robot in self._held and record.status[entry.robot] is None)
            if is_witness and entry.stage is ClaimStage.HELD and (entry.robot, entry.number) not in listed:
                self._end(record, entry)
        for entry in status.territories:
            if entry.stage is ClaimStage.HELD and entry.robot < len(self._names):
                self._hold(record, entry)

    def _end(self, record: TickRecord, entry: Territory) -> None:
        if entry.robot in self._held and self._held[entry.robot].entry.number == entry.number:
            del self._held[entry.robot]
            self._ended[entry.robot] = entry.number
            self._tell(record.time, f"the territory of {self._names[entry.robot]} is released")
            self._store(record, entry.robot)

    def _hold(self, record: TickRecord, entry: Territory) -> None:
        robot, known = entry.robot, self._held.get(entry.robot)
        if entry.number <= self._ended[robot] or (known is not None and not entry.is_newer(known.entry)):
            return
        if self.since == math.inf:
            self.since = record.time
            self._groups.begin(self._links.earlier)
        if known is None or known.entry.number != entry.number:
            known = self._held[robot] = _Holding(entry)
            if entry.due:
                self._excursions += 1
                self._tell(record.time, f"{self._names[robot]} leaves by agreement, due at {self._due(entry):.2f} s")
        known.entry = entry
        self._store(record, robot)
        for other, holding in self._held.items():
            if other != robot and holding.entry.shape.intersection(entry.shape).area > 0.0:
                what = f"the territories of {self._names[other]} and {self._names[robot]} overlap"
                self._suspected.setdefault(what, (record, [entry, holding.entry]))

    def _due(self, entry: Territory) -> float:
        return (entry.due - self.origin) / self._rate

    def _store(self, record: TickRecord, robot: int) -> None:
        change: dict[str, Any] = {"time": round(record.time, 2), "robot": robot, "rings": []}
        if holding := self._held.get(robot):
            rings = [np.reshape(ring, (-1, 2)) / 100.0 for ring in holding.entry.rings]
            place = holding.entry.return_place[:2] if holding.entry.due else None
            change |= {"rings": [ring.tolist() for ring in rings], "place": place, "overdue": holding.is_overdue}
        self._changes.extend(msgspec.json.encode(change) + b"\n")

    def _open_corridor(self, record: TickRecord, holding: _Holding) -> None:
        """A robot that does not return gives up its links, and with them the connection between its neighbours."""
        robot, ends, holding.returns = holding.entry.robot, self._links.earlier, False
        partners = {*ends[:, (ends == robot).any(axis=0)].ravel().tolist(), *unpack_ids(holding.entry.links)} - {robot}
        names = [name for index, name in enumerate(self._names) if index in partners]
        corridor = {"robot": self._names[robot], "at_s": round(record.time, 6), "released": names}
        self._corridor_count += 1
        self._corridors += [corridor][: _LISTED - len(self._corridors)]
        self._tell(record.time, _corridor_text(corridor))
        promised = [
            (holder, other)
            for holder, each in self._held.items()
            for other in unpack_ids(each.entry.links)
            if each.returns and other < len(self._names)
        ]
        self._groups.part(robot, np.hstack([self._links.ends, np.array(promised, dtype=np.intp).reshape(-1, 2).T]))

    def observe(self, path: Array, time: float) -> None:
        record = self._record
        if not self._held or self._breach or record is None:
            return
        holdings, traces = list(self._held.values()), shapely.multipoints(path[..., :2].swapaxes(0, 1))
        shapes = np.array([each.entry.shape for each in holdings])
        for index, robot in np.argwhere(shapely.dwithin(shapes[:, None], traces, self._radii)).tolist():
            entry = holdings[index].entry
            if robot != entry.robot and robot not in record.off_site and not holdings[index].is_carried:
                what = f"{self._names[robot]} is in the territory of {self._names[entry.robot]}"
                self._suspected.setdefault(what, (record, [entry]))
        for (robot, holding), shape in zip(self._held.items(), shapes, strict=True):
            is_inside = shape.contains(traces[robot]) and shape.boundary.distance(traces[robot]) >= self._radii[robot]
            if not (is_inside or holding.is_carried) and record.alive[robot]:
                self._suspected.setdefault(f"{self._names[robot]} is outside its territory", (record, [holding.entry]))

    def _confirm(self) -> None:
        """Over ROS a status is up to a second old, so a breach counts once a later status has the same territory."""
        for what, (record, entries) in list(self._suspected.items()):
            if not all(each.robot in self._held and self._held[each.robot].entry == each for each in entries):
                del self._suspected[what]
            elif not self._breach and all(self._reported[each.robot] > record.tick for each in entries):
                self._breach = f"first at {record.time:.2f} s, {what}"
                self._tell(record.time, what)

    def _check_contact(self, record: TickRecord) -> None:
        """The robots must be connected if each holder is put at its return place, and each must be back in time."""
        time, alive, position = record.time, record.alive, record.truth.position
        part, stays = self._groups.parts(position, alive), alive.copy()
        places, counts = position.copy(), alive.copy()
        for robot, holding in self._held.items():
            places[robot], stays[robot] = holding.entry.return_place, False
            counts[robot] = holding.returns and (alive[robot] or time <= self._due(holding.entry))
        is_main = alive & (part == np.bincount(part[alive], 1.0 + stays[alive] / (len(part) + 1)).argmax())
        self._groups.update(counts, self._links.ends)
        if not is_main[alive].all():
            self.parted = record.tick
            cut_off = self._groups.cut_off(self._groups.parts(places, counts) if self._held else part, stays)
            self.split = self.split or (Extreme(0.0, time, cut_off) if cut_off else None)
        self._in_contact = np.where(is_main, time, np.where(alive, self._in_contact, np.nan))
        self._excused = ~is_main & (self._excused | ~self._groups.joined_to(is_main))
        for robot, holding in self._held.items():
            self._excused[robot] |= holding.has_failed
            is_back = is_main[robot] or math.dist(position[robot, :2], places[robot, :2]) < self._near[robot]
            if holding.returns and not holding.is_overdue and time > self._due(holding.entry):
                holding.is_overdue = not (is_back and alive[robot])
                if holding.is_overdue:
                    self._store(record, robot)
                    self._note_late(time, robot, "is overdue", counts=not holding.has_failed)
        absent = np.nan_to_num(time - self._in_contact)
        if absent.max() > self._most.value:
            self._most = Extreme(float(absent.max()), time, (self._names[absent.argmax()],))
        for robot in np.flatnonzero(~self._excused & (absent > (self._longest or math.inf))).tolist():
            self._excused[robot] = True
            self._note_late(time, robot, f"is out of contact for longer than {self._longest:g} s", counts=True)

    def _note_late(self, time: float, robot: int, what: str, *, counts: bool) -> None:
        self._tell(time, f"{self._names[robot]} {what}")
        if counts and not self.late:
            self.late = f"at {time:.2f} s {self._names[robot]} {what}"

    def findings(self) -> Iterator[Expectation]:
        """Every run with a territory has this expectation."""
        if self.since < math.inf:
            value = "breached" if self._breach else "exclusive"
            yield Expectation("territories", "exclusive", value, not self._breach, self._breach)

    def metrics(self) -> dict[str, Any]:
        if self.since == math.inf and not self._longest:
            return {}
        counts = {"excursions": self._excursions, "corridors": self._corridor_count}
        return counts | {"released_links": list(self._corridors), "out_of_contact_max_s": round(self._most.value, 6)}

    def series(self) -> Mapping[str, Column]:
        """Return ``territories``: a line of JSON for each change."""
        return {"territories": self._changes} if len(self._changes) else {}

    def notes(self) -> Iterator[str]:
        yield from (f"at {each['at_s']:.2f} s {_corridor_text(each)}" for each in self._corridors)
        if self._most.robots:
            yield f"{self._most.robots[0]} was out of contact the longest, for {self._most.value:.1f} s"


def _corridor_text(corridor: Mapping[str, Any]) -> str:
    links = f", and releases its links to {', '.join(corridor['released'])}" if corridor["released"] else ""
    return f"{corridor['robot']} takes a corridor and does not return{links}"
