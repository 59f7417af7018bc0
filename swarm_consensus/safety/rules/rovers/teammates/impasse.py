"""Says why the teammate rule allows a robot no motion, and what a person can do."""

from __future__ import annotations

import math
from collections.abc import Sequence

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.reasons import Hold, Reason

_SPARE = 0.03  # m beyond the distance that is needed


def impasse_of(config: SafetyConfig, peers: PeerTable, near: Sequence[int], off_floor: float) -> Hold:
    """`near` are the unpaired robots that could be beside this one, which is `off_floor` by a distance, m."""
    places = peers.places
    heard = [robot for robot in near if peers.newest(robot) >= peers.liveness.tick - config.max_age]
    lacks = {robot: peers.margins.apart[robot] + places.rho_running[robot] - places.gap[robot] for robot in heard}
    closest = max(lacks, key=lacks.__getitem__, default=None)
    if closest is not None and lacks[closest] > 0.0:
        name = config.roster[closest].name
        return Hold(Reason.NO_CLEARANCE, f"too close to {name}: move it {lacks[closest] + _SPARE:.2f} m away", name)
    name = config.roster[near[0]].name if near else ""
    unheard = f"while {name or 'a robot'} is unheard"
    if 0.0 < off_floor < math.inf:
        repair = f"move it {off_floor + _SPARE:.2f} m away, or restore the radio"
        return Hold(Reason.NO_CLEARANCE, f"too close to a wall to drive {unheard}: {repair}", name)
    repair = "move it or what is beside it, or restore the radio"
    return Hold(Reason.BLOCKED, f"stopped: its scans cannot rule out a robot beside it {unheard}; {repair}", name)
