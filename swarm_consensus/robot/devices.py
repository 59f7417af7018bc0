"""Authentication of fixed devices that answer robots: job executors, and docks that arbitrate on their own.

A device is not a member of the swarm: it sends no frames, keeps no epoch and reads no beacons. It has a key like a
robot, and if frames are authenticated, each answer ends with its signature. An answer needs no replay counter, because
it names the request that it answers: a copy only repeats what was true.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from typing import TypeAlias

from swarm_consensus.network.keys import SIGNATURE, PrivateKey
from swarm_consensus.robot.identity import Trust

EXECUTOR = "executor"  # key name of the job executor
PURPOSE = b"swarm device"
Voice: TypeAlias = Callable[[bytes], bytes]  # turns a device's answer into a radio packet


def dock_device(dock: str) -> str:
    """Return the name of a dock's key."""
    return f"dock_{dock}"


def plain(answer: bytes) -> bytes:
    """Return an answer unsigned, for worlds without authentication."""
    return answer


def voice(key: PrivateKey, swarm: bytes) -> Voice:
    """Return a function that signs a device's answers for the named swarm."""
    purpose = PURPOSE + swarm
    return lambda answer: answer + key.sign(purpose, answer)


class Devices:
    """Verifies the answers of devices on one robot. Without authentication, every answer is accepted."""

    def __init__(self, trust: Trust | None = None) -> None:
        self._sealed = trust is not None and trust.seal != "none"
        self._known = {} if trust is None else dict(trust.devices)
        self._purpose = PURPOSE + (b"" if trust is None else trust.swarm)
        self.refused: Counter[str] = Counter()  # answers, by cause

    def heard(self, who: str, packet: bytes, now: int) -> bytes | None:
        """Return the answer in a packet, or None if the device named `who` has not signed it.

        `now` is the robot's clock in s since 1970, used only for key expiry.
        """
        if not self._sealed:
            return packet
        known = self._known.get(who)
        cut = max(len(packet) - SIGNATURE, 0)
        if known is None:
            cause = "stranger"
        elif known.expires and now >= known.expires:
            cause = "expired"
        elif not known.key.verify(self._purpose, packet[:cut], packet[cut:]):
            cause = "forged"
        else:
            return packet[:cut]
        self.refused[cause] += 1
        return None
