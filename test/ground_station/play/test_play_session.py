"""A session of `swarm play`, tick by tick: what the user does, and what the console and the ground truth show."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from small_world import small_world

pytest.importorskip("aiohttp")

from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.console.actions import ActionRequest
from swarm_consensus.ground_station.play.session import Session, playable
from swarm_consensus.run.options import Options
from swarm_consensus.scenario.reading.find import load

WORLDS = sorted((Path(__file__).parents[3] / "worlds").glob("*.yaml"))
CONTROL = {"rate_hz": 10, "lost_after_s": 2, "absent_after_s": 2}
PLAIN = {"kind": "rover", "like": "rover", "tracking_m": 0.1}
SCOUT = PLAIN | {"scanner": {"range_m": 3, "beams": 90, "rate_hz": 5, "thinnest_m": 0.3}}


def session_of(count: int = 3, vehicle: dict[str, Any] = PLAIN, **changes: Any) -> Session:
    """Return a session in which rovers a, b, ... stand in a column. Its world has no operators, log or keys."""
    starts = {name: [-2, 1.5 * i] for i, name in enumerate("abc"[:count])}
    world = {
        "bounds_m": [[-5, -5], [5, 5]],
        "radio": {"range_m": 15},
        "control": CONTROL,
        "vehicles": {"mine": vehicle},
        "robots": [{"name": name, "vehicle": "mine", "position_m": start} for name, start in starts.items()],
        "mission": {"behaviour": "go_to", "goals_m": starts},
        "duration_s": 1,
    }
    return Session(Options(small_world(**world | changes)))


def act(session: Session, action: str, *robots: str, point: tuple[float, float] | None = None) -> str:
    return session.station.act(ActionRequest(action, robots, point))


def distance(session: Session, robot: int, x: float, y: float) -> float:
    return float(np.hypot(*session.engine.truth.position[robot, :2] - (x, y)))


def rows(session: Session) -> dict[str, Any]:
    return {row["name"]: row for row in session.station.lists()["robots"]}


@pytest.mark.release
def test_a_world_without_operators_takes_orders_beyond_its_duration_and_journals_them() -> None:
    session = session_of()
    assert session.station.give(["goto", "0", "0"], ["a"]) == ""
    session.advance(12)
    assert distance(session, 0, 0, 0) < 0.3
    session.station.read_journal("b")
    session.advance(1)
    journal = session.station.lists()["journal"]
    assert (journal["wrong"], journal["lines"][0]["who"], journal["lines"][0]["what"]) == ("", "player", "goto")


@pytest.mark.release
def test_every_shipped_world_can_take_orders() -> None:
    assert {path.stem: problem for path in WORLDS if (problem := playable(load(path)).problem)} == {}


def test_the_user_gets_a_name_that_the_world_does_not_use() -> None:
    robots = [{"name": "player", "vehicle": "mine", "position_m": [0, 0]}]
    assert session_of(robots=robots, mission={}).station.operator == "player_2"


def test_a_world_whose_radio_cannot_carry_a_log_is_watched_with_the_reason() -> None:
    session = session_of(radio={"range_m": 15, "delay_s": 30}, control=CONTROL | {"max_age_s": 40, "lost_after_s": 90})
    session.advance(0.5)
    assert session.station.operator == ""
    assert session.station.lists()["notice"].startswith("Watch only: orders need a replicated log, but agreement")
    assert None not in session.station.moment()["robots"]


@pytest.mark.release
@pytest.mark.parametrize(("vehicle", "words", "contacts"), [(SCOUT, "will find it", 0), (PLAIN, "no scanner", 1)])
def test_only_a_rover_with_a_scanner_avoids_a_dropped_obstacle(vehicle: Any, words: str, contacts: int) -> None:
    session = session_of(1, vehicle)
    assert words in act(session, "drop_obstacle", point=(0, 0))
    session.station.give(["goto", "2", "0"], [])
    session.advance(18)
    assert distance(session, 0, 2, 0) < 0.3
    assert len(session.engine.world.contacts) == contacts
    assert (session.background.update() is not None) == (vehicle is SCOUT)


def test_an_obstacle_is_refused_where_it_cannot_stand_and_only_a_dropped_one_is_removed() -> None:
    session = session_of(1, SCOUT, obstacles=[{"polygon_m": [[3, 3], [4, 3], [4, 4], [3, 4]]}])
    refusals = {
        (-2, 0): "would be 0.0 m from a, which needs",
        (-1, 0): "would be 0.6 m from a, which needs",
        (9, 0): "outside the geofence",
        (3.5, 3.5): "there is an obstacle",
    }
    for point, words in refusals.items():
        with pytest.raises(InputError, match=words):
            act(session, "drop_obstacle", point=point)
    act(session, "drop_obstacle", point=(1, 0))
    assert session.station.moment()["obstacles"] == [[[0.6, -0.4], [1.4, -0.4], [1.4, 0.4], [0.6, 0.4]]]
    with pytest.raises(InputError, match="you have dropped no obstacle"):
        act(session, "remove_obstacle", point=(3.5, 3.5))
    act(session, "remove_obstacle", point=(1.2, 0))
    assert session.station.moment()["obstacles"] == []


@pytest.mark.release
def test_a_robot_whose_radio_is_cut_is_lost_to_the_console_and_obeys_once_it_is_restored() -> None:
    session = session_of()
    session.advance(3)
    act(session, "cut_radio", "a")
    session.station.give(["goto", "0", "0"], ["a"])
    session.advance(5)
    assert distance(session, 0, -2, 0) < 0.3
    assert (rows(session)["a"]["level"], session.station.notice) == ("error", "Radio cut: a.")
    assert rows(session)["b"]["level"] != "error"
    assert act(session, "restore_radio") == "Restored the radio of a."
    session.advance(10)
    assert distance(session, 0, 0, 0) < 0.3
    with pytest.raises(InputError, match="all robots: the radio is not cut"):
        act(session, "restore_radio")


@pytest.mark.release
def test_the_others_go_on_without_a_robot_that_is_off_and_it_obeys_when_it_is_back() -> None:
    session = session_of()

    def advance_until(condition: Callable[[], object]) -> None:
        while not condition():
            assert session.engine.time < 90
            session.advance(0.5)

    session.station.give(["goto", "-2", "1.5"], ["b"])
    advance_until(lambda: session.station.lists()["orders"][0]["obeyed"])
    act(session, "switch_off", "a")
    session.station.give(["goto", "0", "3"], ["c"])
    advance_until(lambda: distance(session, 2, 0, 3) < 0.3)
    assert act(session, "switch_on") == "Switched on a."
    session.station.give(["goto", "0", "0"], ["a"])
    advance_until(lambda: distance(session, 0, 0, 0) < 0.3)
    assert not session.engine.world.contacts


@pytest.mark.release
def test_a_fleet_accepts_that_a_robot_is_away_takes_it_back_and_retires_it() -> None:
    assert "retire" not in [each.name for each in session_of(1).station.actions]
    session = session_of(control=CONTROL | {"starts": "anywhere"})
    session.advance(3)
    act(session, "away", "c")
    session.advance(6)
    assert (rows(session)["c"]["gone"], session.station.notice) == ("away", "Switched off: c.")
    act(session, "switch_on", "c")
    session.advance(4)
    assert not rows(session)["c"]["gone"]
    assert distance(session, 2, -2, 3) < 0.3
    act(session, "retire", "c")
    session.advance(10)
    assert rows(session)["c"]["gone"] == "retired"


def test_the_page_gets_people_and_the_results_of_the_preflight_checks() -> None:
    battery = {"capacity_j": 10_000, "start": {"a": 0.1}}
    session = session_of(1, SCOUT, battery=battery, pedestrians=[{"path_m": [[4, -4], [4, 4]], "speed_m_s": 1}])
    session.advance(4)
    assert json.loads(json.dumps(session.station.moment()))["people"] == [[4, 0, 0.2]]
    checks = {each["text"]: each["passed"] for each in rows(session)["a"]["preflight"]}
    assert checks == {"odometry": True, "scanner": True, "battery: battery is at 10%: charge it": False}


@pytest.mark.slow
def test_a_robot_that_was_sent_somewhere_goes_back_to_its_patrol() -> None:
    session = session_of(1, mission={"behaviour": "patrol", "points_m": [[-3, 0], [-3, 1]]})
    session.station.give(["goto", "0", "0"], ["a"])
    session.advance(10)
    assert distance(session, 0, 0, 0) < 0.3
    act(session, "back_to_mission")
    session.advance(8)
    assert session.engine.truth.position[0, 0] < -2.3
    assert [each["behaviour"] for each in session.station.lists()["in_force"]] == ["patrol"]
