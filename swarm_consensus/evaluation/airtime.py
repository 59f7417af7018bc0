"""The share of the channel's time that frames need at the busiest robot."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import numpy as np

from swarm_consensus.evaluation.judge import Judge
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

CROWDED = 0.5  # share of the airtime above which a world gets a warning
RELIEF = "raise radio.rate_mbit_s, lower control.rate_hz or radio.range_m, or use link:=udp (radio.header_bytes: 28)"


class AirtimeJudge(Judge):
    """Averages each robot's airtime share over the run and over every second. `rate` is in ticks per second."""

    def __init__(self, names: Sequence[str], rate: int) -> None:
        self._names = names
        self._total, self._ticks, self._peak = np.zeros(len(names)), 0, 0.0
        self._second: deque[Array] = deque(maxlen=rate)

    def look(self, record: TickRecord) -> None:
        if record.airtime is None:  # a real sortie
            return
        self._total += record.airtime
        self._ticks += 1
        self._second.append(record.airtime)
        if len(self._second) == self._second.maxlen:
            self._peak = max(self._peak, float(np.mean(self._second, axis=0).max()))

    def metrics(self) -> Mapping[str, Any]:
        if not self._ticks:
            return {}
        share = float(self._total.max()) / self._ticks
        return {"airtime_share": share, "airtime_peak_share": max(self._peak, share)}

    def notes(self) -> Iterator[str]:
        share = self.metrics().get("airtime_share", 0.0)
        if share > CROWDED:
            yield f"frames need {share:.0%} of the airtime at {self._names[int(self._total.argmax())]}; {RELIEF}"
