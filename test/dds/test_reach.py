"""What another computer can reach of a real robot and of a simulation, in network namespaces."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
from dds.lab import LabError
from experiments.links import DESK, PATIENCE_S, SCRIPTS, WiredFleet, wired

from swarm_consensus.ros.environment import VISITOR, on_board_variables, profile_variable

Wire = Callable[..., WiredFleet]
ROBOT = "10.77.0.1"
EXPOSED = "any computer on the network can command the vehicle through /r0/base"
# It waits for the base, whose driver has ROS's default settings, and gives the robot's node as long again and 2 s.
STRANGER = """
import json, os, time, rclpy
from std_srvs.srv import Trigger
rclpy.init()
node, began = rclpy.create_node("laptop"), time.monotonic()
while not node.count_publishers("/r0/odom") or "base" not in node.get_node_names():
    time.sleep(0.05)
resume = node.create_client(Trigger, "/r0/resume")
answer = None
if resume.wait_for_service(2.0 + time.monotonic() - began):
    while answer is None:
        future = resume.call_async(Trigger.Request())
        rclpy.spin_until_future_complete(node, future, timeout_sec=2.0)
        answer = future.result()
names = [name for name in node.get_node_names() if name not in ("laptop", "base") and not name.startswith("_")]
print(json.dumps({"nodes": sorted(names), "resume": answer and answer.message}), flush=True)
os._exit(0)
"""


@pytest.fixture
def wire(tmp_path: Path) -> Iterator[Wire]:
    with ExitStack() as stack:

        def make(*arguments: str, **keys: object) -> WiredFleet:
            try:
                return stack.enter_context(wired(tmp_path, 1, arguments, 10, **keys))
            except LabError as error:
                pytest.skip(f"network namespaces are not allowed here: {error}")

        yield make


def start_base(fleet: WiredFleet, **variables: str) -> None:
    """Start the base's driver, by default with the settings of a ROS distribution."""
    words = [str(SCRIPTS / "base.py"), "r0", "0", "0", str(fleet.folder / "r0.track")]
    fleet.launch("r0", "r0_base", words, **variables)


def restart_base(fleet: WiredFleet, **variables: str) -> None:
    fleet.processes["r0_base"].terminate()
    fleet.processes["r0_base"].wait()
    start_base(fleet, **variables)


def travelled(fleet: WiredFleet) -> float:
    return float((fleet.folder / "r0.track").read_text().splitlines()[-2].split()[1])


def seen_by_a_stranger(fleet: WiredFleet) -> dict[str, object]:
    assert fleet.launch(DESK, "stranger", ["-c", STRANGER], ROS_STATIC_PEERS=ROBOT).wait(PATIENCE_S) == 0
    return json.loads((fleet.folder / "stranger.log").read_text().splitlines()[-1])


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("link", ["dds", "udp"])
def test_a_static_peer_reaches_no_node_of_a_robot_which_drives_only_a_base_on_board(wire: Wire, link: str) -> None:
    fleet = wire(f"link:={link}")
    start_base(fleet)
    fleet.launch("r0", "deadman", ["-m", "swarm_consensus.ros.drivers.deadman", "--ros-args", "-r", "__ns:=/r0"])
    fleet.start_node("r0", fleet.arguments)
    fleet.says("r0", EXPOSED)
    assert seen_by_a_stranger(fleet) == {"nodes": [], "resume": None}
    assert travelled(fleet) == 0.0
    restart_base(fleet, **on_board_variables({}))
    fleet.until(lambda: travelled(fleet) > 0.1)


@pytest.mark.release
def test_a_moving_robot_stops_if_its_driver_restarts_with_the_discovery_range_localhost(wire: Wire) -> None:
    fleet = wire()
    fleet.start("r0")
    fleet.moves()
    restart_base(fleet, ROS_AUTOMATIC_DISCOVERY_RANGE="LOCALHOST")
    fleet.says("r0", EXPOSED)
    assert fleet.swarm("preflight", fleet.world) == 1
    assert "on_board.launch.py" in (fleet.folder / "desk.log").read_text()


@pytest.mark.release
def test_with_a_shared_graph_a_stranger_cannot_resume_a_robot(wire: Wire) -> None:
    fleet = wire("on_board:=false", armed=False)
    start_base(fleet)
    fleet.start_node("r0", fleet.arguments)
    fleet.says("r0", "not armed")
    assert "needs a signed operator order" in seen_by_a_stranger(fleet)["resume"]


@pytest.mark.release
@pytest.mark.parametrize("first", ["base", "node"])
def test_the_node_finds_its_base_if_only_one_of_them_started_before_the_network(wire: Wire, first: str) -> None:
    fleet = wire()
    starts = {"base": lambda: start_base(fleet, **on_board_variables({})), "node": lambda: fleet.start_node("r0", ())}
    fleet.lab.address("r0", None)
    starts.pop(first)()
    fleet.until(lambda: (fleet.folder / "r0.track").exists() or fleet.watched("r0", "status"))
    fleet.lab.address("r0", f"{ROBOT}/24")
    starts.popitem()[1]()
    fleet.moves()
    fleet.until(lambda: travelled(fleet) > 0.1)


@pytest.mark.release
@pytest.mark.parametrize("link", ["dds", "udp"])
def test_the_desk_reads_the_log_and_the_journal_of_a_robot_on_board(wire: Wire, link: str) -> None:
    fleet = wire(f"link:={link}", armed=False)
    fleet.start("r0")
    fleet.says("r0", "not armed")
    for order in ("halt", "resume") * 4:  # more than one page of the radio
        assert fleet.swarm("command", order, "--scenario", fleet.world, "--wait", "60") == 0
    for command in ("log", "journal"):
        assert fleet.swarm(command, "r0", "--live", fleet.world, "--wait", "60") == 0
    assert "all signatures valid" in (fleet.folder / "desk.log").read_text()


@pytest.mark.release
def test_a_simulation_does_not_reach_a_base_whatever_the_environment_says(wire: Wire) -> None:
    fleet = wire()
    start_base(fleet)
    site, out = str(fleet.folder / "site.yaml"), str(fleet.folder / "run")
    run = ("run", site, "--pace", "realtime", "--physics", "kinematic", "--duration", "5", "--out", out)
    opening = {"ROS_STATIC_PEERS": ROBOT, profile_variable(): str(VISITOR)}
    began = time.time()
    assert fleet.swarm(*run, **opening) in (0, 1)
    assert travelled(fleet) == 0.0
    assert all(each.size < 128 for each in fleet.captured if each.machine == DESK and each.at > began)  # only IPv6
    assert fleet.swarm(*run[:-1], f"{out}_open", SWARM_SIM_NETWORK="1") == 2
    assert travelled(fleet) == 0.0
