"""What happens between the winning intent and the shield: all steps that may change the velocity, in their order.

Each step changes a `MotionProposal`, or settles it and so ends the series. All of this only proposes.
"""

from __future__ import annotations

from collections.abc import Callable
from enum import IntEnum, auto
from typing import Final, TypeAlias

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.robot.intents import Source
from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.robot.override import LawOutput, Override
from swarm_consensus.robot.table import RowTable
from swarm_consensus.robot.tick_context import TickContext, TickDecision
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.shield import STILL, MotionRequest
from swarm_consensus.utilities.arrays import Vector, norm, spatial


class ShapingStep(IntEnum):
    """`guidance.steps` has the steps of the core. Extensions add those that are marked."""

    BASELINE = auto()  # only in a simulation without the shield: the velocity skips all other steps
    # These change `MotionProposal.preferred` and `MotionProposal.override`.
    TRAFFIC = auto()  # yield requests, right of way, and waiting for a zone
    BEHAVIOUR_NOTE = auto()  # the behaviour's message goes out although another source steers
    AGREED_SPEED = auto()
    CORRIDOR_EXIT = auto()  # extension: a rover leaves an approach corridor before it goes elsewhere
    EXTERNAL_CONTROLLER = auto()  # extension: Nav2 carries the motion out
    # These set `MotionProposal.velocity` and `MotionProposal.command`, and may settle the proposal.
    SPEED_LIMIT = auto()
    NARROW_PASSAGE = auto()  # extension: a pilot steers a rectangle
    DIRECT_COMMAND = auto()  # a command passes the constraints as it is, if it can
    STANDSTILL = auto()  # an announced stop, a constraint that allows no motion, or a reservation
    # These assist the source. With ``mission.assist: false``, a law's velocity skips them.
    VERTICAL_SPEED = auto()
    AIRSPACE = auto()  # extension: drones pass above and below each other in good time
    KEEPING_RIGHT = auto()
    RIGHT_HAND_RULE = auto()
    UNHEARD_ROBOTS = auto()  # extension: a wide berth for robots that only scanners show
    WALL_DISTANCE = auto()
    STRAYED_VEHICLE = auto()  # the setpoint moves to a vehicle that is beyond its tracking error bound
    UNEVEN_GROUND = auto()  # extension: a drone climbs ahead of a slope
    STALLED_VEHICLE = auto()
    RESUMED_SPEED = auto()  # extension: after a slowdown among people
    ACCELERATION = auto()
    # These anticipate limits of the shield, which deadlock resolution would otherwise take for an obstacle.
    SCANNER_SPEED = auto()  # extension
    UNHEARD_ROBOTS_SPEED = auto()  # extension
    DESCENT_ONLY = auto()  # a drone that is away from its setpoint moves only vertically


_FIRST_WITH_VELOCITY: Final = int(ShapingStep.SPEED_LIMIT)
_FIRST_ASSISTING: Final = int(ShapingStep.VERTICAL_SPEED)
_LAST_ASSISTING: Final = int(ShapingStep.ACCELERATION)
_CAUSES: Final = {int(step): step.name.lower() for step in ShapingStep}
_UNCHANGED: Final = 1e-6  # m/s


class MotionProposal:
    """One tick's motion, on its way from the `source` that has won to the shield.

    Attributes
    ----------
    override
        How the robot is steered; None if the rules of traffic have changed the source's velocity.
    law
        The output of the motion law or the policy that drives, or None.
    command
        A command that is to reach the vehicle as it is, or None.
    velocity
        What is to be requested, m/s.
    previous
        The velocity from which the robot accelerates, m/s.
    unturned
        The velocity before the right-hand rule, m/s; None if that step has not run.
    labels
        Limits that the steps have applied, to be reported among the active constraints.
    causes
        The steps that have changed a law's velocity, by their names in lower case.
    obstruction
        What a step has slowed the command down for, or None.
    """

    def __init__(
        self,
        now: TickContext,
        pose: VehiclePose,
        situation: Situation,
        source: Source,
        override: Override,
        decision: TickDecision,
    ) -> None:
        self.now = now
        self.pose = pose
        self.situation = situation
        self.source = source
        self.decision = decision
        self.stated = override  # by the source
        self.override: Override | None = override
        self.preferred: PreferredVelocity = override.preferred
        self.law: LawOutput | None = override.law
        self.leaves_approach = False  # a step has replaced the source's motion by the way out of a station
        self.command: VelocityCommand | None = None
        self.velocity = STILL
        self.previous = STILL
        self.unturned: Vector | None = None
        self.labels: tuple[Limit, ...] = ()
        self.causes: tuple[str, ...] = ()
        self.obstruction: Limit | None = None
        self.is_assisted = True
        self.is_settled = False
        self.request: MotionRequest | None = None

    def settle(self, request: MotionRequest | None) -> None:
        """Skip the remaining steps, and make this request; None to stand."""
        self.request = request
        self.is_settled = True


Shaper: TypeAlias = Callable[[MotionProposal], None]


def shape(steps: RowTable[Shaper], proposal: MotionProposal) -> MotionRequest | None:
    """Run a robot's steps, and return the request for the shield."""
    law = proposal.law
    before = STILL if law is None else spatial(proposal.preferred.velocity)
    if law is not None and differ(before, spatial(law.preferred.velocity)):
        proposal.causes = ("ordered_altitude",)
    for place, step in enumerate(steps.entries):
        row = steps.rows[place]
        if proposal.is_assisted or not _FIRST_ASSISTING <= int(row) <= _LAST_ASSISTING:
            step(proposal)
            if law is not None:
                before = _note_change(proposal, row, before)
            if proposal.is_settled:
                return proposal.request
    proposal.settle(MotionRequest(proposal.velocity))
    return proposal.request


def differ(first: Vector, second: Vector) -> bool:
    """Return whether two velocities, m/s, differ by more than rounding."""
    return norm(first[0] - second[0], first[1] - second[1], first[2] - second[2]) > _UNCHANGED


def _note_change(proposal: MotionProposal, row: IntEnum, before: Vector) -> Vector:
    """Name a step among the causes if it has changed the velocity, and return the velocity after it."""
    after = spatial(proposal.preferred.velocity) if int(row) < _FIRST_WITH_VELOCITY else proposal.velocity
    if proposal.request is not None and proposal.command is None and int(row) >= _FIRST_WITH_VELOCITY:
        after = proposal.request.velocity
    if differ(before, after):
        proposal.causes = (*proposal.causes, _CAUSES[int(row)])
    return after
