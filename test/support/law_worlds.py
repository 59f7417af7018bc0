"""Small worlds for tests of motion laws. Places in the plane are complex numbers."""

import math
from pathlib import Path

import numpy as np

import swarm_consensus as sc

ROOT = Path(__file__).parents[2]


def world(starts, vehicle="multirotor", range_m=20, duration=3, **mission):
    altitude = [1] if vehicle in ("multirotor", "crazyflie") else []
    robots = [
        {"name": f"r{i}", "vehicle": vehicle, "position_m": [float(z.real), float(z.imag), *altitude]}
        for i, z in enumerate(starts)
    ]
    return {
        "file_version": 1,
        "name": "law",
        "bounds_m": [[-15, -15], [15, 15]],
        "radio": {"range_m": range_m},
        "robots": robots,
        "mission": mission,
        "expect": {"contacts": 0},
        "duration_s": duration,
    }


def circle(count, radius):
    return radius * np.exp(1j * math.tau * np.arange(count) / count)


def run(values, **arguments):
    with sc.Simulation(values, **arguments) as simulation:
        return simulation.run(), simulation.series()


def gather(situation):
    return -situation.offset[situation.is_neighbour].sum(axis=0)
