"""What extensions add to a robot's path planner, and the table of which robot needs which.

An extension's module is imported only by a robot that needs it. The base classes serve all other robots.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from importlib import import_module
from typing import TYPE_CHECKING, Any, Final

from mypy_extensions import mypyc_attr

from swarm_consensus.motion.planning.budget import Budget
from swarm_consensus.motion.planning.level_paths import LevelPaths, PlanningSpace
from swarm_consensus.motion.planning.path_guide import PathGuide
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.safety.rules import uses_passages
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from swarm_consensus.motion.mapping.site_map import SiteMap
    from swarm_consensus.motion.planning.sensed_paths import SensedPaths
    from swarm_consensus.motion.planning.zone_costs import ZoneTraffic

# Each row has a role, the condition under which a robot fills it, and the module and name of what fills it.
_TABLE: Final[tuple[tuple[str, Callable[[AgentConfig], bool], str, str], ...]] = (
    ("manoeuvres", lambda config: config.vehicle.dims == 3, "flight.overflight", "FlightManoeuvres"),
    ("manoeuvres", lambda config: config.vehicle.on_axle, "rovers.wide_corners", "WideCorners"),
    ("mapping", lambda config: any(peer.sees for peer in config.roster), "scanners.mapper", "Mapper"),
    ("costs", lambda config: bool(config.zones) or uses_passages(config), "rovers.path_costs", "zone_traffic"),
)


@mypyc_attr(allow_interpreted_subclasses=True)
class Manoeuvres:
    """How a kind of vehicle gets past walls. This one stays at its altitude, and heads for each corner of its path.

    `known` are the robot's shortest paths among the known walls.
    """

    def __init__(self, config: AgentConfig, known: ShortestPaths, geofence: Geofence | None) -> None:
        self.config = config
        self.known = known
        self.geofence = geofence

    def paths(self, space: PlanningSpace, lost: Sequence[Prism]) -> LevelPaths:
        """Return the vehicle's paths in a space, with these lost robots as further walls."""
        return LevelPaths(space, space.altitude, lost)

    def aim(self, position: Array, corner: Array, goal: Array, is_among_lost: bool) -> Array:
        """Return where to head for instead of the next corner of a path; all are (d,) m.

        `is_among_lost`: the path may avoid lost robots, of which `known` knows nothing.
        """
        return corner


@mypyc_attr(allow_interpreted_subclasses=True)
class ObstacleMapping:
    """How a robot learns of obstacles that the world file lacks. This one learns of none."""

    def __init__(self, config: AgentConfig, clearance: float, budget: Budget) -> None:
        self.config = config
        self.clearance = clearance  # m, from known walls
        self.budget = budget

    def site_map(self) -> SiteMap | None:
        """Return the map of the sensed obstacles, if the robot keeps one."""
        return None

    def reconfigure(
        self, known: ShortestPaths, altitude: float, fence: Array, closed: Sequence[Prism]
    ) -> SensedPaths | None:
        """Return the paths on that map at an altitude, m, inside a fence; `known` are those among the known walls.

        `closed` areas bound the paths, but are not on the map.
        """
        return None

    def way_back(self, known: ShortestPaths) -> PathGuide:
        """Return the paths inside the world's fence, for a robot that is outside an ordered one."""
        return known

    def update(self, context: TickContext, lost: Sequence[Prism], zones: ZoneTraffic | None) -> None:
        """Map what the robot has sensed in one tick. `lost` are the lost robots as walls."""

    def around(self, position: Array, goal: Array, waypoint: Array) -> Array:
        """Return the next waypoint around the sensed obstacles, given that among the known walls; all are (d,) m."""
        return waypoint


def manoeuvres_for(config: AgentConfig, known: ShortestPaths, geofence: Geofence | None) -> Manoeuvres:
    """Return a robot's manoeuvres. On open ground it first needs them in motion, so keep their modules small."""
    manoeuvres: Manoeuvres = (_chosen("manoeuvres", config) or Manoeuvres)(config, known, geofence)
    return manoeuvres


def mapping_for(config: AgentConfig, clearance: float, budget: Budget) -> ObstacleMapping:
    mapping: ObstacleMapping = (_chosen("mapping", config) or ObstacleMapping)(config, clearance, budget)
    return mapping


def costs_for(config: AgentConfig) -> ZoneTraffic | None:
    """Return what makes some paths dearer than their length; None if nothing does."""
    make = _chosen("costs", config)
    costs: ZoneTraffic | None = None if make is None else make(config)
    return costs


def _chosen(wanted: str, config: AgentConfig) -> Any:
    """Import and return what fills a role on a robot; None if no row applies."""
    for role, is_needed, module, name in _TABLE:
        if role == wanted and is_needed(config):
            return getattr(import_module(f"swarm_consensus.{module}"), name)
    return None
