"""Simulated time that a halt takes per hop, along a chain of rovers whose log has no leader.

Each rover hears only the next one on either side, and loses 30 % of its packets. The first hears the ground station.
The time runs from the tick in which it reports the halt to that in which the last one does, 8 hops away. The exit
status is 1 if the mean exceeds 0.2 s per hop.
"""

from __future__ import annotations

import argparse
import math
import sys
from statistics import mean
from typing import Any

from swarm_consensus import Simulation
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.systems.shared_log.status import LogStatus

HOPS = 8
TARGET_S = 0.2  # per hop
APART_M = 4.0


def chain(rate: int) -> dict[str, Any]:
    """Return the world: the chain r0 to r8, and beyond its end two of the three voters, which crash at once."""
    places = {f"r{robot}": [APART_M * robot, 0.0] for robot in range(HOPS + 3)}
    voters = list(places)[HOPS:]
    return {
        "file_version": 1,
        "name": "chain",
        "bounds_m": [[-3, -3], [APART_M * len(places), 3]],
        "radio": {"range_m": 1.75 * APART_M, "loss": 0.3},
        "control": {"rate_hz": rate},
        "robots": [{"name": name, "vehicle": "rover", "position_m": place} for name, place in places.items()],
        "mission": {"behaviour": "go_to", "goals_m": places},
        "agreement": {"voters": voters},
        "faults": [{"robot": name, "crash_s": 0.2} for name in voters[1:]],
        "security": {"seal": "identity"},
        "operators": [{"name": "ada", "role": "administrator"}],
        "commands": [{"at_s": 1, "operator": "ada", "order": "halt", "heard_by": ["r0"]}],
        "duration_s": 6,
    }


def per_hop(rate: int, seed: int) -> float:
    """Return the time per hop, s; infinity if a robot never halts."""
    halted: dict[int, float] = {}
    with Simulation(chain(rate), physics="kinematic", seed=seed) as simulation:
        while not simulation.done and len(halted) <= HOPS:
            state = simulation.step()
            for robot, status in enumerate(state.status[: HOPS + 1]):
                assert status is not None
                assert not any(each.leader for each in status.reports if isinstance(each, LogStatus))
                if status.reason is Reason.HALTED:
                    halted.setdefault(robot, state.time)
    return (halted[HOPS] - halted[0]) / HOPS if len(halted) > HOPS else math.inf


def main() -> int:
    """Print the time per hop for each control rate."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=int, default=50, help="default: 50")
    seeds, means = parser.parse_args().seeds, []
    print("rate, Hz  mean per hop, s  worst seed, s")
    for rate in (10, 20):
        times = [per_hop(rate, seed) for seed in range(seeds)]
        means.append(mean(times))
        print(f"{rate:8}  {means[-1]:15.3f}  {max(times):13.3f}", flush=True)
    return int(max(means) > TARGET_S)


if __name__ == "__main__":
    sys.exit(main())
