"""Runs a policy on a robot, as a behaviour. This needs neither PettingZoo nor Gymnasium."""

from __future__ import annotations

from collections.abc import Callable
from numbers import Integral
from typing import Any, NamedTuple, TypeAlias

import numpy as np
from numpy.typing import ArrayLike, NDArray

from swarm_consensus.errors import InputError
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity
from swarm_consensus.run.rl.observation import OWN, PER_NEIGHBOUR, ObservationBuilder, velocity_of
from swarm_consensus.run.rl.ranges import NO_SCANNER, SectorRanges
from swarm_consensus.utilities.arrays import Vector

Observation: TypeAlias = NDArray[np.float32]
Policy: TypeAlias = Callable[[Observation], ArrayLike]
NEIGHBOURS, RAYS = 4, 8  # defaults
_MOST = 360  # of each


class _Unpacked(NamedTuple):
    position: Observation  # (3,) m, of the robot's setpoint
    velocity: Observation  # (3,) m/s, of the setpoint
    goal: Observation  # (3,) m, from the setpoint to the goal; 0 without one
    has_goal: Observation  # 1 or 0
    known: Observation  # (k,) 1, or 0 for an unused entry, whose other numbers are 0 too
    offsets: Observation  # (k, 3) m, from the setpoint to the neighbour's last received position
    velocities: Observation  # (k, 3) m/s, in the last frame that came directly from the neighbour
    ages: Observation  # (k,) s, of the position
    linked: Observation  # (k,) 1 if the robot maintains a link to the neighbour
    walls: Observation  # (r,) m, to an obstacle or the geofence on the map, at most 5; counter-clockwise from east


class ObservationParts(_Unpacked):
    """Views of an observation, or of a batch of them, with k neighbours and r rays. Vectors are east, north, up.

    The observation holds the first four fields, then the next five for each neighbour, nearest first, then `walls`
    and `beams`. The last is an attribute only, and not an item of the tuple.

    `beams` has the nearest lidar return in equal sectors, counter-clockwise from one that is centred on east: m from
    the scanner, in its last scan. Preceding scans fill the wedge that an all-round scanner misses while the robot
    turns. Without a return it is the scanner's range, and at most 5. It is 0, as for a contact, if the scan is stale,
    or if over 0.05 rad of adjacent beams in the sector are invalid or outside the field of view.
    """

    beams: Observation = np.zeros(0, dtype=np.float32)


def split(observation: Observation, neighbours: int = NEIGHBOURS, beams: int = 0) -> ObservationParts:
    """Return the named parts of an observation, or of a batch with observations along its last axis."""
    end, last = OWN + PER_NEIGHBOUR * neighbours, observation.shape[-1] - beams
    if not end <= last <= observation.shape[-1]:
        raise InputError([f"{observation.shape[-1]} numbers cannot hold {neighbours} neighbours and {beams} beams"])
    others = observation[..., OWN:end].reshape(*observation.shape[:-1], neighbours, PER_NEIGHBOUR)
    parts = ObservationParts(
        observation[..., 0:3],
        observation[..., 3:6],
        observation[..., 6:9],
        observation[..., 9],
        others[..., 0],
        others[..., 1:4],
        others[..., 4:7],
        others[..., 7],
        others[..., 8],
        observation[..., end:last],
    )
    parts.beams = observation[..., last:]
    return parts


def observation_size(neighbours: int, rays: int, beams: int = 0) -> int:
    """Return the length of an observation, or raise `InputError` if a count is invalid."""
    problems = [
        f"{name} is {count!r}, must be a whole number from 0 to {_MOST}"
        for name, count in (("neighbours", neighbours), ("rays", rays), ("beams", beams))
        if not isinstance(count, Integral) or not 0 <= count <= _MOST
    ]
    if problems:
        raise InputError(problems)
    return int(OWN + PER_NEIGHBOUR * neighbours + rays + beams)


class PolicyBehaviour:
    """What the behaviours of the robot and of the environment share: no manoeuvre is added to the action."""

    lazy = True  # it gets a `LazySituation`, which leads to the neighbour table
    yields = False

    def __init__(self, briefing: Briefing, neighbours: int, rays: int, beams: int = 0) -> None:
        if beams and not briefing.scanners and briefing.index != briefing.task.base:
            raise InputError([f"beams is {beams}, but this robot {NO_SCANNER}"])
        self.dims = briefing.dims
        self._period = briefing.period
        self._ranges = SectorRanges(briefing, int(beams))
        self._mapped = ObservationBuilder(briefing, int(neighbours), int(rays)).observe
        self.observe = self._with_ranges if beams else self._mapped

    def _with_ranges(self, situation: Any) -> Any:
        ranges = self._ranges.at(situation.tick * self._period)
        return np.concatenate((self._mapped(situation), ranges), dtype=np.float32)

    def _preferred(self, velocity: Vector) -> PreferredVelocity:
        return PreferredVelocity(np.array(velocity[: self.dims]), arrived=False, keeps_course=True)


def as_behaviour(
    policy: Policy, *, neighbours: int = NEIGHBOURS, rays: int = RAYS, beams: int = 0
) -> type[PolicyBehaviour]:
    """Return a behaviour that runs a policy of `parallel_env` on a robot, behind the safety filter.

    Parameters
    ----------
    policy
        Maps an observation to an action. It is not called while the robot is held. If it raises an exception or
        returns anything but three finite numbers, the robot stops and reports that.
    neighbours, rays, beams
        As given to `parallel_env`.

    Examples
    --------
    With this line in ``mine.py``, a world file selects ``mission: {behaviour: "mine:Learned"}``:

    >>> Learned = as_behaviour(lambda observation: split(observation).goal)
    """
    if not callable(policy):
        raise InputError([f"policy is {policy!r}, must be a function from an observation to an action"])
    observation_size(neighbours, rays, beams)

    class Learned(PolicyBehaviour):
        def __init__(self, briefing: Briefing) -> None:
            super().__init__(briefing, neighbours, rays, beams)

        def __call__(self, situation: Any) -> PreferredVelocity:
            return self._preferred(velocity_of(policy(self.observe(situation)), situation.speed, self.dims))

    return Learned
