"""When each robot was last known to be alive, and whether this robot is in a majority."""

from __future__ import annotations

from librt.vecs import append, vec
from mypy_extensions import i64

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.known_places import FOR_EVER
from swarm_consensus.safety.ledger import Ledger


class Liveness:
    """`boot` is the tick at which this robot was switched on; until then every robot counts as alive.

    The quorum is that of the `ledger` if there is one, and otherwise a majority of the roster.
    """

    def __init__(self, config: SafetyConfig, boot: int, ledger: Ledger | None = None) -> None:
        self._ledger = ledger
        self._own, self._starts_linked = config.index, bool(config.start_links)
        self._max_age: i64 = config.max_age
        self._lost_after: i64 = config.lost_after
        self.alive_at: vec[i64] = vec[i64]([boot] * len(config.roster))  # tick, by robot index
        self.count = 0  # robots with a recent state, including this one
        self.present = 0  # the same as a bitmap, if there is a ledger
        self.has_quorum = False  # they are a quorum
        self.switch_on(boot)

    def switch_on(self, tick: i64) -> None:
        self.boot: i64 = tick
        for robot in range(len(self.alive_at)):
            self.alive_at[robot] = FOR_EVER if robot == self._own else tick
        # after a restart, wait until the others know this robot
        self._still_until: i64 = 0 if self._starts_linked else tick + self._lost_after

    def grow(self) -> None:
        self.alive_at = append(self.alive_at, self.boot)

    def note_alive(self, robot: i64, tick: i64) -> None:
        self.alive_at[robot] = max(self.alive_at[robot], tick)

    def update(self, tick: i64) -> None:
        """Stop without a majority, because a majority elsewhere may mark this group as lost and move on.

        A robot counts only if its state is newer than `lost_after`, with a margin. A minority thus stops before it is
        marked as lost. A robot that rejoins the majority waits until the majority has had time to learn of it. Exactly
        half of the roster is a majority if it includes the first robot, so two halves never both move.
        """
        newest: i64 = tick - max(self._lost_after - self._max_age, self._max_age)
        count: i64 = 0
        for last in self.alive_at:
            if last >= newest:
                count += 1
        self.count = int(count)
        if self._ledger is None:
            self.has_quorum = 2 * count + i64(self.alive_at[0] >= newest) > len(self.alive_at)
        else:
            self.present = self._alive_after(newest - 1)
            self.has_quorum = self._ledger.is_quorum(self.present)
        if not self.has_quorum:
            self._still_until = tick + self._lost_after

    def has_majority(self, tick: int) -> bool:
        """Return whether a majority is known to have been alive after this tick."""
        if self._ledger is not None:
            return self._ledger.is_quorum(self._alive_after(tick))
        newer = [last > tick for last in self.alive_at]
        return 2 * newer.count(True) + int(newer[0]) > len(newer)

    def _alive_after(self, tick: i64) -> int:
        """Return the bitmap of the robots that are known, and not just assumed, to have been alive after a tick."""
        bits, oldest = 0, max(tick, self.boot)
        for robot in range(len(self.alive_at)):
            if self.alive_at[robot] > oldest:
                bits |= 1 << int(robot)
        return bits

    def note_admitted(self, tick: i64) -> None:
        """Note that all running robots know of this one. It still waits a whole epoch, in which its links form."""
        self._still_until = (tick // self._max_age + 2) * self._max_age

    def wait_to_be_heard(self, tick: int) -> None:
        """Stop until the others have had time to learn this robot's new position."""
        self._still_until = tick + self._lost_after

    def quorate(self, tick: int) -> bool:
        """Return whether this robot has been in a majority long enough for that majority to know of it."""
        return tick >= self._still_until
