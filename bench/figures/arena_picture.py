"""Draws docs/images/arena.webp: the world examples/arena/lab.yaml, as PyBullet's camera sees it."""

from __future__ import annotations

import numpy as np
import pybullet
from _support import ROOT
from PIL import Image

import swarm_consensus as sc

SIZE = (1100, 620)  # pixels
FINE = 2  # the picture is rendered so many times as wide and high, for smooth edges


def main() -> None:
    """Run the world for some seconds, and save the picture."""
    width, height = (FINE * side for side in SIZE)
    with sc.Simulation(ROOT / "examples" / "arena" / "lab.yaml", physics="pybullet", duration=2) as sim:
        sim.run()
        view = pybullet.computeViewMatrix([-5.6, -5.0, 3.4], [0.0, 0.0, 0.45], [0, 0, 1])
        lens = pybullet.computeProjectionMatrixFOV(36, width / height, 0.1, 40)
        light = {
            "lightDirection": [-2, -4, 6],
            "lightAmbientCoeff": 0.6,
            "lightDiffuseCoeff": 0.4,
            "lightSpecularCoeff": 0,
        }
        pixels = pybullet.getCameraImage(width, height, view, lens, physicsClientId=sim.physics_engine.client, **light)[
            2
        ]
    picture = Image.fromarray(np.reshape(pixels, (height, width, 4)).astype(np.uint8)).convert("RGB")
    picture.reduce(FINE).save(ROOT / "docs" / "images" / "arena.webp", quality=85)


if __name__ == "__main__":
    main()
