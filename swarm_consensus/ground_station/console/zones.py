"""The console's rows and alarms for zones. Several robots may report the same condition, which is one alarm."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any

from swarm_consensus.ground_station.client.zones import ZoneState
from swarm_consensus.ground_station.console.alarms import Concern
from swarm_consensus.systems.zones.public import DOOR_SHUT, LOST_HOLDER, TOO_FAST

_SHOWN = ("closed", "unconfirmed", "holders", "lost_holders", "shut_for")


def zone_rows(states: Iterable[ZoneState]) -> list[dict[str, Any]]:
    """Return what the page adds to each zone of its map. Empty values are left out."""
    return [{key: value for key in _SHOWN if (value := getattr(state, key))} for state in states]


def zone_concerns(states: Iterable[ZoneState]) -> Iterator[Concern]:
    for state in states:
        name = state.name
        if state.shut_for:
            yield Concern("", f"shut {name}", "warning", DOOR_SHUT.format(name))
        for robot in state.too_fast:
            yield Concern(robot, f"too fast {name}", "error", TOO_FAST.format(name))
        for robot in state.lost_holders:
            yield Concern(robot, f"lost in {name}", "error", LOST_HOLDER.format(name))
