"""How many walls robots assume along a line that they have not seen, and the radio range that this leaves."""

from __future__ import annotations

from collections.abc import Sequence

WALL_SPACING = 2.5  # m; a line crosses at most two unmapped walls, and one more per this length
SHORTEST = 3.0  # m; a shorter range is not used, since robots could hardly move


def unmapped_range(ranges: Sequence[float]) -> tuple[float, int]:
    """Return the range through unmapped walls, m, and the number of them that it allows for; zeros if there is none."""
    found = [(min(each, (count - 1) * WALL_SPACING), count) for count, each in enumerate(ranges, 1)]
    return max([each for each in found if each[0] >= SHORTEST], default=(0.0, 0))
