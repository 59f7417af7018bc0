"""The console's rows and alarms for zones. Several robots may report the same condition, which is one alarm."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any

from swarm_consensus.station.client.zones import ZoneState
from swarm_consensus.station.console.alarms import Concern

_SHOWN = ("closed", "unconfirmed", "holders", "stranded", "shut_for")


def zone_rows(states: Iterable[ZoneState]) -> list[dict[str, Any]]:
    """Return what the page adds to each zone of its map. Empty values are left out."""
    return [{key: value for key in _SHOWN if (value := getattr(state, key))} for state in states]


def zone_concerns(states: Iterable[ZoneState]) -> Iterator[Concern]:
    for state in states:
        name = state.name
        if state.shut_for:
            text = f"door {name} does not open; robots go another way if there is one"
            yield Concern("", f"shut {name}", "warning", text)
        for robot in state.too_fast:
            text = f"too fast in zone {name}; check the vehicle's lag_s and braking_m_s2"
            yield Concern(robot, f"too fast {name}", "error", text)
        for robot in state.stranded:
            text = f"is lost and keeps its place in zone {name}; take it out, then click Free"
            yield Concern(robot, f"stranded {name}", "error", text)
