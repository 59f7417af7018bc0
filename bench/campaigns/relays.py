"""How much relays delay a worker, and how long the base is cut off after each of them fails.

`relays.py N` runs N seeds for each site.

A worker goes from its base to a goal with a chain of relays and one spare, at 20 % loss. Its travel time is divided by
that with unlimited range and one relay. Each relay then crashes in a run of its own, and the time runs until the
running robots form one radio network again, by ground truth. The target is twice the spare's travel time to the failed
relay, plus ``lost_after_s`` (5 s). The site with walls was also used to develop the placement of relays.
"""

from __future__ import annotations

import sys

from _support import store
from experiments.arguments import number
from experiments.relays import SITES, outbound, repairs
from rich.console import Console
from rich.table import Table


def main() -> None:
    """Print every run; fail if a repair takes longer than twice the spare's travel time plus `lost_after_s`."""
    seeds, held = number(__doc__, "seeds", 1), True
    table = Table("site", "seed", "travel time ratio", "cut off (allowed), s, for each relay from the base on")
    rows = []
    for name, site in SITES.items():
        ratios, cuts_s = [], []
        for seed in range(seeds):
            ratio, settled = outbound(site, seed)
            found = list(repairs(site, seed, settled))
            cuts = ", ".join(f"{each.cut_s:.1f} ({each.allowed_s:.1f})" for each in found)
            table.add_row(name, str(seed), f"{ratio:.2f}", cuts)
            held = held and all(each.held and each.cut_s <= each.allowed_s for each in found)
            ratios.append(ratio)
            cuts_s += [each.cut_s for each in found]
        rows.append(
            {"Site": name, "Travel time ratio": f"{max(ratios):.2f}", "Longest repair, s": f"{max(cuts_s):.0f}"}
        )
    Console().print(table)
    store(*rows)
    sys.exit(not held)


if __name__ == "__main__":
    main()
