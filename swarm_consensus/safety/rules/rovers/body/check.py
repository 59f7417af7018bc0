"""The last check of a rover's command: the space that its body sweeps until it stands must be known to be free.

Usually the constraints on the segment prove that: the bounding circle is free wherever the vehicle can be, so every
command passes. The rule computes the sweep where that proof fails:

- In *creep mode* the segment lacks its clearance, as in a passage or an approach corridor. The sweep must then miss
  the mapped walls, and lie on the floor that the scanners have shown to be free.
- Something has come within the clearance. The sweep must then miss its returns.

See S16 in docs/specification/unmapped-obstacles.md. Points are complex numbers, m.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from functools import cache
from typing import Final

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.limits import UNSEEN, Limit
from swarm_consensus.safety.obstacles import decomposed
from swarm_consensus.safety.rules.rovers.body.floor import SeenFloor
from swarm_consensus.safety.rules.rovers.body.leaving import Allowance, are_behind
from swarm_consensus.safety.rules.rovers.body.momentum import Momentum
from swarm_consensus.safety.rules.rovers.body.shape import NOISE, BodyShape, BodySweep
from swarm_consensus.safety.rules.rovers.body.station import StationSurface
from swarm_consensus.safety.rules.scans.outline import SCAN
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.settings.corridor import ApproachCorridor
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.utilities.arrays import Vector

_SHARES: Final = (1.0, 0.5, 0.25, 0.1)  # of a command, that are tried
_FENCE: Final = Limit("fence")
_OFF_FLOOR: Final = Limit("teammates")
_LOOKOUT: Final = 1.0  # m beyond twice the clearance, up to which scans count
_NO_FARTHER: Final = 0.001  # m
_NOTHING: Final = np.zeros(0, dtype=complex)


class SweepCheck:
    """One rover's state. In each tick, call `observe` and `update`.

    Parameters
    ----------
    clearance
        That of its bounding circle, m.
    uses_passages
        Whether it may creep outside approach corridors.
    team_floor
        Where its teammates assume that it moves; None if they assume nothing.

    Attributes
    ----------
    requested
        Set it in each tick to enter creep mode, or to stay in it.
    creeps
        Whether the rover is in creep mode.
    is_fenced
        Whether that mode covers the geofence. It does not if the body was across the fence when the mode began.
    station
        The surface at the end of the corridor that the rover is in, or None.
    """

    def __init__(
        self, config: SafetyConfig, clearance: float, uses_passages: bool, team_floor: shapely.Geometry | None = None
    ) -> None:
        vehicle = config.vehicle
        self.shape = BodyShape(vehicle, covers_scanners=uses_passages)
        self.uses_passages = uses_passages
        self.speed = vehicle.creep_speed if uses_passages else math.inf  # m/s, the limit in creep mode
        self.floor = SeenFloor(vehicle.scanners, 2.0 * clearance + _LOOKOUT) if vehicle.scanners else None
        self.momentum = Momentum(vehicle, config.period)
        self._clearance = clearance
        self.follow_site(config, team_floor)
        self._pose: tuple[complex, float] | None = None
        self._error = 0.0  # m, of the position beyond the world file's bound
        self._is_placed = True  # and nothing is known about the place yet
        self._has_been_on_floor = False  # that of its teammates, since the placement
        self._floor_allowance = Allowance()
        self._station_allowance = Allowance()
        self._intruders = _NOTHING  # the returns within the clearance
        self._passed = (0.0, 0.0)  # the last command that has passed in this tick
        self.requested = False
        self.creeps = uses_passages
        self.is_fenced = False
        self.station: StationSurface | None = None

    def follow_site(self, config: SafetyConfig, team_floor: shapely.Geometry | None) -> None:
        self._team_floor = team_floor
        self._map = decomposed(config.obstacles, config.fence)
        self._obstacles = len(config.obstacles)
        self._inside = shapely.Polygon(config.fence)
        self._station_of = cache(lambda corridor: StationSurface(corridor, config.vehicle, self.shape, self._map))

    @property
    def is_checking(self) -> bool:
        """Whether a command can have a `blocker` in this tick."""
        return self.creeps or len(self._intruders) > 0

    @property
    def heading(self) -> float | None:
        """The rover's heading in this tick, rad; None if it is unknown."""
        return None if self._pose is None else self._pose[1]

    @property
    def off_floor(self) -> float:
        """The distance from the rover's centre to where its teammates assume that it moves, m."""
        if self._team_floor is None or self._pose is None:
            return 0.0 if self._team_floor is None else math.inf
        x, y = self._pose[0].real, self._pose[0].imag
        return (
            0.0
            if shapely.contains_xy(self._team_floor, x, y)
            else float(self._team_floor.distance(shapely.Point(x, y)))
        )

    def note_placement(self) -> None:
        """Note that the vehicle may be anywhere, and that earlier scans are void."""
        self.creeps = self.uses_passages
        self._is_placed = True
        self._has_been_on_floor = False

    def note_jump(self) -> None:
        """Discard the scans, because the odometry that placed them has jumped."""
        self._is_placed = self._is_placed or self.creeps
        if self.floor is not None:
            self.floor.forget()

    def observe(self, pose: tuple[complex, float] | None, scans: Sequence[Scan], error: float) -> None:
        """Take this tick's position and heading, its usable scans, and the position error beyond the bound, m."""
        self._pose = pose
        self._error = error
        self._passed = (0.0, 0.0)
        self._intruders = _NOTHING
        if self.floor is not None and scans:
            self.floor.receive(scans)

    def find_intruders(self, place: RobotPlace) -> None:
        """Note the returns within the clearance of a segment. Call it after `observe`, unless there can be none."""
        assert self.floor is not None
        self._intruders = self.floor.returns_about(place, self._clearance)

    def update(self, own: RobotPlace, clearance: float, corridor: ApproachCorridor | None, is_off: bool) -> None:
        """Choose the mode. To leave creep mode, the segment `own` needs a `clearance` from all walls, m.

        A vehicle that `is_off` its segment does not creep, since a pose that has jumped may show room where none is.
        """
        floor = self.floor
        self.station = None if corridor is None else self._station_of(corridor)
        is_wanted = corridor is not None or (self.uses_passages and (self.requested or len(self._intruders) > 0))
        if not (self.creeps or is_wanted):
            self._is_placed = False
            if floor is not None:
                floor.remember()
        elif self._pose is None or is_off or not (floor is None or floor.has_scans):
            self._pose = None
            self._is_placed = self._is_placed or not self.creeps  # a corridor has already lowered the clearance
            self.creeps = True
        else:
            self._creep(own, self._pose, clearance, is_wanted)

    def _creep(self, own: RobotPlace, pose: tuple[complex, float], clearance: float, is_wanted: bool) -> None:
        floor, was_placed = self.floor, self._is_placed
        segment = shapely.MultiPoint([(own.x, own.y), (own.u, own.v)]).convex_hull
        if was_placed or not self.creeps:
            self._begin(own, segment, self.shape.at(*pose))
        if floor is not None:
            floor.extend()
        if not self.off_floor:
            self._has_been_on_floor = True
            self._floor_allowance.renew()
        if self._station_allowance.is_granted and not self._is_at_station(pose):
            self._station_allowance.renew()
        if not is_wanted and self._has_room(own, segment, clearance):
            needed = max(clearance, self._clearance)
            self.creeps = not (floor is None or was_placed or floor.contains(segment, needed))

    def _begin(self, own: RobotPlace, segment: shapely.Geometry, body: shapely.Polygon) -> None:
        """Start from what is free by S11, or by A9 after a placement."""
        self.is_fenced = bool(self._inside.contains(body))
        self._floor_allowance.renew()
        self._station_allowance.renew()
        if self.floor is not None:
            if self._is_placed and not self._has_room(own, segment, self._clearance - NOISE):
                self.floor.restart(body.buffer(self.shape.margin + self.floor.error))
            else:
                self.floor.restart(segment.buffer(self._clearance))
        self.creeps = True
        self._is_placed = False

    def _has_room(self, own: RobotPlace, segment: shapely.Geometry, clearance: float) -> bool:
        is_seen = self.floor is not None and len(self.floor.returns_about(own, clearance)) > 0
        return not is_seen and self._label(self._walls_near(segment, clearance)) is None

    def _walls_near(self, shape: shapely.Geometry, margin: float) -> set[int]:
        """Return the indices of the mapped walls within a `margin` of a shape, m."""
        return {self._map.sources[piece] for piece in self._map.tree.query(shape, "dwithin", margin).tolist()}

    def _label(self, walls: set[int]) -> Limit | None:
        """Return the label of the first of these walls that the rule covers; or None."""
        first = min(walls, default=math.inf)
        if first < self._obstacles:
            return Limit("obstacle", name=f"obstacle {first + 1}")
        return _FENCE if walls and self.is_fenced else None

    def let_through(self, linear: Vector, yaw_rate: float, share: float) -> float:
        """Return the share of a command, m/s and rad/s, that has no `blocker`; at most `share`."""
        return share * self.share(share * linear[0], share * yaw_rate) if self.is_checking else share

    def note_command(self, linear: Vector, yaw_rate: float, share: float) -> None:
        self.momentum.note(share * linear[0], share * yaw_rate)

    def foremost(self, normal: complex, speed: float, yaw_rate: float) -> float:
        """Return the greatest n.x, m, that the true body may reach on a command, m/s and rad/s; inf without a pose."""
        if self._pose is None:
            return math.inf
        sweep = self.shape.swept(*self._pose, self.momentum.travel(speed, yaw_rate))
        ahead = shapely.get_coordinates(sweep.hulls) @ (normal.real, normal.imag)
        return float(ahead.max() + self._beyond(sweep))

    def share(self, speed: float, yaw_rate: float, spare: float = 0.0) -> float:
        """Return a share of a command that has no `blocker`; 0 if none is found."""
        return next((each for each in _SHARES if self.blocker(each * speed, each * yaw_rate, spare) is None), 0.0)

    def blocker(self, speed: float, yaw_rate: float, spare: float = 0.0) -> Limit | None:
        """Return what forbids a command, m/s and rad/s, or is within `spare` of doing so, m; or None."""
        if not self.is_checking or (not spare and (speed, yaw_rate) == self._passed):
            return None
        if self.shape.is_round and not self.momentum.gears(speed):  # a turn would steer a disc that is still braking
            return None
        found = self._in_sweep(speed, yaw_rate, spare)
        if found is None:
            self._passed = (speed, yaw_rate)
        return found

    def _in_sweep(self, speed: float, yaw_rate: float, spare: float) -> Limit | None:
        pose = self._pose
        if pose is None or self._is_placed:
            return UNSEEN
        sweep = self.shape.swept(*pose, self.momentum.travel(speed, yaw_rate))
        if self.creeps:
            found = self._on_map(sweep, spare) or self._at_station(sweep, pose, speed, yaw_rate)
            return found or self._in_scans(sweep, pose, speed, spare) or self._leaves_floor(sweep)
        return SCAN if self._meets(sweep, pose, speed, self._intruders, spare) else None

    def _beyond(self, sweep: BodySweep) -> float:
        """Return how far the true body may be outside the hulls of a sweep, m."""
        return sweep.beyond + self.shape.margin + NOISE + self._error

    def _on_map(self, sweep: BodySweep, spare: float) -> Limit | None:
        margin = self._beyond(sweep) + spare
        walls = set[int]().union(*[self._walls_near(hull, margin) for hull in sweep.hulls])
        return self._label(walls if self.station is None else walls - self.station.sources)

    def _at_station(self, sweep: BodySweep, pose: tuple[complex, float], speed: float, yaw_rate: float) -> Limit | None:
        """A rover that lacks the station's margin already, as after a drift of its position, may still leave."""
        station = self.station
        if station is None or not any(station.is_near(hull, sweep.beyond) for hull in sweep.hulls):
            return None
        leaves = station.is_left_by(pose[1], speed, yaw_rate) and self._is_at_station(pose)
        if leaves and station.recedes(sweep, pose, speed, yaw_rate):
            return None
        if leaves and station.gap < station.safe_gap:  # it steers out along a surface that it may touch
            limit = self._station_allowance.limit(lambda: station.lack(self.shape.at(*pose)))
            if not any(station.is_near(hull, sweep.beyond - limit) for hull in sweep.hulls):
                return None
        return self._label(station.sources)

    def _is_at_station(self, pose: tuple[complex, float]) -> bool:
        """Return whether the body lacks the station's margin, or nearly so."""
        return self.station is not None and self.station.is_near(self.shape.at(*pose), 0.5 * NOISE)

    def _in_scans(self, sweep: BodySweep, pose: tuple[complex, float], speed: float, spare: float) -> Limit | None:
        floor, station = self.floor, self.station
        if floor is None:
            return None
        margin = sweep.beyond + self.shape.margin + self._error + spare
        returns = floor.returns[np.abs(floor.returns - pose[0]) < sweep.reach + margin + 2.0 * floor.error]
        if station is not None:
            returns = returns[~station.explains(returns)]
        if self._meets(sweep, pose, speed, returns, spare):
            return SCAN  # it may have been put on floor that was free
        if all(floor.contains(hull, margin, None if station is None else station.apron) for hull in sweep.hulls):
            return None
        return SCAN if (sweep.distances(returns) <= margin + 2.0 * floor.error).any() else UNSEEN

    def _meets(
        self, sweep: BodySweep, pose: tuple[complex, float], speed: float, returns: NDArray[np.complex128], spare: float
    ) -> bool:
        """Return whether a sweep comes within the scanner's error of any return. A disc may move away from one."""
        assert self.floor is not None
        (position, heading), error = pose, self.floor.error
        near = returns[sweep.distances(returns) <= sweep.beyond + error + self.shape.sway + spare]
        if len(near) == 0 or not self.shape.is_round:
            return len(near) > 0
        gears = self.momentum.gears(speed)
        return not all(are_behind(gear * (near - position), heading, sweep.travel, error).all() for gear in gears)

    def _leaves_floor(self, sweep: BodySweep) -> Limit | None:
        """A rover that was put down off its teammates' floor may manoeuvre there while the radio keeps it apart."""
        if self._team_floor is None or not self._has_been_on_floor or self._team_floor.contains(sweep.centres()):
            return None
        farthest = self._team_floor.distance(shapely.points(sweep.path.real, sweep.path.imag)).max()
        off = self.off_floor  # noise may have put it off, and it returns
        if off and farthest <= min(off + _NO_FARTHER, self._floor_allowance.limit(lambda: off)):
            return None
        return _OFF_FLOOR
