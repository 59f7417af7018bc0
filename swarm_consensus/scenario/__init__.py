"""The scenario file, version 1: one YAML that says world, radio, robots, mission, faults and expectations.

Lengths in metres, times in seconds, angles in radians, world frame ENU. docs/worlds.md explains every field.
"""

from typing import Literal

from swarm_consensus.scenario.basics import (
    LARGEST,
    Commits,
    NotNegative,
    Number,
    Point,
    Positive,
    Share,
    Strict,
)
from swarm_consensus.scenario.expect import Expect
from swarm_consensus.scenario.facts import Agreement, Battery, Claims, Dock, Job, Permits, Squads, When
from swarm_consensus.scenario.mission import Mission, PeakSpec, Plugin, ShapeSpec
from swarm_consensus.scenario.numbers import Choice, Field, Interest, Lie, Quantity
from swarm_consensus.scenario.sortie import Sortie, SortieFault
from swarm_consensus.scenario.trust import Attacker, Bundle, CommandSpec, DecisionSpec, Operator, Security
from swarm_consensus.scenario.vehicles import Origin, Vehicle
from swarm_consensus.scenario.world import (
    Control,
    Fault,
    Gust,
    Obstacle,
    Partition,
    Radio,
    Robot,
    Sensors,
    Spawn,
)

__all__ = [
    "LARGEST",
    "Agreement",
    "Attacker",
    "Battery",
    "Bundle",
    "Choice",
    "Claims",
    "CommandSpec",
    "Commits",
    "Control",
    "DecisionSpec",
    "Dock",
    "Expect",
    "Fault",
    "Field",
    "Gust",
    "Interest",
    "Job",
    "Lie",
    "Mission",
    "NotNegative",
    "Number",
    "Obstacle",
    "Operator",
    "Origin",
    "Partition",
    "PeakSpec",
    "Permits",
    "Plugin",
    "Point",
    "Positive",
    "Quantity",
    "Radio",
    "Robot",
    "Scenario",
    "Security",
    "Sensors",
    "ShapeSpec",
    "Share",
    "Sortie",
    "SortieFault",
    "Spawn",
    "Squads",
    "Strict",
    "Vehicle",
    "When",
]


class Scenario(Strict, frozen=True):
    """A whole scenario."""

    file_version: Literal[1]
    name: str
    bounds_m: list[Point]  # the fence: two opposite corners, or a polygon
    radio: Radio
    robots: list[Robot]
    duration_s: Positive
    description: str = ""
    altitude_m: tuple[Number, Number] = (0.3, 3.0)  # band for the centres of multirotors
    origin: Origin | None = None  # None: nobody needs to know where on earth it is
    obstacles: list[Obstacle] = []
    vehicles: dict[str, Vehicle] = {}  # beside the presets
    armed: bool = True  # False: no robot moves before a commander orders so
    mission: Mission = Mission()
    faults: list[Fault] = []
    gusts: list[Gust] = []
    sortie: Sortie | None = None  # simulation only; None: multirotors start in the air, without an autopilot
    quantities: list[Quantity] = []
    lies: list[Lie] = []
    choices: list[Choice] = []
    agreement: Agreement | None = None
    squads: Squads | None = None  # None: all robots share one log
    decisions: list[DecisionSpec] = []
    bundle: Bundle | None = None
    security: Security | None = None  # None: frames are not sealed
    operators: list[Operator] = []
    commands: list[CommandSpec] = []
    attackers: list[Attacker] = []
    battery: Battery | None = None
    docks: list[Dock] = []
    claims: Claims | None = None  # docks arbitrate alone; None: by agreement.permits
    systems: list[Plugin] = []  # of the user's own
    control: Control = Control()
    expect: Expect = Expect()
