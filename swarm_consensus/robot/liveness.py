"""When each robot was last known to be alive, and whether this robot is in a majority."""

from __future__ import annotations

from librt.vecs import vec
from mypy_extensions import i64

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.known_places import FOR_EVER


class Liveness:
    """`boot` is the tick at which this robot was switched on; until then every robot counts as alive."""

    def __init__(self, config: AgentConfig, boot: int) -> None:
        self._max_age: i64 = config.max_age
        self._lost_after: i64 = config.lost_after
        self.alive_at: vec[i64] = vec[i64]([boot] * len(config.roster))  # tick, by robot index
        self.alive_at[config.index] = FOR_EVER
        self.count = 0  # robots with a recent state, including this one
        # after a restart, wait until the others know this robot
        self._still_until: i64 = 0 if config.start_links else boot + config.lost_after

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
        if 2 * count + i64(self.alive_at[0] >= newest) <= len(self.alive_at):
            self._still_until = tick + self._lost_after

    def has_majority(self, tick: int) -> bool:
        """Return whether a majority is known to have been alive after this tick."""
        newer = [last > tick for last in self.alive_at]
        return 2 * newer.count(True) + int(newer[0]) > len(newer)

    def wait_to_be_heard(self, tick: int) -> None:
        """Stop until the others have had time to learn this robot's new position."""
        self._still_until = tick + self._lost_after

    def quorate(self, tick: int) -> bool:
        """Return whether this robot has been in a majority long enough for that majority to know of it."""
        return tick >= self._still_until
