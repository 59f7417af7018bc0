"""Unicycle consensus: rovers drive at one speed, and steer until their headings agree.

On an undirected graph the yaw rates cancel in the sum, so the rovers end at the mean of their first headings.
"""

import numpy as np

from swarm_consensus import Control

SPEED = 0.15  # m/s
K = 0.4  # 1/s


def align(s):
    """Return v_i = SPEED and omega_i = -K sum a_ij sin(theta_i - theta_j)."""
    return Control(speed=SPEED, yaw_rate=-K * np.nansum(s.weight * np.sin(s.heading - s.other_heading)))
