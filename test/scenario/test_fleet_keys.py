"""The keys of a fleet that changes: their checks, and that robots learn no start from the file."""

from __future__ import annotations

import pickle
from typing import Any

import numpy as np
import pytest
from small_world import small_world

from swarm_consensus.errors import InputError
from swarm_consensus.run.api.simulation import Simulation
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.progress import progress_warnings
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.losses import losses
from swarm_consensus.scenario.placement import as_placed, place
from swarm_consensus.scenario.reading.find import find_world, load
from swarm_consensus.scenario.reading.loading import dump, parse
from swarm_consensus.scenario.reading.refit import with_duration

FILE = {"control": {}}
SQUARE = [[0, 0], [2, 0], [2, 2], [0, 2]]
A, B = ({"name": name, "vehicle": "rover", "position_m": [x, 0]} for name, x in (("a", 0), ("b", 3)))
ADDED = B | {"added": True}
AWAY = {"at_s": 1, "robot": "a", "word": "away"}


def world(**changes: Any) -> Scenario:
    return parse_values(
        small_world(**{"robots": [A, B], "control": {"starts": "anywhere"}, "duration_s": 20} | changes)
    )


def fault(**keys: Any) -> dict[str, Any]:
    return {"faults": [{"robot": "a", **keys}]}


@pytest.mark.parametrize(
    ("changes", "sentence"),
    [
        (fault(), "faults[0] has no start time, must have one of crash_s, shutdown_s, mute_s, deaf_s"),
        (fault(crash_s=1, shutdown_s=1), "faults[0] has crash_s and shutdown_s, must have one"),
        (fault(mute_s=1, deaf_s=1), "faults[0] has mute_s and deaf_s, must have one"),
        (fault(mute_s=20), "faults[0].mute_s is 20, must be before duration_s"),
        (fault(deaf_s=2, until_s=2), "faults[0].until_s is 2, must be after deaf_s, which is 2"),
        (fault(mute_s=2, restart_s=5), "faults[0].restart_s is given, but mute_s leaves the robot running"),
        (fault(crash_s=2, until_s=5), "faults[0].until_s is given, but it ends only mute_s or deaf_s"),
        (fault(shutdown_s=20), "faults[0].shutdown_s is 20, must be before duration_s"),
        (fault(shutdown_s=1, restart_s=4), "faults[0].restart_s is 4, must be at least 5 (shutdown_s plus the 4 s"),
        (fault(crash_s=2, removed_s=1), "faults[0].removed_s is 1, must be at least 2 (crash_s)"),
        (fault(crash_s=2, removed_s=6, restart_s=5), "faults[0].restart_s is 5, must be at least 6 (removed_s)"),
        (fault(crash_s=2, placed_s=3), "faults[0].placed_s is given, but the robot is not carried"),
        (fault(crash_s=2, position_m=[1, 1]), "faults[0].position_m is given, but not when"),
        (fault(crash_s=2, placed_s=3, position_m=[1, 1, 1]), "faults[0].position_m has 3 numbers"),
        (fault(crash_s=2, removed_s=3, heading_rad=90), "if you meant degrees"),
        (fault(crash_s=2, new_computer=True), "faults[0].new_computer is true, but the robot never restarts"),
        ({"robots": [A, ADDED | {"joins_s": 5}], "faults": [{"robot": "b", "crash_s": 1}]}, "must be at least 5"),
        (FILE | {"robots": [A, ADDED]}, "robots[1].added is true, but control.starts is 'file'"),
        ({"robots": [ADDED, A]}, "robots[0].added is true, but robots[1] is a founder; list added robots last"),
        ({"robots": [ADDED]}, "the fleet needs a founder"),
        (FILE | {"robots": [A, {"name": "b", "vehicle": "rover"}]}, "robots[1].position_m is missing"),
        (FILE | {"parking_m": [SQUARE]}, "parking_m is given, but control.starts is 'file'"),
        ({"parking_m": [SQUARE[:2]]}, "parking_m[0] has 2 corners, must have at least 3"),
        ({"parking_m": [[[x + 20, y] for x, y in SQUARE]]}, "parking_m[0] is outside the geofence"),
        (
            {
                "parking_m": [[[3, 3], [3.1, 3], [3.1, 4], [3, 4]]],
                "obstacles": [{"polygon_m": [[3.1, 2], [4, 2], [4, 5], [3.1, 5]]}],
            },
            "parking_m[0] has no place that is 0.36 m from all obstacles",
        ),
        (FILE | {"notices": [AWAY]}, "notices is given, but control.starts is 'file'"),
        ({"notices": [AWAY | {"robot": "x"}]}, "notices[0].robot is 'x', there is no such robot"),
        ({"notices": [AWAY | {"heard_by": ["x"]}]}, "notices[0].heard_by has 'x', there is no such robot or group"),
        ({"notices": [AWAY | {"at_s": 20}]}, "notices[0].at_s is 20, must be before duration_s"),
        ({"notices": [AWAY | {"until_s": 1}]}, "notices[0].until_s is 1, must be after at_s"),
        ({"notices": [AWAY | {"word": "parked"}]}, "the world has no parking area; add parking_m"),
    ],
)
def test_a_wrong_key_gets_one_sentence(changes: dict[str, Any], sentence: str) -> None:
    with pytest.raises(InputError) as refused:
        world(**changes)
    assert [sentence in problem for problem in refused.value.problems] == [True], refused.value.problems


def test_robots_without_a_start_are_valid_and_configured_but_not_simulated() -> None:
    robots = [{"name": "base", "vehicle": "rover"}, {"group": "drone", "vehicle": "multirotor", "count": 2}]
    scenario = world(
        robots=robots,
        altitude_m=[1, 60],
        obstacles=[{"polygon_m": [[-1, -1], [1, -1], [1, 1], [-1, 1]], "fly_over": False}],  # on the placeholder
        mission={"behaviour": "rendezvous", "goal_m": [8, 8], "base": "base"},
        radio={"range_m": 3},
        expect={"arrived_within_m": 2},
    )
    assert progress_warnings(scenario, "") == []
    placed = place(scenario, np.random.default_rng(0))
    # the floor, 0.2 m of tracking error, and 1 m
    assert [config.task.altitude for config in agent_configs(scenario, placed)] == [0.0, 2.2, 2.2]
    assert [entry.position_m for entry in parse(dump(as_placed(scenario, placed)), "").robots] == [None] * 3
    with pytest.raises(InputError, match=r"robots\[0\].position_m is missing: a simulation needs"):
        Simulation(scenario)


def test_no_configuration_depends_on_the_starts() -> None:
    def configured(shift: float) -> bytes:
        robots = [each | {"position_m": [i + shift, shift], "heading_rad": shift} for i, each in enumerate((A, B))]
        scenario = world(robots=robots, agreement={}, mission={"behaviour": "rendezvous", "base": "a"})
        return pickle.dumps(agent_configs(scenario, place(scenario, np.random.default_rng(0))))

    assert configured(0.5) == configured(3.0)


def test_a_disconnected_start_is_a_warning_and_an_added_robot_may_take_a_founder_s_place() -> None:
    robots = [A | {"position_m": [-9, 0]}, B, B | {"name": "c", "position_m": [4, 0]}]
    scenario = world(robots=[*robots, ADDED | {"name": "d", "joins_s": 9}], radio={"range_m": 4})
    assert [each.split(":")[2] for each in progress_warnings(scenario, "")] == [
        " 'a' cannot move until the others come into range"
    ]


def test_clean_shutdowns_cost_the_majority_only_with_fixed_starts() -> None:
    robots = [A, B, B | {"name": "c", "position_m": [5, 0]}]
    faults = [{"robot": name, "shutdown_s": 1} for name in "ab"]
    assert [*losses(world(robots=robots, faults=faults))] == []
    assert "no majority" in next(losses(world(robots=robots, faults=faults, **FILE)))
    crashes = [{"robot": name, "crash_s": 1} for name in "ab"]
    assert "from 1 s on the survivors may lack a quorum" in next(losses(world(robots=robots, faults=crashes)))
    assert [*losses(world(robots=robots, faults=crashes, notices=[AWAY, AWAY | {"robot": "b"}]))] == []


def test_a_shorter_duration_drops_later_shutdowns_and_notices() -> None:
    shorter = with_duration(load(find_world("second_day")), 26.5)
    assert ([each.robot for each in shorter.faults], len(shorter.notices)) == (["ed", "cy"], 1)
