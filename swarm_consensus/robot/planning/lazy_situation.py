"""A `Situation` whose arrays are built on first use.

Most behaviours read only a few of them, and arrays over all robots are expensive. Shipped behaviours get this class;
users' behaviours and systems get a complete `Situation`.
"""

from __future__ import annotations

from typing import Any

import numpy as np
from msgspec import Raw
from msgspec.structs import replace
from mypy_extensions import mypyc_attr
from numpy.typing import NDArray

from swarm_consensus.motion.behaviour import MeasuredPose, Situation, straight
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tracking.following import VehiclePose, heading_of
from swarm_consensus.utilities.arrays import Array, Vector


@mypyc_attr(free_list_len=1)
class LazySituation:
    """Has the attributes and methods of `Situation`, which documents them."""

    def __init__(
        self,
        context: TickContext,
        planner: PathPlanner,
        config: AgentConfig,
        dims: int,
        goal: Array | None,
        speed: float,
        base: int | None,
    ) -> None:
        self.context = context
        self._planner = planner
        self._config = config
        self._dims = dims
        self.tick = context.tick
        self.position: Array = context.reference if dims == 3 else context.reference[:2]
        self.goal = goal
        self.speed = speed
        self.base = base
        self._waypoint: Any = None
        self._knows_waypoint = False  # whether `_waypoint` is computed, which may give None
        self._offset: Array | None = None
        self._distance: Array | None = None
        self._separation: Array | None = None

    @property
    def velocity(self) -> Array:
        return self.context.velocity[: self._dims]

    @property
    def waypoint(self) -> Any:
        if not self._knows_waypoint:
            self._knows_waypoint = True
            self._waypoint = self._planner.to_goal(self.context.neighbours, self.goal)
        return self._waypoint

    @property
    def others(self) -> NDArray[np.intp]:
        return self.context.neighbours.living

    @property
    def offset(self) -> Array:
        if self._offset is None:
            self._offset = self.context.neighbours.offsets(self._dims)
        return self._offset

    @property
    def distance(self) -> Array:
        if self._distance is None:
            self._distance = self.context.neighbours.distances()
        return self._distance

    @property
    def separation(self) -> Array:
        if self._separation is None:
            self._separation = self.context.neighbours.separations()
        return self._separation

    @property
    def other_velocity(self) -> Array:
        return self.context.neighbours.velocities(self._dims)

    @property
    def linked(self) -> NDArray[np.bool_]:
        return self.context.neighbours.linked()

    @property
    def pushing(self) -> NDArray[np.bool_]:
        return self.context.neighbours.pushing()

    @property
    def notes(self) -> tuple[tuple[int, Raw], ...]:
        return self.context.notes

    @property
    def dead(self) -> Any:
        return self._planner.dead

    @property
    def beside(self) -> Any:
        return self._planner.beside(self.context)

    @property
    def charge(self) -> float | None:
        return self.context.charge

    @property
    def readings(self) -> tuple[float, ...]:
        return self.context.readings

    @property
    def moving(self) -> NDArray[np.bool_]:
        return np.asarray(self.others != (-1 if self.base is None else self.base))

    @property
    def widest(self) -> float:
        return self.context.neighbours.widest_running

    @property
    def standoff(self) -> float:
        return self.context.neighbours.standoff

    @property
    def is_neighbour(self) -> NDArray[np.bool_]:
        return self.context.neighbours.is_neighbour(self.tick)

    @property
    def age(self) -> Array:
        return self.context.neighbours.ages(self.tick)

    @property
    def measured(self) -> MeasuredPose | None:
        odometry, dims = self.context.odometry, self._dims
        if odometry is None:
            return None
        pose = VehiclePose(odometry)
        return MeasuredPose(np.array(pose.position[:dims]), pose.heading, np.array(pose.velocity[:dims]))

    @property
    def count(self) -> int:
        return len(self._config.roster)

    @property
    def index(self) -> int:
        index: int = self._config.index
        return index

    @property
    def period(self) -> float:
        period: float = self._config.period
        return period

    @property
    def time(self) -> float:
        return self.context.law_link.time() or 0.0

    @property
    def heading(self) -> float:
        odometry = self.context.odometry
        return 0.0 if odometry is None else heading_of(odometry.orientation)

    @property
    def other_heading(self) -> Array:
        return self.context.law_link.headings(self.context.neighbours.census.running)

    @property
    def weight(self) -> Array:
        return self.context.neighbours.weights(self.tick)

    @property
    def shared(self) -> dict[str, Array]:
        return self.context.law_link.shared()

    def towards(self, goal: Array) -> Array:
        way = self.waypoint
        return goal if way is None else self._planner.in_company(self.context, way(self.position, goal), goal)

    def repulsion(self, width: float, speed: float) -> Vector:
        return self.context.neighbours.repulsion(width, speed, self._dims == 3)

    def whole(self) -> Situation:
        """Return the complete situation. Its arrays are its own, so that a user's code may change them."""
        neighbours, dims, goal = self.context.neighbours, self._dims, self.goal
        return Situation(
            self.tick,
            self.position.copy(),
            self.velocity,
            None if goal is None else goal.copy(),
            self.waypoint,
            self.others.copy(),
            neighbours.offsets(dims),
            neighbours.distances(),
            neighbours.separations(),
            self.other_velocity,
            self.linked,
            self.pushing,
            self.speed,
            self.count,
            self.notes,
            self.dead,
            self.beside,
            self.charge,
            self.readings,
            self.base,
            self.standoff,
            self.is_neighbour,
            self.age,
            self.measured,
            self.index,
            self.period,
            self.time,
            self.heading,
            self.other_heading,
            self.weight,
            self.shared,
        )


def context_of(situation: Situation) -> TickContext:
    """Return the tick of a situation that the robot itself has made, and not `whole`."""
    seen: Any = situation
    context: TickContext = seen.context
    return context


def whole(situation: Situation) -> Situation:
    """Return a complete `Situation`, whose arrays a user's code may change."""
    seen: Any = situation
    return seen.whole() if isinstance(seen, LazySituation) else situation


def unplanned(situation: Situation) -> Situation:
    """Return a complete `Situation` whose `towards` leads straight to the goal."""
    return replace(whole(situation), waypoint=None, beside=straight)
