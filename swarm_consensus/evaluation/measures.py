"""The metrics in ``verdict.json`` that summarise a run's time series; docs/report.md defines each."""

from __future__ import annotations

from typing import Any

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.monitor import Monitor


def measures(monitor: Monitor) -> dict[str, Any]:
    """Return the network and motion metrics of a run; None where there was nothing to measure."""
    series, totals, motion = monitor.series, monitor.totals, monitor.motion
    return {
        "lambda2_min": _number(totals.lambda2) or 0.0,
        "lambda2_end": _number(series.lambda2.last) or 0.0,
        "lambda2_held_min": _number(totals.lambda2_held) or 0.0,
        "lambda2_held_end": _number(series.lambda2_held.last) or 0.0,
        "lambda2_estimated_end": _median(series.estimated.last),
        "parts_max": totals.parts,
        "relative_connectivity_min": totals.connectivity,
        "links_formed": totals.formed,
        "links_let_go": totals.let_go,
        "order_mean": _number(motion.mean_order.value),
        "polarisation_mean": _number(motion.mean_polarisation.value),
        "velocity_mismatch_mean_m2_s2": _number(motion.mean_mismatch.value),
        "cohesion_radius_max_m": _number(motion.largest_cohesion),
        "cohesion_radius_end_m": _number(motion.cohesion.last),
        "deviation_energy_end": _number(motion.energy.last),
    }


def _median(values: Array | None) -> float | None:
    """Return the median of the finite values, if there are any."""
    known = np.zeros(0) if values is None else values[np.isfinite(values)]
    return float(np.median(known)) if len(known) else None


def _number(value: float | None) -> float | None:
    """Return None for NaN and infinity, which JSON cannot represent."""
    return float(value) if value is not None and np.isfinite(value) else None
