"""A sweep reports the seeds to inspect."""

from __future__ import annotations

import io
import pickle

from rich.console import Console

from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.verdict import Expectation, Verdict
from swarm_consensus.run import progress
from swarm_consensus.run.options import Options
from swarm_consensus.run.progress import SweepProgress
from swarm_consensus.run.sweep import table, worst


def verdict(seed: int, *, failed: int = 0, separation: float | None = 1.0, **metrics: float) -> Verdict:
    expectations = tuple(Expectation(f"e{number}", "yes", "", number >= failed) for number in range(3))
    measured: dict[str, float | None] = {
        "min_separation_m": separation,
        "longest_held_link_m": 4.0,
        "lambda2_min": 2.0,
        "lambda2_held_min": 1.0,
        "contacts": 0,
    }
    return Verdict("world", seed, expectations, measured | metrics)


def shown(verdicts: list[Verdict]) -> dict[str, str]:
    """Return the table's rows by their first cell."""
    console = Console(file=io.StringIO(), width=120, force_terminal=False)
    console.print(table(verdicts))
    lines = console.file.getvalue().splitlines()  # type: ignore[attr-defined]
    rows = [[cell.strip() for cell in line.strip("│").split("│")] for line in lines if line.startswith("│")]
    return {row[0]: " ".join(row[1:]) for row in rows}


def test_each_extreme_has_its_own_seed() -> None:
    rows = shown(
        [
            verdict(0),
            verdict(1, separation=0.5),
            verdict(2, longest_held_link_m=5.0),
            verdict(3, lambda2_min=0.5),
            verdict(4, lambda2_held_min=0.25),
        ]
    )
    assert rows["smallest separation"] == "0.500 m seed 1"
    assert rows["longest maintained link"] == "5.000 m seed 2"
    assert rows["smallest lambda2, radio graph"] == "0.500 seed 3"
    assert rows["smallest lambda2, maintained links"] == "0.250 seed 4"
    assert rows["worst seed"] == "nothing failed seed 1"


def test_completion_order_changes_nothing() -> None:
    runs = [verdict(seed, failed=seed % 3, separation=1.0 + seed % 2) for seed in range(30)]
    rows = shown(runs)
    assert rows["e0"] == "10 of 30 1, 2, 4, 5, 7, 8, 10, 11 ..."
    assert rows["smallest separation"] == "1.000 m seed 0"
    assert rows["worst seed"] == "2 failed seed 2"
    assert shown(runs[::-1]) == shown(runs[10:] + runs[:10]) == rows


def test_a_sweep_logs_its_progress_and_says_early_how_long_it_takes(monkeypatch):
    told, wall = io.StringIO(), [0.0]
    monkeypatch.setattr(progress.time, "monotonic", lambda: wall[0])

    def runs():
        for seed in range(100):
            wall[0] += 6.0 * (seed >= 40)  # the first 40 come from an earlier attempt
            yield 0, verdict(seed)

    shown = SweepProgress(100, 1, Options("pair", physics="pybullet"), Console(file=told, force_terminal=False))
    assert len([*shown.over(runs(), lambda: 40)]) == 100
    assert told.getvalue().splitlines()[:4] == [
        "40 of 100 runs were finished before",
        "note: this sweep will take about 6 min. Faster: --physics kinematic, without rigid bodies.",
        "42 of 100 runs, 0 failed; about 6 min left",  # a line at most every 10 s
        "44 of 100 runs, 0 failed; about 6 min left",
    ]


def test_robots_that_coincide_are_the_nearest() -> None:
    assert shown([verdict(0), verdict(1, separation=0.0)])["smallest separation"] == "0.000 m seed 1"


def test_a_swarm_of_one_has_no_separation() -> None:
    rows = shown([verdict(0, separation=None)])
    assert "smallest separation" not in rows
    assert rows["worst seed"] == "nothing failed seed 0"


def test_failures_come_before_contacts_and_contacts_before_separation() -> None:
    near, touching, failing = verdict(1, separation=0.1), verdict(2, contacts=3), verdict(3, failed=2)
    assert worst([verdict(0), near]).seed == 1
    assert worst([verdict(0), near, touching]).seed == 2
    assert worst([verdict(0), near, touching, verdict(4, failed=1), failing]).seed == 3
    assert shown([verdict(0), failing])["worst seed"] == "2 failed seed 3"


def test_world_errors_survive_transfer_from_a_worker_process() -> None:
    problems = ("robots[0] is 1 m too far", "radio.range_m is missing")
    assert pickle.loads(pickle.dumps(InputError(problems))).problems == problems
