"""The longest gap in ``cmd_vel`` of real signed nodes with a replicated log, on a disk with a slow fsync.

Three rovers patrol at 20 Hz, report to the log every second, and record their flights. A preloaded library delays every
fsync and fdatasync, also SQLite's, and notes which thread has called it. Gaps are measured between the times at which
the nodes publish. Needs ROS 2, a C compiler and a quiet computer.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import time
from pathlib import Path
from tempfile import TemporaryDirectory

import numpy as np
from _support import store
from experiments.flight_recorder import RATE, Yard, world, yard

from swarm_consensus.cli.parser import seconds
from swarm_consensus.flight_record.reader import read_sessions
from swarm_consensus.flight_record.replay import replay

MOST = 2  # periods
LIBRARY = """
#define _GNU_SOURCE
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

static int slowly(long call, int file) {
    int calls = open(CALLS, O_WRONLY | O_APPEND);
    if (write(calls, syscall(SYS_gettid) == getpid() ? "c" : "b", 1) < 0) _exit(1);
    close(calls);
    usleep(DELAY_US);
    return syscall(call, file);
}
int fsync(int file) { return slowly(SYS_fsync, file); }
int fdatasync(int file) { return slowly(SYS_fdatasync, file); }
"""


def build_library(folder: Path, delay: float) -> tuple[Path, Path]:
    """Return the library, and the file in which it notes each call: c in a control thread, b in the background."""
    library, calls = folder / "slow_fsync.so", folder / "calls"
    calls.touch()
    settings = [f'-DCALLS="{calls}"', f"-DDELAY_US={round(delay * 1e6)}"]
    command = ["cc", "-shared", "-fPIC", *settings, "-o", str(library), "-x", "c", "-"]
    subprocess.run(command, input=LIBRARY, text=True, check=True)
    return library, calls


def publication_times(site: Yard, duration: float) -> dict[str, list[float]]:
    """Run the bases, and return the times at which each node has published a command, s."""
    from geometry_msgs.msg import TwistStamped  # noqa: PLC0415 - --help works without ROS
    from rclpy.node import Node  # noqa: PLC0415

    listener, end = Node("listener", start_parameter_services=False), time.monotonic() + duration
    topics = {name: listener.create_subscription(TwistStamped, f"/{name}/cmd_vel", print, 1000) for name in site.names}
    times: dict[str, list[float]] = {name: [] for name in site.names}

    def is_over() -> bool:  # polled, because the executor does not pass a message's timestamps on
        for name, topic in topics.items():
            while taken := topic.handle.take_message(TwistStamped, True):
                times[name].append(taken[1]["source_timestamp"] / 1e9)
        return time.monotonic() > end

    site.until(is_over, 2 * duration)
    listener.destroy_node()
    return times


def main() -> int:
    """Print each node's gaps. The exit status is 1 if one exceeds two periods, or a control thread syncs."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--duration", type=seconds, default=600.0, help="s (default: 600)")
    parser.add_argument("--fsync", type=seconds, default=0.2, help="delay of each fsync, s (default: 0.2)")
    given = parser.parse_args()
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
    mission = {"behaviour": "patrol", "points_m": [[-6, 5], [6, 5], [6, -5], [-6, -5]]}
    described = world(3, False, agreement={"report_s": 1}, mission=mission)
    with TemporaryDirectory() as folder, yard(described, Path(folder)) as site:
        library, calls = build_library(Path(folder), given.fsync)
        os.environ["LD_PRELOAD"] = str(library)
        for name in site.names:
            site.start(name)
        site.moves(*site.names)
        site.until(lambda: all(int(status.get("log_commit", 0)) for status in site.statuses.values()))
        before, skipped = dict(site.statuses), calls.stat().st_size
        times = publication_times(site, given.duration)
        syncs, after = calls.read_text()[skipped:], dict(site.statuses)
        gaps = {name: np.diff(times[name]) * RATE for name in site.names}
        site.stop(*site.names)
        result = replay(read_sessions(site.records(site.names[0]))[0][0])
    print(f"node     commands  longest gap  over {MOST} periods  entries committed  elections")
    for name, each in gaps.items():
        entries, terms = (int(after[name][key]) - int(before[name][key]) for key in ("log_commit", "log_term"))
        longest = f"{1000 * each.max() / RATE:.0f} ms"
        print(f"{name:8} {len(each) + 1:8} {longest:>12} {(each > MOST).sum():15} {entries:18} {terms:10}")
    print(f"syncs of {1000 * given.fsync:g} ms: {syncs.count('c')} in control threads, {syncs.count('b')} in others")
    print(f"replay of {site.names[0]}: {result.difference or result.frames or f'{result.ticks} identical ticks'}")
    widest = max(each.max() for each in gaps.values())
    store(
        {
            "Commands per node": min(len(each) + 1 for each in gaps.values()),
            "Gaps over target, per node": max(int((each > MOST).sum()) for each in gaps.values()),
            "Longest gap, ms": f"{1000 * widest / RATE:.0f}",
            "Syncs in control threads": syncs.count("c"),
        }
    )
    is_late = widest > MOST
    return int(is_late or "c" in syncs or bool(result.difference or result.frames))


if __name__ == "__main__":
    sys.exit(main())
