"""One law with `Control`, shared values and the mission time: in memory, over DDS, and from fleet folders."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import numpy as np
import pytest
import yaml
from dds.lab_site import lab_site
from dds.machines import DESK, ON_BOARD

import swarm_consensus as sc
from swarm_consensus.flight_record.reader import read_sessions

# Only a knows how far north to go. It tells c, which it does not reach by radio, and c tells b.
LAW = """
import numpy as np
from swarm_consensus import Control

class Law:
    def __init__(self, briefing):
        self.z = float(briefing.index == 0)

    def __call__(self, s):
        self.z -= 2.0 * s.period * np.nansum(s.weight * (self.z - s.shared.get("z", np.nan)))
        wanted = self.z * min(s.time / 4.0, 1.0)
        acceleration = [0.0, wanted - s.position[1], 0.0] - 2.0 * s.velocity
        return Control(acceleration=acceleration, share={"z": self.z}, log={"z": self.z, "time": s.time})
"""
STARTS = {"a": [-4, 0, 1], "b": [0, 0, 1], "c": [4, 0, 1]}
WORLD = {
    "file_version": 1,
    "name": "north",
    "bounds_m": [[-7, -4], [7, 4]],
    "radio": {"range_m": 6, "loss": 0.2, "emulate": True},
    "robots": [{"name": name, "vehicle": "multirotor", "position_m": at} for name, at in STARTS.items()],
    "mission": {"behaviour": "north:Law", "assist": False, "graph": {"matrix": [[0, 0, 0], [0, 0, 1], [1, 0, 0]]}},
    "duration_s": 12,
}


def save(folder: Path, **keys: object) -> None:
    (folder / "north.py").write_text(LAW)
    (folder / "north.yaml").write_text(yaml.safe_dump(WORLD | keys))


@pytest.mark.release
def test_the_law_gives_the_same_series_in_memory_and_over_dds(tmp_path: Path) -> None:
    save(tmp_path)
    series = []
    for transport in ("memory", "dds"):
        options = ["--transport", transport, "--physics", "kinematic", "--out", transport]
        subprocess.run(
            [sys.executable, "-m", "swarm_consensus.cli", "run", "north.yaml", *options], cwd=tmp_path, check=True
        )
        series.append(dict(np.load(tmp_path / transport / "series.npz")))
    assert series[0]["path"][-1, :, 1] == pytest.approx(1.0, abs=0.05)
    for name in ("path", "log/z", "log/time", "law_velocity"):
        assert np.array_equal(series[0][name], series[1][name], equal_nan=True)


@pytest.mark.release
@pytest.mark.parametrize("link", ["dds", "udp"])
def test_real_nodes_begin_the_law_together_and_record_what_it_logs(link: str, tmp_path: Path) -> None:
    desk = tmp_path / DESK
    with lab_site(tmp_path) as site:
        save(desk)
        assert site.do(DESK, f"swarm fleet make north.yaml link:={link}", "make") == 0, site.told()
        site.start_vehicles("ideal", STARTS, ON_BOARD)
        for robot in STARTS:
            site.start(DESK, f"exec sh fleet/{robot}/start", robot)
        site.until_passes("swarm preflight", "preflight")
        assert site.do(DESK, "swarm command arm", "arm") == 0, site.told()
        site.until(lambda: np.abs(site.positions()[-1, :, 1] - 1.0).max() < 0.05)
        for robot in STARTS:
            site.stop(robot)
        assert site.do(DESK, "swarm replay fleet/b/facts --allow north", "replay") == 0, site.told()
        report = "swarm report fleet/a/facts fleet/b/facts fleet/c/facts --out sortie --allow north"
        assert site.do(DESK, report, "report") == 0, site.told()

    beginnings = set()
    for robot in STARTS:
        ((session,), _) = read_sessions(desk / "fleet" / robot / "facts")
        steps = [(tick.input.tick, tick.law.log["time"].numbers[0]) for tick in session.ticks() if tick.law]
        assert steps[0][1] < 0.2  # a busy computer may miss the very tick
        beginnings |= {tick - round(20 * time) for tick, time in steps}
    assert len(beginnings) == 1
    logged = np.load(desk / "sortie/series.npz")["log/z"]
    assert np.nanmax(logged, axis=0) == pytest.approx(1.0, abs=0.05)
    assert "Logged: z" in (desk / "sortie/report.html").read_text()


@pytest.mark.slow
def test_a_node_publishes_its_neighbours_as_the_radio_has_delivered_them(tmp_path: Path) -> None:
    import rclpy
    from nav_msgs.msg import Odometry

    from swarm_consensus.ros.robot.neighbour_odometry import NeighbourOdometry

    robots = [each | {"heading_rad": np.pi / 2} for each in WORLD["robots"]]
    radio = {"range_m": 6, "loss": 0.5, "delay_s": 0.2}
    world = WORLD | {"mission": {"behaviour": "external"}, "robots": robots, "radio": radio}
    context, got = rclpy.Context(), {"b": [], "c": []}
    context.init()
    node = rclpy.create_node("robot", namespace="a", context=context)
    executor = rclpy.executors.SingleThreadedExecutor(context=context)
    executor.add_node(node)
    try:
        with sc.Simulation(world) as sim:
            output, ages = NeighbourOdometry(node, sim._loop.agents[0]), []
            for tick in range(200):
                if tick == 40:
                    assert not node.count_publishers("neighbours/b/odom")
                    for name, messages in got.items():
                        node.create_subscription(Odometry, f"neighbours/{name}/odom", messages.append, 10)
                sim.step({"b": [0.0, 0.2, 0.0]})
                before = len(got["b"])
                output.publish(tick)
                executor.spin_once(0.01)
                stamps = [each.header.stamp for each in got["b"][before:]]
                ages += [0.05 * tick - stamp.sec - 1e-9 * stamp.nanosec for stamp in stamps]
    finally:
        executor.shutdown()
        node.destroy_node()
        context.shutdown()
    assert not got["c"]  # out of range
    assert 0.3 < len(got["b"]) / 150 < 0.7
    assert min(ages) > 0.149  # a frame has the state of the next tick
    pose, twist = got["b"][-1].pose.pose, got["b"][-1].twist.twist
    assert [pose.position.x, pose.position.y] == pytest.approx(sim.state.positions[1, :2], abs=0.2)
    assert pose.orientation.z == pytest.approx(np.sin(np.pi / 4), abs=0.05)
    assert max(each.twist.twist.linear.x for each in got["b"]) == pytest.approx(0.2, abs=0.02)  # forwards is north
    assert abs(twist.linear.y) < 0.05
