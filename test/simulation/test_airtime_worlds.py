"""Worlds with ``radio.rate_mbit_s`` and ``radio.wall_loss_db``: the verdict and ``swarm check``."""

from __future__ import annotations

import pytest
import yaml

from swarm_consensus import Simulation
from swarm_consensus.cli.program import main

WALL = {"polygon_m": [[1, -9], [1.2, -9], [1.2, 9], [1, 9]]}


def world(count: int = 3, spacing: float = 3.0, **radio) -> dict:
    return {
        "file_version": 1,
        "name": "row",
        "bounds_m": [[-10, -10], [40, 10]],
        "radio": {"range_m": 10} | radio,
        "robots": [{"name": f"r{i}", "vehicle": "rover", "position_m": [spacing * i, 0]} for i in range(count)],
        "mission": {"behaviour": "external"},
        "duration_s": 2,
    }


def check(content: dict, tmp_path, capsys) -> tuple[int, str, str]:
    path = tmp_path / "row.yaml"
    path.write_text(yaml.safe_dump(content))
    return main(["check", str(path)]), *capsys.readouterr()


@pytest.mark.slow
def test_free_airtime_is_neither_reported_nor_predicted(tmp_path, capsys):
    assert "airtime_share" not in Simulation(world()).run().metrics
    assert "airtime" not in "".join(check(world(), tmp_path, capsys)[1:]).replace(str(tmp_path), "")


@pytest.mark.slow
def test_check_predicts_the_share_that_the_verdict_reports(tmp_path, capsys):
    content = world(rate_mbit_s=1) | {"duration_s": 5}
    verdict = Simulation(content).run()
    status, out, err = check(content, tmp_path, capsys)
    predicted = int(out.split(": airtime: ")[1].split("%")[0]) / 100
    assert predicted == pytest.approx(verdict.metrics["airtime_share"], rel=0.1)
    assert verdict.metrics["airtime_share"] <= verdict.metrics["airtime_peak_share"] < 0.5
    assert (status, err) == (0, "")
    assert not any("airtime" in note for note in verdict.notes)


@pytest.mark.slow
def test_headers_cost_airtime():
    dds, bare = (Simulation(world(rate_mbit_s=1, header_bytes=size)).run().metrics for size in (128, 28))
    assert dds["airtime_share"] - bare["airtime_share"] == pytest.approx(3 * 20 * 800e-6, rel=0.1)


@pytest.mark.slow
def test_crowded_channel_gets_a_warning_and_a_note(tmp_path, capsys):
    content = world(rate_mbit_s=0.2)
    status, _, err = check(content, tmp_path, capsys)
    assert status == 0
    assert "radio.rate_mbit_s is 0.2, so frames need" in err
    assert "at the start" in err
    assert any("of the airtime at r" in note for note in Simulation(content).run().notes)


@pytest.mark.slow
def test_robots_that_will_gather_get_the_warning_in_advance(tmp_path, capsys):
    content = world(6, 7.5, rate_mbit_s=0.5, header_bytes=500) | {"control": {"rate_hz": 10, "margin_m": 0.2}}
    assert check(content, tmp_path, capsys)[2] == ""
    assert (
        "once the robots have gathered"
        in check(content | {"mission": {"behaviour": "rendezvous"}}, tmp_path, capsys)[2]
    )


def test_world_without_start_positions_is_valid_without_a_prediction(tmp_path, capsys):
    content = world(rate_mbit_s=6) | {"control": {"starts": "anywhere"}}
    content["robots"] = [{"name": name, "vehicle": "rover"} for name in "abc"]
    status, out, _ = check(content, tmp_path, capsys)
    assert status == 0
    assert "airtime: not predicted, because" in out


@pytest.mark.parametrize(("key", "value"), [("rate_mbit_s", 0), ("wall_loss_db", -3), ("header_bytes", 9000)])
def test_values_out_of_bounds_are_refused(key, value, tmp_path, capsys):
    status, _, err = check(world(**{key: value}), tmp_path, capsys)
    assert status == 2
    assert f"radio.{key} is {value}, must be" in err


@pytest.mark.parametrize(("loss", "passes"), [(15, True), (16, False)])  # 10 m * 10^(-loss / 30) is 3.16 and 2.93 m
@pytest.mark.slow
def test_frames_and_the_radio_graph_pass_a_wall_within_the_reduced_range(loss, passes):
    simulation = Simulation(world(wall_loss_db=loss) | {"obstacles": [WALL], "control": {"redundancy": 0}})
    metrics = simulation.run().metrics
    assert simulation.scenario.radio.walls == "block"
    assert metrics["connected_share"] == metrics["heard_parts_max"] % 2 == passes
    assert metrics["frames"]["walls"] == 40 * (2 if passes else 4)
