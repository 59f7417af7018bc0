"""Raft timing and size settings, and their validation."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass

from swarm_consensus.agreement.raft.errors import SettingsError

LARGEST_MESSAGE = 1000  # bytes of entries or snapshot that fit into a 1400-byte frame next to the beacon
SMALLEST_MESSAGE = 64


@dataclass(frozen=True, slots=True)
class Settings:
    """Raft settings. All replicas of a log must use the same."""

    # Election timeout; each timeout is drawn uniformly from election_ticks to 2 election_ticks - 1. Only the safety of
    # lease reads depends on it.
    election_ticks: int = 10
    # Heartbeat interval.
    heartbeat_ticks: int = 2
    # Typical one-way latency over all hops. Higher latency only causes extra elections.
    delay_ticks: int = 1
    # Bound on the relative error of any robot's tick length. ONLY LEASE READS DEPEND ON IT: one may be stale if clocks
    # drift faster, or if a suspended robot serves it before counting the ticks that it missed.
    clock_drift: float = 0.01
    # Serve reads without messages while the leader lease holds. If False, each read waits for a heartbeat round
    # (ReadIndex), and nothing is assumed about clocks.
    lease_reads: bool = True
    # Bytes of entries or snapshot data per message.
    message_bytes: int = 600
    # Unacknowledged entries per follower. Also the largest lag at which a learner can be promoted, and the number of
    # entries retained behind a snapshot for slow followers.
    window: int = 64
    # Entries between two snapshots.
    snapshot_entries: int = 256
    # Entries retained behind a snapshot if that is more than `window`. On a fast network, a follower that pauses
    # briefly falls many windows behind, and would otherwise need the whole snapshot.
    retained_entries: int = 0
    # The network carries identical messages to several members at the cost of one; see `broadcast_feed`.
    broadcasts: bool = False

    @property
    def lease_ticks(self) -> int:
        """Duration of the leader lease from the start of an acknowledged round, in the leader's ticks.

        A follower ignores candidates for E of its ticks after a message from the leader. These last at least (E - 1)(1
        - drift) nominal ticks, since the first may come at once. L ticks of the leader, including the current one, last
        at most L (1 + drift). So L = floor((E - 1)(1 - drift) / (1 + drift)).
        """
        return math.floor((self.election_ticks - 1) * (1 - self.clock_drift) / (1 + self.clock_drift))

    def validate(self) -> None:
        """Check the range of each setting and their consistency.

        Raises
        ------
        SettingsError
            With one message per problem.
        """
        problems = [*self._out_of_range()] or [*self._inconsistent()]
        if problems:
            raise SettingsError(problems)

    def _out_of_range(self) -> Iterator[str]:
        for name in ("election_ticks", "heartbeat_ticks", "window", "snapshot_entries"):
            if getattr(self, name) < 1:
                yield f"{name} is {getattr(self, name)}, must be at least 1"
        if self.delay_ticks < 0:
            yield f"delay_ticks is {self.delay_ticks}, must be at least 0"
        if not 0.0 <= self.clock_drift < 0.5:
            yield f"clock_drift is {self.clock_drift}, must be at least 0 and less than 0.5"
        if not SMALLEST_MESSAGE <= self.message_bytes <= LARGEST_MESSAGE:
            yield f"message_bytes is {self.message_bytes}, must be from {SMALLEST_MESSAGE} to {LARGEST_MESSAGE}"

    def _inconsistent(self) -> Iterator[str]:
        round_trip = 2 * self.delay_ticks
        least = 2 * self.heartbeat_ticks + round_trip
        if self.election_ticks <= least:
            yield (
                f"election_ticks is {self.election_ticks}, must be more than {least}: two heartbeats and a round trip, "
                "or a single lost heartbeat triggers an election"
            )
        elif self.lease_reads and self.lease_ticks <= self.heartbeat_ticks + round_trip:
            yield (
                f"a lease lasts {self.lease_ticks} ticks and is renewed every {self.heartbeat_ticks + round_trip}: "
                "it would expire between renewals; raise election_ticks or disable lease_reads"
            )
