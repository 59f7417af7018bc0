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

from _support import store
from experiments.long_runs import BUSY

MOST = 1.2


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
    ratios, rows = [], []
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
        rows.append({"World": name, "1 minute, MB": f"{short:.0f}", f"{chosen.minutes:g} minutes, MB": f"{long:.0f}"})
    store(*rows)
    sys.exit(max(ratios) > MOST)


if __name__ == "__main__":
    main()
