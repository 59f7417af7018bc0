"""A robot that its links keep from a dock charges out of range, without ``control.apart_s``."""

import pytest
from experiments.task_runs import outpost, unrecorded

from swarm_consensus.motion.excursion import ExcursionPhase
from swarm_consensus.systems.charging.status import Permit

pytestmark = pytest.mark.release


def far_dock(**more):
    battery = {"capacity_j": 2000, "idle_w": 1, "motion_j_m": 8, "charge_w": 100}
    return outpost(
        [],
        apart=0,
        mission={"behaviour": "go_to", "base": "base", "goals_m": {"bot_1": [1.3, 0.8], "bot_2": [1.3, -0.8]}},
        battery=battery | {"start": {"bot_1": 0.16, "bot_2": 0.16}},
        docks=[{"name": "far", "position_m": [8.5, 0], "reach_m": 0.7, "places": 1, "power_w": 100}],
        agreement={"election_s": 2, "permits": {"lease_s": 14, "renew_s": 2, "delay_s": 2}},
        expect={"contacts": 0, "connected": True, "run_dry": 0, "over_places": 0, "stale_charges": 0},
        **more,
    )


def test_two_robots_take_turns_at_a_dock_beyond_their_links_although_the_permit_passes_on():
    sim, has_passed_on, left, returned = unrecorded(far_dock(duration_s=200)), False, set(), set()
    while not sim.done and len(returned) < 2:
        rovers = sim.step().status[1:]
        away = {robot for robot, each in enumerate(rovers, 1) if each.excursion is not ExcursionPhase.TOGETHER}
        left |= away
        returned = left - away
        for one, other in (rovers, rovers[::-1]):
            if one.errand == "charging at far" and other.reports_of(Permit):
                has_passed_on = True
                assert other.errand.startswith("waiting for far: in the territory of bot_")
    verdict = sim.verdict()
    assert (
        has_passed_on,
        [each for each in verdict.expectations if not each.held],
        verdict.metrics["dock_refused"],
    ) == (True, [], 0)
    # from below 20 % to 95 % of 2,000 J at 99 W
    assert min(verdict.metrics["charged_s"][name] for name in ("bot_1", "bot_2")) > 15
    assert returned == {1, 2}
