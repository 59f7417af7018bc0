"""Refuses to deploy a Nav2 map whose origin has a yaw, since the robots' localiser would place it elsewhere."""

from __future__ import annotations

import math
from contextlib import suppress
from pathlib import Path

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.limits import read_text
from swarm_consensus.scenario.syntax.text import read

_NEGLIGIBLE = 1e-4  # rad, or 1 cm in 100 m


def check_origin(scenario: Scenario) -> None:
    """Raise `InputError` if the `floor_plan` of a loaded world is such a map."""
    yaw = 0.0
    with suppress(InputError, OSError, LookupError, TypeError, ValueError):  # a copy of a world may lack its map
        yaw = float(read(read_text(Path(scenario.floor_plan)), "")[0]["origin"][2]) if scenario.floor_plan else 0.0
    if abs(math.remainder(yaw, math.tau)) > _NEGLIGIBLE:
        why = "AMCL and Nav2's costmaps ignore it, so the robots would look for the walls elsewhere"
        repair = "set it to 0, give the world's positions in that frame, and repeat any 'swarm import'"
        other = "if your localiser applies the yaw, use the world from 'swarm import' without its floor_plan"
        raise InputError(
            [f"{scenario.floor_plan}: origin has a yaw of {yaw:g} rad, must be 0: {why}; {repair}; {other}"]
        )
