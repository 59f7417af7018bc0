"""`swarm calibrate` on a vehicle of a world, alone on an empty floor with rigid-body physics."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing

import numpy as np

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.run.experiment import make_world
from swarm_consensus.run.options import Options, usual_physics
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Radio, Robot, Scenario, Sensors
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.rotation import rotate_back
from swarm_consensus.simulation.physics.world import World
from swarm_consensus.vehicles.calibration.flight import Ended, Flight
from swarm_consensus.vehicles.calibration.plan import Plan
from swarm_consensus.vehicles.calibration.track import Reading

_ALTITUDE = 5.0  # m, of a multirotor


def model_named(scenario: Scenario, vehicle: str) -> VehicleModel:
    """Return the model of a vehicle that a world describes or uses; else raise `InputError`."""
    names = list(dict.fromkeys([*scenario.vehicles, *(entry.vehicle for entry in scenario.robots)]))
    if vehicle not in names:
        wanted = f"with --world it must be one of that world's vehicles, {', '.join(names)}"
        raise InputError([f"ROBOT is '{vehicle}', and {wanted}{nearest(vehicle, names)}"])
    return model_of(scenario, vehicle)


def calibrate_simulated(scenario: Scenario, plan: Plan, tell: Callable[[str], None]) -> Ended:
    """Calibrate the vehicle that `plan.robot` names. `tell` is called with a description of each manoeuvre."""
    if (physics := usual_physics()) == "kinematic":
        raise InputError(["--world needs a rigid-body engine: pip install pybullet, or mujoco-core"])
    model = model_named(scenario, plan.robot)
    start = np.array([0.0, 0.0, _ALTITUDE if model.dims == 3 else model.height])
    floor = Scenario(
        file_version=1,
        name=scenario.name,
        bounds_m=[[-plan.room, -plan.room], [plan.room, plan.room]],
        radio=Radio(range_m=1.0),
        robots=[Robot(vehicle=plan.robot, name="robot")],
        duration_s=scenario.duration_s,
        vehicles=scenario.vehicles,
    )
    robot = PlacedRobot("robot", plan.robot, model, start, 0.0, plan.speed, Sensors())
    with closing(make_world(Options(floor, physics=physics), floor, (robot,))) as world:
        return _flown(world, plan, 1.0 / floor.control.rate_hz, tell)


def _flown(world: World, plan: Plan, period: float, tell: Callable[[str], None]) -> Ended:
    flight, doing = Flight(plan.kind, plan.speed, plan.room, plan.radius, period), ""
    tick = 0
    while True:
        truth = world.truth()
        velocity, rates = rotate_back(truth.orientation, np.array([truth.velocity, truth.angular_velocity]))[:, 0]
        odometry = Odometry(tick, truth.position[0], truth.orientation[0], velocity, rates)
        answer = flight.step(tick * period, Reading(tick * period, odometry))
        if flight.doing != doing:
            tell(doing := flight.doing)
        if isinstance(answer, Ended):
            return answer
        world.set_power(0, on=answer is not None)  # without commands, the vehicle's own timeout applies
        world.step(np.zeros((1, 4)) if answer is None else np.array([[*answer.linear, answer.yaw_rate]]))
        tick += 1
