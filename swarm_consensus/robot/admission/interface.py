"""How a robot enters and leaves the swarm: the check of its start pose, and what the others must know of it first."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from msgspec import Raw

from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.life.control import LifeControl
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.robot.tracking.witness import PoseWitness
from swarm_consensus.safety.ledger import Ledger
from swarm_consensus.safety.reasons import Hold, Reason

LEAVING: Final = Hold(Reason.LEFT, "shutting down")


class Admission:
    """What the tick knows of a start-up protocol. It calls the methods in this order."""

    def __init__(self, fleet: Ledger) -> None:
        self.fleet = fleet
        self.started = False  # the start pose has passed its check
        self.misplaced: Hold | None = None  # set while the odometry contradicts the start pose
        self.unready = ""  # why a preflight check fails
        self.out = False  # the other robots have acknowledged this one
        self.hold: Hold | None = None  # why the protocol stops the robot
        self.leaves: Hold | None = None  # set once the robot shuts down

    @property
    def failed_check(self) -> Hold | None:
        return self.misplaced or (Hold(Reason.PREFLIGHT, self.unready) if self.unready else None)

    @property
    def unfit(self) -> Hold | None:
        """Why the robot must not take off, or must land."""
        return self.failed_check

    def screen(self, packets: Sequence[bytes], neighbours: Neighbours, tick: int) -> Sequence[bytes]:
        """Take the protocol's own packets, and return the others."""
        return packets

    def accepts(self, frame: DecodedFrame, neighbours: Neighbours, tick: int) -> bool:
        """Read the protocol's note in a frame; return whether the rest of the frame may be used."""
        return True

    def place(
        self, pose: VehiclePose, neighbours: Neighbours, witness: PoseWitness, life: LifeControl, tick: int
    ) -> bool:
        """Check the start pose; return whether the setpoint must be put at the vehicle."""
        return False

    def observe(self, neighbours: Neighbours, life: LifeControl, systems: Components, tick: int) -> None:
        """Advance the protocol. `neighbours` must be up to date."""

    def unacknowledged(self) -> Hold | None:
        """Return why the robot is not `out`, unless `hold` says so."""
        return None

    def substitute(self, tick: int) -> bytes | None:
        """Return a packet to send instead of this tick's frame, b'' to send nothing, or None to send the frame."""
        return None

    def notes(self, tick: int) -> tuple[Raw, ...]:
        """Return the messages for this tick's frame."""
        return ()

    def status(self) -> tuple[tuple[str, str], ...]:
        """Return the robots that are not members, each with its stage."""
        return ()

    def refused(self) -> int:
        """Return how many of the protocol's own packets were not authentic."""
        return 0

    def leave(self) -> None:
        """Stop, and prepare a shutdown."""
        self.leaves = self.leaves or LEAVING

    def has_left(self, tick: int) -> bool:
        """Return whether the others can do without this robot."""
        return self.leaves is not None


def needs_no_majority(config: AgentConfig, neighbours: Neighbours, tick: int) -> bool:
    """Return whether a member starts unacknowledged, because scanners keep the robots apart and it has waited."""
    return not neighbours.is_leased and tick >= neighbours.liveness.boot + config.absent_after
