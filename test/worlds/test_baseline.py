"""Without the shield, nothing changes a command, and the verdict says so."""

import numpy as np
import pytest
from engines import BULLET
from law_worlds import circle, run, world

import swarm_consensus as sc
from swarm_consensus.cli import main
from swarm_consensus.run.sweep import sweep

STARTS = circle(4, 1.5) * np.exp(1j * np.array([0, 0.05, -0.04, 0.08]))


def straight_across(s):
    way = -STARTS[s.index] / abs(STARTS[s.index])
    return sc.Control(velocity=0.9 * s.speed * np.array([way.real, way.imag, 0.0][: len(s.position)]))


@pytest.mark.slow
@pytest.mark.parametrize("vehicle", ["multirotor", "crazyflie", "rover", "jackal"])
def test_robots_cross_through_each_other_through_a_wall_and_out_of_range(vehicle):
    values = world(STARTS, vehicle, range_m=3.5, duration=9)
    values["obstacles"] = [{"polygon_m": [[2.5, -1], [2.7, -1], [2.7, 1], [2.5, 1]]}]
    verdict, series = run(values, policy=straight_across, shield=False)
    driven = np.isfinite(series["law_velocity"][..., 0])
    assert driven[20:].all()
    assert (series["law_filtered"][driven] == series["law_velocity"][driven]).all()
    assert verdict.metrics["law_changed_share"] == {}
    assert verdict.metrics["contacts"] >= 2
    assert verdict.metrics["shield"] is False
    assert any("the safety filter was off" in note for note in verdict.notes)
    assert series["path"][-1, 2, 0] > 2.7  # beyond the wall
    assert series["parts"][-1] > 1


@pytest.mark.slow
@pytest.mark.parametrize("physics", [BULLET])
def test_a_law_still_knows_where_a_body_is_that_a_wall_has_stopped(physics):
    values, seen = world([0], "turtlebot", duration=7), []
    values["obstacles"] = [{"polygon_m": [[1, -2], [1.5, -2], [1.5, 2], [1, 2]]}]
    verdict, series = run(values, policy=lambda s: seen.append(s.position) or [0.3, 0], shield=False, physics=physics)
    assert verdict.metrics["contacts"] >= 1
    assert series["command"][-1, 0, 0] >= 0.29  # it goes on pushing
    assert np.linalg.norm(seen[-1] - series["path"][-1, 0, :2]) < 0.3


@pytest.mark.slow
def test_a_sweep_and_the_command_run_the_same_baseline(tmp_path, capsys):
    (swept,) = sweep("swap", [0], jobs=1, shield=False)
    arguments = ["run", "swap", "--no-shield", "--physics", "kinematic", "--out", str(tmp_path / "run")]
    assert main(arguments) == 1
    assert "the safety filter was off" in capsys.readouterr().out
    stored = sc.load_run(tmp_path / "run").verdict
    assert swept.metrics["shield"] is stored.metrics["shield"] is False
    assert swept.metrics["contacts"] == stored.metrics["contacts"] > 0
    assert "the safety filter was off" in (tmp_path / "run/report.html").read_text()


def test_no_node_runs_without_the_shield():
    with pytest.raises(sc.InputError, match="--no-shield needs --transport memory"):
        sc.Options("swap", transport="dds", shield=False)
