"""Nothing that a run keeps in memory grows with its ticks. ``swarm bench long_runs`` measures whole processes."""

from __future__ import annotations

import gc
from collections import Counter, deque
from contextlib import closing
from pathlib import Path
from types import FunctionType, ModuleType

import numpy as np
import pytest
import yaml
from experiments.long_runs import BUSY

from swarm_consensus.evaluation.judge import Judge
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.run.run_record import RunRecord
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.simulation.record import TickRecord

BATCH = 40  # ticks
GROWING = 0.5  # items per tick; a list of every tick has 1, and the log of `BUSY` gains about 0.2 entries


class ListJudge(Judge):
    """A user's evaluator that keeps every tick."""

    def __init__(self) -> None:
        self.times: list[float] = []

    def look(self, record: TickRecord) -> None:
        self.times.append(record.time)

    def series(self) -> dict[str, np.ndarray]:
        return {"mine": np.array(self.times)}


def container_lengths(*roots: object) -> dict[int, tuple[str, int, object]]:
    """Return each container that is reachable from the roots, by identity: the class that owns it, and its length."""
    found, seen, stack = {}, set(), [(root, "") for root in roots]
    while stack:
        item, owner = stack.pop()
        if id(item) in seen or isinstance(item, type | ModuleType | FunctionType):
            continue
        seen.add(id(item))
        if isinstance(item, list | tuple | dict | set | frozenset | deque) or (
            isinstance(item, np.ndarray) and item.ndim
        ):
            found[id(item)] = owner, len(item), item
        elif type(item).__module__.startswith(("swarm_consensus", __name__)):
            owner = type(item).__name__
        elif type(item).__name__ not in ("method", "partial"):
            continue
        stack += [(each, owner) for each in gc.get_referents(item)]
    return found


def longest_by_owner(*roots: object) -> Counter[str]:
    longest: Counter[str] = Counter()
    for owner, length, _ in container_lengths(*roots).values():
        longest[owner] = max(longest[owner], length)
    return longest


@pytest.mark.release
@pytest.mark.source  # the attributes of some compiled classes are hidden from the garbage collector
def test_only_a_users_list_grows_per_tick(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("swarm_consensus.run.run_record.CHECKPOINT_TICKS", 1)  # after every batch
    monkeypatch.setattr("swarm_consensus.run.run_record.CHECKPOINT_S", np.inf)
    monkeypatch.setattr("swarm_consensus.run.run_record._SHARE", np.inf)
    monkeypatch.setattr("swarm_consensus.evaluation.running._SUMMED_AT_ONCE", BATCH)
    options, disks = Options(yaml.safe_load(BUSY)), Disks()
    engine = make_engine(options, resolve(options))
    loop, lengths = TickLoop(engine, disks=disks), []
    with closing(RunRecord(options, engine, disks, tmp_path)) as record:
        record.monitor.judges += (ListJudge(),)
        for _ in range(3):
            for _ in range(3 * BATCH):
                loop.step()
            lengths.append(longest_by_owner(loop, record))
    first, second, third = lengths  # a bounded history fills up during one of the two periods
    growth = {owner: min(second[owner] - first[owner], third[owner] - second[owner]) for owner in third}
    assert {owner for owner, items in growth.items() if items >= GROWING * 3 * BATCH} == {"ListJudge"}
