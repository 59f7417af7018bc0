"""The option ``navigation``, of the robot's node, its launch file and ``swarm fleet make``."""

from __future__ import annotations

from typing import Final

from swarm_consensus.errors import SwarmError

NAV2: Final = "nav2"
NAVIGATIONS: Final = ("own", NAV2)


def check_navigation(navigation: str, others: list[str]) -> None:
    """Raise `SwarmError` unless the value is valid for some robots, of which these `others` are no rovers."""
    if navigation not in NAVIGATIONS:
        raise SwarmError(f"navigation is '{navigation}', must be {' or '.join(NAVIGATIONS)}")
    if navigation == NAV2 and others:
        raise SwarmError(
            f"navigation is {NAV2}, which drives only rovers, but {others[0]} is none: leave the option out."
            f" In a mixed fleet, put 'set -- navigation:={NAV2}' into the file local of each rover"
        )
