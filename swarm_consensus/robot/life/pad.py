"""Where a robot's sortie began, and the column above that place."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.vehicle import takeoff_altitude

NEAR: Final = 0.3  # m, arrival tolerance at a spot or an altitude


class Pad:
    """`stored` is `place` and `ground` of a flight that was under way before this start, m.

    `top` and `ground` are measured from the terrain, so they also apply to a landing elsewhere.
    """

    def __init__(self, config: AgentConfig, stored: tuple[float, float, float] | None) -> None:
        home, model, terrain = config.roster[config.index].home, config.vehicle, config.terrain
        self.cruise: float = config.task.altitude if home is None else home[2]  # m, start altitude
        least, start = (
            (config.altitude[0], self.cruise or math.inf) if terrain is None else (terrain.clearance, math.inf)
        )
        self.top: float = takeoff_altitude(model, least, start)  # m, of the column
        self.ground: float = model.height  # m, height of the body's centre at rest on the pad
        self.place = None if home is None or config.start is not None else (home[0], home[1])  # m
        if stored is not None:
            self.place = (stored[0], stored[1])
            self.ground = stored[2]
        self.is_left = False  # the robot has flown since it was last on the ground
        self.was_left = stored is not None  # the same before this start
