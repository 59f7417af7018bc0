"""Checks the assumptions of docs/specification/guarantees.md against the ground truth.

A3, A15 and A19 hold by the construction of the simulator. The extensions check their own assumptions.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from typing import Any

import msgspec
import numpy as np
import shapely

from swarm_consensus.evaluation.breaches import Breach, BreachLog
from swarm_consensus.evaluation.extensions import evaluation_extensions
from swarm_consensus.evaluation.judge import SiteRulesJudge, Tell, holds_territory
from swarm_consensus.robot.messages import LifeState, Status
from swarm_consensus.safety.vehicle import LIFT, RESERVE
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.robots import SPARE
from swarm_consensus.scenario.checks.site import top_speed
from swarm_consensus.scenario.ground import levelled, terrain_of
from swarm_consensus.scenario.models import has_autopilot
from swarm_consensus.scenario.placement import PlacedRobot, separation
from swarm_consensus.scenario.world import roof_of, stop_of
from swarm_consensus.simulation.physics.world import Contact
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array, length

ROUND_OFF = 1e-6  # m, or m/s
_SINKING = 0.1  # m/s, above the ripple of a physics engine
_BATCH = 100  # ticks that are checked in one array operation
_UNKNOWN = np.full(3, np.nan)  # exceeds no bound


class AssumptionJudge(SiteRulesJudge):
    """Finds breaches, which explain a failed verdict but do not fail it. `tell` receives each robot's first of A1."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        self._scenario, self._robots, self._tell = scenario, robots, tell
        self._period = 1.0 / scenario.control.rate_hz
        models = [robot.model for robot in robots]
        self._reach = np.array([model.reach + model.uncertainty for model in models])
        self._speed = np.array([robot.speed for robot in robots])
        self._coasting = [_coasting(robot, self._period) for robot in robots]
        self._index = {robot.name: index for index, robot in enumerate(robots)}
        self._terrain = terrain_of(scenario)
        self._flies = np.array([model.dims == 3 for model in models])
        tracking = np.array([[model.tracking] for model in models])  # what it can spare covers position errors too
        self._error = np.maximum(np.array([model.localisation for model in models]) + SPARE * tracking, tracking)
        self._parking = shapely.union_all([shapely.Polygon(corners) for corners in scenario.parking_m])
        self._restarts = [each for each in scenario.faults if each.new_computer and each.restart_s is not None]
        self._holders: set[str] = set()  # of a territory, by their last status
        self._log = BreachLog()
        checks = [extension.assumptions(scenario, robots, self._log) for extension in evaluation_extensions(scenario)]
        self._checks = [check for check in checks if check is not None]
        self._roofs = [(shapely.Polygon(each.polygon_m), roof_of(each)) for each in scenario.obstacles]
        self._statuses: tuple[Status | None, ...] = (None,) * len(robots)  # of the last tick
        self._record: TickRecord | None = None  # of the coming period
        self._periods: list[tuple[TickRecord, Array]] = []  # not checked yet, with the true positions at their ends
        self._strayed: dict[str, float] = {}  # m, each robot's largest excess over the bound of A1
        self._unseen: dict[int, dict[str, float]] = {}  # m, how far those that a robot marks as lost have moved since
        self._off: dict[
            int, tuple[list[float], str]
        ] = {}  # where each robot lost power, and the assumption that holds it
        for breach in _scripted(scenario):
            self._log.note(breach, lasts=True)

    def look(self, record: TickRecord) -> None:
        before, self._statuses = self._statuses, record.status
        # between two reports of a node, its last status is repeated
        fresh = [None if new is old else new for new, old in zip(record.status, before, strict=True)]
        self._record = msgspec.structs.replace(record, status=tuple(fresh))
        for check in self._checks:
            check.look(record)
        if record.may_land:
            self._check_landings(record)
        if self._restarts:
            self._check_territories(record)
        if self._off or False in record.alive.tolist():
            self._check_unpowered(record)

    def observe(self, path: Array, time: float) -> None:
        if self._record is not None and self._record.odometry:
            self._periods.append((self._record, path[-1]))
        if len(self._periods) >= _BATCH:
            self._settle()

    def breaches(self) -> tuple[Breach, ...]:
        """Return the first breach of each assumption so far, in time order."""
        self._settle()
        return self._log.firsts(-math.inf if self._record is None else self._record.time + self._period + ROUND_OFF)

    def causes_of(self, contact: Contact) -> list[Breach]:
        """Return the breaches that concern the bodies of a contact at its time."""
        self._settle()
        return self._log.concerning((contact.first, contact.second), contact.time)

    def metrics(self) -> dict[str, Any]:
        """With inertia, return the number of robots that exceeded their tracking bound, and the largest excess."""
        self._settle()
        strayed = {"robots": len(self._strayed), "most_m": round(max(self._strayed.values(), default=0.0), 6)}
        return {"strayed": strayed} if any(robot.model.trails for robot in self._robots) else {}

    def _note(self, time: float, assumption: str, robot: int, what: str, value: float, bound: float) -> None:
        self._log.note(Breach(round(time, 6), assumption, self._robots[robot].name, what, float(value), float(bound)))

    def _settle(self) -> None:
        """Check the pending periods. Over a real transport, only some ticks have a robot's status."""
        periods, self._periods = self._periods, []
        if not periods:
            return
        records = [record for record, _ in periods]
        vectors: list[Array] = []
        for record in records:
            for status, odometry, alive in zip(record.status, record.odometry, record.alive.tolist(), strict=True):
                if status is None or not alive:
                    vectors += (_UNKNOWN,) * 3
                else:
                    vectors += (
                        status.reference,
                        status.reference if status.tail is None else status.tail,
                        status.velocity,
                    )
                vectors.append(odometry.position if alive and odometry is not None else _UNKNOWN)
        head, tail, velocity, seen = np.concatenate(vectors).reshape(len(records), -1, 4, 3).transpose(2, 0, 1, 3)
        self._check_tracking(records, np.array([end for _, end in periods]), tail, head)
        self._check_odometry(records, seen - np.array([record.truth.position for record in records]))
        speed = length(velocity)
        for tick, robot in np.argwhere(speed > self._speed + ROUND_OFF)[:1].tolist():
            self._note(records[tick].time, "A2", robot, "setpoint speed in m/s", speed[tick, robot], self._speed[robot])
        for tick, record in enumerate(records if self._scenario.control.separation == "radio" else ()):
            lost = {name for status in record.status if status is not None for name in status.lost}
            if self._unseen or any(record.status[self._index[name]] for name in lost & self._index.keys()):
                self._check_lost(record, velocity[tick])

    def _check_tracking(self, records: Sequence[TickRecord], body: Array, tail: Array, head: Array) -> None:
        """A1. A multirotor below the altitude band has landed or fallen, and only its horizontal position counts."""
        along, off = head - tail, body - tail
        grounded = ~self._flies | (levelled(self._terrain, body)[..., 2] < self._scenario.altitude_m[0])
        along[grounded, 2] = off[grounded, 2] = 0.0
        share = np.clip((off * along).sum(axis=-1) / np.maximum((along * along).sum(axis=-1), 1e-18), 0.0, 1.0)
        error = length(off - share[..., None] * along)
        for tick, robot in np.argwhere(error > self._reach + ROUND_OFF).tolist():
            status, name, time = (
                records[tick].status[robot],
                self._robots[robot].name,
                records[tick].time + self._period,
            )
            assert status is not None
            if status.armed == "disarmed" or status.state is LifeState.BOOTING:  # it may be carried, or has no position
                continue
            self._note(time, "A1", robot, "tracking error in m", error[tick, robot], self._reach[robot])
            if name not in self._strayed:
                why = f" ({status.text})" if status.is_stopped else ""
                self._tell(time, f"{name} exceeds its tracking error bound{why}")
            self._strayed[name] = max(float(error[tick, robot] - self._reach[robot]), self._strayed.get(name, 0.0))

    def _check_odometry(self, records: Sequence[TickRecord], off: Array) -> None:
        """A6, for the odometry that each robot received."""
        error = np.stack((length(off[..., :2]), np.abs(off[..., 2]) * self._flies), axis=-1)
        for tick, robot, axis in np.argwhere(error > self._error).tolist():
            status, bound = records[tick].status[robot], self._error[robot, axis]
            if status is not None and status.vehicle is not None:
                bound = max(bound, status.vehicle.vertical if axis else status.vehicle.horizontal)
            if status is not None and error[tick, robot, axis] > bound:
                what = f"{'vertical' if axis else 'horizontal'} position error in m"
                self._note(records[tick].time, "A6", robot, what, error[tick, robot, axis], bound)

    def follow_site(self, world: Scenario, version: int) -> None:
        self._parking = shapely.union_all([shapely.Polygon(corners) for corners in world.parking_m])

    def _check_lost(self, record: TickRecord, velocity: Array) -> None:
        """A4: a robot that moves must be able to rely on where it last received a lost one, which may only land."""
        steps = {
            robot.name: self._period * math.hypot(east, north, up * (status.state is not LifeState.LANDING))
            for robot, status, (east, north, up) in zip(self._robots, record.status, velocity.tolist(), strict=True)
            if status is not None and abs(east) + abs(north) + abs(up) > ROUND_OFF
        }
        for robot, status in enumerate(record.status):
            if status is None:
                continue
            before = self._unseen.pop(robot, {})
            moved = {name: far for name in status.lost if (far := before.get(name, 0.0) + steps.get(name, 0.0))}
            if moved and not holds_territory(status, robot):  # a holder relies on its territory alone
                self._unseen[robot], name = moved, max(moved, key=moved.__getitem__)
                if steps.get(self._robots[robot].name):
                    self._note(record.time, "A4", robot, f"travel of the lost robot {name} in m", moved[name], 0.0)

    def _check_unpowered(self, record: TickRecord) -> None:
        """A5, and A11 once a robot was carried."""
        alive, places = record.alive.tolist(), record.truth.position[:, :2].tolist()
        for robot in record.carried & self._off.keys():
            is_parked = self._parking.intersects(shapely.Point(places[robot]))
            is_allowed = not any(alive) or (is_parked and self._may_be_parked(record, robot))
            self._off[robot] = (places[robot] if is_allowed else self._off[robot][0]), "A11"
            self._check_room(record, robot)
        for robot, (stopped, assumption) in self._off.items():
            moved, bound = math.dist(places[robot], stopped), self._coasting[robot]
            if moved <= bound or robot in record.off_site:
                continue
            model = self._robots[robot].model
            falls = model.dims == 3 and not (self._scenario.sortie is not None and has_autopilot(model))  # A5 allows it
            joins = alive[robot] and self._scenario.control.starts == "anywhere"  # it announces its new place
            if not (joins or (falls and assumption == "A5")):
                self._note(record.time, assumption, robot, "travel since it was switched off in m", moved, bound)
        self._off = {robot: self._off.get(robot, (places[robot], "A5")) for robot, on in enumerate(alive) if not on}

    def _check_territories(self, record: TickRecord) -> None:
        """A13: a robot that holds a territory loses its disk."""
        for fault in self._restarts:
            robot = self._index[fault.robot]
            if fault.robot in self._holders and record.time >= (fault.restart_s or 0.0):
                self._log.note(Breach(record.time, "A13", fault.robot, "number of lost territories", 1, 0), lasts=True)
            if (status := record.status[robot]) is not None:
                is_holder = holds_territory(status, robot) and record.time < (fault.restart_s or 0.0)
                self._holders = self._holders | {fault.robot} if is_holder else self._holders - {fault.robot}

    def _check_room(self, record: TickRecord, robot: int) -> None:
        """A11: a world file can put a robot down inside another, which a person cannot."""
        present = set(range(len(self._robots))) - record.off_site
        for other in sorted(present - {robot}) if robot in present else ():
            (own, radius), (theirs, their_radius) = self._core(record, robot), self._core(record, other)
            flies = 3 in (self._robots[robot].model.dims, self._robots[other].model.dims)
            rise = record.truth.position[robot, 2] - record.truth.position[other, 2] if flies else 0.0
            if (gap := math.hypot(own.distance(theirs), rise)) <= radius + their_radius:
                what = f"distance to {self._robots[other].name} when it is put down in m"
                self._note(record.time, "A11", robot, what, gap, radius + their_radius)

    def _core(self, record: TickRecord, robot: int) -> tuple[shapely.Geometry, float]:
        """Return a shape on the ground, and the distance by which the robot's body reaches beyond it, m."""
        for check in self._checks:
            if (outline := check.outline(record, robot)) is not None:
                return outline, 0.0
        return shapely.Point(record.truth.position[robot, :2]), self._robots[robot].model.radius

    def _check_landings(self, record: TickRecord) -> None:
        """A14: a drone that sinks to land has another robot or an obstacle below it."""
        places = record.truth.position.tolist()
        climbs = record.truth.velocity[:, 2].tolist()
        for robot in [each for each in sorted(record.may_land) if climbs[each] < -_SINKING]:
            x, y, z = places[robot]
            radius = self._robots[robot].model.radius
            gaps = [polygon.distance(shapely.Point(x, y)) for polygon, height in self._roofs if height < z]
            gaps += [
                math.hypot(u - x, v - y) - self._robots[other].model.radius
                for other, (u, v, w) in enumerate(places)
                if w < z - LIFT and other not in record.off_site
            ]
            if min(gaps, default=math.inf) < radius:
                what = "horizontal distance to what is below its landing in m"
                self._note(record.time, "A14", robot, what, min(gaps), radius)

    def _may_be_parked(self, record: TickRecord, robot: int) -> bool:
        """Return whether the running robots have had time to close the parking areas, and none is too near."""
        own, places, wait = self._robots[robot], record.truth.position[:, :2], self._scenario.control.lost_after_s
        stops = [stop_of(fault) for fault in self._scenario.faults if fault.robot == own.name and not fault.of_radio]
        if any(0.0 < stop <= record.time < stop + wait - ROUND_OFF for stop in stops):
            return False
        return all(
            math.dist(places[robot], places[other]) >= separation(own.model, self._robots[other].model)
            for other in np.flatnonzero(record.alive).tolist()
            if other != robot
        )


def _coasting(robot: PlacedRobot, period: float) -> float:
    """Return how far a vehicle may move after its node has failed, m."""
    model, speed = robot.model, RESERVE * robot.speed
    return speed * (model.silence + period) + model.stopping(speed) + model.reach + model.uncertainty


def _scripted(scenario: Scenario) -> Iterator[Breach]:
    """Yield the breaches that the world file scripts."""
    for index, person in enumerate(scenario.pedestrians):
        if scenario.people is not None and top_speed(person) > scenario.people.walking_speed_m_s + ROUND_OFF:
            time, bound = max([person.from_s, *person.times_s[:1]]), scenario.people.walking_speed_m_s
            yield Breach(time, "A10", f"pedestrians[{index}]", "speed in m/s", top_speed(person), bound)
    for fault in scenario.faults:
        if fault.new_computer and fault.restart_s is not None and scenario.control.starts == "anywhere":
            yield Breach(fault.restart_s, "A12", fault.robot, "number of lost disks", 1.0, 0.0)
