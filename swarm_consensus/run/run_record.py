"""What is kept of a run while it goes on, and its result."""

from __future__ import annotations

import logging
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

from swarm_consensus import __version__
from swarm_consensus.agreement.folder_disk import FOLDER
from swarm_consensus.evaluation.checkpoints import Checkpoints
from swarm_consensus.evaluation.judge import Sheet
from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.overview import overview
from swarm_consensus.evaluation.recorder import MarkerRecord, Recorder
from swarm_consensus.evaluation.recovery import finish, save_map, save_verdict
from swarm_consensus.evaluation.report import LAST_SITE, map_png, plot_map, read_run, write_report
from swarm_consensus.evaluation.series import SeriesFile, save_series, series_of
from swarm_consensus.evaluation.verdict import Verdict, judge
from swarm_consensus.run.garbage import infrequent_collection
from swarm_consensus.run.options import Options
from swarm_consensus.run.unshielded import baseline_marks
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.data_files import copy_data_files
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.placement import as_placed
from swarm_consensus.scenario.reading.inclusion import with_floor_plan
from swarm_consensus.scenario.reading.loading import dump_for_run
from swarm_consensus.scenario.roster import roster_names
from swarm_consensus.scenario.systems import systems_of
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.whole_file import replacing

if TYPE_CHECKING:
    from matplotlib.animation import FuncAnimation
    from matplotlib.axes import Axes

logger = logging.getLogger(__name__)

CHECKPOINT_S = 2.0  # s of wall time between two checkpoints; half as much again while a batch of ticks is incomplete
CHECKPOINT_TICKS = 1200  # at most between two checkpoints, which bounds the rows in memory
_READ_AT_ONCE = 8 << 20  # bytes; the series of a longer run stay in their file until they are used
_SHARE = 0.05  # of the time, at most, for evaluating checkpoints; a user's evaluator may be slow


@dataclass(frozen=True, slots=True, repr=False)
class Run:
    """The result of a run. A notebook shows it as a map with the robots' paths."""

    verdict: Verdict
    folder: Path
    sheets: tuple[Sheet, ...] = ()  # additional tables from the systems
    scenario: Scenario | None = None  # with every robot at its start position; None only if constructed by hand
    # arrays over time; docs/specification/verdict.md lists the names
    series: Mapping[str, NDArray[Any]] = field(default_factory=dict, compare=False)

    def plot(self, axes: Axes | None = None) -> Axes:
        """Draw the map with the paths on matplotlib axes, by default those of a new pyplot figure."""
        return plot_map(*self._shown(), axes)

    def animate(self) -> FuncAnimation:
        """Return a matplotlib animation of the run. A notebook plays it, and ``save("run.gif")`` writes it."""
        from swarm_consensus.evaluation.animation import RunAnimation  # noqa: PLC0415 - matplotlib is slow to import

        return RunAnimation(*self._shown())

    def _repr_png_(self) -> bytes:
        return map_png(*self._shown())

    def _shown(self) -> tuple[Scenario, Mapping[str, NDArray[Any]]]:
        return load_run(self.folder)._shown() if self.scenario is None else (self.scenario, self.series)

    def __bool__(self) -> bool:
        """Return whether the verdict has held."""
        return self.verdict.held

    def __repr__(self) -> str:
        """Summarise the run in one line."""
        return f"<Run {self.verdict.title}, held={self.verdict.held}, in {self.folder}>"


def load_run(folder: str | Path) -> Run:
    """Read a run folder, after recovering it if its run was killed.

    The arrays of a long run are read on first use. Raises `InputError` if the folder is incomplete or damaged, or if
    its run is still going on.
    """
    return _result(Path(folder), *read_run(Path(folder)))


def _result(folder: Path, scenario: Scenario, verdict: Verdict, shown: Mapping[str, NDArray[Any]]) -> Run:
    series = shown
    if "stride" in shown:
        stored = SeriesFile(folder)
        series = dict(stored) if stored.nbytes <= _READ_AT_ONCE else stored
    sheets = [sheet for system in systems_of(scenario) for sheet in system.sheets(verdict.metrics)]
    return Run(verdict, folder, tuple(sheets), scenario, series)


class RunRecord:
    """Observes an engine from its first tick, and can be evaluated between any two ticks.

    With a `folder` it writes the run there while it goes on, in constant memory; end it with `save` and `close`.
    Without one it keeps the series in memory, and can be saved to any folder at any time.
    """

    def __init__(self, options: Options, engine: Engine, disks: Disks, folder: Path | None = None) -> None:
        scenario, robots = engine.scenario, engine.robots
        self._options, self._engine, self._disks = options, engine, disks
        self.monitor = Monitor(scenario, robots, engine.world.substeps)
        self.recorder = Recorder(self.monitor.names, scenario.control.rate_hz, MarkerRecord(scenario, robots), folder)
        engine.observers += [self.monitor, self.recorder]
        self._checkpoints: Checkpoints | None = None
        self._started: float | None = None  # s of wall time, at the first tick
        self._ticks = 0
        self._stored_at, self._stored_ticks = 0.0, 0  # wall time, s, and ticks of the last checkpoint
        self._pause = 0.0  # s, at least, until the next
        if folder is not None:
            self.save_world(folder)
            self._checkpoints = Checkpoints(folder)
            self._checkpoint()
            engine.observers.append(self)

    @property
    def scenario(self) -> Scenario:
        """The engine's present scenario, with every robot at its start position."""
        return as_placed(self._engine.scenario, self._engine.robots)

    @property
    def last_site(self) -> Scenario | None:
        """The world with the site in force; None unless that was updated."""
        return as_placed(self._engine.site, self._engine.robots) if self._engine.site_version > 1 else None

    def record(self, record: TickRecord) -> None:
        """Count the ticks, since an observer may lag behind the engine."""
        self._ticks = record.tick + 1
        if self._started is None:
            self._started, self._pause = time.monotonic(), 0.0

    def observe(self, path: Array) -> None:
        """Write a checkpoint at the end of a tick, if one is due."""
        waited = time.monotonic() - self._stored_at
        is_due = waited >= CHECKPOINT_S or self._ticks - self._stored_ticks >= CHECKPOINT_TICKS
        if waited >= self._pause and is_due and (self.monitor.is_between_batches or waited >= 1.5 * CHECKPOINT_S):
            self._checkpoint()

    def _checkpoint(self) -> None:
        """Store the series so far, with the verdict that applies if the process is killed before the next one."""
        assert self._checkpoints is not None
        self.monitor.settle()
        self.recorder.flush()
        self._stored_at, self._stored_ticks, began = time.monotonic(), self._ticks, time.thread_time()
        wall = 0.0 if self._started is None else self._stored_at - self._started
        metrics, contacts = self._metrics(self._ticks, wall) | {"cut_short": True}, self._engine.world.contacts
        note = f"cut short: the run's process did not finish; recovered up to {self.monitor.time:.2f} s"
        try:
            verdict = judge(self.monitor, contacts, self._options.seed, metrics, [note], complete=False, catch_up=False)
            series = series_of(self.monitor, contacts)
        except Exception as error:  # a user's evaluator may work only at the end
            logger.warning("no checkpoint at %.2f s: an evaluator raised %r", self.monitor.time, error)
            return
        self._pause = (time.thread_time() - began) / _SHARE
        self._checkpoints.write(verdict, series)

    def verdict(self, wall: float, notes: Sequence[str], *, complete: bool) -> Verdict:
        """Evaluate the ticks so far, which took `wall` seconds."""
        engine = self._engine
        metrics, notes = self._metrics(engine.tick, wall), [*baseline_marks(self._options.shield)[1], *notes]
        return judge(self.monitor, engine.world.contacts, self._options.seed, metrics, notes, complete=complete)

    def _metrics(self, ticks: int, wall: float) -> dict[str, Any]:
        options = self._options
        return {
            "ticks": ticks,
            "wall_s": round(wall, 3),
            "real_time_factor": round(ticks / self._engine.scenario.control.rate_hz / max(wall, 1e-9), 3),
            "version": __version__,
            "transport": options.transport,
            "processes": options.processes if options.transport == "dds" else "one",
            "physics": options.physics,
            "trajectory_sha256": self.recorder.digest,
        } | baseline_marks(options.shield)[0]

    def series(self) -> dict[str, NDArray[np.generic]]:
        """Return the arrays over the ticks so far; only without a folder."""
        self.monitor.catch_up()
        return {name: np.asarray(each) for name, each in series_of(self.monitor, self._engine.world.contacts).items()}

    def save_world(self, folder: Path) -> None:
        """Write ``world.yaml``, which robots in their own process read before the run. Repeat it after a change."""
        scenario, files = with_floor_plan(self.scenario)
        copy_data_files(scenario, folder)
        if (site := self.last_site) is not None:
            files[LAST_SITE] = dump_for_run(site).encode()
        for name, data in (files | {"world.yaml": dump_for_run(scenario).encode()}).items():
            with replacing(folder / name) as path:
                path.write_bytes(data)

    def save(self, folder: Path, verdict: Verdict) -> Run:
        """Write the robots' disks, the series, the discovered map, the recording, the verdict and the report."""
        scenario = self.scenario
        for disks in (self._disks, self._engine.computers.disks):  # before the last checkpoint, which means "complete"
            disks.keep(folder / FOLDER, roster_names(scenario))
        with infrequent_collection():
            if self._checkpoints is None:
                save_series(folder, self.series())
                self.recorder.write(folder, save_map(folder))
                save_verdict(folder, verdict)
            else:
                self.recorder.flush()
                self.recorder.close()
                self._checkpoints.write(verdict, series_of(self.monitor, self._engine.world.contacts))
                finish(folder, scenario.control.rate_hz)
            shown = overview(SeriesFile(folder))
            write_report(folder, (scenario, verdict, shown))
        return _result(folder, scenario, verdict, shown)

    def close(self) -> None:
        """Release the folder. If `save` has not finished it, it can be recovered from then on."""
        self.recorder.close()
        if self._checkpoints is not None:
            self._checkpoints.close()
