"""One seed: faults, and a joystick that drives at zones, until the calm. The run ends when the work is done."""

from __future__ import annotations

import math
from collections.abc import Callable
from random import Random
from types import SimpleNamespace

import numpy as np

from campaign.buildings.floors import CALM_S, draw_floor
from campaign.cases import Case
from campaign.judge import JAM, Finding
from swarm_consensus.robot.messages import ExternalInput, VelocityCommand
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.run.api.tasks import TaskRequests
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop, infrequent_collection
from swarm_consensus.run.options import Options
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.systems.zones.judge import ZonesJudge

WRONG_WAY = 1.0  # m that a robot may move against a lane, as when it backs off another
_THERE = 0.5  # m


class Joystick:
    """Drives the first robot at the middle of a zone, far too fast, and sometimes spins it or lets it reverse."""

    def __init__(self, engine: Engine, seed: int) -> None:
        self._engine = engine
        self._rng = Random(f"{seed} joystick")
        self._target = np.mean(self._rng.choice(engine.scenario.zones).polygon_m, axis=0)
        self._wild: tuple[float, float] | None = None

    def inputs(self) -> dict[int, ExternalInput]:
        engine, rng = self._engine, self._rng
        if not engine.scenario.external.takeover or engine.time > CALM_S - 5.0:
            return {}
        x, y = self._target - engine.truth.position[0, :2]
        if engine.tick % 15 == 0:
            self._wild = (rng.uniform(-3.0, 3.0), rng.uniform(-3.0, 3.0)) if math.hypot(x, y) < rng.random() else None
        error = math.remainder(math.atan2(y, x) - heading_of(engine.truth.orientation[0]), math.tau)
        forward, turn = self._wild or (3.0 * (abs(error) < 0.5), 3.0 * error)
        return {0: ExternalInput(command=VelocityCommand(np.array((forward, 0.0, 0.0)), turn))}


def run(seed: int, watch: Callable[[TickLoop, list], None] = lambda *_: None) -> list[Finding]:
    """Return the first violation, or else a jam if work remains at the end. `watch` sees each tick's statuses."""
    scenario = Case(draw_floor(seed), seed).scenario
    engine = make_engine(Options(scenario, seed=seed), scenario)
    loop, joystick, judge = TickLoop(engine), Joystick(engine, seed), ZonesJudge(scenario, engine.robots, _ignore)
    engine.observers.append(SimpleNamespace(record=judge.look, observe=_ignore))
    with infrequent_collection():
        while not engine.done:
            statuses = [output and output.status for output in loop.step(joystick.inputs())]
            watch(loop, statuses)
            if engine.tick % scenario.control.rate_hz:
                continue
            if findings := _violations(engine, judge):
                return findings
            if engine.time > CALM_S and not _remaining(loop):
                return []
    return [Finding(JAM, "; ".join([*_remaining(loop), *[f"{e.reason.value} {e.detail}" for e in statuses]]))]


def _ignore(*_: object) -> None:
    pass


def _violations(engine: Engine, judge: ZonesJudge) -> list[Finding]:
    found = [Finding("contact", str(each)) for each in engine.world.contacts]
    found += [Finding(each.name, each.detail) for each in judge.findings() if not each.held]
    back = judge.metrics()["zones"]["wrong_way_m"]
    if back > WRONG_WAY and not engine.scenario.external.takeover:
        found.append(Finding("wrong_way", f"{back} m by {engine.time:g} s"))
    return found


def _remaining(loop: TickLoop) -> list[str]:
    engine = loop.engine
    if engine.scenario.tasks:
        states = {row.name: row.state for row in TaskRequests(loop, None).rows()}
        return [f"{e.name} is {states.get(e.name)}" for e in engine.scenario.tasks if states.get(e.name) != "done"]
    ends = zip(engine.scenario.mission.routes_m.items(), engine.truth.position, strict=True)
    return [f"{name} has not arrived" for (name, route), at in ends if math.dist(route[-1], at[:2]) > _THERE]
