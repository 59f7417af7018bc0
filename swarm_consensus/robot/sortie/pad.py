"""Where a robot's sortie began, and the column above that place."""

from __future__ import annotations

import math

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.vehicle import takeoff_altitude


class Pad:
    """`stored` is the body's centre at the take-off of a flight that was under way before this start, m."""

    def __init__(self, config: AgentConfig, stored: tuple[float, float, float] | None) -> None:
        home, model = config.roster[config.index].home, config.vehicle
        self.cruise: float = config.task.altitude if home is None else home[2]  # m, start altitude
        self.top: float = takeoff_altitude(model, config.altitude[0], self.cruise or math.inf)  # m, of the column
        self.ground: float = model.height  # m, altitude of the body's centre at rest on the pad
        self.place = None if home is None or config.start is not None else (home[0], home[1])  # m
        if stored is not None:
            self.place = (stored[0], stored[1])
            self.ground = stored[2]
        self.is_left = False  # the robot has flown since it was last on the ground
        self.was_left = stored is not None  # the same before this start
