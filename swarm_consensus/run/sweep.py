"""Sweeps: run one world with many seeds and settings in parallel, and evaluate each run."""

from __future__ import annotations

import math
import os
import pickle
from bisect import insort
from collections.abc import Callable, Container, Generator, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import CancelledError
from functools import partial
from itertools import islice
from numbers import Real
from pathlib import Path
from typing import Any, TypeVar

import numpy as np
from joblib import Parallel, delayed, effective_n_jobs
from rich.console import Group
from rich.table import Column, Table
from rich.text import Text

from swarm_consensus import __version__
from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.recorder import TrajectoryDigest
from swarm_consensus.evaluation.verdict import Verdict, judge
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.options import Options, Physics, WorldSource
from swarm_consensus.run.settings import Variant, check_seeds, label, variants
from swarm_consensus.run.sweep_code import SweepCode, pickled
from swarm_consensus.run.sweep_metrics import ABORT_REASON, Metric
from swarm_consensus.run.sweep_request import SweepRequest, SweptRun
from swarm_consensus.run.sweep_results import SweepResults
from swarm_consensus.run.sweep_worker import SentCode, run_with, start_local_worker
from swarm_consensus.run.unshielded import UnshieldedAgent, agent_class, baseline_marks
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import NoStartError
from swarm_consensus.simulation.physics.world import Contact
from swarm_consensus.utilities.plugins import file_digest, where

__all__ = ["judged_run", "judged_runs", "sweep", "table", "worst"]
WAIT_S = 5  # s, timeout for the scheduler, and again for its first worker
_AT_ONCE = 1000  # runs submitted at a time: enough for as many workers, without overloading the scheduler
_Found = TypeVar("_Found")
# Metrics whose worst seed is reported: label, key, whether the smallest (1) or the largest (-1) is worst, and unit.
_EXTREMES = (
    ("smallest separation", "min_separation_m", 1, " m"),
    ("longest maintained link", "longest_held_link_m", -1, " m"),
    ("smallest lambda2, radio graph", "lambda2_min", 1, ""),
    ("smallest lambda2, maintained links", "lambda2_held_min", 1, ""),
)
# Metrics whose mean over the seeds compares settings: the heading and the format of each, by key.
_MEANS = {
    "tasks_done": ("tasks done", "{:.1f}"),
    "orders_per_hour": ("orders per hour", "{:.0f}"),
    "lead_time_p95_s": ("95 % done within", "{:.0f} s"),
    "formation_error_end_m": ("formation error", "{:.3f} m"),
    "predicted_rate_1_s": ("predicted rate", "{:#.3g}/s"),
    "measured_rate_1_s": ("measured rate", "{:#.3g}/s"),
}
_MOST_NAMED = 8  # failed seeds listed per expectation


class Tally:
    """Sweep statistics: how often each expectation passed, and which seeds to inspect.

    Accumulates verdicts in any order, and keeps only what it displays.
    """

    def __init__(self) -> None:
        self.count = 0
        self.failed = 0  # runs in which an expectation failed, or that were aborted
        self.aborted = 0
        self.abort_reasons: list[tuple[int, str]] = []  # of the lowest aborted seeds
        self._scenario = ""
        self._failures: dict[str, int] = {}  # by expectation, in the verdict's order
        self._named: dict[str, list[int]] = {}  # the lowest failed seeds of each
        self._extremes: dict[str, tuple[float, int]] = {}  # by metric: signed value (smaller is worse), seed
        self._worst: tuple[tuple[float, ...], Verdict] | None = None
        self._sums: dict[str, tuple[float, int]] = {}  # by metric, with the number of runs that have it

    def add(self, verdict: Verdict) -> None:
        """Count a run."""
        self.count += 1
        self.failed += not verdict.held
        self._scenario = verdict.scenario
        if ABORT_REASON in verdict.metrics:
            self.aborted += 1
            insort(self.abort_reasons, (verdict.seed, verdict.metrics[ABORT_REASON]))
            del self.abort_reasons[_MOST_NAMED:]
        for expectation in verdict.expectations:
            self._failures.setdefault(expectation.name, 0)
            named = self._named.setdefault(expectation.name, [])
            if not expectation.held:
                self._failures[expectation.name] += 1
                insort(named, verdict.seed)
                del named[_MOST_NAMED:]
        for _, key, sign, _ in _EXTREMES:
            value = verdict.metrics.get(key)
            if value is not None:
                found = (sign * float(value), verdict.seed)
                self._extremes[key] = min(found, self._extremes.get(key, found))
        for key, value in verdict.metrics.items():
            if isinstance(value, Real) and math.isfinite(value):
                total, count = self._sums.get(key, (0.0, 0))
                self._sums[key] = total + float(value), count + 1
        rank = (*_badness(verdict), -verdict.seed)
        if self._worst is None or rank > self._worst[0]:
            self._worst = rank, verdict

    @property
    def worst(self) -> Verdict:
        """The run to inspect first, ranked as in `worst`. At least one run must have been added."""
        if self._worst is None:
            raise ValueError("no run was counted")
        return self._worst[1]

    def table(self, own_metrics: Sequence[str] = ()) -> Table:
        """Return a table of passes and failed seeds per expectation, followed by the worst values and the means."""
        shown = Table("expectation", "held", "failed seeds", title=f"{self._scenario}, {self.count} seeds")
        finished = self.count - self.aborted
        if self.aborted:
            seeds = [seed for seed, _ in self.abort_reasons]
            shown.add_row("run finished", f"{finished} of {self.count}", _listed(seeds, self.aborted))
        for name, failures in self._failures.items():
            shown.add_row(name, f"{finished - failures} of {finished}", _listed(self._named[name], failures))
        shown.add_section()
        for name, key, sign, unit in _EXTREMES:
            if key in self._extremes:
                value, seed = self._extremes[key]
                shown.add_row(name, f"{sign * value:.3f}{unit}", f"seed {seed}")
        failures = _failures(self.worst)
        outcome = f"{failures} failed" if failures else "aborted" if self.aborted else "nothing failed"
        shown.add_row("worst seed", outcome, f"seed {self.worst.seed}")
        shown.add_section()
        for heading, mean in self.means(own_metrics).items():
            shown.add_row(Text(f"{heading}, mean"), mean)
        return shown

    def means(self, own_metrics: Sequence[str] = ()) -> dict[str, str]:
        """Return the means of the usual and of the user's metrics that the runs have, by heading."""
        found = {}
        for key, (heading, form) in (_MEANS | {name: (name, "{:.4g}") for name in own_metrics}).items():
            if key in self._sums:
                total, count = self._sums[key]
                found[heading] = form.format(total / count)
                if count < self.count:
                    found[heading] += f" ({count} of {self.count})"
            elif key in own_metrics:
                found[heading] = "no value"
        return found

    def row(self) -> tuple[str, ...]:
        """Return the cells of `summary`."""
        counts = {"aborted": self.aborted} | self._failures
        failures = ", ".join(f"{name} ({count})" for name, count in counts.items() if count)
        separation = f"{self._extremes['min_separation_m'][0]:.3f} m" if "min_separation_m" in self._extremes else ""
        return f"{self.count - self.failed} of {self.count}", failures, separation, str(self.worst.seed)


def _listed(lowest: Sequence[int], count: int) -> str:
    return ", ".join(map(str, lowest)) + (" ..." if count > len(lowest) else "")


def summary(worlds: Sequence[Variant], tallies: Sequence[Tally], own_metrics: Sequence[str] = ()) -> Group:
    """Return a table of outcomes and, if there are any, one of means. Each has one row for each setting."""
    means = [tally.means(own_metrics) for tally in tallies]
    headings = dict.fromkeys(heading for each in means for heading in each)
    outcomes = Table(Column("setting", overflow="fold"), "held", "failed (runs)", "smallest separation", "worst seed")
    averages = Table(*[Column(Text(heading), overflow="fold") for heading in ("mean over the seeds", *headings)])
    for (setting, _), tally, own in zip(worlds, tallies, means, strict=True):
        outcomes.add_row(*map(Text, (label(setting), *tally.row())))
        averages.add_row(*map(Text, (label(setting), *[own.get(each, "") for each in headings])))
    return Group(outcomes, averages) if headings else Group(outcomes)


def abort_notes(worlds: Sequence[Variant], tallies: Sequence[Tally]) -> list[str]:
    """Return the reasons of the first aborted runs."""
    notes = (
        f"aborted ({_run_label(setting, seed)}): {reason}"
        for (setting, _), tally in zip(worlds, tallies, strict=True)
        for seed, reason in tally.abort_reasons
    )
    return [*islice(notes, _MOST_NAMED)]


def worst_notes(worlds: Sequence[Variant], tallies: Sequence[Tally]) -> list[str]:
    """Return the notes of the worst run of all settings. They name a behaviour that failed, for example."""
    pairs = [(setting, tally.worst) for (setting, _), tally in zip(worlds, tallies, strict=True)]
    setting, verdict = max(pairs, key=lambda pair: _badness(pair[1]))
    return [f"note on the worst run ({_run_label(setting, verdict.seed)}): {note}" for note in verdict.notes]


def _run_label(setting: Mapping[str, Any], seed: int) -> str:
    return ", ".join(filter(None, (label(setting), f"seed {seed}")))


def table(verdicts: Iterable[Verdict]) -> Table:
    """Return the `Tally` table of the given runs."""
    return _tally(verdicts).table()


def worst(verdicts: Iterable[Verdict]) -> Verdict:
    """Return the run to inspect first.

    Runs are ranked by most failed expectations, then most contacts, then smallest separation, then lowest seed. An
    aborted run follows those with a failed expectation.
    """
    return _tally(verdicts).worst


def _tally(verdicts: Iterable[Verdict]) -> Tally:
    tally = Tally()
    for verdict in verdicts:
        tally.add(verdict)
    return tally


def _badness(verdict: Verdict) -> tuple[float, float, float]:
    if ABORT_REASON in verdict.metrics:
        return 0, np.inf, np.inf
    separation = verdict.metrics["min_separation_m"]
    return _failures(verdict), verdict.metrics["contacts"], -np.inf if separation is None else -separation


def _failures(verdict: Verdict) -> int:
    return sum(not expectation.held for expectation in verdict.expectations)


def sweep(
    world: WorldSource,
    seeds: Sequence[int],
    *,
    robots: int | None = None,
    vehicle: str | None = None,
    physics: Physics = "kinematic",
    jobs: int = 2,
    tell: Callable[[str], None] | None = None,
    cluster: str | None = None,
    settings: Mapping[str, Sequence[Any]] | None = None,
    out: str | Path | None = None,
    series: bool = False,
    metrics: Sequence[Metric] | Mapping[str, Metric] = (),
    plot: str | Path | None = None,
    plot_series: str | None = None,
    plot_scale: str | None = None,
    resume: bool = False,
    shield: bool = True,
) -> list[Verdict]:
    """Run a world in memory once for each seed and each combination of settings.

    Parameters
    ----------
    world
        A world file, its content, or the name of a shipped world.
    seeds
        One run is made for each.
    robots
        Overrides the world's number of robots.
    vehicle
        Replaces the vehicle of all robots of its kind.
    physics
        The physics engine.
    jobs
        Number of parallel processes.
    tell
        Receives the message about how the world was scaled for `vehicle`.
    cluster
        Address of a dask scheduler to run on, instead of this machine.
    settings
        Values by key of the world file, such as ``{"radio.loss": [0, 0.2]}``. A run has its own in the metric
        ``settings``.
    out
        A new CSV file, which gets one row per run.
    series
        Keep each run's time series beside the CSV file, which is in ``runs`` by default. The metric ``series_file``
        is the path to pass to `numpy.load`.
    metrics
        Functions from a run's series, a dictionary of arrays, to a number; or their names as ``"module:function"``.
        Each adds a metric under the function's name, or under its key in a dictionary.
    plot
        A .pdf, .svg or .png file for a figure of one series over time: the median and range of each setting.
    plot_series
        The series to draw; by default ``disagreement``, or else ``formation_error`` or ``cohesion``.
    plot_scale
        ``"log"`` or ``"linear"``; by default ``disagreement`` and ``formation_error`` are logarithmic.
    resume
        Continue the same sweep if it was interrupted, and make only the missing runs. Otherwise begin it.
    shield
        False gives a baseline without the safety filter, as in `Simulation`.

    Returns
    -------
    list of Verdict
        By setting, and then in the order of `seeds`. A seed gives the same run as ``swarm run --seed``. If a run cannot
        start or ends with an exception, its verdict is not `complete`, and its only result is the metric
        ``abort_reason``.

    Raises
    ------
    InputError
        If the world is invalid, a metric fails, your code cannot be sent to the workers or differs from its file, or
        the scheduler is unreachable.
    """
    check_seeds(seeds)
    options = Options(world=world, robots=robots, physics=physics, vehicle=vehicle, shield=shield)
    worlds = variants(options, settings or {}, tell)
    results = SweepResults(
        worlds,
        seeds,
        physics,
        out=out,
        series=series,
        metrics=metrics,
        plot=plot,
        plot_series=plot_series,
        plot_scale=plot_scale,
        resume=resume,
        shield=shield,
    )
    runs = results.keep(partial(varied_runs, worlds, seeds, physics, jobs, cluster, results.request, results.code))
    found = {(number, verdict.seed): verdict for number, verdict in runs}
    return [found[number, seed] for number in range(len(worlds)) for seed in seeds]


def judged_runs(
    scenario: Scenario, seeds: Sequence[int], physics: Physics = "kinematic", jobs: int = 2, cluster: str | None = None
) -> Iterator[Verdict]:
    """Yield the verdict of each seed in order of completion, without keeping any.

    `scenario` must be validated. The other arguments are those of `sweep`. On a cluster, errors are those of
    `on_cluster`.
    """
    runs = varied_runs([({}, scenario)], seeds, physics, jobs, cluster, SweepRequest(), SweepCode([scenario], {}))
    return (run.verdict for run in runs)


def varied_runs(
    worlds: Sequence[Variant],
    seeds: Sequence[int],
    physics: Physics,
    jobs: int,
    cluster: str | None,
    request: SweepRequest,
    code: SweepCode,
    finished: Container[tuple[int, int]] = (),
) -> Generator[SweptRun]:
    """Do what `judged_runs` does for several worlds, and yield what `request` asks of each run.

    `finished` are runs to leave out, each as the index of its world and its seed.
    """
    runs = (
        (seed, label(world[0]), partial(_varied_run, number, world, seed, physics, request, code.data))
        for number, world in enumerate(worlds)
        for seed in seeds
        if (number, seed) not in finished
    )
    if cluster is not None:
        yield from on_cluster(cluster, code.sent(), runs)
    elif effective_n_jobs(jobs) == 1:
        yield from (run() for *_, run in runs)
    else:
        start = os.getpid(), Path.cwd(), code.sent()  # joblib reuses its workers only for the same arguments
        pool = Parallel(jobs, "loky", return_as="generator_unordered", initializer=start_local_worker, initargs=start)
        yield from pool(delayed(run_with)(None, pickled(run)) for *_, run in runs)


def _varied_run(
    number: int, world: Variant, seed: int, physics: Physics, request: SweepRequest, data: Mapping[Path, str]
) -> SweptRun:
    setting, scenario = world
    _require_unchanged(data)
    try:
        run = _answered_run(number, scenario, seed, physics, request, {"settings": setting} if setting else {})
    except InputError as error:  # it concerns every seed, or a metric fails
        raise InputError(f"with {label(setting)}: {each}" if setting else each for each in error.problems) from None
    _require_unchanged(data)
    return run


def _answered_run(
    number: int, scenario: Scenario, seed: int, physics: Physics, request: SweepRequest, metrics: dict[str, Any]
) -> SweptRun:
    """Return a run with these further `metrics`. If it fails, its verdict has only the reason besides."""
    try:
        verdict, monitor, contacts = _monitored_run(scenario, seed, physics, agent_class(request.shield))
    except NoStartError as error:
        reason = f"no start was found with this seed: {'; '.join(error.problems)}"
    except InputError:
        raise
    except Exception as error:
        reason = str(error) if isinstance(error, SwarmError) else where(error)
    else:
        verdict.metrics.update(metrics)
        return request.answer(number, verdict, monitor, contacts)
    aborted = Verdict(scenario.name, seed, (), metrics | {ABORT_REASON: reason}, complete=False)
    return SweptRun(number, aborted, own_metrics=(), series=None, curves=None)


def _require_unchanged(data: Mapping[Path, str]) -> None:
    """Raise `InputError` unless each file has its digest. The user's code reads the files itself, at any time."""
    for file, digest in data.items():
        if file_digest(file) != digest:
            repair = "restore it and add --resume; on a cluster, every worker needs the same file at this path"
            raise InputError([f"mission.files: {file} is missing, or has changed since the sweep began; {repair}"])


def judged_run(
    scenario: Scenario,
    seed: int,
    physics: Physics = "kinematic",
    make_agent: Callable[[AgentConfig], Agent] = Agent,
) -> Verdict:
    """Run and evaluate one seed in memory, without a run folder.

    Parameters
    ----------
    scenario
        A validated scenario.
    seed
        Seed of start poses, radio and noise.
    physics
        The physics engine.
    make_agent
        Creates an agent from its configuration. Pass a baseline here.
    """
    return _monitored_run(scenario, seed, physics, make_agent)[0]


def _monitored_run(
    scenario: Scenario, seed: int, physics: Physics, make_agent: Callable[[AgentConfig], Agent]
) -> tuple[Verdict, Monitor, list[Contact]]:
    simulation = make_engine(Options(world=scenario, seed=seed, physics=physics), scenario)
    robots, world = simulation.robots, simulation.world
    try:
        monitor, recorder = Monitor(scenario, robots, world.substeps), TrajectoryDigest()
        simulation.observers += [monitor, recorder]
        run_in_memory(simulation, make_agent=make_agent)
        marks, notes = baseline_marks(make_agent is not UnshieldedAgent)
        verdict = judge(monitor, world.contacts, seed, {"trajectory_sha256": recorder.digest} | marks, notes)
        return verdict, monitor, world.contacts
    finally:
        world.close()


def on_cluster(address: str, code: SentCode, runs: Iterator[tuple[int, str, Callable[[], _Found]]]) -> Iterator[_Found]:
    """Yield ``run()`` for each ``(seed, setting, run)`` in order of completion, without keeping the results.

    If a worker dies, another one repeats its run. joblib's dask backend is not used because it waits forever for a run
    that kills every worker.

    `address` is the scheduler's, such as ``tcp://10.0.0.5:8786`` or ``10.0.0.5:8786``. The runs use `code`.

    Raises
    ------
    InputError
        If dask is not installed, the scheduler is unreachable or has no workers, or a worker has another version of
        this package.
    SwarmError
        If the scheduler exits during the sweep, or a run kills one worker after another.
    """
    with _client(address) as client:
        from distributed import KilledWorker, as_completed  # noqa: PLC0415 - an extra

        names: dict[str, tuple[int, str]] = {}  # seeds and settings by the keys of their futures
        shared = client.submit(pickle.loads, pickle.dumps(code), pure=False)  # unlike `scatter`, it outlives a worker

        def submitted(count: int) -> Iterator[Any]:
            for seed, setting, run in islice(runs, count):
                future = client.submit(run_with, shared, pickled(run), pure=False)
                names[future.key] = seed, setting
                yield future

        done = as_completed(submitted(_AT_ONCE), loop=client.loop)
        for future in done:
            seed, setting = names.pop(future.key)
            try:
                found: _Found = future.result()
            except KilledWorker:
                why = f"each worker that ran it{setting and f' with {setting}'} died, perhaps for lack of memory"
                raise SwarmError(f"--cluster {address}: seed {seed}: {why}; try it here: --seeds {seed}") from None
            except CancelledError:
                raise SwarmError(f"--cluster {address}: the scheduler ended before seed {seed} was done") from None
            done.update(submitted(1))
            yield found


def _client(address: str) -> Any:
    """Connect to a scheduler and check its workers."""
    try:
        from distributed import Client  # noqa: PLC0415 - an extra
    except ImportError:
        raise InputError(["--cluster needs dask: pip install '.[cluster]' in the source checkout"]) from None
    try:
        client = Client(address, timeout=WAIT_S, set_as_default=False)
    except (OSError, ValueError, TypeError) as error:  # also for a malformed address
        start = "start one with 'dask scheduler', and give the address that it prints"
        reason = f"no dask scheduler answers ({str(error).splitlines()[0]})"
        raise InputError([f"--cluster {address}: {reason}; {start}"]) from None
    try:
        _check_workers(client, address)
    except BaseException:
        client.close()
        raise
    return client


def _check_workers(client: Any, address: str) -> None:
    try:
        client.wait_for_workers(1, timeout=WAIT_S)
    except TimeoutError:
        start = f"start some with 'dask worker {address} --nworkers auto --nthreads 1'"
        raise InputError([f"--cluster {address}: the scheduler has no workers; {start}"]) from None
    for worker, found in client.run(_version, on_error="return").items():
        if found != __version__:
            other = f"has version {found}" if isinstance(found, str) else f"can't load it ({found})"
            must = f"must have swarm_consensus {__version__}, as here"
            raise InputError([f"--cluster {address}: the worker {worker} {must}, and {other}"])


def _version() -> str:
    """Return the package version. This runs on a worker."""
    return __version__
