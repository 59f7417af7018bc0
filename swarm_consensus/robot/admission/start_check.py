"""Detects a wrong odometry frame at the start of a robot that may start anywhere.

No start position is known to compare with, so the pose is compared with the fence, the known walls, the running robots
and a `PoseWitness`. Each test allows for the vehicle's error bounds. A wrong pose that contradicts none of them passes.
"""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Final

import shapely

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.robot.tracking.odometry_checks import astray, position_error
from swarm_consensus.robot.tracking.witness import PoseWitness
from swarm_consensus.safety.per_site import PerSite
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.utilities.arrays import Vector

_NOISE: Final = 0.1  # m or rad
REPAIR: Final = "correct its localisation"


@dataclass(slots=True)
class _Overlap:
    """Evidence that this robot or another one is not where it reports."""

    place: Vector  # m, this robot's position at that time
    stays: bool  # the other robot was misplaced too, so only a correction can move its position


class StartCheck:
    """Call `fault` in every tick until the robot is admitted."""

    def __init__(self, config: AgentConfig) -> None:
        self._config = config
        self._walls = PerSite(config, lambda: shapely.STRtree([shapely.Polygon(e.polygon) for e in config.obstacles]))
        self._fence = PerSite(config, lambda: shapely.Polygon(config.fence))
        self._last: VehiclePose | None = None
        self._since = 0  # tick of the first pose, or of its last jump
        self._compared: dict[int, int] = {}  # by robot index: that tick, when its state was last compared
        self._overlaps: dict[int, _Overlap] = {}  # by robot index

    def fault(self, pose: VehiclePose, neighbours: Neighbours, witness: PoseWitness) -> Hold | None:
        """Return why the pose is implausible, or cannot be tested yet; None if it has passed."""
        if self._has_jumped(pose):
            self._since = pose.odometry.tick
            witness.forget()
        self._last = pose
        objection = witness.objection(self._since)
        overlap = self._overlap(pose.position, neighbours)
        text = self.place_fault(pose) or overlap
        return Hold(Reason.MISPLACED, text) if text else objection

    def has_compared(self, neighbours: Neighbours) -> bool:
        """Return whether `fault` has had a state of each running robot that is newer than this robot's pose."""
        return all(self._compared.get(robot) == self._since or robot in neighbours.lost for robot in neighbours.heard)

    def place_fault(self, pose: VehiclePose) -> str:
        """Return the status text for a position outside the fence, inside an obstacle or too high; or ''."""
        config, vehicle, (x, y, z) = self._config, self._config.vehicle, pose.position
        # A robot that is parked against a wall has its centre at least half its bounding radius from it.
        around = shapely.Point(x, y).buffer(max(position_error(vehicle) - 0.5 * vehicle.radius, 1e-3))
        fence, walls = self._fence(), self._walls()
        if not (fence.is_empty or fence.intersects(around)):
            distance = fence.distance(shapely.Point(x, y))
            return f"{reported_place(x, y)}, {distance:.1f} m outside the fence: {REPAIR}, or carry it inside"
        top = z + vehicle.headroom if vehicle.dims == 3 else 0.0
        near = [each for each in walls.query(around).tolist() if config.obstacles[each].height > top]
        if near and shapely.union_all(walls.geometries[near]).covers(around):
            return f"{reported_place(x, y)}, inside an obstacle of the world file: {REPAIR}, or carry it out"
        return astray(pose.odometry, config)

    def _has_jumped(self, pose: VehiclePose) -> bool:
        """Return whether the pose has changed faster than the vehicle moves, so that older data do not apply to it."""
        last, vehicle = self._last, self._config.vehicle
        if last is None:
            return True
        time = abs(pose.odometry.tick - last.odometry.tick) * self._config.period
        turned = abs(math.remainder(pose.heading - last.heading, math.tau))
        moved = math.dist(pose.position, last.position)
        return moved > _NOISE + 2.0 * vehicle.speed * time or turned > _NOISE + vehicle.yaw_rate * time

    def _overlap(self, place: Vector, neighbours: Neighbours) -> str:
        """Return the status text if a running robot has reported this robot's position, and neither was corrected.

        An admitted robot has passed these checks, so the newcomer counts as wrong, also after that robot has left. Of
        two newcomers either may be wrong, and correcting one clears both; except for a robot at the origin, where
        odometry without a localiser starts.
        """
        roster, is_at_origin = self._config.roster, math.hypot(place[0], place[1]) <= _NOISE
        for robot in neighbours.heard:
            if neighbours.newest(robot) <= self._since + 1 or robot in neighbours.lost:
                continue
            self._compared[robot] = self._since
            known = self._overlaps.get(robot)
            if self._overlaps_now(place, neighbours, robot):
                self._overlaps[robot] = _Overlap(place, robot in neighbours.misplaced)
            elif known is not None and known.stays and not is_at_origin:
                del self._overlaps[robot]
        for robot, known in list(self._overlaps.items()):
            if math.dist(place[:2], known.place[:2]) <= self._least(robot) + self._config.vehicle.localisation[0]:
                name = roster[robot].name
                return (
                    f"{reported_place(place[0], place[1])}, where {name} has reported itself: localise both in the"
                    " world frame; restart this robot's node if its position is right"
                )
            del self._overlaps[robot]
        return ""

    def _least(self, robot: int) -> float:
        """Return how near its centre no other robot's setpoint can be, m. Parked bodies are within their spheres."""
        vehicle = self._config.vehicle
        return float(max(0.5 * (vehicle.radius + self._config.roster[robot].radius), vehicle.offset + 0.5 * _NOISE))

    def _overlaps_now(self, place: Vector, neighbours: Neighbours, robot: int) -> bool:
        places, vehicle, peer = neighbours.places, self._config.vehicle, self._config.roster[robot]
        ends = (places.x[robot], places.y[robot]), (places.u[robot], places.v[robot])
        if max(math.dist(place[:2], end) for end in ends) >= self._least(robot):
            return False
        z, (low, high) = place[2] if vehicle.dims == 3 else vehicle.height, sorted((places.z[robot], places.w[robot]))
        return (vehicle.dims == 2 and not peer.flies) or max(low - z, z - high) < vehicle.radius + peer.radius


def reported_place(x: float, y: float) -> str:
    return f"odometry reports {round(x, 1) + 0.0:.1f}, {round(y, 1) + 0.0:.1f}"  # without a sign that flickers at zero
