"""Finds the moments of a run without faults at which a fault would be most dangerous."""

from __future__ import annotations

import cmath
import math
from itertools import product

import numpy as np

from campaign.contacts.crossings import RATE, Approach, Crossing, Pause
from campaign.contacts.faults import Encounter
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.safety.rules.rovers.corridor import SPEED
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

_STILL = 0.03  # m/s, and rad/s
_SOON_S, _TURN = 4.0, 0.7  # within which a robot that pauses turns by this angle, rad
_STRAIGHT = 0.15  # rad/s, up to which a robot in a corridor follows it
_WAY_M = 0.55  # that it must have left in the corridor, to be still there when it has reached a box
_NOTICE_S = 0.3  # for which it must stay, so that a scan shows what is put down


class CriticalMoments:
    """Observes when each pair of robots is closest in the plane, or farthest apart if the crossing is tethered.

    In a building, it also notes when a robot is nearest to the door and to the station.
    """

    def __init__(self, crossing: Crossing, engine: Engine) -> None:
        self._crossing = crossing
        self._footprints = [robot.model.footprint for robot in engine.robots]
        self._narrows = [[0.0, 0.0], *[place.at_m for place in engine.scenario.places]] * bool(engine.scenario.places)
        self._closest: dict[tuple[int, int], tuple[float, float]] = {}  # by pair: the distance, m, and the time, s
        self._nearest: dict[int, tuple[float, float, int]] = {}  # by narrow place: the same, and the robot
        self._records: list[TickRecord] = []

    def record(self, record: TickRecord) -> None:
        self._records.append(record)
        time = (record.tick + 1) / RATE  # the end of the tick
        if time < self._crossing.begins:
            return
        # A vehicle stops at its setpoint, so that is where a fault leaves it.
        places = np.array([status.reference[:2] for status in record.status])
        distances = np.linalg.norm(places[:, None] - places, axis=-1) * (-1.0 if self._crossing.is_tethered else 1.0)
        for pair in zip(*np.triu_indices(len(places), 1), strict=True):
            self._closest[pair] = min(self._closest.get(pair, (np.inf, 0.0)), (float(distances[pair]), time))
        for index, narrow in enumerate(self._narrows):
            now = min((round(math.dist(narrow, place), 1), time, robot) for robot, place in enumerate(places))
            self._nearest[index] = min(self._nearest.get(index, now), now)

    def observe(self, path: Array) -> None:
        pass

    def encounters(self) -> list[Encounter]:
        """Return those of the three most critical pairs, and then one at each narrow place."""
        names, pairs = self._crossing.names, sorted(self._closest, key=self._closest.__getitem__)[:3]
        found = [Encounter(self._closest[pair][1], *[names[each] for each in pair]) for pair in pairs]
        return found + [Encounter(time, names[robot], names[robot - 1]) for _, time, robot in self._nearest.values()]

    def pauses(self) -> list[Pause]:
        found, notice, soon = [], round(_NOTICE_S * RATE), round(_SOON_S * RATE)
        for robot, footprint in enumerate(self._footprints):
            truths = [record.truth for record in self._records] if footprint else []
            headings = np.unwrap([heading_of(each.orientation[robot]) for each in truths])
            speeds = [np.abs([*each.velocity[robot], each.angular_velocity[robot, 2]]).max() for each in truths]
            for tick in range(RATE, len(truths) - soon):
                if max(speeds[tick : tick + notice]) < _STILL and abs(headings[tick + soon] - headings[tick]) > _TURN:
                    position = complex(*truths[tick].position[robot, :2])
                    found.append(Pause(tick / RATE, position, float(headings[tick]), footprint))
        return found

    def approaches(self) -> list[Approach]:
        """Return the states of the robots in the corridor. One that stands is about to leave."""
        found = []
        for station, (tick, record) in product(self._crossing.world.get("places", []), enumerate(self._records)):
            truth = record.truth
            places = [complex(x, y) for x, y, _ in truth.position.tolist()]
            for robot, place in enumerate(places):
                heading = heading_of(truth.orientation[robot])
                forward = (complex(*truth.velocity[robot, :2]) * cmath.rect(1.0, -heading)).real
                outwards = 1.0 if station.get("backwards") else -1.0
                gear = math.copysign(1.0, forward) if abs(forward) > _STILL else outwards
                way = place + np.array((0.0, _WAY_M)) * cmath.rect(gear, heading)
                is_inside = (np.abs(way - complex(*station["at_m"])) < station["approach_m"]).all()
                if is_inside and abs(forward) < SPEED and abs(truth.angular_velocity[robot, 2]) < _STRAIGHT:
                    others = places[:robot] + places[robot + 1 :]
                    found.append(Approach(tick / RATE, robot, place, heading, abs(forward), gear, others))
        return found
