"""Estimates the time and the batteries that a survey takes, with the model by which drones decide to return."""

from __future__ import annotations

import math
from collections.abc import Iterator
from itertools import pairwise

import numpy as np
import shapely

from swarm_consensus.flight.flight_times import FlightTimes, with_allowance
from swarm_consensus.safety.ground import ground_at
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Robot, Sortie
from swarm_consensus.scenario.checks.paths import start_of
from swarm_consensus.scenario.ground import takeoff_height
from swarm_consensus.scenario.models import model_of, pace_of
from swarm_consensus.scenario.placement import cruise_altitude
from swarm_consensus.systems.tasks.model.task import EXTENT, StoredTask
from swarm_consensus.systems.tasks.surveys.checks import SurveyChecks, area_in, key_of
from swarm_consensus.systems.tasks.surveys.planning.lanes import Lanes
from swarm_consensus.systems.tasks.surveys.planning.turns import Turns
from swarm_consensus.utilities.arrays import Array, Vector, length
from swarm_consensus.vehicles.drag import Drag

_PLACES = 9  # along the lanes at most, whose ways to the starts are averaged
_RETURNING, _ROUND_SPARE_S = 0.6, 20.0  # share of its speed, and time, that a robot reckons with to end a round
_MEETING_S = 35.0  # for which robots claim and release the territories of one round
_COURSES = (1.0, 1.0j, -1.0, -1.0j)  # over which the consumption is averaged
_LANES, _STEPS = 32, 16  # lanes whose slopes are sampled, and steps along each


class SurveyEffort:
    """For `robots` that share the lanes equally, and change batteries in no time.

    `work` is each robot's time on the lanes, s.
    """

    def __init__(self, checks: SurveyChecks, task: StoredTask, lanes: Lanes) -> None:
        self._scenario = checks.site.scenario
        self._sorties = [_Sorties(checks, task, entry) for entry in checks.entries(task)]
        self.robots = sum(checks.may_do(name, task) for name in checks.site.workers)
        self.flies = self._sorties[0].model.dims == 3
        self.work = 1.0 / (self.robots * float(np.mean([1.0 / each.work(lanes) for each in self._sorties])))
        self._lanes = lanes

    def duration(self, flights: int) -> float:
        """Return the time from the first start to the last landing, or to the end of a rover's lanes, s."""
        ends = np.linspace(0, EXTENT, min(self.robots * flights + 1, _PLACES))  # of the flights, along the lanes
        ways = self._mean_ways(ends[:-1])[0] + self._mean_ways(ends[1:])[1]
        return self.work + flights * ways + self._rounds_s(flights)

    def _rounds_s(self, flights: int) -> float:
        """Return the time that robots lose by meeting between their rounds out of radio range, s."""
        apart, speed = self._scenario.control.apart_s, min(each.limit for each in self._sorties)
        if not apart or self.farthest <= self._scenario.radio.range_m:
            return 0.0
        spare = apart - self.farthest * (1.0 + 1.0 / _RETURNING) / speed - _ROUND_SPARE_S
        rounds = max(math.ceil(self.work / max(spare, _ROUND_SPARE_S)), flights)
        return rounds * _MEETING_S + (rounds - flights) * self.farthest / speed

    @property
    def farthest(self) -> float:
        """The greatest distance of a lane from the middle of the robots' starts, m; 0 if these are not known."""
        starts = shapely.union_all([start_of(each) for each in self._scenario.robots])
        return 0.0 if starts.is_empty else float(length(self._lanes.ends - starts.centroid.coords[0]).max())

    @property
    def spread(self) -> float:
        """The greatest distance between the middles of two neighbouring shares, m."""
        ends = np.linspace(0, EXTENT, min(self.robots, self._lanes.count) + 1).round().astype(int).tolist()
        middles = [self._lanes.hull(start, end).centroid for start, end in pairwise(ends)]
        return max([float(one.distance(other)) for one, other in pairwise(middles)], default=0.0)

    def flights(self, battery: float) -> int:
        """Return how many flights each drone makes with batteries that last so long, s; 0 if they are too small."""
        usable = _usable(self._sorties, battery) - _round_trip(*self._mean_ways(np.linspace(0, EXTENT, _PLACES)))
        return math.ceil(self.work / usable) if usable > 0.0 else 0

    def _mean_ways(self, progress: Array) -> tuple[float, float]:
        ways = [each.ways(self._lanes.point(at)) for each in self._sorties for at in progress]
        outward, homeward = np.mean(ways, axis=0).tolist()
        return outward, homeward


def reach_problems(checks: SurveyChecks, task: StoredTask, path: str) -> Iterator[str]:
    """Report the place of a valid survey that is farthest beyond the reach of the world file's batteries."""
    scenario = checks.site.scenario
    sorties = [_Sorties(checks, task, entry) for entry in checks.entries(task)]
    if scenario.sortie is None or scenario.docks or not sorties or any(each.model.dims == 2 for each in sorties):
        return
    ends = shapely.get_coordinates(shapely.multipoints(checks.lanes(task).ends.reshape(-1, 2)).convex_hull)
    needed, x, y = max((min(_round_trip(*each.ways(at)) for each in sorties), *at.tolist()) for at in ends)
    if needed >= (usable := _usable(sorties, scenario.sortie.flight_time_s)):
        yield (
            f"{path}.{key_of(area_in(task))} has a lane at [{x:.0f}, {y:.0f}] that no battery reaches: the way there "
            f"and back takes {needed:.0f} s, and sortie.flight_time_s less control.battery_reserve lasts "
            f"{usable:.0f} s; start nearer, or fly lower or faster"
        )


def _usable(sorties: list[_Sorties], battery: float) -> float:
    """Return the time of flight until the reserve, s, with a battery on which a drone can hover so long."""
    return battery * float(np.mean([each.usable for each in sorties]))


def _round_trip(outward: float, homeward: float) -> float:
    """Return the time for which a drone spends or keeps charge outside its lanes, s."""
    return outward + with_allowance(homeward)


class _Sorties:
    """The times of the robots of one entry of the world file. They fly for the share `usable` of a hover's time."""

    def __init__(self, checks: SurveyChecks, task: StoredTask, entry: Robot) -> None:
        scenario, terrain, area = checks.site.scenario, checks.site.terrain, area_in(task)
        self.model = model_of(scenario, entry.vehicle)
        limit, cruise, start = pace_of(scenario, entry), cruise_altitude(scenario, entry), start_of(entry)
        self._times = FlightTimes(self.model, limit, takeoff_height(scenario, self.model, cruise), terrain)
        self.limit = limit  # m/s
        self._period = 1.0 / scenario.control.rate_hz
        self._speed = min(area.speed_cm_s / 100.0 or limit, limit)
        self._pad = None if start.is_empty else (start.centroid.x, start.centroid.y, cruise)
        self._height = area.altitude_cm / 100.0 or cruise
        self._terrain = terrain if area.follows_terrain else None
        sortie = scenario.sortie or Sortie()
        drag = self._drag = Drag.of(sortie.airspeed_m_s, complex(*sortie.wind_m_s))
        speeds = [drag.speed(way, self._speed) for way in _COURSES]
        loads = [drag.load(speed * way) for speed, way in zip(speeds, _COURSES, strict=True)]
        load = float(np.average(loads, weights=np.reciprocal(speeds)))
        self.usable = (1.0 - (scenario.control.battery_reserve or 0.0)) / load

    def work(self, lanes: Lanes) -> float:
        """Return the time in which one robot would finish all lanes, s."""
        sampled = lanes.ends[:: math.ceil(lanes.count / _LANES)]
        steps = [pair for a, b in sampled for pair in pairwise(map(self._above, np.linspace(a, b, _STEPS + 1)))]
        time = sum(self._step_time(a, b) + self._step_time(b, a) for a, b in steps) / 2.0  # lanes alternate
        pace = time / max(sum(math.dist(a[:2], b[:2]) for a, b in steps), 1e-9)  # s/m
        return lanes.length * pace + lanes.count * _turn_s(self.model, self._period, lanes.swath, self._speed)

    def _step_time(self, start: Vector, end: Vector) -> float:
        way = complex(end[0] - start[0], end[1] - start[1])
        return self._times.over_slope(abs(way), end[2] - start[2], self._drag.speed(way, self._speed))

    def ways(self, place: Array) -> tuple[float, float]:
        """Return the times to a point of the lanes, (2,) m, and back; s."""
        there, times = self._above(place), self._times
        pad = self._pad or there
        distance = math.dist(pad[:2], there[:2])
        if self.model.dims == 2:
            return distance / times.speed, 0.0
        way = complex(there[0] - pad[0], there[1] - pad[1])
        out, back = self._drag.speed(way, times.speed), self._drag.speed(-way, times.speed)
        return times.outward(pad, there, distance, out), times.homeward(there, pad, distance, back, self._speed)

    def _above(self, place: Array) -> Vector:
        x, y = place.tolist()
        return x, y, ground_at(self._terrain, x, y) + self._height


def _turn_s(model: VehicleModel, period: float, swath: float, speed: float) -> float:
    """Return how much longer a turn takes than the straight way to the next lane."""
    if model.dims == 2 or model.braking == math.inf:
        return math.pi / model.yaw_rate
    turns = Turns(model, period, lambda *_: True)
    return 2.0 * turns.duration(turns.radius(swath, speed)) + model.stopping(speed) / speed
