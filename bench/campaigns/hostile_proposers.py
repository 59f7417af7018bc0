"""Safety when every proposer of every robot is hostile: its behaviour, a system, and the user's program.

``python bench/campaigns/hostile_proposers.py [RUNS]`` runs 1,000 random worlds with loss and outages. Each proposer
switches at random between attacks (ramming, fleeing and driving at walls, at up to 10^12 times the speed limit) and
faults: NaN, wrong shapes and types, exceptions, forged messages, and writes to every array that it was handed. The
behaviour attacks with velocities, accelerations, and speeds with yaw rates. The same worlds then run without the
shield. Exit status 1 if a run with the shield fails, or if its robots hardly move.

Seeds 280 and 742 lose a link if a system can write to the clearances of links. The tests check that both keep their
links.
"""

from __future__ import annotations

import argparse
import sys

from _support import store
from experiments.hostile_commands import JUDGED
from experiments.hostile_proposers import (
    outcome,
)
from joblib import Parallel, delayed
from rich.console import Console
from rich.table import Table

from swarm_consensus.run.unshielded import NoShield
from swarm_consensus.safety.shield import Shield

LEAST_TRAVEL = 1.0  # m per robot


def main() -> int:
    """Print the number of failed runs with and without the shield."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", nargs="?", type=int, default=1000, help="number of runs (1000)")
    parser.add_argument("--first", type=int, default=0, help="first seed (0)")
    parser.add_argument("--unshielded", type=int, default=50, help="at most this many runs without the shield (50)")
    parser.add_argument("--jobs", type=int, default=2, help="number of processes (2)")
    chosen, columns, is_safe = parser.parse_args(), (*JUDGED, "speed"), True
    table = Table("shield", "runs", "failed", *columns, "mean travel, m", "first seeds")
    rows = []
    for name, shield, runs in (("on", Shield, chosen.runs), ("off", NoShield, min(chosen.runs, chosen.unshielded))):
        seeds = range(chosen.first, chosen.first + runs)
        found = Parallel(chosen.jobs)(delayed(outcome)(seed, shield) for seed in seeds)
        failed = [seed for seed, (missed, _) in zip(seeds, found, strict=True) if missed]
        counts, travel = [sum(each in missed for missed, _ in found) for each in columns], sum(m for _, m in found)
        numbers = map(str, (runs, len(failed), *counts))
        table.add_row(name, *numbers, f"{travel / max(runs, 1):.1f}", ", ".join(map(str, failed[:8])))
        is_safe = is_safe and (name == "off" or (not failed and travel >= LEAST_TRAVEL * runs))
        rows.append({"Filter": name, "Runs": runs, "Failed": len(failed)})
    Console().print(table)
    store(*rows)
    return int(not is_safe)


if __name__ == "__main__":
    sys.exit(main())
