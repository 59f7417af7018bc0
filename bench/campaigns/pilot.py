"""The time account of a site with stations, a door, a slow zone and dead spots.

``python bench/campaigns/pilot.py [WORLD] [--duration S]`` runs the world `pilot` with kinematic physics, until its
orders are done. It stores each use of the robots' time at work. Robots that never wait would need only the driving at
full speed, the docking and the acting. Exit status 1 if an expectation of the world fails.
"""

from __future__ import annotations

import argparse
import sys

from _support import store

from swarm_consensus import Simulation
from swarm_consensus.systems.tasks.deliveries.time_account import totals_of


def main() -> None:
    """Run the world, and print its account."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("world", nargs="?", default="pilot", help="a world file or a shipped world (pilot)")
    parser.add_argument("--duration", type=float, help="simulated seconds, at most")
    chosen = parser.parse_args()
    with Simulation(chosen.world, physics="kinematic", duration=chosen.duration) as sim:
        orders = len(sim.scenario.tasks)
        while not sim.done and sum(row.state == "done" for row in sim.tasks()) < orders:
            sim.step()
        while not sim.done and sim.verdict().metrics["tasks_done"] < orders:  # the robots report after the log
            sim.step()
        verdict = sim.verdict()
    totals = totals_of(verdict.metrics["time_account_s"])
    at_work = {use: time for use, time in totals.items() if use not in ("idle", "off", "charging") and time >= 0.5}
    rows = [
        {"Use": use, "Seconds": round(time), "Share of the time at work": f"{time / sum(at_work.values()):.0%}"}
        for use, time in at_work.items()
    ]
    print(*rows, sep="\n")
    store(*rows)
    failed = [f"{each.name} is {each.value}, must be {each.bound}" for each in verdict.expectations if not each.held]
    sys.exit("; ".join(failed) or 0)


if __name__ == "__main__":
    main()
