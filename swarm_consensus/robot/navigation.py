"""Where one robot heads for on its way to a place: round walls or over them, and round those who lie dead.

Nobody knows exactly where a robot came to rest that is presumed dead, so the filter keeps a wide berth of it. In the
open others slip past. Between walls it can close the way, and another one has to be found, as past a wall. So the dead
are walls, too, wherever ways lead round them. Where none does they are left out: who stands nearer to one than the
berth may pass it all the same, and the others wait in front of it, where a person sees what holds them up.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from functools import partial
from typing import Final

import numpy as np
import shapely

from swarm_consensus.arrays import Array
from swarm_consensus.motion.behaviour import Aside, Rise, Task, Way, level, straight
from swarm_consensus.motion.deadlock.homotopy import HomotopyAlignment
from swarm_consensus.motion.planning.overflight import NOBODY, Overflight
from swarm_consensus.motion.planning.path_planner import ShortestPaths, guidance_among, guidance_past
from swarm_consensus.motion.safety.obstacles import Prism, convex_pieces, in_the_way
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.known_places import View
from swarm_consensus.robot.neighbours import Neighbours
from swarm_consensus.robot.tick_context import TickContext

GRAIN: Final = 0.05  # m, to which it is rounded where the dead lie: robots of one process then share a map
SLACK: Final = 0.1  # m, beyond the berth, for what is rounded, and since the way along its very edge is a slow one


class PathsAroundFailed:
    """The ways of one robot, in a map that does not change but for the dead.

    Parameters
    ----------
    altitude, ceiling, walls, fence, clearance
        As for `Overflight`.
    closed
        What people closed since, as walls.
    """

    def __init__(
        self,
        altitude: float,
        ceiling: float,
        walls: Sequence[Prism],
        fence: Array,
        clearance: float,
        closed: Sequence[Prism] = (),
    ) -> None:
        self._clearance = clearance
        self._closed = tuple(closed)
        self._among = partial(Overflight, altitude, ceiling, tuple(walls), fence, clearance)
        self._plain = self._among(self._closed)
        self._dead: tuple[tuple[float, ...], ...] = ()  # of each: where it lies, x, y, z, and how wide the berth is, m
        self._past: Overflight | None = None  # with the dead as walls
        self.dead: tuple[Prism, ...] = ()  # these walls

    def mind(self, neighbours: Neighbours, view: View) -> None:
        """Look where those lie who are presumed dead."""
        lost = list(neighbours.lost)
        if not lost and not self._dead:
            return
        berth = (neighbours.separation + view.rho)[lost, None]
        places = np.round(np.hstack((neighbours.positions(lost), berth)) / GRAIN) * GRAIN
        dead = tuple(map(tuple, places.tolist()))
        if dead != self._dead:
            self._dead = dead
            self.dead = tuple(map(self._wall, dead))
            self._past = self._among((*self._closed, *self.dead)) if dead else None

    def _wall(self, dead: tuple[float, ...]) -> Prism:
        """Return what keeps ways as far from a robot as the filter does."""
        x, y, z, berth = dead
        around = shapely.Point(x, y).buffer(berth + SLACK - self._clearance, quad_segs=4)
        return Prism(shapely.get_coordinates(around)[:-1], z + berth - self._clearance)

    def waypoint(self, position: Array, goal: Array, followers: Array = NOBODY) -> Array:
        """Return where to head for, as `Overflight.waypoint`."""
        past = self._past
        ways = past if past is not None and past.leads(position, goal) else self._plain
        return ways.waypoint(position, goal, followers)

    def past_walls(self, position: Array, goal: Array) -> Array:
        """Return the same as if nobody lay dead."""
        return self._plain.waypoint(position, goal)

    def rise(self, position: Array, other: Array) -> float:
        """Return how far to climb to be above walls with another robot, as `Overflight.rise`."""
        return self._plain.rise(position, other)

    def cut_off(self, position: Array, goal: Array) -> bool:
        """Tell whether the dead close all ways between two places, (d,) m, that are clear of them."""
        past = self._past
        if past is None or past.leads(position, goal):
            return False
        return past.leads(position, position) and past.leads(goal, goal) and self._plain.leads(position, goal)


class PathPlanner:
    """Ways of one robot to its goal, to docks and to other robots, for its present task and fence.

    Parameters
    ----------
    config
        The robot's.
    clearance
        Smallest distance at which it passes walls, m.
    """

    def __init__(self, config: AgentConfig, clearance: float) -> None:
        self._config, self.clearance = config, clearance
        self._dims = config.vehicle.dims
        self._goes_alone = self._dims == 2 or not config.blocking  # others need not see it over walls
        self._back: ShortestPaths | None = None

    def take_up(self, task: Task, fence: Array, ceiling: float) -> None:
        """Go on with a task, in a fence (m, 2) m, and below a ceiling, m."""
        config, altitude = self._config, _altitude(self._config, task)
        fence, closed = self._changes(fence)
        self.guidance = self._guidance(task, fence, closed)
        highest = ceiling - config.vehicle.headroom if self._dims == 3 else 0.0
        walled = config.obstacles or not self.guidance.open  # inward corners of a fence are walls, too
        self._among_dead = partial(
            PathsAroundFailed, altitude, highest, config.obstacles, fence, self.clearance, closed
        )
        self._ways = self._among_dead() if walled else None
        self._company = HomotopyAlignment(config.index, self.guidance, config.obstacles, through=not config.blocking)

    def _changes(self, fence: Array) -> tuple[Array, tuple[Prism, ...]]:
        """Return the fence of the map, and what an ordered one closes of it: so that no new map is needed."""
        lasting = self._config.fence
        if not self._config.obstacles or np.array_equal(fence, lasting):  # without walls a new one costs nothing
            return fence, ()
        outside = shapely.Polygon(lasting).difference(shapely.Polygon(fence))
        corners = [shapely.get_coordinates(piece)[:-1] for piece in convex_pieces(outside)]
        return lasting, tuple([Prism(polygon, math.inf) for polygon in corners])

    def _guidance(self, task: Task, fence: Array, closed: Sequence[Prism] = ()) -> ShortestPaths:
        """Prepare the ways round what blocks this robot: for one that flies, what reaches up to its altitude."""
        blocking = in_the_way(self._config.obstacles, _altitude(self._config, task), self.clearance)
        guidance = guidance_among([wall.polygon for wall in blocking], fence, self.clearance)
        guidance = guidance_past(guidance, [wall.polygon for wall in closed])
        if task.goal is not None:
            guidance.prepare(task.goal)
        return guidance

    def look(self, context: TickContext) -> None:
        """Look once a second where the dead lie: a new map takes a while.

        In the open a robot slips past one, but between several it can get caught.
        """
        self._company.held_back.update(
            [limit.robot for limit in context.active if limit.kind == "link" and limit.robot is not None]
        )
        if context.tick % self._config.rate:
            return
        if self._ways is None and len(context.neighbours.lost) > 1 and len(self._config.fence):
            self._ways = self._among_dead()
        if self._ways is not None:
            self._ways.mind(context.neighbours, context.view)

    @property
    def dead(self) -> tuple[Prism, ...]:
        """The dead as walls, where ways lead round walls."""
        return () if self._ways is None else self._ways.dead

    @property
    def rise(self) -> Rise:
        """How far to climb to be above walls with another robot."""
        return level if self._ways is None or self._dims == 2 else self._ways.rise

    def ahead(self, position: Array, goal: Array) -> Array:
        """Return where to head for on the way to any place, (d,) m."""
        return goal if self._ways is None else self._ways.waypoint(position, goal)

    def past_walls(self, position: Array, goal: Array) -> Array:
        """Return the same where only walls count, and not the dead."""
        return goal if self._ways is None else self._ways.past_walls(position, goal)

    def cut_off(self, position: Array, goal: Array) -> bool:
        """Tell whether the dead close all ways between two places, (d,) m."""
        return self._ways is not None and self._ways.cut_off(position, goal)

    def to_goal(self, neighbours: Neighbours, goal: Array | None) -> Way | None:
        """Return what says where to head for on the way to the goal; None where there is none, or no wall."""
        if goal is None or self._ways is None:
            return None
        if self._goes_alone:
            return self._ways.waypoint
        return partial(self._ways.waypoint, followers=neighbours.positions(neighbours.held))

    def back_inside(self, aim: Array) -> Way:
        """Return what says where to head for on the way to a place in an ordered fence, (3,) m, from outside of it."""
        if self._back is None:
            self._back = self._guidance(Task("go_to", goal=aim), self._config.fence)
        return self._back.waypoint

    def beside(self, context: TickContext) -> Aside:
        """Return what leads past walls on the side on which those go whom the robot is linked to."""
        return straight if context.neighbours.link_state.network is None else partial(self.in_company, context)

    def in_company(self, context: TickContext, ahead: Array, goal: Array) -> Array:
        """Return where to head for so: on the way to a goal, (d,) m, where it would head alone."""
        network = context.neighbours.link_state.network
        followed = None if network is None else self._company.followed(context.reference, network, goal)
        if followed is None or followed not in context.neighbours.held:
            return ahead
        aim = ahead.copy()  # at its altitude: the way may lead over a wall
        aim[:2] = context.neighbours.positions([followed])[0, :2]
        # a link that reaches through walls is no way
        return aim if self._config.blocking else self.guidance.waypoint(context.reference, aim)


def _altitude(config: AgentConfig, task: Task) -> float:
    """Return the altitude at which ways are looked for, m: the goal's or its own, unless others come on the ground."""
    if config.vehicle.dims == 2 or (task.grounded and config.blocking):
        return 0.0
    return task.altitude if task.goal is None else float(task.goal[2])
