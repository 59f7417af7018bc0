"""How much relays delay a worker, and how long the base is cut off after each of them fails.

`relays.py N` runs N seeds for each site.
"""

from __future__ import annotations

import sys

import _support  # noqa: F401
from experiments.arguments import number
from experiments.relays import SITES, outbound, repairs
from rich.console import Console
from rich.table import Table


def main() -> None:
    """Print every run; fail if a repair takes longer than twice the spare's travel time plus `lost_after_s`."""
    seeds, held = number(__doc__, "seeds", 1), True
    table = Table("site", "seed", "travel time ratio", "cut off (allowed), s, for each relay from the base on")
    for name, site in SITES.items():
        for seed in range(seeds):
            ratio, settled = outbound(site, seed)
            found = list(repairs(site, seed, settled))
            cuts = ", ".join(f"{each.cut_s:.1f} ({each.allowed_s:.1f})" for each in found)
            table.add_row(name, str(seed), f"{ratio:.2f}", cuts)
            held = held and all(each.held and each.cut_s <= each.allowed_s for each in found)
    Console().print(table)
    sys.exit(not held)


if __name__ == "__main__":
    main()
