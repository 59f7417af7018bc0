"""Whole sites get their work done through all faults, and their judge detects each way in which they might not."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import replace
from functools import cache
from types import SimpleNamespace

import numpy as np
import pytest
from campaign.cases import Case
from campaign.findings import CUT_OFF, JAM, failures
from campaign.nav2 import nav2_case
from campaign.runs import run
from campaign.sites.floors import site_case
from campaign.sites.folders import folder_case
from campaign.sites.judge import JAM_S, PATIENCE_S, REPORTED_S, SILENT_S, Sight, SiteJudge
from campaign.sites.shift import SHIFT_S, shift_case
from campaign.sites.updates import update_case

from swarm_consensus.ground_station.client.alarms import Alarm, FleetConcerns
from swarm_consensus.robot.messages import Status
from swarm_consensus.systems.charging.charging_task import ChargingPlanner
from swarm_consensus.systems.zones.device import SimulatedDoor

ZERO = np.zeros(3)
MOVING = Status("moving", ZERO, ZERO, ZERO, (), (), (), 0)
ALARM = Alarm("standstill", "warning", "", ("a",), "", 0.0)
OTHERS = Alarm("standstill", "warning", "", ("b",), "", 0.0)
WALL = [[4, -9], [5, -9], [5, 9], [4, 9]]


def first_findings(x: Callable[[int], float], empty_s: float = math.inf, **sight: object) -> dict[str, int]:
    """Return when the judge first finds each kind, for one robot at x(t) with a dock east of the zone `gate`."""
    scenario = SimpleNamespace(
        control=SimpleNamespace(unheard_s=0.0, separation="radio"),
        bounds_m=[[-9, -9], [9, 9]],
        obstacles=[],
        zones=[SimpleNamespace(name="gate", polygon_m=WALL)],
        docks=[SimpleNamespace(position_m=[7, 0])],
    )
    robots, batteries = [SimpleNamespace(name="a", position=(0.0, 0.0, 0.0))], SimpleNamespace(share=np.array([0.5]))
    engine = SimpleNamespace(scenario=scenario, robots=robots, batteries=batteries, off_site=frozenset())
    usual = Sight([MOVING], {"a"}, (), has_orders=False, has_fault=False, barred=(), reached=[0], alarms=[])
    judge, found = SiteJudge(engine), {}
    for engine.time in range(200):
        engine.truth = SimpleNamespace(position=np.array([[x(engine.time), 0.0, 0.0]]))
        batteries.empty = [engine.time >= empty_s]
        judge.look(replace(usual, **{key: e(engine.time) if callable(e) else e for key, e in sight.items()}))
        found = {each.kind: engine.time for each in judge.findings} | found
    return found


def stands(_: int) -> float:
    return 0.0


def shuttles(time: int) -> float:
    return 2.0 * math.sin(time / 5.0)


@pytest.mark.parametrize(
    ("x", "sight", "expected"),
    [
        (stands, {"loaded": ()}, {}),
        (stands, {"alarms": [ALARM]}, {JAM: JAM_S + 1, "trap": PATIENCE_S + 1}),
        (stands, {"alarms": [ALARM], "has_fault": True}, {}),
        (stands, {"has_fault": True}, {"unreported_stop": REPORTED_S + 1}),
        (stands, {"has_fault": True, "alarms": [OTHERS]}, {"unreported_stop": REPORTED_S + 1}),
        (stands, {"loaded": (), "reached": []}, {"unreported_stop": SILENT_S + 1}),
        (stands, {"loaded": (), "has_orders": True}, {"unreported_stop": REPORTED_S + 1, "trap": PATIENCE_S + 1}),
        (shuttles, {}, {"livelock": PATIENCE_S + 1}),
        (shuttles, {"loaded": ()}, {"livelock": PATIENCE_S + 1}),
        (shuttles, {"acting": lambda time: {"a"} if time % 100 == 0 else ()}, {}),
        (shuttles, {"has_fault": True, "empty_s": 9}, {"empty_battery": 9}),
        (shuttles, {"has_fault": True, "empty_s": 9, "barred": ["gate"]}, {CUT_OFF: 9}),
    ],
)
def test_the_judge_of_a_site(x: Callable[[int], float], sight: dict, expected: dict[str, float]) -> None:
    assert first_findings(x, **sight) == expected


@cache
def small_site() -> Case:
    return site_case(5)


@pytest.mark.slow
@pytest.mark.release
def test_a_door_that_stays_jammed_after_its_repair_is_a_trap(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(SimulatedDoor, "move", lambda *_: None)
    site = small_site()
    _, aisle = site.world["zones"]
    walled = site.world | {"obstacles": [*site.world["obstacles"], {"polygon_m": aisle["polygon_m"]}]}
    assert failures(run(replace(site, world=walled)))[0].kind == "trap"


@pytest.mark.slow
@pytest.mark.release
def test_robots_that_never_charge_have_an_empty_battery(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ChargingPlanner, "_make_plan", lambda *_: None)
    monkeypatch.setattr(ChargingPlanner, "_charge_early", lambda *_: None)
    assert failures(run(small_site()))[0].kind == "empty_battery"


@pytest.mark.slow
@pytest.mark.release
def test_a_gateway_that_knows_only_silence_leaves_a_stop_unreported(monkeypatch: pytest.MonkeyPatch) -> None:
    review = FleetConcerns.review
    monkeypatch.setattr(FleetConcerns, "review", lambda *given: review(*given)[:0])
    assert failures(run(small_site()))[0].kind == "unreported_stop"


@pytest.mark.slow
def test_a_shift_has_all_its_faults_between_its_first_and_its_last_quarter() -> None:
    case = shift_case(0)
    plan = case.script.keywords["plan"]
    times = [plan.jam_s, plan.failure_s, *plan.closed_s, *[t for e in plan.power_cuts for t in (e.from_s, e.until_s)]]
    assert SHIFT_S / 4 < min(times) < max(times) < 3 * SHIFT_S / 4
    assert len(case.scenario.robots) == 6


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("seed", range(14))
def test_a_site_has_no_trap_livelock_or_empty_battery(seed: int) -> None:
    assert not failures(run(site_case(seed)))


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("seed", [*range(7), 508, 1199, 1208, 2157, 2256])  # the last five have each shown a fault
def test_a_site_works_on_through_updates_and_their_faults(seed: int) -> None:
    assert not failures(run(update_case(seed)))


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seed", range(1, 41))
def test_updates_outlast_old_folders_new_disks_parked_robots_and_earlier_orders(seed: int) -> None:
    assert not failures(run(folder_case(seed)))


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("seed", range(7))
@pytest.mark.parametrize("case_of", [site_case, update_case])
def test_a_site_works_with_an_unreliable_nav2(case_of: Callable[[int], Case], seed: int) -> None:
    assert not failures(run(nav2_case(case_of, seed)))


@pytest.mark.release
@pytest.mark.xfail(
    reason="Nothing grants a station in a dead spot to one rover. The log still lists the previous stop of the unheard "
    "rover in the station, so the next rover does not queue, and blocks its way out. Three rovers then creep around "
    "each other under the scanners' speed limit, each choosing its turn from positions that are out of date.",
    raises=AssertionError,
    strict=True,
)
def test_rovers_at_the_edge_of_a_dead_spot_get_past_each_other_after_two_updates() -> None:
    """The second update restores the first site. The updates only determine when the rovers meet."""
    assert [each for each in failures(run(update_case(6150))) if each.kind == "livelock"] == []
