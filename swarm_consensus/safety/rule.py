"""A rule of the shield, and the order of all rules. A robot has only the rules that its world and its vehicle need.

A rule restricts: it adds constraints that zero velocity satisfies, lowers speed limits, and scales commands down. The
one exception is `Rule.supervise`, in which a rule with a proof of its own may stand in for the motion lease.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from enum import IntEnum, auto
from typing import NamedTuple

from mypy_extensions import mypyc_attr

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import Limit, SpeedRule
from swarm_consensus.safety.reasons import Hold
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.utilities.arrays import Vector, norm


class RuleRow(IntEnum):
    """Rules observe and constrain in this order. They supervise and check commands in the reverse order."""

    APPROACH_CORRIDOR = auto()
    WALLS = auto()  # core: obstacles and geofences
    SCANS = auto()
    ROVER_BODY = auto()
    TERRITORIES = auto()
    CLOSE_PASSING = auto()  # core, of a rover whose margin shrinks with its speed
    LANE_BORDER = auto()
    NEIGHBOURS = auto()  # core: separation and links
    OWN_PLANES = auto()  # core: those that the robot has announced
    LINE_OF_SIGHT = auto()
    ALTITUDE_BAND = auto()  # core
    TERRAIN = auto()
    GROUNDED_DRONES = auto()
    CLOSED_AREAS = auto()  # core: what systems close, and where unlocated robots may be
    TEAMMATES = auto()
    SCAN_FAULT = auto()
    ZONES = auto()
    OTHER = auto()


@mypyc_attr(free_list_len=1)
class Measurement:
    """What the robot knows of its vehicle in one tick. `position` is in m, and None without usable odometry."""

    def __init__(self, tick: int, position: Vector | None) -> None:
        self.tick = tick
        self.position = position
        self.heading = 0.0  # rad
        self.forward = 0.0  # m/s, of a rover
        self.yaw_rate = 0.0  # rad/s, of a rover
        self.age = 0.0  # s, of these two
        self.stopping_point: RobotPlace | None = None  # set while the vehicle is away from its segment
        self.is_controlled = True  # it has passed its start check, and follows commands
        self.is_admitted = True  # as of the last tick
        self.has_joystick = False  # the takeover input has a command
        self.scans: Sequence[Scan] = ()


class ExcessError:
    """A robot's own errors beyond the bounds of the world file, m."""

    def __init__(self) -> None:
        self.tracking = 0.0
        self.horizontal = 0.0  # of its position
        self.vertical = 0.0

    @property
    def total(self) -> float:
        """The sum of the errors in the plane."""
        return self.tracking + self.horizontal


class SpeedCaps:
    """One tick's speed limits, m/s. A rule may only lower them."""

    def __init__(self, speed: float) -> None:
        self._speed = speed
        self.planned = speed  # at which sources of motion ask to move
        self.setpoint = speed
        self.tracking = math.inf  # of the tracking controller, which may be catching up
        self.command = math.inf  # of the vehicle's centre
        self.body = math.inf  # of the fastest point of its body
        self.label: Limit | None = None  # names the rule among the active constraints, above `labelled_speed`
        self.labelled_speed = math.inf

    def reset(self) -> None:
        self.planned = self._speed
        self.setpoint = self._speed
        self.tracking = math.inf
        self.command = math.inf
        self.body = math.inf
        self.label = None

    def labelled(self, active: tuple[Limit, ...], wanted: Vector) -> tuple[Limit, ...]:
        """Add the `label` to the active constraints if its rule slows the `wanted` velocity down."""
        if self.label is not None and self.labelled_speed < norm(wanted[0], wanted[1], wanted[2]):
            return (*active, self.label)
        return active


class MotionPermit:
    """Whether the other robots allow for this one's motion in this tick."""

    def __init__(self) -> None:
        self.admitted = False  # the start checks have passed, and the other robots know of this one
        self.barred: Hold | None = None  # the admission protocol's reason to stop
        self.cut_off: Hold | None = None  # why the other robots rely on this one to stand
        self.pinned: Hold | None = None  # why they rely on it to move only vertically
        self.rests_on_lease = True  # False while a rule stands in for the motion lease
        self.needs_link = True  # False while it may move without a maintained link
        self.has_movers = True  # False while no other robot can move, and so none needs a way out


class Shortfall(NamedTuple):
    """A clearance that a newly placed segment lacks."""

    lack: float  # m
    away: Vector  # points from the obstacle to the segment
    obstacle: str  # its name, for the status


@mypyc_attr(allow_interpreted_subclasses=True)
class Rule:
    """Override the hooks that the rule needs. In each tick they are called in the order in which they stand here."""

    def __init__(self, row: RuleRow = RuleRow.OTHER, speed_rule: SpeedRule = SpeedRule.NONE) -> None:
        self.row = row
        self.speed_rule = speed_rule  # its name in the status, while its `reported_speed` is the lowest

    def follow_site(self) -> None:
        """Take over the site that the configuration has after an update."""

    def note_placement(self) -> None:
        """Note that the segment has been put where the vehicle is, which may be anywhere."""

    def prepare(self, tick: int) -> None:
        """Update the table of the other robots, before the distances to them are measured."""

    def observe(self, vehicle: Measurement) -> None:
        """Update the rule's state. The table of the other robots is up to date."""

    def limit_speed(self, caps: SpeedCaps) -> None:
        """Lower this tick's speed limits."""

    def supervise(self, permit: MotionPermit) -> None:
        """Change what the motion lease has decided. Granting more needs a proof."""

    def shortfalls(self) -> Sequence[Shortfall]:
        """Return the clearances that the segment lacks. This is called only after a placement."""
        return ()

    def fault(self) -> Hold | None:
        """Return why the rule lacks its sensor data, for the table of stops."""
        return None

    def constrain(self, into: Constraints) -> None:
        """Add the rule's constraints on the setpoint's velocity. Zero velocity must satisfy them."""

    def must_stand(self) -> bool:
        """Return whether the vehicle must get no command at all, not even a turn."""
        return False

    def note_step(self, setpoint: Vector, tail: Vector | None) -> None:
        """Take the segment at the end of this tick, m."""

    def let_through(self, linear: Vector, yaw_rate: float, share: float) -> float:
        """Return the share of a command that may be sent, at most `share`; m/s in the heading frame, and rad/s."""
        return share

    def note_command(self, linear: Vector, yaw_rate: float, share: float) -> None:
        """Record that this `share` of a command is sent."""

    def reported_speed(self) -> float:
        """Return the speed to which the rule limits the robot, for the status, m/s."""
        return math.inf
