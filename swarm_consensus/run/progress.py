"""Progress display for runs (simulated time, speed, lambda2, smallest separation) and for sweeps."""

from __future__ import annotations

import math
import time
from collections.abc import Iterable, Iterator
from types import TracebackType
from typing import TypeVar

from rich.console import Console
from rich.progress import BarColumn, Progress, TextColumn, track

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

_REFRESH_S = 0.2  # s of wall time between updates, so that the display does not slow the run
_BAR = 8  # characters
_QUIET_S = 10.0  # s of simulated time between lines when the output is not a terminal
_MANY = 100  # without a terminal, a sweep of at least this many runs prints a line every 10 %
_COUNTED = (Reason.BLOCKED, Reason.UNREACHABLE, Reason.WAITING, Reason.ARRIVED)  # the most urgent first
_Run = TypeVar("_Run")


def with_progress(runs: Iterable[_Run], count: int, console: Console) -> Iterator[_Run]:
    """Yield the runs of a sweep while showing progress."""
    if console.is_terminal:
        yield from track(runs, "runs", count, console=console, transient=True)
        return
    for number, run in enumerate(runs, 1):
        yield run
        if count >= _MANY and number % (count // 10) == 0:
            console.print(f"{number} of {count} runs", highlight=False)


class ProgressLine:
    """An `Observer` of the engine that shows a progress bar on a terminal, and periodic lines otherwise."""

    def __init__(self, monitor: Monitor, console: Console) -> None:
        self._monitor = monitor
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
        if self._is_terminal:
            now = time.monotonic()
            if now - self._shown > _REFRESH_S:
                self._shown = now
                self._bar.update(self._task, completed=record.time, text=self._short(record), refresh=True)
        elif record.time >= self._printed + _QUIET_S:
            self._printed = record.time
            self._console.print(self._text(record), highlight=False, soft_wrap=True)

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
