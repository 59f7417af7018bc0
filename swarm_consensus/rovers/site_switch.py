"""The site of one running robot: which one it obeys, and which one it is to obey next.

The system `site_updates` asks for a site. `SiteExtension` switches to it at the start of the first tick in which
the robot meets its restrictions. Until then it leaves what that site closes.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import replace
from typing import Final, Protocol

import numpy as np
import shapely

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.destination import Destination
from swarm_consensus.rovers.site_change import SiteChange
from swarm_consensus.safety.obstacles import Prism, convex_pieces
from swarm_consensus.safety.shield import Shield

MAP_FIELDS: Final = ("obstacles", "walls", "fence", "parking", "blocking")
_SITE_FIELDS: Final = (*MAP_FIELDS, "zones", "corridors", "teammates", "joint", "fingerprint")
_SLIVER: Final = 1e-6  # m^2


class SiteComparison(Protocol):
    """What `WorldCheck` knows of the sites of other robots."""

    is_site_known: bool
    other_site: int


class SiteSwitch:
    """The state that the robot's parts and the system share.

    Attributes
    ----------
    obeyed
        The configuration whose site is in force on this robot; None while that is the one it was started with.
    change
        The one that is due, or None.
    version
        The number of the version that the robot works with; 0 if its site is none of the fleet's.
    is_deferred
        The robot does not meet the restrictions of that site yet.
    is_outdated
        Returns whether the fleet has gone on to a site that this robot does not obey yet.
    world, shield
        Those parts of the robot.
    """

    def __init__(self, config: AgentConfig, shield: Shield, world: SiteComparison) -> None:
        self._config = config
        self.obeyed: AgentConfig | None = None
        self.change: SiteChange | None = None
        self.version = 1
        self.is_deferred = False
        self.is_outdated: Callable[[], bool] = lambda: False
        self.world = world
        self.shield = shield

    def ask_for(self, following: AgentConfig) -> None:
        """Switch to the site of another configuration of this robot, instead of any that is due."""
        if following is self.obeyed:
            self.change = None
        elif self.change is None or self.change.following is not following:
            self.change = SiteChange(self._config, following)
            self.is_deferred = False

    def defer(self) -> bool:
        """Set and return `is_deferred`. A rover that is starting will leave too, if its site was once the fleet's."""
        change, shield = self.change, self.shield
        is_starting = shield.is_placed and not shield.admitted and self._config.vehicle.dims == 2 and self.version > 0
        self.is_deferred = change is not None and (shield.is_driving or is_starting) and not change.is_met(shield)
        return self.is_deferred

    def switch(self, following: AgentConfig) -> bool:
        """Write the site that is due into the robot's configuration, and return whether its map or zones differ."""
        config = self._config
        is_same = config.zones == following.zones and _map_of(config) == _map_of(following)
        places = {name: _kept(config.places.get(name), place) for name, place in following.places.items()}
        # all parts of the robot hold this object
        for name in _SITE_FIELDS:
            object.__setattr__(config, name, getattr(following, name))
        object.__setattr__(config, "places", places)
        parts = [each.part for each in following.systems]
        others = [each for each in config.systems if each.part not in parts]
        object.__setattr__(config, "systems", (*others, *following.systems))
        object.__setattr__(config, "site_revision", config.site_revision + 1)
        self.obeyed = following
        self.change = None
        return not is_same


def joint_config(old: AgentConfig, new: AgentConfig) -> AgentConfig:
    """Return the configuration with the restrictions of both sites. It keeps the places and docks of the `old` one."""
    lost = shapely.Polygon(old.fence).difference(shapely.Polygon(new.fence))
    pieces = convex_pieces(lost) if lost.area > _SLIVER else []
    outside = tuple([Prism(shapely.get_coordinates(piece)[:-1], math.inf) for piece in pieces])
    return replace(
        old,
        obstacles=(*_both(old.obstacles, new.obstacles), *outside),
        parking=_both(old.parking, new.parking),
        zones=(*old.zones, *[zone for zone in new.zones if zone not in old.zones]),
        corridors=tuple([each for each in old.corridors if each in new.corridors]),
        joint=(old, new),
    )


def has_same_floor(one: AgentConfig, other: AgentConfig) -> bool:
    """Return whether two sites have the same walls, geofence and approach corridors."""
    return _map_of(one)[:3] == _map_of(other)[:3] and set(one.corridors) == set(other.corridors)


def opens_parking(old: AgentConfig, new: AgentConfig) -> bool:
    """Return whether a point is in a parking area of the `old` site, but in none of the `new` one."""
    if set(map(_key, old.parking)) <= set(map(_key, new.parking)):
        return False
    was, stays = [shapely.union_all([shapely.Polygon(area.polygon) for area in each.parking]) for each in (old, new)]
    return bool(was.difference(stays).area > _SLIVER)


def _both(old: tuple[Prism, ...], new: tuple[Prism, ...]) -> tuple[Prism, ...]:
    known = set(map(_key, old))
    return (*old, *[each for each in new if _key(each) not in known])


def _key(prism: Prism) -> tuple[bytes, float]:
    return prism.polygon.tobytes(), prism.height


def _map_of(config: AgentConfig) -> list[object]:
    """Return the `MAP_FIELDS` in a form that can be compared."""
    values = [getattr(config, name) for name in MAP_FIELDS]
    return [each.tobytes() if isinstance(each, np.ndarray) else list(map(_key, each)) for each in values]


def _kept(old: Destination | None, new: Destination) -> Destination:
    """Return the old object for a place that has not changed, so that trips to it go on."""
    if old is None or not np.array_equal(old.position, new.position):
        return new
    others = [name for name in Destination.__dataclass_fields__ if name != "position"]
    return old if all(getattr(old, name) == getattr(new, name) for name in others) else new
