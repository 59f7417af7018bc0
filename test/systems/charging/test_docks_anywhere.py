"""Docks while robots restart, start anywhere, shut down on them or join the fleet."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import numpy as np
import pytest
from changing_fleet import ChangingFleet, world

from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.storage import NUMBERED
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import TickInput, TickOutput
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse

pytestmark = pytest.mark.release
DOCK = (-3.5, -2.0)  # m
REACH = 0.8  # m
LOW = 0.05


class Site(ChangingFleet):
    """Rovers that stay where they are unless their `charge` is low, and a dock with one slot."""

    def __init__(self, added: int = 0, **keys: Any) -> None:
        self.charge = [1.0] * (3 + added)
        self._logs: dict[int, MemoryStorage] = {}
        super().__init__(self.world(added, **keys), loss=0.1, make_agent=self._robot)

    def world(self, added: int = 0, dock: str = "west", at: tuple[float, float] = DOCK, **keys: Any) -> dict[str, Any]:
        self.dock = at
        return world(
            3,
            added,
            mission={"behaviour": "external"},
            agreement={"permits": {"lease_s": 12, "renew_s": 1, "delay_s": 1.5}},
            battery={"capacity_j": 4000, "idle_w": 1, "motion_j_m": 5, "charge_w": 200},
            docks=[{"name": dock, "position_m": at, "reach_m": REACH, "power_w": 200}],
            **keys,
        )

    def _robot(self, config: AgentConfig, **parts: Any) -> Agent:
        charge = self.charge

        class WithBattery(Agent):
            def tick(self, sensed: TickInput) -> TickOutput:
                return super().tick(replace(sensed, charge=charge[config.index]))

        log = self._logs.setdefault(config.index, MemoryStorage(config.founders, NUMBERED + config.index))
        return WithBattery(config, storage=log, **parts)

    def step(self) -> None:
        super().step()
        assert (np.hypot(*(self.positions[:, :2] - self.dock).T) <= REACH).sum() <= 1, "the dock is overfull"

    def charges(self, robot: int, seconds: int = 30) -> bool:
        self.charge[robot] = LOW
        return any(self.run(1).status[robot].errand.startswith("charging at") for _ in range(seconds))


def test_robot_that_shuts_down_on_a_dock_occupies_it_until_it_is_away() -> None:
    site = Site().switch_on(0, 1, 2)
    assert site.charges(1)
    site.run(2).shut_down(1)
    assert not site.charges(2, 15)
    site.positions[1, :2] = 50.0
    site.say("away", 1)
    assert site.charges(2)


def test_robot_that_starts_at_the_edge_of_an_occupied_dock_stays_out() -> None:
    site = Site(parking_m=[[[3, 3], [6, 3], [6, 6], [3, 6]]])
    site.positions[1, :2] = DOCK[0] - 0.6, DOCK[1]
    site.positions[2, :2] = DOCK[0] + REACH + 0.05, DOCK[1]
    site.headings[2] = np.pi
    site.switch_on(0, 1, 2).run(6).shut_down(1)
    assert not site.charges(2, 20)


def test_robot_that_never_ran_is_assumed_parked_and_leaves_the_dock_free() -> None:
    site = Site(parking_m=[[[3, 3], [6, 3], [6, 6], [3, 6]]])
    site.positions[2, :2] = 4.5
    assert site.switch_on(0, 1).charges(1)


def test_added_robot_charges() -> None:
    site = Site(added=1).switch_on(0, 1, 2).run(6)
    assert site.switch_on(3).charges(3)


@pytest.mark.parametrize(("dock", "at"), [("west", DOCK), ("north", (-1.0, -2.0))], ids=["same", "renamed and moved"])
def test_robot_that_spent_the_night_on_a_dock_charges_again(dock: str, at: tuple[float, float]) -> None:
    site = Site().switch_on(0, 1, 2)
    assert site.charges(1)
    site.run(2).cut_power(0, 1, 2)
    site.configs = ChangingFleet(site.world(dock=dock, at=at)).configs
    site.tick += 8 * 3600 * 10
    assert site.switch_on(0, 1, 2).charges(1, 40)


def test_robot_that_restarts_after_another_has_failed_charges() -> None:
    places = {"r_1": [4, -2], "r_2": [-3, -1], "r_3": [0, -2]}
    described = {
        "file_version": 1,
        "name": "restart",
        "bounds_m": [[-6, -4], [6, 4]],
        "radio": {"range_m": 15, "loss": 0.1, "delay_s": 0.05},
        "robots": [{"name": name, "vehicle": "rover", "position_m": place} for name, place in places.items()],
        "mission": {"behaviour": "go_to", "goals_m": places},
        "agreement": {"permits": {}},
        "battery": {"capacity_j": 2000, "idle_w": 5, "motion_j_m": 5, "charge_w": 200, "start": {"r_2": 0.33}},
        "docks": [{"name": "west", "position_m": [-3, 2.5], "power_w": 200}],
        "faults": [{"robot": "r_1", "crash_s": 6}, {"robot": "r_2", "crash_s": 14, "restart_s": 16}],
        "control": {"rate_hz": 10},
        "expect": {"run_dry": 0, "over_places": 0},
        "duration_s": 130,
    }
    assert judged_run(parse(json.dumps(described), "restart"), 0).held
