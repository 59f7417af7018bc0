"""CPU time and disk space of the flight recorder, on real nodes with ten neighbours each.

Eleven rovers with signed frames and a replicated log drive across a room, at 20 Hz. Every second node
records, and in a second run the others do, so that both groups see the same load. CPU time is that of all threads.
In the case with scanners, two robots have one and are compared: eleven would saturate two cores.

``--robots 4`` gives three neighbours. The scanner has 360 beams at 10 Hz. Two cores are too few for eleven nodes of
which two have scanners. The CPU time of nodes that miss ticks is not stored.
"""

from __future__ import annotations

import argparse
import math
import os
import subprocess
import sys
import time
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

import numpy as np
from _support import store
from experiments.flight_recorder import BEAMS, RATE, world, yard

from swarm_consensus.cli.parser import seconds
from swarm_consensus.flight_record.reader import read_sessions
from swarm_consensus.flight_record.replay import replay

MOST = 0.10  # of a node's CPU time


class Measured(NamedTuple):
    plain: list[float]  # the CPU share of each node without the recorder
    recording: list[float]  # of each node with it
    rates: list[float]  # of each record, bytes per second
    kept_up: bool  # whether the nodes ran nearly all their ticks


def cpu_seconds(process: subprocess.Popen[bytes]) -> float:
    """Return the CPU time of a process's threads."""
    return sum(int(file.read_text().split()[0]) for file in Path(f"/proc/{process.pid}/task").glob("*/schedstat")) / 1e9


def stored_bytes(folder: Path) -> int:
    return sum(file.stat().st_size for file in folder.rglob("*.flight"))


def measure(count: int, scanner: bool, duration: float, half: int) -> Measured:
    """Run the fleet, with the recorder on the first or the second node of each two."""
    with TemporaryDirectory() as folder, yard(world(count, scanner), Path(folder)) as site:
        compared = site.names[:2] if scanner else site.names
        recorded = compared[half::2]
        for name in site.names:
            site.start(name, f"record:={str(name in recorded).lower()}")
        site.moves(*site.names)
        cpu = {name: cpu_seconds(process) for name, process in site.processes.items()}
        sizes, began = {name: stored_bytes(site.records(name)) for name in recorded}, time.monotonic()
        site.until(lambda: time.monotonic() - began > duration, 2 * duration)
        took = time.monotonic() - began
        shares = {name: (cpu_seconds(process) - cpu[name]) / took for name, process in site.processes.items()}
        rates = [(stored_bytes(site.records(name)) - sizes[name]) / took for name in recorded]
        site.stop(*site.names)
        result = replay(read_sessions(site.records(recorded[0]))[0][0])
        assert result.ended, result
        assert not result.frames, result
        ran = result.ticks / (result.elapsed * RATE)
        kept_up = ran >= 0.95
        if not kept_up:
            print(f"note: {recorded[0]} ran only {ran:.0%} of its ticks; use a quiet computer, or fewer --robots")
    plain = [shares[name] for name in compared if name not in recorded]
    return Measured(plain, [shares[name] for name in recorded], rates, kept_up)


def main() -> int:
    """Print the recorder's cost without and with a scanner. The exit status is 1 if it exceeds 10 %."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--duration", type=seconds, default=30.0, help="of each of the four runs, s (default: 30)")
    parser.add_argument("--robots", type=int, choices=range(2, 17), default=11, metavar="N", help="default: 11")
    given = parser.parse_args()
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
    worst, rows = 0.0, []
    print("scanner    CPU alone  recording    cost    MB/h")
    for scanner in (False, True):
        runs = [measure(given.robots, scanner, given.duration, half) for half in (0, 1)]
        off, on, rate = (
            float(np.mean([*first, *second])) for first, second in zip(runs[0][:3], runs[1][:3], strict=True)
        )
        # the geometric mean cancels differences between the two groups, and between the two runs
        cost = math.sqrt(math.prod(np.mean(run.recording) / np.mean(run.plain) for run in runs)) - 1.0
        worst, label = max(worst, cost), f"{BEAMS} beams" if scanner else "none"
        print(f"{label:10} {off:9.2%} {on:10.2%} {cost:+7.1%} {rate * 3600 / 1e6:7.0f}", flush=True)
        added = f"{100 * cost:.1f}" if all(run.kept_up for run in runs) else "not measured"
        rows.append({"Scanner": label, "Added CPU time, %": added, "MB per hour": f"{rate * 3600 / 1e6:.0f}"})
    store(*rows)
    return int(worst > MOST)


if __name__ == "__main__":
    sys.exit(main())
