"""What our own laws see of a tick: a `Situation`, of which each part is made when somebody asks for it.

Most laws look at a few things, and arrays of all others take long to make. Laws and systems of users get the whole.
"""

from __future__ import annotations

from typing import Any

import numpy as np
from msgspec import Raw
from mypy_extensions import mypyc_attr
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, Vector
from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.robot.navigation import PathPlanner
from swarm_consensus.robot.tick_context import TickContext


@mypyc_attr(free_list_len=1)
class LazySituation:
    """All that a `Situation` has, by the same names.

    Parameters
    ----------
    context
        The tick.
    planner
        The robot's ways.
    dims
        In which it moves.
    goal, speed, count, base
        As in a `Situation`.
    """

    def __init__(
        self,
        context: TickContext,
        planner: PathPlanner,
        dims: int,
        goal: Array | None,
        speed: float,
        count: int,
        base: int | None,
    ) -> None:
        self._context, self._planner, self._dims = context, planner, dims
        self.tick = context.tick
        self.position: Array = context.reference if dims == 3 else context.reference[:2]
        self.goal = goal
        self.speed = speed
        self.count = count
        self.base = base
        self._waypoint: Any = None
        self._is_led = False  # whether that was asked for
        self._offset: Array | None = None
        self._distance: Array | None = None
        self._separation: Array | None = None

    @property
    def velocity(self) -> Array:
        """(d,) m/s, of the own reference in the period before."""
        return self._context.velocity[: self._dims]

    @property
    def waypoint(self) -> Any:
        """The way to the mission's goal, or None."""
        if not self._is_led:
            self._is_led = True
            self._waypoint = self._planner.to_goal(self._context.neighbours, self.goal)
        return self._waypoint

    @property
    def others(self) -> NDArray[np.intp]:
        """Roster indexes of the living others, (k,)."""
        return self._context.neighbours.living

    @property
    def offset(self) -> Array:
        """Own reference minus the last known one of each of them, (k, d) m."""
        if self._offset is None:
            self._offset = self._context.neighbours.offsets(self._dims)
        return self._offset

    @property
    def distance(self) -> Array:
        """To each of them, (k,) m."""
        if self._distance is None:
            self._distance = self._context.neighbours.distances()
        return self._distance

    @property
    def separation(self) -> Array:
        """Smallest distance allowed to each of them, (k,) m."""
        if self._separation is None:
            self._separation = self._context.neighbours.separations()
        return self._separation

    @property
    def other_velocity(self) -> Array:
        """Of each other's reference when it was last heard itself, (k, d) m/s."""
        return self._context.neighbours.velocities(self._dims)

    @property
    def linked(self) -> NDArray[np.bool_]:
        """Those whose link this robot holds, (k,)."""
        return self._context.neighbours.linked()

    @property
    def pushing(self) -> NDArray[np.bool_]:
        """Those that say they are far from their goal and not let through, (k,)."""
        return self._context.neighbours.pushing()

    @property
    def notes(self) -> tuple[tuple[int, Raw], ...]:
        """What laws of this name said since the last tick."""
        return self._context.notes

    @property
    def dead(self) -> Any:
        """What keeps ways clear of those who lie dead, where walls are."""
        return self._planner.dead

    @property
    def beside(self) -> Any:
        """What leads past walls on the side on which linked robots go."""
        return self._planner.beside(self._context)

    @property
    def charge(self) -> float | None:
        """Share of the battery's capacity that is left."""
        return self._context.charge

    @property
    def readings(self) -> tuple[float, ...]:
        """Of the robot's sensors."""
        return self._context.readings

    @property
    def moving(self) -> NDArray[np.bool_]:
        """Tell which of the others move, (k,): all but the base."""
        return np.asarray(self.others != (-1 if self.base is None else self.base))

    @property
    def widest(self) -> float:
        """Return the largest of the smallest distances allowed, m; 0 where there are no others."""
        return self._context.neighbours.widest

    def towards(self, goal: Array) -> Array:
        """Return where to head for, round the walls if the goal is the mission's, shape (d,), m."""
        way = self.waypoint
        return goal if way is None else self._planner.in_company(self._context, way(self.position, goal), goal)

    def repulsion(self, width: float, speed: float) -> Vector:
        """Return how all others together push it away, m/s."""
        return self._context.neighbours.repulsion(width, speed, self._dims == 3)

    def whole(self) -> Situation:
        """Return all of it at once."""
        return Situation(
            tick=self.tick,
            position=self.position,
            velocity=self.velocity,
            goal=self.goal,
            waypoint=self.waypoint,
            others=self.others,
            offset=self.offset,
            distance=self.distance,
            separation=self.separation,
            other_velocity=self.other_velocity,
            linked=self.linked,
            pushing=self.pushing,
            speed=self.speed,
            count=self.count,
            notes=self.notes,
            dead=self.dead,
            beside=self.beside,
            charge=self.charge,
            readings=self.readings,
            base=self.base,
        )


def whole(situation: Situation) -> Situation:
    """Return what a law or a system of a user sees."""
    seen: Any = situation
    return seen.whole() if isinstance(seen, LazySituation) else situation
