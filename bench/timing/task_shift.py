"""Eight simulated hours of deliveries with a dock: batteries, memory, the size of the log, and the time of a tick.

``python bench/timing/task_shift.py [--hours 8]`` keeps four random deliveries open for three rovers that lose
10 % of their packets. Each eighth of the run is a row. Exit status 1 if a battery runs dry, a task fails, or the memory
or the log of the last quarter exceeds that of the second by more than `GROWTH`.

The rovers are kinematic and tick at 5 Hz.
"""

from __future__ import annotations

import argparse
import sys
import time

import numpy as np
from _support import store
from experiments.task_runs import PLACES, RATE, boards, delivery, unrecorded, world
from experiments.week import memory_of

from swarm_consensus.systems.shared_log.component import LogComponent

ROWS = 8
GROWTH = 1.1
OPEN = 4


def log_bytes(log: LogComponent) -> int:
    stored = log.storage.load()
    return len(stored.snapshot.state) + sum(len(entry.data) for entry in stored.entries)


def main() -> None:
    """Print a row as each part of the run ends."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--hours", type=float, default=8.0, help="simulated time (8)")
    seconds, rng = round(3600 * parser.parse_args().hours / ROWS), np.random.default_rng(0)
    content = world(
        [],
        radio={"range_m": 20.0, "loss": 0.1},
        agreement={"election_s": 2, "permits": {}},
        battery={"capacity_j": 9000, "idle_w": 1, "motion_j_m": 8, "charge_w": 90},
        docks=[{"name": "dock", "position_m": [7.6, 1.4], "reach_m": 0.6, "power_w": 90}],
        expect={"contacts": 0, "run_dry": 0},
        duration_s=ROWS * seconds,
    )
    sim, submitted, rows = unrecorded(content), 0, []
    agents, lowest = sim._loop.agents, 1.0
    print("hours  done  least charge  memory, kB  log, kB  CPU per robot and tick, ms")
    for row in range(ROWS):
        began, least, memory, log = time.process_time(), 1.0, 0, 0
        for second in range(seconds):
            if submitted - sum(boards(sim)[0].counts.values()) < OPEN:
                start, end = [PLACES[each] for each in rng.choice(len(PLACES), 2, replace=False)]
                sim.submit(delivery(f"order_{submitted}", start, end))
                submitted += 1
            for _ in range(RATE):
                least = min(least, *[status.charge for status in sim.step().status])
            log = max(log, log_bytes(agents[0].part(LogComponent)))
            memory = max(memory, memory_of(agents[0])) if second % 300 == 0 else memory
        tick = 1000 * (time.process_time() - began) / (seconds * RATE * len(agents))
        rows.append((memory, log))
        lowest = min(lowest, least)
        hours, done = (row + 1) * seconds / 3600, boards(sim)[0].counts["done"]
        print(f"{hours:5.1f} {done:5} {least:13.0%} {memory / 1000:11.0f} {log / 1000:8.1f} {tick:8.2f}", flush=True)
    verdict = sim.verdict()
    print(verdict)
    sizes = [f"{first / 1000:.1f} to {last / 1000:.1f}" for first, last in zip(rows[0], rows[-1], strict=True)]
    store({"Deliveries": done, "Lowest battery, %": f"{100 * lowest:.1f}", "Memory, kB": sizes[0], "Log, kB": sizes[1]})
    has_grown = (np.max(rows[-2:], axis=0) > GROWTH * np.max(rows[2:4], axis=0)).any()
    sys.exit(bool(has_grown or not verdict.held or verdict.metrics["tasks_failed"]))


if __name__ == "__main__":
    main()
