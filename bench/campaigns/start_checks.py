"""False alarms and detection rates of the start checks for ``starts: anywhere``, for one rover in shipped worlds.

The rover stands at random poses that the safety filter allows, half of them at the least distance from a wall, among
five discs that are not on the map. Its localiser is always off by up to its bound of 0.1 m and by up to 0.05 rad. Each
row adds a wrong frame. No other robot takes part, so overlaps add nothing to the detection rates.

Share of 500 poses per cell that the checks refuse, in %, without a scanner / with a simulated one:

    Frame                 office   maze     corridor
    right (false alarms)  0 / 0    0 / 0    0 / 0
    0.5 m off             12 / 67  17 / 48  20 / 36
    1 m off               17 / 86  18 / 65  26 / 50
    3 m off               29 / 94  30 / 82  37 / 74
    turned by 15 degrees  0 / 58   0 / 49   0 / 33
    turned by 90 degrees  0 / 100  0 / 89   0 / 67
    starts at 0, 0        0 / 99   0 / 100  0 / 0
"""

from __future__ import annotations

import argparse

import _support  # noqa: F401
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
    for frame in FRAMES:
        counts = [alarms(config, frame, chosen.poses) for config in configs]
        table.add_row(frame, *[" / ".join(f"{100 * each / chosen.poses:.1f}" for each in pair) for pair in counts])
    Console().print(table)


if __name__ == "__main__":
    main()
