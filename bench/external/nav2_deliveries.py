"""Deliveries per hour with the real Nav2, against the node's own tracking on the same site.

    SWARM_NAV2=PREFIX python bench/external/nav2_deliveries.py [ORDERS]

Three real nodes deliver through one door, each in its own network namespace. Nav2 runs Regulated Pure Pursuit at
0.5 m/s, and docks at 0.15 m/s. For its own tracking, the vehicle's speed limit is that same 0.5 m/s. The time counts
from the first motion to the last delivery. It needs root, iproute2 and a quiet machine; see CONTRIBUTING.md.
"""

from __future__ import annotations

import argparse
import tempfile
from pathlib import Path

import pytest
from _support import store
from experiments.nav2_fleet import nav2_fleet
from experiments.nav2_site import STARTS, nav2_site
from nav2 import import_nav2

CRUISE = 0.5  # m/s


def measured(navigation: str, orders: int) -> dict[str, object]:
    vehicles = nav2_site(0)["vehicles"]
    vehicles["cart"] |= {"speed_m_s": CRUISE} if navigation == "own" else {}
    with (
        tempfile.TemporaryDirectory() as folder,
        nav2_fleet(Path(folder), orders, navigation, vehicles=vehicles) as fleet,
    ):
        for name in STARTS if navigation == "nav2" else ():
            fleet.start_nav2(name)
        ended, truth = fleet.await_deliveries(orders), fleet.ground_truth()
        began = min(track[abs(track[:, 3]) > 0.1][0, 0] for track in map(fleet.track, STARTS))
    return {
        "navigation": navigation,
        "Deliveries per hour": round(3600.0 * orders / (ended - began)),
        "Least gap, m": round(float(min(truth.robot_gap, truth.wall_gap)), 2),
    }


def main() -> None:
    """Run both fleets, one after the other."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("orders", type=int, nargs="?", default=20)
    orders = parser.parse_args().orders
    with pytest.MonkeyPatch.context() as patch:
        import_nav2("nav2_msgs.action", patch)
        rows = [measured(navigation, orders) for navigation in ("own", "nav2")]
    print(*rows, sep="\n")
    store(*rows)


if __name__ == "__main__":
    main()
