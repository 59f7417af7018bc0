"""Deadlock resolution of one robot: the mechanisms, and the order in which they apply.

The safety filter alone can leave robots blocking each other for good. Each mechanism below changes only the preferred
velocity, or stops the robot, so none of them affects safety, and none waits for a reply. In the order of a tick:

1. Yield requests: a robot that a link blocks asks the neighbour to follow it. The arbiter sends and answers them.
2. Time slicing: robots that a line of sight blocks take turns to stop, so that each can count on the other.
3. The right-hand rule turns the preferred velocity aside while the filter blocks it. For a law that may never report
   its arrival, it does so only within a `SidestepBudget`.
4. Making way: a robot that stays blocked sets ``pushing`` in its beacon, and robots that have arrived step aside.

In worlds with walls or routes, the system `right_of_way` plans around other robots before any of these apply.
Elsewhere, `keeping_right` turns a robot aside before it is blocked.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from swarm_consensus.motion.behaviour import PreferredVelocity, Way
from swarm_consensus.motion.deadlock.right_hand_rule import BLOCKED, RightHandRule
from swarm_consensus.motion.deadlock.sidestep_budget import SidestepBudget
from swarm_consensus.motion.deadlock.time_slicing import TimeSlicing
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.guidance.yield_requests import YieldRequests
from swarm_consensus.safety.ledger import Ledger
from swarm_consensus.safety.limits import Limit
from swarm_consensus.utilities.arrays import Vector, dot

_STATIC: Final = frozenset({"obstacle", "scan", "unseen", "fence", "floor", "ceiling"})
# Share of its preferred velocity below which a robot turns further aside from a cylinder. A cylinder is so wide that
# a robot which only slid along it would never get up to speed.
_DEFLECTED: Final = 0.95


class DeadlockResolver:
    """`MotionGuidance` calls `before_filter` and `after_filter` around the safety filter."""

    def __init__(self, config: AgentConfig, path: Way) -> None:
        self.requests = YieldRequests(config, path)
        self._right_hand = RightHandRule(config.index, config.period)
        self._budget = SidestepBudget(config.period)
        longest = max(peer.silence for peer in config.roster)
        self._time_slicing = TimeSlicing(config.index, len(config.roster), config.rate, longest)
        self._revision: int = -1  # of the ledger

    def follow(self, config: AgentConfig, fleet: Ledger) -> None:
        """Divide the time slices among the robots that are running, so that none goes to one that has left."""
        if fleet.revision == self._revision:
            return
        self._revision = fleet.revision
        robots = [robot for robot in range(len(fleet.seats)) if robot == config.index or not fleet.is_gone(robot)]
        longest = max([config.roster[robot].silence for robot in robots])
        self._time_slicing.reschedule(robots.index(config.index), len(robots), longest)

    @property
    def stays_until(self) -> int:
        """The tick until which the robot should announce a stop."""
        return self._time_slicing.until

    @property
    def angle(self) -> float:
        """The angle by which `before_filter` turns a velocity that need not keep its course, rad."""
        return self._right_hand.angle

    def stay(self, tick: int) -> int:
        """Stop for another time slice, for a reason other than a deadlock; return the tick at which it ends."""
        self._time_slicing.stay(tick)
        return self.stays_until

    def before_filter(self, velocity: Vector, keeps_course: bool) -> Vector:
        """Return the velocity to filter instead of the preferred one, m/s."""
        return velocity if keeps_course else self._right_hand.turn(velocity)

    def after_filter(
        self,
        tick: int,
        preferred: PreferredVelocity,
        original: Vector,
        requested: Vector,
        filtered: Vector,
        active: tuple[Limit, ...],
        near_cylinder: bool,
        has_budget: bool = False,
    ) -> bool:
        """Update from the filter's result, and return whether to ask robots that have arrived to make way.

        `original` is the argument of `before_filter`. `requested` is what the filter got, after acceleration limits:
        a robot that only accelerates slowly is not blocked.
        """
        slowed = dot(requested, filtered) < (_DEFLECTED if near_cylinder else BLOCKED) * dot(requested, requested)
        aside = (
            slowed and _can_step_aside(active, preferred.guided) and not (preferred.arrived or preferred.keeps_course)
        )
        if has_budget:
            self._budget.learn(original, filtered, self.angle != 0.0)
            aside = aside and not self._budget.is_spent
        blocked = self._right_hand.learn(original, filtered, aside)
        self._time_slicing.learn(tick, requested, filtered, active)
        return blocked and preferred.pushing

    def after_fixed_course(self, tick: int, requested: Vector, filtered: Vector, active: tuple[Limit, ...]) -> None:
        """Update in a tick in which turning aside is impossible: only zero is allowed, or the motion is vertical."""
        self._time_slicing.learn(tick, requested, filtered, active)


def _can_step_aside(active: Iterable[Limit], guided: bool) -> bool:
    """Turning aside does not help against links or unseen space, nor against walls alone if the path planner leads."""
    kinds = {limit.kind for limit in active if limit.kind not in ("people", "teammates")}
    return not kinds <= {"link", "unseen"} and not (guided and kinds <= _STATIC)
