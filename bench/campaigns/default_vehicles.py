"""Vehicles that state only their kind, radius and speed: their distances, contacts and broken assumptions.

Each vehicle meets another head-on and passes the narrowest door that ``swarm check`` accepts, both with a radio outage,
and swerves at random. The second row of each has the unchanged values of the cautious preset of its kind. The bodies
have the inertia that the defaults assume, so this tests the margins, not whether a real vehicle brakes that well.
Exit status 1 if a run with the derived values fails.
"""

from __future__ import annotations

import sys

from _support import store
from experiments.default_vehicles import door_width, faults, head_on, model, swerving, through_a_door
from rich.console import Console
from rich.table import Table

from swarm_consensus.robot.presets import CAUTIOUS
from swarm_consensus.scenario.placement import separation

SIZES = {  # radius in m and speed in m/s
    "rover": ((0.1, 0.2), (0.37, 0.5), (0.8, 0.4), (0.3, 1.0), (0.5, 2.0)),
    "multirotor": ((0.1, 1.0), (0.36, 3.0), (0.6, 6.0)),
}


def main() -> None:
    """Print each vehicle's distances and faults, with the derived values and with the preset's."""
    table, failed = Table("vehicle", "values", "at rest, m", "head-on, m", "door, m", "faults"), 0
    for kind, sizes in SIZES.items():
        for radius, speed in sizes:
            for like in (None, CAUTIOUS[kind]):
                vehicle = {"kind": kind, "radius_m": radius, "speed_m_s": speed, "like": like}
                met, mine = head_on(vehicle), model(vehicle)
                found = [fault for run in (met, through_a_door(vehicle), swerving(vehicle)) for fault in faults(run)]
                failed += bool(found) and like is None
                distances = separation(mine, mine), met.metrics["min_separation_m"], door_width(vehicle)
                name = f"{kind} {radius:g} m {speed:g} m/s"
                table.add_row(name, like or "derived", *(f"{each:.2f}" for each in distances), " ".join(found))
    Console().print(table)
    store({"Vehicles": sum(map(len, SIZES.values())), "With a contact or a broken assumption": failed})
    sys.exit(failed > 0)


if __name__ == "__main__":
    main()
