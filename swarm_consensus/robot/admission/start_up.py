"""The start-up protocol from the starts in the world file, and the choice between it and `open_start`."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Final

from msgspec import Raw

from swarm_consensus.network.decoded_frame import DecodedFrame, note
from swarm_consensus.robot.admission.interface import Admission, needs_no_majority
from swarm_consensus.robot.admission.roll_call import TOPIC, RollCall
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk
from swarm_consensus.robot.life.control import LifeControl
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.robot.tracking.odometry_checks import astray
from swarm_consensus.robot.tracking.witness import PoseWitness
from swarm_consensus.safety.ledger import Ledger, Seat
from swarm_consensus.safety.reasons import Hold, Reason

_IGNORED: Final = ": no robot accepts its frames; the world files or the keys may differ (swarm preflight)"


def admission_for(config: AgentConfig, disk: Disk, on_growth: Callable[[], None]) -> Admission:
    """Return the protocol of the world file. `on_growth` is called after a robot was appended to the roster."""
    if not config.anywhere:
        return FixedStart(config)
    from swarm_consensus.robot.admission.open_start import OpenStart  # noqa: PLC0415 - with all of the membership

    return OpenStart(config, disk, on_growth)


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
        if needs_no_majority(self._config, neighbours, tick):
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
