"""Authenticates the frames that a robot sends, and verifies those that it receives."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

from swarm_consensus.network import seal
from swarm_consensus.network.frame import Frame, FrameError, decode
from swarm_consensus.network.keys import KeyFault
from swarm_consensus.network.replay import Marks, MarkShelf
from swarm_consensus.network.seal import REASONS, Opener, Sealer, SealError
from swarm_consensus.robot.identity import Secrets, Trust

NOBODY: Final = -1  # robot index of a receiver that is not a robot


class LinkSecurity:
    """Frame authentication of the robot with index `own`.

    Without `trust`, every frame is accepted. Raises `KeyFault` if authentication is required and `secrets` is missing.
    """

    def __init__(self, own: int, trust: Trust | None, secrets: Secrets | None) -> None:
        self._sealer: Sealer | None = None
        self._opener: Opener | None = None
        self.disk_fails = False  # the last authentic frame was refused, because its replay counter could not be stored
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
        self._opener = opener(own, trust, secrets.group, secrets.shelf)

    @property
    def counts(self) -> Mapping[str, int]:
        """Packets refused since the start, by cause."""
        return dict.fromkeys(REASONS, 0) if self._opener is None else self._opener.counts

    @property
    def refused(self) -> int:
        """Packets refused since the start."""
        return 0 if self._opener is None else sum(self._opener.counts.values())

    def grow(self, trust: Trust | None) -> None:
        """Accept the frames of the robot that was appended to the roster of `trust`."""
        if self._opener is not None and trust is not None:
            self._opener.add(len(trust.roster) - 1, trust.roster[-1])

    def seal(self, frame: bytes) -> bytes:
        """Return the radio packet for a frame."""
        return frame if self._sealer is None else self._sealer.seal(frame)

    def open(self, packets: Sequence[bytes], now: int) -> tuple[Sequence[bytes], Sequence[int] | None]:
        """Return the authentic frames among the packets, and their senders' indices (None without authentication).

        `now` is the robot's clock in s since 1970, used only for key expiry.
        """
        if self._opener is None:
            return packets, None
        frames, senders = [], []
        for packet in packets:
            try:
                opened = self._opener.open(bytes(packet), now)
            except SealError as error:  # the opener counts it
                self.disk_fails = self.disk_fails or error.reason == "unkept"
                continue
            self.disk_fails = False
            frames.append(opened.data)
            senders.append(opened.sender)
        return frames, senders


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


def opener(own: int, trust: Trust, group: bytes, shelf: MarkShelf) -> Opener:
    """Return the verifier for a swarm's frames."""
    assert trust.seal != "none"
    roster, marks = dict(enumerate(trust.roster)), Marks(shelf)
    if trust.seal == "identity":
        return Opener(own, "identity", roster, seal.checks_identity(trust.swarm), marks)
    return Opener(own, "group", roster, seal.checks_group(group, trust.swarm), marks, seal.group_name(group))
