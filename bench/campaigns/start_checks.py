"""False alarms and detection rates of the start checks for ``starts: anywhere``, for one rover in shipped worlds.

The rover stands at random poses that the safety filter allows, half of them at the least distance from a wall, among
five discs that are not on the map. Its localiser is always off by up to its bound of 0.1 m and by up to 0.05 rad. Each
row adds a wrong frame. No other robot takes part, so overlaps add nothing to the detection rates.
"""

from __future__ import annotations

import argparse

from _support import store
from experiments.start_checks import FRAMES, alarms, config_of
from rich.console import Console
from rich.table import Table

WORLDS = ("office", "maze", "corridor")


def main() -> None:
    """Print the share of poses that the checks refuse, without a scanner and with one."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("worlds", nargs="*", default=WORLDS, metavar="WORLD", help=f"({', '.join(WORLDS)})")
    parser.add_argument("--poses", type=int, default=500, help="per world and row (500)")
    chosen = parser.parse_args()
    configs = [config_of(world) for world in chosen.worlds]
    table = Table("frame", *chosen.worlds, title="% refused: without a scanner / with one")
    rows = []
    for frame in FRAMES:
        counts = [alarms(config, frame, chosen.poses) for config in configs]
        table.add_row(frame, *[" / ".join(f"{100 * each / chosen.poses:.1f}" for each in pair) for pair in counts])
        shares = [" / ".join(f"{100 * each / chosen.poses:.3g}" for each in pair) for pair in counts]
        rows.append({"Frame": frame} | dict(zip(chosen.worlds, shares, strict=True)))
    Console().print(table)
    store(*rows)


if __name__ == "__main__":
    main()
