"""Packets on the network, and the time to rejoin it, for real nodes in network namespaces. It needs root and iproute2.

Each robot is a signed Jackal with a replicated log: a node and a driver process. Every packet that a robot
puts on the switch is counted, from its IP header on. Start-up lasts until 15 s after all robots move.

A frame has 176 to 179 bytes of headers with Fast DDS 2.14, and 28 with UDP. With ``on_board:=true``, the idle traffic
per robot does not grow with the fleet, but the start-up traffic does.

``--only recovery`` gives the time until two robots at 20 Hz have each used a new frame of the other: after an interface
gets its address, after the address changes, and after 25 s out of range.

With DDS, the first two times include the start of a Python process, which takes longer on a small computer. The third
depends on when the robot returns within the 2 s between two announcements. Nothing was measured on real radios.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from statistics import mean
from tempfile import TemporaryDirectory

from _support import store
from experiments.links import LINKS, RATE, wired

IDLE_S = 12.0  # four of Fast DDS's default announcement periods
AWAY_S = 25.0  # longer than its lease
LIMITS_S = {"dds": 5.0, "on_board": 5.0, "udp": 1.0}


def traffic(link: str, count: int, rate: int) -> tuple[bool, dict[str, str]]:
    """Print a row of traffic; return whether it meets its target, and the figures to store."""
    with TemporaryDirectory() as folder, wired(Path(folder), count, LINKS[link], rate) as fleet:
        for name in fleet.names:
            fleet.start(name)
        fleet.moves()
        time.sleep(15.0)
        began, cpu = time.time(), fleet.cpu_seconds()
        time.sleep(IDLE_S)
        cpu = fleet.cpu_seconds() - cpu
    start = [each.size for each in fleet.captured if each.at < began and not each.frame]
    idle = [each for each in fleet.captured if began <= each.at < began + IDLE_S]
    frames, others = [each for each in idle if each.frame], [each.size for each in idle if not each.frame]
    share = 1.0 / (count * IDLE_S)
    print(
        f"{link:9} start-up {len(start):6} packets {sum(start) / 1e6:6.3f} MB; per robot and second:"
        f" {len(frames) * share:5.2f} frames,"
        f" {len(others) * share:5.2f} other packets of {sum(others) * share:5.0f} bytes;"
        f" frame {mean(each.frame for each in frames):.0f} bytes, IP packet {mean(each.size for each in frames):.0f};"
        f" CPU {cpu * share:.1%}",
        flush=True,
    )
    if len(frames) * share < 0.95 * rate:
        print("note: the nodes missed ticks; use a quiet computer, or a lower --rate")
    figures = {
        "Start-up of the fleet, MB": f"{sum(start) / 1e6:.3g}",
        "Then per robot, kB/s": f"{sum(others) * share / 1e3:.1f}",
    }
    return link != "udp" or len(others) * share <= 1.0, {"Link": link} | figures


def recovery(link: str) -> tuple[bool, dict[str, str]]:
    """Print the delays until frames flow both ways; return whether they meet their target, and the figures to store."""
    delays = {}
    with TemporaryDirectory() as folder, wired(Path(folder), 2, LINKS[link]) as fleet:
        lab = fleet.lab
        lab.address("r1", None)
        for name in fleet.names:
            fleet.start(name)
        fleet.says("r1", "no network")
        lab.address("r1", "10.77.0.2/24")
        delays["interface appears"] = fleet.flows(time.time())
        fleet.moves()
        time.sleep(2.0)
        lab.address("r1", "10.77.0.52/24")
        delays["address changes"] = fleet.flows(time.time() + 1.0 / RATE) + 1.0 / RATE  # skips frames from before
        fleet.moves()
        lab.plug(["r1"], "two")
        time.sleep(AWAY_S)
        lab.plug(["r1"], "one")
        delays["robot returns"] = fleet.flows(time.time())
        fleet.moves()
        distance = fleet.least_distance()
    listed = ", ".join(f"{event} {delay:.2f} s" for event, delay in delays.items())
    print(f"{link:9} {listed}; centres at least {distance:.2f} m apart", flush=True)
    figures = {f"{event.capitalize()}, s": f"{delay:.2f}" for event, delay in delays.items()}
    return max(delays.values()) <= LIMITS_S[link] and distance > 1.0, {"Link": link} | figures


def main(arguments: Sequence[str] | None = None) -> int:
    """Print the traffic and the delays of each link. The exit status is 1 if one misses its target."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--robots", type=int, choices=range(2, 13), default=8, metavar="N", help="default: 8")
    parser.add_argument("--rate", type=int, choices=(10, 20), default=RATE, help="for the traffic, Hz (default: 20)")
    parser.add_argument("--links", nargs="+", choices=LINKS, default=list(LINKS), help="default: all")
    parser.add_argument("--only", choices=("traffic", "recovery"), help="default: both")
    given = parser.parse_args(arguments)
    found = [traffic(link, given.robots, given.rate) for link in given.links if given.only != "recovery"]
    found += [recovery(link) for link in given.links if given.only != "traffic"]
    store(*(row for _, row in found))
    return int(not all(passed for passed, _ in found))


if __name__ == "__main__":
    sys.exit(main())
