"""Checks an update against the running fleet, before anybody signs it."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

import numpy as np
import shapely

from swarm_consensus.motion.planning.free_space import free_space, walls_of
from swarm_consensus.motion.planning.wall_distances import planning_walls
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.network.manifest import Manifest
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.fingerprint import Fingerprint
from swarm_consensus.safety.obstacles import blocking_walls
from swarm_consensus.safety.rules import wall_clearance
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.fingerprint import SITE_SECTIONS, fingerprint_of, takes_updates
from swarm_consensus.scenario.identities import devices_of
from swarm_consensus.scenario.placement import PlacedRobot, place
from swarm_consensus.systems.site_updates.content import LARGEST, pack_site, site_of, with_site
from swarm_consensus.systems.site_updates.restarts import needs_restart
from swarm_consensus.systems.site_updates.status import SiteStatus
from swarm_consensus.systems.site_updates.versions import Succession, signed_version, swarm_mark, update_id

NO_LOG = (
    "the site of this fleet cannot be updated while it runs: that needs the section agreement, and neither squads nor "
    "decisions; give all robots a new folder instead"
)
_REPAIR = "give all robots a new folder, and restart them"
_LEAST_ENTRY = 300  # bytes of a log entry that an announcement needs


class SiteReview:
    """The change from the world that is `running` to the `wanted` one. `robots` are those of the former.

    `has_keys` says whether the robots verify signatures.
    """

    def __init__(self, running: Scenario, wanted: Scenario, robots: Sequence[PlacedRobot], *, has_keys: bool) -> None:
        self._has_keys = has_keys
        self.running = running
        self.updated = with_site(running, site_of(wanted))  # what the robots will have
        self._wanted = wanted
        self._robots = robots
        self.data = pack_site(site_of(wanted))
        self.before, self.after = [fingerprint_of(each, robots) for each in (running, self.updated)]

    def problems(self, positions: Mapping[str, Sequence[float]]) -> Iterator[str]:
        """Yield why the update is refused. `positions` are those of the robots, [x, y, z] m, as far as known."""
        running = self.running
        if not takes_updates(running):
            yield NO_LOG
            return
        if settings := _changed_settings(running, self._wanted, self._robots):
            yield f"it changes the fleet's settings, which must stay: {', '.join(settings)}; undo that, or {_REPAIR}"
            return
        yield from [f"{why}; {_REPAIR}" for why in needs_restart(running, self.updated)]
        if self._has_keys and not {*devices_of(self.updated)} <= {*devices_of(running)}:
            yield f"it adds the first door, and the robots have no key of its executor; {_REPAIR}"
        if len(self.data) > LARGEST:
            yield f"its site has {len(self.data)} bytes, must have at most {LARGEST}; raise map.tolerance_m"
        if running.agreement is not None and (size := running.agreement.message_bytes) < _LEAST_ENTRY:
            yield f"agreement.message_bytes is {size}, must be at least {_LEAST_ENTRY} for an update; {_REPAIR}"
        yield from self._shut_in(positions)

    def signed(self, report: SiteStatus, swarm: bytes, key: PrivateKey) -> Manifest:
        """Return the next version by a robot's `report`, or the one that is under way if that has the same site."""
        succession = Succession(self.before.site, self.after.site, swarm_mark(swarm))
        repeated = signed_version(report.newest, succession, self.data, key)
        is_pending = update_id(repeated) == report.coming
        return repeated if is_pending else signed_version(report.newest + 1, succession, self.data, key)

    def _shut_in(self, positions: Mapping[str, Sequence[float]]) -> Iterator[str]:
        """A robot that the new site leaves in a free part must still reach its main part, or else some place."""
        old, new = [agent_configs(each, self._robots, equipped=False) for each in (self.running, self.updated)]
        for before, after in zip(old, new, strict=True):
            name = before.roster[before.index].name
            if name not in positions or before.task.base == before.index:
                continue
            x, y, z = positions[name]
            here, (was, will) = shapely.Point(x, y), [_rooms(each, z * (each.dims == 3)) for each in (before, after)]
            reached = min(was, key=here.distance, default=shapely.Polygon())
            rooms = [each for each in will if each.intersects(reached)]
            room = min(rooms, key=lambda each: each.intersection(reached).distance(here), default=None)
            if room is None or _is_cut_off(room, rooms, reached, after):
                yield f"it shuts {name} in at [{x:.1f}, {y:.1f}]; move that robot first, or leave a way for it"


def _is_cut_off(room: shapely.Polygon, rooms: list[shapely.Polygon], was: shapely.Polygon, config: AgentConfig) -> bool:
    """Return whether a robot's `room` has become a lesser one of the `rooms` that its old one `was` is divided into."""
    entrances = [e.corridor.point(-e.corridor.length) if e.corridor else e.position[:2] for e in config.places.values()]
    points = shapely.points(np.array(entrances).reshape(-1, 2))

    def worth(each: shapely.Polygon) -> tuple[int, float]:
        return int(shapely.dwithin(each, points, config.vehicle.radius).sum()), each.intersection(was).area

    return worth(room) < max(map(worth, rooms))


def _rooms(config: AgentConfig, altitude: float) -> list[shapely.Polygon]:
    clearance = wall_clearance(config)
    walls = [wall.polygon for wall in blocking_walls(planning_walls(config), altitude, clearance)]
    free = free_space(walls_of(walls, config.fence), shapely.Polygon(config.fence), clearance)
    return [part for part in shapely.get_parts(free) if not part.is_empty]


def _changed_settings(running: Scenario, wanted: Scenario, robots: Sequence[PlacedRobot]) -> list[str]:
    """The starts of a group are drawn, and depend on the site, so only those that the files state are compared."""
    old = fingerprint_of(running, robots)
    new: Fingerprint = fingerprint_of(wanted, place(wanted, np.random.default_rng(0)))
    found = [name for name in old.differences(new.sections) if name not in SITE_SECTIONS]
    starts = [
        [(each.position_m, each.heading_rad, each.spawn) for each in e.robots if not each.added]
        for e in (running, wanted)
    ]
    return [name for name in found if not name.startswith("start") or starts[0] != starts[1]]
