"""What a sweep takes from each run besides its verdict."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from numbers import Real

import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.series import series_of
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.robot.plugins.user_object import UserObject
from swarm_consensus.run.sweep_figure import RunCurves, curves_of
from swarm_consensus.run.sweep_metrics import Arrays, Metric, evaluate
from swarm_consensus.simulation.physics.world import Contact


@dataclass(frozen=True, slots=True)
class SweptRun:
    """What a worker returns. A worker writes no file, since it may be on another machine."""

    number: int  # index of the setting
    verdict: Verdict
    own_metrics: tuple[str, ...]  # the names of the user's metrics in the verdict
    series: Arrays | None
    curves: RunCurves | None


@dataclass(frozen=True, slots=True)
class SweepRequest:
    """What a worker is to take from each run."""

    metrics: Mapping[str, Metric] = field(default_factory=dict)
    keeps_series: bool = False
    plots: bool = False
    plot_series: str | None = None
    shield: bool = True  # False: the runs are baselines without the safety filter

    def answer(self, number: int, verdict: Verdict, monitor: Monitor, contacts: Sequence[Contact]) -> SweptRun:
        """Add the user's metrics to the verdict of a finished run. Raises `InputError` if one of them fails."""
        series = {}
        if self.metrics or self.keeps_series or self.plots:
            series = {name: np.asarray(each) for name, each in series_of(monitor, contacts).items()}
        for array in series.values():
            array.flags.writeable = False  # a metric must not change what is stored and drawn
        try:
            verdict.metrics.update({name: evaluate(name, metric, series) for name, metric in self.metrics.items()})
            curves = curves_of(series, self.plot_series) if self.plots else None
        except InputError as error:  # a series may be missing because the user's behaviour has failed
            notes = [f"note on seed {verdict.seed}: {note}" for note in verdict.notes]
            raise InputError([*error.problems, *notes]) from None
        judges = [judge for judge in monitor.judges if isinstance(judge, UserObject)]  # those of a user's systems
        judged = [name for judge in judges for name, value in judge.metrics().items() if isinstance(value, Real)]
        return SweptRun(
            number=number,
            verdict=verdict,
            own_metrics=(*judged, *self.metrics),
            series=series if self.keeps_series else None,
            curves=curves,
        )
