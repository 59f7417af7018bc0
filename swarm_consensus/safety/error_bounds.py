"""Position error bounds that robots report at run time, in addition to those in the world file.

A robot adds a note to its frames only while it has something to report. Neighbours relay the reports together with the
positions, and the newest report counts.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated, Final

import msgspec
from msgspec import Meta, Raw

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.frame import FARTHEST, Count, Index, Note, packed

TOPIC: Final = "bounds"
_Metres = Annotated[float, Meta(ge=0.0, le=FARTHEST)]


class ErrorBound(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """One robot's report."""

    robot: Index
    tick: Count
    horizontal: _Metres = 0.0  # m, to be added to its localisation_m
    vertical: _Metres = 0.0
    misplaced: bool = False  # its odometry contradicts its start position, so it may be at either

    @property
    def content(self) -> tuple[float, float, bool]:
        """The report without its sender and time."""
        return self.horizontal, self.vertical, self.misplaced


NOTHING: Final = ErrorBound(0, 0).content
_decoder: Final = msgspec.msgpack.Decoder(list[ErrorBound])


class ErrorBounds:
    """The newest report of each robot that has made one. `own` is this robot's index among `count` robots."""

    def __init__(self, own: int, count: int) -> None:
        self._own = own
        self.count = count
        self.reports: dict[int, ErrorBound] = {}

    def put(self, report: ErrorBound) -> bool:
        """Store a report unless a newer one is known; return whether the robot's bounds changed."""
        known = self.reports.get(report.robot)
        if known is None and report.content == NOTHING:
            return False
        if known is not None and known.tick >= report.tick:
            return False
        self.reports[report.robot] = report
        return known is None or known.content != report.content

    def hear(self, sender: int, tick: int, notes: Sequence[Raw]) -> bool:
        """Read the reports in a frame's notes, if any; return whether any robot's bounds changed."""
        try:
            reports = [report for payload in notes for report in _decoder.decode(payload)]
        except UNREADABLE:
            return False
        changed = False
        for report in (*reports, ErrorBound(sender, tick)):  # a frame without the sender's own report clears its bounds
            if report.robot < self.count and report.robot != self._own and report.tick <= tick:
                changed |= self.put(report)
        return changed

    def note(self, robots: Sequence[int]) -> tuple[Raw, ...]:
        """Return the reports of some robots as a message, or nothing if there are none."""
        reports = [self.reports[robot] for robot in robots if robot in self.reports]
        return (packed(Note(TOPIC, Raw(msgspec.msgpack.encode(reports)))),) if reports else ()
