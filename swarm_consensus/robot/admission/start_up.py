"""How a robot enters and leaves the swarm: the check of its start pose, and what the others must know of it first."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final

from swarm_consensus.arrays import Point, Vector
from swarm_consensus.robot.admission.membership import LEAVING, RETIRED, Membership
from swarm_consensus.robot.admission.roll_call import RollCall
from swarm_consensus.robot.admission.start_check import StartCheck
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.sortie.control import SortieControl
from swarm_consensus.robot.tracking.body import Body
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.robot.tracking.odometry_checks import astray
from swarm_consensus.safety.config import start_tolerance
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.sensing.scan import Scan

_IGNORED: Final = ": no robot accepts its frames; the world files or the keys may differ (swarm preflight)"


class StartUp:
    """Of the two start-up protocols, `membership` applies if it is given, and otherwise `roll_call`.

    Attributes
    ----------
    started
        The start pose has passed its check.
    misplaced
        Set while the odometry contradicts the start pose.
    leaves
        Set once the robot shuts down.
    """

    def __init__(
        self,
        config: AgentConfig,
        roll_call: RollCall,
        membership: Membership | None,
        body: Body,
        sortie: SortieControl,
        components: Components,
    ) -> None:
        self._config, self._roll_call, self._membership = config, roll_call, membership
        self._body, self._sortie, self._components = body, sortie, components
        self._check = StartCheck(config) if config.anywhere else None
        self._announced: Vector | None = None  # m, its position when it last announced its start
        self._handed_over = False  # the components are ready for a shutdown
        self.started = False
        self.misplaced: Hold | None = None
        self.leaves: Hold | None = None

    @property
    def out(self) -> bool:
        """Whether the other robots have admitted this one."""
        return self._roll_call.out if self._membership is None else self._membership.out

    def begin(self, pose: VehiclePose, neighbours: Neighbours, tick: int) -> Point:
        """Compare the pose with the start in the world file, and return the first setpoint."""
        fault, setpoint = astray(pose.odometry, self._config), self._body.begin(pose)
        if not fault and self.misplaced is not None:
            neighbours.liveness.wait_to_be_heard(tick)
        self.started, self.misplaced = not fault, Hold(Reason.MISPLACED, fault) if fault else None
        return setpoint

    def place(
        self, pose: VehiclePose, neighbours: Neighbours, scans: Sequence[Scan], no_scan: Hold | None, tick: int
    ) -> Point | None:
        """Take the start from the odometry, which may still be corrected, until the others have acknowledged it.

        Return the new setpoint, or None if it stays. `no_scan` is the scanner's fault, if it has one.
        """
        check, membership, known, vehicle = self._check, self._membership, self._announced, self._config.vehicle
        if check is None or membership is None or membership.out or self.leaves is not None:
            return None
        fault = check.fault(pose, neighbours, scans)
        tolerance = start_tolerance(vehicle.reach, vehicle.localisation[0])
        if known is not None and self.started and not fault and math.dist(known, pose.position) <= tolerance:
            return None
        setpoint, self._announced = self._body.begin(pose), pose.position
        if known is not None and (self.started or not fault):
            membership.announce(tick)
            self._sortie.forget_start()
        self.started, self.misplaced = not fault, Hold(check.reason, fault) if fault else None
        if check.reason is Reason.NO_SCAN and no_scan is not None:
            self.misplaced = no_scan
        return setpoint

    def observe(self, neighbours: Neighbours, tick: int) -> None:
        """Advance the protocol. A retired drone leaves once it has landed."""
        membership = self._membership
        if membership is None:
            self._roll_call.observe(neighbours, tick)
            return
        if membership.is_retired and (self._sortie.vehicle.state is None or not self._sortie.life.active):
            membership.leave()
        membership.observe(neighbours, tick, self.started)
        if membership.is_leaving:
            self._handed_over, self.leaves = self._components.leave(), RETIRED if membership.is_retired else LEAVING

    def unacknowledged(self, tick: int) -> Hold:
        """Return the stop of a robot that the roll call has not let out."""
        name = self._config.roster[self._roll_call.unaware].name
        why = _IGNORED if self._roll_call.is_ignored(tick) else ""
        return Hold(Reason.NOT_ACKNOWLEDGED, f"not heard by {name}{why}", name)

    def leave(self) -> None:
        self.leaves = self.leaves or LEAVING
        if self._membership is not None:
            self._membership.leave()

    def has_left(self, was_located: bool, tick: int) -> bool:
        """Return whether the others can do without this robot. One that never had a position can go at once."""
        if self._membership is None or not was_located:
            return self.leaves is not None
        return self._membership.has_left(tick, self._handed_over)
