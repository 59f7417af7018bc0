"""A queue between the node and the vehicle that fills, judged by ground truth."""

from __future__ import annotations

import numpy as np
import pytest
from robot.fault_rig import DRONES, RATE, FaultRig, towards_wall

from swarm_consensus.robot.messages import Status
from swarm_consensus.safety.reasons import Reason

# m; the first three touch a wall at this distance if the delay goes unnoticed
WALLS = {
    "copter_450": 32,
    "crazyflie": 14,
    "px4_quad": 86,
    "jackal": 12,
    "turtlebot": 5,
    "outdoor_rover": 12,
    "rover": 9,
}


def is_late(status: Status) -> bool:
    return status.reason is Reason.TRACKING_ERROR and status.text.startswith("the vehicle responds")


def filling(like: str) -> FaultRig:
    """Return a robot that has noticed a delay which grows to 2 s within 30 s."""
    rig = FaultRig(towards_wall(like, WALLS[like]))
    rig.delay = lambda time: min(time / 15.0, 2.0)
    assert rig.run(14.0, until=is_late)
    return rig


@pytest.mark.release_after(3)
@pytest.mark.slow
@pytest.mark.parametrize("like", WALLS)
def test_robot_stops_for_a_growing_delay_and_resumes_when_it_has_gone(like: str) -> None:
    rig = filling(like)
    start = len(rig.commands)
    rig.run(22.0)
    assert all(map(is_late, rig.statuses[start:]))
    sent = np.array(rig.commands[start:])
    probed = 2 if like in DRONES else 3
    assert not np.delete(sent, probed, axis=1).any()
    assert not sent[: 2 * RATE].any()
    assert np.count_nonzero(sent[:, probed]) < 0.15 * len(sent)
    rig.delay, place = lambda _: 0.0, rig.place
    assert rig.run(15.0, until=lambda status: not is_late(status))
    rig.run(6.0)
    assert rig.place[0] > place[0] + 0.3
    assert not rig.engine.world.contacts


@pytest.mark.slow
def test_resume_ends_the_stop_and_the_delay_is_noticed_again() -> None:
    rig = filling("jackal")
    rig.run(2.0)
    rig.agent.resume()
    assert rig.run(0.1, until=lambda status: not is_late(status))
    assert rig.run(10.0, until=is_late)


@pytest.mark.slow
def test_halted_robot_sends_no_probe() -> None:
    rig = filling("jackal")
    rig.agent.halt()
    start = len(rig.commands)
    rig.run(10.0)
    assert not np.any(rig.commands[start:])


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize("physics", ["kinematic", "pybullet"])
@pytest.mark.parametrize("like", WALLS)
def test_punctual_vehicle_is_not_late_in_turns_or_gusts(like: str, physics: str) -> None:
    if physics == "pybullet":
        pytest.importorskip("pybullet")
    rng = np.random.default_rng(1)
    gusts = [
        {"from_s": start, "until_s": start + rng.uniform(0.3, 3.0), "push_m_s2": rng.normal(0.0, 1.0, 2).tolist()}
        for start in range(1, 30, 3)
    ]
    sections = {"mission": {"behaviour": "go_to", "goal_m": [-6, 5]}} | ({"gusts": gusts} if like in DRONES else {})
    rig = FaultRig(towards_wall(like, 20, **sections), physics=physics)
    assert not rig.run(30.0, until=is_late)
    assert not rig.replaced
    rig.engine.world.close()


@pytest.mark.slow
def test_delay_is_noticed_at_the_speed_of_a_survey() -> None:
    fast = {"speed_m_s": 12, "tracking_m": 2.8}
    rig = FaultRig(towards_wall("copter_450", 400, fast, control={"margin_m": 1.0}))
    assert not rig.run(15.0, until=is_late)
    rig.delay = lambda _: 1.0
    assert rig.run(10.0, until=is_late)
