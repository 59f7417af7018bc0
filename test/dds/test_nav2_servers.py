"""The stand-in for Nav2 answers as the real servers do."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from nav2 import import_nav2, needs_servers

pytest.importorskip("rclpy")

import nav2_requests
from nav2_stand_in import nav2_msgs

# What Nav2 1.3.13 did with test/dds/nav2_robot/parameters.yaml: durations, distances and the highest speeds.
OBSERVED = {
    "parameters": {"m/s": 0.15},
    "no goal checker": {"outcome": 100},
    "path": {"outcome": "succeeded", "m/s": 0.5, "m": 1.28},
    "held": {"outcome": 105, "s": 4.0},
    "limit 0.2": {"m/s": 0.2},
    "limit 0.6": {"m/s": 0.6},
    "limit 0.0": {"m/s": 0.5},
    "cancelled": {"m/s": 0.0},
    "unknown dock": {"outcome": 901},
    "held dock": {"outcome": 905, "s": 30.0, "m/s": 0.15},
    "dock": {"outcome": "succeeded", "s": 4.5, "m/s": 0.15, "m": -0.03},
    "undock": {"outcome": "succeeded", "s": 4.5, "m/s": 0.15, "m": -0.7},
    "inactive": {"outcome": 1, "trouble": "is inactive: activate it"},
}
TOLERANCES = {"s": 0.7, "m": 0.06, "m/s": 0.01}  # the real servers have latencies of a few periods


def assert_as_observed(report):
    for request, observed in OBSERVED.items():
        for key, value in observed.items():
            expected = pytest.approx(value, abs=TOLERANCES[key]) if key in TOLERANCES else value
            assert report[request][key] == expected, f"{request}: {report[request]}"


def test_the_stand_in_does_what_the_real_servers_did(monkeypatch):
    for name, module in nav2_msgs().items():
        monkeypatch.setitem(sys.modules, name, module)
    assert_as_observed(nav2_requests.stand_in_report())


@pytest.mark.release
@needs_servers
def test_the_real_servers_still_do_that(tmp_path, monkeypatch):
    import_nav2("nav2_msgs.action", monkeypatch)
    if subprocess.run(["unshare", "-n", "true"], check=False).returncode:
        pytest.skip("no network namespaces")
    monkeypatch.setenv("PYTHONPATH", str(Path(__file__).parents[1]), prepend=os.pathsep)
    alone = ["unshare", "-nm", "sh", "-c", 'ip link set lo up && mount -t tmpfs none /dev/shm && exec "$@"', "sh"]
    variables = os.environ | {"ROS_AUTOMATIC_DISCOVERY_RANGE": "LOCALHOST", "ROS_LOG_DIR": str(tmp_path)}
    words = [*alone, sys.executable, nav2_requests.__file__, tmp_path]
    report = json.loads(subprocess.check_output(words, env=variables, timeout=300))
    print(report)
    assert_as_observed(report)
