"""Older scans, and returns of obstacles that are thinner than the spacing of the beams.

Older scans show what lies outside the field of view, so that a robot can back out, or use a camera.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final

from swarm_consensus.safety.rules.scans.sectors import Sectors
from swarm_consensus.safety.rules.scans.view import ScanView
from swarm_consensus.safety.vehicle import ScannerModel

_SPACING: Final = 0.25  # m between remembered views that face the same way
_TURN: Final = 0.25  # share of the field of view between remembered views from the same place
_MOST_VIEWS: Final = 32
_MOST_POINTS: Final = 256
_GRAIN: Final = 0.02  # m; thin returns within one square of this size are the same


class ScanMemory:
    """`thickness` is the difference in altitude up to which a scan applies, m."""

    def __init__(self, models: Sequence[ScannerModel], thickness: float) -> None:
        self._spans: list[float] = [model.memory for model in models]  # s
        self._turns: list[float] = [_TURN * model.field_of_view for model in models]  # rad
        self._errors: list[float] = [model.error for model in models]  # m
        self._thickness = thickness
        self._views: list[ScanView] = []  # oldest first
        self._thin: dict[tuple[int, int], tuple[float, float, float, float]] = {}  # x, y, error, m; expiry, s

    def clear(self) -> None:
        self._views = []
        self._thin = {}

    def make_room(self, view: ScanView, horizon: float) -> bool:
        """Forget the views beyond the `horizon`, m, and return whether this one adds a new place or direction."""
        span, (x, y, z) = self._spans[view.scanner], view.position
        kept, is_new = [], span > 0.0
        for old in self._views:
            (u, v, w), age = old.position, view.time - old.time
            distance = math.sqrt((x - u) * (x - u) + (y - v) * (y - v))
            if age <= self._spans[old.scanner] and distance <= horizon + _SPACING and abs(z - w) <= self._thickness:
                kept.append(old)
                if old.scanner == view.scanner and distance < _SPACING and age < 0.5 * span:
                    is_new = is_new and math.cos(view.heading - old.heading) < math.cos(self._turns[view.scanner])
        self._views = kept
        return is_new

    def add(self, view: ScanView) -> None:
        self._views = [*self._views, view][-_MOST_VIEWS:]

    def note_thin(self, view: ScanView) -> None:
        """Remember the thin returns of a view, and forget those that have expired."""
        span = self._spans[view.scanner]
        for u, v in view.thin:
            key = (math.floor(u / _GRAIN), math.floor(v / _GRAIN))
            self._thin.pop(key, None)  # the dictionary stays in the order of the last return
            self._thin[key] = (u, v, self._errors[view.scanner], view.time + span)
        for key in list(self._thin):
            if len(self._thin) <= _MOST_POINTS and self._thin[key][3] >= view.time:
                break
            del self._thin[key]

    def apply(self, sectors: Sectors) -> None:
        """Extend the sectors that the newest scans have left open, and cut all of them at the thin returns."""
        for view in reversed(self._views):
            if sectors.is_complete:
                break
            sectors.extend(view)
        for x, y, error, _ in self._thin.values():
            sectors.cut(x, y, error)
