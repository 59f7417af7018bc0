"""Inputs for tests of behaviours: a `Briefing` in a square geofence, and situations inside it."""

from __future__ import annotations

import numpy as np
import shapely

from swarm_consensus.motion.behaviour import Briefing, Situation, Task
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.safety.obstacles import Prism

SQUARE = np.array([[-5.0, -5.0], [5.0, -5.0], [5.0, 5.0], [-5.0, 5.0]])


def brief(task: Task, *, index: int = 0, count: int = 5, dims: int = 2, obstacles: tuple[Prism, ...] = ()) -> Briefing:
    """Return the behaviour configuration of one robot in a 10 m square."""
    guidance = ShortestPaths(shapely.Polygon(), SQUARE, 0.3)
    return Briefing(
        task=task,
        index=index,
        count=count,
        dims=dims,
        period=0.05,
        speed=0.6,
        link=6.0,
        clearance=0.3,
        fence=SQUARE,
        obstacles=obstacles,
        guidance=guidance,
        way=guidance.waypoint,
    )


def seen(position: np.ndarray, places: np.ndarray, *, own: int = 0, tick: int = 0, **changes: object) -> Situation:
    """Return the situation of a robot whose neighbours are at rest at the given positions."""
    count = len(places)
    offset = position - places
    fields: dict[str, object] = {
        "tick": tick,
        "position": position,
        "velocity": np.zeros(len(position)),
        "goal": None,
        "waypoint": None,
        "others": np.array([i for i in range(count + 2) if i != own][:count], dtype=np.intp),
        "offset": offset,
        "distance": np.linalg.norm(offset, axis=1),
        "separation": np.full(count, 0.7),
        "other_velocity": np.zeros_like(offset),
        "linked": np.ones(count, dtype=bool),
        "pushing": np.zeros(count, dtype=bool),
        "speed": 0.6,
        "count": count + 1,
    }
    return Situation(**(fields | changes))  # type: ignore[arg-type]
