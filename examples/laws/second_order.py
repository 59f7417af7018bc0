"""Second-order consensus: robots command accelerations, and agree on their places in a formation and their velocities.

Each eigenvalue lambda of the Laplacian gives a mode s^2 + GAMMA lambda s + K lambda = 0. The swarm therefore swings
into its formation like a damped spring, about a centroid that does not move.
"""

from swarm_consensus import Control

K = 0.2  # 1/s^2
GAMMA = 0.35  # 1/s


class SecondOrder:
    def __init__(self, briefing):
        self.slots = briefing.task.slots

    def __call__(self, s):
        """Return a_i = -K sum a_ij (x_i - x_j - r_ij) - GAMMA sum a_ij (v_i - v_j)."""
        error = s.offset - (self.slots[s.index] - self.slots[s.others])
        return Control(acceleration=-s.weight @ (K * error + GAMMA * (s.velocity - s.other_velocity)))
