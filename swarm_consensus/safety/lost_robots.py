"""Which other robots are lost, and for how long each may have moved after its last state."""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import TYPE_CHECKING, Final

from librt.vecs import vec
from mypy_extensions import i64

from swarm_consensus.safety.advertisements import Advertisements
from swarm_consensus.safety.config import Peer, SafetyConfig, start_tolerance
from swarm_consensus.safety.known_places import FOR_EVER, ROWS, KnownPlaces
from swarm_consensus.safety.liveness import Liveness
from swarm_consensus.safety.vehicle import LIFT
from swarm_consensus.utilities.arrays import Vector

if TYPE_CHECKING:
    from swarm_consensus.safety.settings.terrain import Terrain

_NOISE: Final = 0.05  # m


class LostRobots:
    """`PeerTable` keeps the first four attributes up to date.

    Attributes
    ----------
    absent
        The robots without a state whose position is assumed, each with that position, m.
    departed
        The robots that have left or are away, each with a tick by which it had stopped.
    accounted
        The robots that need no state, because they are in their territories, off the site, or left to scanners.
    floors
        By robot index, the tick before which states are obsolete, because the robot was taken elsewhere.
    computers
        The members without a body. They need no state, and the position in their frames is ignored.
    doubted
        A lost robot that may have moved on the grants of one that has restarted; set by `travel_ticks`.
    """

    def __init__(
        self, config: SafetyConfig, places: KnownPlaces, liveness: Liveness, advertisements: Advertisements
    ) -> None:
        self._config = config
        self.terrain: Terrain | None = config.terrain
        self._places = places
        self._liveness = liveness
        self._lease = liveness.lease
        self._advertisements = advertisements
        self._max_age: i64 = config.max_age
        self._lost_after: i64 = config.lost_after
        self.absent: dict[int, tuple[float, float, float]] = {}
        self.departed: dict[int, int] = {}
        self.accounted: set[int] = set()
        self.floors: vec[i64] = vec[i64]([0] * ROWS)
        self.computers: tuple[int, ...] = config.computers
        for robot in self.computers:
            self.floors[robot] = FOR_EVER
        self.doubted: int | None = None
        self.is_sensed: Callable[[int], bool] = lambda robot: False  # a rule avoids that robot wherever it is

    def find(self, tick: i64) -> list[int]:
        """Return the robots that are gone, or have been silent for too long."""
        oldest, boot = tick - self._lost_after, self._liveness.boot
        silent, last = [], self._lease.last
        may_be_gone = len(self.absent) + len(self.departed) + len(self.accounted) > 0
        for robot in range(self._places.count):
            if max(last[robot], boot) < oldest or (may_be_gone and self._is_gone(int(robot))):
                silent.append(int(robot))
        return silent

    def _is_gone(self, robot: int) -> bool:
        return robot in self.absent or robot in self.departed or self.is_covered(robot)

    def is_covered(self, robot: int) -> bool:
        """Return whether a territory or an operator's word stands in for a robot's state."""
        return self._places.ticks[robot] < 0 and robot in self.accounted

    def is_grounded(self, robot: int) -> bool:
        """Return whether the known place of a robot is the column of a drone that is on the ground or lands."""
        places = self._places
        setpoint = (places.x[robot], places.y[robot], places.z[robot])
        return is_grounded(self._config.roster[robot], setpoint, places.w[robot], self.terrain)

    def travel_ticks(self, robot: int, tick: i64) -> int:
        """Return for how many ticks a lost robot may have moved after its last state; FOR_EVER if it may move now.

        Its lease ends `lost_after` after its last sign of life. It stops sooner if a robot to which it maintains a link
        has not heard it. A robot that must not move itself does without the confirmation of a quorum.
        """
        config, places, peer = self._config, self._places, self._config.roster[robot]
        state, last, departed = places.ticks[robot], self._lease.last[robot], self.departed.get(robot)
        if departed is None and self._liveness.quorate(int(tick)) and not self._has_stopped(robot, tick):
            return FOR_EVER
        if robot in self.absent:  # it may have started off its position by its tracking error bound, and turned
            if departed is None and last >= 0:  # other robots have received it, and will relay its state
                return FOR_EVER
            off = peer.reach + start_tolerance(peer.reach, peer.localisation[0])
            return math.ceil(off / (peer.speed * config.period))
        if state < 0 or (last == state and self.is_grounded(robot)):
            return 0  # there is no state that it could have moved from, or it stays in its column
        if departed is not None:
            return max(departed - int(state), 0)
        links = self._advertisements.links_of(robot, (last - 1) // self._max_age)
        lease = config.linked_travel(robot) if links & self._lease.witnesses(robot, 0) else self._lost_after
        timeout: int = math.ceil(peer.silence * config.rate)  # its vehicle may keep the last command this long
        return int(last - state + lease) + 2 + timeout

    def _has_stopped(self, robot: int, tick: i64) -> bool:
        """Return whether a quorum confirms that a lost robot is stationary, and near its state if there is one."""
        if self._lease.is_located(robot, tick):
            return True
        if not self._lease.is_stationary(robot, tick):
            return False
        if self._places.ticks[robot] < 0:
            return True
        self.doubted = robot
        return False


def is_grounded(peer: Peer, setpoint: Vector, tail: float, terrain: Terrain | None) -> bool:
    """Return whether a setpoint and the altitude of its tail, m, are the column of a drone that is down or lands."""
    rest: float = peer.height if terrain is None else peer.height + terrain.height(setpoint[0], setpoint[1])
    return bool(peer.flies and setpoint[2] <= rest + _NOISE and tail >= rest + LIFT - _NOISE)
