"""Progress display for runs (simulated time, speed, lambda2, smallest separation) and for sweeps."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterable, Iterator
from threading import Timer
from types import TracebackType

from rich.console import Console
from rich.progress import BarColumn, Progress, TextColumn, track

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.run.duration import duration_note, in_words
from swarm_consensus.run.options import Options
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

_REFRESH_S = 0.2  # s of wall time between updates, so that the display does not slow the run
_BAR = 8  # characters
_QUIET_S = 10.0  # s of simulated time between lines when the output is not a terminal
_LOGGED_S = 10.0  # s of wall time, at least, between the lines of a sweep when the output is not a terminal
_SAMPLE_S = 3.0  # s of wall time, from which the duration of a run is estimated
_COUNTED = (Reason.BLOCKED, Reason.UNREACHABLE, Reason.WAITING, Reason.ARRIVED)  # the most urgent first


class SweepProgress:
    """Shows how far a sweep of `count` runs is: as a bar on a terminal, and otherwise in lines for a log.

    `jobs` runs are made at a time. `options` has the physics, for the note on a long sweep.
    """

    def __init__(self, count: int, jobs: int, options: Options, console: Console) -> None:
        self._count = count
        self._jobs = min(jobs, count)
        self._options = options
        self._console = console
        self._began = time.monotonic()
        self._printed = self._began
        self._has_estimated = False

    def over(self, runs: Iterable[tuple[int, Verdict]], resumed: Callable[[], int]) -> Iterator[tuple[int, Verdict]]:
        """Yield the runs. The first `resumed()` of them come from an earlier attempt."""
        console, failed = self._console, 0
        first_line = Timer(_LOGGED_S, console.print, [f"0 of {self._count} runs"], {"highlight": False})
        if console.is_terminal:
            runs = track(runs, "runs", self._count, console=console, transient=True)
        else:
            first_line.start()  # for a sweep whose first run is long
        try:
            for done, run in enumerate(runs, 1):
                first_line.cancel()
                failed += not run[1].held
                if done == resumed():
                    console.print(f"{done} of {self._count} runs were finished before", highlight=False)
                elif resumed() < done < self._count:
                    self._show(done, done - resumed(), failed)
                yield run
        finally:
            first_line.cancel()

    def _show(self, done: int, new: int, failed: int) -> None:
        now = time.monotonic()
        left = (now - self._began) * (self._count - done) / max(new, self._jobs)  # the other first runs end soon
        if not self._has_estimated and (note := duration_note("sweep", now - self._began + left, self._options)):
            self._has_estimated = True
            self._console.print(note, highlight=False, soft_wrap=True)
        if not self._console.is_terminal and now - self._printed >= _LOGGED_S:
            self._printed = now
            line = f"{done} of {self._count} runs, {failed} failed; about {in_words(left)} left"
            self._console.print(line, highlight=False)


class ProgressLine:
    """An `Observer` of the engine that shows a progress bar on a terminal, and periodic lines otherwise.

    With the run's `options`, it also says early how long a long run will take.
    """

    def __init__(self, monitor: Monitor, console: Console, options: Options | None = None) -> None:
        self._monitor = monitor
        self._options = options  # until the duration is estimated
        self._console = console
        self._is_terminal = console.is_terminal  # which reads the environment
        self._duration = monitor.scenario.duration_s
        self._start: float | None = None  # wall time of the first tick in s; start-up is excluded from the speed
        self._shown = 0.0  # s of wall time at the last update
        self._printed = 0.0  # s of simulated time at the last line
        self._reasons: dict[int, Reason] = {}  # the last of each robot; over DDS only some ticks have a status
        self._bar = Progress(
            BarColumn(_BAR),
            TextColumn("{task.fields[text]}"),
            console=console,
            auto_refresh=False,
            transient=True,
        )
        self._task = self._bar.add_task(monitor.scenario.name, total=self._duration, text="")

    def __enter__(self) -> ProgressLine:
        """Start the progress bar."""
        if self._is_terminal:
            self._bar.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        """Remove the progress bar."""
        if self._is_terminal:
            self._bar.stop()

    def observe(self, path: Array) -> None:
        """Physics steps are not shown."""

    def record(self, record: TickRecord) -> None:
        """Update the display if an update is due."""
        self._reasons.update((robot, each.reason) for robot, each in enumerate(record.status) if each is not None)
        if self._start is None:
            self._start = time.monotonic()
        if self._options is not None and record.time > 0.0 and self.elapsed >= _SAMPLE_S:
            self._estimate(self._options, record.time)
        if self._is_terminal:
            now = time.monotonic()
            if now - self._shown > _REFRESH_S:
                self._shown = now
                self._bar.update(self._task, completed=record.time, text=self._short(record), refresh=True)
        elif record.time >= self._printed + _QUIET_S:
            self._printed = record.time
            self._console.print(self._text(record), highlight=False, soft_wrap=True)

    def _estimate(self, options: Options, simulated: float) -> None:
        if note := duration_note("run", self.elapsed * self._duration / simulated, options):
            self._console.print(note, highlight=False, soft_wrap=True)
            self._options = None

    @property
    def elapsed(self) -> float:
        """Wall time since the first tick, s."""
        return 0.0 if self._start is None else time.monotonic() - self._start

    def _counts(self, record: TickRecord) -> list[tuple[int, str]]:
        """Return how many living robots are blocked, wait and have arrived, without the zeros."""
        reasons = [reason for robot, reason in self._reasons.items() if record.alive[robot]]
        return [(reasons.count(each), each.value) for each in _COUNTED if each in reasons]

    def _short(self, record: TickRecord) -> str:
        """Return a summary that fits next to the bar in 80 columns, even for one hour with 100 robots."""
        self._monitor.settle()
        speed, apart = record.time / max(self.elapsed, 1e-9), self._monitor.separation.worst.value
        lambda2 = self._monitor.series.lambda2.last or 0.0
        counts = self._counts(record) if record.alive.all() else []  # there is space for one count
        count, word = counts[0] if counts else (int(record.alive.sum()), "alive")
        parts = [
            f"{record.time:.0f} of {self._duration:g} s",
            f"{speed:.1f}x speed",
            f"lambda2 {lambda2:.2f}",
            *([f"apart {apart:.2f} m"] if math.isfinite(apart) else []),  # infinite at the start, or with one robot
            f"{count} {word}",
        ]
        return ", ".join(parts)

    def _text(self, record: TickRecord) -> str:
        self._monitor.settle()
        speed = record.time / max(self.elapsed, 1e-9)
        lambda2 = self._monitor.series.lambda2.last or 0.0
        return (
            f"{record.time:5.1f} of {self._duration:g} s   {speed:4.1f} x real time   lambda2 {lambda2:5.2f}   "
            f"smallest separation {self._monitor.separation.worst.value:5.2f} m   alive {int(record.alive.sum())}"
        ) + "".join(f"   {word} {count}" for count, word in self._counts(record))
