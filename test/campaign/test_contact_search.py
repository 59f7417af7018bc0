"""Faults at the moments at which robots are closest cause no contact, and no standstill that outlasts them."""

from __future__ import annotations

from random import Random

import pytest
from campaign.cases import Case
from campaign.contacts.faults import FOR_EVER, last_change
from campaign.contacts.halls import VEHICLES, draw_hall
from campaign.contacts.search import aimed_case
from campaign.findings import failures
from campaign.runs import run


@pytest.mark.slow
@pytest.mark.release_after(9)
@pytest.mark.parametrize("seed", [*range(100), 11850, 22452, 22548, 22951])
def test_aimed_faults_cause_no_contact_and_no_standstill(seed: int) -> None:
    found = failures(run(aimed_case(seed)))
    assert not found, f"{found[0]}; write the world: python bench/campaigns/contacts.py --write {seed}"


@pytest.mark.slow
def test_a_disc_that_a_joystick_creeps_towards_a_box_in_its_corridor_touches_nothing() -> None:
    case = aimed_case(255)
    assert "footprint_m" not in VEHICLES[case.world["robots"][0]["vehicle"]]
    assert (case.world["external"], case.world["obstacles"][-1]["known"]) == ({"takeover": ["r0"]}, False)
    assert not failures(run(case))


@pytest.mark.slow
def test_every_drawn_building_is_a_valid_world_so_that_no_fleet_is_left_out() -> None:
    worlds = [draw_hall(Random(seed)).world | {"duration_s": 10} for seed in range(30)]
    assert all(Case(world).scenario for world in worlds)
    assert {name for world in worlds for name in world["vehicles"]} == VEHICLES.keys()


@pytest.mark.parametrize(
    ("fault", "until", "expected"),
    [({"restart_s": 9}, 7, (9, True)), ({}, 7, (7, False)), ({"restart_s": 9}, FOR_EVER, (9, False))],
)
def test_faults_have_ended_only_if_each_has_an_end(fault, until, expected) -> None:
    world = {"faults": [{"crash_s": 5} | fault], "radio": {"partitions": [{"from_s": 2, "until_s": until}]}}
    assert last_change(world) == expected
