"""Explains the frames that the ground station refuses."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from swarm_consensus.console.alarms import Concern
from swarm_consensus.console.picture import SILENT_S
from swarm_consensus.network.kinds import FRAME, SEALED
from swarm_consensus.network.seal import claimed_sender

_NAMED = 4  # robots that one explanation names
_SEAL = "they use another kind of authentication; start the console with the robots' --seal"
_DAMAGED = "they are malformed; check that the robots and the console run the same version"
_REPAIRS = {
    "forged": "the signature does not match; start the console with the robots' public keys (--keys) and swarm name"
    " (--swarm), or use another ROS_DOMAIN_ID if they are another swarm's",
    "stranger": "the sender is not in this world file; start the console with the robots' world file",
    "expired": "the key has expired; renew it, or correct this computer's clock",
    "replayed": "they are older than frames already received; if the robot has lost its key folder, give it a new key",
    "version": "they have another format version; run the same version on the robots and the console",
    "kind": _SEAL,
    "garbage": _SEAL,
}
# Sender and cause are read before a frame is authenticated. They are hints for the operator and steer nothing.


class Refusals:
    """The latest refused frame of each claimed sender and cause. Callers pass the time, in s."""

    def __init__(self) -> None:
        self._latest: dict[str, dict[int | None, float]] = {}

    def note(self, packet: bytes, cause: str, now: float) -> None:
        """Note a refused packet, unless it is no frame: requests and notices share the radio."""
        if packet[:2] in (FRAME, SEALED):
            self._latest.setdefault(cause, {})[claimed_sender(packet)] = now

    def senders(self, now: float) -> set[int | None]:
        """Return the robots whose frames are being refused; None stands for frames that name no sender."""
        return {robot for latest in self._latest.values() for robot, at in latest.items() if now - at <= SILENT_S}

    def concerns(self, names: Sequence[str], heard: Collection[int], now: float) -> Iterator[Concern]:
        """Yield one explanation per cause. `heard` are the robots whose frames are also being accepted."""
        for cause, latest in self._latest.items():
            senders = [robot for robot, at in latest.items() if now - at <= SILENT_S]
            if cause == "replayed":  # the radio duplicates and reorders frames
                senders = [robot for robot in senders if robot not in heard]
            if not senders:
                continue
            known = [
                names[robot] for robot in sorted(each for each in senders if each is not None and each < len(names))
            ]
            more = f" and {len(known) - _NAMED} more" if len(known) > _NAMED else ""
            whose = f" of {', '.join(known[:_NAMED])}{more}" if known else ""
            text = f"frames{whose} are refused: {_REPAIRS.get(cause, _DAMAGED)}"
            yield Concern("", f"refused {cause}", "warning" if set(senders) <= set(heard) else "error", text)
