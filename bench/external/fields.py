"""Surveys of real fields, by ground truth: one drone, four drones, and four of which one fails halfway.

`swarm import` makes each world. The drones are of the preset copter_450, but fly at 5 m/s. They start in the air near a
corner of the first field, and survey at 20 m. The radio loses 10 % of the frames.

The folder is the data folder of Fields2Cover. Physics is kinematic. A place counts as covered if it was inside a disc
as wide as the swath, under a drone within 1 m of the altitude. Without ``--swath``, only the fields in `SWATHS` are
surveyed.

The times include the flights to the lanes, so the speed-up is lower where each drone has only a few lanes.
"""

from __future__ import annotations

import argparse
import math
import sys
from pathlib import Path
from typing import Any

import shapely
import yaml
from _support import store

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.verdict import judge
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scenario.maps.worlds import imported
from swarm_consensus.systems.tasks.model.status import TaskStatus

SWATHS = {"test.json": 12.0, "envelope1.xml": 40.0, "test_2_cell.json": 40.0}  # m
HEADING = "file | area, ha | drones | time, s | speed-up | covered | flown twice | altitude error, m | failed"


def world(path: Path, swath: float, count: int, crash: float | None) -> dict[str, Any]:
    content: dict[str, Any] = yaml.safe_load(imported(path, 0.1, swath=swath)[0])
    for key in ("sortie", "armed", "operators", "commands", "security"):
        del content[key]
    (x, y, z), (u, _, _) = [each["position_m"] for each in content["robots"][:2]]
    square = [[x + east * (u - x), y + north * (u - x), z] for north in (0, 1) for east in (0, 1)]
    content["robots"] = [{"name": f"drone_{i + 1}", "vehicle": "drone", "position_m": square[i]} for i in range(count)]
    content["radio"]["loss"] = 0.1
    content["vehicles"]["drone"] |= {"speed_m_s": 5.0, "tracking_m": 1.4}
    content["control"], content["duration_s"] = {"rate_hz": 10, "margin_m": 0.3}, 3 * content["duration_s"]
    content["expect"]["covered_share"] = 0.99
    content["faults"] = [] if crash is None else [{"robot": "drone_1", "crash_s": crash}]
    return content


def surveyed(content: dict[str, Any], seed: int) -> tuple[float, dict[str, Any], str]:
    """Run until all tasks have ended. Return the time until then, s, the metrics and the last columns."""
    options = Options(content, seed=seed)
    engine = make_engine(options, resolve(options))
    monitor = Monitor(engine.scenario, engine.robots, engine.world.substeps)
    engine.observers.append(monitor)
    loop, ended = TickLoop(engine), 0
    while not engine.done and ended < len(content["tasks"]):
        reports = [each.status.report_of(TaskStatus) for each in loop.step() if each and each.status]
        ended = min([each.done + each.failed for each in reports if each], default=0)
    verdict = judge(monitor, engine.world.contacts, seed, {})
    metrics, failed = verdict.metrics, [each.name for each in verdict.expectations if not each.held]
    shares = f"{metrics['covered_share']:.2%} | {metrics['repeated_share']:.2%}"
    time = metrics["makespan_s"] if metrics["tasks_done"] == len(content["tasks"]) else math.inf
    return time, metrics, f"{shares} | {metrics['survey_altitude_error_m']:.2f} | {', '.join(failed) or 'none'}"


def main() -> int:
    """Drones survey real fields: coverage, speed-up, and the loss of a drone. Return 1 if a verdict fails."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", nargs="?", type=Path, help="fields as *.json and *.xml, such as Fields2Cover's data")
    parser.add_argument("--swath", type=float, help="m, for all fields of the folder")
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--only", default="*", help="pattern for the files' names")
    options = parser.parse_args()
    if options.folder is None:
        print("no folder of fields is given, so there is nothing to measure")
        return 0
    print(HEADING)
    rows, has_failed = [], False
    for path in sorted(each for each in options.folder.glob(options.only) if each.suffix in (".json", ".xml")):
        swath = options.swath or SWATHS.get(path.name)
        if swath is None:
            print(f"{path.name} | skipped without --swath")
            continue
        times: list[float] = []
        found = []
        for label, count in (("1", 1), ("4", 4), ("4, one lost", 4)):
            content = world(path, swath, count, round(0.5 * times[1]) if len(times) == 2 else None)
            area = sum(shapely.Polygon(task["survey"]["polygon_m"]).area for task in content["tasks"]) / 1e4
            time, metrics, rest = surveyed(content, options.seed)
            found.append(metrics)
            has_failed = has_failed or not rest.endswith("| none")
            times.append(time)
            print(f"{path.name} | {area:.1f} | {label} | {time:.0f} | {times[0] / time:.2f} | {rest}", flush=True)
        rows.append(
            {
                "Area, ha": f"{area:.1f}",
                "Swath, m": f"{swath:g}",
                "Four drones, s": f"{times[1]:,.0f}",
                "Speed-up": f"{times[0] / times[1]:.2f}",
                "Covered, %": f"{100 * found[1]['covered_share']:.1f}",
                "With one lost, %": f"{100 * found[2]['covered_share']:.1f}",
                "Then twice, %": f"{100 * found[2]['repeated_share']:.1f}",
            }
        )
    store(*rows)
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
