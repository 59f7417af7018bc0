"""A late tick is charged as a missed one."""

from __future__ import annotations

from itertools import accumulate, chain, repeat
from types import SimpleNamespace

import numpy as np
import pytest

from swarm_consensus import InputError, Options, PreferredVelocity, run_world
from swarm_consensus.cli import main
from swarm_consensus.motion.behaviour import MAKERS
from swarm_consensus.robot.messages import STOP, TickInput, TickOutput
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.overruns import Overruns

pytestmark = pytest.mark.usefixtures("unrendered_plots")


def clock(durations):
    """Return a clock by which the ticks take these times, and later ones none."""
    return accumulate(chain.from_iterable((0.0, each) for each in chain(durations, repeat(0.0)))).__next__


class Echo:
    """An agent at 20 Hz whose command and frame name the tick that computed them."""

    def __init__(self, timeout):
        self.config = SimpleNamespace(index=0, names=("a",), rate=20, vehicle=SimpleNamespace(silence=timeout))
        self.received = {}

    def tick(self, given):
        self.received[given.tick] = given.frames
        return TickOutput(given.tick, bytes([given.tick]), None)

    def gated(self, command, now):
        return command if command == now else STOP


def outputs(overruns, agent, ticks):
    return [overruns.tick(agent, TickInput(tick, None, (bytes([tick]),))) for tick in ticks]


def driver(overruns):
    def drive(_options, engine, _folder):
        run_in_memory(engine, overruns=overruns)
        return ()

    return drive


def test_a_late_output_is_delayed_and_the_frames_of_missed_ticks_are_queued():
    agent, overruns = Echo(timeout=0.1), Overruns(1.0, clock([0.9, 3.5]))
    sent = outputs(overruns, agent, range(6))
    assert [each.command for each in sent] == [0, 0, 0, STOP, STOP, 5]  # the timeout is two periods
    assert [each.frame for each in sent] == [b"\0", b"", b"", b"", b"\1", b"\5"]
    assert agent.received == {0: (b"\0",), 1: (b"\1",), 5: (b"\2", b"\3", b"\4", b"\5")}
    assert overruns.note().startswith("3 ticks were missed (most: a 3)")


@pytest.mark.parametrize(("took", "commands"), [(0.99, [0, 1, 2]), (1.0, [STOP, STOP, 2])])
def test_a_command_that_misses_its_period_becomes_zero(took, commands):
    sent = outputs(Overruns(1.0, clock([took])), Echo(timeout=0.5), range(3))
    assert [each.command for each in sent] == commands


@pytest.mark.slow
@pytest.mark.parametrize("durations", [[4.1] * 8, [0.0, 9.1] * 4], ids=["consecutive", "alternating"])
def test_a_drone_with_late_ticks_stops_before_a_wall(tmp_path, monkeypatch, durations):
    def fly_east(situation):
        return PreferredVelocity(np.array([situation.speed, 0.0, 0.0]), arrived=False)

    monkeypatch.setitem(MAKERS, "east", lambda _briefing: fly_east)
    world = {
        "file_version": 1,
        "name": "wall",
        "bounds_m": [[-3, -4], [12, 4]],
        "altitude_m": [0.5, 3],
        "obstacles": [{"polygon_m": [[8, -4], [9, -4], [9, 4], [8, 4]], "height_m": 4}],
        "robots": [{"name": "a", "vehicle": "copter_450", "position_m": [0, 0, 1.5]}],
        "radio": {"range_m": 30},
        "mission": {"behaviour": "east"},
        "duration_s": 8,
    }
    reached = [0.0]

    class NearTheWall(Overruns):
        def tick(self, agent, given):
            reached.append(max(reached[-1], given.odometry.position[0]))
            return super().tick(agent, given) if reached[-1] > 3.5 else agent.tick(given)

    overruns = NearTheWall(1.0, clock(durations))
    run = run_world(Options(world, physics="kinematic", out=tmp_path), drive=driver(overruns))
    assert overruns.missed.total() >= 32
    assert 6.5 < reached[-1] < 8.0 - 0.36  # the wall, less the drone's radius
    assert run.verdict.metrics["contacts"] == 0


def test_a_restart_discards_the_late_output():
    overruns = Overruns(1.0, clock([9.0]))
    outputs(overruns, Echo(0.1), [0])
    assert [each.command for each in outputs(overruns, Echo(0.1), [1, 2])] == [1, 2]


def run_swap(folder, durations):
    overruns = Overruns(1.0, clock(durations))
    return run_world(Options("swap", duration=8.0, out=folder), drive=driver(overruns)), overruns


@pytest.mark.slow
@pytest.mark.release
def test_robots_that_miss_ticks_stay_apart_and_those_that_miss_none_run_as_without_a_budget(tmp_path):
    free = run_world(Options("swap", duration=8.0, out=tmp_path / "free")).verdict.metrics
    punctual, _ = run_swap(tmp_path / "punctual", [])
    late, overruns = run_swap(tmp_path / "late", ([0.0] * 36 + [4.5]) * 20)
    assert punctual.verdict.metrics["trajectory_sha256"] == free["trajectory_sha256"]
    assert late.verdict.metrics["trajectory_sha256"] != free["trajectory_sha256"]
    assert overruns.missed.total() > 40
    assert late.verdict.metrics["contacts"] == 0


@pytest.mark.slow
def test_swarm_run_reports_the_missed_ticks(tmp_path, capsys):
    main(["run", "swap", "--physics", "kinematic", "--duration", "1", "--tick-budget", "100", "--out", str(tmp_path)])
    assert "note: 0 ticks were missed with a budget of 100000 ms" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("given", "problem"),
    [
        ({"tick_budget": 0}, "--tick-budget is 0 s, must be at least 0.0001"),
        ({"tick_budget": float("nan")}, "--tick-budget is nan s"),
        ({"tick_budget": "5 ms"}, "must be a number of seconds"),
        ({"tick_budget": 0.01, "transport": "dds"}, "needs --transport memory"),
    ],
)
def test_an_invalid_budget_is_refused(given, problem):
    with pytest.raises(InputError, match=problem):
        Options("swap", **given)
