"""Pairs of a line of sight and a piece of wall, and the certificate that parts them; `sight` has the argument."""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, inner, length
from swarm_consensus.motion.safety.limits import Limits
from swarm_consensus.motion.safety.tangents import Pieces, from_segments, nearest, separating, unit, wrapped

HAIR = 1e-6  # rad or m, by which an angle or a distance may be taken wrongly
PRESSED = 1e-4  # m, by which who presses against a limit all day gets past it: the filter may miss 1e-9 m/s
_DOWN = np.array([0.0, 0.0, -1.0])


class Pairs:
    """Pairs of a link and a piece of wall, and the best certificate of each."""

    def __init__(
        self, pieces: Pieces, own: Array, others: Array, rho: Array, margin: Array, piece: NDArray[np.intp]
    ) -> None:
        self.own, self.others, self.rho, self.margin = np.broadcast_to(own, others.shape), others, rho, margin
        self.corners, self.cone, self.width = pieces.corners[piece], pieces.cone[piece], pieces.width[piece]
        self.floor = pieces.heights[piece] + margin  # (p,) m, above which both ends pass over the wall
        self.at, self.to = self.own[:, :2], others[:, :2]
        self.way = self.straight = nearest(self.at, self.corners)  # (p, 2) m, to all that is kept, to the reference
        self.away = length(self.way)
        self._part()
        self._lift()

    def _part(self) -> None:
        """Find the normal of the line that leaves this robot most room, ``normal`` (p, 2), and the room ``slack``."""
        far = nearest(self.to, self.corners)
        apart = self.margin + self.rho
        lower, upper = separating(self.to, self.corners, far, apart)
        straight = np.arctan2(self.way[:, 1], self.way[:, 0])
        middle = 0.5 * (lower + upper)
        self.plain = np.abs(wrapped(straight - middle)) <= 0.5 * (upper - lower)
        ends = unit(np.stack((lower, upper), axis=1))
        room = inner(ends, (self.at - self.to)[:, None]) + self.rho[:, None]
        best = np.argmax(room, axis=1)[:, None]
        self.normal = np.where(
            self.plain[:, None], unit(straight), np.take_along_axis(ends, best[..., None], axis=1)[:, 0]
        )
        slack = np.where(self.plain, self.away - self.margin, np.take_along_axis(room, best, axis=1)[:, 0])
        self.slack = np.where(length(far) >= apart, slack, -np.inf)  # (p,) m, negative: no such line
        self.room, self.beside = self.slack, self.away - self.margin  # m, up to that line, and up to the wall's berth

    def _lift(self) -> None:
        """Find by how much this robot may descend, ``drop`` (p,) m; negative: not both ends are surely above."""
        self.above = self.height = self.own[:, 2] - self.floor  # m: all that is to stay above, and the reference
        self.drop = np.where(self.others[:, 2] - self.rho >= self.floor, self.above, -np.inf)

    def limits(self, link: NDArray[np.intp], step: float, gain: float, dims: int) -> tuple[Limits, NDArray[np.intp]]:
        """Spell out the rows."""
        over = (self.drop >= -PRESSED) & (self.drop >= self.slack)
        parted = ~over & (self.slack >= 0.0)
        open_ = ~over & ~parted
        # where the line faces the wall, a robot below the wall's top keeps to it anyway, by the limits of its body
        low = self.height <= -self.margin
        rows = [(self.normal, self.room, parted & ~(self.plain & low))]
        if open_.any():
            # nearer than this only one is that has come in above the wall
            outside = open_ & (self.away >= self.margin - PRESSED)
            if outside.any():
                rows += self._tangents(outside, step)
            rows.append((self.way / np.maximum(self.away, HAIR)[:, None], self.beside, outside & ~low))
        axes = [-normal[which] for normal, _, which in rows]
        bounds = [gain * slack[which] for _, slack, which in rows]
        links = [link[which] for _, _, which in rows]
        if dims == 3:
            stays = over | (open_ & (self.above >= -PRESSED))
            axes = [np.pad(axis, ((0, 0), (0, 1))) for axis in axes] + [np.tile(_DOWN, (int(stays.sum()), 1))]
            bounds.append(gain * self.height[stays])
            links.append(link[stays])
        bound = np.maximum(np.concatenate(bounds), 0.0)
        return Limits(np.concatenate(axes), np.zeros(len(bound)), bound), np.concatenate(links)

    def _tangents(self, outside: NDArray[np.bool_], step: float) -> list[tuple[Array, Array, NDArray[np.bool_]]]:
        """Return the tangents from this robot on which the other could be: normals, no slack, and for which pairs."""
        lower, upper = np.zeros(len(outside)), np.zeros(len(outside))
        lower[outside], upper[outside] = separating(
            self.at[outside], self.corners[outside], self.straight[outside], self.margin[outside]
        )
        moved = np.maximum(self.rho, step)
        beside = from_segments(self.at, self.to, self.corners)
        near = length(beside) <= (self.margin + moved + HAIR)[:, None]
        offset = self.at[:, None] - self.corners
        away = np.maximum(length(offset), HAIR)
        bearing = np.arctan2(offset[..., 1], offset[..., 0])
        least, most = (
            np.arccos(np.clip((self.margin[:, None] + change) / away, -1.0, 1.0)) for change in (step, -step)
        )
        swing = np.arcsin(np.clip(step / away, 0.0, 1.0))
        found = []
        for end, sign in ((lower, -1.0), (upper, 1.0)):
            # normals of lines that touch at this corner, from anywhere that this robot comes to in the period
            middle = bearing + sign * 0.5 * (most + least - swing)
            half = 0.5 * (most - least + swing) + HAIR
            touches = np.abs(wrapped(middle - self.cone)) <= self.width + half
            # a corner that the link passes on its other side: seen end on, a thin piece has both tangents at one
            behind = -inner(beside, unit(end)[:, None]) >= (0.5 * self.margin - moved)[:, None]
            found.append((unit(end), np.zeros(len(end)), outside & (near & touches & behind).any(axis=1)))
        return found
