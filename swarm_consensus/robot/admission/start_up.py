"""The two start-up protocols: from the starts in the world file, and from anywhere."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Final

from msgspec import Raw

from swarm_consensus.network.decoded_frame import DecodedFrame, note
from swarm_consensus.network.kinds import NOTICE
from swarm_consensus.robot.admission.interface import LEAVING, Admission
from swarm_consensus.robot.admission.membership import Membership
from swarm_consensus.robot.admission.roll_call import TOPIC, RollCall
from swarm_consensus.robot.admission.start_check import StartCheck
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk
from swarm_consensus.robot.life.control import LifeControl
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.robot.tracking.odometry_checks import astray
from swarm_consensus.robot.tracking.witness import PoseWitness
from swarm_consensus.safety.config import start_tolerance
from swarm_consensus.safety.ledger import Ledger, Seat
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.utilities.arrays import Vector

_IGNORED: Final = ": no robot accepts its frames; the world files or the keys may differ (swarm preflight)"
_RETIRED: Final = Hold(Reason.LEFT, "retired: it does not move again")


def admission_for(config: AgentConfig, disk: Disk, on_growth: Callable[[], None]) -> Admission:
    """Return the protocol of the world file. `on_growth` is called after a robot was appended to the roster."""
    return OpenStart(config, Membership(config, disk, on_growth)) if config.anywhere else FixedStart(config)


def _needs_no_majority(config: AgentConfig, neighbours: Neighbours, tick: int) -> bool:
    """Return whether a member starts unacknowledged, because scanners keep the robots apart and it has waited."""
    return not neighbours.is_leased and tick >= neighbours.liveness.boot + config.absent_after


class FixedStart(Admission):
    """Every robot is a member, and starts where the world file says (`RollCall`)."""

    def __init__(self, config: AgentConfig) -> None:
        super().__init__(Ledger([Seat()] * len(config.roster)))
        self._config = config
        self._roll_call = RollCall(config)

    def accepts(self, frame: DecodedFrame, neighbours: Neighbours, tick: int) -> bool:
        for remark in frame.remarks:
            if remark.topic == TOPIC:
                self._roll_call.hear(remark, tick)
        return True

    def place(
        self, pose: VehiclePose, neighbours: Neighbours, witness: PoseWitness, life: LifeControl, tick: int
    ) -> bool:
        if life.resumes_flight and not self._config.restarted:  # a reboot in the air: go on as with ``rejoin``
            self._config = replace(self._config, start=None)
            self._roll_call = RollCall(self._config)
            self.out = False
            neighbours.links.drop_all()
            neighbours.liveness.wait_to_be_heard(tick)
        if self.started:
            return False
        fault = astray(pose.odometry, self._config)
        if not fault and self.misplaced is not None:
            neighbours.liveness.wait_to_be_heard(tick)
        self.started = not fault
        self.misplaced = Hold(Reason.MISPLACED, fault) if fault else None
        return True

    def observe(self, neighbours: Neighbours, life: LifeControl, systems: Components, tick: int) -> None:
        self._roll_call.observe(neighbours, tick)
        self.out = self._roll_call.out
        self.hold = None
        if _needs_no_majority(self._config, neighbours, tick):
            self.out = True
        elif neighbours.census.unknown:
            name = self._config.roster[neighbours.census.unknown[0]].name
            self.hold = Hold(Reason.WAITING_FOR_ROBOT, f"waiting for {name}", name)
        elif not self.out and neighbours.liveness.has_quorum and not neighbours.liveness.has_lease:
            name = self._config.roster[self._roll_call.unaware].name
            self.hold = Hold(Reason.NOT_ACKNOWLEDGED, f"not heard by {name}{_IGNORED}", name)

    def unacknowledged(self) -> Hold | None:
        if self.out:
            return None
        name = self._config.roster[self._roll_call.unaware].name
        return Hold(Reason.NOT_ACKNOWLEDGED, f"not heard by {name}", name)

    def notes(self, tick: int) -> tuple[Raw, ...]:
        return note(TOPIC, self._roll_call.payload(tick))


class OpenStart(Admission):
    """Robots start where they stand, and the fleet may change (`Membership`)."""

    def __init__(self, config: AgentConfig, membership: Membership) -> None:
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
        if is_member and self.started and _needs_no_majority(self._config, neighbours, tick):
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
