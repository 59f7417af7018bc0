"""One robot that heads for a wall, while a test falsifies its odometry or delays its commands."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

import numpy as np

from swarm_consensus.robot.messages import Status, TickInput
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scenario.reading.loading import parse

RATE = 20
DRONES = ("multirotor", "crazyflie", "copter_450", "px4_quad")


def box(west: float, south: float, east: float, north: float) -> dict[str, Any]:
    return {"polygon_m": [[west, south], [east, south], [east, north], [west, north]], "height_m": 20}


def towards_wall(like: str, far: float, vehicle: Any = None, sensors: Any = None, **sections: Any) -> dict[str, Any]:
    """Return a world whose robot starts at the origin, with its goal just before a wall that is `far` m to the east."""
    flies = like in DRONES
    return {
        "file_version": 1,
        "name": "wall",
        "duration_s": 600,
        "bounds_m": [[-16, -16], [far + 16, 16]],
        "altitude_m": [0.4, 9],
        "radio": {"range_m": 60},
        "obstacles": [box(far, -16, far + 1, 16)],
        "vehicles": {"mine": {"kind": "multirotor" if flies else "rover", "like": like} | (vehicle or {})},
        "robots": [{"name": "a", "vehicle": "mine", "position_m": [0, 0, 4][: 2 + flies], "sensors": sensors or {}}],
        "mission": {"behaviour": "go_to", "goal_m": [far - 0.3, 0]},
    } | sections


class FaultRig:
    def __init__(self, world: dict[str, Any], seed: int = 0, physics: str = "kinematic") -> None:
        scenario = parse(json.dumps(world), "wall")
        self.engine = make_engine(Options(world=scenario, seed=seed, physics=physics), scenario)
        self._loop = TickLoop(self.engine)
        self._step, self.engine.world.step = self.engine.world.step, self._delayed
        self.change: Callable[[TickInput], None] = lambda _: None  # edits a tick's input
        self.delay: Callable[[float], float] = lambda _: 0.0  # s, of the commands, by time
        self.commands: list[np.ndarray] = []  # forward, left, up and yaw rate, as sent
        self.statuses: list[Status] = []
        self.replaced = 0  # ticks in which the robot has not used the twist

    @property
    def agent(self) -> Any:
        return self._loop.agents[0]

    @property
    def place(self) -> np.ndarray:
        """The true position, (3,) m."""
        return self.engine.world.truth().position[0]

    def _delayed(self, commands: np.ndarray) -> np.ndarray:
        self.commands.append(commands[0].copy())
        return self._step(self.commands[max(self.engine.tick - round(self.delay(self.engine.time) * RATE), 0)][None])

    def run(self, seconds: float, until: Callable[[Status], bool] = lambda _: False) -> bool:
        """Run for some time, or until the status meets a condition; return whether it does."""
        for _ in range(round(seconds * RATE)):
            (given,) = self._loop.begin()
            self.change(given)
            output = self.agent.tick(given)
            self.replaced += self.agent.sensed is not given.odometry
            self.statuses.append(output.status)
            self._loop.finish([output])
            if until(output.status):
                return True
        return False
