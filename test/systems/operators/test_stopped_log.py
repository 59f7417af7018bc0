"""A robot whose log has stopped cannot learn orders, so it stops or lands."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest
from systems.operators.test_ordered_motion import world

from swarm_consensus import Simulation
from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.safety.reasons import Reason


def fail_once(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let the next write of log entries fail, on whichever robot."""
    save, errors = MemoryStorage.save, [StorageError("no space left on device")]

    def save_or_fail(storage: MemoryStorage, ready: Any) -> None:
        if ready.entries and errors:
            raise errors.pop()
        save(storage, ready)

    monkeypatch.setattr(MemoryStorage, "save", save_or_fail)


def run_until(simulation: Simulation, time: float) -> Any:
    while simulation.state.time < time:
        simulation.step()
    return simulation.state


def stopped(state: Any) -> int:
    (robot,) = [robot for robot, status in enumerate(state.status) if status.reason is Reason.ORDERS_UNKNOWN]
    assert "its log has stopped: no space left on device" in state.status[robot].text
    return robot


@pytest.mark.slow
def test_a_rover_whose_log_has_stopped_stands_and_names_the_disk(monkeypatch: pytest.MonkeyPatch) -> None:
    mission = {"behaviour": "go_to", "goals_m": {f"r{robot}": [7, 3 * robot] for robot in range(3)}}
    described = world([[-7, 3 * robot] for robot in range(3)], [], 9, mission=mission, agreement={"report_s": 1})
    with Simulation(described) as simulation:
        run_until(simulation, 4)
        fail_once(monkeypatch)
        before = run_until(simulation, 6).positions.copy()
        state = run_until(simulation, 8)
    moved = np.linalg.norm(state.positions - before, axis=1)
    assert moved[stopped(state)] < 0.01
    assert np.delete(moved, stopped(state)).min() > 0.5


@pytest.mark.release
def test_a_drone_whose_log_has_stopped_lands(monkeypatch: pytest.MonkeyPatch) -> None:
    described = world([[5 * robot - 5, 0, 2.5] for robot in range(3)], [], 60, agreement={"report_s": 1}, sortie={})
    described |= {
        "control": {"rate_hz": 10, "land_after_s": 3, "margin_m": 0.2},
        "altitude_m": [1, 9],
        "bounds_m": [[-20, -20], [20, 20]],
    }
    for robot in described["robots"]:
        robot["vehicle"] = "copter_450"
    with Simulation(described) as simulation:
        assert run_until(simulation, 25).positions[:, 2].min() > 2
        fail_once(monkeypatch)
        robot = stopped(run_until(simulation, 27))
        state = run_until(simulation, 55)
    assert state.positions[robot, 2] < 0.3
    assert state.status[robot].armed == "disarmed"
    assert np.delete(state.positions[:, 2], robot).min() > 2
