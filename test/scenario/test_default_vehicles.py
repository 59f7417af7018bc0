"""A vehicle needs only its kind, radius and speed, and `swarm` says what is assumed or a placeholder."""

from __future__ import annotations

import re
from dataclasses import replace
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from experiments.default_vehicles import faults, head_on, model, swerving, through_a_door, world
from msgspec import structs

import swarm_consensus as sc
from swarm_consensus.cli import main
from swarm_consensus.motion.behaviours import SHIPPED
from swarm_consensus.robot.presets import presets
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.scenario import Mission
from swarm_consensus.scenario.checks.fleet import deployment_warnings
from swarm_consensus.scenario.checks.missions import mission_summary
from swarm_consensus.scenario.checks.vehicles import consequences, speed_warnings
from swarm_consensus.scenario.maps.drones import VEHICLE
from swarm_consensus.scenario.placement import place, separation
from swarm_consensus.scenario.syntax.text import write
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld

ROVER = {"kind": "rover", "radius_m": 0.37, "speed_m_s": 0.5}
FAST = {"kind": "rover", "radius_m": 0.4, "speed_m_s": 2.0}
DRONE = {"kind": "multirotor", "radius_m": 0.6, "speed_m_s": 6.0}
PAIR = [-3.0, 0.0], [3.0, 0.0]


def test_slow_rovers_keep_no_more_distance_than_their_tracking_error_needs() -> None:
    mine, preset = model(ROVER), model(ROVER | {"like": "outdoor_rover"})
    # 0.05 + 2/7 (0.2 * 0.5 + 0.5^2 / 2) = 0.114, rounded up; the preset has 0.25 and a look-ahead of 0.4
    assert (separation(mine, mine), separation(preset, preset)) == pytest.approx((2 * 0.49, 2 * 1.02))
    assert (mine.lag, mine.braking, mine.silence) == (preset.lag, preset.braking, preset.silence)


def test_a_slow_drone_keeps_its_margin_for_wind_and_a_large_slow_rover_turns_slowly() -> None:
    assert model(DRONE | {"speed_m_s": 0.5}).tracking == presets()["copter_450"].tracking
    assert model(ROVER | {"radius_m": 1.0}).yaw_rate == 0.5  # its rim is no faster than its top speed


def test_stated_values_are_kept() -> None:
    mine = model(ROVER | {"tracking_m": 0.3, "lookahead_m": 0.2, "yaw_rate_rad_s": 3.0})
    assert (mine.tracking, mine.lookahead, mine.yaw_rate, mine.creep_tracking) == (0.3, 0.2, 3.0, None)


def test_worlds_that_are_valid_with_the_cautious_preset_stay_valid() -> None:
    noisy = world(ROVER)
    noisy["robots"][0]["sensors"] = {"position_std_m": 0.08}
    parse_values(noisy)
    parse_values(world(ROVER, control={"rate_hz": 5}))
    parse_values(world(ROVER | {"creep_tracking_m": 0.2}))
    parse_values(world(FAST, bounds_m=[[-0.68, -0.68], [20, 20]]))  # 0.4 + 0.25 + 0.02 from the fence


@pytest.mark.release
@pytest.mark.parametrize(("trial", "vehicle"), [(through_a_door, ROVER | {"speed_m_s": 1}), (head_on, DRONE)])
def test_derived_values_give_no_contact_and_break_no_assumption(trial: Any, vehicle: dict[str, Any]) -> None:
    assert faults(trial(vehicle)) == []


@pytest.mark.release
def test_a_fast_rover_needs_the_larger_bound_that_it_gets() -> None:
    """It keeps the preset's bound too, but only by slowing down."""
    tight, derived = swerving(FAST | {"tracking_m": 0.25}, 25.0), swerving(FAST, 25.0)
    assert faults(tight) == faults(derived) == []
    assert tight.metrics["path_length_m"]["a"] < derived.metrics["path_length_m"]["a"]


@pytest.mark.slow
@pytest.mark.parametrize(("braking", "notices"), [(1.0, False), (0.2, True)])
def test_a_robot_notices_a_body_that_brakes_worse_than_assumed(braking: float, notices: bool) -> None:
    mission = {"behaviour": "go_to", "goal_m": [6, 0]}
    scenario = parse_values(world(ROVER | {"speed_m_s": 1.0}, mission=mission, duration_s=14))
    robots = place(scenario, rng := np.random.default_rng(0))
    bodies = [replace(robot, model=replace(robot.model, braking=braking)) for robot in robots]
    engine, extra = Engine(scenario, robots, KinematicWorld(scenario, bodies), rng), []

    class Watcher:
        def observe(self, _: Any) -> None: ...

        def record(self, record: Any) -> None:
            extra.extend(status.strays for status in record.status if status)

    engine.observers.append(Watcher())
    run_in_memory(engine)
    assert (max(extra) > 0.0) == notices


def test_check_lists_the_assumed_values_unless_the_vehicle_is_a_preset_or_measured() -> None:
    def assumed(vehicle: dict[str, Any]) -> list[str]:
        return [line for line in consequences(parse_values(world(vehicle))) if "assumes" in line]

    assert assumed(ROVER | {"lag_s": 0.2}) == [
        "mine: assumes braking_m_s2 1, silence_s 0.5, tracking_m 0.12; 'swarm calibrate' measures your vehicle"
    ]
    assert "braking_m_s2 0.9" in assumed({"kind": "rover", "like": "turtlebot", "radius_m": 0.6})[0]
    assert not assumed({"kind": "rover", "like": "turtlebot"})
    assert not assumed(ROVER | {"lag_s": 0.2, "braking_m_s2": 1, "silence_s": 0.3, "tracking_m": 0.1})


def test_a_drone_in_strong_wind_gets_a_warning_whose_repair_removes_it() -> None:
    drone, windy = {"kind": "multirotor", "like": "copter_450"}, {"sortie": {"wind_m_s": [0, 7]}}
    [warning] = speed_warnings(parse_values(world(drone) | windy))
    assert "give it 'tracking_m: 1.7'" in warning  # 0.5 + 0.4 (7 - 4)
    assert not [*speed_warnings(parse_values(world(drone | {"tracking_m": 1.7}) | windy))]


def test_a_preset_at_a_higher_speed_gets_a_warning_whose_repair_removes_it() -> None:
    faster = {"kind": "rover", "like": "turtlebot", "speed_m_s": 0.9}
    [warning] = speed_warnings(parse_values(world(faster)))
    assert "add 'tracking_m: 0.16'" in warning  # 0.08 + 0.15 (0.63 - 0.11), rounded up
    for repaired in ({"tracking_m": 0.16}, {"speed_m_s": 0.3}):
        assert not [*speed_warnings(parse_values(world(faster | repaired)))]


@pytest.mark.parametrize(
    ("name", "vehicle", "is_placeholder"),
    [
        ("rover", None, True),
        ("multirotor", None, True),
        ("mine", {"kind": "rover", "like": "rover", "radius_m": 0.3}, True),
        ("mine", {"kind": "rover", "speed_m_s": 0.5}, True),
        ("drone", {"kind": "multirotor", "like": VEHICLE}, True),
        ("turtlebot", None, False),
        ("mine", {"kind": "rover", "like": "turtlebot", "scanner": {}}, False),
        ("rover", ROVER, False),  # the repair that the warning gives
    ],
)
def test_placeholders_are_named(name: str, vehicle: dict[str, Any] | None, is_placeholder: bool) -> None:
    given = world(vehicle or {"kind": name}, vehicles={name: vehicle} if vehicle else {})
    given["robots"][0]["vehicle"] = name
    warnings = [*deployment_warnings(parse_values(given))]
    assert [f"'{name}' is a placeholder" in each and "radius_m: R" in each for each in warnings] == [
        True
    ] * is_placeholder


@pytest.mark.slow
def test_make_and_preflight_warn_of_toys_random_starts_and_the_default_mission(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def without_ros(_: str) -> None:
        raise sc.InputError(["no ROS"])

    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("os.fsync", lambda _: None)
    monkeypatch.setattr("swarm_consensus.ros.sim.runner.check_ros", without_ros)
    spawn = {"polygon_m": [[0, 0], [5, 0], [5, 5], [0, 5]], "spacing_m": 1.5}
    toy = world(ROVER, vehicles={}, robots=[{"group": "r", "vehicle": "rover", "count": 3, "spawn": spawn}])
    Path("site.yaml").write_text(write(toy))
    for command, status in (("fleet make", 0), ("preflight", 2)):
        assert main([*command.split(), "site.yaml"]) == status
        said = capsys.readouterr().err
        assert all(each in said for each in ("placeholder", "{starts: anywhere}", "{behaviour: wait}")), said
    measured = ROVER | {"braking_m_s2": 1}
    repairs = {"vehicles": {"rover": measured}, "control": {"starts": "anywhere"}, "mission": {"behaviour": "wait"}}
    Path("site.yaml").write_text(write(toy | repairs))
    assert (main(["fleet", "make", "site.yaml"]), capsys.readouterr().err) == (0, "")
    assert main(["fleet", "add", "late", "--vehicle", "multirotor"]) == 0
    assert "'multirotor' is a placeholder" in capsys.readouterr().err


def test_every_shipped_behaviour_has_its_summary() -> None:
    scenario = parse_values(world(ROVER, *PAIR))
    assert "follow any robot that gets an order" in mission_summary(scenario)
    for name in SHIPPED:
        assert "your own code" not in mission_summary(structs.replace(scenario, mission=Mission(name)))


@pytest.mark.release
@pytest.mark.parametrize(("behaviour", "stays"), [("rendezvous", False), ("wait", True)])
def test_an_order_for_one_robot_moves_no_robot_that_waits(behaviour: str, stays: bool) -> None:
    order = {"at_s": 2, "operator": "ada", "order": "goto", "goal_m": [-9, 0], "to": ["a"], "heard_by": ["a"]}
    sections = {"agreement": {}, "security": {}, "operators": [{"name": "ada", "role": "administrator"}]}
    given = world(ROVER | {"speed_m_s": 1.0}, *PAIR, mission={"behaviour": behaviour}, commands=[order], **sections)
    sim = sc.Simulation(given | {"duration_s": 16}, physics="kinematic")
    state = sim.reset()
    while not sim.done:
        state = sim.step()
    assert state.positions[0, 0] < -7.0
    assert (abs(state.positions[1, 0] - 3.0) < 0.1) == stays


def test_starts_that_earlier_releases_accepted_keep_their_margins_with_a_warning() -> None:
    def opened(apart: float) -> Any:
        robots = [{"name": name, "vehicle": "v", "position_m": [x, 0, 10]} for name, x in (("a", 0), ("b", apart))]
        site = {"file_version": 1, "name": "w", "bounds_m": [[-50, -50], [50, 50]], "altitude_m": [1, 20]}
        rest = {"radio": {"range_m": 99}, "vehicles": {"v": DRONE}, "robots": robots, "duration_s": 1}
        return parse_values(site | rest | {"control": {"margin_m": 0.2}})

    # The separation is 2.2 m with the preset's tracking error bound, and 3.2 m with the derived one.
    assert not list(speed_warnings(opened(3.5)))
    assert "add 'tracking_m: 1'" in next(speed_warnings(opened(2.5)))
    with pytest.raises(sc.InputError, match=r"3\.2"):
        opened(2.0)


def test_the_manual_has_one_bound_for_plain_gps_and_it_covers_the_flight_tests() -> None:
    docs = Path(__file__).parents[2] / "docs"
    manual = "\n".join(page.read_text() for page in docs.rglob("*.md") if "specification" not in page.parts)
    (vertical,) = re.findall(r"localisation_m.*?\[2\.5, ([\d.]+)\]", manual)
    flights = (docs / "specification" / "flight-tests.md").read_text()
    (measured,) = re.findall(r"height estimate strays by up to about ([\d.]+) m", flights)
    assert float(vertical) > float(measured)
