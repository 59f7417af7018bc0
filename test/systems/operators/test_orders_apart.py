"""Orders for simulated robots that are out of range by agreement, and the release of their territories."""

from __future__ import annotations

import math
from functools import cache
from typing import Any

import numpy as np
import pytest
from support.parting_world import STARTS, parting_world

from swarm_consensus.errors import InputError
from swarm_consensus.motion.excursion import ExcursionPhase
from swarm_consensus.network.frame import decode, notes_of
from swarm_consensus.robot.messages import Status
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.territory import ClaimStage
from swarm_consensus.systems.operators.component import OperatorsComponent
from swarm_consensus.systems.operators.halts import TOPIC
from swarm_consensus.systems.operators.order_syntax import TerritoryRelease, order
from swarm_consensus.systems.operators.station import body_from
from swarm_consensus.systems.operators.status import RulingsStatus

A, B, C = range(3)
RATE = 10
AWAY_S = 16  # by then a single leaver is out of range


def at(time: float, name: str, **keys: Any) -> dict[str, Any]:
    return {"at_s": time, "order": name, **keys}


class PartingSwarm:
    def __init__(self, world: dict[str, Any]) -> None:
        options = Options(world, physics="kinematic")
        self.loop = TickLoop(make_engine(options, resolve(options)))
        self.rulings: dict[int, tuple[str, str]] = {}
        self.tick = 0

    def step(self) -> None:
        inputs = self.loop.begin()
        self.received = [0 if each is None else len(each.frames) for each in inputs]
        self.outputs = [each and agent.tick(each) for agent, each in zip(self.loop.agents, inputs, strict=True)]
        self.loop.finish(self.outputs)
        self.tick += 1
        for report in self.status(C).reports_of(RulingsStatus) if self.outputs[C] else ():
            self.rulings |= {each.index: (each.action, each.why) for each in report.rulings}

    def until(self, time: float) -> PartingSwarm:
        while self.tick < time * RATE:
            self.step()
        return self

    def status(self, robot: int) -> Status:
        output = self.outputs[robot]
        assert output is not None
        assert output.status is not None
        return output.status

    def until_contact(self) -> None:
        """Run to the first tick in which a receives a frame again."""
        assert not self.received[A]
        while not self.received[A]:
            assert self.status(A).mode == "moving"
            assert self.tick < 45 * RATE
            self.step()

    def obeyed(self, robot: int) -> list[str]:
        orders = self.status(robot).orders
        return [] if orders is None else [each.action for each in orders.obeyed]


@cache
def time_alone() -> int:
    """Return the first whole second at which c receives neither of two leavers, which first wait for its claim."""
    swarm = PartingSwarm(parting_world("ab")).until(1)
    while swarm.received[C]:
        assert swarm.tick < 30 * RATE
        swarm.step()
    return math.ceil((swarm.tick - 1) / RATE)


@pytest.mark.release
def test_a_halt_without_a_quorum_survives_a_restart_and_stops_its_robot_at_the_first_frame() -> None:
    alone = time_alone()
    orders = at(alone, "halt", to=["a"], until_s=alone + 0.3), at(alone + 15, "resume")
    restart = {"robot": "c", "crash_s": alone + 1, "restart_s": alone + 2}
    swarm = PartingSwarm(parting_world("ab", *orders, faults=[restart])).until(alone + 3)
    assert swarm.rulings == {}
    for _ in range(RATE):  # whichever frame a receives first
        swarm.step()
        assert notes_of(decode(swarm.outputs[C].frame), TOPIC)
    swarm.until_contact()
    place = swarm.status(A).reference
    assert (swarm.status(A).reason, swarm.status(A).velocity.any()) == (Reason.HALTED, False)
    assert np.array_equal(swarm.until(alone + 15).status(A).reference, place)
    assert (swarm.status(A).excursion, swarm.status(C).overdue) == (ExcursionPhase.RETURNING, ())
    assert (A, 0, ClaimStage.RELEASED) in swarm.until(alone + 19).status(C).claims


@pytest.mark.release
def test_a_halt_stops_a_robot_at_the_first_frame_although_the_membership_has_changed() -> None:
    control = {"rate_hz": RATE, "apart_s": 26, "starts": "anywhere"}
    faults = [{"robot": "b", "shutdown_s": AWAY_S + 2}]
    swarm = PartingSwarm(parting_world("a", at(AWAY_S + 2, "halt"), control=control, faults=faults)).until(AWAY_S + 6)
    assert swarm.status(C).members == (("b", "left"),)
    swarm.until_contact()
    assert swarm.status(A).reason is Reason.HALTED


@pytest.mark.release
@pytest.mark.parametrize("action", ["land", "home", "disarm", "fence"])
def test_other_orders_wait_for_a_quorum_and_for_contact(action: str) -> None:
    corners = {"polygon_m": [[-8, -4], [8, -4], [8, 4], [-8, 4]]} if action == "fence" else {}
    alone = time_alone()
    swarm = PartingSwarm(parting_world("ab", at(alone, action, **corners))).until(alone + 3)
    assert swarm.obeyed(C) == []
    swarm.until_contact()
    swarm.until(swarm.tick / RATE + 4)  # an election, the commit, and a read of the roles
    assert swarm.obeyed(A) == swarm.obeyed(C) == [action]
    if action == "home":  # which is outside its territory
        assert math.dist(swarm.until(alone + 21).status(B).reference[:2], STARTS["b"]) < 0.4
    elif action != "fence":  # it neither returns nor approaches the others
        place = swarm.status(A).reference
        assert np.array_equal(swarm.until(alone + 17).status(A).reference, place)


@pytest.mark.release
def test_a_robot_that_restarts_out_of_range_returns_without_the_log() -> None:
    swarm = PartingSwarm(parting_world("a", faults=[{"robot": "a", "crash_s": AWAY_S, "restart_s": AWAY_S + 1}]))
    assert swarm.until(AWAY_S + 7).status(A).mode == "moving"
    swarm.until_contact()


@pytest.mark.release
def test_an_overdue_robot_is_reported_until_a_commander_releases_the_claim_that_it_holds() -> None:
    def release(time: float, robot: str = "a", claim: int = 0, **keys: Any) -> dict[str, Any]:
        return at(time, "release", robot=robot, claim=claim, **keys)

    orders = release(10), release(11, "b"), release(20, claim=3), release(21, operator="bob"), release(35)
    carried = {"robot": "a", "crash_s": AWAY_S, "removed_s": 34, "position_m": [1.5, 0], "restart_s": 37}
    swarm = PartingSwarm(parting_world("a", *orders, faults=[carried])).until(22)
    [territory] = swarm.status(C).territories
    assert swarm.until(territory.due / RATE).status(C).overdue == ()
    [(name, area)] = swarm.until(35).status(C).overdue
    assert (name, f"to {territory.shape.bounds[2]:.1f} m" in area, swarm.status(C).lost) == ("a", True, ())
    swarm.until(36.5)
    assert (swarm.status(B).overdue, swarm.status(B).claims) == ((), ((A, 0, ClaimStage.REVOKED),))
    assert list(swarm.rulings.values()) == [
        ("release a 0", "a is being received: switch it off and take it off the site first"),
        ("release b 0", "b has no territory"),
        ("release a 3", "the territory of a is claim 0, not 3"),
        ("release a 0", "bob is operator, 'release' takes commander"),
        ("release a 0", ""),
    ]
    assert swarm.until(51).status(C).claims == ((A, 1, ClaimStage.HELD),)
    # a replay of the log, and one after all tables were lost, so that the number is in use again
    operators = swarm.loop.agents[C].part(OperatorsComponent)
    operators.desk.machine.released += [(TerritoryRelease("a", 0), 35 * RATE), (TerritoryRelease("a", 1), 35 * RATE)]
    assert swarm.until(51.5).status(C).claims == ((A, 1, ClaimStage.HELD),)


def test_release_takes_a_robot_and_the_number_of_its_claim() -> None:
    assert body_from(["release", "b", "7"], "abc", None) == order("release", TerritoryRelease("b", 7))
    for words in (["b"], ["b", "-1"], ["b", "1.5"], ["b", "9" * 16]):
        with pytest.raises(InputError, match="takes ROBOT CLAIM"):
            body_from(["release", *words], "abc", None)
    with pytest.raises(InputError, match="there is no robot 'd'"):
        body_from(["release", "d", "0"], "abc", None)
