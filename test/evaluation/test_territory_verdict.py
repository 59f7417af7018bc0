"""The verdict on robots that are apart: what a territory explains is no failure, and everything else still is."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import numpy as np
import pytest
import shapely
from msgspec.structs import replace
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.replay import replay
from swarm_consensus.evaluation.report import read_run
from swarm_consensus.evaluation.verdict import Verdict, judge
from swarm_consensus.motion.planning.budget import PER_TICK
from swarm_consensus.network.frame import pack_ids
from swarm_consensus.robot.messages import Status
from swarm_consensus.run import run_record
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.run.options import Options
from swarm_consensus.runner import run
from swarm_consensus.safety.rules.territories.border import Border
from swarm_consensus.safety.rules.territories.rule import Territories
from swarm_consensus.safety.territory import ClaimStage, Territory, rings_of
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.territories.excursions import ExcursionControl
from swarm_consensus.territories.shapes import TerritoryShapes

pytestmark = pytest.mark.slow
RATE, ZERO = 10, np.zeros(3)
START = {"a": (0.0, 0.0), "b": (2.0, 0.0), "c": (4.0, 0.0), "d": (6.0, 0.0)}  # a chain, with a radio range of 3 m
NORTH = (2.0, 8.0)  # in the territory of b, and out of everybody's range


def rovers(places: dict[str, tuple[float, float]], **parts: Any) -> dict[str, Any]:
    robots = [{"name": name, "vehicle": "rover", "position_m": list(at)} for name, at in places.items()]
    return small_world(robots=robots, agreement={}, expect={"connected": True, "links_kept": True}, **parts)


class Chain:
    """Shows the monitor made-up ticks of four rovers. Every running robot lists the same territories."""

    def __init__(self, **parts: Any) -> None:
        control = {"rate_hz": RATE, "apart_s": 20}
        scenario = parse_values(rovers(START, radio={"range_m": 3}, control=control, **parts))
        self._monitor = Monitor(scenario, place(scenario, np.random.default_rng(0)), substeps=1)
        self._places, self._tick = dict(START), 0
        self._statuses: tuple[Status, ...] = ()
        self.held: dict[int, Territory] = {}
        self.wait(1)

    def grant(self, robot: int, due: float, west: float = -0.8) -> Chain:
        """Give a robot the strip north of its start until a time, s; for ever if that is 0."""
        x = 2.0 * robot
        rings, at = rings_of(shapely.box(x + west, -0.8, x + 0.8, 9.0)), (round(1000 * x), 0, 0)
        links = pack_ids([each for each in (robot - 1, robot + 1) if due and 0 <= each < 4])
        self.held[robot] = Territory(robot, 0, ClaimStage.HELD, self._tick, at, at, rings, round(due * RATE), links)
        return self.wait(0.4)

    def wait(self, time: float, off: str = "", *, reports: bool = True, **places: tuple[float, float]) -> Chain:
        """Move some robots and let a time pass, s. Without `reports`, the last statuses are repeated, as over ROS."""
        self._places |= places
        position = np.array([[x, y, 0.06] for x, y in self._places.values()])
        truth, alive = Truth(position, np.zeros((4, 4)), 0 * position, 0 * position), np.array([*START]) != off
        linked = [robot for robot in range(4) if robot not in self.held]
        links = tuple(frozenset({robot - 1, robot + 1} & {*linked} if robot in linked else ()) for robot in range(4))
        for _ in range(round(time * RATE)):
            if reports:
                status = Status("moving", ZERO, ZERO, ZERO, (), (), (), 0, territories=tuple(self.held.values()))
                self._statuses = (status,) * 4
            statuses = tuple(each if on else None for each, on in zip(self._statuses, alive, strict=True))
            tick, self._tick = self._tick, self._tick + 1
            self._monitor.record(TickRecord(tick, tick / RATE, truth, (), np.zeros((4, 4)), alive, links, statuses, {}))
            self._monitor.observe(position[None])
        return self

    @property
    def verdict(self) -> Verdict:
        return judge(self._monitor, (), 0, {})


def failures(verdict: Verdict) -> dict[str, str]:
    return {each.name: each.detail.partition("; but")[0] for each in verdict.expectations if not each.held}


def said(verdict: Verdict) -> list[str]:
    return [event.what for event in verdict.events]


def test_leaving_without_a_territory_is_a_split() -> None:
    assert failures(Chain().wait(1, b=NORTH).verdict)["connected"].endswith("cut off: b, c, d")


def test_a_holder_connects_the_others_through_its_return_place() -> None:
    chain = Chain().grant(1, due=15).wait(10, b=NORTH).wait(1, b=START["b"])
    chain.held.clear()
    verdict = chain.wait(4).verdict
    assert verdict.held, str(verdict)
    assert verdict.metrics["excursions"] == 1
    assert verdict.metrics["out_of_contact_max_s"] == pytest.approx(10.0)
    assert {"b leaves by agreement, due at 15.00 s", "the territory of b is released"} <= {*said(verdict)}


@pytest.mark.parametrize(("stray", "cut_off"), [({"a": (-1.5, 0.0)}, "c, d"), ({"d": (7.5, 0.0)}, "d")])
def test_a_split_that_the_territory_does_not_explain_fails(stray: dict[str, Any], cut_off: str) -> None:
    verdict = Chain().grant(1, due=15).wait(2, b=NORTH).wait(1, **stray).verdict
    assert failures(verdict)["connected"] == f"first at 3.40 s, cut off: {cut_off}"


def test_a_corridor_excuses_only_the_links_that_it_releases() -> None:
    chain = Chain().grant(1, due=0).wait(21, b=NORTH, a=(-5.0, 0.0))
    assert chain.verdict.held
    assert chain.verdict.metrics["released_links"] == [{"robot": "b", "at_s": 1.0, "released": ["a", "c"]}]
    assert failures(chain.wait(1, d=(7.5, 0.0)).verdict)["connected"].endswith("cut off: d")


def test_an_overdue_robot_fails_connected_unless_it_has_failed() -> None:
    assert failures(Chain().grant(3, due=8).wait(9, d=(6, 8)).verdict) == {"connected": "at 8.10 s d is overdue"}
    failed = Chain().grant(3, due=8).wait(2, d=(6, 8)).wait(2, off="d").wait(18).verdict
    assert failed.held
    assert "d is overdue" in said(failed)


def test_a_deadline_beyond_apart_s_is_no_excuse() -> None:
    verdict = Chain().grant(3, due=60).wait(21, d=(6, 8)).verdict
    assert failures(verdict) == {"connected": "at 21.40 s d is out of contact for longer than 20 s"}


@pytest.mark.parametrize(
    ("west", "places", "breach"),
    [
        (-1.5, {}, "the territories of b and c overlap"),
        (-0.8, {"b": (2.7, 5.0)}, "b is outside its territory"),  # its body has a radius of 0.15 m
        (-0.8, {"a": (1.1, 0.0)}, "a is in the territory of b"),
    ],
)
def test_a_breach_fails_the_verdict(west: float, places: dict[str, Any], breach: str) -> None:
    verdict = Chain().grant(1, due=15).grant(2, due=15, west=west).wait(1, **places).verdict
    assert [*failures(verdict)] == ["territories"]
    assert failures(verdict)["territories"].endswith(breach)


def test_a_status_that_is_out_of_date_shows_no_breach() -> None:
    chain = Chain().grant(1, due=15).wait(0.4, reports=False, a=(1.1, 0.0))
    chain.held[1] = replace(chain.held[1], tick=99, rings=rings_of(shapely.box(1.5, -0.5, 2.5, 9.0)))
    assert chain.wait(1).verdict.held


def test_a_failed_robot_keeps_its_territory_until_the_others_drop_it() -> None:
    assert "territories" in failures(Chain().grant(1, due=15).wait(1, "b", b=NORTH).wait(1, "b", a=(2, 0)).verdict)
    chain = Chain().grant(1, due=15).wait(1, "b", b=NORTH)
    chain.held.clear()
    assert "territories" not in failures(chain.wait(1, "b").wait(1, "b", a=(2, 0)).verdict)


@pytest.mark.parametrize(("holder", "expected"), [(1, ["A13"]), (2, [])])
def test_a_new_computer_breaks_a13_only_if_its_robot_holds_a_territory(holder: int, expected: list[str]) -> None:
    chain = Chain(faults=[{"robot": "b", "crash_s": 1.4, "restart_s": 2.4, "new_computer": True}])
    breaches = chain.grant(holder, due=15).wait(1, "b").wait(1).verdict.breaches
    assert [each.assumption for each in breaches if each.assumption == "A13"] == expected


def visit(goals: dict[str, Sequence[float]], duration: float) -> dict[str, Any]:
    """Return three rovers with a range of 2.5 m. Those without a far goal stay."""
    starts = {"a": (1.0, 0.0), "b": (0.0, 0.8), "c": (0.0, -0.8)}
    mission = {"behaviour": "go_to", "goals_m": {name: [*at] for name, at in (starts | goals).items()}}
    control = {"rate_hz": 10, "apart_s": 22}
    return rovers(starts, radio={"range_m": 2.5}, control=control, mission=mission, duration_s=duration)


@pytest.mark.release
@pytest.mark.usefixtures("unrendered_plots")
def test_a_visit_holds_and_is_in_the_replay(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(run_record, "CHECKPOINT_TICKS", 50)
    done = run(Options(world=visit({"a": [4, 0]}, 28), physics="kinematic", out=tmp_path / "run"))
    assert done.verdict.held, str(done.verdict)
    assert done.verdict.breaches == ()
    assert 5.0 < done.verdict.metrics["out_of_contact_max_s"] < 22.0
    assert not any("packet loss" in what or "as lost" in what for what in said(done.verdict))
    held, released, *_ = replay(*read_run(done.folder))["territories"]
    assert shapely.Polygon(held["rings"][0]).contains(shapely.MultiPoint([held["place"], (4, 0)]))
    assert released["rings"] == []


@pytest.mark.release
def test_mutant_that_never_turns_back_is_overdue(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ExcursionControl, "_return_in_time", lambda *_: None)
    assert "a is overdue" in failures(sc.Simulation(visit({"a": [4, 0]}, 30)).run())["connected"]


def drawing(shape, ticks=0):
    """Return a stand-in for `TerritoryShapes.around` that needs the budget of some ticks."""

    def around(*_):
        yield from [PER_TICK] * ticks
        return shape

    return around


@pytest.mark.slow
def test_a_robot_stands_while_it_draws_its_territory_and_then_claims_it(monkeypatch):
    monkeypatch.setattr(TerritoryShapes, "around", drawing(shapely.box(0.2, -1.0, 5.0, 1.0), ticks=10))
    sim, claims = sc.Simulation(visit({"a": [4, 0]}, 12)), []
    monkeypatch.setattr(Territories, "claim", lambda *_: claims.append(sim.state.time) or False)
    while sim.state.status[0] is None or sim.state.status[0].reason.value != "parting":
        sim.step()
    began, setpoint = sim.state.time, sim.state.positions[0].copy()
    while not claims:
        assert sim.step().status[0].reason.value == "parting" or claims
    assert claims[0] - began == pytest.approx(9 * sim.period)
    assert abs(sim.state.positions[0] - setpoint).max() < 0.1


def test_mutant_without_a_border_leaves_its_territory(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(TerritoryShapes, "around", drawing(shapely.box(1.0, -1.0, 3.0, 1.0)))
    monkeypatch.setattr(ExcursionControl, "_mind_borders", lambda *_: None)
    monkeypatch.setattr(Border, "keep", lambda *_: None)
    verdict = sc.Simulation(visit({"a": [4, 0]}, 12)).run()
    assert failures(verdict)["territories"].endswith("a is outside its territory")


def test_mutant_that_skips_the_grant_takes_in_another_robot(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(TerritoryShapes, "around", drawing(shapely.box(-1.0, -1.0, 5.0, 2.0)))
    monkeypatch.setattr(Territories, "obstacles", lambda *_: [])
    verdict = sc.Simulation(visit({"a": [4, 0]}, 9)).run()
    assert failures(verdict)["territories"].endswith("is in the territory of a")
