"""Hang 5 g on one Crazyflie of a formation in PyBullet, and take a picture of it."""

import numpy as np
import pybullet
from PIL import Image

import swarm_consensus as sc

with sc.Simulation("close_formation", physics="pybullet", duration=4) as sim:
    engine = sim.physics_engine
    client, body = engine.client, engine.bodies[sim.state.names[0]]
    weight = (body, -1, [0, 0, -0.005 * 9.81], [0, 0, 0], pybullet.LINK_FRAME, client)
    engine.before_step.append(lambda: pybullet.applyExternalForce(*weight))
    print("contacts:", sim.run().metrics["contacts"])

    target = sim.state.positions[0]
    view = pybullet.computeViewMatrix(target + np.array([-0.4, -0.3, 0.2]), target, [0, 0, 1])
    lens = pybullet.computeProjectionMatrixFOV(60, 4 / 3, 0.01, 20)
    pixels = pybullet.getCameraImage(320, 240, view, lens, physicsClientId=client)[2]
    Image.fromarray(np.reshape(pixels, (240, 320, 4)).astype(np.uint8)).save("payload.png")
