"""Alarms: conditions that need the operator. An alarm stays listed until it has ended and has been acknowledged."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass
from typing import Any

from swarm_consensus.ground_station.client.concerns import SETTLE_S, Concern


@dataclass(slots=True)
class _Alarm:
    number: int
    concern: Concern
    since: float  # s
    seen: float  # s, when the condition last held
    raised: bool = False
    acknowledged: bool = False


class Alarms:
    """The alarms of one station, which all its pages share. Callers pass the time, in s."""

    def __init__(self) -> None:
        self._alarms: dict[tuple[str, str, str], _Alarm] = {}
        self._count = 0

    def update(self, concerns: Iterable[Concern], now: float) -> None:
        """Take all conditions that hold now. Errors and events are raised at once."""
        present = {concern.key: concern for concern in concerns}
        for key, concern in present.items():
            alarm = self._alarms.get(key)
            if alarm is None or concern.is_event or (alarm.concern.level, concern.level) == ("warning", "error"):
                self._count += 1
                alarm = self._alarms[key] = _Alarm(self._count, concern, now, now)
            alarm.concern, alarm.seen = concern, now
            alarm.raised = alarm.raised or concern.is_alarm_after(now - alarm.since)
        for key, alarm in list(self._alarms.items()):
            if alarm.concern.is_event and not alarm.acknowledged:
                alarm.seen = now
            is_over = (alarm.acknowledged or not alarm.concern.latches) and now - alarm.seen >= SETTLE_S
            if key not in present and (is_over or not alarm.raised):
                del self._alarms[key]

    def acknowledge(self, numbers: Collection[int]) -> None:
        for alarm in self._alarms.values():
            alarm.acknowledged = alarm.acknowledged or (alarm.raised and alarm.number in numbers)

    def lines(self, now: float) -> list[dict[str, Any]]:
        """Return the alarms for the page: unacknowledged ones first, then active ones, errors, and the oldest."""
        raised = [alarm for alarm in self._alarms.values() if alarm.raised]
        raised.sort(
            key=lambda alarm: (
                alarm.acknowledged,
                now - alarm.seen >= SETTLE_S,
                alarm.concern.level != "error",
                alarm.number,
            )
        )
        return [
            {
                "id": alarm.number,
                "level": alarm.concern.level,
                "robot": alarm.concern.robot,
                "text": alarm.concern.text,
                "age": round(now - alarm.since),
                "active": now - alarm.seen < SETTLE_S,
                "acknowledged": alarm.acknowledged,
            }
            for alarm in raised
        ]
