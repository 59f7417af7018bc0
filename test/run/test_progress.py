"""The progress display is rate-limited, both on a terminal and in a file."""

from __future__ import annotations

import io
import re

import numpy as np
import pytest
from rich.console import Console

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.run import progress
from swarm_consensus.run.options import Options
from swarm_consensus.run.progress import ProgressLine
from swarm_consensus.scenario import Mission, Radio, Robot, Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.simulation.record import TickRecord

RATE = 20  # Hz
PAIR = Scenario(
    file_version=1,
    name="pair",
    bounds_m=[[-6.0, -6.0], [6.0, 6.0]],
    radio=Radio(range_m=3.0),
    robots=[Robot(vehicle="rover", name=name, position_m=[x, 0.0]) for name, x in (("a", 0.0), ("b", 2.0))],
    mission=Mission(goal_m=[1.0, 0.0]),
    duration_s=30.0,
)


def shown(monkeypatch, *, terminal, pace, width=120, options=None):
    """Run 30 s with a given wall time per tick. Return the output and the bar's redraws."""
    wall, drawn = [100.0], []
    monkeypatch.setattr(progress.time, "monotonic", lambda: wall[0])
    out = io.StringIO()
    # rich reads TERM, NO_COLOR and others, and draws no bar on a dumb terminal
    console = Console(file=out, force_terminal=terminal, width=width, _environ={"TERM": "xterm"})
    robots = place(PAIR, np.random.default_rng(0))
    position = np.array([robot.position for robot in robots])
    truth = Truth(position, np.tile([0.0, 0.0, 0.0, 1.0], (2, 1)), np.zeros((2, 3)), np.zeros((2, 3)))
    monitor = Monitor(PAIR, robots, substeps=12)
    line = ProgressLine(monitor, console, options)
    refresh = line._bar.refresh
    monkeypatch.setattr(line._bar, "refresh", lambda: drawn.append(wall[0]) or refresh())  # type: ignore[func-returns-value]
    with line:
        drawn.clear()  # the bar shows itself once before the first tick
        for tick in range(round(PAIR.duration_s * RATE)):
            alive = np.array([True, tick < 300])  # b dies at 15 s
            held = (frozenset({1}), frozenset({0}))
            taken = TickRecord(tick, tick / RATE, truth, (), np.zeros((2, 4)), alive, held, (None, None), {})
            monitor.record(taken)
            line.record(taken)
            monitor.observe(position[None])
            wall[0] += pace
        ticking = len(drawn)
    return out.getvalue(), ticking


def test_without_a_terminal_a_line_comes_each_ten_simulated_seconds(monkeypatch: pytest.MonkeyPatch) -> None:
    text, _ = shown(monkeypatch, terminal=False, pace=0.01)
    lines = text.splitlines()
    assert [line.split(" of ")[0].strip() for line in lines] == ["10.0", "20.0"]
    # a tick of 0.05 s in 0.01 s: five times real time; two robots with one link: lambda2 = 2, then one lives alone
    assert "5.0 x real time" in lines[0]
    assert "lambda2  2.00" in lines[0]
    assert "smallest separation  2.00 m" in lines[0]
    assert [line[-1] for line in lines] == ["2", "1"]
    assert "\x1b" not in text


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("pace", [0.0001, 0.01, 1.0])
def test_on_a_terminal_it_is_drawn_at_most_ten_times_a_second(monkeypatch: pytest.MonkeyPatch, pace: float) -> None:
    _, drawn = shown(monkeypatch, terminal=True, pace=pace)
    ticks = round(PAIR.duration_s * RATE)
    assert 1 <= drawn <= min(ticks, 10 * ticks * pace + 1)


def test_on_80_columns_nothing_is_cut_off(monkeypatch: pytest.MonkeyPatch) -> None:
    text, _ = shown(monkeypatch, terminal=True, pace=0.01, width=80)
    lines = re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", text).replace("\r", "\n").splitlines()
    told = [line for line in lines if "speed" in line]
    assert told
    assert all(line.rstrip().endswith("alive") for line in told)
    more = len("3600 of 3600 s, 12.5x, lambda2 100.00, 100 alive") - len("29 of 30 s, 5.0x, lambda2 2.00, 2 alive")
    assert max(map(len, told)) + more <= 80  # an hour, and a hundred robots


def test_a_long_run_says_at_its_start_how_long_it_takes_and_what_is_faster(monkeypatch):
    options = Options("pair", transport="dds", physics="kinematic")
    first, *others = shown(monkeypatch, terminal=False, pace=0.5, options=options)[0].splitlines()
    # 600 ticks of 0.5 s
    assert first == "note: this run will take about 5 min. Faster: --transport memory, with the same results."
    assert not any("note" in line for line in others)
    assert "note" not in shown(monkeypatch, terminal=False, pace=0.05, options=options)[0]
