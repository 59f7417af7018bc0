"""The start-up protocol of a fleet whose robots start anywhere."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from typing import Final

from msgspec import Raw

from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.network.kinds import NOTICE
from swarm_consensus.robot.admission.interface import LEAVING, Admission, needs_no_majority
from swarm_consensus.robot.admission.membership import Membership
from swarm_consensus.robot.admission.start_check import StartCheck
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk
from swarm_consensus.robot.life.control import LifeControl
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.robot.tracking.witness import PoseWitness
from swarm_consensus.safety.config import start_tolerance
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.utilities.arrays import Vector

_RETIRED: Final = Hold(Reason.LEFT, "retired: it does not move again")


class OpenStart(Admission):
    """Robots start where they stand, and the fleet may change (`Membership`)."""

    def __init__(self, config: AgentConfig, disk: Disk, on_growth: Callable[[], None]) -> None:
        membership = Membership(config, disk, on_growth)
        super().__init__(membership.ledger)
        self._config = config
        self._membership = membership
        self._check = StartCheck(config)
        self._announced: Vector | None = None  # m, its position when it last announced its start
        self._handed_over = False  # the components are ready for a shutdown

    @property
    def unfit(self) -> Hold | None:
        return _RETIRED if self._membership.is_retired else self.failed_check

    def screen(self, packets: Sequence[bytes], neighbours: Neighbours, tick: int) -> Sequence[bytes]:
        membership, rest = self._membership, []
        membership.begin(tick)
        membership.apply(neighbours, tick)
        for packet in packets:
            if bytes(packet[:2]) == NOTICE:
                membership.take_notice(bytes(packet), neighbours, tick)
                membership.apply(neighbours, tick)
            else:
                rest.append(packet)
        return rest

    def accepts(self, frame: DecodedFrame, neighbours: Neighbours, tick: int) -> bool:
        is_usable = self._membership.accepts(frame, tick)
        self._membership.apply(neighbours, tick)
        return is_usable

    def place(
        self, pose: VehiclePose, neighbours: Neighbours, witness: PoseWitness, life: LifeControl, tick: int
    ) -> bool:
        """Take the start from the odometry, which may still be corrected, until the others have acknowledged it."""
        check, known, vehicle = self._check, self._announced, self._config.vehicle
        if self.out or self.leaves is not None:
            return False
        fault = check.fault(pose, neighbours, witness)
        tolerance = start_tolerance(vehicle.reach, vehicle.localisation[0])
        if known is not None and self.started and not fault and math.dist(known, pose.position) <= tolerance:
            return False
        self._announced = pose.position
        if known is not None and (self.started or not fault):
            self._membership.announce(tick)
            life.forget_start()
        self.started = not fault
        self.misplaced = fault
        return True

    def observe(self, neighbours: Neighbours, life: LifeControl, systems: Components, tick: int) -> None:
        """Advance the protocol. A retired drone leaves once it has landed."""
        membership = self._membership
        if membership.is_retired and (life.vehicle.state is None or not life.cycle.active):
            membership.leave()
        needs_no_check = membership.out or membership.is_leaving or self._config.is_computer
        is_checked = needs_no_check or self._check.has_compared(neighbours)
        membership.observe(neighbours, tick, self.started and is_checked)
        self.out = membership.out
        self.hold = membership.hold
        is_member = membership.ledger.members >> self._config.index & 1 and not membership.is_retired
        if is_member and self.started and needs_no_majority(self._config, neighbours, tick):
            self.out = True
            self.hold = self.hold if self.hold is not None and self.hold.reason is Reason.WORLD_DIFFERS else None
        if membership.is_leaving:
            self._handed_over = systems.leave()
            self.leaves = _RETIRED if membership.is_retired else LEAVING

    def substitute(self, tick: int) -> bytes | None:
        return self._membership.substitute(tick)

    def notes(self, tick: int) -> tuple[Raw, ...]:
        return self._membership.notes(tick)

    def status(self) -> tuple[tuple[str, str], ...]:
        return self._membership.status()

    def refused(self) -> int:
        return self._membership.refused

    def leave(self) -> None:
        super().leave()
        self._membership.leave()

    def has_left(self, tick: int) -> bool:
        if self._announced is None and not self._config.is_computer:  # it never had a position, and can go at once
            return self.leaves is not None
        return self._membership.has_left(tick, self._handed_over)
