"""Peak memory of a whole ``swarm run`` process, with its report, for a simulated hour and for a minute.

The world ``busy`` has three rovers that never stop, with a log, jobs, an operator, batteries, a dock, a quantity, a
choice, scanners and a pedestrian. The exit status is 1 if a ratio exceeds 1.2.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import tempfile
from pathlib import Path

MOST = 1.2
BUSY = """
file_version: 1
name: busy
bounds_m: [[-6, -4], [6, 4]]
radio: {range_m: 12, loss: 0.1, delay_s: 0.05}
vehicles:
  lidar_rover: {kind: rover, like: rover, scanner: {range_m: 3, field_of_view_rad: 6.28, beams: 120, rate_hz: 5}}
robots:
  - {name: a, vehicle: lidar_rover, position_m: [-3, -2]}
  - {name: b, vehicle: rover, position_m: [0, -2]}
  - {name: c, vehicle: rover, position_m: [3, -2]}
pedestrians: [{path_m: [[-5.5, -3.5], [-5.5, 3.5]], speed_m_s: 1}]
mission: {behaviour: patrol, points_m: [[4, -2.5], [4, 2.5], [-4, 2.5], [-4, -2.5]]}
agreement:
  voters: [a, b, c]
  report_s: 1
  permits: {lease_s: 12, renew_s: 1, delay_s: 1.5}
  jobs: [{name: report, every_s: 10}]
security: {seal: identity}
operators: [{name: ada, role: administrator}]
commands:
  - {at_s: 3, operator: ada, order: fence, polygon_m: [[-5, -3.5], [5, -3.5], [5, 3.5], [-5, 3.5]], heard_by: [a]}
battery: {capacity_j: 1000, idle_w: 1, motion_j_m: 5, charge_w: 50}
docks: [{name: middle, position_m: [0, 0], reach_m: 1.4, places: 2, power_w: 50}]
quantities: [{name: heat, law: mean, source: field, field: {base: 15, peaks: [{at_m: [2, 0], width_m: 2, weight: 9}]}}]
choices: [{name: cruise, kind: policy}]
expect: {contacts: 0, one_log: true, agreed_within: {heat: 5}, jobs_within_s: 6, by_s: 5}
duration_s: 60
"""


def measure(world: str, seconds: float, out: Path) -> tuple[float, float]:
    """Return the peak resident memory of a run, MB, and its CPU time, s."""
    options = ["--transport", "memory", "--physics", "kinematic", "--duration", str(seconds), "--out", str(out)]
    command = [sys.executable, "-m", "swarm_consensus.cli", "run", world, *options]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        usage = os.wait4(process.pid, 0)[2]
    if not (out / "report.html").is_file():
        sys.exit(f"{world} did not run for {seconds:g} s")
    return usage.ru_maxrss / 1024, usage.ru_utime + usage.ru_stime


def main() -> None:
    """Run each world for a minute and for a long time, and print the ratio of their peak memory."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("worlds", nargs="*", default=["commanded", "busy"], metavar="WORLD", help="(commanded busy)")
    parser.add_argument("--minutes", type=float, default=60.0, help="of the long run (60)")
    chosen = parser.parse_args()
    ratios = []
    for name in chosen.worlds:
        with tempfile.TemporaryDirectory() as temporary:
            folder = Path(temporary)
            (folder / "busy.yaml").write_text(BUSY, encoding="utf-8")
            world = str(folder / "busy.yaml") if name == "busy" else name
            short, _ = measure(world, 60.0, folder / "short")
            long, cpu = measure(world, 60.0 * chosen.minutes, folder / "long")
            disk = sum(path.stat().st_size for path in (folder / "long").rglob("*")) / 2**20
        ratios.append(long / short)
        memory = f"{short:.0f} MB for 1 min, {long:.0f} MB for {chosen.minutes:g} min: {ratios[-1]:.2f} times"
        sys.stdout.write(f"{name}: {memory}; {cpu:.0f} s of CPU, {disk:.0f} MB on disk\n")
    sys.exit(max(ratios) > MOST)


if __name__ == "__main__":
    main()
