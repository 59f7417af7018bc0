"""A hundred robots in ten squads with 20 % packet loss, crashes, and one squad partitioned across barrier rounds.

The robots spread among ten docks, charge and run jobs. The guarantees are checked externally: dock occupancy as each
dock sees it, the number of times a job takes effect as its executor sees it, and one order of global states across the
squads. Exit status 1 on a violation. A record file lists the seeds that already ran on the same code.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections import Counter
from pathlib import Path
from typing import Any

import _support  # noqa: F401
import msgspec
from experiments.campaign import carried_on, options
from experiments.records import Tally, fingerprint, read
from joblib import delayed
from rich.console import Console
from rich.table import Table

import swarm_consensus
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.systems.shared_log.relay import Relay

SEEDS = 20  # default
GROUPS = "abcdefghij"  # two rows of five
WIDE, HIGH = 9.0, 7.5  # m, area of each group
SECONDS = 52.0
PROMISED = {"contacts": 0, "one_log": True, "over_places": 0, "stale_charges": 0, "barriers_at_least": 3}
DIE = {"a_5": 9, "c_1": 12, "d_6": 15, "f_3": 18, "h_4": 21}  # crash time of each robot, s


def scenario() -> Scenario:
    robots: list[dict[str, Any]] = []
    docks: list[dict[str, Any]] = []
    for number, group in enumerate(GROUPS):
        middle, side = (number % 5 - 2) * WIDE, 1 if number < 5 else -1
        low, high = sorted((0.8 * side, 7.0 * side))
        left, right = middle - 3.7, middle + 3.7
        corners = [[left, low], [right, low], [right, high], [left, high]]
        spawn = {"polygon_m": corners, "spacing_m": 1.2}
        robots.append({"group": group, "vehicle": "rover", "count": 10, "spawn": spawn})
        docks.append({"name": f"dock_{group}", "position_m": [middle, 4.0 * side], "reach_m": 1.0, "power_w": 50})
    world = {
        "file_version": 1,
        "name": "hundred",
        "bounds_m": [[-2.5 * WIDE, -HIGH], [2.5 * WIDE, HIGH]],
        "radio": {"range_m": 8, "loss": 0.2, "delay_s": 0.05, "partitions": [_cut("j", 18, 34)]},
        "robots": robots,
        "mission": {"behaviour": "coverage"},
        "agreement": {
            "message_bytes": 600,
            "permits": {"lease_s": 12, "renew_s": 1, "delay_s": 2},
            "jobs": [
                {"name": f"job_{number}", "every_s": 10 + 5 * (number % 3), "missed": "each"} for number in range(5)
            ],
        },
        "squads": {"size": 10, "barrier_s": 14},
        "battery": {
            "capacity_j": 900,
            "idle_w": 1,
            "charge_w": 60,
            "start": {f"{group}_{number}": 0.45 for group in GROUPS for number in (3, 4)},
        },
        "docks": docks,
        "faults": [{"robot": robot, "crash_s": when} for robot, when in DIE.items()],
        "expect": {**PROMISED, "jobs_within_s": 30},
        "control": {"rate_hz": 10, "lost_after_s": 4, "max_age_s": 0.5},
        "duration_s": SECONDS,
    }
    return parse(msgspec.json.encode(world).decode(), "hundred")


def _cut(group: str, since: float, until: float) -> dict[str, Any]:
    return {"from_s": since, "until_s": until, "groups": [[group]]}


def ran(name: str, seed: int) -> Tally:
    began, agents = time.process_time(), list[Agent]()

    def made(config: AgentConfig, **parts: Any) -> Agent:
        agents.append(Agent(config, **parts))
        return agents[-1]

    verdict = judged_run(scenario(), seed, make_agent=made)
    meshes = [relay.mesh for agent in agents if (relay := agent.part(Relay)) is not None]
    metrics, failed = verdict.metrics, [each for each in verdict.expectations if not each.held]
    counts = {
        "runs": 1,
        "global states": metrics["barriers"],
        "changes of squad": metrics["squad_moves"],
        "jobs done": metrics["jobs_done"],
        "bytes/s a robot, for the mesh": round(sum(mesh.sent for mesh in meshes) / len(meshes) / SECONDS),
    }
    broken = [f"seed {seed}: {each.name}: {each.value} {each.detail}" for each in failed]
    return Tally(name, seed, seed + 1, time.process_time() - began, counts, broken)


def main() -> None:
    """Run the remaining seeds and print the totals."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seeds", nargs="?", type=int, default=SEEDS, help=f"number of runs ({SEEDS})")
    options(parser, jobs=1)
    chosen = parser.parse_args()
    name = fingerprint([*sorted(Path(swarm_consensus.__file__).parent.rglob("*.py")), Path(__file__)])
    done = [each for each in read(chosen.record, Tally) if each.code == name and each.first < chosen.seeds]
    due = (seed for seed in range(chosen.seeds) if seed not in {tally.first for tally in done})
    tallies = [*done, *carried_on((delayed(ran)(name, seed) for seed in due), chosen)]
    total, broken = Counter[str](), [each for tally in tallies for each in tally.violations]
    for tally in tallies:
        total.update(tally.counts)
    table = Table("quantity", "number", title=f"{len(tallies)} of {chosen.seeds} runs of {SECONDS:g} s")
    for what, number in total.items():
        table.add_row(what, f"{number / len(tallies) if 'bytes' in what else number:,.0f}")
    table.add_row("not as expected", str(len(broken)))
    table.add_row("minutes of one core", f"{sum(tally.seconds for tally in tallies) / 60:.1f}")
    Console().print(table, *broken[:20], sep="\n")
    sys.exit(bool(broken))


if __name__ == "__main__":
    main()
