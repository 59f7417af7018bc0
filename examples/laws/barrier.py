"""A control barrier function of your own, against the safety filter and against none. Run it with Python.

Two drones trade places, almost head-on. The barrier keeps h = d^2 - SAFE^2 positive if each drone knows where the other
one is. It fails once that knowledge is a second old. The safety filter allows for the age of each state.
"""

import numpy as np

import swarm_consensus as sc

SAFE = 0.6  # m
GAMMA = 4.0  # 1/s
STARTS = np.array([[-3.0, 0.05, 1.0], [3.0, -0.05, 1.0]])


def nominal(s):
    error = STARTS[s.index] * [-1, 1, 1] - s.position
    return error * min(1.0, s.speed / max(np.linalg.norm(error), 1e-9))


def with_barrier(s):
    """Return the velocity nearest to the nominal one with 2 o.u >= -GAMMA h / 2: each drone does half of the work."""
    velocity = nominal(s)
    for offset in s.offset:
        lack = -0.5 * GAMMA * (offset @ offset - SAFE**2) - 2.0 * offset @ velocity
        velocity = velocity + max(lack, 0.0) * offset / (2.0 * offset @ offset)
    return velocity


def compare(delay_s):
    """Return the verdict of each controller, with a radio of this delay."""
    world = {
        "file_version": 1,
        "name": "barrier",
        "bounds_m": [[-6, -6], [6, 6]],
        "radio": {"range_m": 20, "delay_s": delay_s},
        "control": {"max_age_s": 1.5},
        "robots": [{"name": f"d{i}", "vehicle": "multirotor", "position_m": at} for i, at in enumerate(STARTS)],
        "mission": {"assist": False},
        "duration_s": 10,
    }
    controllers = {"none": (nominal, False), "yours": (with_barrier, False), "ours": (nominal, True)}
    return {name: sc.Simulation(world, policy=law, shield=shield).run() for name, (law, shield) in controllers.items()}


if __name__ == "__main__":
    for delay in (0.0, 1.0):
        for name, verdict in compare(delay).items():
            contacts, least = verdict.metrics["contacts"], verdict.metrics["min_separation_m"]
            print(f"delay {delay:.1f} s, barrier {name:5}: {contacts} contacts, least separation {least:.2f} m")
