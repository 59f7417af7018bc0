"""A user's system that steers every robot into the others, or away from them and into the walls."""

from __future__ import annotations

import numpy as np

from swarm_consensus import PreferredVelocity, System
from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.robot.plugins.component import Override, SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext


class Ramming(System):
    """`target` is ``nearest``, ``centre`` or ``away``."""

    def __init__(self, target: str, from_s: float, until_s: float) -> None:
        self.target = target
        self.from_s = from_s
        self.until_s = until_s

    def component(self, robot: RobotContext) -> SystemComponent:
        return _Rammer(self, robot.config.rate)


class _Rammer(SystemComponent):
    def __init__(self, system: Ramming, rate: int) -> None:
        self._system = system
        self._rate = rate

    def prefer(self, situation: Situation) -> Override | None:
        system = self._system
        if not len(situation.others) or not system.from_s <= situation.tick / self._rate < system.until_s:
            return None
        away = situation.offset.mean(axis=0)
        nearest = -situation.offset[situation.distance.argmin()]
        direction = {"nearest": nearest, "centre": -away, "away": away}[system.target]
        velocity = situation.speed * direction / max(np.linalg.norm(direction), 1e-9)
        return Override(PreferredVelocity(velocity, arrived=False, keeps_course=True), yields=False)
