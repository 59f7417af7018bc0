"""One seed: faults, and a joystick that drives at zones, until the calm. The run ends when the work is done."""

from __future__ import annotations

import math
from random import Random

import numpy as np

from campaign.buildings.floors import CALM_S, draw_floor
from campaign.cases import Case
from campaign.findings import JAM, Finding
from campaign.judge import with_guarantees
from campaign.script import Script
from swarm_consensus.robot.messages import ExternalInput, VelocityCommand
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.simulation.engine import Engine

_ARRIVED = 0.5  # m


def building_case(seed: int) -> Case:
    return Case(with_guarantees(draw_floor(seed)), seed, script=Joystick)


class Joystick(Script):
    """Drives the first robot at the middle of a zone, far too fast, and sometimes spins it or lets it reverse."""

    calm_s = CALM_S
    jammed_s = math.inf  # queues at doors take long, so only the end of the run shows a jam

    def __init__(self, engine: Engine, case: Case) -> None:
        super().__init__(engine, case)
        self._rng = Random(f"{case.seed} joystick")
        self._target = np.mean(self._rng.choice(engine.scenario.zones).polygon_m, axis=0)
        self._wild: tuple[float, float] | None = None

    def before_tick(self) -> dict[int, ExternalInput]:
        engine, rng = self.engine, self._rng
        if not engine.scenario.external.takeover or engine.time > CALM_S - 5.0:
            return {}
        x, y = self._target - engine.truth.position[0, :2]
        if engine.tick % 15 == 0:
            self._wild = (rng.uniform(-3.0, 3.0), rng.uniform(-3.0, 3.0)) if math.hypot(x, y) < rng.random() else None
        error = math.remainder(math.atan2(y, x) - heading_of(engine.truth.orientation[0]), math.tau)
        forward, turn = self._wild or (3.0 * (abs(error) < 0.5), 3.0 * error)
        return {0: ExternalInput(command=VelocityCommand(np.array((forward, 0.0, 0.0)), turn))}

    def remaining(self, pending: list[Finding]) -> list[Finding]:
        """Each robot with a route must also reach its end."""
        ends = zip(self.engine.scenario.mission.routes_m.items(), self.engine.truth.position, strict=False)
        on_the_way = [name for (name, route), at in ends if math.dist(route[-1], at[:2]) > _ARRIVED]
        return pending + [Finding(JAM, f"{name} has not arrived") for name in on_the_way]
