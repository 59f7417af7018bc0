"""Print whether the package is compiled, and a digest of the simulated motion of all vehicle kinds."""

from __future__ import annotations

import hashlib

import numpy as np

from swarm_consensus import compiled
from swarm_consensus.robot.presets import presets
from swarm_consensus.scenario import Gust, Radio, Robot, Scenario, Sensors
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.body_states import from_free_joints, from_poses
from swarm_consensus.simulation.physics.driving import Drives
from swarm_consensus.simulation.physics.flight import Autopilots
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.physics.mujoco_motors import WheelMotors
from swarm_consensus.simulation.physics.rover import builds_of
from swarm_consensus.simulation.physics.wind import Wind

STEP = 1 / 240
KINDS = ("multirotor", "crazyflie", "copter_450", "rover", "turtlebot", "table_top")

rng = np.random.default_rng(7)
models = [presets()[kind] for kind in KINDS]
places = [np.array([3.0 * k, 0.0, 5.0 if model.dims == 3 else model.height]) for k, model in enumerate(models)]
robots = [
    PlacedRobot(kind, kind, model, spot, float(spot[0]), 1.0, Sensors())
    for kind, model, spot in zip(KINDS, models, places, strict=True)
]
scenario = Scenario(
    file_version=1,
    name="flown",
    bounds_m=[[-50, -50], [50, 50]],
    radio=Radio(range_m=100.0),
    robots=[Robot(vehicle="rover", name="unused", position_m=[0, 0])],
    gusts=[Gust(from_s=0.5, until_s=2.0, push_m_s2=[1.0, -0.5, 0.2])],
    duration_s=10.0,
)
digest = hashlib.blake2b(digest_size=16)
world = KinematicWorld(scenario, robots)
pilots, drivers = Autopilots(robots, Wind(scenario.gusts), STEP), Drives(robots, builds_of(scenario, robots), STEP)
motors = WheelMotors([0.1, 0.2], [0, 1])
states = [[0.0] * 6 + [1.0] + [0.0] * 6 for _ in robots]
for tick in range(100):
    commands = rng.normal(size=(len(robots), 4))
    digest.update(world.step(commands).tobytes())
    told = commands.tolist()
    pilots.command(told)
    pilots.air.look_ahead(states, 0.05)
    acting = pilots.wrenches(states, [k != tick % 7 for k in range(len(robots))], tick / 20)
    turned = rng.normal(size=(len(robots), 4))
    turned /= np.linalg.norm(turned, axis=1, keepdims=True)
    moved = np.concatenate((rng.normal(size=(len(robots), 3)), turned), axis=1).tolist()
    poses = [(tuple(pose[:3]), tuple(pose[3:])) for pose in moved]
    states = from_poses(states, poses, [(0.1, 0.0, -0.2)] * len(robots), STEP)
    free = from_free_joints(rng.normal(size=14).tolist(), rng.normal(size=12).tolist(), [(0, 0), (7, 6)])
    motors.drive(tick % 2, told[0][0], 0.3)
    numbers = [acting, drivers.changes(told, [True] * len(robots)), states, free, motors.turn(told[1])]
    digest.update(repr(numbers).encode())
print("compiled" if compiled.RUNS else "source", digest.hexdigest())
