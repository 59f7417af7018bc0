"""What is kept of a run while it goes on, and its result."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

from swarm_consensus import __version__
from swarm_consensus.evaluation import picture
from swarm_consensus.evaluation.judge import Sheet
from swarm_consensus.evaluation.marker_record import MarkerRecord
from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.recorder import Recorder
from swarm_consensus.evaluation.report import read_run, write_report
from swarm_consensus.evaluation.series import save_series, series_of
from swarm_consensus.evaluation.verdict import Verdict, judge, to_json
from swarm_consensus.robot.folder_disk import FOLDER
from swarm_consensus.run.disks import Disks
from swarm_consensus.run.memory import infrequent_collection
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import as_placed
from swarm_consensus.scenario.reading.loading import dump
from swarm_consensus.scenario.systems import systems_of
from swarm_consensus.simulation.engine import Engine

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from swarm_consensus.motion.mapping.grid import Grid


@dataclass(frozen=True, slots=True, repr=False)
class Run:
    """The result of a run. A notebook shows it as a map with the robots' paths."""

    verdict: Verdict
    folder: Path
    sheets: tuple[Sheet, ...] = ()  # additional tables from the systems
    scenario: Scenario | None = None  # with every robot at its start position; None only if constructed by hand
    # arrays over time; docs/report.md lists the names
    series: Mapping[str, NDArray[Any]] = field(default_factory=dict, compare=False)

    def plot(self, axes: Axes | None = None) -> Axes:
        """Draw the map with the paths on matplotlib axes, by default those of a new pyplot figure."""
        return picture.plot(*self._shown(), axes)

    def _repr_png_(self) -> bytes:
        return picture.png(*self._shown())

    def _shown(self) -> tuple[Scenario, Mapping[str, NDArray[Any]]]:
        return load_run(self.folder)._shown() if self.scenario is None else (self.scenario, self.series)

    def __repr__(self) -> str:
        """Summarise the run in one line."""
        return f"<Run {self.verdict.scenario}, seed {self.verdict.seed}, held={self.verdict.held}, in {self.folder}>"


def load_run(folder: str | Path) -> Run:
    """Read a run folder; raise `InputError` if it is incomplete or damaged."""
    return _result(Path(folder), *read_run(Path(folder)))


def _result(folder: Path, scenario: Scenario, verdict: Verdict, series: Mapping[str, NDArray[Any]]) -> Run:
    sheets = [sheet for system in systems_of(scenario) for sheet in system.sheets(verdict.metrics)]
    return Run(verdict, folder, tuple(sheets), scenario, series)


def _save_map(folder: Path, series: Mapping[str, NDArray[Any]]) -> dict[int, Grid]:
    """Write the discovered map as a Nav2 map, and return it at some ticks for the recording."""
    from swarm_consensus.evaluation.discovered import final_map, maps_over_time  # noqa: PLC0415 - only with scanners

    if grid := final_map(series):
        for name, data in grid.nav2_files().items():
            (folder / name).write_bytes(data)
    return dict(maps_over_time(series))


class RunRecord:
    """Observes an engine from its first tick. It can be evaluated and saved between any two ticks."""

    def __init__(self, options: Options, engine: Engine, disks: Disks) -> None:
        scenario, robots = engine.scenario, engine.robots
        self._options, self._engine, self._disks = options, engine, disks
        self.scenario = as_placed(scenario, robots)
        self.monitor = Monitor(scenario, robots, engine.world.substeps)
        self.recorder = Recorder(self.monitor.names, scenario.control.rate_hz, MarkerRecord(scenario, robots))
        engine.observers += [self.monitor, self.recorder]

    def verdict(self, wall: float, notes: Sequence[str], *, complete: bool) -> Verdict:
        """Evaluate the ticks so far, which took `wall` seconds."""
        options, engine = self._options, self._engine
        metrics = {
            "ticks": engine.tick,
            "wall_s": round(wall, 3),
            "real_time_factor": round(engine.time / max(wall, 1e-9), 3),
            "version": __version__,
            "transport": options.transport,
            "processes": options.processes if options.transport == "dds" else "one",
            "physics": options.physics,
            "trajectory_sha256": self.recorder.digest,
        }
        return judge(self.monitor, engine.world.contacts, options.seed, metrics, notes, complete=complete)

    def series(self) -> dict[str, NDArray[np.generic]]:
        """Return the arrays over the ticks so far."""
        return series_of(self.monitor, self.recorder.paths(), self._engine.world.contacts)

    def save_world(self, folder: Path) -> None:
        """Write ``world.yaml``, which robots in their own process read before the run."""
        (folder / "world.yaml").write_text(dump(self.scenario), encoding="utf-8")

    def save(self, folder: Path, verdict: Verdict) -> Run:
        """Write the verdict, the series, the robots' disks, the discovered map, the recording and the report."""
        (folder / "verdict.json").write_bytes(to_json(verdict))
        series = self.series()
        save_series(folder, series)
        self._disks.keep(folder / FOLDER, self.monitor.names)
        maps = _save_map(folder, series) if "map_tiles" in series else None
        with infrequent_collection():
            self.recorder.write(folder, maps and maps.items())
            write_report(folder, (self.scenario, verdict, series))
        return _result(folder, self.scenario, verdict, series)
