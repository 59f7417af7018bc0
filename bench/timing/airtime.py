"""A hundred signed Jackals with a log on one Wi-Fi channel, and the largest fleet that fits when all are in range.

On the site, the robots start on a square grid. Each drives 20 m east and changes rows with its neighbour, so that their
paths cross. The same run is made with free airtime, and at 6 Mbit/s with the headers of each link. Exit status 1 if a
guarantee fails, a robot's airtime share exceeds one half, or the mission takes over 1.2 times as long.

``--only capture`` compares the simulator's packet size with that of four real nodes. It needs root and iproute2.

The grid has a spacing of 10 m and the range is 30 m, so a robot starts with up to 28 neighbours. The robots tick at 20
Hz and send frames of 200 to 230 bytes. The busiest second is a burst about 4 s after the start. The share does not
include DDS discovery. The runs have one seed, and take about 20 minutes.

The capture has a mean IP packet of 318 bytes with DDS and 184 with UDP, where the simulator predicts 325 and 175. On an
overloaded computer, real nodes can send larger frames.
"""

from __future__ import annotations

import argparse
import math
import sys
import time
from functools import lru_cache
from pathlib import Path
from statistics import mean
from tempfile import TemporaryDirectory
from typing import Any

import nacl.bindings
from _support import store
from rich.console import Console
from rich.table import Table

from swarm_consensus import Simulation
from swarm_consensus.evaluation.airtime import CROWDED
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.run.airtime import forecast
from swarm_consensus.run.experiment import resolve
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import Radio

LINKS = {"dds": Radio(1.0).header_bytes, "udp": 28}  # header bytes
GUARANTEES = {"connected": True, "links_kept": True, "contacts": 0, "inside_fence": True, "one_log": True}
SLOWER = 1.2  # longest mission, relative to free airtime
MOST = 100  # robots
ARRIVED = 0.5  # m


def world(robots: int, spacing: float, radio: dict[str, Any], rate_hz: int, seconds: float) -> dict[str, Any]:
    side = math.ceil(math.sqrt(robots))
    cells = {f"r{index}": divmod(index, side) for index in range(robots)}
    return {
        "file_version": 1,
        "name": "site",
        "bounds_m": [[-10, -10], [side * spacing + 30, side * spacing + 10]],
        "radio": radio,
        "control": {"rate_hz": rate_hz},
        "security": {"seal": "identity"},
        "agreement": {"voters": list(cells)[:: max(robots // 5, 1)][:5]},
        "robots": [
            {"name": name, "vehicle": "jackal", "position_m": [column * spacing, row * spacing]}
            for name, (row, column) in cells.items()
        ],
        "mission": {
            "behaviour": "go_to",
            "goals_m": {name: [column * spacing + 20, (row ^ 1) * spacing] for name, (row, column) in cells.items()},
        },
        "expect": GUARANTEES | {"arrived_within_m": ARRIVED},
        "duration_s": seconds,
    }


def mission(content: dict[str, Any], seed: int) -> tuple[Verdict, float]:
    """Run until all robots have arrived, so that idle time does not dilute the share. Return that time, s, too."""
    goals = list(content["mission"]["goals_m"].values())
    with Simulation(content, seed=seed) as simulation:
        while not simulation.done:
            state = simulation.step()
            if max(map(math.dist, state.positions[:, :2].tolist(), goals)) <= ARRIVED:
                return simulation.verdict(), state.time
        return simulation.verdict(), math.inf


def site(args: argparse.Namespace) -> bool:
    title = f"{args.robots} robots {args.spacing:g} m apart, range {args.range:g} m, {args.rate_hz} Hz, 6 Mbit/s"
    table = Table("seed", "link", "share", "peak", "collided", "guarantees", "mission, s", "ratio", title=title)
    holds, rows = True, []
    for seed in range(args.seeds):
        free = math.nan
        for link, headers in {"free": None, **LINKS}.items():
            radio = {"range_m": args.range} | ({} if headers is None else {"rate_mbit_s": 6, "header_bytes": headers})
            verdict, seconds = mission(world(args.robots, args.spacing, radio, args.rate_hz, 90), seed)
            free = seconds if headers is None else free
            share, peak = (verdict.metrics.get(key, 0.0) for key in ("airtime_share", "airtime_peak_share"))
            frames = verdict.metrics["frames"]
            collided = frames.get("collided", 0) / (frames["sent"] - frames["out_of_range"])
            failed = [each.name for each in verdict.expectations if each.name in GUARANTEES and not each.held]
            holds &= not failed and share <= CROWDED and seconds / free <= SLOWER
            figures = f"{share:.3f}", f"{peak:.3f}", f"{collided:.1%}", ", ".join(failed) or "held"
            print(f"seed {seed}, {link}: done", file=sys.stderr)  # a run takes minutes
            table.add_row(str(seed), link, *figures, f"{seconds:.1f}", f"{seconds / free:.2f}")
            if headers is not None:
                load = {
                    "Share": f"{share:.2f}",
                    "Busiest second": f"{peak:.2f}",
                    "Collided, %": f"{100 * collided:.0f}",
                }
                rows.append({"Link": link} | load | {"Guarantees": figures[3], "Time ratio": f"{seconds / free:.2f}"})
    Console().print(table)
    store(*rows)
    return holds


def largest(rate: float, headers: int, rate_hz: int) -> str:
    """Return the largest fleet in mutual range for which ``swarm check`` predicts at most one half."""
    radio = {"range_m": 300, "rate_mbit_s": rate, "header_bytes": headers}
    fits, too_many, robots = 2, MOST + 1, min(round(6 * rate), MOST)
    while too_many - fits > 1:
        share = forecast(resolve(Options(world(robots, 10.0, radio, rate_hz, 90)))).start
        fits, too_many = (robots, too_many) if share <= CROWDED else (fits, robots)
        robots = min(max(int(robots * CROWDED / share), fits + 1), too_many - 1)
    return f"{fits} or more" if fits == MOST else str(fits)


def capture(link: str) -> bool:
    """Print the mean IP packet of a frame while driving, simulated and captured; return whether within 10 %."""
    from experiments import links  # noqa: PLC0415 - needs ROS 2

    content = links.world(4, links.RATE)
    options = Options(content | {"radio": content["radio"] | {"rate_mbit_s": 6, "header_bytes": LINKS[link]}})
    predicted = forecast(resolve(options)).size + LINKS[link]
    with TemporaryDirectory() as folder, links.wired(Path(folder), 4, links.LINKS[link]) as fleet:
        for name in fleet.names:
            fleet.start(name)
        fleet.moves()
        began = time.time() + 3.0
        time.sleep(15.0)
    captured = mean(each.size for each in fleet.captured if each.frame and each.at > began)
    print(f"{link}: predicted {predicted:.0f} bytes, captured {captured:.0f}, {predicted / captured - 1:+.1%}")
    return abs(predicted / captured - 1) <= 0.1


def main() -> int:
    """Print the tables, and return the exit status."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=("site", "fleet", "capture"))
    parser.add_argument("--robots", type=int, default=MOST)
    parser.add_argument("--spacing", type=float, default=10.0, help="m")
    parser.add_argument("--range", type=float, default=30.0, help="m")
    parser.add_argument("--rate-hz", type=int, default=20)
    parser.add_argument("--seeds", type=int, default=1)
    args = parser.parse_args()
    if args.only == "capture":
        return 0 if min(map(capture, LINKS)) else 1
    # Every receiver verifies the same bytes. Doing that once gives the same runs in half the time.
    nacl.bindings.crypto_sign_open = lru_cache(maxsize=1024)(nacl.bindings.crypto_sign_open)
    holds = args.only == "fleet" or site(args)
    if args.only != "site":
        table = Table("Mbit/s", *LINKS, title=f"Largest fleet in range, {args.rate_hz} Hz")
        for rate in (1, 6, 24):
            table.add_row(str(rate), *(largest(rate, headers, args.rate_hz) for headers in LINKS.values()))
        Console().print(table)
    return 0 if holds else 1


if __name__ == "__main__":
    sys.exit(main())
