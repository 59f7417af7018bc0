"""A user's own metrics in a sweep: functions from the series of a run to a number."""

from __future__ import annotations

import math
import reprlib
from collections.abc import Callable, Mapping, Sequence
from numbers import Real
from typing import Any, TypeAlias

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.errors import InputError
from swarm_consensus.utilities.plugins import PluginError, guarded, load, missing

Arrays: TypeAlias = Mapping[str, NDArray[Any]]
Metric: TypeAlias = "str | Callable[[Arrays], Any]"  # a text is module:function
ABORT_REASON = "abort_reason"  # the metric of a run that could not start, or that ended with an exception
# The sweep ranks runs by these metrics, or writes them itself. A user's metric replaces any other of its name.
_RESERVED = (
    "contacts",
    "min_separation_m",
    "longest_held_link_m",
    "lambda2_min",
    "lambda2_held_min",
    "settings",
    "series_file",
    ABORT_REASON,
)


def named_metrics(metrics: Sequence[Metric] | Mapping[str, Metric]) -> dict[str, Metric]:
    """Return the metrics by name, or raise `InputError`. In a list, each has the name of its function."""
    if isinstance(metrics, Mapping):
        pairs = list(metrics.items())
    elif isinstance(metrics, Sequence) and not isinstance(metrics, str):
        pairs = [(_name_of(each), each) for each in metrics]
    else:
        raise InputError([f"metrics is {reprlib.repr(metrics)}, must be a list of functions, or a dictionary of them"])
    found: dict[str, Metric] = {}
    for name, metric in pairs:
        _function_of(metric)
        if not isinstance(name, str) or name in ("", "<lambda>"):
            raise InputError([f"the metric {reprlib.repr(metric)} has no name; pass metrics={{'name': function}}"])
        if name in found or name in _RESERVED:
            raise InputError([f"--metric {name}: the sweep already has a metric of this name; rename the function"])
        found[name] = metric
    return found


def evaluate(name: str, metric: Metric, series: Arrays) -> float | None:
    """Return the value of a metric; None if it has no finite one. Raises `InputError` if the function fails."""
    try:
        value = guarded(f"the metric {name}", _function_of(metric))(dict(series))
    except PluginError as error:
        raise InputError([str(error)]) from None
    if isinstance(value, np.ndarray | np.generic) and value.ndim == 0:
        value = value.item()
    if value is None:
        return None
    if not isinstance(value, Real):
        shown = f"an array of shape {value.shape}" if isinstance(value, np.ndarray) else reprlib.repr(value)
        raise InputError([f"the metric {name} returned {shown}, must return one number, or None"])
    return float(value) if math.isfinite(value) else None


def _name_of(metric: Metric) -> str:
    return metric.partition(":")[2] if isinstance(metric, str) else getattr(metric, "__name__", "")


def _function_of(metric: Metric) -> Callable[[Arrays], Any]:
    if callable(metric):
        return metric
    if not (isinstance(metric, str) and all(metric.partition(":"))):
        raise InputError([f"--metric is {reprlib.repr(metric)}, must name a function as module:function"])
    if metric.partition(":")[0].endswith(".py"):
        raise InputError([f"--metric {metric}: name the module without .py"])
    try:
        module, name, function = load(metric)
        if function is None:
            raise missing(module, name)
    except PluginError as error:
        raise InputError([f"--metric {metric}: {error}"]) from None
    if not callable(function):
        raise InputError([f"--metric {metric}: is {reprlib.repr(function)}, must be a function of a run's series"])
    return function  # type: ignore[no-any-return]
