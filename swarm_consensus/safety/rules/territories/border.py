"""The border of a territory: a fence for its holder, and a wall for all others.

Each robot keeps its own clearance from the border, so two robots on different sides of it are separated as in S2,
whatever they know of each other.
"""

from __future__ import annotations

import numpy as np
import shapely

from swarm_consensus.safety.config import Peer
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.obstacles import convex_pieces
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.walls import WallPiece, keep_clear


def footprint(peer: Peer) -> float:
    """Return the horizontal distance from a robot's segment within which its body stays, m."""
    return peer.radius + peer.reach + peer.localisation[0]


def segment_of(robot: RobotPlace) -> shapely.Geometry:
    """Return a robot's segment in the plane."""
    ends = [(robot.x, robot.y), (robot.u, robot.v)]
    return shapely.points(ends[0]) if ends[0] == ends[1] else shapely.linestrings(ends)


class Border:
    """The constraints that keep a robot inside a polygon, or outside it."""

    def __init__(self, shape: shapely.Polygon, limit: Limit, inside: bool) -> None:
        self.closed = shape.envelope.buffer(1.0, join_style="mitre").difference(shape) if inside else shape
        shapely.prepare(self.closed)
        self._shape = shape
        self._inside = inside
        self.limit = limit
        outlines = [shapely.get_coordinates(piece)[:-1].tolist() for piece in convex_pieces(self.closed)]
        self._pieces = [WallPiece([(x, y) for x, y in corners], np.inf, limit) for corners in outlines]

    def is_crossed(self, segment: shapely.Geometry) -> bool:
        """Return whether any point of a segment is on the border or on its wrong side."""
        return bool(not self._shape.contains_properly(segment) if self._inside else self._shape.intersects(segment))

    def keep(
        self,
        into: Constraints,
        own: RobotPlace,
        segment: shapely.Geometry,
        clearance: float,
        horizon: float,
        gain: float,
    ) -> None:
        """Add the constraints for a segment that has not crossed; the arguments are those of `FreeSpace.keep_clear`."""
        if shapely.dwithin(self.closed, segment, clearance + horizon):
            keep_clear(self._pieces, into, own, clearance, clearance + horizon, gain)
