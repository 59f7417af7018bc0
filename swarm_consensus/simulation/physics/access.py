"""A program's way into the physics engine of a simulation."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any


@dataclass(frozen=True, slots=True, eq=False)
class PhysicsEngine:
    """The physics engine of one run. `Simulation.reset` starts another one.

    Attributes
    ----------
    client
        PyBullet's ``physicsClientId``. For MuJoCo, an object with the attributes ``model`` and ``data``.
    bodies
        The engine's body of each robot, by the robot's name.
    period
        Length of a physics step, s.
    before_step
        Functions without arguments, which are called before each physics step. Append yours to apply a force, since a
        force lasts for one physics step.
    """

    client: Any
    bodies: Mapping[str, int]
    period: float
    before_step: list[Callable[[], object]] = field(default_factory=list)
