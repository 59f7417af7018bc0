"""The time to turn a scan of 360 beams into an outline, and to filter a velocity through it in each tick.

A rover drives through a field of posts, and along a corridor. `--baseline FILE` times a NumPy implementation of the
same rule on the same scans; it must define `Scan`, `outline`, `rows` and `nearest`.
"""

from __future__ import annotations

import argparse
import math
import runpy
import time
from collections.abc import Callable
from pathlib import Path

import _support  # noqa: F401
import numpy as np
from rich.console import Console
from rich.table import Table
from seen_space import CLEARANCE, GAIN, PERIOD, SPEED, scan_of, sighted_config

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.rules.scans.perception import Perception
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.span import RobotPlace

SCANS, LEAD, REPEATS = 100, 0.3, 7


def _scenes() -> dict[str, np.ndarray]:
    rng = np.random.default_rng(0)
    posts = np.column_stack((rng.uniform(-2, 12, 80), rng.choice([-1, 1], 80) * rng.uniform(0.5, 3, 80), [0.1] * 80))
    return {"posts": posts, "corridor": np.array([[5.0, 500.6, 500.0], [5.0, -500.6, 500.0]])}


def _timed(function: Callable[..., object], *arguments: object) -> float:
    began = time.perf_counter()
    function(*arguments)
    return time.perf_counter() - began


def _ours(scanner: dict, scans: list[Scan]) -> list[tuple[float, float]]:
    perception, own = Perception(sighted_config(scanner), SPEED / GAIN), RobotPlace(0.0, 0.0, 0.0)

    def outline(scan: Scan) -> None:
        perception.update(perception.receive(round(scan.time / PERIOD), (scan,)), own, CLEARANCE, 0.0)

    def filtered() -> None:
        into = Constraints(2, SPEED)
        perception.outline.measure(own, CLEARANCE + SPEED / GAIN)
        perception.outline.keep_clear(into, CLEARANCE, GAIN)
        into.nearest(0.7, 0.7, 0.0)

    found = []
    for scan in scans:
        own.trail(float(scan.position[0]), 0.0, 0.0)
        own.move(own.u + LEAD, 0.0, 0.0)
        found.append((_timed(outline, scan), _timed(filtered)))
    return found


def _baseline(module: dict, scans: list[Scan]) -> list[tuple[float, float]]:
    def filtered(outline: object, tail: complex) -> None:
        rows = module["rows"](outline, tail, tail + LEAD, CLEARANCE, GAIN, SPEED)
        module["nearest"](0.7 + 0.7j, rows.axes, rows.bounds)

    found = []
    for scan in scans:
        tail = complex(*scan.position[:2])
        given = (module["Scan"](scan.time, tail, scan.angle_min, scan.step, scan.ranges), tail, tail + LEAD, CLEARANCE)
        found.append((_timed(module["outline"], *given), _timed(filtered, module["outline"](*given), tail)))
    return found


def _microseconds(runs: list[list[tuple[float, float]]]) -> np.ndarray:
    """Return the median over the scans of each scan's fastest repetition."""
    return 1e6 * np.median(np.min(runs, axis=0), axis=0)


def main() -> None:
    """Print the microseconds per scan and per tick, and the ratios to the baseline."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--baseline", type=Path, help="Python file of the baseline")
    baseline = parser.parse_args().baseline
    module = baseline and runpy.run_path(str(baseline))
    table = Table("scene", "degrees", "us per scan", "us per tick", *(["baseline", "times faster"] if module else []))
    for name, discs in _scenes().items():
        for degrees in (360, 270):
            scanner = {"field_of_view_rad": math.radians(degrees), "beams": 360}
            (model,) = sighted_config(scanner).vehicle.scanners
            scans = [scan_of(discs, model, 0.1 * number, (0.1 * number, 0.0)) for number in range(SCANS)]
            runs = [(_ours(scanner, scans), module and _baseline(module, scans)) for _ in range(REPEATS)]
            ours = _microseconds([own for own, _ in runs])
            row = [f"{each:.0f}" for each in ours]
            if module:
                theirs = _microseconds([other for _, other in runs])
                row += ["{:.0f}, {:.0f}".format(*theirs), "{:.1f}, {:.1f}".format(*theirs / ours)]
            table.add_row(name, str(degrees), *row)
    Console().print(table)


if __name__ == "__main__":
    main()
