"""`free` says that a robot has been taken off the floor: its zones, its dock and the space around it are free."""

from typing import Any

import pytest
from two_halls import OPERATED, arrive, box, halls, judged, opening, order, until

from swarm_consensus import Simulation
from swarm_consensus.ground_station.client.alarms import AlarmWatch

CONTROL = {"rate_hz": 10, "redundancy": 0, "lost_after_s": 2.5}
FAILURE = {"robot": "r2", "crash_s": 3, "removed_s": 4}  # once the log has begun
BATTERY = {"capacity_j": 2000, "idle_w": 5, "motion_j_m": 5, "charge_w": 60, "start": {"r1": 0.37}}


def free(at: float, zone: str | None = None) -> dict[str, Any]:
    return {key: value for key, value in order(at, "free", zone, to=["r2"]).items() if value is not None}


def denials(simulation: Simulation) -> list[str]:
    return [each["why"] for each in simulation.verdict().metrics["rulings"]]


def doorway(*commands: dict[str, Any], faults: list[dict[str, Any]], **keys: Any) -> Simulation:
    """Robot r2 stands in the only opening, through which r1 must pass."""
    starts, goals = [[-7, 4], [-6, 0], [0, 0]], [[-7, 4], [3, 0]]
    keys = {"commands": list(commands), "faults": faults, "control": CONTROL, "duration_s": 60, **OPERATED} | keys
    return Simulation(halls(starts, goals, (0.0,), **keys))


@pytest.mark.slow
@pytest.mark.parametrize("starts", ["file", pytest.param("anywhere", marks=pytest.mark.release)])
def test_robots_drive_through_the_place_of_one_that_was_taken_out(starts: str) -> None:
    simulation = doorway(free(8), faults=[FAILURE], control=CONTROL | {"starts": starts})
    until(simulation, 8.0)
    assert simulation.state.positions[1, 0] < -1.0
    watch, before = (
        AlarmWatch(simulation.scenario),
        dict(zip(simulation.state.names, simulation.state.status, strict=True)),
    )
    watch.update(before, 0.0)
    assert ("silent", ("r2",)) in [(each.cause, each.robots) for each in watch.update(before, 8.0)]
    arrive(simulation)
    assert watch.update(dict(zip(before, simulation.state.status, strict=True)), simulation.state.time) == []


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("zone", [None, "gate"])
def test_its_place_in_a_zone_goes_to_the_next_robot(zone: str | None) -> None:
    faults = [FAILURE | {"crash_s": 5, "removed_s": 6}]
    simulation = doorway(free(10, zone), faults=faults, zones=[opening("gate", 0.0, 0.5, capacity=1)])
    arrive(simulation)
    judged(simulation)


@pytest.mark.slow
@pytest.mark.release
def test_a_robot_beside_a_freed_zone_remains_an_obstacle() -> None:
    room = {"name": "room", "polygon_m": box(1, 1, 4, 4), "capacity": 1}
    simulation = doorway(free(8, "room"), faults=[{"robot": "r2", "crash_s": 3}], zones=[room])
    until(simulation, 20.0)
    assert denials(simulation) == [""]
    assert simulation.state.positions[1, 0] < -1.0


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("zone", [None, "gate"])
def test_a_robot_that_restarts_after_the_order_needs_no_second_one(zone: str | None) -> None:
    faults = [FAILURE, {"robot": "r1", "crash_s": 10, "restart_s": 14}]
    simulation = doorway(free(8, zone), faults=faults, zones=[opening("gate", 0.0, 0.5, capacity=1)] if zone else [])
    until(simulation, 15.0)
    assert simulation.state.positions[1, 0] < 2.0
    arrive(simulation)


@pytest.mark.slow
@pytest.mark.parametrize(
    "fault",
    [
        {"robot": "r2", "mute_s": 3, "until_s": 9},
        pytest.param(FAILURE | {"restart_s": 9, "position_m": [0, 0]}, marks=pytest.mark.release),
    ],
    ids=["runs", "returns"],
)
def test_a_robot_that_is_heard_again_is_an_obstacle_again_also_if_it_then_fails(fault: dict[str, Any]) -> None:
    simulation = doorway(free(8), faults=[fault, {"robot": "r2", "crash_s": 12}], expect={})
    until(simulation, 20.0)
    assert denials(simulation) == [""]
    assert simulation.state.positions[1, 0] < -0.7


def charging(**keys: Any) -> Simulation:
    """Robot r1 must soon charge at the only dock."""
    docks = [{"name": "dock", "position_m": [0, 0], "power_w": 60}]
    world = halls([[-7, 4], [-5, 0], [5, 0]], [], docks=docks, battery=BATTERY, agreement={"permits": {}}, **OPERATED)
    return Simulation(world | {"control": CONTROL, "duration_s": 60} | keys)


def start_of_charging(simulation: Simulation) -> float:
    until(simulation, lambda state: state.status[1] is not None and state.status[1].errand == "charging at dock")
    return simulation.state.time


@pytest.mark.slow
@pytest.mark.release
def test_the_dock_of_a_robot_that_was_taken_out_is_free() -> None:
    robots = [{"name": f"r{i}", "vehicle": "cart", "position_m": at} for i, at in enumerate([[-7, 4], [-5, 0], [0, 0]])]
    simulation = charging(robots=robots, faults=[FAILURE | {"crash_s": 0.5}], commands=[free(25)])
    assert start_of_charging(simulation) > 25.0


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize(("x", "commands"), [(5, []), (0, [free(35)])], ids=["elsewhere", "on the dock"])
def test_an_unheard_robot_with_a_scanner_occupies_only_the_dock_that_it_was_on(x: float, commands: list[Any]) -> None:
    cart = {
        "kind": "rover",
        "like": "jackal",
        "speed_m_s": 0.85,
        "localisation_m": [0.05, 0],
        "scanner": {"range_m": 6},
    }
    robots = [{"name": f"r{i}", "vehicle": "cart", "position_m": at} for i, at in enumerate([[-7, 4], [-5, 0], [x, 0]])]
    control = {"rate_hz": 10, "separation": "scanner"}
    keys = {"vehicles": {"cart": cart}, "robots": robots, "control": control, "commands": commands}
    assert (start_of_charging(charging(faults=[FAILURE | {"crash_s": 0.5}], **keys)) > 35.0) == bool(commands)
