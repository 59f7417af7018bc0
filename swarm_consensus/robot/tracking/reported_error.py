"""The position error that a robot's localiser reports, as a margin and as a reason to stop.

The margin works like the bound that a drone's driver reports: the robot keeps it from walls, and tells the others.
A margin only keeps the robot from approaching. It does not help one that drives along a wall while its error grows, so
that robot stops. An error that it has had since its start does not stop it, because a localiser such as AMCL needs
motion to converge.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.safety.clearances import CLEARANCE, turning_clearance
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.shield import Shield
from swarm_consensus.safety.tracking_monitor import GRAIN

DEVIATIONS: Final = 2.0  # standard deviations in the margin; the error towards a wall is larger 2.3 % of the time
WIDEST: Final = 2.0  # m, of the margin; a robot that needs more is lost
_IGNORE: Final = "set use_covariance: false if that covariance is no estimate"


class ReportedError:
    """Call `update` in each tick with odometry.

    Attributes
    ----------
    margin
        The reported error beyond what the world file allows for, m.
    hold
        Why the robot must stop; None if the margin suffices.
    """

    def __init__(self, config: AgentConfig, shield: Shield) -> None:
        self._shield = shield
        self._flies: bool = config.vehicle.dims == 3
        # m; without a bound of its own, the tracking error bound covers the position error
        self._allowed: float = config.vehicle.localisation[0] or config.vehicle.tracking
        self._clearance: float = turning_clearance(config) - CLEARANCE
        self._least = math.inf  # m, standard deviation since the start, or since an order lifted this stop
        self._resumed = -1
        self.margin = 0.0
        self.hold: Hold | None = None

    def update(self, deviation: float, resumed: int) -> None:
        """Take the position's standard deviation, m, and the tick at which the last order to move took effect."""
        is_lifted = self.hold is not None and resumed != self._resumed  # an order to a moving robot grants nothing
        self._least = deviation if is_lifted else min(self._least, deviation)
        self._resumed = resumed
        self.margin = 0.0
        self.hold = None
        needed = DEVIATIONS * deviation - self._allowed
        if needed <= 0.0:
            return
        reported = f"stopped: its localiser reports an error of {deviation:.3g} m"
        if not needed <= WIDEST:  # also true for NaN
            most = (WIDEST + self._allowed) / DEVIATIONS
            self.margin = WIDEST
            self.hold = Hold(Reason.NO_ODOMETRY, f"{reported}, must be at most {most:.3g}: localise it, or {_IGNORE}")
            return
        self.margin = math.ceil(needed / GRAIN) * GRAIN
        beyond = deviation - self._allowed
        if beyond > self._least and not self._flies and self._is_within(beyond):
            text = f"{reported}, more than its distance from a wall or a robot: localise it and order resume"
            self.hold = Hold(Reason.NO_ODOMETRY, f"{text}, or {_IGNORE}")

    def _is_within(self, error: float) -> bool:
        """Return whether a further position error, m, reaches a wall, the geofence or another robot."""
        walls, peers = self._shield.walls, self._shield.peers
        if not walls.is_gated and walls.has_wall_within(self._clearance + error):  # else the gate checks
            return True
        return any(peers.slack(robot) < error for robot in peers.placed)
