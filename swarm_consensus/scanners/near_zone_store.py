"""The file ``near_zone``, which tells a restarted robot that something may be too near for its scanner to see.

The robot stores the mark before anything can enter a near zone (`safety.rules.scans.near_zone`). With the mark, a start
does not presume the zone free. The robot then moves only where its beams have returns, until a person confirms it.
"""

from __future__ import annotations

from typing import Final

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import NEAR_ZONE_FILE, Disk
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.rules.scans.perception import Perception
from swarm_consensus.utilities.receipts import Receipt, is_durable

FILE: Final = NEAR_ZONE_FILE  # marked if it is not empty
_MARK: Final = b"something may be within a scanner's minimum range\n"
_CLEAR_S: Final = 3  # for which the zones are clear before the mark is removed, which bounds the rate of writes
_STORING: Final = Hold(Reason.DISK, "stopped until it has stored that an obstacle is near its scanner")


class NearZoneStore:
    """Call `update` in each tick of a robot with scanners, after they were read."""

    def __init__(self, config: AgentConfig, perception: Perception, disk: Disk) -> None:
        self._rate = config.rate
        self._perception = perception
        self._disk = disk
        self._is_marked = bool(disk.load(FILE))  # by the last write
        self._receipt: Receipt = None  # of that write
        self._clear = 0  # ticks for which the zones have been clear
        self._asked: int | None = None  # tick since which the status has asked for a confirmation
        if self._is_marked:
            perception.presume_zones(is_free=False)

    @property
    def advice(self) -> str:
        """What may block the robot in an unknown zone, and what a person must then do; '' if there is none."""
        radius = self._perception.unknown_zone
        return f"what it cannot see within {radius:.1f} m: clear that space, then order resume" if radius else ""

    def update(self, tick: int, is_advised: bool, resume_at: int) -> None:
        """`is_advised`: the last status could show the `advice`. Only a `resume` after that confirms the zones."""
        perception = self._perception
        if not perception.unknown_zone:
            self._asked = None
        elif self._asked is None:
            self._asked = tick if is_advised else None
        elif resume_at >= self._asked:
            perception.presume_zones(is_free=True)
            self._asked = None
        if not perception.are_zones_clear:
            self._clear = 0
            self._mark(True)
            if not (self._is_marked and is_durable(self._receipt)):
                perception.stop(_STORING)
        elif perception.is_working:
            self._clear += 1
            if self._clear > _CLEAR_S * self._rate:
                self._mark(False)

    def _mark(self, is_marked: bool) -> None:
        if is_marked != self._is_marked:
            try:
                self._receipt = self._disk.save(FILE, _MARK if is_marked else b"")
                self._is_marked = is_marked
            except StorageError:  # the next tick tries again
                self._is_marked = False
