"""The console's rows for zones."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from swarm_consensus.ground_station.client.zones import ZoneState

_SHOWN = ("closed", "unconfirmed", "holders", "lost_holders", "shut_for")


def zone_rows(states: Iterable[ZoneState]) -> list[dict[str, Any]]:
    """Return what the page adds to each zone of its map. Empty values are left out."""
    return [{key: value for key in _SHOWN if (value := getattr(state, key))} for state in states]
