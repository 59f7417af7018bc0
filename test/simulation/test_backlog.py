"""A backlog delivers the same data to its observers, only later."""

from __future__ import annotations

from typing import Any

import numpy as np

from swarm_consensus.simulation.backlog import Backlog


class Diary:
    def __init__(self, name: str, lines: list[Any]) -> None:
        self.name, self.lines = name, lines

    def observe(self, path: np.ndarray) -> None:
        self.lines.append((self.name, path.tolist()))

    def record(self, record: Any) -> None:
        self.lines.append((self.name, record))


def test_calls_are_delivered_once_and_in_order() -> None:
    lines: list[Any] = []
    backlog = Backlog([Diary("first", lines), Diary("second", lines)])
    backlog.record("tick 0")  # type: ignore[arg-type]
    backlog.observe(np.zeros(2))
    backlog.observe(np.ones(2))
    assert lines == []
    for _ in range(2):
        backlog.tell()
        told = [(name, what) for what in ("tick 0", [0.0, 0.0], [1.0, 1.0]) for name in ("first", "second")]
        assert lines == told
