"""Certificates and fallback constraints for pairs of a link and a wall piece. The proof is in `sight`."""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.safety.limits import Limits
from swarm_consensus.safety.tangents import Pieces, from_segments, nearest, separating, unit, wrapped
from swarm_consensus.utilities.arrays import Array, inner, length

EPSILON = 1e-6  # rad or m, numerical tolerance
MAX_DRIFT = 1e-4  # m, violation that a constraint accumulates in a day at the QP tolerance of 1e-9 m/s
_DOWN = np.array([0.0, 0.0, -1.0])


class Pairs:
    """p pairs of a link and a wall piece, with the best certificate of each."""

    def __init__(
        self, pieces: Pieces, own: Array, others: Array, rho: Array, margin: Array, piece: NDArray[np.intp]
    ) -> None:
        self.own = np.broadcast_to(own, others.shape)
        self.others = others
        self.rho = rho
        self.margin = margin
        self.corners = pieces.corners[piece]
        self.cone = pieces.cone[piece]
        self.width = pieces.width[piece]
        self.floor = pieces.heights[piece] + margin  # (p,) m, above which both ends pass over the wall
        self.at = self.own[:, :2]
        self.to = others[:, :2]
        # (p, 2) m, from the piece to the robot's segment, and to its setpoint
        self.straight = nearest(self.at, self.corners)
        self.offset_to_segment = self.straight
        self.away = length(self.offset_to_segment)
        self._separate()
        self._lift()

    def _separate(self) -> None:
        """Find the separating line with the most slack: sets ``normal``, (p, 2), and ``slack``."""
        far = nearest(self.to, self.corners)
        apart = self.margin + self.rho
        lower, upper = separating(self.to, self.corners, far, apart)
        straight = np.arctan2(self.offset_to_segment[:, 1], self.offset_to_segment[:, 0])
        middle = 0.5 * (lower + upper)
        self.plain = np.abs(wrapped(straight - middle)) <= 0.5 * (upper - lower)
        ends = unit(np.stack((lower, upper), axis=1))
        slacks = inner(ends, (self.at - self.to)[:, None]) + self.rho[:, None]
        best = np.argmax(slacks, axis=1)[:, None]
        self.normal = np.where(
            self.plain[:, None], unit(straight), np.take_along_axis(ends, best[..., None], axis=1)[:, 0]
        )
        slack = np.where(self.plain, self.away - self.margin, np.take_along_axis(slacks, best, axis=1)[:, 0])
        self.slack = np.where(length(far) >= apart, slack, -np.inf)  # (p,) m, negative: no such line
        # m, from the setpoint to that line, and to the inflated wall
        self.slacks = self.slack
        self.beside = self.away - self.margin

    def _lift(self) -> None:
        """Set ``drop``, (p,) m: the allowed descent, negative unless both ends are certainly above the wall."""
        # m above `floor`: the lowest point of the segment, and the setpoint
        self.height = self.own[:, 2] - self.floor
        self.above = self.height
        self.drop = np.where(self.others[:, 2] - self.rho >= self.floor, self.above, -np.inf)

    def limits(self, link: NDArray[np.intp], step: float, gain: float, dims: int) -> tuple[Limits, NDArray[np.intp]]:
        """Return the constraints, and the link that each belongs to."""
        over = (self.drop >= -MAX_DRIFT) & (self.drop >= self.slack)
        parted = ~over & (self.slack >= 0.0)
        open_ = ~over & ~parted
        # if the line faces the wall and the robot is below its top, the obstacle constraint implies this one
        low = self.height <= -self.margin
        rows = [(self.normal, self.slacks, parted & ~(self.plain & low))]
        if open_.any():
            # only a robot that has flown in over the wall can be nearer than this
            outside = open_ & (self.away >= self.margin - MAX_DRIFT)
            if outside.any():
                rows += self._tangents(outside, step)
            rows.append((self.offset_to_segment / np.maximum(self.away, EPSILON)[:, None], self.beside, outside & ~low))
        axes = [-normal[which] for normal, _, which in rows]
        bounds = [gain * slack[which] for _, slack, which in rows]
        links = [link[which] for _, _, which in rows]
        if dims == 3:
            stays = over | (open_ & (self.above >= -MAX_DRIFT))
            axes = [np.pad(axis, ((0, 0), (0, 1))) for axis in axes] + [np.tile(_DOWN, (int(stays.sum()), 1))]
            bounds.append(gain * self.height[stays])
            links.append(link[stays])
        bound = np.maximum(np.concatenate(bounds), 0.0)
        return Limits(np.concatenate(axes), np.zeros(len(bound)), bound), np.concatenate(links)

    def _tangents(self, outside: NDArray[np.bool_], step: float) -> list[tuple[Array, Array, NDArray[np.bool_]]]:
        """Return the tangents on which the other robot could lie, each as normals, zero slack and a mask of pairs."""
        lower, upper = np.zeros(len(outside)), np.zeros(len(outside))
        lower[outside], upper[outside] = separating(
            self.at[outside], self.corners[outside], self.straight[outside], self.margin[outside]
        )
        moved = np.maximum(self.rho, step)
        beside = from_segments(self.at, self.to, self.corners)
        near = length(beside) <= (self.margin + moved + EPSILON)[:, None]
        offset = self.at[:, None] - self.corners
        away = np.maximum(length(offset), EPSILON)
        bearing = np.arctan2(offset[..., 1], offset[..., 0])
        least, most = (
            np.arccos(np.clip((self.margin[:, None] + change) / away, -1.0, 1.0)) for change in (step, -step)
        )
        swing = np.arcsin(np.clip(step / away, 0.0, 1.0))
        found = []
        for end, sign in ((lower, -1.0), (upper, 1.0)):
            # normals of the tangents at this corner from any point that the robot can reach in the period
            middle = bearing + sign * 0.5 * (most + least - swing)
            half = 0.5 * (most - least + swing) + EPSILON
            touches = np.abs(wrapped(middle - self.cone)) <= self.width + half
            # exclude corners on the other side of the link: seen end on, a thin piece has both tangents at one corner
            behind = -inner(beside, unit(end)[:, None]) >= (0.5 * self.margin - moved)[:, None]
            found.append((unit(end), np.zeros(len(end)), outside & (near & touches & behind).any(axis=1)))
        return found
