"""Each assumption that a simulation can break is found on the ground truth, and a failed verdict names the first."""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import numpy as np
import pytest
from rich.console import Console
from small_world import small_world

from swarm_consensus.evaluation.assumptions import AssumptionJudge
from swarm_consensus.evaluation.verdict import Verdict, from_json, table, to_json
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import LifeState, Odometry, Status, TickInput, TickOutput, VehicleState
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.simulation.record import TickRecord

WORLD = """\
file_version: 1
name: windy
bounds_m: [[-20, -20], [20, 20]]
altitude_m: [1, 20]
radio: {range_m: 60}
robots:
  - {name: a, vehicle: copter_450, position_m: [0, 0, 6]}
mission: {behaviour: go_to, goal_m: [6, 0]}
duration_s: 4
"""
STILL, EAST = np.zeros(3), np.array([1.0, 0.0, 0.0])
# it trails 2 m behind where it would come to rest, and may stray 0.5 m from the line between
TRAILING = Status("moving", np.array([2.0, 0.0, 6.0]), STILL, STILL, (), (), (), 0, tail=np.array([0.0, 0.0, 6.0]))
A, B = ({"name": name, "vehicle": "jackal", "position_m": [x, 0]} for name, x in (("a", 0), ("b", 3)))
SCANNING = {
    "vehicles": {"seeing": {"kind": "rover", "like": "jackal", "scanner": {}}},
    "robots": [A | {"vehicle": "seeing"}],
}
REAR_LIDAR = {"field_of_view_rad": 3.1, "heading_rad": 3.1}
REAR_ONLY = SCANNING | {"vehicles": {"seeing": {"kind": "rover", "like": "jackal", "scanner": REAR_LIDAR}}}


class Scene:
    """Shows an evaluator made-up ticks of 0.05 s."""

    def __init__(self, world: dict[str, Any] | None = None) -> None:
        scenario = parse(WORLD, "") if world is None else parse_values(small_world(**world))
        self.said: list[str] = []
        self.judge = AssumptionJudge(
            scenario, place(scenario, np.random.default_rng(0)), lambda _, what: self.said.append(what)
        )
        self._tick = 0

    def show(self, places: list[list[float]], *statuses: Status | None, off: int = -1, error: float = 0.0) -> Scene:
        """Add a tick. The robot `off` has no power, and all odometry is `error` m too far east."""
        position, count = np.array(places, dtype=float), len(places)
        truth = Truth(position, np.zeros((count, 4)), 0.0 * position, 0.0 * position)
        seen = tuple(Odometry(self._tick, each + error * EAST, np.zeros(4), STILL, STILL) for each in position)
        alive, time = np.arange(count) != off, self._tick / 20
        self.judge.look(TickRecord(self._tick, time, truth, seen, np.zeros((count, 4)), alive, (), statuses, {}))
        self.judge.observe(position[None], time + 0.05)
        self._tick += 1
        return self

    @property
    def found(self) -> list[str]:
        return [str(breach) for breach in self.judge.breaches()]


def run(make_agent: Callable[..., Agent] = Agent, **world: Any) -> Verdict:
    given = {"robots": [A, B], "radio": {"range_m": 20}, "mission": {"behaviour": "external"}, "duration_s": 2} | world
    return judged_run(parse_values(small_world(**given)), 0, make_agent=make_agent)


def box(west: float, width: float, **keys: Any) -> dict[str, Any]:
    corners = [[west, -1], [west + width, -1], [west + width, 1], [west, 1]]
    return {"obstacles": [{"polygon_m": corners, "known": False, **keys}]}


@pytest.mark.parametrize("position", [[0.0, 0.0, 6.0], [1.0, 0.5, 6.0], [2.5, 0.0, 6.0], [1.0, 0.0, 5.5]])
def test_a_body_near_its_segment_breaks_nothing(position: list[float]) -> None:
    scene = Scene().show([position], TRAILING)
    assert (scene.found, scene.judge.metrics()) == ([], {"strayed": {"robots": 0, "most_m": 0.0}})


def test_a_body_off_its_segment_is_counted_with_how_far() -> None:
    scene = Scene().show([[1.0, 0.7, 6.0]], TRAILING).show([[1.0, 0.8, 6.0]], replace(TRAILING))
    assert scene.found == ["A1 at 0.05 s, a: tracking error in m is 0.7, bound 0.5"]
    assert scene.said == ["a exceeds its tracking error bound"]
    assert scene.judge.metrics()["strayed"] == {"robots": 1, "most_m": pytest.approx(0.3)}


def test_the_event_of_a_displaced_robot_includes_its_status() -> None:
    scene = Scene().show([[1.0, 3.0, 6.0]], replace(TRAILING, mode="tracking error 3.0 m"))
    assert scene.found
    assert scene.said == ["a exceeds its tracking error bound (tracking error 3.0 m)"]


def test_a_robot_that_is_off_silent_or_disarmed_has_no_tracking_error() -> None:
    away = [[1.0, 9.0, 6.0]]
    assert (
        not Scene().show(away, TRAILING, off=0).show(away, None).show(away, replace(TRAILING, armed="disarmed")).found
    )


def test_a_status_that_a_transport_repeats_is_not_compared_with_later_positions() -> None:
    assert not Scene().show([[2.0, 0.0, 6.0]], TRAILING).show([[3.0, 0.0, 6.0]], TRAILING).found


@pytest.mark.slow
def test_only_wind_beyond_the_data_makes_a_run_with_strays() -> None:
    calm = judged_run(parse(WORLD, ""), 0)
    assert (calm.metrics["strayed"], calm.breaches) == ({"robots": 0, "most_m": 0.0}, ())
    windy = judged_run(parse(WORLD + "gusts: [{from_s: 1, until_s: 4, push_m_s2: [0, 6]}]", ""), 0)
    assert windy.metrics["strayed"]["robots"] == 1
    assert [breach.assumption for breach in windy.breaches] == ["A1"]
    small = judged_run(parse(WORLD.replace("copter_450", "multirotor"), ""), 0)
    assert "strayed" not in small.metrics


def test_a_setpoint_above_the_speed_limit_breaks_a2() -> None:
    scene = Scene()
    for speed in (3.0, 3.1):
        scene.show([[0.0, 0.0, 6.0]], replace(TRAILING, velocity=speed * EAST))
    assert scene.found == ["A2 at 0.05 s, a: setpoint speed in m/s is 3.1, bound 3"]


def test_a4_breaks_when_a_robot_moves_although_one_that_it_marks_as_lost_has_moved() -> None:
    def found(*ticks: tuple[float, bool, float]) -> list[str]:
        """Each tick has the speed of a, whether it marks b as lost, and the speed of b."""
        scene = Scene({"robots": [A, B], "radio": {"range_m": 20}})
        for own, lost, other in ticks:
            first = Status("moving", STILL, STILL, own * EAST, (), ("b",) * lost, (), 0)
            scene.show([[0, 0, 0], [1, 0, 0]], first, replace(first, reference=EAST, velocity=other * EAST, lost=()))
        return scene.found

    assert found((1, False, 1), (1, True, 0)) == []  # b has stopped in time
    assert found((0, True, 1), (0, False, 1), (1, True, 0)) == []  # a is the one cut off, and waits for news
    assert found((0, True, 1), (0, True, 1), (1, True, 0)) == [
        "A4 at 0.10 s, a: travel of the lost robot b in m is 0.1, bound 0"
    ]


def test_a_rover_that_rolls_on_without_power_breaks_a5() -> None:
    scene = Scene({"robots": [A]})
    for east in (0.0, 1.4, 1.5):
        scene.show([[east, 0.0, 0.1]], None, off=0)
    # 1.3 m/s for 0.55 s, 0.58 m to stop, and 0.15 m of tracking error
    assert scene.found == ["A5 at 0.10 s, a: travel since it was switched off in m is 1.5, bound 1.44"]


def test_a_position_error_within_the_bound_that_the_driver_reports_keeps_a6() -> None:
    warned = replace(TRAILING, vehicle=VehicleState(LifeState.IN_SWARM, horizontal=3.0))
    scene = Scene().show([[0, 0, 6]], TRAILING, error=0.4).show([[0, 0, 6]], warned, error=2.0)
    assert scene.show([[0, 0, 6]], replace(warned), error=4.0).found == [
        "A6 at 0.10 s, a: horizontal position error in m is 4, bound 3"
    ]


def moved(**keys: Any) -> dict[str, Any]:
    return {"faults": [{"robot": "b", "crash_s": 0.5, "position_m": [3, 4], **keys}]}


ANYWHERE = {"control": {"starts": "anywhere"}}
PARKING = {
    "control": {"starts": "anywhere", "max_age_s": 0.5, "lost_after_s": 1.25},
    "parking_m": [[[2, 3], [4, 3], [4, 5], [2, 5]]],
}
RUNNER = {"people": {}, "pedestrians": [{"path_m": [[5, 5], [5, -5]], "speed_m_s": 3, "from_s": 1}]}


@pytest.mark.parametrize(
    ("world", "expected"),
    [
        (SCANNING | box(3, 0.5), []),
        (SCANNING | box(3, 0.02), [("A7", 0.0, 0.02, 0.07)]),
        (SCANNING | box(3, 0.5, height_m=0.1, from_s=1), [("A7", 1.0, 0.1, 0.125)]),
        (SCANNING | box(0.4, 0.5, from_s=1), [("A9", 1.0, 0.07, 0.09)]),  # from the body, which the gate checks
        (SCANNING | box(0.46, 0.5, from_s=1), []),
        (REAR_ONLY | box(0.46, 0.5, from_s=1), [("A9", 1.0, 0.46, 0.5)]),  # unseen, so as at the start
        (SCANNING | RUNNER, [("A10", 1.0, 3.0, 1.6)]),
        (moved(placed_s=1), [("A11", 1.0, 4.0, 1.44)]),
        (moved(placed_s=1) | PARKING, [("A11", 1.0, 4.0, 1.44)]),  # before the others can have closed the area
        (moved(placed_s=1.8) | PARKING, []),
        (moved(restart_s=1) | ANYWHERE, []),
        (moved(restart_s=1, new_computer=True) | ANYWHERE, [("A12", 1.0, 1.0, 0.0)]),
        (moved(restart_s=3, new_computer=True) | ANYWHERE, []),  # after the end of the run
    ],
)
def test_what_a_world_file_scripts_is_found_at_its_time(world: dict[str, Any], expected: list[tuple[Any, ...]]) -> None:
    found = [(each.assumption, each.time, each.value, each.bound) for each in run(**world).breaches]
    assert found == [pytest.approx(each, abs=0.03) for each in expected]


def test_a_robot_that_is_put_down_inside_a_parked_one_breaks_a11() -> None:
    robots = [A, B, A | {"name": "c", "position_m": [-3, 0]}]
    faults = [
        moved(placed_s=1.8)["faults"][0] | {"robot": name, "position_m": [x, 4]} for name, x in (("b", 3), ("c", 3.1))
    ]
    [breach] = run(robots=robots, faults=faults, **PARKING).breaches
    assert (breach.assumption, breach.value) == ("A11", pytest.approx(0.1))


class Misled(Agent):
    """Its odometry jumps by 4 m after a second."""

    def tick(self, given: TickInput, *args: Any, **keys: Any) -> TickOutput:
        if given.tick >= 20:
            given.odometry.position = given.odometry.position + 4.0 * EAST
        return super().tick(given, *args, **keys)


def test_every_verdict_shows_a_breach_and_a_failed_one_names_it_as_a_cause() -> None:
    passed, failed = (run(Misled, expect={"min_separation_m": least}) for least in (1, 5))
    assert passed.held
    assert (passed.notes, passed.breaches[0].assumption) == ((), "A6")
    assert "broken  assumption A6 at 1.00 s, a: horizontal position error" in str(passed)
    console = Console(width=200, record=True)
    console.print(table(passed))
    row = re.search(r"assumption A6 .* ([\d.]+) .* broken .* first at 1\.00 s, a: horizontal", console.export_text())
    assert float(row[1]) == pytest.approx(4.0, abs=0.1)  # the jump, and the noise
    assert "note: the first assumption that broke is A6 at 1.00 s, a: horizontal position error" in str(failed)
    assert from_json(to_json(failed)).breaches == failed.breaches


def test_a_verdict_without_the_number_still_opens() -> None:
    stored = b'{"scenario": "old", "seed": 0, "expectations": [], "metrics": {"robots": 1}}'
    assert from_json(stored).held
