"""A lab: the machines of `machines.Site`, with the stand-ins of `lab_vehicles` on the desk."""

from __future__ import annotations

import json
import os
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path

import numpy as np
import pytest
from dds.lab import Lab, LabError
from dds.machines import DESK, PATIENCE_S, ROOT, Site
from scipy.spatial.distance import pdist

POLL_S = 0.2


class LabSite(Site):
    def install(self, home: Path) -> None:
        """Keep the caller's PYTHONPATH, which may lead to Crazyswarm2's interfaces."""
        super().install(home)
        with (home / "ws/venv/bin/activate").open("a") as file:
            file.write(f'PYTHONPATH="$PYTHONPATH:{ROOT}/test:{os.environ.get("PYTHONPATH", ROOT)}"\n')

    def start_vehicles(self, kind: str, starts: Mapping[str, Sequence[float]], prefix: str = "") -> None:
        places = " ".join(":".join(map(str, (name, *start))) for name, start in starts.items())
        program = f"{sys.executable} {ROOT}/test/dds/lab_vehicles.py"
        self.start(DESK, f"FASTDDS_BUILTIN_TRANSPORTS=UDPv4 exec {prefix} {program} {kind} {places}", "vehicles")
        self.until(lambda: len(self.positions()) > 0)

    def positions(self) -> np.ndarray:
        """Return the vehicles' true positions so far at 10 Hz, (t, n, 3) m."""
        path = self.folder / DESK / "track"
        lines = path.read_text().split("\n")[:-1] if path.exists() else []
        return np.array([list(json.loads(line).values()) for line in lines])

    def least_distance(self) -> float:
        return float(min(pdist(each).min() for each in self.positions()))

    def until(self, holds: Callable[[], object]) -> None:
        end = time.monotonic() + PATIENCE_S
        while not holds():
            assert self.processes["vehicles"].poll() is None, self.told()
            assert time.monotonic() < end, f"{self.positions()[-1:]}\n{self.told()}"
            time.sleep(POLL_S)

    def until_passes(self, commands: str, name: str) -> str:
        """Repeat commands on the desk until they succeed, and return their output without line breaks."""

        def passes() -> bool:
            self.log(name).unlink(missing_ok=True)
            return self.do(DESK, commands, name) == 0

        self.until(passes)
        return " ".join(self.log(name).read_text().split())


@contextmanager
def lab_site(folder: Path, robots: Sequence[str] = ()) -> Iterator[LabSite]:
    """Yield a desk and the computers of these robots, or skip the test."""
    try:
        lab = Lab([DESK, *robots])
    except LabError as error:
        pytest.skip(f"no network namespaces here: {error}")
    site = LabSite(lab, folder, robots)
    try:
        yield site
    finally:
        site.close()
        lab.close()
