"""The files in which a sweep keeps its runs."""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from contextlib import ExitStack
from itertools import chain, count, takewhile
from pathlib import Path

from swarm_consensus import __version__
from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.series import save_series
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.run.settings import Variant
from swarm_consensus.run.sweep_checkpoint import (
    SweepCheckpoint,
    checkpoint_of,
    identity_of,
    is_checkpoint_of,
    is_in_use,
)
from swarm_consensus.run.sweep_code import SweepCode
from swarm_consensus.run.sweep_figure import SweepFigure
from swarm_consensus.run.sweep_metrics import Metric, named_metrics
from swarm_consensus.run.sweep_request import SweepRequest, SweptRun
from swarm_consensus.run.sweep_table import SweepTable
from swarm_consensus.scenario.reading.loading import dump

Finished = set[tuple[int, int]]  # runs, each as the index of its setting and its seed


class SweepResults:
    """The table, the series and the figure of a sweep over `worlds`. The arguments are those of `sweep`.

    With `tabulates`, `series` or `resume`, the table is in ``runs`` unless `out` names it. Raises `InputError`.

    Attributes
    ----------
    code
        The user's code, which the runs must use.
    resumed
        The number of runs that an earlier attempt has finished; known once `keep` has yielded.
    """

    def __init__(
        self,
        worlds: Sequence[Variant],
        seeds: Sequence[int],
        physics: str,
        *,
        out: str | Path | None,
        series: bool,
        metrics: Sequence[Metric] | Mapping[str, Metric],
        plot: str | Path | None,
        plot_series: str | None,
        plot_scale: str | None,
        resume: bool,
        tabulates: bool = False,
        shield: bool = True,
    ) -> None:
        if plot is None and (plot_series or plot_scale):
            raise InputError(["--plot-series and --plot-scale need a file to draw to, such as --plot figure.pdf"])
        settings = [setting for setting, _ in worlds]
        self.figure = None if plot is None else SweepFigure(Path(plot), settings, plot_series, plot_scale)
        self.request = SweepRequest(named_metrics(metrics), series, plot is not None, plot_series, shield)
        self.code = SweepCode([world for _, world in worlds], self.request.metrics)
        runs = seeds if isinstance(seeds, range) else [*map(int, seeds)], physics, settings
        asked = __version__, runs, [*self.request.metrics], series, plot is not None, plot_series, shield
        self.table = None if out is None else Path(out)
        has_table = out is not None or tabulates or series or resume
        texts = (dump(world) for _, world in worlds)
        self._identity = identity_of([*asked, *texts, self.code.digest]) if has_table else b""
        if out is None and has_table:
            self.table = self._default_table(worlds[0][1].name, resume)
        self.series_folder = _series_folder(self.table) if self.table and series else None
        self._resumes = self.table is not None and self._may_resume(self.table, resume)
        self.own_metrics: list[str] = []  # names, of the runs so far
        self.resumed = 0

    def _default_table(self, world: str, resume: bool) -> Path:
        """Return the first free name, or with `resume` the last table of this sweep that is unfinished."""
        used = list(takewhile(_is_used, (Path("runs", f"{world}-sweep-{number}.csv") for number in count(1))))
        unfinished = [path for path in used if resume and is_checkpoint_of(checkpoint_of(path), self._identity)]
        return unfinished[-1] if unfinished else Path("runs", f"{world}-sweep-{len(used) + 1}.csv")

    def _may_resume(self, table: Path, resume: bool) -> bool:
        """Return whether an unfinished sweep goes on. Raises `InputError` if anything else would be replaced."""
        checkpoint = checkpoint_of(table)
        if is_in_use(checkpoint):
            raise InputError([f"{table}: its sweep is still running; wait for its end, or name a new file with --out"])
        if checkpoint.exists() and (resume or table.exists()):  # deleting the table discards its sweep
            if not resume:
                raise InputError([f"--out {table}: its sweep is unfinished; add --resume, or name a new file"])
            if not is_checkpoint_of(checkpoint, self._identity):
                other = "another world, law, version or seeds, or other data files, settings, metrics or plots"
                raise InputError([f"--resume: {table} was begun with {other}; repeat those, or name a new file"])
            return True
        if resume and table.exists():
            raise InputError([f"--resume: {table} is not the table of an unfinished sweep; name a new file"])
        if self.series_folder is not None and self.series_folder.exists():
            raise InputError(
                [f"--out {table}: the folder for its series, {self.series_folder}, exists; name a new file"]
            )
        return False

    def keep(self, running: Callable[[Finished], Iterable[SweptRun]]) -> Generator[tuple[int, Verdict]]:
        """Store each run, and yield the index of its setting with its verdict. The figure follows the last one.

        `running` yields all runs but those that are finished already, which come first here.
        """
        if self.table is None:
            yield from map(self._note, running(set()))
        else:
            yield from self._tabulated(self.table, running)
        if self.figure is not None:
            self.figure.save()

    def _tabulated(
        self, path: Path, running: Callable[[Finished], Iterable[SweptRun]]
    ) -> Generator[tuple[int, Verdict]]:
        is_finished = False
        with ExitStack() as files:
            table = SweepTable(path, replaces=self._resumes)
            files.callback(table.close)
            checkpoint = SweepCheckpoint(checkpoint_of(path), self._identity, resumes=self._resumes)
            files.callback(lambda: checkpoint.close(is_finished=is_finished))
            self.resumed = len(checkpoint.earlier)
            new = running({(run.number, run.verdict.seed) for run in checkpoint.earlier})
            for run in chain(checkpoint.earlier, (self._stored(run, checkpoint) for run in new)):
                table.add(run.number, run.verdict)
                yield self._note(run)
            is_finished = True

    def _stored(self, run: SweptRun, checkpoint: SweepCheckpoint) -> SweptRun:
        if self.series_folder is not None and run.series is not None:
            folder = self.series_folder / f"setting{run.number}-seed{run.verdict.seed}"
            folder.mkdir(parents=True, exist_ok=True)
            save_series(folder, run.series)
            run.verdict.metrics["series_file"] = str(folder / "series.npz")
        checkpoint.add(run)
        return run

    def _note(self, run: SweptRun) -> tuple[int, Verdict]:
        self.own_metrics += [name for name in run.own_metrics if name not in self.own_metrics]
        if self.figure is not None and run.curves is not None:
            self.figure.add(run.number, run.curves)
        return run.number, run.verdict


def _is_used(table: Path) -> bool:
    return table.exists() or _series_folder(table).exists() or checkpoint_of(table).exists()


def _series_folder(table: Path) -> Path:
    return table.parent / f"{table.stem}-series"
