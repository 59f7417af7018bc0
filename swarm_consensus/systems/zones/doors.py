"""A robot's requests to doors, in the form of a task's actions: it repeats a request, and an executor answers its key.

Only the holder of a door's lease makes requests. It repeats ``open`` for as long as it needs the door, and each answer
confirms that the door is open. See "Doors" in docs/specification/ros-interface.md.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from typing import Final, Literal

import msgspec

from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.safety.config import Zone

ACTION, RESULT = "door/action", "door/action_result"  # ROS topics
TOPIC: Final = "door"  # of a request in a frame, for a simulated door
CONFIRMED_S: Final = 3.0  # for which an answer shows a door to be open
SHUT_AFTER_S: Final = 30.0  # without such an answer, after which a door counts as shut
PATIENCE_S: Final = 5.0  # for which a robot waits for the answer to `close`, and between two attempts to open
AGAIN_S: Final = 0.2  # between two messages for one request


class DoorAction(msgspec.Struct, array_like=True, frozen=True):
    door: str
    action: Literal["open", "close"]
    token: Count  # fencing token: the tick at which the request was first made

    @property
    def key(self) -> str:
        return f"{self.door}/{self.token}/{self.action}"


class DoorResult(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    key: str
    error: str = ""  # '' if the door is open, or has begun to close


@dataclass(slots=True)
class _DoorRequest:
    action: DoorAction
    answered: int = -1  # tick of the last answer
    has_failed: bool = False


class DoorClient:
    """One robot's requests. Doors are given by the index of their zone, and `rate` is in ticks per second."""

    def __init__(self, zones: Sequence[Zone], rate: int) -> None:
        self._zones = zones
        self._rate = rate
        self.every = max(round(AGAIN_S * rate), 1)  # ticks between two messages for one request
        self._requests: dict[int, _DoorRequest] = {}
        self.left_open: set[int] = set()  # the doors that it may have opened before a restart
        self.tick = 0

    @property
    def in_use(self) -> Collection[int]:
        """The doors that it has asked to open, and that have not begun to close."""
        return self._requests.keys() | self.left_open

    def update(self, door: int, is_needed: bool, is_granted: bool, is_valid: bool) -> None:
        """Open or close a door. A new request needs a lease that `is_valid`, and ends unless one `is_granted`."""
        request = self._requests.get(door)
        action: Literal["open", "close"] = "open" if is_needed else "close"
        if not is_granted:
            self._requests.pop(door, None)
            self.left_open.discard(door)
        elif is_valid and (door in self.left_open or self._is_new(request, action)):
            self._requests[door] = _DoorRequest(DoorAction(self._zones[door].name, action, self.tick))
            self.left_open.discard(door)
        elif request and request.action.action == "close" and (request.answered >= 0 or self._is_old(request)):
            del self._requests[door]

    def _is_new(self, request: _DoorRequest | None, action: str) -> bool:
        """An executor may remember the result of a key, so another attempt after an error needs a new one."""
        if request is None:
            return action == "open"
        return action != request.action.action or (request.has_failed and self._is_old(request))

    def _is_old(self, request: _DoorRequest) -> bool:
        return self.tick - request.action.token > PATIENCE_S * self._rate

    def receive(self, result: DoorResult) -> None:
        for request in self._requests.values():
            if request.action.key == result.key:
                request.answered = self.tick
                request.has_failed = bool(result.error)

    def _opening(self, door: int) -> _DoorRequest | None:
        request = self._requests.get(door)
        return request if request is not None and request.action.action == "open" else None

    def is_open(self, door: int) -> bool:
        request = self._opening(door)
        if request is None or request.has_failed or request.answered < 0:
            return False
        return self.tick - request.answered < CONFIRMED_S * self._rate

    def assume_open(self, door: int, contact: int) -> None:
        """Extend a confirmation that has run out if the radio, which last worked at a tick, has failed meanwhile."""
        request = self._opening(door)
        if request is not None and request.answered >= 0 and not request.has_failed and not self.is_open(door):
            request.answered = self.tick if contact < request.answered + self._rate else request.answered

    def stays_shut(self, door: int) -> bool:
        request = self._opening(door)
        if request is None:
            return False
        return request.has_failed or self.tick - max(request.answered, request.action.token) > SHUT_AFTER_S * self._rate

    def due(self) -> list[DoorAction]:
        """Return the requests to send in this tick."""
        actions = [request.action for request in self._requests.values()]
        return [action for action in actions if (self.tick - action.token) % self.every == 0]
