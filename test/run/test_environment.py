"""The DDS environment: a separate domain, loopback whatever the user has set, and everything restored afterwards."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from swarm_consensus.errors import SwarmError
from swarm_consensus.ros import environment
from swarm_consensus.ros.environment import (
    AIR,
    LOCAL_VISITOR,
    LOOPBACK,
    PROFILE,
    SIM_NETWORK,
    UNICAST,
    VISITOR,
    client_environment,
    deadman_environment,
    frames_leave,
    local_domain,
    multicast_warning,
    on_board_variables,
    profile_variable,
    radio_variables,
    robot_environment,
    sends_once,
    simulation_variables,
)
from swarm_consensus.ros.processes import single_instance

RANGE = "ROS_AUTOMATIC_DISCOVERY_RANGE"
PROFILES = profile_variable()
PATIENCE_S = 60
UDP_ONLY = {"FASTDDS_BUILTIN_TRANSPORTS": "UDPv4"}


def test_concurrent_runs_get_different_domains_and_restore_the_environment() -> None:
    one: dict[str, str] = {"HOME": "/"}
    two: dict[str, str] = {}
    with local_domain(one) as first, local_domain(two) as second:
        assert first != second
        assert (one["ROS_DOMAIN_ID"], two["ROS_DOMAIN_ID"]) == (str(first), str(second))
        assert one[PROFILES] == str(PROFILE)
    assert (one, two) == ({"HOME": "/"}, {})


def test_domain_is_released_after_a_failure() -> None:
    def failing(environ: dict[str, str], domains: list[int]) -> None:
        with local_domain(environ) as domain:
            domains.append(domain)
            raise ZeroDivisionError

    environ: dict[str, str] = {}
    domains: list[int] = []
    for _ in range(2):
        with pytest.raises(ZeroDivisionError):
            failing(environ, domains)
    assert environ == {}
    assert domains[0] == domains[1]  # the first free one again


def test_profiles_of_both_fast_dds_generations_match() -> None:
    old, new = PROFILE.with_name("discovery_jazzy.xml").read_text(), PROFILE.with_name("discovery.xml").read_text()
    assert old.replace("nackSupressionDuration", "nack_supression_duration") == new  # misspelt in both


OPEN = {  # every way in which ROS's variables let a process reach another computer
    RANGE: "SUBNET",
    PROFILES: "/mine.xml",
    "ROS_STATIC_PEERS": "10.0.0.2",
    "ROS_DISCOVERY_SERVER": "10.0.0.2:11811",
    "ROS2_EASY_MODE": "10.0.0.2",
    "FASTDDS_ENVIRONMENT_FILE": "/mine.json",
    "ROS_LOCALHOST_ONLY": "1",  # as LOCALHOST, it adds a transport that listens on all interfaces
}


def test_a_simulation_keeps_only_the_users_domain() -> None:
    environ = OPEN | {"ROS_DOMAIN_ID": "42", "GZ_IP": "10.0.0.1"}
    with local_domain(environ) as domain:
        assert (domain, environ["GZ_IP"]) == (42, "127.0.0.1")
        left = {name: environ[name] for name in OPEN if environ[name]}
        assert left == {RANGE: "SYSTEM_DEFAULT", PROFILES: str(PROFILE)}
        assert not frames_leave(environ | on_board_variables(environ))  # of a real node that takes part
    assert environ == OPEN | {"ROS_DOMAIN_ID": "42", "GZ_IP": "10.0.0.1"}


def test_only_our_own_variable_opens_a_simulation() -> None:
    assert simulation_variables(OPEN | {SIM_NETWORK: "1"}) == {}
    assert simulation_variables({SIM_NETWORK: "0"}) == simulation_variables({})
    with pytest.raises(SwarmError, match="SWARM_SIM_NETWORK is 'no', must be 1"):
        simulation_variables({SIM_NETWORK: "no"})


def test_on_board_only_the_radio_keeps_the_users_settings() -> None:
    mine = OPEN | {"ROS_LOCALHOST_ONLY": ""}
    environ = mine | on_board_variables(mine)
    environ |= on_board_variables(environ)  # as a node within on_board.launch.py does
    left = {name: environ[name] for name in OPEN if environ[name]}
    assert left == {RANGE: "SYSTEM_DEFAULT", PROFILES: str(LOOPBACK)}
    assert radio_variables(environ) == mine | UDP_ONLY


def test_other_middleware_is_limited_to_localhost_without_our_profile() -> None:
    environ = {"RMW_IMPLEMENTATION": "rmw_cyclonedds_cpp"}
    with local_domain(environ):
        assert environ[RANGE] == "LOCALHOST"
        assert PROFILES not in environ


def test_default_middleware_is_not_assumed_to_be_fast_dds(monkeypatch: pytest.MonkeyPatch) -> None:
    """With SYSTEM_DEFAULT and no profile, Cyclone DDS would announce the simulated robots to the whole network."""
    utilities = pytest.importorskip("rclpy.utilities")
    monkeypatch.setattr(utilities, "get_rmw_implementation_identifier", lambda: "rmw_cyclonedds_cpp")
    environ: dict[str, str] = {}
    with local_domain(environ):
        assert environ[RANGE] == "LOCALHOST"
        assert PROFILES not in environ


def test_cyclone_may_use_all_ports_of_a_domain_unless_the_user_configures_it() -> None:
    for mine, used in (("", "<MaxAutoParticipantIndex>119<"), ("/mine.xml", "/mine.xml")):
        environ = {"RMW_IMPLEMENTATION": "rmw_cyclonedds_cpp", "CYCLONEDDS_URI": mine}
        with client_environment(environ):
            assert used in environ["CYCLONEDDS_URI"]


@pytest.mark.parametrize("variables", [simulation_variables, on_board_variables])
def test_cyclone_is_bound_to_loopback_whatever_the_user_configures(variables: Any) -> None:
    found = variables({"RMW_IMPLEMENTATION": "rmw_cyclonedds_cpp", "CYCLONEDDS_URI": "/mine.xml"})
    assert '<NetworkInterface address="127.0.0.1"/>' in found["CYCLONEDDS_URI"]
    assert "mine" not in found["CYCLONEDDS_URI"]


@pytest.mark.parametrize(
    ("environ", "cause"),
    [
        ({"RMW_IMPLEMENTATION": "rmw_cyclonedds_cpp"}, "AllowMulticast"),
        ({"RMW_IMPLEMENTATION": "rmw_zenoh_cpp"}, "routers"),
        ({"RMW_IMPLEMENTATION": "rmw_connextdds"}, "rmw_connextdds"),
        ({"RMW_IMPLEMENTATION": "rmw_fastrtps_cpp", PROFILES: "/mine.xml"}, "air.xml"),
        ({"RMW_IMPLEMENTATION": "rmw_fastrtps_cpp", "ROS_STATIC_PEERS": "10.0.0.2"}, "ROS_STATIC_PEERS"),
    ],
)
def test_robot_is_told_why_its_frames_are_not_multicast(environ: dict[str, str], cause: str) -> None:
    with robot_environment(environ):
        assert cause in multicast_warning(environ)


@pytest.mark.parametrize(
    ("variables", "way_out"), [(simulation_variables, "SWARM_SIM_NETWORK=1"), (on_board_variables, "on_board:=false")]
)
def test_a_middleware_that_cannot_be_confined_is_refused(variables: Any, way_out: str) -> None:
    with pytest.raises(SwarmError, match=f"rmw_zenoh_cpp, which cannot be kept on this computer.*{way_out}"):
        variables({"RMW_IMPLEMENTATION": "rmw_zenoh_cpp"})


def test_empty_variable_counts_as_unset_and_is_restored() -> None:
    empty = {"ROS_DOMAIN_ID": "", PROFILES: "", "RMW_IMPLEMENTATION": ""}
    environ = dict(empty)
    with local_domain(environ) as domain:
        assert environ["ROS_DOMAIN_ID"] == str(domain)
        assert environ[PROFILES] == str(PROFILE)
    assert environ == empty


def test_client_uses_the_users_domain_and_our_profile_unless_one_is_set() -> None:
    environ = {"ROS_DOMAIN_ID": "42"}
    with client_environment(environ):
        assert environ == {"ROS_DOMAIN_ID": "42", PROFILES: str(VISITOR)}
    assert environ == {"ROS_DOMAIN_ID": "42"}
    for mine in ({PROFILES: "/mine.xml"}, {"RMW_IMPLEMENTATION": "rmw_zenoh_cpp"}):
        environ = dict(mine)
        with client_environment(environ):
            assert environ == mine


@pytest.mark.parametrize(("library", "once"), [("3.2.2", False), ("3.2.3", True), ("3.10.0", True), (None, False)])
def test_fast_dds_with_duplicate_multicast_is_detected(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, library: str | None, once: bool
) -> None:
    (tmp_path / "lib").mkdir()
    (tmp_path / "lib" / "libfastdds.so.3.2").touch()
    if library is not None:
        (tmp_path / "lib" / f"libfastdds.so.{library}").touch()
    monkeypatch.setattr(environment, "_is_new", lambda: True)
    monkeypatch.setattr("sys.prefix", str(tmp_path / "none"))
    assert sends_once({"AMENT_PREFIX_PATH": str(tmp_path)}) == once


@pytest.mark.skipif(not sends_once(), reason="this Fast DDS sends copies by multicast, too")
def test_a_robot_sends_one_datagram_for_all_unless_the_user_has_a_profile() -> None:
    environ: dict[str, str] = {}
    with robot_environment(environ):
        assert environ == {PROFILES: str(AIR)} | UDP_ONLY
        assert multicast_warning(environ) == ""
    assert environ == {}
    peers = {"ROS_STATIC_PEERS": "10.0.0.2"}  # as on a network without multicast
    for mine in ({PROFILES: "/mine.xml"}, {"RMW_IMPLEMENTATION": "rmw_cyclonedds_cpp"}, peers):
        environ = dict(mine)
        with robot_environment(environ):
            assert environ == mine | UDP_ONLY | ({PROFILES: str(UNICAST)} if mine is peers else {})


@pytest.mark.parametrize("mine", [{RANGE: "SUBNET"}, {PROFILES: "/mine.xml"}, {"ROS_STATIC_PEERS": "10.0.0.2"}])
def test_the_deadman_is_not_confined_to_loopback_if_its_base_may_be_elsewhere(mine) -> None:
    environ = {RANGE: "LOCALHOST"} | mine
    with deadman_environment(environ):
        assert environ == {RANGE: "LOCALHOST"} | mine | UDP_ONLY


@pytest.mark.parametrize(
    ("told", "profile"),
    [
        ({RANGE: "LOCALHOST"}, LOCAL_VISITOR),
        ({"ROS_LOCALHOST_ONLY": "1"}, LOCAL_VISITOR),
        ({RANGE: "SUBNET"}, VISITOR),
        ({RANGE: "OFF"}, None),
    ],
)
def test_client_respects_localhost_only(told: dict[str, str], profile: Path | None) -> None:
    environ = dict(told)
    with client_environment(environ):
        assert environ == told | ({} if profile is None else {PROFILES: str(profile)})


@pytest.mark.parametrize("joins", [local_domain, client_environment])
@pytest.mark.parametrize("wrong", ["abc", "-1", "1.5", "232", "²"])
def test_invalid_domain_is_refused(wrong: str, joins: Callable[..., Any]) -> None:
    with pytest.raises(SwarmError) as error, joins({"ROS_DOMAIN_ID": wrong}):
        pass
    assert str(error.value) == f"ROS_DOMAIN_ID is '{wrong}', must be a whole number from 0 to 231"


CHILD = """
import os, sys
from swarm_consensus.ros.environment import profile_variable
from swarm_consensus.ros.processes import die_with_parent
die_with_parent()
print(os.getpid(), flush=True)
sys.stdin.read()
"""
PARENT_ = f"""
import os, subprocess, sys
child = subprocess.Popen([sys.executable, "-c", {CHILD!r}], stdin=subprocess.PIPE,
                         env=os.environ | {{"SWARM_CONSENSUS_PARENT": sys.argv[1] or str(os.getpid())}})
child.wait()
print("ended", child.returncode, flush=True)
"""


@pytest.mark.skipif(sys.platform != "linux", reason="asks the Linux kernel")
def test_a_child_dies_with_a_parent_that_is_killed() -> None:
    # The pipe's other ends are the parent's and the child's standard output: it ends when both are gone. The child's
    # own standard input stays open in a third process, so that nothing but the kernel ends it.
    reading, writing = os.pipe()
    hold = PARENT_.replace("stdin=subprocess.PIPE", f"stdin={reading}, pass_fds=[{reading}]")
    parent = subprocess.Popen([sys.executable, "-c", hold, ""], stdout=subprocess.PIPE, text=True, pass_fds=[reading])
    try:
        assert parent.stdout is not None
        assert int(parent.stdout.readline()) > 0  # the child has called prctl
        parent.send_signal(signal.SIGKILL)
        rest, _ = parent.communicate(timeout=PATIENCE_S)
        assert rest == ""
    finally:
        os.close(writing)
        os.close(reading)


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="asks the Linux kernel")
def test_child_exits_at_once_if_its_parent_is_already_gone() -> None:
    command = [sys.executable, "-c", PARENT_, "1"]  # its parent is not the process named in its environment
    result = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert result.stdout == "ended -9\n"


def test_a_robot_runs_once_in_a_domain() -> None:
    here, elsewhere = {"ROS_DOMAIN_ID": "231"}, {"ROS_DOMAIN_ID": "232"}
    with single_instance("a", here), single_instance("b", here), single_instance("a", elsewhere):
        again = single_instance("a", here)
        with pytest.raises(SwarmError, match="a is already running on this machine in ROS domain 231"):
            again.__enter__()
    with single_instance("a", here):
        pass
