"""No battery runs empty while some dock can be reached, whatever doors and zones do."""

import math
from typing import Any

import numpy as np
import pytest
from support.zoned_world import zone

from swarm_consensus import Simulation
from swarm_consensus.robot.config import BatteryModel
from swarm_consensus.systems.charging.reserve import with_jam
from swarm_consensus.systems.zones import access, doors

INSIDE, HALL = [1.5, 3], [14.5, 3]


@pytest.fixture(autouse=True)
def _short_waits(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(doors, "SHUT_AFTER_S", 3.0)
    monkeypatch.setattr("swarm_consensus.systems.zones.component.AVOIDED_S", access.AVOIDED_S / 10.0)


def store(robots: dict[str, tuple[list[float], float]], docks: list[list[float]], **keys: Any) -> dict[str, Any]:
    """Return a world with a store west of a jammed door. Each robot has its start and its state of charge."""
    walls = [zone("", 3.9, 0, 4.1, 2.2), zone("", 3.9, 3.8, 4.1, 6)]
    charges = {name: charge for name, (_, charge) in robots.items()}
    return {
        "file_version": 1,
        "name": "store",
        "bounds_m": [[0, 0], [16, 6]],
        "obstacles": [{"polygon_m": wall["polygon_m"]} for wall in walls],
        "zones": [zone("store", 3.9, 2.2, 4.1, 3.8, door=True)],
        "doors": [{"zone": "store", "jams": [{"from_s": 0}]}],
        "docks": [{"name": f"dock_{i}", "position_m": at, "reach_m": 0.5, "power_w": 60} for i, at in enumerate(docks)],
        "battery": {"capacity_j": 2000, "idle_w": 5, "motion_j_m": 5, "charge_w": 60, "start": charges},
        "vehicles": {"amr": {"kind": "rover", "radius_m": 0.25, "speed_m_s": 1.2}},
        "robots": [{"name": name, "vehicle": "amr", "position_m": at} for name, (at, _) in robots.items()],
        "radio": {"range_m": 40},
        "control": {"rate_hz": 10, "redundancy": 0},
        "mission": {"behaviour": "go_to", "goals_m": {name: at for name, (at, _) in robots.items()}},
        "agreement": {"permits": {}},
        "duration_s": 60,
    } | keys


def charge_all(world: dict[str, Any], robots: int) -> list[str]:
    """Run until each of the first robots has begun to charge, and return their errands at that moment."""
    errands = [""] * robots
    with Simulation(world, physics="kinematic") as simulation:
        while not all(errands):
            statuses = simulation.step().status[:robots]
            assert all(statuses), "a battery is empty"
            assert not simulation.done, [status.text for status in statuses]
            errands = [
                was or now.errand * ("charging" in now.errand) for was, now in zip(errands, statuses, strict=True)
            ]
    return errands


@pytest.mark.slow
@pytest.mark.parametrize("per", ["dock", pytest.param("swarm", marks=pytest.mark.release)])
def test_a_robot_that_finds_the_door_jammed_charges_elsewhere(per: str) -> None:
    world = store({"low": ([5.5, 3], 0.2)}, [INSIDE, HALL], agreement={"permits": {"per": per}})
    assert charge_all(world, 1) == ["charging at dock_1"]


@pytest.mark.slow
@pytest.mark.release
def test_robots_on_both_sides_of_a_jammed_door_swap_their_slots() -> None:
    robots = {"outer": ([5.5, 3], 0.2), "inner": ([2.5, 5], 0.25)}
    world = store(robots, [INSIDE, HALL], agreement={"permits": {"per": "swarm"}})
    assert charge_all(world, 2) == ["charging at dock_1", "charging at dock_0"]


@pytest.mark.slow
@pytest.mark.release
def test_a_robot_that_is_shut_out_leaves_the_only_dock_to_one_inside_and_follows_after_the_repair() -> None:
    world = store({"outer": ([5.5, 3], 0.25), "inner": ([2.5, 5], 0.25)}, [INSIDE], duration_s=90)
    world["doors"][0]["jams"][0]["until_s"] = 40
    world["battery"]["start"] = {"outer": 0.25, "inner": 0.25}
    with Simulation(world, physics="kinematic") as simulation:
        while simulation.step().time < 30.0:
            pass
        outer, inner = simulation.state.status
        assert "bars the way" in outer.errand
        assert inner.errand == "charging at dock_0"
    assert charge_all(world, 2) == ["charging at dock_0"] * 2


@pytest.mark.slow
@pytest.mark.release
def test_a_robot_keeps_its_turn_instead_of_trying_the_jammed_door_again() -> None:
    world = store({"low": ([5.5, 3], 0.25), "first": ([13, 3], 0.1)}, [INSIDE, HALL])
    with Simulation(world, physics="kinematic") as simulation:
        errands = [simulation.step().status[0].errand for _ in range(400)]
    assert "driving to dock_0" in errands[:100]
    assert "driving to dock_0" not in errands[100:]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("door_s", "power_s", "dock"), [(30, 60, "dock_0"), pytest.param(60, 30, "dock_1", marks=pytest.mark.release)]
)
def test_a_robot_between_a_jammed_door_and_a_dock_without_power_uses_what_is_repaired(door_s, power_s, dock) -> None:
    dead = [7.5, 3]
    world = store({"low": ([6, 3], 0.25)}, [INSIDE, dead])
    world["doors"][0]["jams"][0]["until_s"] = door_s
    with Simulation(world, physics="kinematic") as simulation:
        batteries, errands, before = simulation._engine.batteries, [], math.inf
        while batteries.energy[0] <= before:
            before, state = batteries.energy[0], simulation.step()
            errands.append(state.status[0].errand)
            assert not simulation.done, errands[-1]
            if state.time < power_s and math.dist(state.positions[0, :2], dead) < 1.0:
                batteries.energy[0] = min(batteries.energy[0], before)
    assert errands.index("charging at dock_1") < errands.index("driving to dock_0")
    assert errands[-1] == f"charging at {dock}"


def test_the_reserve_covers_the_time_in_a_slow_zone() -> None:
    def leaves_at_once(speed: float) -> bool:
        world = store({"low": ([5.5, 3], 0.25)}, [HALL], zones=[zone("slow", 7, 0, 13, 6, speed_m_s=speed)], doors=[])
        with Simulation(world, physics="kinematic") as simulation:
            return any(simulation.step().status[0].errand for _ in range(3))

    assert leaves_at_once(0.1)  # 6 m at 0.09 m/s take 333 J of its 500, and the other margins over 200
    assert not leaves_at_once(1.2)


def test_the_reserve_covers_a_vain_trip_to_a_door_but_leaves_a_small_battery_time_to_work() -> None:
    battery = BatteryModel(capacity=2000.0, idle=5.0, motion=5.0, charge=60.0)
    reserves = [with_jam(needed, battery, 1.0, 10.0) for needed in (100.0, 1000.0, 1500.0)]
    np.testing.assert_allclose(reserves, [100.0 + 20.0 * 10.0 + 30.0 * 5.0, 0.6 * 2000.0, 1500.0])
