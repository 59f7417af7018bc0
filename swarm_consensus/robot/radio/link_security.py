"""Authenticates the frames that a robot sends, and verifies those that it receives.

The signature checks of one tick have a budget. While more frames arrive than that, the senders take turns, each with
its newest frame. Each of n senders has a turn at least every ceil(n / budget) + 1 ticks, whatever the others send. To
the rest of the robot, a frame that waits is a late one, and a frame that is skipped is a lost one.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

import numpy as np

from swarm_consensus.network import seal
from swarm_consensus.network.frame import Frame, FrameError, decode
from swarm_consensus.network.keys import KeyFault
from swarm_consensus.network.kinds import DOCK, NOTICE, RULING
from swarm_consensus.network.replay import LEAD_S, Marks, MarkShelf
from swarm_consensus.network.seal import Opener, Sealer, SealError
from swarm_consensus.robot.identity import Secrets, Trust

NOBODY: Final = -1  # robot index of a receiver that is not a robot
SIGNATURES: Final = 32  # frames that are verified in one tick with `identity`
MACS: Final = 512  # the same with `group`
REPLIES: Final = 16  # notices and replies of devices, which have signatures in both modes


class LinkSecurity:
    """Frame authentication of the robot with index `own`.

    Without `trust`, every frame is accepted. Raises `KeyFault` if authentication is required and `secrets` is missing.
    """

    def __init__(self, own: int, trust: Trust | None, secrets: Secrets | None, rate: int = 20) -> None:
        self._sealer: Sealer | None = None
        self._opener: Opener | None = None
        self.disk_fails = False  # the last authentic frame was refused, because its replay counter could not be stored
        self._budget = SIGNATURES if trust is not None and trust.seal == "identity" else MACS
        self._waiting: list[bytes] = []  # the newest frame of each sender that has not had its turn
        self._turns: dict[int, float] = {}  # by sender: the `_round` of its last turn, plus 0 to 2 at random
        self._round = 0  # ticks in which the budget was exceeded
        self._rng = np.random.default_rng(own)
        self._has_forgeries = False  # since the last such tick
        self.skipped = 0  # packets beyond the budgets since the start
        if trust is None or trust.seal == "none":
            return
        if secrets is None:
            raise KeyFault(f"security.seal is '{trust.seal}', but this robot has no key")
        prove = (
            seal.by_identity(secrets.key, trust.swarm)
            if trust.seal == "identity"
            else seal.by_group(secrets.group, trust.swarm)
        )
        self._sealer = Sealer(own, secrets.epoch, trust.seal, prove)
        self._opener = opener(own, trust, secrets.group, secrets.shelf, rate)

    @property
    def counts(self) -> Mapping[str, int]:
        """Packets refused since the start, by cause."""
        return {} if self._opener is None else {**self._opener.counts, "overload": self.skipped}

    @property
    def refused(self) -> int:
        """Packets refused since the start."""
        return 0 if self._opener is None else sum(self._opener.counts.values()) + self.skipped

    def grow(self, trust: Trust | None) -> None:
        """Accept the frames of the robot that was appended to the roster of `trust`."""
        if self._opener is not None and trust is not None:
            self._opener.add(len(trust.roster) - 1, trust.roster[-1])

    def seal(self, frame: bytes) -> bytes:
        """Return the radio packet for a frame."""
        return frame if self._sealer is None else self._sealer.seal(frame)

    def limit_replies(self, packets: Sequence[bytes], tick: int) -> Sequence[bytes]:
        """Skip the notices and replies of devices beyond `REPLIES`, other ones in each tick. Both are sent again."""
        if self._opener is None or len(packets) <= REPLIES:
            return packets
        replies = [place for place, packet in enumerate(packets) if bytes(packet[:2]) in (NOTICE, RULING, DOCK)]
        skipped = {place for rank, place in enumerate(replies) if (rank - tick * REPLIES) % len(replies) >= REPLIES}
        self.skipped += len(skipped)
        return [packet for place, packet in enumerate(packets) if place not in skipped]

    def open(self, packets: Sequence[bytes], now: int) -> tuple[Sequence[bytes], Sequence[int] | None]:
        """Return the authentic frames among the packets, and their senders' indices (None without authentication).

        `now` is the robot's clock in s since 1970, used only for key expiry.
        """
        if self._opener is None:
            return packets, None
        if self._waiting or len(packets) > self._budget:
            packets = self._in_turn(self._opener, [*self._waiting, *packets], now)
        frames, senders = [], []
        for packet in packets:
            try:
                opened = self._opener.open(bytes(packet), now)
            except SealError as error:  # the opener counts it
                self.disk_fails |= error.reason == "unkept" and not isinstance(error, seal.DeferredMarkError)
                self._has_forgeries = self._has_forgeries or error.reason == "forged"
                continue
            self.disk_fails = False
            frames.append(opened.data)
            senders.append(opened.sender)
        return frames, senders

    def _in_turn(self, verifier: Opener, packets: list[bytes], now: int) -> list[bytes]:
        """Return the packets to verify in this tick, in their order of arrival. A spare budget goes to older frames."""
        queues: dict[int, list[int]] = {}  # by claimed sender: places in `packets`, newest first
        for place in range(len(packets) - 1, -1, -1):
            if (claimed := verifier.screen(bytes(packets[place]), now)) is not None:
                queues.setdefault(claimed, []).append(place)
        if self._has_forgeries:  # whoever sends last must not displace the genuine frames every time
            for queue in queues.values():
                self._rng.shuffle(queue)
        self._round = self._round + 1
        self._has_forgeries = False
        order = [sender for _, sender in sorted([(self._turns.get(sender, 0.0), sender) for sender in queues])]
        for sender in order[: self._budget]:  # a regular rhythm could always miss a message that is in every nth frame
            self._turns[sender] = self._round + 2.0 * float(self._rng.random())
        self._waiting = [packets[queues[sender][0]] for sender in order[self._budget :]]
        ranked = [(age, rank, place) for rank, sender in enumerate(order) for age, place in enumerate(queues[sender])]
        chosen = sorted([place for _, _, place in sorted(ranked)[: self._budget]])
        self.skipped += len(ranked) - len(chosen) - len(self._waiting)
        return [packets[place] for place in chosen]


def refusals(*counts: Mapping[str, int]) -> tuple[tuple[str, int], ...]:
    """Sum several counts of refused packets, sorted by cause."""
    total: dict[str, int] = {}
    for each in counts:
        for cause, count in each.items():
            if count:
                total[cause] = total.get(cause, 0) + count
    return tuple(sorted(total.items()))


class FrameVerifier:
    """Verifies frames for a passive receiver, such as a ground station. `group` is the group key, if one is used."""

    def __init__(self, trust: Trust | None, group: bytes, shelf: MarkShelf) -> None:
        self.trust = trust
        self.group = group
        sealed = trust is not None and trust.seal != "none"
        self._opener = opener(NOBODY, trust, group, shelf) if trust is not None and sealed else None

    def frame(self, packet: bytes, now: int = 0) -> Frame | None:
        """Return the frame in a packet, or None if it is not authentic."""
        try:
            return self.verified(packet, now)
        except (SealError, FrameError):
            return None

    def verified(self, packet: bytes, now: int = 0) -> Frame:
        """Return the frame in a packet, or raise `SealError` or `FrameError` with the reason."""
        return decode(packet) if self._opener is None else self._opener.frame(packet, now)


def opener(own: int, trust: Trust, group: bytes, shelf: MarkShelf, rate: int = 20) -> Opener:
    """Return the verifier for a swarm's frames, of which each robot sends `rate` per second."""
    assert trust.seal != "none"
    roster, marks = dict(enumerate(trust.roster)), Marks(shelf, lead=LEAD_S * rate)
    if trust.seal == "identity":
        return Opener(own, "identity", roster, seal.checks_identity(trust.swarm), marks)
    return Opener(own, "group", roster, seal.checks_group(group, trust.swarm), marks, seal.group_name(group))
