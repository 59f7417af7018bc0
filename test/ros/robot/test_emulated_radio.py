"""Where a robot node applies ``radio.emulate``, and how it says so."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from fakes import RATE, FakeNode

from swarm_consensus.cli import main
from swarm_consensus.network.frame import Frame, encode
from swarm_consensus.network.tick_batch import bundle
from swarm_consensus.robot.messages import TickInput
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.robot import robot_node
from swarm_consensus.ros.robot.inputs import FromClock
from swarm_consensus.ros.robot.robot_parameters import RobotParameters, radio_emulator
from swarm_consensus.ros.wire import frame_to_ros
from swarm_consensus.scenario.reading.find import load


def world(folder: Path, **radio: Any) -> Path:
    robots = [{"name": name, "vehicle": "turtlebot3", "position_m": [x, 0]} for name, x in (("a", 0), ("b", 1))]
    content = {"file_version": 1, "name": "lab", "bounds_m": [[-9, -9], [9, 9]], "robots": robots, "duration_s": 9}
    (folder / "lab.yaml").write_text(json.dumps(content | {"radio": {"range_m": 2, "emulate": True} | radio}))
    return folder / "lab.yaml"


def frame(sender: int, x: float) -> bytes:
    return encode(Frame(sender, RATE, RATE, (x, 0.0, 0.0), (0.0, 0.0, 0.0), b"", False))


def test_frames_that_a_simulator_has_delivered_are_not_judged_again(tmp_path: Path) -> None:
    node, inputs = FakeNode(), list[TickInput]()
    source = FromClock(node, RATE, CLOCK, inputs.append, node.clock)
    source.emulator = radio_emulator(load(world(tmp_path)), 0)
    source.emulator.note_sent(frame(0, 0.0))
    for packet in (frame(1, 1.9), frame(1, 2.1), bundle(RATE, [frame(1, 2.2)])):
        node.listeners["rx"](frame_to_ros(packet))
    node.clock.pass_s(1.0)
    node.timers[0]()
    assert inputs[0].frames == (frame(1, 1.9), frame(1, 2.2))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("pace", "seal", "emulate", "description"),
    [
        ("clock", "none", True, "range 2 m, loss 20 %"),
        ("clock", "none", False, None),
        ("clock", "simulated", True, None),
        ("lockstep", "none", True, None),
    ],
)
def test_only_a_real_node_emulates(ros, tmp_path, monkeypatch, capfd, pace, seal, emulate, description) -> None:
    nodes: list[robot_node.RobotNode] = []
    monkeypatch.setattr(robot_node, "serve", lambda node, *_, **__: nodes.append(node))
    robot_node._serve(
        RobotParameters(world(tmp_path, loss=0.2, emulate=emulate), "a", pace, seal=seal, record=False), {}
    )
    (node,) = nodes
    try:
        assert (node.emulator and node.emulator.description) == description
    finally:
        node._agent.close()
        node.destroy_node()
    assert ("radio.emulate is true" in capfd.readouterr().err) == bool(description)


def test_fleet_make_names_the_emulation_and_what_it_leaves_out(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    partitions = [{"from_s": 1, "until_s": 2, "groups": [["a"], ["b"]]}]
    path = world(tmp_path, delay_s=0.1, rate_mbit_s=1, partitions=partitions)
    assert main(["fleet", "make", str(path), "--out", str(tmp_path / "fleet")]) == 0
    said = capsys.readouterr().err
    assert "(range 2 m, delay 0.1 s); remove it outside the lab" in said
    assert "radio.partitions applies only in simulations" in said
    assert "radio.rate_mbit_s applies only in simulations" in said
