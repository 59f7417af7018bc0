"""Contacts between robots and pedestrians, and the robot's true speed at the start of each."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.judge import Expectation, Judge, Tell
from swarm_consensus.evaluation.speeds import fastest_speed
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.safety.rules.rovers.body.shape import distances_to
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.pedestrians import Crowd
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array, length

STANDING = 0.05  # m/s; a robot that holds its position on noisy odometry is slower
_LISTED = 3  # contacts named in the verdict
_TOLD = 50  # contacts in the event list


class Touch(NamedTuple):
    """The start of a contact between a robot's bounding sphere and a pedestrian."""

    time: float  # s
    robot: int
    pedestrian: int
    speed: float  # m/s, of the robot's fastest point
    at_fault: bool


class PedestrianJudge(Judge):
    """Counts the contacts for which a running robot is at fault.

    With the section ``people`` these are the contacts above ``contact_speed_m_s``, in any direction. Without it they
    are those in which the robot moves towards the person. Pedestrians do not react, so they also walk into robots.
    """

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        self.touches: list[Touch] = []
        self._crowd, self._tell = Crowd(scenario.pedestrians), tell
        self._names = [robot.name for robot in robots]
        self._radius = np.array([robot.model.radius for robot in robots])
        self._models = [robot.model for robot in robots]
        self._truth: Truth | None = None  # at the start of the period
        self._people, self._most = scenario.people, scenario.expect.pedestrian_contacts or 0
        self._period = 1.0 / scenario.control.rate_hz
        self._alive = np.ones(len(robots), dtype=bool)
        self._start = np.array([robot.rests for robot in robots])  # (n, 3) m, at the start of the period
        self._touching: set[tuple[int, int]] = set()

    def look(self, record: TickRecord) -> None:
        self._alive, self._start = record.alive, record.truth.position
        self._truth = record.truth

    def observe(self, path: Array, time: float) -> None:
        crowd, step, flat = self._crowd, self._period / len(path), path[..., 0] + 1j * path[..., 1]
        times = time - step * np.arange(len(path))[::-1]
        driven = self._radius + np.abs(flat - flat[-1]).max(axis=0)
        walked = crowd.radius + crowd.top_speed * self._period
        near = np.abs(flat[-1, :, None] - crowd.places(time, grace=self._period)) <= driven[:, None] + walked
        touching, found = set(), []
        for robot, person in np.argwhere(near).tolist():
            towards = crowd.places(times, np.array([person]))[:, 0] - flat[:, robot]
            aside = np.maximum(np.abs(towards) - crowd.radius[person], 0.0)
            above = np.maximum(path[:, robot, 2] - crowd.height[person], 0.0)
            touches = np.hypot(aside, above) <= self._radius[robot]
            touches &= self._from_footprint(robot, towards) <= crowd.radius[person]
            if touches[-1]:
                touching.add((robot, person))
            begins = touches & ~np.append((robot, person) in self._touching, touches[:-1]) & self._alive[robot]
            for k in np.flatnonzero(begins).tolist():
                velocity = (path[k, robot] - (path[k - 1] if k else self._start)[robot]) / step
                speed = self._speed(robot, velocity)
                at_fault = self._is_at_fault(speed, velocity, towards[k], aside[k], above[k])
                found.append(Touch(float(times[k]), robot, person, speed, at_fault))
        self._touching = touching
        for touch in sorted(found):
            self.touches.append(touch)
            if len(self.touches) <= _TOLD:
                self._tell(touch.time, self._text(touch))

    def _from_footprint(self, robot: int, offsets: NDArray[np.complex128]) -> Array | float:
        """Return the distance of a point from a rectangular robot in each step, m; 0 for a round robot."""
        footprint, truth = self._models[robot].footprint, self._truth
        if footprint is None or truth is None:
            return 0.0
        turns = truth.angular_velocity[robot, 2] * np.linspace(0.0, self._period, len(offsets) + 1)[1:]
        seen = offsets * np.exp(-1j * (heading_of(truth.orientation[robot]) + turns))
        return distances_to(footprint, seen)

    def _speed(self, robot: int, velocity: Array) -> float:
        """Return the speed of a robot's fastest point, given the velocity of its centre; m/s."""
        model = self._models[robot]
        if model.footprint is None or self._truth is None:
            return float(length(velocity))
        return fastest_speed(model, self._truth, robot, complex(velocity[0], velocity[1]))

    def _is_at_fault(self, speed: float, velocity: Array, towards: complex, aside: float, above: float) -> bool:
        """`towards` leads to the person's axis; their nearest point is `aside` m that way and `above` m lower."""
        if self._people is not None:
            return speed > self._people.contact_speed_m_s
        way = np.array([towards.real, towards.imag, 0.0])
        if above:
            way = way * aside / max(abs(towards), 1e-9) - (0.0, 0.0, above)
        return bool(velocity @ way > STANDING * length(way))

    def _text(self, touch: Touch) -> str:
        return f"{self._names[touch.robot]} touches pedestrian_{touch.pedestrian} at {touch.speed:.2f} m/s"

    def findings(self) -> Iterator[Expectation]:
        faults = [touch for touch in self.touches if touch.at_fault]
        rule = "driving into a person" if self._people is None else f"above {self._people.contact_speed_m_s:g} m/s"
        first = "; ".join(f"{self._text(touch)} at {touch.time:.2f} s" for touch in faults[:_LISTED])
        value = f"{len(faults)} of {len(self.touches)}" if self.touches else "0"
        yield Expectation(
            "pedestrian_contacts", f"at most {self._most} {rule}", value, len(faults) <= self._most, first
        )

    def metrics(self) -> dict[str, Any]:
        return {
            "pedestrian_contacts": len(self.touches),
            "pedestrian_contacts_at_fault": sum(touch.at_fault for touch in self.touches),
            "pedestrian_contact_speed_m_s": max((touch.speed for touch in self.touches), default=None),
        }

    def series(self) -> dict[str, NDArray[Any]]:
        return {"pedestrian_contacts": np.array(self.touches, dtype=float).reshape(-1, len(Touch._fields))}
