"""Three real nodes with the real servers of Nav2, started as the tutorial says."""

from __future__ import annotations

import time

import pytest
from dds.lab import LabError
from experiments.links import DESK
from experiments.nav2_fleet import LOCAL, ROBOT, nav2_fleet
from experiments.nav2_site import SLOW, STARTS
from nav2 import import_nav2, needs_servers

ORDERS = 20

pytestmark = [pytest.mark.release, needs_servers]


def test_three_robots_deliver_through_one_door_and_a_restart_of_nav2(tmp_path, monkeypatch):
    import_nav2("nav2_msgs.action", monkeypatch)
    try:
        with nav2_fleet(tmp_path, ORDERS) as fleet:
            wired = fleet.wired
            for name in STARTS:
                wired.says(name, f"no server offers /{name}/follow_path")
            assert wired.swarm("preflight", wired.world, COLUMNS="300") == 1
            assert fleet.logged(DESK, "r2: no server offers /r2/follow_path") > 0
            for name in STARTS:
                assert abs(fleet.track(name)[:, 3]).max() < 0.1  # it only holds its setpoint
                fleet.start_nav2(name)
            fleet.await_deliveries(ORDERS // 4)

            wired.until(lambda: fleet.track("r1")[-1, 3] > 0.45)
            fleet.kill_nav2("r1")
            wired.says("r1", "stopped: Nav2's controller_server does not answer")
            stopped = time.time()
            wired.until(lambda: fleet.track("r1")[-1, 0] > stopped + 5.0)
            track = fleet.track("r1")
            assert abs(track[track[:, 0] > stopped + 1.0, 3]).max() < 0.05
            dockings = fleet.logged("nav2_r1", "Docking was successful")
            too_fast = (ROBOT / "parameters.yaml").read_text().replace("linear_vel: 0.5", "linear_vel: 0.9")
            (tmp_path / "too_fast.yaml").write_text(too_fast)
            fleet.start_nav2("r1", f"params_file:={tmp_path}/too_fast.yaml")
            wired.says("r1", "moving")
            wired.swarm("preflight", wired.world, COLUMNS="300")
            assert fleet.logged(DESK, "r1: Nav2's controller_server: FollowPath.desired_linear_vel is 0.9") == 1

            fleet.await_deliveries(ORDERS)
            truth = fleet.ground_truth()
            assert fleet.logged("nav2_r1", "Docking was successful") > dockings
            assert fleet.logged("nav2_", "Docking was successful") >= 1.5 * ORDERS  # a robot may stay for its next stop
            assert fleet.logged("nav2_", "Robot has undocked") >= ORDERS
            assert fleet.logged("r", "Traceback") == 0
            assert fleet.delivered == ORDERS
            assert min(truth.robot_gap, truth.wall_gap) > 0.0
            assert truth.in_door == 1
            assert 0.5 * SLOW < truth.zone_speed <= SLOW
    except LabError as error:
        pytest.skip(f"no network namespaces: {error}")


def test_the_node_behind_nav2_passes_its_commands_and_stops_before_a_robot_that_nav2_does_not_see(
    tmp_path, monkeypatch
):
    import_nav2("nav2_simple_commander.robot_navigator", monkeypatch)

    def follow(*ends):
        words = [str(ROBOT / "follow.py"), "r1", *map(str, ends)]
        fleet.wired.launch("r1", "user", words, **LOCAL).wait(90.0)
        return (tmp_path / "user.log").read_text().splitlines()[-1]

    try:
        with nav2_fleet(tmp_path, 0, "own", mission={"behaviour": "external"}, zones=[], places=[]) as fleet:
            fleet.start_nav2("r1")
            fleet.wired.says("r1", "waiting for input")
            assert follow(2.5, 1.0, 2.5, 2.5) == "TaskResult.SUCCEEDED 0"
            assert follow(2.5, 2.3, 2.5, STARTS["r2"][1]) == "TaskResult.FAILED 105"
            assert 0.0 < fleet.ground_truth().robot_gap < 0.8
            assert fleet.logged("r1", "bypasses the safety filter") == 0
    except LabError as error:
        pytest.skip(f"no network namespaces: {error}")
