"""A leader observer: only robot 0 knows the velocity, and the others estimate it from their neighbours' estimates.

The error of the estimates falls at GAIN times the smallest eigenvalue of the followers' block of the Laplacian.
"""

import numpy as np

from swarm_consensus import Control

GAIN, VELOCITY = 2.0, np.array([0.3, 0.1, 0.0])  # 1/s and m/s


class Observer:
    def __init__(self, briefing):
        self.z = np.zeros(briefing.dims)

    def __call__(self, s):
        error = np.nansum(s.weight[:, None] * (self.z - s.shared.get("z", np.nan)), axis=0)
        self.z = VELOCITY if s.index == 0 else self.z - s.period * GAIN * error
        return Control(velocity=self.z, share={"z": self.z}, log={"z": self.z[:2]})
