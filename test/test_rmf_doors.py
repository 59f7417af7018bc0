"""The example that bridges door requests to Open-RMF: its rules, and a real robot node with the real messages.

The latter needs rmf_door_msgs, from a sourced distribution or the install prefix ``SWARM_NAV2``.
"""

from __future__ import annotations

import runpy
import subprocess
import sys
from pathlib import Path

import pytest
from experiments.flight_recorder import world, yard
from nav2 import import_nav2

BRIDGE = Path(__file__).parents[1] / "examples" / "rmf_doors.py"
CLOSED, MOVING, OPEN, OFFLINE, UNKNOWN = range(5)


class AskedDoor:
    def __init__(self) -> None:
        example = runpy.run_path(str(BRIDGE))
        self._door = example["BridgedDoor"]()
        self._request = example["RobotRequest"]
        self.now = 0

    def ask(self, action: str, token: int, modes: list[int | None]) -> str:
        """Repeat a request after each second's state, if any. Return + per answer, ! per error, and x if ignored."""
        request, results = self._request("key", "gate", action, token), ""
        for mode in modes:
            self.now += 1
            if mode is not None:
                self._door.report(mode, self.now)
            if not self._door.accept(request, self.now):
                results += "x"
            else:
                answer = self._door.answer(request, self.now)
                results += "." if answer is None else "!" if "error" in answer else "+"
        return results


def test_open_is_answered_only_while_a_fresh_state_shows_it() -> None:
    door = AskedDoor()
    assert door.ask("open", 1, [None, CLOSED, MOVING, MOVING, OPEN, None, None, None]) == "....+++."
    assert door.ask("open", 1, [OPEN, MOVING, UNKNOWN, OFFLINE]) == "+..!"


def test_a_door_that_is_found_open_may_be_about_to_close() -> None:
    assert AskedDoor().ask("open", 1, [OPEN] * 4) == "...+"


def test_close_is_answered_once_the_door_has_left_the_open_state() -> None:
    assert AskedDoor().ask("close", 1, [OPEN, UNKNOWN, MOVING, CLOSED]) == "..++"


@pytest.mark.parametrize("at_close", [OPEN, MOVING])
def test_open_is_not_answered_while_a_close_may_still_take_effect(at_close: int) -> None:
    slow, held = AskedDoor(), AskedDoor()
    for door in (slow, held):
        door.ask("open", 1, [CLOSED, MOVING])
        door.ask("close", 2, [at_close])
    assert slow.ask("open", 3, [at_close] + [OPEN] * 5 + [MOVING, OPEN]) == ".......+"
    assert held.ask("open", 3, [OPEN] * 10) == ".........+"


def test_a_lower_token_is_ignored_until_a_minute_after_the_last_accepted_request() -> None:
    door = AskedDoor()
    door.ask("open", 9, [OPEN] * 4)
    assert door.ask("close", 8, [OPEN]) + door.ask("open", 9, [OPEN]) == "x+"
    assert door.ask("open", 2, [OPEN] * 63) == "x" * 59 + "...+"


@pytest.mark.release
def test_a_real_node_passes_a_door_only_while_it_is_open(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    pytest.importorskip("rclpy")
    monkeypatch.setenv("ROS_AUTOMATIC_DISCOVERY_RANGE", "LOCALHOST")
    text = pytest.importorskip("std_msgs.msg").String
    try:
        messages = import_nav2("rmf_door_msgs.msg", monkeypatch)
    except ModuleNotFoundError:
        pytest.skip("the prefix SWARM_NAV2 has no rmf_door_msgs")
    zones = [{"name": "gate", "polygon_m": [[-6, -9], [-5.9, -9], [-5.9, 9], [-6, 9]], "door": True}]
    described = world(1, scanner=False, zones=zones, mission={"behaviour": "go_to", "goal_m": [-4, -3]})
    state, requests, results, seen = messages.DoorState(door_name="gate"), [], [], []

    def report() -> None:
        states.publish(state)
        garbage.publish(text(data='{"door": 3}'))
        seen.append((state.current_mode.value, site.places["rover_0"].real))

    with yard(described, tmp_path) as site:
        states = site.node.create_publisher(messages.DoorState, "/door_states", 10)
        garbage = site.node.create_publisher(text, "/rover_0/door/action", 10)
        site.node.create_subscription(messages.DoorRequest, "/adapter_door_requests", requests.append, 100)
        site.node.create_subscription(text, "/rover_0/door/action_result", lambda each: results.append(each.data), 10)
        site.node.create_timer(1.0, report)
        site.processes["bridge"] = subprocess.Popen([sys.executable, BRIDGE, "rover_0"])
        site.start("rover_0")
        site.until(lambda: len(requests) >= 30)  # in these 6 s, it could have driven through
        assert not results
        state.current_mode.value = messages.DoorMode.MODE_OPEN
        site.until(lambda: requests[-1].requested_mode.value == messages.DoorMode.MODE_CLOSED)
        assert site.places["rover_0"].real > -5.9 + 0.25  # its radius
        assert not any("close" in each for each in results)
        state.current_mode.value = messages.DoorMode.MODE_MOVING
        site.until(lambda: "close" in results[-1])
        site.stop("bridge")
        assert site.processes["bridge"].returncode == 0
    assert max(x for mode, x in seen if mode == CLOSED) < -6 - 0.25
    assert {(each.requester_id, each.door_name) for each in requests} == {("swarm_consensus", "gate")}
