"""A client with the real `nav2_msgs` definitions sends, follows and cancels goals."""

from __future__ import annotations

import math
from collections.abc import Iterator
from typing import Any

import pytest
from action_msgs.msg import GoalStatus
from external_rig import IN_THE_BLOCK, Rig, pose_at
from geometry_msgs.msg import PoseStamped
from nav2 import import_nav2
from rclpy.action import ActionClient
from rclpy.node import Node

from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.systems.external.goals import REPLACED

pytestmark = pytest.mark.slow


class Nav2Client:
    def __init__(self, kind: Any) -> None:
        self.rig, self._kind = Rig(), kind
        self.action = ActionClient(self.rig.user, kind, "navigate_to_pose")
        self.feedback: list[Any] = []
        self.rig.until(self.is_matched)

    def is_matched(self) -> bool:
        """Return whether client and server have discovered each other; see `Rig.publisher`."""
        services = (f"/r0/navigate_to_pose/_action/{name}" for name in ("send_goal", "cancel_goal", "get_result"))
        return self.action.server_is_ready() and all(map(self.rig.robot.count_clients, services))

    def wait(self, future: Any) -> Any:
        """Return a future's result, which must not need a tick."""
        self.rig.until(future.done)
        return future.result()

    def send(self, pose: PoseStamped) -> Any:
        self.feedback = heard = []
        return self.wait(self.action.send_goal_async(self._kind.Goal(pose=pose), lambda m: heard.append(m.feedback)))

    def follow(self, handle: Any) -> Any:
        result = handle.get_result_async()
        self.rig.drive(result.done)
        return result.result()


@pytest.fixture
def client(ros: int, monkeypatch: pytest.MonkeyPatch) -> Iterator[Nav2Client]:
    made = Nav2Client(import_nav2("nav2_msgs.action", monkeypatch).NavigateToPose)
    yield made
    made.action.destroy()
    made.rig.close()


def test_a_client_follows_a_goal_to_its_result(client: Nav2Client) -> None:
    answer = client.follow(client.send(pose_at(2.0, -1.0, 1.5)))
    assert (answer.status, answer.result.error_code) == (GoalStatus.STATUS_SUCCEEDED, 0)
    first, last = client.feedback[0], client.feedback[-1]
    assert first.distance_remaining > 1.5
    assert last.distance_remaining < 0.25
    assert first.estimated_time_remaining.sec > 0 < last.navigation_time.sec
    place = last.current_pose.pose.position
    assert (last.current_pose.header.frame_id, math.dist((place.x, place.y), (2.0, -1.0)) < 0.25) == ("map", True)
    assert heading_of(client.rig.sensed.orientation) == pytest.approx(1.5, abs=0.08)  # 0.05 rad, and odometry noise


def test_a_cancelled_goal_stops_the_robot_with_the_next_tick(client: Nav2Client) -> None:
    handle = client.send(pose_at(8.0, 0.0))
    assert client.rig.step(10)[0] > 0.1
    assert client.wait(handle.cancel_goal_async()).goals_canceling
    assert client.wait(handle.get_result_async()).status == GoalStatus.STATUS_CANCELED
    assert client.rig.step() == (0.0, 0.0)


def test_a_newer_goal_aborts_the_older_whose_cancellation_then_has_no_effect(client: Nav2Client) -> None:
    older = client.send(pose_at(8.0, 0.0))
    client.rig.step(3)
    newer = client.send(pose_at(1.0, 0.0))
    assert not client.wait(older.cancel_goal_async()).goals_canceling
    answer = client.wait(older.get_result_async())
    assert (answer.status, answer.result.error_msg) == (GoalStatus.STATUS_ABORTED, REPLACED)
    assert client.follow(newer).status == GoalStatus.STATUS_SUCCEEDED


def test_an_unreachable_goal_is_rejected_and_the_present_one_continues(client: Nav2Client) -> None:
    present = client.send(pose_at(1.0, 0.0))
    assert not client.send(pose_at(*IN_THE_BLOCK)).accepted
    assert "inside an obstacle" in client.rig.robot._external.faults()
    assert client.follow(present).status == GoalStatus.STATUS_SUCCEEDED


def test_a_halt_aborts_the_goal_with_the_reason(client: Nav2Client) -> None:
    handle = client.send(pose_at(8.0, 0.0))
    client.rig.step(3)
    client.rig.agent.halt()
    answer = client.follow(handle)
    assert (answer.status, answer.result.error_code) == (GoalStatus.STATUS_ABORTED, 9000)
    assert "halted" in answer.result.error_msg


def test_the_action_is_withdrawn_while_nav2s_navigator_runs(client: Nav2Client) -> None:
    rig, handle = client.rig, client.send(pose_at(8.0, 0.0))
    result = handle.get_result_async()
    rig.step(3)
    rival = Node("bt_navigator", namespace="r0", context=rig.context)
    assert "bt_navigator has taken over" in client.wait(result).result.error_msg
    rig.until(lambda: not client.action.server_is_ready() and not rig.user.count_services("/r0/bt_navigator/get_state"))
    rival.destroy_node()
    rig.until(client.is_matched)
    assert client.follow(client.send(pose_at(1.0, 0.0))).status == GoalStatus.STATUS_SUCCEEDED
