"""Replication on a broadcast medium, at a cost that does not depend on the number of followers.

Identical messages to several members are sent once. All followers that are up to date therefore share one stream, which
waits for no acknowledgement. The others share two repair messages per tick, so they cannot crowd out new entries.
Nor may new entries outpace the repairs, or a follower that is behind would stay behind and double the traffic for good.
"""

from __future__ import annotations

from collections.abc import Sequence

from swarm_consensus.agreement.raft.replication import Progress
from swarm_consensus.agreement.raft.state import State

_OWED = 4  # repair messages for each full message of the stream
_MOST_OWED = 12


class BroadcastFeed:
    def __init__(self, state: State) -> None:
        self._state = state
        self._next = state.log.last + 1  # first entry that the stream has not carried
        self._round = 0  # of its last heartbeat
        self._repaired = -1  # tick of the last repair
        self._repairs = 0  # messages so far
        self.is_repairing = False  # `send` may have work in the next tick
        self.owed = 0  # repair messages that should be sent before further commands are proposed

    def send(self, followers: Sequence[Progress], round_: int, is_new: bool) -> None:
        """Send what is due. `is_new` if the round has just begun."""
        state, beats, voters = self._state, round_ > self._round, self._state.members.current.voters
        if state.crowded:  # even the heartbeats of learners can wait, since they start no election
            for progress in followers:
                if is_new and progress.member in voters:
                    progress.poll(state, round_)
            return
        for progress in followers:
            if beats:
                progress.note_round(round_)
            progress.probing &= progress.round > 0  # most logs match, so a new leader begins with all in the stream
            if self._is_in_stream(progress):
                progress.stream(state, round_, beats)
            elif beats and (progress.awaits_reply or progress.member in voters):
                progress.poll(state, round_)
        new = state.log.between(max(self._next, state.log.base + 1), state.log.last)
        streamed = sum(len(entry.data) for entry in new)  # bytes
        self._next, self._round = state.log.last + 1, round_
        lagging = self._lagging(followers)
        self.is_repairing = bool(lagging)
        self.owed = min(self.owed + _OWED * streamed // state.settings.message_bytes, _MOST_OWED) if lagging else 0
        if lagging and state.now > self._repaired:
            self._repaired = state.now
            self._repair(lagging)
            if lagging := self._lagging(lagging):
                self._repair(lagging)

    def _is_in_stream(self, progress: Progress) -> bool:
        return progress.is_streaming(self._state) and progress.next >= self._next

    def _lagging(self, followers: Sequence[Progress]) -> list[Progress]:
        return [each for each in followers if not (self._is_in_stream(each) or each.awaits_reply)]

    def _repair(self, lagging: list[Progress]) -> None:
        """Send one message to the last followers, up to where the next ones are, so that they go on together.

        Now and then it is for the first ones instead, which should not have to wait for one that was away for long.
        """
        self._repairs += 1
        position = (min if self._repairs % _OWED else max)(each.position for each in lagging)
        self.owed = max(self.owed - 1, 0)
        end = min([each.next for each in lagging if each.next > position[0]], default=self._next)
        for progress in lagging:
            if progress.position == position:
                progress.send_one(self._state, self._round, end - progress.next)
