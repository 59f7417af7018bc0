"""The log's newest rulings in a robot's status, from which an evaluator learns of all of them."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

import msgspec

from swarm_consensus.robot.messages import StatusReport
from swarm_consensus.systems.operators.commands import BUNDLE, Commands, read_line
from swarm_consensus.systems.operators.roles import Ruling

SHOWN_S = 2  # s for which a ruling is reported: in four status messages of a node
MOST = 64  # rulings in a status


@dataclass(frozen=True, slots=True)
class RulingsStatus(StatusReport):
    """The rulings on operators' requests that a robot has applied within the last `SHOWN_S`."""

    rulings: tuple[Ruling, ...]

    def entries(self) -> dict[str, str]:
        return {"rulings": msgspec.json.encode(self.rulings).decode()}


def read(entries: Mapping[str, str]) -> Iterator[StatusReport]:
    """Yield the report whose keys are among the entries of a status, if there is one."""
    if "rulings" in entries:
        yield RulingsStatus(msgspec.json.decode(entries["rulings"], type=tuple[Ruling, ...]))


class RecentRulings:
    """Follows the journal of one robot's state `machine`; `rate` is in ticks per second."""

    def __init__(self, machine: Commands, rate: int) -> None:
        self._machine, self._shown = machine, SHOWN_S * rate
        self._count = 0  # journal lines that were read
        self._recent: deque[tuple[int, Ruling]] = deque(maxlen=MOST)  # with the tick of the first report

    def reports(self, tick: int) -> tuple[RulingsStatus, ...]:
        """Return the report for this tick's status; nothing if the log has been quiet."""
        new, self._count = min(self._machine.count - self._count, MOST), self._machine.count
        for line in map(read_line, self._machine.lines[-new:] if new > 0 else ()):
            if line is not None and line.number and line.ruling.action != BUNDLE:
                self._recent.append((tick, line.ruling))
        while self._recent and abs(tick - self._recent[0][0]) > self._shown:
            self._recent.popleft()
        return (RulingsStatus(tuple([ruling for _, ruling in self._recent])),) if self._recent else ()
