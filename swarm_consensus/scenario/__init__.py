"""The world file, version 1: one YAML file with site, radio, robots, mission, faults and expectations.

Lengths are in metres, times in seconds, angles in radians; the world frame is ENU. docs/worlds.md explains every field.
`swarm schema` takes each field's description from its trailing comment.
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
from swarm_consensus.scenario.mission import External, Mission, PeakSpec, Plugin, ShapeSpec
from swarm_consensus.scenario.numbers import Choice, Field, Interest, Lie, Quantity
from swarm_consensus.scenario.sortie import Sortie, SortieFault
from swarm_consensus.scenario.trust import Attacker, Bundle, CommandSpec, DecisionSpec, Operator, Security
from swarm_consensus.scenario.vehicles import Origin, Scanner, Vehicle
from swarm_consensus.scenario.world import (
    Control,
    Fault,
    Gust,
    NoticeSpec,
    Obstacle,
    Partition,
    Pedestrian,
    People,
    Radio,
    Robot,
    Sensors,
    SharedMap,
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
    "External",
    "Fault",
    "Field",
    "Gust",
    "Interest",
    "Job",
    "Lie",
    "Mission",
    "NotNegative",
    "NoticeSpec",
    "Number",
    "Obstacle",
    "Operator",
    "Origin",
    "Partition",
    "PeakSpec",
    "Pedestrian",
    "People",
    "Permits",
    "Plugin",
    "Point",
    "Positive",
    "Quantity",
    "Radio",
    "Robot",
    "Scanner",
    "Scenario",
    "Security",
    "Sensors",
    "ShapeSpec",
    "Share",
    "SharedMap",
    "Sortie",
    "SortieFault",
    "Spawn",
    "Squads",
    "Strict",
    "Vehicle",
    "When",
]


class Scenario(Strict, frozen=True):
    """A parsed world file."""

    file_version: Literal[1]
    name: str
    bounds_m: list[Point]  # the fence: two opposite corners, or a polygon
    radio: Radio
    robots: list[Robot]
    duration_s: Positive
    description: str = ""
    altitude_m: tuple[Number, Number] = (0.3, 3.0)  # band for the centres of multirotors
    origin: Origin | None = None  # geodetic position of the world frame
    floor_plan: str = ""  # YAML file of a Nav2 map, which the console shows as its background; robots never read it
    obstacles: list[Obstacle] = []
    parking_m: list[list[Point]] = []  # polygons in which switched-off robots stand, with `control.starts: anywhere`
    people: People | None = None  # None: robots take all obstacles to stand still
    pedestrians: list[Pedestrian] = []  # simulation only
    vehicles: dict[str, Vehicle] = {}  # in addition to the presets
    shared_map: SharedMap = SharedMap()  # used if a vehicle has a scanner
    armed: bool = True  # False: no robot moves before an `arm` order
    mission: Mission = Mission()
    external: External = External()
    faults: list[Fault] = []
    notices: list[NoticeSpec] = []  # simulation only
    gusts: list[Gust] = []
    sortie: Sortie | None = None  # simulation only; None: multirotors start in the air, without an autopilot
    quantities: list[Quantity] = []
    lies: list[Lie] = []
    choices: list[Choice] = []
    agreement: Agreement | None = None
    squads: Squads | None = None  # None: all robots share one log
    decisions: list[DecisionSpec] = []
    bundle: Bundle | None = None
    security: Security | None = None  # None: frames are not authenticated
    operators: list[Operator] = []
    commands: list[CommandSpec] = []
    attackers: list[Attacker] = []
    battery: Battery | None = None
    docks: list[Dock] = []
    claims: Claims | None = None  # docks arbitrate on their own; None: agreement.permits
    systems: list[Plugin] = []  # users' systems
    control: Control = Control()
    expect: Expect = Expect()

    @property
    def power_faults(self) -> list[Fault]:
        """The crashes and shutdowns, without the faults of radios."""
        return [fault for fault in self.faults if not fault.of_radio]
