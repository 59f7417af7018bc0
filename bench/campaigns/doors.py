"""Whether ``swarm check`` and the run agree on which doors a robot passes, for random vehicles and scanners.

``python bench/campaigns/doors.py 200`` prints one line per disagreement, and a summary; ``--first`` resumes at a later
case. Most doors are 2 to 5 cm wider or narrower than the width that ``swarm check`` prints, and the others up to 20 cm.
The wall is on the map or not, and in half of the cases it has a wide opening too. By ground truth, a robot must pass a
door that is wide enough. Otherwise it must take the other opening, or stay on its side if there is none. It must touch
nothing. A rectangle creeps through a narrow door, so the opening may be faster; such a case runs again without it.
"""

from __future__ import annotations

import argparse
import sys
from dataclasses import replace

from _support import store
from experiments.doors import drawn, drawn_rectangle, outcome


def main() -> int:
    """Run the cases, and return 1 if ``swarm check`` and a run disagree."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("count", type=int, nargs="?", default=20, help="number of cases (20)")
    parser.add_argument("--first", type=int, default=0, help="seed of the first case (0)")
    parser.add_argument("--rectangles", action="store_true", help="rectangular rovers instead of round robots")
    chosen, wrong, detours = parser.parse_args(), 0, 0
    for seed in range(chosen.first, chosen.first + chosen.count):
        door = (drawn_rectangle if chosen.rectangles else drawn)(seed)
        found = outcome(door, seed)
        if chosen.rectangles and (found, door.expected) == ("opening", "door"):
            detours += 1
            found = outcome(replace(door, has_opening=False), seed)
        if found != door.expected:
            wrong += 1
            print(f"case {seed}: {found}, expected {door.expected}: {door}", flush=True)
    print(f"{chosen.count - wrong} of {chosen.count} runs agree with swarm check; {detours} preferred the opening")
    store({"Runs": chosen.count, "As predicted": chosen.count - wrong, "Preferred a wide opening": detours})
    return int(wrong > 0)


if __name__ == "__main__":
    sys.exit(main())
