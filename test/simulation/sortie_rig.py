"""A simulated sortie in which the test plays the robots: it chooses their order, velocity and life-cycle state."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import numpy as np
import yaml

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.verdict import Verdict, judge
from swarm_consensus.robot.messages import LifeState, Status, TickInput, TickOutput, VehicleState, VelocityCommand
from swarm_consensus.run.options import Options, Physics
from swarm_consensus.runner import make_world
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.autopilots.firmware import AutopilotTruth
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.utilities.arrays import Array

AUTOPILOTS = ("ardupilot", "px4")
RATE = 20
FAULT_S = 20.0  # by then a drone that is armed from the start hovers
_NOTHING = np.zeros(3)


def site(sortie: dict[str, Any] | None, vehicle: str = "", altitude: float = 4.0, **fields: Any) -> Scenario:
    """Return a world with the drone `a`, which starts below [0, 0, altitude]."""
    vehicle = vehicle or ("quad" if sortie and sortie.get("autopilot") == "px4" else "copter_450")
    content = {
        "file_version": 1,
        "name": "site",
        "bounds_m": [[-90, -90], [90, 90]],
        "altitude_m": [2, 20],
        "radio": {"range_m": 60},
        "vehicles": {"quad": {"kind": "multirotor", "like": "px4_quad", "tracking_m": 0.5, "localisation_m": [0, 0]}},
        "robots": [{"name": "a", "vehicle": vehicle, "position_m": [0, 0, altitude]}],
        "duration_s": 200,
        "sortie": sortie,
    }
    return parse(yaml.safe_dump(content | fields), "site.yaml")


class Rig:
    """Steps a simulation; the properties concern its first robot."""

    def __init__(self, scenario: Scenario, physics: Physics = "kinematic", seed: int = 0) -> None:
        rng = np.random.default_rng(seed)
        robots = place(scenario, rng)
        self.world = make_world(Options(world="", physics=physics), scenario, robots)
        self.simulation = Engine(scenario, robots, self.world, rng)
        self.monitor = Monitor(scenario, robots, self.world.substeps)
        self.simulation.observers.append(self.monitor)
        self.status = Status("moving", _NOTHING, _NOTHING, _NOTHING, (), (), (), 0)
        self.velocity = (0.0, 0.0, 0.0)  # m/s, forward, left, up; of the first robot, the others stand
        self.told = TickInput(0, None, ())

    def say(self, **fields: Any) -> None:
        """Change the status of all robots."""
        self.status = replace(self.status, **fields)

    @property
    def position(self) -> Array:
        return self.world.truth().position[0]

    @property
    def autopilot(self) -> AutopilotTruth:
        truth = self.simulation.autopilots[0]
        assert truth is not None
        return truth

    @property
    def vehicle(self) -> VehicleState:
        return self.told.vehicle or VehicleState(LifeState.BOOTING)

    def step(self) -> None:
        stimuli = self.simulation.begin()
        self.told = stimuli[0] or self.told
        commands = [np.array(self.velocity), *[_NOTHING] * (len(stimuli) - 1)]
        answers = [TickOutput(VelocityCommand(linear, 0.0), b"", self.status) for linear in commands]
        self.simulation.finish([answer if told else None for answer, told in zip(answers, stimuli, strict=True)])

    def run_to(self, time: float) -> Rig:
        while self.simulation.time < time:
            self.step()
        return self

    def until(self, condition: Callable[[], object], within: float = 30.0) -> float:
        """Step until a condition holds; return the time then, s."""
        for _ in range(round(within * RATE)):
            self.step()
            if condition():
                return self.simulation.time
        raise AssertionError(f"not within {within} s: {self.told.away!r}, {self.simulation.autopilots}")

    def until_state(self, state: LifeState, within: float = 30.0) -> float:
        return self.until(lambda: self.vehicle.state is state, within)

    def verdict(self) -> Verdict:
        return judge(self.monitor, self.world.contacts, 0, {})

    def failed(self) -> list[str]:
        return [each.name for each in self.verdict().expectations if not each.held]


def with_fault(autopilot: str, kind: str, sortie: dict[str, Any] | None = None, **fields: Any) -> Rig:
    """Return a hovering drone, one tick before a fault."""
    fault = {"robot": "a", "kind": kind, "at_s": FAULT_S, **fields}
    rig = Rig(site({"autopilot": autopilot, "faults": [fault], **(sortie or {})})).run_to(FAULT_S)
    assert rig.vehicle.state is LifeState.IN_SWARM, rig.told.away
    return rig
