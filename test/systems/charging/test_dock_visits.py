"""When a visit to a dock starts and ends: chargers that stop, docks without power, idle robots and external goals."""

from __future__ import annotations

import math
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

import numpy as np
import pytest

import swarm_consensus as sc
from swarm_consensus.robot.config import BatteryModel
from swarm_consensus.systems.charging.component import ChargingComponent
from swarm_consensus.systems.charging.docks import DockConfig, DockModel
from swarm_consensus.systems.charging.supply import SupplyMonitor

CAPACITY = 600.0  # J
DOCKS = {"near": [0, 0], "far": [4, 0]}
LEASES = {
    "claims": {"claims": {}},
    "permits": {"agreement": {"permits": {}}},
    "one queue": {"agreement": {"permits": {"per": "swarm"}}},
}


class Yard:
    """Rovers that move only to charge. `dead` docks supply no power, and no battery charges above `limit`."""

    def __init__(self, leases: str, charges: list[float], docks: int = 1, dead: str = "", limit: float = 1.0) -> None:
        names = "abc"[: len(charges)]
        world: dict[str, Any] = {
            "file_version": 1,
            "name": "yard",
            "bounds_m": [[-5, -4], [7, 4]],
            "radio": {"range_m": 30, "loss": 0.1},
            "control": {"rate_hz": 10},
            "robots": [
                {"name": name, "vehicle": "rover", "position_m": place}
                for name, place in zip(names, ([-2, 0], [0, 2.5], [0, -2.5]), strict=False)
            ],
            "mission": {"behaviour": "external"},
            "battery": {
                "capacity_j": CAPACITY,
                "idle_w": 0.5,
                "motion_j_m": 3,
                "start": dict(zip(names, charges, strict=True)),
            },
            "docks": [{"name": name, "position_m": DOCKS[name], "power_w": 30} for name in list(DOCKS)[:docks]],
            "duration_s": 600,
        }
        self.sim, self._limit = sc.Simulation(world | LEASES[leases], physics="kinematic"), limit
        self.batteries = self.sim._engine.batteries
        self.parts = [agent.part(ChargingComponent) for agent in self.sim._loop.agents]
        self.energy = [part._robot.energy for part in self.parts]
        self.errands: list[list[str]] = [[] for _ in names]
        self._dead = [DOCKS[name] for name in dead.split()]

    def charge(self, robot: int) -> float:
        return float(self.batteries.share[robot])

    def until(self, condition: Callable[[], object], seconds: float) -> bool:
        for _ in range(round(10 * seconds)):
            before = self.batteries.energy.copy()
            state = self.sim.step()
            for robot, part in enumerate(self.parts):
                is_dead = any(math.dist(state.positions[robot, :2], dock) < 1.5 for dock in self._dead)
                most = before[robot] if is_dead else max(self._limit * CAPACITY, before[robot])
                self.batteries.energy[robot] = min(self.batteries.energy[robot], most)
                if self.errands[robot][-1:] != [part.errand.what]:
                    self.errands[robot].append(part.errand.what)
            if condition():
                return True
        return False

    def does(self, robot: int, errand: str) -> Callable[[], bool]:
        return lambda: self.parts[robot].errand.what == errand


@pytest.mark.parametrize("step", [1e-6, 0.01])
@pytest.mark.parametrize("power", [1.0, 0.2])
def test_slow_charge_on_a_coarse_gauge_is_no_stall(step: float, power: float) -> None:
    dock = DockModel("d", None, 1.0, 100.0, None)  # one hour at the rated power
    monitor = SupplyMonitor(BatteryModel(360e3, 0.0, 0.0, 100.0), DockConfig((dock,), (("d", ((0, 0),)),)), rate=1)
    monitor.has_stalled(0, None, 0.2)
    gauge = [step * ((0.2 + power * second / 3600) // step) for second in range(1, 2000)]
    assert not any(monitor.has_stalled(second, 0, charge) for second, charge in enumerate(gauge, start=1))
    assert monitor.has_stalled(2000 + 360, 0, gauge[-1])


def test_robot_does_not_leave_a_dock_into_the_gap_beside_a_wall() -> None:
    planner = Yard("claims", [1.0]).parts[0].charging
    wall = planner.keep[0] + 1.0  # m north of the dock; the exit before it is free
    planner.keep_to(np.array([[-5, -4], [7, -4], [7, wall], [-5, wall]]))
    nobody: Any = SimpleNamespace(living=np.zeros(0), positions=lambda _: np.zeros((0, 3)))
    assert planner._exits[0][0][:, 1].max() > planner.keep[0]
    assert planner._exit(0, np.array([0.0, 0.05]), nobody)[1] < planner.keep[0]


@pytest.mark.release
def test_robot_leaves_a_charger_that_stops_early_and_does_not_return() -> None:
    limit = 0.7  # below the charge from which an idle robot normally charges early
    yard = Yard("claims", [0.1], limit=limit)
    yard.energy[0].is_idle = True
    assert yard.until(yard.does(0, "leaves near"), 45)
    assert yard.charge(0) == pytest.approx(limit, abs=0.01)
    assert yard.until(yard.does(0, ""), 10)
    assert not yard.until(lambda: yard.parts[0].errand.what, 20)


@pytest.mark.release
@pytest.mark.parametrize("leases", LEASES)
def test_robot_goes_from_a_dock_without_power_to_another(leases: str) -> None:
    yard = Yard(leases, [0.15], docks=2, dead="near")
    assert yard.until(lambda: yard.charge(0) > 0.3, 70)
    assert [errand for errand in yard.errands[0] if "charging" in errand] == ["charging at near", "charging at far"]


@pytest.mark.release
def test_robot_waits_beside_the_only_dock_while_that_has_no_power_and_tries_again() -> None:
    yard = Yard("claims", [0.1], dead="near")
    assert yard.until(yard.does(0, "waiting for near: no power at near"), 30)
    assert not yard.until(lambda: not yard.energy[0].must_charge or "driving" in yard.errands[0][-1], 20)
    yard._dead.clear()
    assert yard.until(lambda: yard.charge(0) > 0.3, 30)


@pytest.mark.slow
def test_idle_robot_charges_early_until_it_has_work() -> None:
    yard = Yard("claims", [0.5, 0.9])
    part = yard.parts[0]
    assert yard.energy[0].spare == math.inf
    assert not yard.until(lambda: part.errand.what, 3)
    assert 0.0 < yard.energy[0].spare < 0.5 * CAPACITY
    yard.energy[0].is_idle = yard.energy[1].is_idle = True
    assert yard.until(lambda: yard.charge(0) > 0.55, 20)
    assert not yard.energy[0].must_charge
    yard.energy[0].is_idle = False
    assert yard.until(yard.does(0, "leaves near"), 0.1)
    assert yard.until(yard.does(0, ""), 10)
    assert yard.errands[1] == [""]


@pytest.mark.release
@pytest.mark.parametrize("leases", ["claims", "permits"])
def test_early_visit_yields_to_a_robot_that_must_charge_but_not_to_an_idle_one(leases: str) -> None:
    yard = Yard(leases, [0.3, 0.3, 1.0], limit=0.5)
    yard.energy[0].is_idle = yard.energy[1].is_idle = True
    assert yard.until(lambda: max(yard.charge(0), yard.charge(1)) > 0.4, 30)
    first = int(yard.charge(1) > yard.charge(0))
    assert yard.parts[1 - first].errand.what == ""
    yard.batteries.energy[2] = 0.1 * CAPACITY
    assert yard.until(yard.does(first, "leaves near"), 4)
    assert yard.energy[2].must_charge
    assert yard.until(yard.does(2, "charging at near"), 20)
    assert "charging at near" not in yard.errands[1 - first]


@pytest.mark.release
def test_robot_that_waits_behind_a_required_visit_takes_the_dock_of_an_early_one() -> None:
    yard = Yard("permits", [0.1, 0.4, 1.0], docks=2)
    assert yard.until(yard.does(0, "driving to near"), 10)
    yard.energy[1].is_idle = True
    assert yard.until(yard.does(1, "driving to far"), 5)
    yard.batteries.energy[2] = 0.1 * CAPACITY
    assert yard.until(yard.does(2, "driving to far"), 8)
    assert "waiting for near" in yard.errands[2]


@pytest.mark.release
def test_required_visit_interrupts_goals_which_then_continue() -> None:
    yard = Yard("claims", [0.2])
    goals, reached = [(5, 3), (-3, 3)], []
    state = yard.sim.step()
    while len(reached) < 4 and state.time < 120:
        state = yard.sim.step(goals={"a": goals[len(reached) % 2]})
        while state.goals[0].state.value == "active" and state.time < 120:
            state = yard.sim.step()
        reached.append(state.goals[0].state.value)
    assert reached == ["succeeded"] * 4
    assert yard.charge(0) > 0.5
