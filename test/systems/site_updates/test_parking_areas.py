"""An update never opens a parking area in which a robot may stand, and no robot drives into one that it lacks."""

from __future__ import annotations

import numpy as np
import pytest
from site_updates import report, settle, started, versions
from two_halls import box, halls, until

from swarm_consensus.robot.admission.notices import NoticeOutcome
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.systems.shared_log.component import LogComponent

pytestmark = pytest.mark.slow
OLD, NEW = box(-1, -1, 1, 1), box(5, 3, 7, 4.5)
WORLD = halls([[-3, 0], [-6, 3], [-6, -3]], [], parking_m=[OLD], mission={"behaviour": "external"}) | {
    "control": {"rate_hz": 10, "redundancy": 0, "starts": "anywhere", "lost_after_s": 2}
}


def shut_down(sim, robot):
    sim._engine.shut_down(robot)
    until(sim, lambda state: not state.alive[robot])
    until(sim, sim.state.time + 2.5)


def with_parked_robot():
    sim = started(WORLD)
    shut_down(sim, 2)
    sim._engine.carry(2, [0, 0])
    return sim


def test_a_parking_area_stays_closed_until_the_robot_in_it_has_started():
    sim = with_parked_robot()
    update = sim.update_site(WORLD | {"parking_m": [NEW]})
    for _ in range(60):
        state = sim.step(commands={"r0": [0.8, 0, 0, 0]})
        assert np.linalg.norm(state.positions[0] - state.positions[2]) > 1.0
    assert (update.state, update.waiting) == ("fetch", ("r2",))
    assert "parking area in which r2 may stand" in report(sim).note
    sim._engine.switch_on(2)
    settle(sim, update)
    assert not sim.verdict().breaches


def test_a_robot_that_is_declared_away_holds_up_no_update():
    sim = with_parked_robot()
    update = sim.update_site(WORLD | {"parking_m": [NEW]})
    sim._engine.carry(2, None)
    notice = sim._engine.notify("away", 2)
    until(sim, lambda _: notice.outcome is NoticeOutcome.DONE)
    settle(sim, update)


def test_the_last_report_waits_for_a_robot_that_was_parked_after_its_own(monkeypatch):
    sim = started(WORLD)
    update = sim.update_site(WORLD | {"parking_m": [NEW]})
    until(sim, lambda _: report(sim, 1).coming)
    component = next(each for each in sim._loop.agents[1].parts.systems._all if hasattr(each, "site_in_force"))
    report_stage = component._report
    monkeypatch.setattr(component, "_report", lambda: component.machine.state.stage or report_stage())
    until(sim, lambda _: (update.state, update.waiting) == ("joint", ("r1",)))
    shut_down(sim, 2)
    monkeypatch.undo()
    until(sim, sim.state.time + 2.0)
    assert update.state == "joint"
    sim._engine.switch_on(2)
    settle(sim, update)


def test_a_new_area_waits_for_a_robot_that_is_cut_off():
    sim = started(WORLD)
    sim._engine.radio_cut = frozenset({0})
    update = sim.update_site(WORLD | {"parking_m": [OLD, NEW]})
    until(sim, sim.state.time + 7.0)
    assert (update.state, update.waiting) == ("fetch", ("r0",))


def test_a_robot_that_was_off_while_an_area_was_added_stands_until_it_has_read_the_log(monkeypatch):
    sim = started(WORLD)
    settle(sim, sim.update_site(WORLD | {"places": [{"name": "mark", "at_m": [3, 0]}]}))
    shut_down(sim, 2)
    settle(sim, sim.update_site(WORLD | {"parking_m": [OLD, NEW]}))
    sim._engine.switch_on(2)
    sim.step()
    monkeypatch.setattr(sim._loop.agents[2].part(LogComponent).log_node, "_admitted", lambda _: [])
    until(sim, sim.state.time + 4.0)
    assert (versions(sim)[2], sim.state.status[2].reason) == (2, Reason.WORLD_DIFFERS)
    monkeypatch.undo()
    until(sim, lambda _: versions(sim) == [3] * 3)
