"""One robot's links among walls that block or attenuate the radio.

The walls within c of a link decide how long it may be. Either it certainly stays short enough for all that can come
within c during the period, or the line-of-sight constraints let no further wall come that near.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, Final

import numpy as np

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.links import keep_linked
from swarm_consensus.safety.sight import Sight

_SPARE_S: Final = 0.2  # s of both robots' travel by which a link stays short of its length, to keep its certificate


class Attenuation:
    """The length of one robot's links through walls. Ranges are those of the radio, between two vehicles, m."""

    def __init__(self, config: SafetyConfig, peers: Any) -> None:  # a `PeerTable`, which imports this module
        self._config = config
        self._peers = peers
        self.speed = config.roster[config.index].speed
        self.step = self.speed * config.period  # m

    def is_within(self, robot: int, radio_range: float) -> bool:
        """Return whether the link to a robot certainly stays within a range during this period."""
        places = self._peers.places
        return bool(places.far[robot] + places.rho_running[robot] + self.step <= self._length(robot, radio_range))

    def keep(self, into: Constraints, robot: int, ranges: Sequence[float], limit: Limit) -> bool:
        """Keep a link within the least of the falling `ranges` that it may be within; return whether it needs sight."""
        config, places, rho = self._config, self._peers.places, self._peers.places.rho_running[robot]
        shortest, spare = places.distance[robot] - rho - self.step, _SPARE_S * (self.speed + config.roster[robot].speed)
        lengths = [length for each in ranges if each and (length := self._length(robot, each)) >= shortest]
        if lengths:
            keep_linked(into, places.span(robot), lengths[-1] - spare, rho, self.step, config.gain, limit)
        return bool(ranges) and not self.is_within(robot, ranges[-1])

    def _length(self, robot: int, radio_range: float) -> float:
        """Return the distance between the setpoints that keeps the vehicles within a range, m."""
        return float(self._peers.margins.max_length[robot] - self._config.radio_range + radio_range)


class MappedSight(Sight):
    """The constraints of one robot's links for the walls of the world file."""

    def __init__(self, config: SafetyConfig, peers: Any) -> None:
        super().__init__(config.blocking)
        self._config = config
        self._peers = peers
        self._through = Attenuation(config, peers)

    def keep(self, into: Constraints, gain: float, labels: Sequence[Limit]) -> None:
        """Add the constraints of all maintained links. `labels` is by robot index."""
        config, through, robots = self._config, self._through, list(self._peers.links.maintained)
        dims = config.vehicle.dims
        if config.wall_ranges:
            near = zip(robots, self._ranges(robots, through.step), strict=True)
            robots = [robot for robot, ranges in near if through.keep(into, robot, ranges, labels[robot])]
        own, others, rho, margin, tails = self._links(robots, 0.0)
        if seen := self.limits(own, others, rho, margin, through.speed, config.period, gain, dims, tails):
            seen[0].add_to(into, [labels[robots[link]] for link in seen[1].tolist()])

    def hidden(self, extra: float) -> list[int]:
        """Return the running robots in range that walls may leave no link to, with a margin larger by `extra`, m."""
        places, radio_range = self._peers.places, self._config.radio_range
        in_range = [robot for robot in range(places.count) if places.distance[robot] <= radio_range]
        robots = [robot for robot in in_range if robot not in self._peers.lost]
        near = zip(robots, self._ranges(robots, extra), strict=True)
        return [robot for robot, ranges in near if ranges and not self._through.is_within(robot, ranges[-1])]

    def _ranges(self, robots: list[int], extra: float) -> list[Sequence[float]]:
        """Return the ranges through 1, 2, ... of the pieces that may be near each link, m; the last may be 0."""
        counts = self.in_way(*self._links(robots, extra)).tolist()
        return [(*self._config.wall_ranges, 0.0)[:count] for count in counts]

    def _links(self, robots: list[int], extra: float) -> tuple[Any, Any, Any, Any, Any]:
        """Return the arguments of `in_way`."""
        places, (setpoint, tail) = self._peers.places, self._peers.here.points
        rho = np.array([places.rho_running[robot] for robot in robots])
        margin = self._peers.margins.sight[robots] + extra
        return setpoint, places.points(robots), rho, margin, (tail, places.tails()[robots]) if places.trailing else None
